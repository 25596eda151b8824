/* SPDX-License-Identifier: Apache-2.0
 *
 * Updates that do not come up: the deadline, the words, the retries and their end, and what clears it. */
#include "failure_scene.h"

static void it_is_tried_three_times_and_then_stands_still_with_the_way_out(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    CLEANUP_FREE char *first = uid_of(scene, PODS_PATH "/mysql-2");
    pass(scene, 25 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Canary"); /* 20 s, and 10 s for the one before to stop */
    pass(scene, 8 * US_PER_S);
    CLEANUP_FREE char *failed = status_text(scene, "phase");
    assert_string_equal(failed, "Failed");
    assert_says(scene,
                "mysql-2 is failing after its update: mysql:none1 of container mysql cannot be pulled");
    assert_says(scene, "recreated after 10 s (attempt 1 of 3)");
    CLEANUP_FREE char *same = uid_of(scene, PODS_PATH "/mysql-2");
    assert_string_equal(same, first);
    pass(scene, 300 * US_PER_S);
    assert_int_equal(made_anew(scene), 3);
    assert_says(scene, "The pod is not Ready after 3 recreations");
    assert_says(scene, "neosetctl undo mysql -n default");
    assert_string_equal(sql(scene, "SELECT outcome FROM operation WHERE kind = 'rollout'"), "failed");
    CLEANUP_FREE char *last = uid_of(scene, PODS_PATH "/mysql-2");
    assert_string_not_equal(last, first);
    pass(scene, 600 * US_PER_S);
    assert_int_equal(made_anew(scene), 3);
    /* The others never noticed. */
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    assert_int_equal(json_int64_or(json_get(set, "status"), "readyReplicas", 0), 2);
    assert_true(set_condition_is(scene, "Stalled", "True"));
    /* A good template heals it without a person deleting a pod. */
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
    assert_history_agrees(scene);
}

static void neither_restarts_nor_kills_give_it_more_time_or_more_tries(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    for (int i = 0; i < 30; i++) {
        pass(scene, 25 * US_PER_S + i * 700 * US_PER_MS);
        kill_program(&scene->program);
        pass(scene, 2 * US_PER_S);
        start(scene);
        pass(scene, 62 * US_PER_S); /* no wait ends within 60 s of a start */
    }
    pass(scene, 400 * US_PER_S);
    assert_int_equal(made_anew(scene), 3);
    assert_says(scene, "recreations");
    set_image(scene, "mysql:8.0");
    wait_for(scene, "Completed", "mysql:8.0", 3, 240 * US_PER_S);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
    assert_history_agrees(scene);
}

static void pause_and_resume_try_it_again_from_the_start(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 400 * US_PER_S);
    assert_int_equal(made_anew(scene), 3);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":true}}}");
    pass(scene, 120 * US_PER_S);
    CLEANUP_FREE char *paused = status_text(scene, "phase");
    assert_string_equal(paused, "Paused");
    assert_int_equal(made_anew(scene), 3);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":false}}}");
    pass(scene, 10 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Canary");
    pass(scene, 400 * US_PER_S);
    assert_int_equal(made_anew(scene), 6);
}

static void a_pause_makes_the_deadline_stand_still(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 15 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":true}}}");
    pass(scene, 300 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":false}}}");
    pass(scene, 10 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Canary");
    pass(scene, 10 * US_PER_S);
    CLEANUP_FREE char *failed = status_text(scene, "phase");
    assert_string_equal(failed, "Failed");
}

/* Nobody sees what becomes of the pod: that is not the pod's fault. */
static void without_a_watch_the_deadline_stands_still(void **state)
{
    struct scene *scene = *state;
    /* 15 s after the patch the stream ends, and there is no other for ten minutes. */
    assert_int_equal(kubesim_fault_add(sim_server_kubesim(scene->server),
                                       "cut=107s,resource=pods;500,verb=watch,resource=pods,nth=2,times=500;"
                                       "500,verb=list,resource=pods,nth=2,times=500",
                                       NULL),
                     0);
    run_and_break(scene, "mysql:none1");
    pass(scene, 600 * US_PER_S);
    /* By the journal: so much of its time was spent. */
    CLEANUP_FREE char *spent =
        xstrdup(sql(scene, "SELECT detail ->> 'spent_us' FROM entry WHERE kind = 'wait_hold' LIMIT 1"));
    assert_in_range(atoll(spent), 14 * US_PER_S, 30 * US_PER_S);
    assert_string_equal(sql(scene,
                            "SELECT count(*) FROM entry WHERE kind = 'wait_end' AND action = 'ready' AND "
                            "detail ->> 'outcome' = 'dropped' AND seq < (SELECT min(seq) FROM entry WHERE "
                            "kind = 'wait_begin' AND action = 'retry')"),
                        "0");
}

