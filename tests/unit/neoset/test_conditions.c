/* SPDX-License-Identifier: Apache-2.0
 *
 * The conditions as Helm and Flux read them, sampled throughout rollouts and retries. */
#include "failure_scene.h"

enum { SAMPLES_PER_S = 10 };

/* The rules of kstatus for a custom resource. */
static const char *kstatus(struct scene *scene)
{
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    if (json_int64_or(json_get(set, "status"), "observedGeneration", 0) != kube_object_generation(set))
        return "InProgress";
    bool ready = kube_object_condition_is_true(set, "Ready");
    bool stalled = kube_object_condition_is_true(set, "Stalled");
    assert_true(ready + stalled + kube_object_condition_is_true(set, "Reconciling") <= 1);
    return stalled ? "Failed" : ready ? "Current" : "InProgress";
}

static void assert_stays(struct scene *scene, const char *wanted, int seconds)
{
    for (int i = 0; i < seconds * SAMPLES_PER_S; i++) {
        pass(scene, US_PER_S / SAMPLES_PER_S);
        assert_string_equal(kstatus(scene), wanted);
    }
}

/* Like a client that waits, this takes the first verdict. */
static void assert_ends(struct scene *scene, const char *wanted)
{
    for (int i = 0; i < 600 * SAMPLES_PER_S && str_equal(kstatus(scene), "InProgress"); i++)
        pass(scene, US_PER_S / SAMPLES_PER_S);
    CLEANUP_FREE char *message = status_text(scene, "message");
    if (!str_equal(kstatus(scene), wanted))
        fail_msg("%s instead of %s: %s", kstatus(scene), wanted, message);
}

static void a_rollout_is_done_at_its_partition_but_not_while_paused(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":2,\"pause\":true}}}");
    assert_ends(scene, "Current");
    set_image(scene, "mysql:8.1");
    assert_stays(scene, "InProgress", 20);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":false}}}");
    assert_ends(scene, "Current");
    assert_says(scene, "2 pods are held back");
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":0}}}");
    assert_ends(scene, "Current");
    assert_true(set_has(scene, "Completed", "mysql:8.1", 3));
    patch_set(scene, "{\"spec\":{\"replicas\":0}}");
    assert_ends(scene, "Current");
    assert_null(uid_of(scene, PODS_PATH "/mysql-0"));
    assert_true(set_condition_is(scene, "Available", "False"));
}

static void a_failure_lasts_through_retries_and_ends_with_the_fix(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    assert_ends(scene, "Failed");
    assert_stays(scene, "Failed", 200);
    assert_int_equal(made_anew(scene), 3);
    set_image(scene, "mysql:8.1");
    assert_ends(scene, "Current");
}

static void a_new_single_pod_is_unavailable_and_has_until_its_deadline(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 1, 1, "mysql:none1");
    start(scene);
    assert_stays(scene, "InProgress", 60);
    assert_says(scene, "cannot be pulled");
    assert_true(set_condition_is(scene, "Available", "False"));
    assert_ends(scene, "Failed");
}

static void a_rejection_lasts_through_its_retries(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 1, 1);
    fault(scene, "403,verb=create,resource=pods,times=1000");
    patch_set(scene, "{\"spec\":{\"replicas\":2}}");
    assert_ends(scene, "Failed");
    for (int i = 0; i < 6000; i++) {
        /* A changed pod causes a reconcile, also while the retry is in flight. */
        CLEANUP_FREE char *patch = xasprintf("{\"metadata\":{\"labels\":{\"n\":\"%d\"}}}", i);
        merge(scene, PODS_PATH "/mysql-0", patch);
        pass(scene, 3 * US_PER_MS);
        assert_string_equal(kstatus(scene), "Failed");
    }
}

static void an_undo_is_not_blamed_for_the_crashes_before_it(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    /* A crashing container that is never ready leaves its update unverified. */
    patch_set(
        scene,
        "{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"name\":\"mysql\",\"image\":\"mysql:8.0\","
        "\"readinessProbe\":{\"tcpSocket\":{\"port\":1},\"initialDelaySeconds\":3,\"periodSeconds\":1}}]}}}"
        "}");
    assert_ends(scene, "Current");
    set_image(scene, "mysql:crash1");
    assert_stays(scene, "InProgress", 50);
    assert_says(scene, "keeps exiting");
    set_image(scene, "mysql:8.0");
    assert_ends(scene, "Current");
    assert_says(scene, "all 3 pods run");
    assert_stays(scene, "Current", 40);
}

