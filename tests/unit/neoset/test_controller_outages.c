/* SPDX-License-Identifier: Apache-2.0
 *
 * The journal's outages and troubles, compared with what polling the server shows. */
#include "failure_scene.h"

#include "../../lib/vfs_fault.h"

#include "journal/write/ballast.h"
#include "journal/write/notes.h"

#include <signal.h>
#include <sqlite3.h>
#include <sys/resource.h>

#define POD PODS_PATH "/mysql-2"
#define POLL_US (100 * US_PER_MS)

static bool is_up(struct scene *scene)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, POD);
    return pod && kube_object_condition_is_true(pod, "Ready") && !kube_object_is_deleting(pod);
}

/* Lets time pass, and returns for how much of it the pod was down. */
static int64_t poll_pod(struct scene *scene, int seconds)
{
    int64_t down_us = 0;
    for (int64_t left_us = seconds * US_PER_S; left_us > 0; left_us -= POLL_US) {
        pass(scene, POLL_US);
        down_us += is_up(scene) ? 0 : POLL_US;
    }
    return down_us;
}

/* One SQL expression for each note with this action, joined by commas. */
static const char *notes_in(const char *path, const char *action, const char *expression)
{
    CLEANUP_FREE char *query = xasprintf("SELECT coalesce(group_concat(coalesce(%s, '-')), '') FROM entry"
                                         " WHERE kind = 'note' AND action = '%s'",
                                         expression, action);
    return journal_fixture_sql(path, query);
}

static const char *notes(const struct scene *scene, const char *action, const char *expression)
{
    return notes_in(scene->files.path, action, expression);
}

static const char *degraded(const struct scene *scene, const char *field)
{
    return logged_field(&scene->program, "workload degraded", field);
}

static const char *recovered(const struct scene *scene, const char *field)
{
    return logged_field(&scene->program, "workload recovered", field);
}

#define DURATION "(detail ->> 'up_us') - (detail ->> 'down_us')"
#define OPERATION_KIND "(SELECT kind FROM operation WHERE id = entry.operation)"
#define TROUBLE "reason || ' ' || coalesce(detail ->> 'exit_code', '-')"

static void assert_first_lasted(const char *path, int64_t watched_us)
{
    assert_in_range(strtoll(notes_in(path, "up", DURATION), NULL, 10), MAX(watched_us - 2 * POLL_US, 1),
                    watched_us + 2 * POLL_US);
}

static void delete_object(struct scene *scene, const char *path)
{
    assert_int_equal(sim_server_ask(scene->server, "DELETE", path, NULL, NULL, NULL), 200);
}

static struct scene *running(void **state)
{
    start_idle_set(*state, 3, 1);
    pass(*state, 30 * US_PER_S);
    return *state;
}

static void restart(struct scene *scene)
{
    kill_program(&scene->program);
    start(scene);
}

/* Ready follows another controller's readiness gate, which the test sets. */
static void set_gate(struct scene *scene, const char *path, const char *value)
{
    CLEANUP_FREE char *status = xasprintf("%s/status", path);
    CLEANUP_FREE char *patch =
        xasprintf("{\"status\":{\"conditions\":[{\"type\":\"example.com/up\",\"status\":\"%s\"}]}}", value);
    assert_int_equal(
        sim_server_ask(scene->server, "PATCH", status, "application/strategic-merge-patch+json", patch, NULL),
        200);
}

static int64_t gate_for(struct scene *scene, const char *value, int seconds)
{
    set_gate(scene, POD, value);
    return poll_pod(scene, seconds);
}

static struct scene *running_with_gate(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"readinessGates\":[{\"conditionType\":"
                     "\"example.com/up\"}]}}}}");
    start(scene);
    pass(scene, 30 * US_PER_S);
    set_gate(scene, PODS_PATH "/mysql-0", "True");
    set_gate(scene, PODS_PATH "/mysql-1", "True");
    gate_for(scene, "True", 30);
    return scene;
}