static void more_time_is_granted_to_a_pod_that_already_waits(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 25 * US_PER_S);
    patch_set(
        scene,
        "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"readinessTimeoutSeconds\":200}}}}");
    pass(scene, 100 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Canary");
}

static void a_crash_loop_is_told_in_words_and_a_way_back_heals_it(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:crash1");
    pass(scene, 40 * US_PER_S);
    assert_says(scene, "container mysql keeps exiting (exit code 3)");
    set_image(scene, "mysql:8.0");
    wait_for(scene, "Completed", "mysql:8.0", 3, 600 * US_PER_S);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
}

/* How often the message changed, looked at ten times a second. */
static int changes_of_message(struct scene *scene, int seconds)
{
    int changes = 0;
    CLEANUP_FREE char *last = status_text(scene, "message");
    for (int i = 0; i < seconds * 10; i++) {
        pass(scene, 100 * US_PER_MS);
        CLEANUP_FREE char *message = status_text(scene, "message");
        changes += strcmp(message, last) != 0;
        str_replace(&last, message);
    }
    return changes;
}

/* It runs, ends, waits and runs again: the sentence is the same all the time, but for the kubelet's back-off
 * where that is told: it grows five times. */
static void a_crash_loop_says_the_same_in_each_of_its_rounds(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:8.1");
    behave(scene, PODS_PATH "/mysql-2", "crash");
    patch_set(
        scene,
        "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"readinessTimeoutSeconds\":3600}}}}");
    pass(scene, 45 * US_PER_S);
    assert_says(scene, "container mysql keeps exiting (exit code 3)");
    assert_in_range(changes_of_message(scene, 600), 0, 5);
    assert_says(scene, "container mysql keeps exiting (exit code 3)");
    /* It is over when a run is longer. */
    behave(scene, PODS_PATH "/mysql-2", "ok");
    pass(scene, 340 * US_PER_S);
    assert_says(scene, "mysql-2 is ready, but has crashed before, so it must stay ready for 300 s");
    wait_for(scene, "Completed", "mysql:8.1", 3, 600 * US_PER_S);
}

static void kill_container(struct scene *scene)
{
    int64_t now_us = kubesim_now_us(sim_server_kubesim(scene->server));
    kubelet_kill_container(sim_server_kubelet(scene->server), "default", "mysql-2", "mysql", now_us);
}

/* Between two of its ends it is ready, and the words stay for a while: they are true at both times. */
static void a_pod_that_keeps_ending_is_not_called_unready_while_it_is_ready(void **state)
{
    struct scene *scene = *state;
    int told = 0;
    create_set(scene, 3, 1, "mysql:8.0");
    start(scene);
    wait_for(scene, "Idle", "mysql:8.0", 3, 60 * US_PER_S);
    pass(scene, 90 * US_PER_S);
    for (int tenth = 0; tenth < 1500; tenth++) {
        if (tenth % 200 == 0)
            kill_container(scene);
        pass(scene, 100 * US_PER_MS);
        CLEANUP_FREE char *message = status_text(scene, "message");
        CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, PODS_PATH "/mysql-2");
        const cJSON *ready = kube_object_condition(pod, "Ready");
        bool is_ready = str_equal(json_str(ready, "status"), "True");
        bool keeps_ending = strstr(message, "keeps exiting") != NULL;
        if (is_ready && keeps_ending && strstr(message, "is not ready"))
            fail_msg("%s", message);
        told += is_ready && keeps_ending && strstr(message, "mysql-2 is crash-looping: ");
    }
    assert_true(told > 0);
}

