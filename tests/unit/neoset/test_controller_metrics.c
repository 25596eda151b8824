/* SPDX-License-Identifier: Apache-2.0
 *
 * The metrics of NeoSets and of the API client. */
#include "controller_scene.h"

#include "control/manager/metrics.h"
#include "control/manager/object_metrics.h"
#include "scrape.h"

#define SET(gauge, labels) "neoset_set_" gauge "{namespace=\"default\",name=\"mysql\"" labels "}"

static int64_t value(const struct scene *scene, const char *series)
{
    return scrape(scene->program.manager, series);
}

static void gauges_follow_a_rollout_that_fails_and_recovers(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    assert_int_equal(value(scene, SET("phase", ",phase=\"Idle\"")), 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"prefetch\":\"Never\"}}}}");
    set_image(scene, "mysql:none1");
    pass(scene, 5 * US_PER_S);
    assert_int_equal(value(scene, SET("progressing", "")), 1);
    kill_program(&scene->program);
    start(scene);
    pass(scene, 3595 * US_PER_S);
    assert_int_equal(value(scene, SET("replicas_desired", "")), 3);
    assert_int_equal(value(scene, SET("replicas_ready", "")), 2);
    assert_int_equal(value(scene, SET("phase", ",phase=\"Idle\"")), NO_SERIES);
    assert_int_equal(value(scene, SET("phase", ",phase=\"Failed\"")), 1);
    assert_int_equal(value(scene, SET("stalled", "")), 1);
    assert_int_equal(value(scene, SET("progressing", "")), 0);

    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
    pass(scene, 5 * US_PER_S);
    assert_int_equal(value(scene, SET("replicas_ready", "")), 3);
    assert_int_equal(value(scene, SET("stalled", "")), 0);
    assert_int_equal(value(scene, SET("rollout_age_seconds", "")), 0);

    assert_int_equal(sim_server_ask(scene->server, "DELETE", SET_PATH, NULL, NULL, NULL), 200);
    pass(scene, 60 * US_PER_S);
    assert_int_equal(value(scene, SET("replicas_desired", "")), NO_SERIES);
}

static void a_rollout_at_its_partition_ages_across_a_restart_without_progressing(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":2}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 100 * US_PER_S);
    kill_program(&scene->program);
    start(scene);
    pass(scene, 100 * US_PER_S);
    assert_int_equal(value(scene, SET("replicas_updated", "")), 1);
    assert_int_equal(value(scene, SET("progressing", "")), 0);
    assert_in_range(value(scene, SET("rollout_age_seconds", "")), 198, 200);
}

static void set_behaviour(struct scene *scene, int ordinal, const char *behaviour)
{
    CLEANUP_FREE char *path = xasprintf(PODS_PATH "/mysql-%d", ordinal);
    CLEANUP_FREE char *patch =
        xasprintf("{\"metadata\":{\"annotations\":{\"kubesim.neo.io/behaviour\":\"%s\"}}}", behaviour);
    merge(scene, path, patch);
}

/* Returns the fewest Ready pods. */
static int64_t assert_majority_is_kept(struct scene *scene, int seconds)
{
    int64_t fewest = INT64_MAX;
    for (int tenth = 0; tenth < 10 * seconds; tenth++) {
        pass(scene, 100 * US_PER_MS);
        assert_int_not_equal(value(scene, SET("majority_lost", "")), 1);
        fewest = MIN(fewest, value(scene, SET("replicas_ready", "")));
    }
    return fewest;
}

static void a_majority_is_of_the_pods_that_have_been_ready(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:8.0");
    start(scene);
    assert_true(assert_majority_is_kept(scene, 30) <= 0);
    patch_set(scene, "{\"spec\":{\"replicas\":0}}");
    assert_majority_is_kept(scene, 40);
    patch_set(scene, "{\"spec\":{\"replicas\":3}}");
    assert_majority_is_kept(scene, 30);
    fault(scene, "403,verb=create,resource=pods,times=100000");
    patch_set(scene, "{\"spec\":{\"replicas\":7}}");
    assert_int_equal(assert_majority_is_kept(scene, 30), 3);

    set_behaviour(scene, 0, "never-ready");
    pass(scene, 40 * US_PER_S);
    assert_int_equal(value(scene, SET("majority_lost", "")), 0);
    set_behaviour(scene, 1, "never-ready");
    pass(scene, 40 * US_PER_S);
    assert_int_equal(value(scene, SET("majority_lost", "")), 1);
    kill_program(&scene->program);
    CLEANUP_FREE char *journal = xasprintf("%s.next", scene->files.path);
    start_program(scene, &scene->program, journal, "pod-1");
    pass(scene, US_PER_S);
    assert_int_equal(value(scene, SET("majority_lost", "")), 1);
    set_behaviour(scene, 1, "ok");
    pass(scene, 40 * US_PER_S);
    assert_int_equal(value(scene, SET("majority_lost", "")), 0);
}

static void a_rollout_loses_the_majority_only_when_it_fails(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 4, 3);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":3,\"inPlaceUpdateStrategy\":{\"prefetch\":"
                     "\"Never\"}}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 60 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":0}}}");
    pass(scene, 20 * US_PER_MS); /* the three pods are patched, and not Ready again yet */
    for (int i = 0; i < 3; i++)
        set_behaviour(scene, i, "never-ready");
    assert_int_equal(assert_majority_is_kept(scene, 200), 1);
    pass(scene, 200 * US_PER_S);
    assert_int_equal(value(scene, SET("majority_lost", "")), 1);
}