static void assert_clean_rollout(struct scene *scene)
{
    int64_t watched_us = poll_pod(scene, 90);
    assert_string_equal(notes(scene, "up", "name"), "mysql-2,mysql-1,mysql-0");
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), "-,-,-");
    assert_string_equal(notes(scene, "down", OPERATION_KIND), "rollout,rollout,rollout");
    assert_string_equal(notes(scene, "down", "detail ->> 'ready'"), "2,2,2");
    assert_string_equal(notes(scene, "up", "detail ->> 'ready'"), "3,3,3");
    assert_string_equal(degraded(scene, "pod"), "");
    assert_string_equal(recovered(scene, "object"), "");
    assert_string_equal(notes(scene, "trouble", TROUBLE), "");
    assert_first_lasted(scene->files.path, watched_us);
}

static void an_update_in_place_is_one_outage_for_each_pod(void **state)
{
    struct scene *scene = running(state);
    behave(scene, POD, "slow-stop"); /* it is killed, which is no crash */
    set_image(scene, "mysql:8.1");
    assert_clean_rollout(scene);
}

static void a_recreation_counts_from_the_deletion(void **state)
{
    struct scene *scene = running(state);
    behave(scene, POD, "slow-stop");
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"enableServiceLinks\":false}}}}");
    assert_clean_rollout(scene);
}

static void scaling_and_deleting_are_no_outages(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene, "{\"spec\":{\"replicas\":1}}");
    pass(scene, 30 * US_PER_S);
    kill_program(&scene->program);
    patch_set(scene, "{\"spec\":{\"replicas\":5}}");
    start(scene);
    pass(scene, 100 * US_PER_MS);
    restart(scene);
    wait_for(scene, "Idle", "mysql:8.0", 5, 120 * US_PER_S);
    pass(scene, 30 * US_PER_S);
    delete_object(scene, SET_PATH);
    pass(scene, 60 * US_PER_S);
    assert_string_equal(notes(scene, "down", "name"), "");
    assert_string_equal(notes(scene, "trouble", TROUBLE), "");
}

static void scaling_and_deleting_end_an_outage(void **state)
{
    struct scene *scene = running_with_gate(state);
    set_gate(scene, PODS_PATH "/mysql-0", "False");
    int64_t watched_us = gate_for(scene, "False", 20);
    patch_set(scene, "{\"spec\":{\"replicas\":2}}");
    pass(scene, 30 * US_PER_S);
    delete_object(scene, SET_PATH);
    pass(scene, 30 * US_PER_S);
    assert_string_equal(notes(scene, "up", "name || ' ' || (detail ->> 'removed')"), "mysql-2 1,mysql-0 1");
    assert_string_equal(recovered(scene, "object"), "");
    assert_first_lasted(scene->files.path, watched_us);
}

static void an_outage_spans_a_restart_and_an_undo(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    int64_t watched_us = poll_pod(scene, 25);
    restart(scene);
    watched_us += poll_pod(scene, 20);
    set_image(scene, "mysql:8.0");
    watched_us += poll_pod(scene, 90);
    assert_string_equal(notes(scene, "down", "name"), "mysql-2");
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), "-");
    assert_first_lasted(scene->files.path, watched_us);
    assert_string_equal(notes(scene, "trouble", TROUBLE), "ErrImagePull -,ImagePullBackOff -");
}

static void a_crash_loop_stops_adding_records_and_the_undo_is_not_blamed(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{"
                     "\"readinessTimeoutSeconds\":86400}}}}");
    set_image(scene, "mysql:crash");
    pass(scene, 3600 * US_PER_S);
    static const char count[] =
        "SELECT count(*) FROM entry WHERE kind = 'note' AND object = 'Pod' AND action <> 'member'";
    CLEANUP_FREE char *before = xstrdup(sql(scene, count));
    restart(scene);
    pass(scene, 3600 * US_PER_S);
    assert_string_equal(sql(scene, count), before);
    set_image(scene, "mysql:8.0");
    pass(scene, 400 * US_PER_S);
    assert_string_equal(notes(scene, "trouble", TROUBLE), "Error 3,CrashLoopBackOff 3");
    assert_string_equal(notes(scene, "trouble", OPERATION_KIND), "rollout,rollout");
    CLEANUP_FREE char *downs = xstrdup(notes(scene, "down", "detail ->> 'down_us'"));
    assert_string_equal(notes(scene, "up", "detail ->> 'down_us'"), downs);
}

