/* SPDX-License-Identifier: Apache-2.0
 *
 * Two controllers in virtual time. */
#include "../neoset/failure_scene.h"

#include "control/manager/internal.h"
#include "control/manager/other_leaders.h"
#include "scrape.h"

#include <sys/stat.h>

#define FAILURES "SELECT count(*) FROM entry WHERE action = 'failed'"
#define INTENTS "SELECT count(*) > 0 FROM entry WHERE kind = 'intent'"

static void start_leader(struct scene *scene)
{
    scene->with_lease = true;
    start_idle_set(scene, 3, 1);
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"readinessTimeoutSeconds\":40}}}}");
    pass(scene, 61 * US_PER_S); /* no wait expires in the first minute of a run */
}

/* Returns the path of the standby's journal. */
static char *start_pair(struct scene *scene, struct program *standby)
{
    start_leader(scene);
    char *path = xasprintf("%s/standby.db", scene->files.folder);
    start_program(scene, standby, path, "pod-1");
    pass(scene, 2 * US_PER_S);
    const char *why = NULL;
    assert_true(manager_is_ready(standby->manager, &why));
    return path;
}

static void a_release_hands_over_at_once_even_if_the_standbys_watch_is_stale(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    fault(scene, "freeze=1,resource=neosets");
    struct program standby;
    CLEANUP_FREE char *path = xasprintf("%s/standby.db", scene->files.folder);
    start_program(scene, &standby, path, "pod-1");
    pass(scene, US_PER_S);
    patch_set(scene, "{\"metadata\":{\"labels\":{\"last\":\"event\"}}}");
    pass(scene, US_PER_S);
    manager_stop(scene->program.manager, note_stopped, &scene->program);
    set_image(scene, "mysql:8.1");
    pass(scene, 2 * US_PER_S);
    assert_string_equal(journal_fixture_sql(path, INTENTS), "1");
    kill_program(&standby);
}

static void a_release_with_a_step_in_doubt_keeps_the_standby_waiting(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    CLEANUP_FREE char *path = start_pair(scene, &standby);
    fault(scene, "late=12s,verb=create,resource=controllerrevisions,times=1000");
    set_image(scene, "mysql:8.1");
    pass(scene, 100 * US_PER_MS);
    manager_stop(scene->program.manager, note_stopped, &scene->program);
    pass(scene, 14 * US_PER_S);
    assert_true(scene->program.stopped);
    assert_false(manager_may_reconcile(standby.manager));
    pass(scene, 3 * US_PER_S);
    assert_string_equal(journal_fixture_sql(path, INTENTS), "1");
    kill_program(&standby);
}

/* Stops once the canary has its new image and the leader waits for it. */
static void begin_rollout(struct scene *scene)
{
    set_image(scene, "mysql:8.1");
    for (int i = 0; str_equal(sql(scene, "SELECT count(*) FROM entry WHERE action = 'update-in-place'"), "0");
         i++) {
        assert_true(i < 1000);
        pass(scene, 50 * US_PER_MS);
    }
    pass(scene, 50 * US_PER_MS);
    assert_string_not_equal(sql(scene, "SELECT count(*) FROM open_wait"), "0");
}

/* A reconcile is due, so it runs after the freeze before anything else. */
static void freeze_leader(struct scene *scene)
{
    manager_resume(scene->program.manager);
    env_sim_freeze(scene->program.env, 120 * US_PER_S);
}

static void expect_failover_and_failback(struct scene *scene, bool is_killed)
{
    struct program standby;
    CLEANUP_FREE char *path = start_pair(scene, &standby);
    begin_rollout(scene);
    if (is_killed)
        kill_program(&scene->program);
    else
        freeze_leader(scene);
    pass(scene, 24 * US_PER_S);
    assert_false(manager_may_reconcile(standby.manager));
    pass(scene, 7 * US_PER_S);
    assert_true(manager_may_reconcile(standby.manager));
    pass(scene, 100 * US_PER_S);
    assert_true(set_has(scene, "Completed", "mysql:8.1", 3));
    if (is_killed)
        start(scene);
    pass(scene, 5 * US_PER_S);
    assert_nothing_is_open(scene);

    set_image(scene, "mysql:8.2");
    pass(scene, US_PER_S);
    stop_program(scene, &standby);
    wait_for(scene, "Completed", "mysql:8.2", 3, 120 * US_PER_S);
    assert_restarts(scene, 3, 2);
    assert_string_equal(sql(scene, FAILURES), "0");
    assert_string_equal(journal_fixture_sql(path, FAILURES), "0");
}