static void a_pod_that_comes_up_after_all_clears_it(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:8.0");
    update_and_hang(scene, "mysql:8.1");
    pass(scene, 36 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Failed");
    behave(scene, PODS_PATH "/mysql-2", "ok");
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
    assert_int_equal(made_anew(scene), 0);
    assert_restarts(scene, 3, 1);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
}

/* Its template fits no node: the pod that was made for it waits for ever, and another template frees it at
 * once. */
static void a_pending_pod_of_a_template_that_was_given_up_is_replaced_at_once(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"type\":\"Recreate\"}}}");
    start(scene);
    wait_for(scene, "Idle", "mysql:8.0", 3, 60 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"kubesim.neo.io/behaviour\":"
                     "\"pending\"}}}}}");
    pass(scene, 30 * US_PER_S);
    CLEANUP_JSON cJSON *pending = sim_server_get(scene->server, PODS_PATH "/mysql-2");
    assert_null(json_path_str(pending, "spec", "nodeName", NULL));
    patch_set(scene, "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":null}}}}");
    wait_for(scene, "Completed", "mysql:8.0", 3, 30 * US_PER_S);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
    assert_history_agrees(scene);
}

/* Killed twice while it waits: the third run still knows when its time is over, though nothing happens. */
static void a_deadline_is_kept_by_runs_in_which_nothing_happens(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 10 * US_PER_S);
    for (int i = 0; i < 2; i++) {
        kill_program(&scene->program);
        pass(scene, 5 * US_PER_S);
        start(scene);
        pass(scene, 5 * US_PER_S);
    }
    pass(scene, 70 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Failed");
}

/* Both are outside of the range, and neither will ever be available. */
static void broken_pods_that_are_scaled_away_do_not_wait_for_each_other(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 1, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"podManagementPolicy\":\"OrderedReady\"}}");
    start(scene);
    wait_for(scene, "Idle", "mysql:8.0", 1, 60 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"podManagementPolicy\":\"Parallel\"}}");
    patch_set(scene, "{\"spec\":{\"replicas\":3}}");
    wait_for(scene, "Idle", "mysql:8.0", 3, 60 * US_PER_S);
    behave(scene, PODS_PATH "/mysql-1", "never-ready");
    behave(scene, PODS_PATH "/mysql-2", "never-ready");
    pass(scene, 10 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"podManagementPolicy\":\"OrderedReady\",\"replicas\":1}}");
    wait_for(scene, "Idle", "mysql:8.0", 1, 120 * US_PER_S);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
}

/* The pod of the target before does not go: what was tried for it says nothing of the next one. */
static void tries_of_another_target_do_not_count(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 15 * US_PER_S); /* it fails to pull, so nothing shows that its node is lost */
    behave(scene, PODS_PATH "/mysql-2", "node-lost");
    pass(scene, 45 * US_PER_S); /* deleted for its first retry, and terminating for ever */
    assert_int_equal(made_anew(scene), 1);
    set_image(scene, "mysql:8.1");
    pass(scene, 5 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Canary");
}

/* --- a new set ------------------------------------------------------------------------------------------ */

/* Its first pod may have begun to write its data: it is told of, and left alone. */
static void a_new_set_that_does_not_come_up_is_failed_and_a_good_template_heals_it(void **state)
{
    struct scene *scene = *state;
    create_with(scene, "mysql:crash1");
    pass(scene, 10 * US_PER_S);
    CLEANUP_FREE char *first = uid_of(scene, PODS_PATH "/mysql-0");
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Idle");
    pass(scene, 65 * US_PER_S);
    CLEANUP_FREE char *failed = status_text(scene, "phase");
    assert_string_equal(failed, "Failed");
    assert_says(scene, "mysql-0 is failing: container mysql keeps exiting (exit code 3)");
    assert_true(set_condition_is(scene, "Stalled", "True"));
    assert_true(set_condition_is(scene, "Progressing", "False"));
    assert_true(count_events(scene, "RolloutFailed") > 0);
    kill_program(&scene->program);
    start(scene);
    pass(scene, 600 * US_PER_S);
    CLEANUP_FREE char *same = uid_of(scene, PODS_PATH "/mysql-0");
    assert_string_equal(same, first);
    set_image(scene, "mysql:8.0");
    pass(scene, 5 * US_PER_S);
    CLEANUP_FREE char *goes_on = status_text(scene, "phase");
    assert_string_not_equal(goes_on, "Failed");
    wait_for(scene, "Completed", "mysql:8.0", 3, 600 * US_PER_S);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
    assert_history_agrees(scene);
}

/* Without a probe each of them is ready for a moment, and all three are at once: the set was complete. */
static void a_first_image_that_crashes_after_a_moment_is_told_of(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:crash1");
    patch_set(scene, "{\"spec\":{\"podManagementPolicy\":\"Parallel\"}}");
    start(scene);
    pass(scene, 100 * US_PER_S);
    assert_says(scene, "is crash-looping: container mysql keeps exiting");
}

