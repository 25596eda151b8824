/* SPDX-License-Identifier: Apache-2.0
 *
 * A template that the server refuses, or says nothing of, costs no pod: whenever it comes. */
#include "failure_scene.h"

static void misspell(struct scene *scene)
{
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"nodeSelecter\":{\"a\":\"b\"}}}}}");
    pass(scene, 2 * US_PER_S);
    assert_says(scene, "nodeSelecter");
}

static void correct(struct scene *scene)
{
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"nodeSelecter\":null}}}}");
}

static void lose(struct scene *scene, const char *path)
{
    assert_int_equal(sim_server_ask(scene->server, "DELETE", path, NULL, NULL, NULL), 200);
}

static void assert_serves(struct scene *scene, const char *path, const char *image)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, path);
    assert_true(pod && kube_object_condition_is_true(pod, "Ready") && !kube_object_is_deleting(pod));
    assert_string_equal(json_str(json_path(pod, "spec", "containers", NULL)->child, "image"), image);
}

static void a_lost_canary_is_no_way_around_the_refusal(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 5 * US_PER_S);
    set_image(scene, "mysql:8.1");
    misspell(scene);
    lose(scene, PODS_PATH "/mysql-2");
    assert_stays_failed(scene, 120);
    correct(scene);
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
}

/* Also where no pod is to be updated, and nothing else would ask the server again. */
static void a_refusal_stands_over_a_restart(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":3}}}");
    misspell(scene);
    CLEANUP_JSON cJSON *before = sim_server_get(scene->server, SET_PATH);
    kill_program(&scene->program);
    start(scene);
    assert_stays_failed(scene, 20);
    CLEANUP_JSON cJSON *after = sim_server_get(scene->server, SET_PATH);
    assert_string_equal(kube_object_version(after), kube_object_version(before));
    assert_says(scene, "nodeSelecter");
}

/* As a revert or a tool that syncs would: its revision is there from the first time. */
static void a_slip_that_comes_again_costs_no_pod_that_is_drained(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"gracePeriodSeconds\":60}}}}");
    set_image(scene, "mysql:8.1");
    misspell(scene);
    correct(scene);
    pass(scene, 20 * US_PER_S);
    assert_says(scene, "mysql-2 is being updated");
    CLEANUP_FREE char *before = uid_of(scene, PODS_PATH "/mysql-2");
    misspell(scene);
    assert_stays_failed(scene, 90);
    assert_serves(scene, PODS_PATH "/mysql-2", "mysql:8.0");
    CLEANUP_FREE char *after = uid_of(scene, PODS_PATH "/mysql-2");
    assert_string_equal(after, before);
}

static void roll_half(struct scene *scene)
{
    start_idle_set(scene, 3, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":1}}}");
    set_image(scene, "mysql:8.1");
    wait_for(scene, "RollingOut", "mysql:8.0", 2, 120 * US_PER_S);
    pass(scene, 10 * US_PER_S);
}

static void assert_lost_pods_come_back_as_they_were(struct scene *scene)
{
    lose(scene, PODS_PATH "/mysql-0");
    lose(scene, PODS_PATH "/mysql-1");
    lose(scene, PODS_PATH "/mysql-2");
    pass(scene, 90 * US_PER_S);
    assert_serves(scene, PODS_PATH "/mysql-0", "mysql:8.0");
    assert_serves(scene, PODS_PATH "/mysql-1", "mysql:8.1");
    assert_serves(scene, PODS_PATH "/mysql-2", "mysql:8.1");
}

static void a_slip_in_mid_rollout_keeps_no_lost_pod_away(void **state)
{
    struct scene *scene = *state;
    roll_half(scene);
    misspell(scene);
    assert_lost_pods_come_back_as_they_were(scene);
    assert_stays_failed(scene, 1);
    assert_history_agrees(scene);
}

static void nor_does_one_in_a_pause(void **state)
{
    struct scene *scene = *state;
    roll_half(scene);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":true}}}");
    misspell(scene);
    assert_lost_pods_come_back_as_they_were(scene);
}

static void lose_dry_runs(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    latency(context, call, route);
    if (strstr(call->path, "dryRun"))
        route->request_us = 3600 * US_PER_S;
}

/* A webhook that checks images may hang on the new one alone. */
static void a_server_that_does_not_say_is_named_and_stops_no_repair(void **state)
{
    struct scene *scene = *state;
    roll_half(scene);
    env_sim_on_route(scene->world, lose_dry_runs, NULL);
    set_image(scene, "mysql:8.2");
    assert_lost_pods_come_back_as_they_were(scene);
    assert_says(scene, "dry run of the new template did not complete");
    assert_true(set_condition_is(scene, "Stalled", "True"));
    env_sim_on_route(scene->world, latency, NULL);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":0}}}");
    wait_for(scene, "Completed", "mysql:8.2", 3, 240 * US_PER_S);
}

static void a_refused_template_has_failed_in_history(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    set_image(scene, "mysql:8.1");
    misspell(scene);
    kill_program(&scene->program);
    start(scene);
    pass(scene, 20 * US_PER_S);
    correct(scene);
    set_image(scene, "mysql:8.0");
    pass(scene, 20 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT outcome FROM operation WHERE go_to = 'mysql:8.1'"), "failed");
    assert_non_null(strstr(sql(scene, "SELECT reason FROM entry WHERE kind = 'end' AND action = 'failed'"),
                           "nodeSelecter"));
    assert_nothing_is_open(scene);
}

/* Charts print empty lists. With it and without it the template is one revision, which keeps the first text.
 */
static void a_slip_that_says_nothing_does_not_outlive_its_correction(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"toleration\":[]}}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 2 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"toleration\":null}}}}");
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
}

