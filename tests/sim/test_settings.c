/* SPDX-License-Identifier: Apache-2.0
 *
 * The simulation draws every setting of the NeoSet CRD: the edits of some worlds are sent to kubesim, with no
 * controller, and the specs that it stores are compared with the schema. */
#include "life.h"
#include "whole_file.h"
#include "world.h"

#include "base/yaml.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SETS_PATH "/apis/apps.neo.io/v1alpha1/namespaces/default/neosets"

enum { WORLDS = 400, COUPLED_WORLDS = 60 };

/* Kubernetes' own types count as one setting each. */
static bool has_own_fields(const cJSON *schema)
{
    return json_get(schema, "properties") && !str_equal(schema->string, "template") &&
           !str_starts_with(schema->string, "match");
}

/* Adds "path", and "path=choice" for each choice of an enum. An empty choice means the default. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the CRD */
static void list_settings(const cJSON *schema, const char *path, cJSON *settings)
{
    const cJSON *field = NULL, *choice = NULL;
    cJSON_ArrayForEach (field, json_get(schema, "properties")) {
        CLEANUP_FREE char *below = xasprintf("%s.%s", path, field->string);
        json_add_bool(settings, below, true);
        if (has_own_fields(field))
            list_settings(field, below, settings);
        const cJSON *items = json_get(field, "items");
        cJSON_ArrayForEach (choice, json_get(items ? items : field, "enum")) {
            CLEANUP_FREE char *name = xasprintf("%s=%s", below, choice->valuestring);
            if (*choice->valuestring)
                json_add_bool(settings, name, true);
        }
    }
}

static void remove_choice(cJSON *settings, const char *path, const cJSON *value)
{
    CLEANUP_FREE char *name = cJSON_IsString(value) ? xasprintf("%s=%s", path, value->valuestring) : NULL;
    if (name)
        json_remove(settings, name);
}

/* The server fills in defaults, so a setting counts as drawn only with another value. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the CRD */
static void remove_drawn(const cJSON *schema, const char *path, const cJSON *object, cJSON *settings)
{
    const cJSON *value = NULL, *item = NULL;
    cJSON_ArrayForEach (value, object) {
        const cJSON *field = json_path(schema, "properties", value->string, NULL);
        const cJSON *usual = json_get(field, "default");
        CLEANUP_FREE char *below = xasprintf("%s.%s", path, value->string);
        if (usual ? !json_equal(value, usual) : !cJSON_IsFalse(value))
            json_remove(settings, below);
        remove_choice(settings, below, value);
        if (has_own_fields(field))
            remove_drawn(field, below, value, settings);
        else if (cJSON_IsArray(value))
            cJSON_ArrayForEach (item, value)
                remove_choice(settings, below, item);
    }
}

static void remove_stored(struct world *world, const cJSON *schema, cJSON *settings)
{
    CLEANUP_JSON cJSON *set = world_set(world, 0);
    assert_non_null(set);
    remove_drawn(schema, "spec", json_get(set, "spec"), settings);
}

static void play_edits(struct world *world, const cJSON *schema, cJSON *settings)
{
    world_create_set(world, 0);
    remove_stored(world, schema, settings);
    for (int i = 0; i < world->draw->count; i++)
        if (world->draw->operations[i].set == 0 && world_edit_set(world, &world->draw->operations[i]))
            remove_stored(world, schema, settings);
    assert_int_equal(world_ask(world, "DELETE", SETS_PATH "/db", NULL, NULL), 200);
}

/* The settings of the schema that no world draws, as the keys of an object. */
static cJSON *find_never_drawn(struct world *world, const cJSON *schema)
{
    static struct draw draw;
    static struct report report;
    cJSON *settings = json_new_object();
    list_settings(schema, "spec", settings);
    world->draw = &draw;
    world->report = &report;
    for (uint64_t seed = 1; seed <= WORLDS + COUPLED_WORLDS && settings->child; seed++) {
        draw_only(seed <= WORLDS ? WORLDS_DATABASE : WORLDS_COUPLED);
        draw_make(seed, &draw);
        play_edits(world, schema, settings);
    }
    return settings;
}

/* Two made-up settings show that the comparison notices what is missing. */
static void every_setting_of_the_crd_is_drawn(void **state)
{
    size_t length = 0;
    CLEANUP_FREE char *text = whole_file("deploy/crd.yaml", &length);
    CLEANUP_JSON cJSON *crd = NULL;
    assert_int_equal(yaml_parse_one(text, length, "crd.yaml", &crd, NULL), 0);
    const cJSON *version = cJSON_GetArrayItem(json_path(crd, "spec", "versions", NULL), 0);
    const cJSON *schema = json_path(version, "schema", "openAPIV3Schema", "properties", "spec", NULL);
    cJSON *fields = json_path(schema, "properties", "updateStrategy", "properties", NULL);
    json_add_object(fields, "madeUp");
    json_append_str(json_path(fields, "type", "enum", NULL), "MadeUp");

    CLEANUP_JSON cJSON *missing = find_never_drawn(*state, schema);
    static const char *const made_up[] = {"spec.updateStrategy.madeUp", "spec.updateStrategy.type=MadeUp"};
    for (size_t i = 0; i < ARRAY_SIZE(made_up); i++) {
        assert_non_null(json_get(missing, made_up[i]));
        json_remove(missing, made_up[i]);
    }
    CLEANUP_FREE char *names = json_print(missing);
    if (missing->child)
        fail_msg("the simulation never draws these settings; add them to draw_settings.c: %s", names);
}

static int make_world(void **state)
{
    *state = world_prepare();
    return 0;
}

static int free_world(void **state)
{
    struct world *world = *state;
    life_remove_folder(world->folder);
    free(world->folder);
    sim_server_free(world->server);
    env_free(world->env);
    free(world);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_setting_of_the_crd_is_drawn, make_world, free_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
