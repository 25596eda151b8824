/* SPDX-License-Identifier: Apache-2.0
 *
 * One release is taken over, upgraded with a larger volume, and deleted. The controller is killed the first
 * time that each distinct step reaches one edge, and restarts with its journal or without. The same is done
 * to an upgrade that is withdrawn, held and selected again. */
#include "release_scene.h"

enum edge { INTENT_APPENDED, INTENT_DURABLE, REQUEST_EXECUTED, OUTCOME_APPENDED, OUTCOME_DURABLE, NO_EDGE };

struct killer {
    enum edge edge;
    bool loses_journal;
    cJSON *seen;
    int64_t step; /* the one that is followed; 0: none */
    int64_t outcome;
    int kills;
};

static void follow_if_new(void *context, const struct journal_open_step *step)
{
    struct killer *killer = context;
    CLEANUP_JSON cJSON *detail = from_yaml(step->detail);
    bool by_content = str_equal(step->object, "GitLabCore") || str_equal(step->object, "Job") ||
                      str_equal(step->object, "Deployment");
    const char *identity =
        TEXT("%s %s %s %s", step->action, step->object, step->name,
             by_content && json_str(detail, "fingerprint") ? json_str(detail, "fingerprint") : "");
    if (killer->step || json_has_str(killer->seen, identity))
        return;
    json_append_str(killer->seen, identity);
    killer->step = step->seq;
    killer->outcome = 0;
}

static bool is_at_edge(struct killer *killer, const struct journal *journal)
{
    if (!killer->outcome && !journal_open_step_find(journal, killer->step))
        killer->outcome = journal_next_seq(journal) - 1;
    const struct sim_write *last =
        sim_server_write(lab.scene->server, sim_server_write_count(lab.scene->server) - 1);
    switch (killer->edge) {
    case INTENT_APPENDED:
        return true;
    case INTENT_DURABLE:
        return journal_durable_seq(journal) >= killer->step;
    case REQUEST_EXECUTED:
        return killer->outcome || str_equal(last->audit_id, TEXT("neo-%s-%lld-1", journal_nonce(journal),
                                                                 (long long)killer->step));
    case OUTCOME_APPENDED:
        return killer->outcome != 0;
    case OUTCOME_DURABLE:
        return killer->outcome && journal_durable_seq(journal) >= killer->outcome;
    case NO_EDGE:
        break;
    }
    return false;
}

static void run_one_event(struct killer *killer)
{
    const struct journal *journal = lab.scene->program.journal;
    int64_t seq = journal_next_seq(journal);
    assert_true(env_sim_step(lab.scene->world));
    if (journal_next_seq(journal) != seq)
        journal_open_steps_each(journal, follow_if_new, killer);
    if (!killer->step || !is_at_edge(killer, journal))
        return;
    killer->step = 0;
    killer->kills++;
    kill_program(&lab.scene->program);
    const char *const suffixes[] = {"", "-wal", "-shm"};
    for (size_t i = 0; killer->loses_journal && i < ARRAY_SIZE(suffixes); i++)
        unlink(TEXT("%s%s", lab.scene->files.path, suffixes[i]));
    start_controller();
}

static void assert_migrations_do_not_overlap(void)
{
    CLEANUP_JSON cJSON *jobs = sim_server_get(lab.scene->server, JOBS "?labelSelector=app%3Dmigrations");
    int running = 0;
    const cJSON *job = NULL;
    cJSON_ArrayForEach (job, json_get(jobs, "items"))
        running += !kube_object_condition_is_true(job, "Complete");
    assert_in_range(running, 0, 1);
}

static void run_one_second(struct killer *killer)
{
    struct env *world = lab.scene->world;
    for (int64_t end_us = env_boot_us(world) + US_PER_S; env_boot_us(world) < end_us;)
        run_one_event(killer);
}

static void run_until(struct killer *killer, const char *steps, const char *value)
{
    for (int second = 0; !str_equal(field(CORE, steps), value); second++) {
        if (second == 2000)
            fail_msg("%s is not %s: %s", steps, value, field(CORE, "status"));
        run_one_second(killer);
        assert_migrations_do_not_overlap();
    }
}