static void a_rollout_is_not_blamed_for_a_pod_that_was_down_before(void **state)
{
    struct scene *scene = running_with_gate(state);
    gate_for(scene, "False", 20);
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"readiness\":\"Containers\"}}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 30 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT count(*) FROM entry WHERE action = 'update-in-place' AND name = "
                                   "'mysql-2' AND kind = 'intent'"),
                        "1");
    gate_for(scene, "True", 8);
    assert_string_equal(sql(scene, "SELECT group_concat(action || ' ' || (operation NOTNULL)) FROM entry"
                                   " WHERE kind = 'note' AND action <> 'member' AND name = 'mysql-2'"),
                        "down 0,up 0");
}

static void a_failed_prefetch_is_trouble_without_an_outage(void **state)
{
    fetch_in_vain(*state);
    assert_non_null(
        strstr(notes(*state, "trouble", "reason || ' ' || " OPERATION_KIND), "ErrImagePull rollout"));
    assert_string_equal(notes(*state, "down", "name"), "");
}

static void request_size(struct scene *scene, const char *size)
{
    CLEANUP_FREE char *patch = xasprintf(
        "{\"spec\":{\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{"
        "\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"%s\"}}}}]}}",
        size);
    patch_set(scene, patch);
}

static void a_refused_expansion_is_recorded_once(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 1, 1, "mysql:8.0");
    request_size(scene, "1Gi");
    start(scene);
    pass(scene, 30 * US_PER_S);
    merge(scene, "/api/v1/namespaces/default/persistentvolumeclaims/data-mysql-0/status",
          "{\"status\":{\"phase\":\"Bound\",\"capacity\":{\"storage\":\"1Gi\"}}}");
    pass(scene, US_PER_S);
    request_size(scene, "2Gi");
    pass(scene, 60 * US_PER_S);
    restart(scene);
    pass(scene, 60 * US_PER_S);
    assert_string_equal(notes(scene, "trouble", "name || ' ' || reason"), "data-mysql-0 NotExpandable");
}

static void flapping_is_merged_until_the_pod_recovers(void **state)
{
    struct scene *scene = running_with_gate(state);
    for (int i = 0; i < 30; i++) {
        gate_for(scene, "False", 3);
        gate_for(scene, "True", 3);
    }
    pass(scene, 610 * US_PER_S);
    assert_string_equal(notes(scene, "up", "detail ->> 'flaps'"), "-,-,-,-,-,-,-,-,-,-,19");
    gate_for(scene, "False", 3);
    gate_for(scene, "True", 10);
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), "-,-,-,-,-,-,-,-,-,-,at_most,-");
    assert_string_equal(notes(scene, "up", "(" DURATION " + 500000) / 1000000"), "3,3,3,3,3,3,3,3,3,3,117,3");
    assert_string_equal(degraded(scene, "flapping"), "-,-,-,-,-,-,-,-,-,-,true,-");
    assert_string_equal(recovered(scene, "duration_s"), "3,3,3,3,3,3,3,3,3,3,117,3");
}

static void a_pod_lost_without_a_controller_is_a_lower_bound(void **state)
{
    struct scene *scene = running(state);
    kill_program(&scene->program);
    delete_object(scene, POD);
    pass(scene, 31 * US_PER_S);
    start(scene);
    int64_t watched_us = poll_pod(scene, 60);
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), "at_least");
    assert_string_equal(notes(scene, "up", OPERATION_KIND), "repair");
    assert_first_lasted(scene->files.path, watched_us);
}

static void an_unobserved_start_is_read_from_the_pod(void **state)
{
    struct scene *scene = running_with_gate(state);
    kill_program(&scene->program);
    int64_t watched_us = gate_for(scene, "False", 31);
    start(scene);
    watched_us += poll_pod(scene, 10);
    watched_us += gate_for(scene, "True", 10);
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), "-");
    assert_string_equal(notes(scene, "up", "operation"), "-");
    assert_in_range(strtoll(notes(scene, "up", DURATION), NULL, 10), watched_us - POLL_US,
                    watched_us + US_PER_S + POLL_US);
}