static void a_frozen_leader_records_no_failure_and_can_lead_again(void **state)
{
    expect_failover_and_failback(*state, false);
}

static void a_killed_leader_closes_its_records_as_a_standby(void **state)
{
    expect_failover_and_failback(*state, true);
}

static void a_frozen_leader_without_a_standby_finishes_its_rollout(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    begin_rollout(scene);
    freeze_leader(scene);
    wait_for(scene, "Completed", "mysql:8.1", 3, 240 * US_PER_S);
    assert_string_equal(sql(scene, FAILURES), "0");
    assert_restarts(scene, 3, 1);
}

/* Returns whether a leader with a new journal, which finds this status, recreates the failed pod. */
static bool next_leader_recreates(struct scene *scene, const char *status_patch)
{
    run_and_break(scene, "mysql:none1");
    pass(scene, 300 * US_PER_S);
    CLEANUP_FREE char *before = uid_of(scene, PODS_PATH "/mysql-2");
    stop_program(scene, &scene->program);
    merge(scene, SET_PATH "/status", status_patch);
    CLEANUP_FREE char *path = xasprintf("%s/next.db", scene->files.folder);
    start_program(scene, &scene->program, path, "pod-1");
    pass(scene, 300 * US_PER_S);
    CLEANUP_FREE char *after = uid_of(scene, PODS_PATH "/mysql-2");
    return !str_equal(before, after);
}

static void exhausted_retries_do_not_depend_on_the_message(void **state)
{
    assert_false(next_leader_recreates(*state, "{\"status\":{\"message\":\"Other words.\"}}"));
}

static void exhausted_retries_of_an_earlier_generation_do_not_count(void **state)
{
    assert_true(next_leader_recreates(*state, "{\"status\":{\"retriesExhaustedGeneration\":1}}"));
}

/* An upgrade of the chart fails over twice in quick succession. */
static void a_failover_grants_no_more_recreations(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    CLEANUP_FREE char *path = xasprintf("%s/standby.db", scene->files.folder);
    scene->with_lease = true;
    run_and_break(scene, "mysql:none1");
    pass(scene, 300 * US_PER_S);
    assert_says(scene, "not Ready after 3 recreations");
    CLEANUP_FREE char *before = uid_of(scene, PODS_PATH "/mysql-2");
    start_program(scene, &standby, path, "pod-1");
    stop_program(scene, &scene->program);
    start(scene);
    stop_program(scene, &standby);
    pass(scene, 300 * US_PER_S);
    CLEANUP_FREE char *after = uid_of(scene, PODS_PATH "/mysql-2");
    assert_string_equal(after, before);
    assert_says(scene, "not Ready after 3 recreations");

    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":true}}}");
    pass(scene, 5 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":false}}}");
    pass(scene, 300 * US_PER_S);
    assert_int_equal(made_anew(scene), 6);
}

static void a_former_leader_counts_no_failed_set(void **state)
{
    static const char failed[] = "neoset_sets_in_phase{phase=\"Failed\"}";
    struct scene *scene = *state;
    struct program standby;
    free(start_pair(scene, &standby));
    set_image(scene, "mysql:none1");
    pass(scene, 100 * US_PER_S);
    assert_int_equal(scrape(scene->program.manager, failed), 1);
    freeze_leader(scene);
    pass(scene, 125 * US_PER_S);
    assert_int_equal(scrape(standby.manager, failed), 1);
    assert_int_equal(scrape(scene->program.manager, failed), 0);
    kill_program(&standby);
}