static void a_dry_run_stalls_only_if_it_keeps_failing(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    fault(scene, "500,verb=create,name=mysql-try,times=2");
    set_image(scene, "mysql:8.1");
    assert_ends(scene, "Current");
    fault(scene, "500,verb=create,name=mysql-try,times=1000");
    set_image(scene, "mysql:8.2");
    assert_stays(scene, "InProgress", 25);
    assert_says(scene, "did not complete");
    pass(scene, 10 * US_PER_S);
    assert_stays(scene, "Failed", 60);
}

static void a_prefetch_stalls_only_if_it_keeps_failing(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"prefetch\":\"Required\"}}}}");
    set_image(scene, "mysql:none1");
    assert_stays(scene, "InProgress", 50);
    assert_says(scene, "last error");
    pass(scene, 15 * US_PER_S);
    assert_stays(scene, "Failed", 30);
}

/* The message must not flicker when a step expires and the next one replaces it. */
static void assert_server_error_is_shown(struct scene *scene, const char *words)
{
    pass(scene, 40 * US_PER_S);
    for (int i = 0; i < 100 * SAMPLES_PER_S; i++) {
        pass(scene, US_PER_S / SAMPLES_PER_S);
        assert_says(scene, words);
    }
}

static void a_write_that_keeps_getting_a_5xx_is_shown(void **state)
{
    static const struct {
        const char *requests, *image, *patch, *words;
    } cases[] = {
        {"verb=create,resource=pods", NULL, "{\"spec\":{\"replicas\":3}}", "create Pod mysql-2: 503"},
        {"verb=delete,resource=pods", NULL, "{\"spec\":{\"replicas\":2}}", "delete Pod mysql-2: 503"},
        {"verb=create,resource=controllerrevisions", "mysql:8.1", NULL, "create ControllerRevision mysql-"},
        {"verb=patch,resource=pods/", "mysql:8.2", NULL, "update Pod mysql-1: 503"},
        {"verb=patch,resource=pods/status", "mysql:8.3", NULL, "update Pod mysql-1: 503"},
    };
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        int events = count_events(scene, "WriteFailing");
        CLEANUP_FREE char *spec = xasprintf("503,dry=0,times=0,%s", cases[i].requests);
        fault(scene, spec);
        if (cases[i].image)
            set_image(scene, cases[i].image);
        else
            patch_set(scene, cases[i].patch);
        assert_server_error_is_shown(scene, cases[i].words);
        assert_string_equal(kstatus(scene), "InProgress");
        assert_int_equal(count_events(scene, "WriteFailing"), events + 1);
        kubesim_fault_clear(sim_server_kubesim(scene->server));
        assert_ends(scene, "Current");
        assert_says(scene, " pods run ");
    }
}

static void a_5xx_is_not_shown_if_it_is_brief_or_the_write_is_no_longer_needed(void **state)
{
    struct scene *scene = *state;
    fault(scene, "500,verb=create,name=mysql-0,times=2");
    start_idle_set(scene, 2, 1);
    assert_int_equal(count_events(scene, "WriteFailing"), 0);
    fault(scene, "500,verb=create,name=mysql-2,times=0");
    patch_set(scene, "{\"spec\":{\"replicas\":3}}");
    assert_server_error_is_shown(scene, "create Pod mysql-2: 500");
    patch_set(scene, "{\"spec\":{\"replicas\":2}}");
    pass(scene, 60 * US_PER_S);
    assert_says(scene, "all 2 pods run");
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(a_rollout_is_done_at_its_partition_but_not_while_paused),
        scene_test(a_failure_lasts_through_retries_and_ends_with_the_fix),
        scene_test(a_new_single_pod_is_unavailable_and_has_until_its_deadline),
        scene_test(a_rejection_lasts_through_its_retries),
        scene_test(an_undo_is_not_blamed_for_the_crashes_before_it),
        scene_test(a_dry_run_stalls_only_if_it_keeps_failing),
        scene_test(a_prefetch_stalls_only_if_it_keeps_failing),
        scene_test(a_write_that_keeps_getting_a_5xx_is_shown),
        scene_test(a_5xx_is_not_shown_if_it_is_brief_or_the_write_is_no_longer_needed),
    };
    return cmocka_run_group_tests_name("conditions", tests, NULL, NULL);
}
