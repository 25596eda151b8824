/* SPDX-License-Identifier: Apache-2.0
 *
 * When skipped objects are retried, in virtual time. tests/e2e/resume/crashing.py has real crashes. */
#include "../neoset/controller_scene.h"

#include "base/json_make.h"
#include "control/manager/crashes.h"
#include "control/manager/skipped.h"

static const char *const names[] = {"bad", "worse"};

/* Starts a controller whose earlier runs have crashed on the first `count` of the names. */
static void start_after_crashes(struct scene *scene, size_t count, int crashes)
{
    CLEANUP_JSON cJSON *entries = json_new_array();
    for (size_t i = 0; i < count; i++) {
        CLEANUP_FREE char *body = xasprintf(
            "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":{\"name\":\"%s\"}}", names[i]);
        assert_int_equal(sim_server_ask(scene->server, "POST", "/api/v1/namespaces/default/configmaps",
                                        "application/json", body, NULL),
                         201);
        CLEANUP_FREE char *object = xasprintf("ConfigMap/default/%s", names[i]);
        cJSON *entry = json_make("{object: %s, version: test, skipped: true}", object);
        json_add_int64(entry, "crashes", crashes);
        json_add_int64(entry, "retries", crashes - 2);
        json_append_item(entries, entry);
    }
    CLEANUP_FREE char *path = xasprintf("%s" CRASHES_COUNTS_SUFFIX, scene->files.path);
    CLEANUP_FREE char *text = json_print(entries);
    struct env *env = env_sim_process(scene->world);
    assert_int_equal(env_write_file(env, path, 0600, text, strlen(text), NULL), 0);
    env_free(env);
    scene->has_side_files = true;
    start_program(scene, &scene->program, scene->files.path, "pod-0");
}

static int skipped_after(struct scene *scene, int seconds)
{
    pass(scene, seconds * US_PER_S);
    int count = 0;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        count +=
            manager_hides(scene->program.manager, &(struct kube_ref){KUBE_CONFIGMAP, "default", names[i]});
    return count;
}

static void the_first_retry_of_a_single_object_needs_no_uptime(void **state)
{
    start_after_crashes(*state, 1, 2);
    assert_int_equal(skipped_after(*state, 0), 1);
    assert_int_equal(skipped_after(*state, 10), 0);
}

static void its_second_retry_waits_for_ten_minutes(void **state)
{
    start_after_crashes(*state, 1, 3);
    assert_int_equal(skipped_after(*state, 590), 1);
    assert_int_equal(skipped_after(*state, 20), 0);
}

static void a_third_retry_needs_an_edit(void **state)
{
    start_after_crashes(*state, 1, 4);
    assert_int_equal(skipped_after(*state, 1300), 1);
}

static void two_objects_are_retried_ten_minutes_apart(void **state)
{
    start_after_crashes(*state, 2, 2);
    assert_int_equal(skipped_after(*state, 590), 2);
    assert_int_equal(skipped_after(*state, 600), 1);
    assert_int_equal(skipped_after(*state, 30), 0);
}

static void restart_after_crash_on(struct scene *scene, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s" CRASHES_LAST_SUFFIX, scene->files.path);
    CLEANUP_FREE char *text = xasprintf("test\nConfigMap/default/%s", name);
    assert_int_equal(env_write_file(scene->program.env, path, 0600, text, strlen(text), NULL), 0);
    kill_program(&scene->program);
    start_program(scene, &scene->program, scene->files.path, "pod-0");
}

static void a_deletion_counts_as_one_edit(void **state)
{
    struct scene *scene = *state;
    start_after_crashes(scene, 2, 2);
    assert_int_equal(skipped_after(scene, 10), 2);
    assert_int_equal(sim_server_ask(scene->server, "DELETE", "/api/v1/namespaces/default/configmaps/bad",
                                    "application/json", "{}", NULL),
                     200);
    assert_int_equal(skipped_after(scene, 10), 1);
    restart_after_crash_on(scene, "bad");
    assert_int_equal(skipped_after(scene, 590), 2);
    assert_int_equal(skipped_after(scene, 630), 0);
}

static void a_replica_that_does_not_lead_retries_neither(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    fault(scene, "403,resource=leases,times=0");
    start_after_crashes(scene, 2, 2);
    assert_int_equal(skipped_after(scene, 700), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scene_test(the_first_retry_of_a_single_object_needs_no_uptime),
        scene_test(its_second_retry_waits_for_ten_minutes),
        scene_test(a_third_retry_needs_an_edit),
        scene_test(two_objects_are_retried_ten_minutes_apart),
        scene_test(a_deletion_counts_as_one_edit),
        scene_test(a_replica_that_does_not_lead_retries_neither),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