static void a_deleted_lease_never_makes_two_leaders(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    free(start_pair(scene, &standby));
    assert_int_equal(sim_server_ask(scene->server, "DELETE", LEASE_PATH, NULL, NULL, NULL), 200);
    for (int i = 0; i < 80; i++) {
        pass(scene, 500 * US_PER_MS);
        assert_false(manager_may_reconcile(standby.manager));
    }
    assert_true(manager_may_reconcile(scene->program.manager));
    kill_program(&standby);
}

/* A directory in its place keeps one journal from creating its reserve. Returns the directory. */
static char *block_reserve(const char *journal_path)
{
    char *reserve = xasprintf("%s-ballast", journal_path);
    assert_int_equal(unlink(reserve), 0);
    assert_int_equal(mkdir(reserve, 0700), 0);
    return reserve;
}

static char *fill_disk(const struct program *program, const char *journal_path)
{
    char *reserve = block_reserve(journal_path);
    journal_require_reserve(program->journal);
    return reserve;
}

static int64_t lease_term(struct scene *scene)
{
    CLEANUP_JSON cJSON *lease = sim_server_get(scene->server, LEASE_PATH);
    return json_int64_or(json_get(lease, "spec"), "leaseTransitions", -1);
}

static void a_full_leader_hands_over_to_a_standby_with_room(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    free(start_pair(scene, &standby));
    begin_rollout(scene);
    CLEANUP_FREE char *reserve = fill_disk(&scene->program, scene->files.path);
    for (int i = 0; i < 130; i++) {
        pass(scene, 100 * US_PER_MS);
        assert_false(manager_may_reconcile(scene->program.manager) && manager_may_reconcile(standby.manager));
    }
    assert_true(manager_may_reconcile(standby.manager));
    wait_for(scene, "Completed", "mysql:8.1", 3, 120 * US_PER_S);
    assert_restarts(scene, 3, 1);
    assert_int_equal(rmdir(reserve), 0);
    pass(scene, 60 * US_PER_S);
    assert_int_equal(lease_term(scene), 2);
    assert_nothing_is_open(scene);
    CLEANUP_JSON cJSON *lease = sim_server_get(scene->server, LEASE_PATH);
    assert_null(json_path(lease, "metadata", "annotations", LEASE_FULL_ANNOTATION, NULL));
    kill_program(&standby);
}

static void two_full_replicas_keep_their_roles_until_one_has_room(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    CLEANUP_FREE char *path = start_pair(scene, &standby);
    CLEANUP_FREE char *leaders = fill_disk(&scene->program, scene->files.path);
    CLEANUP_FREE char *standbys = fill_disk(&standby, path);
    set_image(scene, "mysql:8.1");
    pass(scene, 300 * US_PER_S);
    assert_int_equal(lease_term(scene), 1);
    assert_says(scene, "full");
    assert_int_equal(rmdir(standbys), 0);
    pass(scene, 15 * US_PER_S);
    assert_true(manager_may_reconcile(standby.manager));
    assert_int_equal(rmdir(leaders), 0);
    kill_program(&standby);
}

static void a_full_leader_takes_the_lease_back_once_if_the_standby_dies_after_its_offer(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    free(start_pair(scene, &standby));
    CLEANUP_FREE char *reserve = fill_disk(&scene->program, scene->files.path);
    for (int i = 0; manager_may_reconcile(scene->program.manager); i++) {
        assert_true(i < 15000);
        pass(scene, US_PER_MS);
    }
    kill_program(&standby);
    pass(scene, 300 * US_PER_S);
    assert_true(manager_may_reconcile(scene->program.manager));
    assert_int_equal(lease_term(scene), 2);
    assert_int_equal(rmdir(reserve), 0);
}