static void an_unobserved_end_is_an_upper_bound(void **state)
{
    struct scene *scene = running_with_gate(state);
    int64_t watched_us = gate_for(scene, "False", 10);
    kill_program(&scene->program);
    watched_us += gate_for(scene, "True", 60);
    start(scene);
    pass(scene, 30 * US_PER_S);
    restart(scene);
    pass(scene, 30 * US_PER_S);
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), "at_most");
    assert_in_range(strtoll(notes(scene, "up", DURATION), NULL, 10), watched_us - POLL_US,
                    watched_us + US_PER_S + POLL_US);
}

static void a_wholly_unobserved_outage_leaves_a_trace(void **state)
{
    struct scene *scene = running_with_gate(state);
    pass(scene, 600 * US_PER_S);
    kill_program(&scene->program);
    gate_for(scene, "False", 10);
    gate_for(scene, "True", 10);
    start(scene);
    pass(scene, 30 * US_PER_S);
    restart(scene);
    pass(scene, 30 * US_PER_S);
    assert_string_equal(notes(scene, "up", "name || ' ' || (detail ->> 'bound')"), "mysql-2 at_least");
    assert_string_equal(notes(scene, "up", DURATION), "0");
}

static void a_standby_writes_what_it_saw_once_it_leads(void **state)
{
    ((struct scene *)*state)->with_lease = true;
    struct scene *scene = running(state);
    CLEANUP_FREE char *path = xasprintf("%s.standby", scene->files.path);
    struct program standby;
    start_program(scene, &standby, path, "pod-1");
    pass(scene, 10 * US_PER_S);
    delete_object(scene, PODS_PATH "/mysql-0");
    pass(scene, 300 * US_PER_S);
    assert_string_equal(notes(scene, "up", "name"), "mysql-0");
    assert_string_equal(notes_in(path, "down", "name"), "");
    kill_program(&scene->program);
    delete_object(scene, POD);
    int64_t watched_us = poll_pod(scene, 120);
    assert_string_equal(notes_in(path, "up", "name"), "mysql-2");
    assert_string_equal(notes_in(path, "up", "detail ->> 'bound'"), "-");
    assert_first_lasted(path, watched_us);
    kill_program(&standby);
}

static void a_former_standby_does_not_take_two_outages_for_one(void **state)
{
    ((struct scene *)*state)->with_lease = true;
    struct scene *scene = running_with_gate(state);
    CLEANUP_FREE char *path = xasprintf("%s.standby", scene->files.path);
    struct program other;
    start_program(scene, &other, path, "pod-1");
    gate_for(scene, "False", 10);
    kill_program(&scene->program);
    pass(scene, 60 * US_PER_S);
    start(scene);
    pass(scene, 20 * US_PER_S);
    gate_for(scene, "True", 300);
    delete_object(scene, POD);
    pass(scene, 2 * US_PER_S);
    stop_program(scene, &scene->program);
    kill_program(&other);
    start(scene);
    pass(scene, 60 * US_PER_S);
    gate_for(scene, "True", 30);
    assert_string_equal(notes_in(path, "up", "detail ->> 'bound'"), "-");
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), "at_most");
}

static void a_new_leader_blames_no_later_rollout(void **state)
{
    ((struct scene *)*state)->with_lease = true;
    struct scene *scene = running(state);
    CLEANUP_FREE char *path = xasprintf("%s.standby", scene->files.path);
    struct program standby;
    start_program(scene, &standby, path, "pod-1");
    pass(scene, 10 * US_PER_S);
    delete_object(scene, PODS_PATH "/mysql-0");
    pass(scene, 20 * US_PER_S);
    kill_program(&scene->program);
    /* kubesim gives only a new field manager the current time. */
    assert_int_equal(
        sim_server_ask(scene->server, "PATCH", SET_PATH "?fieldManager=ci", "application/merge-patch+json",
                       "{\"spec\":{\"template\":{\"spec\":{\"enableServiceLinks\":false}}}}", NULL),
        200);
    pass(scene, 180 * US_PER_S);
    assert_string_equal(notes_in(path, "down", OPERATION_KIND), "-,rollout,rollout,rollout");
    kill_program(&standby);
}

static void notes_share_one_commit(void **state)
{
    struct scene *scene = running_with_gate(state);
    struct journal_metrics before, after;
    journal_metrics_get(scene->program.journal, &before);
    set_gate(scene, PODS_PATH "/mysql-0", "False");
    gate_for(scene, "False", 2);
    gate_for(scene, "True", JOURNAL_NOTE_DELAY_S);
    journal_metrics_get(scene->program.journal, &after);
    assert_int_equal(after.entries - before.entries, 6); /* each change: an outage's note and a member's */
    assert_int_equal(after.commits - before.commits, 1);
}