static void live_through(enum edge edge, bool loses_journal)
{
    CLEANUP_JSON cJSON *seen = json_new_array();
    struct killer killer = {.edge = edge, .loses_journal = loses_journal, .seen = seen};
    run_volumes();
    chart_replace("9.9.1", "storage: 1Gi", "storage: 2Gi");
    chart_replace("9.9.1", "- name: gitaly\n          image: app:v18.9.1",
                  "- name: gitaly\n          image: app:v18.8.4");
    create(V1 "/configmaps", "metadata: {name: gitlab-chart-info, annotations: {meta.helm.sh/release-name: "
                             "gitlab, meta.helm.sh/release-namespace: default}}");
    create(V1 "/secrets", "metadata: {name: record, labels: {owner: helm, name: gitlab}}");
    begin_install("9.8.4");
    run_until(&killer, "status.phase", "Running");
    assert_int_equal(hook_runs(), 1);
    assert_string_equal(field(V1 "/secrets/record", "metadata.labels.owner"), "neoset");
    const char *pod = uid_of(V1 "/pods/gitlab-gitaly-0");

    set_version("9.9.1");
    run_until(&killer, "status.version", "9.9.1");
    run_until(&killer, "status.phase", "Running");
    assert_int_equal(hook_runs(), 2);
    assert_int_equal(creations(JOBS "/gitlab-migrations-9-8-4"), 1);
    assert_int_equal(creations(MIGRATIONS "-pre"), 1);
    assert_int_equal(creations(MIGRATIONS), 1);
    assert_contains(field(GITALY, "spec.volumeClaimTemplates"), "2Gi");
    assert_string_equal(uid_of(V1 "/pods/gitlab-gitaly-0"), pod);

    delete_object(CORE);
    run_until(&killer, "metadata.uid", "");
    run_for(60);
    assert_string_equal(field(JOBS, "items"), "[]");
    assert_true(exists(V1 "/secrets/gitlab-random"));
    assert_true(edge == NO_EDGE || killer.kills >= 40);
    assert_nothing_is_open(lab.scene);
    assert_int_equal(entries("action = 'repair'"), 0);
    if (!loses_journal)
        assert_int_equal(entries("kind = 'begin' AND action = 'upgrade'"), 1);
    assert_null(journal_fixture_verify(&lab.scene->files));
}

SCENARIO(killed_before_each_intent_is_durable)
{
    live_through(INTENT_APPENDED, false);
}

SCENARIO(killed_before_each_request)
{
    live_through(INTENT_DURABLE, false);
}

SCENARIO(killed_before_each_response)
{
    live_through(REQUEST_EXECUTED, false);
}

SCENARIO(killed_before_each_outcome_is_durable)
{
    live_through(OUTCOME_APPENDED, false);
}

SCENARIO(killed_after_each_outcome)
{
    live_through(OUTCOME_DURABLE, false);
}

SCENARIO(the_journal_is_lost_after_each_write)
{
    live_through(REQUEST_EXECUTED, true);
}

/* --- a hold --- */

/* Each step counts as new again, so the controller is also killed at those that a hold repeats. */
static void revert_and_stay_on_hold(struct killer *killer, int migrations)
{
    int kills = killer->kills;
    while (killer->seen->child)
        cJSON_DeleteItemFromArray(killer->seen, 0);
    set_version("9.8.4");
    run_until(killer, "status.conditions.Progressing.reason", "DowngradeRefused");
    assert_true(kubesim_mark(lab.sim, "StatefulSet", "default", "gitlab-gitaly", true));
    for (int second = 0; second < 200; second++)
        run_one_second(killer);
    assert_reason("Progressing", "DowngradeRefused");
    assert_string_equal(status_of("targetVersion"), "9.8.4");
    assert_int_equal(creations(MIGRATIONS "-pre"), migrations);
    assert_contains(field(WEBSERVICE, "spec.template"), "app:v18.8.4");
    assert_true(killer->edge == NO_EDGE || killer->kills >= kills + 5);
}