/* A first revision has no canary: its window is the one that its set asks for. */
static void a_first_image_that_crashes_within_its_window_proves_nothing(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:crash1");
    patch_set(scene,
              "{\"spec\":{\"podManagementPolicy\":\"Parallel\",\"minReadySeconds\":10,\"updateStrategy\":{"
              "\"inPlaceUpdateStrategy\":{\"readinessTimeoutSeconds\":20}}}}");
    start(scene);
    pass(scene, 100 * US_PER_S);
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    assert_false(json_bool_or(json_get(set, "status"), "currentRevisionProven", true));
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Failed");
}

/* What the image before it did is nothing that the good one is blamed for. */
static void a_good_image_is_not_blamed_for_the_crashes_of_the_one_before(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 3, "mysql:crash1");
    patch_set(scene, "{\"spec\":{\"podManagementPolicy\":\"Parallel\"}}");
    start(scene);
    pass(scene, 60 * US_PER_S);
    set_image(scene, "mysql:8.0");
    wait_for(scene, "Completed", "mysql:8.0", 3, 600 * US_PER_S);
    for (int second = 0; second < 40; second++) {
        assert_says(scene, "all 3 pods run mysql:8.0");
        pass(scene, US_PER_S);
    }
}

/* The deadline is none for a node: who waits for one has not failed. */
static void a_new_pod_that_no_node_takes_has_not_failed(void **state)
{
    struct scene *scene = *state;
    create_with(scene, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"kubesim.neo.io/behaviour\":"
                     "\"pending\"}}}}}");
    pass(scene, 200 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_not_equal(phase, "Failed");
}

/* --- over restarts -------------------------------------------------------------------------------------- */

/* No deadline is over within 60 s of a start, but this one was before. */
static void what_had_failed_before_a_restart_is_failed_after_it(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 40 * US_PER_S);
    for (int i = 0; i < 4; i++) {
        kill_program(&scene->program);
        pass(scene, 2 * US_PER_S);
        start(scene);
        assert_stays_failed(scene, i == 2 ? 300 : 40);
    }
    assert_says(scene, "The pod is not Ready after 3 recreations");
    assert_int_equal(made_anew(scene), 3);
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
    pass(scene, US_PER_S);
    assert_nothing_is_open(scene);
}

/* Nothing was touched for it, and still it is what the set stands at. */
static void an_image_that_could_not_be_fetched_is_failed_after_a_restart(void **state)
{
    struct scene *scene = *state;
    fetch_in_vain(scene);
    kill_program(&scene->program);
    start(scene);
    assert_stays_failed(scene, 90);
    assert_says(scene, "mysql-2 was not changed: mysql:none1 could not be pulled");
    kill_program(&scene->program);
    CLEANUP_FREE char *another = xasprintf("%s-2", scene->files.path);
    start_program(scene, &scene->program, another, "pod-1");
    assert_stays_failed(scene, 90);
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
}

/* It has only the status to go by, and takes its own time before it does something about it. */
static void a_leader_with_another_journal_shows_what_had_failed(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:8.0");
    update_and_hang(scene, "mysql:8.1");
    pass(scene, 36 * US_PER_S);
    CLEANUP_FREE char *uid = uid_of(scene, PODS_PATH "/mysql-2");
    kill_program(&scene->program);
    CLEANUP_FREE char *another = xasprintf("%s-2", scene->files.path);
    start_program(scene, &scene->program, another, "pod-1");
    assert_stays_failed(scene, 55);
    CLEANUP_FREE char *same = uid_of(scene, PODS_PATH "/mysql-2");
    assert_string_equal(same, uid);
    behave(scene, PODS_PATH "/mysql-2", "ok");
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
}

/* A person has seen it, though no controller saw that. */
static void a_pause_while_nobody_looked_clears_it(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 40 * US_PER_S);
    kill_program(&scene->program);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":true}}}");
    start(scene);
    pass(scene, 5 * US_PER_S);
    CLEANUP_FREE char *paused = status_text(scene, "phase");
    assert_string_equal(paused, "Paused");
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":false}}}");
    pass(scene, 5 * US_PER_S);
    CLEANUP_FREE char *phase = status_text(scene, "phase");
    assert_string_equal(phase, "Canary");
}

/* --- volumes -------------------------------------------------------------------------------------------- */

static void create_on_storage(struct scene *scene, const char *path, const char *text)
{
    assert_int_equal(sim_server_ask(scene->server, "POST", path, "application/json", text, NULL), 201);
}