static void a_full_disk_delays_the_notes(void **state)
{
    vfs_fault_register();
    vfs_fault_set_default(true);
    struct scene *scene = running_with_gate(state);
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){BALLAST_BYTES - 1, limit.rlim_max}), 0);
    vfs_fault_arm(VFS_FAULT_WRITE, 1, false, SQLITE_FULL);
    set_gate(scene, PODS_PATH "/mysql-0", "False");
    pass(scene, 10 * US_PER_S);
    int64_t watched_us = gate_for(scene, "False", 10);
    watched_us += gate_for(scene, "True", 100);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    vfs_fault_set_default(false);
    assert_int_equal(journal_health(scene->program.journal), JOURNAL_FULL);
    assert_string_equal(notes(scene, "down", "name"), "mysql-0");
    pass(scene, 30 * US_PER_S);
    assert_string_equal(notes(scene, "up", "name"), "mysql-2");
    assert_first_lasted(scene->files.path, watched_us);
}

/* Returns 10 s into a shutdown that takes the whole grace period of 30 s. */
static struct scene *stopping_without_gate(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"terminationGracePeriodSeconds\":30}},"
                     "\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"readinessGate\":\"Never\"}}}}");
    start(scene);
    pass(scene, 60 * US_PER_S);
    behave(scene, POD, "slow-stop");
    set_image(scene, "mysql:8.1");
    pass(scene, 10 * US_PER_S);
    assert_true(is_up(scene));
    return scene;
}

static void assert_shutdown_counted(struct scene *scene, const char *bounds)
{
    pass(scene, 120 * US_PER_S);
    assert_string_equal(notes(scene, "up", "name"), "mysql-2,mysql-1,mysql-0");
    assert_string_equal(notes(scene, "down", OPERATION_KIND), "rollout,rollout,rollout");
    assert_string_equal(notes(scene, "up", "detail ->> 'bound'"), bounds);
    assert_in_range(strtoll(notes(scene, "up", DURATION), NULL, 10), 30 * US_PER_S, 40 * US_PER_S);
}

static void without_the_gate_an_outage_includes_the_shutdown(void **state)
{
    assert_shutdown_counted(stopping_without_gate(state), "-,-,-");
}

static void a_shutdown_that_ends_unseen_is_counted(void **state)
{
    struct scene *scene = stopping_without_gate(state);
    kill_program(&scene->program);
    pass(scene, 60 * US_PER_S);
    start(scene);
    assert_shutdown_counted(scene, "at_most,-,-");
}

static void an_operation_records_the_chart(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene, "{\"metadata\":{\"labels\":{\"helm.sh/"
                     "chart\":\"mysql-1.2.3\"}},\"spec\":{\"replicas\":4,\"template\":{\"spec\":{"
                     "\"enableServiceLinks\":false}}}}");
    pass(scene, 90 * US_PER_S);
    assert_string_equal(
        journal_fixture_sql(
            scene->files.path,
            "SELECT min(action) || ' ' || max(action) FROM entry WHERE detail ->> 'chart' = 'mysql-1.2.3'"),
        "rollout scale");
}

static void overlapping_losses_are_logged_with_one_recovery(void **state)
{
    struct scene *scene = running_with_gate(state);
    gate_for(scene, "False", 10);
    set_gate(scene, PODS_PATH "/mysql-0", "False");
    pass(scene, 10 * US_PER_S);
    gate_for(scene, "True", 10);
    assert_string_equal(degraded(scene, "pod"), "mysql-2,mysql-0");
    assert_string_equal(degraded(scene, "ready"), "2,1");
    assert_string_equal(recovered(scene, "object"), "");
    set_gate(scene, PODS_PATH "/mysql-0", "True");
    pass(scene, 10 * US_PER_S);
    assert_string_equal(recovered(scene, "object"), "NeoSet/default/mysql");
    assert_string_equal(recovered(scene, "duration_s"), "30");
    assert_string_equal(recovered(scene, "bound"), "exact");
}

