/* SPDX-License-Identifier: Apache-2.0
 *
 * The pod of a hook with fromContainer. */
#include "base/yaml.h"
#include "neoset/model/bodies/hook_pod.h"
#include "neoset/model/cache/object_read.h"
#include "pool.h"
#include "whole_file.h"

static cJSON *read_sample(void)
{
    size_t length = 0;
    CLEANUP_FREE char *text = whole_file("tests/unit/neoset/hook_inherit.yaml", &length);
    cJSON *sample = NULL;
    assert_int_equal(yaml_parse_one(text, length, "hook_inherit.yaml", &sample, NULL), 0);
    return sample;
}

static cJSON *make_hook(const cJSON *sample, enum helper_form form)
{
    struct cached_set *set = cached_set_make(pool, json_get(sample, "set"));
    struct cached_pod *target =
        json_get(sample, "pod") ? cached_pod_make(pool, json_get(sample, "pod")) : NULL;
    assert_null(cached_set_invalid(set));
    char name[] = "db-hook-bcdfghjklm";
    struct hook_run run = {.ordinal = 1, .kind = HOOK_AFTER_UPDATE, .attempt = 1, .pod = name};
    cJSON *pod = hook_pod(set, &run, &(struct hook_target){.pod = target, .form = form});
    cached_pod_free(target);
    cached_set_free(set);
    return pod;
}

static cJSON *field_of(const cJSON *pod, const char *key)
{
    return json_get(cJSON_GetArrayItem(json_path(pod, "spec", "containers", NULL), 0), key);
}

static const char *variable_of(const cJSON *pod, const char *name)
{
    return json_str(object_find_item(field_of(pod, "env"), "name", name), "value");
}

static void it_takes_the_client_and_leaves_the_data(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *sample = read_sample(), *pod = make_hook(sample, HELPER_PLAIN);
    cJSON *env = field_of(pod, "env");
    while (str_starts_with(json_str(cJSON_GetArrayItem(env, 0), "name"), "NEOSET_"))
        json_delete(cJSON_DetachItemFromArray(env, 0));
    CLEANUP_FREE char *got = json_print_sorted(json_get(pod, "spec"));
    CLEANUP_FREE char *wanted = json_print_sorted(json_get(sample, "hook"));
    assert_string_equal(got, wanted);
    assert_null(kube_object_label(pod, "app"));
    assert_string_equal(kube_object_label(pod, "client"), "db");
    assert_string_equal(kube_object_annotation(pod, "mesh"), "enabled");
    assert_null(json_path(pod, "metadata", "annotations", "note", NULL));
}

static void a_missing_pod_keeps_its_name_and_has_no_address(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *sample = read_sample();
    json_remove(sample, "pod");
    CLEANUP_JSON cJSON *pod = make_hook(sample, HELPER_PLAIN);
    assert_string_equal(variable_of(pod, "NAME"), "db-1");
    assert_string_equal(variable_of(pod, "INDEX"), "1");
    assert_string_equal(variable_of(pod, "IP"), "");
}

static void its_own_resources_win_over_any_size(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *sample = read_sample(), *full = make_hook(sample, HELPER_FULL);
    assert_string_equal(json_path_str(field_of(full, "resources"), "limits", "memory", NULL), "2Gi");
    cJSON *own = json_add_object(json_path(sample, "set", "spec", "hooks", "afterUpdate", NULL), "resources");
    json_add_str(json_add_object(own, "limits"), "memory", "1Gi");
    CLEANUP_JSON cJSON *pod = make_hook(sample, HELPER_FULL);
    assert_true(json_equal(field_of(pod, "resources"), own));
}

static void a_later_form_has_the_kinds_of_probe_that_the_database_has_and_never_runs_them(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *sample = read_sample(), *pod = make_hook(sample, HELPER_PROBES);
    assert_non_null(json_get(field_of(pod, "readinessProbe"), "tcpSocket"));
    assert_true(json_int64_or(field_of(pod, "readinessProbe"), "initialDelaySeconds", 0) > 30 * 24 * 3600LL);
    assert_null(field_of(pod, "livenessProbe"));
    assert_null(field_of(pod, "resources"));
}

static void its_peers_are_the_other_members_up_to_a_limit(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *sample = read_sample(), *pod = make_hook(sample, HELPER_PLAIN);
    assert_string_equal(variable_of(pod, "NEOSET_POD_HOST"), "db-1.members.shop.svc");
    assert_string_equal(variable_of(pod, "NEOSET_PEERS"), "db-0.members.shop.svc db-2.members.shop.svc");
    json_set_item(json_path(sample, "set", "spec", NULL), "replicas", json_new_int64(100000));
    CLEANUP_JSON cJSON *large = make_hook(sample, HELPER_PLAIN);
    assert_true(str_ends_with(variable_of(large, "NEOSET_PEERS"), " db-256.members.shop.svc"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_takes_the_client_and_leaves_the_data),
        cmocka_unit_test(a_missing_pod_keeps_its_name_and_has_no_address),
        cmocka_unit_test(its_own_resources_win_over_any_size),
        cmocka_unit_test(a_later_form_has_the_kinds_of_probe_that_the_database_has_and_never_runs_them),
        cmocka_unit_test(its_peers_are_the_other_members_up_to_a_limit),
    };
    return cmocka_run_group_tests(tests, make_pool, free_pool);
}