static void a_restart_without_room_for_the_reserve_counts_as_full(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    assert_true(scrape(scene->program.manager, "neoset_journal_disk_available_bytes") > 0);
    kill_program(&scene->program);
    CLEANUP_FREE char *reserve = block_reserve(scene->files.path);
    start(scene);
    set_image(scene, "mysql:8.1");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(scrape(scene->program.manager, "neoset_journal_well"), 0);
    assert_says(scene, "full");
    assert_restarts(scene, 3, 0);
    assert_int_equal(rmdir(reserve), 0);
    wait_for(scene, "Completed", "mysql:8.1", 3, 120 * US_PER_S);
}

static void start_under_lease(struct scene *scene, struct program *program, const char *lease,
                              const char *scope)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s.db", scene->files.folder, lease);
    make_program(scene, program, path, "host");
    program->manager->options.lease_name = lease;
    program->manager->options.namespace = scope;
    other_leaders_add(program->manager);
    manager_start(program->manager);
}

static void assert_other_leaders(const struct program *program, int count)
{
    CLEANUP_BUF struct buf text = BUF_INIT(1 << 20);
    CLEANUP_FREE char *line = xasprintf("\nneoset_other_leaders %d\n", count);
    manager_write_metrics(program->manager, &text);
    assert_non_null(strstr(buf_text(&text), line));
}

static void only_live_leaders_with_a_shared_namespace_are_reported(void **state)
{
    struct scene *scene = *state;
    struct program red, blue, third;
    scene->with_lease = true;
    start_under_lease(scene, &red, "red", "red");
    start_under_lease(scene, &blue, "blue", "blue");
    pass(scene, 40 * US_PER_S);
    assert_string_equal(red.said, "");
    assert_other_leaders(&red, 0);

    start_under_lease(scene, &third, "all", NULL);
    pass(scene, 31 * US_PER_S);
    assert_other_leaders(&red, 1);
    assert_other_leaders(&third, 2);
    assert_non_null(strstr(red.said, "(Lease neo/all)"));
    assert_non_null(strstr(third.said, "(Lease neo/red)"));

    kill_program(&third);
    scene->with_lease = false;
    start_under_lease(scene, &third, "none", "red");
    pass(scene, 31 * US_PER_S);
    assert_other_leaders(&red, 0);
    assert_other_leaders(&third, 1);
    kill_program(&red);
    kill_program(&blue);
    kill_program(&third);
}

static int64_t stall_disk(void *context)
{
    (void)context;
    return 100 * US_PER_S;
}

static void a_leader_whose_disk_stalls_hands_over_and_never_sends_its_intents(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    free(start_pair(scene, &standby));
    static const char applied[] = "SELECT count(*) FROM entry WHERE kind = 'applied'";
    CLEANUP_FREE char *before = xstrdup(sql(scene, applied));
    env_sim_on_work(scene->program.env, stall_disk, NULL);
    set_image(scene, "mysql:8.1");
    pass(scene, US_PER_S);
    env_sim_on_work(scene->program.env, NULL, NULL);
    pass(scene, 20 * US_PER_S);
    assert_false(manager_may_reconcile(scene->program.manager));
    assert_true(manager_may_reconcile(standby.manager));
    pass(scene, 120 * US_PER_S);
    assert_true(set_has(scene, "Completed", "mysql:8.1", 3));
    assert_restarts(scene, 3, 1);
    assert_string_equal(sql(scene, applied), before);
    assert_nothing_is_open(scene);
    kill_program(&standby);
}

static void a_leader_whose_journal_fails_exits_without_a_write(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    assert_int_equal(remove(scene->files.path), 0);
    set_image(scene, "mysql:8.1");
    pass(scene, 30 * US_PER_S);
    assert_int_equal(scene->program.exit_code, 1);
    assert_non_null(strstr(scene->program.said, "removed or replaced"));
    assert_restarts(scene, 3, 0);
}

/* --- slow admission ------------------------------------------------------------------------------------- */

static int64_t lease_seconds(struct scene *scene)
{
    CLEANUP_JSON cJSON *lease = sim_server_get(scene->server, LEASE_PATH);
    return json_int64_or(json_get(lease, "spec"), "leaseDurationSeconds", -1);
}