/* Report 32: however long it stands still, and whatever moves meanwhile. */
static void a_volume_that_cannot_grow_is_one_event(void **state)
{
    struct scene *scene = *state;
    kubesim_run_volumes(sim_server_kubesim(scene->server));
    create_on_storage(
        scene, "/apis/storage.k8s.io/v1/storageclasses",
        "{\"metadata\":{\"name\":\"std\",\"annotations\":{\"kubesim.neo.io/resizer\":\"max=5Gi\"}},"
        "\"provisioner\":\"x\",\"allowVolumeExpansion\":true}");
    create_on_storage(
        scene, SETS_PATH,
        "{\"apiVersion\":\"apps.neo.io/"
        "v1alpha1\",\"kind\":\"NeoSet\",\"metadata\":{\"name\":\"mysql\"},\"spec\":{"
        "\"replicas\":2,\"serviceName\":\"mysql\",\"selector\":{\"matchLabels\":{\"app\":\"mysql\"}},"
        "\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{\"accessModes\":["
        "\"ReadWriteOnce\"],"
        "\"storageClassName\":\"std\",\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}],"
        "\"template\":{\"metadata\":{\"labels\":{\"app\":\"mysql\"}},\"spec\":{\"containers\":[{\"name\":"
        "\"mysql\",\"image\":\"mysql:8.0\"}]}}}}");
    start(scene);
    wait_for(scene, "Idle", "mysql:8.0", 2, 60 * US_PER_S);
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    cJSON *template = json_path(set, "spec", "volumeClaimTemplates", NULL)->child;
    json_set_str(json_path(template, "spec", "resources", "requests", NULL), "storage", "10Gi");
    CLEANUP_FREE char *larger = json_print(set);
    merge(scene, SET_PATH, larger);
    pass(scene, 60 * US_PER_S);
    assert_true(set_condition_is(scene, "VolumesConverged", "False"));
    assert_int_equal(count_events(scene, "VolumeGrowthFailed"), 1);
    assert_string_equal(
        sql(scene, "SELECT come_from || ' -> ' || go_to FROM operation WHERE kind = 'resize'"),
        "data 1Gi -> data 10Gi");
    for (int i = 0; i < 60; i++) {
        CLEANUP_FREE char *label = xasprintf("{\"metadata\":{\"labels\":{\"i\":\"%d\"}}}", i);
        patch_set(scene, label);
        pass(scene, 60 * US_PER_S);
    }
    assert_int_equal(count_events(scene, "VolumeGrowthFailed"), 1);
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(it_is_tried_three_times_and_then_stands_still_with_the_way_out),
        scene_test(neither_restarts_nor_kills_give_it_more_time_or_more_tries),
        scene_test(pause_and_resume_try_it_again_from_the_start),
        scene_test(a_pause_makes_the_deadline_stand_still),
        scene_test(without_a_watch_the_deadline_stands_still),
        scene_test(more_time_is_granted_to_a_pod_that_already_waits),
        scene_test(a_crash_loop_says_the_same_in_each_of_its_rounds),
        scene_test(a_pod_that_keeps_ending_is_not_called_unready_while_it_is_ready),
        scene_test(a_crash_loop_is_told_in_words_and_a_way_back_heals_it),
        scene_test(a_deadline_is_kept_by_runs_in_which_nothing_happens),
        scene_test(broken_pods_that_are_scaled_away_do_not_wait_for_each_other),
        scene_test(tries_of_another_target_do_not_count),
        scene_test(a_pending_pod_of_a_template_that_was_given_up_is_replaced_at_once),
        scene_test(a_pod_that_comes_up_after_all_clears_it),
        scene_test(a_new_set_that_does_not_come_up_is_failed_and_a_good_template_heals_it),
        scene_test(a_first_image_that_crashes_after_a_moment_is_told_of),
        scene_test(a_first_image_that_crashes_within_its_window_proves_nothing),
        scene_test(a_good_image_is_not_blamed_for_the_crashes_of_the_one_before),
        scene_test(a_new_pod_that_no_node_takes_has_not_failed),
        scene_test(what_had_failed_before_a_restart_is_failed_after_it),
        scene_test(an_image_that_could_not_be_fetched_is_failed_after_a_restart),
        scene_test(a_leader_with_another_journal_shows_what_had_failed),
        scene_test(a_pause_while_nobody_looked_clears_it),
        scene_test(a_volume_that_cannot_grow_is_one_event),
    };
    return cmocka_run_group_tests_name("failure", tests, NULL, NULL);
}
