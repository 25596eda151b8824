/* SPDX-License-Identifier: Apache-2.0
 *
 * A setting that this version does not know, as after a downgrade, holds the NeoSet. */
#include "controller_scene.h"

#include "base/yaml.h"
#include "neoset/model/cache/spec.h"
#include "whole_file.h"

#define CRD_PATH "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/neosets.apps.neo.io"

static bool is_template(const char *field)
{
    return str_equal(field, "template") || str_equal(field, "volumeClaimTemplates");
}

/* Gives object each field of its schema, and checks that one more is noticed. Returns the number of objects.
 */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the CRD */
static int check_object(cJSON *spec, cJSON *object, const cJSON *schema, const char *path)
{
    json_add_bool(object, "newer", true);
    CLEANUP_FREE char *unknown = neoset_spec_unknown_field(spec), *expected = xasprintf("%s.newer", path);
    assert_string_equal(unknown ? unknown : "none", expected);
    json_remove(object, "newer");
    int count = 1;
    const cJSON *field = NULL;
    cJSON_ArrayForEach (field, json_get(schema, "properties")) {
        cJSON *value = json_add_object(object, field->string);
        CLEANUP_FREE char *below = xasprintf("%s.%s", path, field->string);
        if (is_template(field->string))
            json_add_bool(value, "newer", true);
        else if (json_get(field, "properties"))
            count += check_object(spec, value, field, below);
        CLEANUP_FREE char *missing = neoset_spec_unknown_field(spec);
        if (missing)
            fail_msg("src/neoset/model/cache/spec_fields.c lacks %s", missing);
    }
    return count;
}

static void the_known_fields_are_those_of_the_crd(void **state)
{
    (void)state;
    size_t length = 0;
    CLEANUP_FREE char *text = whole_file("deploy/crd.yaml", &length);
    CLEANUP_JSON cJSON *crd = NULL, *spec = json_new_object();
    assert_int_equal(yaml_parse_one(text, length, "crd.yaml", &crd, NULL), 0);
    const cJSON *version = cJSON_GetArrayItem(json_path(crd, "spec", "versions", NULL), 0);
    const cJSON *schema = json_path(version, "schema", "openAPIV3Schema", "properties", "spec", NULL);
    assert_true(check_object(spec, spec, schema, "spec") > 10);
    json_add_item(spec, "newer", cJSON_CreateNull());
    CLEANUP_FREE char *unknown = neoset_spec_unknown_field(spec);
    assert_null(unknown);
}

static void an_unknown_setting_holds_updates_but_no_repair(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    assert_int_equal(
        sim_server_ask(scene->server, "PATCH", CRD_PATH, "application/json-patch+json",
                       "[{\"op\":\"add\",\"path\":\"/spec/versions/0/schema/openAPIV3Schema/properties/"
                       "spec/properties/updateStrategy/properties/guard\",\"value\":{\"type\":\"string\"}}]",
                       NULL),
        200);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"guard\":\"Always\"}}}");
    set_image(scene, "mysql:8.1");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", PODS_PATH "/mysql-0", NULL, NULL, NULL), 200);
    pass(scene, 120 * US_PER_S);
    assert_true(set_has(scene, "Failed", "mysql:8.0", 0));
    assert_restarts(scene, 2, 0);
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    assert_int_equal(json_int64_or(json_get(set, "status"), "readyReplicas", 0), 2);
    assert_non_null(
        strstr(json_path_str(set, "status", "message", NULL), "spec.updateStrategy.guard is unknown"));

    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"guard\":null}}}");
    wait_for(scene, "Completed", "mysql:8.1", 2, 120 * US_PER_S);
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_known_fields_are_those_of_the_crd),
        scene_test(an_unknown_setting_holds_updates_but_no_repair),
    };
    return cmocka_run_group_tests_name("unknown fields", tests, NULL, NULL);
}
