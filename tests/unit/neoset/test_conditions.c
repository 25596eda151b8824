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
    };
    return cmocka_run_group_tests_name("conditions", tests, NULL, NULL);
}