/* The upgrade is withdrawn in its first stage, and again after its pre-deployment migration has failed. */
static void live_through_holds(enum edge edge, bool loses_journal)
{
    CLEANUP_JSON cJSON *seen = json_new_array();
    struct killer killer = {.edge = edge, .loses_journal = loses_journal, .seen = seen};
    hold_migrations("9.9.1");
    install("9.8.4");
    edit_as("test", GITALY, "metadata: {annotations: {kubesim/outcome: hold}}");
    set_version("9.9.1");
    run_until(&killer, "status.conditions.Progressing.reason", "UpgradingDependencies");
    revert_and_stay_on_hold(&killer, 0);

    set_version("9.9.1");
    run_until(&killer, "status.upgrade.stage", "PreMigrations");
    while (!exists(MIGRATIONS "-pre"))
        run_one_second(&killer);
    finish_job(MIGRATIONS "-pre", false);
    run_until(&killer, "status.phase", "Failed");
    revert_and_stay_on_hold(&killer, 1);

    chart_reset("9.9.1");
    set_version("9.9.1");
    run_until(&killer, "status.version", "9.9.1");
    assert_int_equal(creations(MIGRATIONS "-pre"), 2);
    assert_int_equal(creations(MIGRATIONS), 1);
    assert_null(journal_fixture_verify(&lab.scene->files));
}

SCENARIO(a_hold_survives_kills_before_each_intent_is_durable)
{
    live_through_holds(INTENT_APPENDED, false);
}

SCENARIO(a_hold_survives_kills_before_each_request)
{
    live_through_holds(INTENT_DURABLE, false);
}

SCENARIO(a_hold_survives_kills_before_each_response)
{
    live_through_holds(REQUEST_EXECUTED, false);
}

SCENARIO(a_hold_survives_kills_before_each_outcome_is_durable)
{
    live_through_holds(OUTCOME_APPENDED, false);
}

SCENARIO(a_hold_survives_kills_after_each_outcome)
{
    live_through_holds(OUTCOME_DURABLE, false);
}

SCENARIO(a_hold_survives_the_loss_of_the_journal)
{
    live_through_holds(REQUEST_EXECUTED, true);
}

/* --- lost requests --- */

static void lose_some(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    static const enum env_sim_fate fates[] = {ENV_SIM_LOSE_ANSWER, ENV_SIM_LOSE_REQUEST, ENV_SIM_REFUSE};
    uint64_t draw = env_sim_random_below(lab.scene->world, str_equal(call->method, "GET") ? 100 : 10);
    latency(context, call, route);
    if (draw < ARRAY_SIZE(fates))
        route->fate = fates[draw];
}

static void begin_to_lose_some(void)
{
    const char *seed = getenv("SEED");
    env_sim_reseed(lab.scene->world, seed ? strtoull(seed, NULL, 10) : 1);
    env_sim_on_route(lab.scene->world, lose_some, NULL);
}

SCENARIO(requests_and_responses_get_lost)
{
    begin_to_lose_some();
    live_through(NO_EDGE, false);
}

SCENARIO(a_hold_survives_lost_requests_and_responses)
{
    begin_to_lose_some();
    live_through_holds(NO_EDGE, false);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(killed_before_each_intent_is_durable),
        release_test(killed_before_each_request),
        release_test(killed_before_each_response),
        release_test(killed_before_each_outcome_is_durable),
        release_test(killed_after_each_outcome),
        release_test(the_journal_is_lost_after_each_write),
        release_test(requests_and_responses_get_lost),
        release_test(a_hold_survives_kills_before_each_intent_is_durable),
        release_test(a_hold_survives_kills_before_each_request),
        release_test(a_hold_survives_kills_before_each_response),
        release_test(a_hold_survives_kills_before_each_outcome_is_durable),
        release_test(a_hold_survives_kills_after_each_outcome),
        release_test(a_hold_survives_the_loss_of_the_journal),
        release_test(a_hold_survives_lost_requests_and_responses),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