static void gauges_follow_roles_the_budget_and_hooks(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    assert_int_equal(value(scene, SET("primaries", "")), NO_SERIES);
    assert_int_equal(value(scene, SET("hook_failures", "")), NO_SERIES);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"podDisruptionBudget\":\"missing\",\"primary\":{"
                     "\"optional\":true,\"selector\":{\"matchLabels\":{\"role\":\"primary\"}}}},"
                     "\"hooks\":{\"beforeUpdate\":{\"template\":{\"spec\":{\"containers\":["
                     "{\"name\":\"hook\",\"image\":\"hook:crash\"}]}}}}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 30 * US_PER_S);
    assert_int_equal(value(scene, SET("primaries", "")), 0);
    assert_int_equal(value(scene, SET("awaiting_disruption_budget", "")), 1);
    assert_int_equal(value(scene, SET("hook_failures", "")), 0);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"podDisruptionBudget\":null}}}");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(value(scene, SET("awaiting_disruption_budget", "")), NO_SERIES);
    assert_int_equal(value(scene, SET("hook_failures", "")), 3);
    assert_int_equal(value(scene, SET("hooks_running", "")), 0);
    assert_int_equal(value(scene, SET("stalled", "")), 1);
    assert_int_equal(value(scene, SET("awaiting_turn", "")), NO_SERIES);
    patch_set(scene, "{\"spec\":{\"hooks\":null,\"updateStrategy\":{\"order\":[\"other\",\"mysql\"]}}}");
    pass(scene, 30 * US_PER_S);
    assert_int_equal(value(scene, SET("awaiting_turn", "")), 1);
}

static void a_standby_names_no_set(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    start_idle_set(scene, 3, 1);
    struct program standby = {0};
    CLEANUP_FREE char *path = xasprintf("%s/standby.db", scene->files.folder);
    start_program(scene, &standby, path, "standby");
    pass(scene, 10 * US_PER_S);
    assert_int_equal(value(scene, SET("replicas_desired", "")), 3);
    assert_int_equal(scrape(standby.manager, SET("replicas_desired", "")), NO_SERIES);
    stop_program(scene, &standby);
}

static void errors_are_counted_by_reason(void **state)
{
    struct scene *scene = *state;
    fault(scene, "403,verb=list,resource=pods,times=2;429,verb=create,name=mysql-0,times=1;"
                 "500,verb=create,name=mysql-try,times=3");
    start_idle_set(scene, 3, 1);
    set_image(scene, "mysql:8.1");
    pass(scene, 1200 * US_PER_S);
    assert_int_equal(value(scene, "neoset_api_errors_total{reason=\"denied\"}"), 2);
    assert_int_equal(value(scene, "neoset_api_errors_total{reason=\"throttled\"}"), 1);
    assert_int_equal(value(scene, "neoset_api_errors_total{reason=\"server\"}"), 3);
    assert_int_equal(value(scene, "neoset_api_errors_total{reason=\"rejected\"}"), 0);
    assert_int_equal(value(scene, "neoset_api_errors_total{reason=\"no_response\"}"), 0);
    assert_int_equal(value(scene, "neoset_watch_errors_total"), 2);
    /* Watches have ended by now, and do not count as slow requests. */
    assert_in_range(value(scene, "neoset_api_request_duration_seconds_count"), 10, 1000);
    assert_int_equal(value(scene, "neoset_api_request_duration_seconds_bucket{le=\"1\"}"),
                     value(scene, "neoset_api_request_duration_seconds_count"));
}

static void histograms_are_cumulative_and_in_seconds(void **state)
{
    (void)state;
    struct histogram histogram = {0};
    histogram_observe(&histogram, 1000);
    histogram_observe(&histogram, 1001);
    histogram_observe(&histogram, 61 * US_PER_S);
    CLEANUP_BUF struct buf text = BUF_INIT(4096);
    metrics_write_histogram(&text, "h", "Help.", &histogram);
    assert_non_null(strstr(buf_text(&text), "h_bucket{le=\"0.001\"} 1\nh_bucket{le=\"0.005\"} 2\n"));
    assert_non_null(
        strstr(buf_text(&text), "{le=\"60\"} 2\nh_bucket{le=\"+Inf\"} 3\nh_sum 61.002001\nh_count 3\n"));
}

static void label_values_stay_text(void **state)
{
    (void)state;
    CLEANUP_BUF struct buf text = BUF_INIT(4096);
    struct object_metrics metrics;
    object_metrics_begin(&metrics, &text, "x");
    object_metrics_add(&metrics,
                       &(struct object_sample){.namespace = "a", .name = "b", .volume_state = "\"\n\\"});
    object_metrics_end(&metrics);
    assert_non_null(strstr(buf_text(&text), ",state=\"\\\"\\n\\\\\"} 1\n"));
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(gauges_follow_a_rollout_that_fails_and_recovers),
        scene_test(a_rollout_at_its_partition_ages_across_a_restart_without_progressing),
        scene_test(a_majority_is_of_the_pods_that_have_been_ready),
        scene_test(a_rollout_loses_the_majority_only_when_it_fails),
        scene_test(gauges_follow_roles_the_budget_and_hooks),
        scene_test(a_standby_names_no_set),
        scene_test(errors_are_counted_by_reason),
        cmocka_unit_test(histograms_are_cumulative_and_in_seconds),
        cmocka_unit_test(label_values_stay_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