static bool has_lost_pod(struct scene *scene)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, PODS_PATH "/mysql-2");
    return !pod;
}

/* Returns about a second after the retry of the create was sent. */
static void lose_pod_under_slow_admission(struct scene *scene)
{
    fault(scene, "admission=33s,verb=create,resource=pods,times=0");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", PODS_PATH "/mysql-2", KUBE_JSON,
                                    "{\"gracePeriodSeconds\":0}", NULL),
                     200);
    pass(scene, 11500 * US_PER_MS);
}

static void slow_admission_extends_the_lease_only_for_a_while(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    lose_pod_under_slow_admission(scene);
    assert_int_equal(lease_seconds(scene), 55);
    assert_says(scene, "admission is slow");
    pass(scene, 33 * US_PER_S);
    assert_false(has_lost_pod(scene));
    pass(scene, 306 * US_PER_S);
    assert_int_equal(lease_seconds(scene), 30);
    CLEANUP_FREE char *message = status_text(scene, "message");
    assert_null(strstr(message, "slow"));
    assert_nothing_is_open(scene);
}

static void a_write_stays_short_until_the_longer_lease_is_accepted(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    fault(scene, "500,resource=leases,nth=3,times=0");
    lose_pod_under_slow_admission(scene);
    assert_int_equal(lease_seconds(scene), 30);
    assert_in_range(gateway_pending_us(scene->program.manager->services.gateway), 13 * US_PER_S,
                    lease_left_us(scene->program.manager->lease));
    assert_true(lease_left_us(scene->program.manager->lease) <= 30 * US_PER_S);
    pass(scene, 60 * US_PER_S);
    assert_true(has_lost_pod(scene));
}

static void a_restart_passes_a_long_horizon_on_to_the_standby(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    free(start_pair(scene, &standby));
    lose_pod_under_slow_admission(scene);
    kill_program(&scene->program);
    start(scene);
    pass(scene, 200 * US_PER_MS);
    assert_true(manager_may_reconcile(scene->program.manager));
    assert_int_equal(lease_seconds(scene), 55);
    stop_program(scene, &scene->program);
    for (int i = 0; has_lost_pod(scene); i++) {
        assert_true(i < 35);
        assert_false(manager_may_reconcile(standby.manager));
        pass(scene, US_PER_S);
    }
    pass(scene, 10 * US_PER_S);
    assert_true(manager_may_reconcile(standby.manager));
    kill_program(&standby);
}

static void a_restart_reads_the_horizon_of_a_first_attempt_from_its_intent(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    lose_pod_under_slow_admission(scene);
    pass(scene, 50 * US_PER_S);
    lose_pod_under_slow_admission(scene);
    assert_string_equal(sql(scene, "SELECT unknowns FROM open_step"), "0");
    kill_program(&scene->program);
    start(scene);
    assert_true(gateway_pending_us(scene->program.manager->services.gateway) > LONG_WRITE_TIMEOUT_US);
}

static void a_rollout_completes_although_all_its_writes_are_slow(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    start_idle_set(scene, 3, 1);
    fault(scene, "admission=33s,resource=[!l]*,dry=1,times=0"); /* all but the Lease */
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 3, 3600 * US_PER_S);
    assert_restarts(scene, 3, 1);
    assert_string_equal(sql(scene, FAILURES), "0");
}

static void delay_all_writes(struct scene *scene, int seconds)
{
    CLEANUP_FREE char *spec = xasprintf("admission=%ds,dry=1,times=0", seconds);
    fault(scene, spec);
}

static void expect_rollout_under_a_slow_lease(struct scene *scene, int delay_s)
{
    scene->with_lease = true;
    start_idle_set(scene, 3, 1);
    delay_all_writes(scene, delay_s);
    pass(scene, 60 * US_PER_S);
    int64_t term = lease_term(scene);
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 3, 1800 * US_PER_S);
    assert_restarts(scene, 3, 1);
    assert_int_equal(lease_term(scene), term);
    assert_string_equal(sql(scene, "SELECT count(*) FROM entry WHERE kind = 'unknown'"), "0");
}