static void a_pod_that_fails_after_its_update_is_logged(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:none1");
    pass(scene, 60 * US_PER_S);
    assert_string_equal(degraded(scene, "reason"), "ErrImagePull");
    set_image(scene, "mysql:8.0");
    pass(scene, 120 * US_PER_S);
    assert_string_equal(degraded(scene, "pod"), "mysql-2");
    assert_string_equal(recovered(scene, "bound"), "exact");
}

static void a_logged_recovery_counts_from_before_a_restart(void **state)
{
    struct scene *scene = running_with_gate(state);
    gate_for(scene, "False", 20);
    restart(scene);
    pass(scene, 20 * US_PER_S);
    gate_for(scene, "True", 10);
    assert_string_equal(degraded(scene, "ready"), "2");
    assert_string_equal(recovered(scene, "duration_s"), "40");
}

static void an_unobserved_recovery_is_logged_as_a_bound(void **state)
{
    struct scene *scene = running_with_gate(state);
    gate_for(scene, "False", 20);
    kill_program(&scene->program);
    gate_for(scene, "True", 20);
    start(scene);
    pass(scene, 10 * US_PER_S);
    assert_string_equal(degraded(scene, "pod"), "");
    assert_string_equal(recovered(scene, "bound"), "at_most");
}

static void a_pod_that_is_recreated_again_and_again_has_limited_lines(void **state)
{
    struct scene *scene = running(state);
    for (int i = 0; i < 15; i++) {
        delete_object(scene, POD);
        pass(scene, 60 * US_PER_S);
    }
    assert_string_equal(degraded(scene, "flapping"), "-,-,-,-,-,-,-,-,-,-,true");
    assert_string_equal(notes(scene, "up", "1"), "1,1,1,1,1,1,1,1,1,1,1,1,1,1,1");
    delete_object(scene, PODS_PATH "/mysql-0");
    pass(scene, 500 * US_PER_S);
    assert_non_null(strstr(degraded(scene, "pod"), "mysql-0"));
    assert_null(strstr(recovered(scene, "bound"), "at_most"));
    pass(scene, 100 * US_PER_S);
    assert_string_equal(recovered(scene, "bound"),
                        "exact,exact,exact,exact,exact,exact,exact,exact,exact,exact,at_most");
    delete_object(scene, POD);
    pass(scene, 60 * US_PER_S);
    assert_string_equal(degraded(scene, "flapping"), "-,-,-,-,-,-,-,-,-,-,true,-,-");
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(an_update_in_place_is_one_outage_for_each_pod),
        scene_test(a_recreation_counts_from_the_deletion),
        scene_test(scaling_and_deleting_are_no_outages),
        scene_test(scaling_and_deleting_end_an_outage),
        scene_test(an_outage_spans_a_restart_and_an_undo),
        scene_test(a_crash_loop_stops_adding_records_and_the_undo_is_not_blamed),
        scene_test(a_rollout_is_not_blamed_for_a_pod_that_was_down_before),
        scene_test(a_failed_prefetch_is_trouble_without_an_outage),
        scene_test(a_refused_expansion_is_recorded_once),
        scene_test(flapping_is_merged_until_the_pod_recovers),
        scene_test(a_pod_lost_without_a_controller_is_a_lower_bound),
        scene_test(an_unobserved_start_is_read_from_the_pod),
        scene_test(an_unobserved_end_is_an_upper_bound),
        scene_test(a_wholly_unobserved_outage_leaves_a_trace),
        scene_test(a_standby_writes_what_it_saw_once_it_leads),
        scene_test(a_former_standby_does_not_take_two_outages_for_one),
        scene_test(a_new_leader_blames_no_later_rollout),
        scene_test(notes_share_one_commit),
        scene_test(a_full_disk_delays_the_notes),
        scene_test(without_the_gate_an_outage_includes_the_shutdown),
        scene_test(a_shutdown_that_ends_unseen_is_counted),
        scene_test(an_operation_records_the_chart),
        scene_test(overlapping_losses_are_logged_with_one_recovery),
        scene_test(a_pod_that_fails_after_its_update_is_logged),
        scene_test(a_logged_recovery_counts_from_before_a_restart),
        scene_test(an_unobserved_recovery_is_logged_as_a_bound),
        scene_test(a_pod_that_is_recreated_again_and_again_has_limited_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