static void a_partition_that_keeps_a_forbidden_first_template_is_named(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":2}}}");
    fault(scene, "403,verb=create,resource=pods,times=0");
    start(scene);
    pass(scene, 10 * US_PER_S);
    set_image(scene, "mysql:8.1");
    pass(scene, 10 * US_PER_S);
    assert_says(scene, "partition 2 keeps mysql-0 on the first template");
}

static void a_slip_in_the_metadata_is_refused_too(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene, "{\"spec\":{\"template\":{\"metadata\":{\"anotations\":{\"a\":\"b\"}}}}}");
    pass(scene, 30 * US_PER_S);
    assert_says(scene, "metadata.anotations");
    assert_int_equal(made_anew(scene), 0);
}

static void a_target_that_was_given_up_is_not_tried_again_nor_blamed_on_the_next(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 35 * US_PER_S);
    assert_stays_failed(scene, 1);
    env_sim_on_route(scene->world, lose_dry_runs, NULL);
    set_image(scene, "mysql:8.1");
    pass(scene, 120 * US_PER_S);
    assert_int_equal(made_anew(scene), 0);
    assert_says(scene, "dry run of the new template did not complete");
    assert_true(set_condition_is(scene, "Progressing", "True"));
    env_sim_on_route(scene->world, latency, NULL);
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT outcome FROM operation WHERE go_to = 'mysql:none1'"), "failed");
}

static void the_way_back_to_stable_waits_for_no_trial(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 1, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"type\":\"Recreate\"}}}");
    set_image(scene, "mysql:none1");
    pass(scene, 60 * US_PER_S);
    env_sim_on_route(scene->world, lose_dry_runs, NULL);
    set_image(scene, "mysql:8.0");
    lose(scene, PODS_PATH "/mysql-0");
    pass(scene, 90 * US_PER_S);
    assert_serves(scene, PODS_PATH "/mysql-0", "mysql:8.0");
}

static void pods_on_stable_come_back_without_the_revision_of_the_target(void **state)
{
    struct scene *scene = *state;
    roll_half(scene);
    misspell(scene);
    kill_program(&scene->program);
    CLEANUP_FREE char *target = status_text(scene, "updateRevisionName");
    CLEANUP_FREE char *path = xasprintf("/apis/apps/v1/namespaces/default/controllerrevisions/%s", target);
    lose(scene, path);
    lose(scene, PODS_PATH "/mysql-0");
    start(scene);
    pass(scene, 90 * US_PER_S);
    assert_serves(scene, PODS_PATH "/mysql-0", "mysql:8.0");
}

static void what_passed_in_a_pause_is_tried_again_at_its_end(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":true,\"type\":\"Recreate\"}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 60 * US_PER_S);
    fault(scene, "403,verb=create,resource=pods,times=0");
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":false}}}");
    pass(scene, 30 * US_PER_S);
    assert_int_equal(made_anew(scene), 0);
    assert_stays_failed(scene, 1);
}

static void repair_does_not_wait_out_the_patience_that_a_server_asks_for(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    fault(scene, "429,retry=60,verb=create,name=mysql-try,times=0");
    set_image(scene, "mysql:8.1");
    pass(scene, US_PER_S);
    set_image(scene, "mysql:8.2");
    lose(scene, PODS_PATH "/mysql-0");
    pass(scene, 20 * US_PER_S);
    assert_serves(scene, PODS_PATH "/mysql-0", "mysql:8.0");
}

/* No step of the way back ends it: there is none to make. */
static void a_template_without_a_revision_has_failed_in_history(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    fault(scene, "403,verb=create,resource=controllerrevisions,times=0");
    set_image(scene, "mysql:8.1");
    pass(scene, 10 * US_PER_S);
    set_image(scene, "mysql:8.0");
    pass(scene, 10 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT outcome FROM operation WHERE go_to = 'mysql:8.1'"), "failed");
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(a_lost_canary_is_no_way_around_the_refusal),
        scene_test(a_refusal_stands_over_a_restart),
        scene_test(a_slip_that_comes_again_costs_no_pod_that_is_drained),
        scene_test(a_slip_in_mid_rollout_keeps_no_lost_pod_away),
        scene_test(nor_does_one_in_a_pause),
        scene_test(a_server_that_does_not_say_is_named_and_stops_no_repair),
        scene_test(a_refused_template_has_failed_in_history),
        scene_test(a_slip_that_says_nothing_does_not_outlive_its_correction),
        scene_test(a_partition_that_keeps_a_forbidden_first_template_is_named),
        scene_test(a_slip_in_the_metadata_is_refused_too),
        scene_test(a_target_that_was_given_up_is_not_tried_again_nor_blamed_on_the_next),
        scene_test(the_way_back_to_stable_waits_for_no_trial),
        scene_test(pods_on_stable_come_back_without_the_revision_of_the_target),
        scene_test(what_passed_in_a_pause_is_tried_again_at_its_end),
        scene_test(repair_does_not_wait_out_the_patience_that_a_server_asks_for),
        scene_test(a_template_without_a_revision_has_failed_in_history),
    };
    return cmocka_run_group_tests_name("trial", tests, NULL, NULL);
}