static void a_rollout_completes_although_the_lease_takes_10_seconds(void **state)
{
    expect_rollout_under_a_slow_lease(*state, 10);
}

static void a_rollout_completes_although_the_lease_takes_15_seconds(void **state)
{
    expect_rollout_under_a_slow_lease(*state, 15);
}

static void a_standby_acquires_a_slow_lease_once_it_has_expired(void **state)
{
    struct scene *scene = *state;
    struct program standby;
    free(start_pair(scene, &standby));
    delay_all_writes(scene, 10);
    pass(scene, 60 * US_PER_S);
    assert_true(manager_may_reconcile(scene->program.manager));
    int64_t left_us = lease_left_us(scene->program.manager->lease);
    kill_program(&scene->program);
    pass(scene, left_us);
    assert_false(manager_may_reconcile(standby.manager));
    pass(scene, 60 * US_PER_S);
    assert_true(manager_may_reconcile(standby.manager));
    kill_program(&standby);
}

static void a_lease_that_is_too_slow_is_logged_with_the_exemption(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    delay_all_writes(scene, 30);
    pass(scene, 120 * US_PER_S);
    assert_false(manager_may_reconcile(scene->program.manager));
    assert_non_null(strstr(scene->program.said, "within 20 s"));
    assert_non_null(strstr(scene->program.said, "operator: NotIn, values: [neo]"));
}

static void one_slow_renewal_does_not_prolong_later_failovers(void **state)
{
    struct scene *scene = *state;
    start_leader(scene);
    fault(scene, "admission=60s,resource=leases,times=1");
    pass(scene, 20 * US_PER_S);
    assert_int_equal(lease_seconds(scene), 30);
    assert_int_equal(lease_term(scene), 1);
    assert_null(strstr(scene->program.said, "webhook"));
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(a_release_hands_over_at_once_even_if_the_standbys_watch_is_stale),
        scene_test(a_release_with_a_step_in_doubt_keeps_the_standby_waiting),
        scene_test(a_frozen_leader_records_no_failure_and_can_lead_again),
        scene_test(a_killed_leader_closes_its_records_as_a_standby),
        scene_test(a_frozen_leader_without_a_standby_finishes_its_rollout),
        scene_test(a_failover_grants_no_more_recreations),
        scene_test(exhausted_retries_do_not_depend_on_the_message),
        scene_test(exhausted_retries_of_an_earlier_generation_do_not_count),
        scene_test(a_former_leader_counts_no_failed_set),
        scene_test(a_deleted_lease_never_makes_two_leaders),
        scene_test(a_full_leader_hands_over_to_a_standby_with_room),
        scene_test(two_full_replicas_keep_their_roles_until_one_has_room),
        scene_test(a_full_leader_takes_the_lease_back_once_if_the_standby_dies_after_its_offer),
        scene_test(a_restart_without_room_for_the_reserve_counts_as_full),
        scene_test(only_live_leaders_with_a_shared_namespace_are_reported),
        scene_test(a_leader_whose_disk_stalls_hands_over_and_never_sends_its_intents),
        scene_test(a_leader_whose_journal_fails_exits_without_a_write),
        scene_test(slow_admission_extends_the_lease_only_for_a_while),
        scene_test(a_write_stays_short_until_the_longer_lease_is_accepted),
        scene_test(a_restart_passes_a_long_horizon_on_to_the_standby),
        scene_test(a_restart_reads_the_horizon_of_a_first_attempt_from_its_intent),
        scene_test(a_rollout_completes_although_all_its_writes_are_slow),
        scene_test(a_rollout_completes_although_the_lease_takes_10_seconds),
        scene_test(a_rollout_completes_although_the_lease_takes_15_seconds),
        scene_test(a_standby_acquires_a_slow_lease_once_it_has_expired),
        scene_test(a_lease_that_is_too_slow_is_logged_with_the_exemption),
        scene_test(one_slow_renewal_does_not_prolong_later_failovers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
