/* SPDX-License-Identifier: Apache-2.0
 *
 * Incidents as the commands present them, from the journals of two controllers that share one clock. */
#include "history.h"
#include "postmortem_of.h"

#include "audit/load/facts.h"
#include "audit/render/report/export.h"
#include "journal/history.h"
#include "neoset/plan/act/act.h"

enum { A, B, CONTROLLERS };

#define ROLLOUT(identity) "{\"from\":\"db:1\",\"to\":\"db:2\",\"replicas\":3,\"identity\":\"" identity "\"}"
#define AT_LEAST ",\"bound\":\"at_least\""
#define AT_MOST ",\"bound\":\"at_most\""

static struct {
    struct journal_fixture controllers[CONTROLLERS];
    struct history output;
    struct audit_filter filter;
    int64_t start_us;
    int64_t epoch;
    const char *kind; /* of the workload */
} world;
static struct audit *const audit = &world.output.audit;

static int64_t append(int who, struct journal_entry entry)
{
    return journal_append(world.controllers[who].journal, &entry);
}

static void lead(int who)
{
    journal_set_epoch(world.controllers[who].journal, ++world.epoch);
    append(who, (struct journal_entry){.kind = JOURNAL_EPOCH});
}

static int setup(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    world.kind = "NeoSet";
    history_catch(&world.output);
    for (int who = A; who < CONTROLLERS; who++) {
        struct journal_fixture *fixture = &world.controllers[who];
        journal_fixture_setup(fixture);
        env_free(fixture->env);
        fixture->env = env_sim_make(100 + (uint64_t)who);
        journal_fixture_open(fixture);
    }
    world.start_us = env_wall_us(world.controllers[A].env);
    lead(A);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    audit_close(audit);
    out_done(&world.output.out);
    close(world.output.output);
    free(world.output.notices);
    for (int who = A; who < CONTROLLERS; who++)
        journal_fixture_teardown(&world.controllers[who]);
    return 0;
}

static long long time_us(int second)
{
    return world.start_us + second * US_PER_S;
}

static void at(int second)
{
    for (int who = A; who < CONTROLLERS; who++) {
        struct journal_fixture *fixture = &world.controllers[who];
        journal_fixture_settle(fixture);
        env_sim_run_for(fixture->env, time_us(second) - env_wall_us(fixture->env));
    }
}

static int64_t begin(int who, const char *kind, const char *detail)
{
    return append(who, (struct journal_entry){.kind = JOURNAL_BEGIN,
                                              .action = kind,
                                              .object = world.kind,
                                              .namespace = "db",
                                              .name = "db",
                                              .detail = detail});
}

static void end(int who, int64_t operation, const char *outcome)
{
    bool is_handover = str_equal(outcome, OUTCOME_HANDED_OVER);
    append(who, (struct journal_entry){.kind = JOURNAL_END,
                                       .operation = operation,
                                       .action = is_handover ? "superseded" : outcome,
                                       .detail = is_handover ? "{\"handed_over\":true}" : NULL});
}

static void delete_pod(int who, int64_t operation, const char *fingerprint, enum journal_kind outcome)
{
    CLEANUP_FREE char *detail = xasprintf("{\"fingerprint\":\"%s\"}", fingerprint);
    struct journal_entry intent = {.kind = JOURNAL_INTENT,
                                   .operation = operation,
                                   .attempt = 1,
                                   .action = "delete",
                                   .object = "Pod",
                                   .namespace = "db",
                                   .name = "db-0",
                                   .detail = detail};
    journal_fixture_outcome(&world.controllers[who], outcome,
                            journal_append_intent(world.controllers[who].journal, &intent, "{}", 2, false));
}

static int64_t roll(int who, const char *detail)
{
    int64_t operation = begin(who, "rollout", detail);
    delete_pod(who, operation, "recreate/x", JOURNAL_APPLIED);
    return operation;
}

static int64_t begin_wait(int who, int64_t operation, const char *action, int seconds)
{
    return journal_wait_begin(world.controllers[who].journal, operation, action, "Pod", "db", "db-0",
                              seconds * US_PER_S, "db-0 timed out");
}

static void note(int who, int64_t operation, const char *action, const char *detail)
{
    append(who, (struct journal_entry){.kind = JOURNAL_NOTE,
                                       .operation = operation,
                                       .action = action,
                                       .object = "Pod",
                                       .namespace = "db",
                                       .name = "db-0",
                                       .detail = detail});
}

static void down(int who, int64_t operation, int since, const char *more)
{
    CLEANUP_FREE char *detail =
        xasprintf("{\"owner\":\"%s/db\",\"down_us\":%lld%s}", world.kind, time_us(since), more);
    note(who, operation, "down", detail);
}

static void up(int who, int64_t operation, int since, int until, const char *more)
{
    CLEANUP_FREE char *detail = xasprintf("{\"owner\":\"%s/db\",\"down_us\":%lld,\"up_us\":%lld%s}",
                                          world.kind, time_us(since), time_us(until), more);
    note(who, operation, "up", detail);
}

/* "BA" reads both journals, B's first. */
static void read_journals(const char *letters)
{
    const char *paths[AUDIT_JOURNALS_MAX];
    for (size_t i = 0; letters[i]; i++) {
        if (world.controllers[letters[i] - 'A'].journal)
            journal_fixture_settle(&world.controllers[letters[i] - 'A']);
        paths[i] = world.controllers[letters[i] - 'A'].path;
    }
    audit_close(audit);
    assert_int_equal(audit_open(audit, paths, strlen(letters), NULL), 0);
}

/* The named columns of a command's rows: "completed 30;failed -;". */
static char *select_columns(int (*command)(struct audit *, const struct audit_filter *, struct error **),
                            const char *columns)
{
    audit->look.format = SHEET_JSON;
    assert_int_equal(command(audit, &world.filter, NULL), 0);
    CLEANUP_FREE char *json = history_take(&world.output);
    CLEANUP_JSON cJSON *rows = NULL;
    assert_int_equal(json_parse(json, strlen(json), &rows, NULL), 0);
    struct buf text = BUF_INIT(4096);
    for (const cJSON *row = rows->child; row; row = row->next) {
        CLEANUP_FREE char *names = xstrdup(columns);
        for (char *rest = names; rest;) {
            const cJSON *cell = json_get(row, strsep(&rest, " "));
            assert_non_null(cell);
            CLEANUP_FREE char *printed = json_print(cell);
            if (cJSON_IsNumber(cell) || cJSON_IsRaw(cell))
                buf_addf(&text, "%g", strtod(printed, NULL));
            else
                buf_add_text(&text,
                             cJSON_IsString(cell) ? cell->valuestring : (cJSON_IsNull(cell) ? "-" : printed));
            buf_add_char(&text, rest ? ' ' : ';');
        }
    }
    return buf_take(&text);
}

#define EXPECT(command, columns, expected)                                                                   \
    do {                                                                                                     \
        CLEANUP_FREE char *found = select_columns(command, columns);                                         \
        assert_string_equal(found, expected);                                                                \
    } while (0)

static int stats_by_object(struct audit *opened, const struct audit_filter *filter, struct error **err)
{
    return audit_stats(opened, filter, false, err);
}

static int stats_by_week(struct audit *opened, const struct audit_filter *filter, struct error **err)
{
    return audit_stats(opened, filter, true, err);
}

/* A dies while db-0 is down, and B finishes the rollout. Returns A's part. */
static int64_t fail_over(void)
{
    int64_t first =
        roll(A, "{\"from\":\"db:1\",\"to\":\"db:2\",\"replicas\":3,\"identity\":\"2\",\"actor\":\"helm\","
                "\"cause\":\"=fix\\u001b[31m\",\"changes\":[{\"path\":\"image\",\"from\":\"db:1\",\"to\":"
                "\"db:2\"},{\"path\":\"env\"}],\"more_changes\":2}");
    at(2);
    down(A, first, 2, "");
    begin_wait(A, first, "ready", 300);
    at(4);
    note(A, first, "trouble", "{\"reason\":\"Error\",\"container\":\"db\",\"exit_code\":3}");
    at(20);
    lead(B);
    int64_t second = roll(B, ROLLOUT("2"));
    down(B, second, 2, "");
    at(25);
    up(B, second, 2, 25, "");
    end(B, begin(B, "pause", "{\"actor\":\"kubectl-patch\",\"replicas\":3}"), "completed");
    at(30);
    end(B, second, "completed");
    return first;
}

static void a_failover_is_one_operation_in_any_order(void **state)
{
    (void)state;
    fail_over();
    static const char *const orders[] = {"AB", "BA", "ABAB"};
    for (size_t i = 0; i < ARRAY_SIZE(orders); i++) {
        read_journals(orders[i]);
        EXPECT(audit_list, "kind outcome duration_s steps actor outage_s outage_bound",
               "pause completed 0 0 kubectl-patch - -;rollout completed 30 2 helm 23 exact;");
        EXPECT(audit_export_outages, "pod duration_s bound end", "db-0 23 exact ready;");
        EXPECT(stats_by_object, "kind operations success_percent outage_total_s journal_missing",
               "pause 1 - - false;rollout 1 100 23 false;");
    }
    journal_fixture_crash(&world.controllers[A]);
    read_journals("A");
    EXPECT(audit_list, "outcome outage_s outage_bound", "open 2 at_least;");
    read_journals("B");
    EXPECT(stats_by_object, "journal_missing", "true;true;");
    assert_non_null(strstr(world.output.notices, "its journal was not read"));
}

static void filters_apply_to_the_joined_operation(void **state)
{
    (void)state;
    fail_over();
    read_journals("BA");
    const struct {
        struct audit_filter filter;
        const char *expected;
    } cases[] = {
        {{.outcome = "open"}, ""},
        {{.outcome = "completed"}, "30;"},
        {{.outcome = "completed", .until_us = time_us(10)}, "30;"},
        {{.since_us = time_us(10)}, "30;"},
        {{.since_us = time_us(31)}, ""},
        {{.object = "Pod", .name = "db-0"}, "30;"},
        {{.actor = "HELM"}, "30;"},
        {{.actor = "argo"}, ""},
        {{.reason = "exit code 3"}, "30;"},
        {{.reason = "OOMKilled"}, ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        world.filter = cases[i].filter;
        world.filter.kind = "rollout";
        EXPECT(audit_list, "duration_s", cases[i].expected);
    }
    world.filter = (struct audit_filter){.kind = "rollout", .since_us = time_us(10)};
    EXPECT(audit_export_operations, "duration_s", "");
}

static void either_id_shows_the_whole_operation(void **state)
{
    (void)state;
    int64_t seq = fail_over(); /* the same in both journals */
    read_journals("AB");
    for (int who = A; who < CONTROLLERS; who++) {
        CLEANUP_FREE char *id = xasprintf("%s:%lld", audit->journals[who].prefix, (long long)seq);
        audit->look.format = SHEET_TABLE;
        assert_int_equal(audit_show(audit, id, NULL), 0);
        assert_int_equal(audit_timeline(audit, id, &world.filter, NULL), 0);
        audit->look.format = SHEET_JSON;
        assert_int_equal(audit_show(audit, id, NULL), 0);
        expect_golden(&(struct history){.fixture = world.controllers[A]}, history_take(&world.output),
                      "failover.txt");
    }
}

static void a_former_leader_changes_no_figure(void **state)
{
    (void)state;
    int64_t first = fail_over();
    at(100);
    down(B, 0, 100, "");
    at(105);
    up(B, 0, 100, 105, "");
    at(500);
    lead(A);
    end(A, first, OUTCOME_HANDED_OVER);
    up(A, 0, 2, 105, AT_MOST);
    read_journals("AB");
    EXPECT(audit_export_outages, "duration_s bound", "23 exact;5 exact;");
    EXPECT(audit_list, "outcome duration_s outage_s", "completed 0 -;completed 30 23;");
    read_journals("A");
    world.filter.outcome = OUTCOME_HANDED_OVER;
    EXPECT(audit_list, "outcome ended duration_s", "handed-over - -;");
    EXPECT(stats_by_object, "open success_percent journal_missing", "1 - true;");
}

static void only_the_same_unfinished_work_is_joined(void **state)
{
    (void)state;
    end(A, roll(A, ROLLOUT("2")), "failed");
    at(10);
    end(B, roll(B, ROLLOUT("2")), OUTCOME_HANDED_OVER);
    at(20);
    roll(B, ROLLOUT("2"));
    at(30);
    end(A, roll(A, ROLLOUT("4")), "completed");
    read_journals("AB");
    EXPECT(audit_export_operations, "outcome steps", "failed 1;open 2;completed 1;");
    read_journals("B");
    EXPECT(audit_export_operations, "outcome steps", "open 2;");
}

static void a_part_without_identity_is_joined_by_its_goal(void **state)
{
    (void)state;
    roll(A, "{\"from\":\"db:1\",\"to\":\"db:2\"}");
    at(10);
    lead(B);
    end(B, roll(B, ROLLOUT("2")), "completed");
    read_journals("AB");
    EXPECT(audit_list, "outcome steps outage_bound", "completed 2 at_least;");
}

static void an_outage_that_spans_an_undo_counts_once(void **state)
{
    (void)state;
    int64_t bad = roll(A, ROLLOUT("2"));
    down(A, bad, 0, "");
    note(A, bad, "trouble", "{\"reason\":\"CrashLoopBackOff\"}");
    note(A, bad, "trouble", "{\"reason\":\"CrashLoopBackOff\"}");
    at(7200);
    end(A, bad, "superseded");
    int64_t undo = roll(A, "{\"replicas\":3,\"undo\":true}");
    at(7205);
    up(A, undo, 0, 7204, "");
    end(A, undo, "completed");
    read_journals("A");
    EXPECT(audit_export_operations, "undo outage_s outage_bound", "false 7204 exact;true 0 exact;");
    world.filter = (struct audit_filter){.is_troubled = true, .limit = 1};
    EXPECT(audit_list, "outcome reason", "superseded CrashLoopBackOff;");
    world.filter = (struct audit_filter){
        .object = "NeoSet", .name = "db", .since_us = time_us(3000), .until_us = time_us(3001)};
    EXPECT(audit_export_outages, "duration_s", "7204;");
    world.filter.name = "d";
    EXPECT(audit_export_outages, "duration_s", "");
    world.filter = (struct audit_filter){.object = "Pod", .name = "db-0"};
    EXPECT(audit_export_outages, "duration_s", "7204;");
    world.filter.since_us = time_us(7205);
    EXPECT(audit_export_outages, "duration_s", "");
}

static void an_unobserved_time_makes_a_bound(void **state)
{
    (void)state;
    down(A, 0, 0, "");
    at(20);
    down(B, 0, 20, AT_LEAST);
    at(31);
    up(B, 0, 20, 31, AT_LEAST);
    at(40);
    down(B, 0, 40, "");
    at(47);
    note(B, 0, "up", "{\"down_us\":\"soon\"}");
    read_journals("AB");
    EXPECT(audit_export_outages, "duration_s bound end", "31 at_most ready;3555 at_least open;");
}

static void an_open_outage_lasts_only_while_a_leader_watched(void **state)
{
    (void)state;
    down(A, 0, 0, "");
    at(20);
    lead(B);
    down(B, 0, 0, "");
    at(500);
    append(A, (struct journal_entry){.kind = JOURNAL_NOTE, .action = "standby"});
    at(900);
    roll(B, ROLLOUT("2"));
    read_journals("A");
    EXPECT(audit_export_outages, "duration_s bound end", "0 at_least open;");
    read_journals("AB");
    EXPECT(audit_export_outages, "duration_s bound end", "3595 at_least open;");
    journal_fixture_crash(&world.controllers[B]);
    read_journals("AB");
    EXPECT(audit_export_outages, "duration_s bound end", "900 at_least open;");
}

static void restart(int who, int second)
{
    at(second);
    journal_fixture_crash(&world.controllers[who]);
    journal_fixture_open(&world.controllers[who]);
}

/* Reads A's journal after a run that lasted until then. */
static void read_until(int second)
{
    at(second);
    end(A, begin(A, "pause", "{}"), "completed");
    journal_fixture_settle(&world.controllers[A]);
    journal_fixture_crash(&world.controllers[A]);
    read_journals("A");
    journal_fixture_open(&world.controllers[A]);
}

static void an_open_outage_outlasts_restarts_of_its_leader(void **state)
{
    (void)state;
    down(A, 0, 0, "");
    restart(A, 20);
    lead(A);
    read_until(500);
    EXPECT(audit_export_outages, "duration_s bound end", "500 at_least open;");
    lead(A);
    read_until(501); /* too short to have listed the pods */
    EXPECT(audit_export_outages, "duration_s", "500;");
    read_until(900); /* never led */
    EXPECT(audit_export_outages, "duration_s", "500;");
    lead(A);
    at(901);
    append(A, (struct journal_entry){.kind = JOURNAL_NOTE, .action = "standby"});
    read_until(1500);
    EXPECT(audit_export_outages, "duration_s", "500;");
}

static void change_primary(int since, int until, const char *reason)
{
    CLEANUP_FREE char *detail = xasprintf("{\"owner\":\"NeoSet/db\",\"down_us\":%lld,\"up_us\":%lld,"
                                          "\"from\":\"db-0\",\"to\":\"db-1\",\"reason\":\"%s\"}",
                                          time_us(since), time_us(until), reason);
    struct journal_entry entry = {.kind = JOURNAL_NOTE,
                                  .action = "primary-down",
                                  .object = "NeoSet",
                                  .namespace = "db",
                                  .name = "db",
                                  .detail = detail};
    at(since);
    append(A, entry);
    at(until);
    entry.action = "primary-up";
    append(A, entry);
}

/* The database elects db-1 before Kubernetes marks db-0 not Ready. */
static void a_failover_from_a_lost_node_is_a_lower_bound(void **state)
{
    (void)state;
    change_primary(10, 10, "Demoted");
    change_primary(50, 50, "NodeLost");
    read_journals("A");
    EXPECT(audit_export_failovers, "reason duration_s bound", "Demoted 0 exact;NodeLost 0 at_least;");
}

static void failovers_of_a_pod_are_refused_not_empty(void **state)
{
    (void)state;
    change_primary(10, 12, "Demoted");
    read_journals("A");
    world.filter = (struct audit_filter){.object = "Pod", .name = "db-0"};
    assert_int_equal(audit_export_failovers(audit, &world.filter, NULL), -ERROR_USAGE);
    world.filter = (struct audit_filter){.object = "NeoSet", .name = "db"};
    EXPECT(audit_export_failovers, "from to duration_s", "db-0 db-1 2;");
}

/* More notes than a page holds, in the owner's operation, in none, and in one that began before the range. */
static void an_owners_notes_are_found_among_other_operations(void **state)
{
    (void)state;
    enum { OUTAGES = 600, LATER_S = 8 * 24 * 3600 };
    int64_t operations[] = {roll(A, ROLLOUT("2")), 0, 0};
    at(LATER_S);
    operations[1] = begin(A, "scale", "{}");
    int64_t other = append(A, (struct journal_entry){.kind = JOURNAL_BEGIN,
                                                     .action = "rollout",
                                                     .object = "NeoSet",
                                                     .namespace = "db",
                                                     .name = "other",
                                                     .detail = "{}"});
    CLEANUP_BUF struct buf expected = BUF_INIT(4096);
    for (int i = 0; i < OUTAGES; i++) {
        down(A, operations[i % 3], LATER_S + i, "");
        for (int j = 0; j < (i > 550 ? i - 550 : 1); j++)
            note(A, other, "trouble", "{\"owner\":\"NeoSet/other\"}");
        up(A, operations[i % 3], LATER_S + i, LATER_S + i + 1, "");
        buf_add_text(&expected, "1;");
    }
    read_journals("A");
    world.filter = (struct audit_filter){.object = "NeoSet", .name = "db"};
    EXPECT(audit_export_outages, "duration_s", buf_text(&expected));
    world.filter.since_us = time_us(LATER_S);
    EXPECT(audit_export_outages, "duration_s", buf_text(&expected));
}

static void a_completed_rollout_keeps_its_failures(void **state)
{
    (void)state;
    struct journal *journal = world.controllers[A].journal;
    int64_t rollout = roll(A, ROLLOUT("2"));
    int64_t failed = begin_wait(A, rollout, JOURNAL_WAIT_FAILED, 0);
    for (int backoff = 10; backoff <= 20; backoff *= 2) {
        journal_wait_end(journal, begin_wait(A, rollout, "retry", backoff), "dropped");
        delete_pod(A, rollout, "retry/x", JOURNAL_REJECTED);
        delete_pod(A, rollout, "retry/x", JOURNAL_APPLIED);
    }
    journal_wait_end(journal, failed, "done");
    end(A, rollout, "completed");
    end(A, roll(A, ROLLOUT("3")), "completed");
    read_journals("AB");
    world.filter = (struct audit_filter){.outcome = "completed", .is_troubled = true};
    EXPECT(audit_list, "failures recreations reason", "2 2 db-0 timed out;");
    world.filter = (struct audit_filter){.kind = "retry"};
    EXPECT(audit_export_waits, "budget_s", "10;20;");
    world.filter = (struct audit_filter){.object = "Pod", .name = "db-0", .outcome = "done"};
    EXPECT(audit_export_waits, "for", "failed;");
}

static void stats_give_percentiles_by_week(void **state)
{
    (void)state;
    enum { WEEK_S = 7 * 24 * 3600, SINCE_MONDAY_S = 7 * 3600 };
    for (int i = 1; i <= 20; i++) {
        at(100 * i);
        int64_t rollout = roll(A, ROLLOUT("2"));
        down(A, rollout, 100 * i, "");
        at(102 * i);
        up(A, rollout, 100 * i, 101 * i, i == 7 ? AT_LEAST : "");
        end(A, rollout, "completed");
    }
    at(WEEK_S - SINCE_MONDAY_S - 1);
    end(A, roll(A, "{}"), "failed");
    at(WEEK_S - SINCE_MONDAY_S);
    roll(A, "{}");
    read_journals("A");
    EXPECT(stats_by_week, "week operations success_percent duration_median_s duration_p95_s",
           "2026-11-30 21 95 21 38;2026-12-07 1 - - -;");
    EXPECT(stats_by_week, "outage_median_s outage_p95_s outage_total_s outage_bound outage_unknown",
           "10.5 19 210 at_least 1;- - - - 1;");
    for (enum sheet_format format = SHEET_TABLE; format <= SHEET_NAME; format++) {
        audit->look.format = format;
        assert_int_equal(stats_by_object(audit, &world.filter, NULL), 0);
        assert_int_equal(stats_by_week(audit, &world.filter, NULL), 0);
    }
    expect_golden(&(struct history){.fixture = world.controllers[A]}, history_take(&world.output),
                  "stats.txt");
}

static void stats_state_a_pruned_range(void **state)
{
    (void)state;
    end(A, roll(A, ROLLOUT("2")), "failed");
    at(60);
    int64_t kept = roll(A, ROLLOUT("3"));
    at(120);
    end(A, kept, "completed");
    roll(A, ROLLOUT("4"));
    at(121);
    CLEANUP_FREE char *prune = xasprintf("UPDATE meta SET pruned_seq = %lld", (long long)kept - 1);
    journal_fixture_sql(world.controllers[A].path, prune);
    read_journals("A");
    EXPECT(stats_by_object, "operations pruned_before journal_missing",
           "2 2026-11-30T07:01:00.000000Z false;");
    assert_non_null(strstr(world.output.notices, "Retention removed"));
    world.filter.since_us = time_us(61);
    EXPECT(stats_by_object, "operations pruned_before", "1 -;");
}

/* B stands for neosetctl's journal. */
static void request(const char *kind, const char *detail)
{
    int64_t operation = begin(B, kind, detail);
    delete_pod(B, operation, "x", JOURNAL_APPLIED);
    end(B, operation, "completed");
}

#define BY_NEOSETCTL(identity) "{\"actor\":\"neosetctl\",\"replicas\":3,\"identity\":\"" identity "\"}"

static void neosetctls_journal_names_the_user(void **state)
{
    (void)state;
    request("settings", "{\"actor\":\"dba\",\"creates\":\"u/2\"}");
    at(1);
    end(A, roll(A, BY_NEOSETCTL("u/2")), "completed");
    end(A, roll(A, BY_NEOSETCTL("u/21")), "completed"); /* by a user whose journal is not read */
    at(10);
    end(A, begin(A, "undo", BY_NEOSETCTL("u/22")), "completed");
    at(100); /* the user's clock is ahead */
    request("undo", "{\"actor\":\"oncall\",\"creates\":\"u/22\"}");
    read_journals("BA");
    EXPECT(audit_export_operations, "kind actor", "settings dba;rollout dba;rollout neosetctl;undo oncall;");
    EXPECT(stats_by_object, "kind operations", "rollout 2;settings 1;undo 1;");
}

static void an_older_request_is_matched_by_time_unless_two_users_fit(void **state)
{
    (void)state;
    request("undo", "{\"actor\":\"dba\"}");
    end(A, begin(A, "undo", BY_NEOSETCTL("u/2")), "completed");
    at(10);
    end(A, roll(A, BY_NEOSETCTL("u/3")), "completed");
    at(20);
    request("settings", "{\"actor\":\"dba\"}");
    request("settings", "{\"actor\":\"oncall\"}");
    end(A, roll(A, BY_NEOSETCTL("u/4")), "completed");
    read_journals("AB");
    EXPECT(audit_export_operations, "kind actor",
           "undo dba;rollout neosetctl;rollout neosetctl;settings dba;settings oncall;");
}

static void a_long_export_joins_the_parts_too(void **state)
{
    (void)state;
    for (int i = 1; i <= 1100; i++) {
        end(A,
            append(A, (struct journal_entry){.kind = JOURNAL_BEGIN,
                                             .action = "pause",
                                             .object = "NeoSet",
                                             .namespace = "db",
                                             .name = "other"}),
            "completed");
        if (i % 100 == 0)
            at(i);
    }
    end(A, roll(A, ROLLOUT("2")), OUTCOME_HANDED_OVER);
    at(2000);
    end(A, roll(A, ROLLOUT("2")), "completed");
    static const char *const journals[] = {"A", "AB"};
    for (size_t i = 0; i < ARRAY_SIZE(journals); i++) {
        read_journals(journals[i]);
        audit->look.format = SHEET_NAME;
        assert_int_equal(audit_sql(audit, "SELECT count(DISTINCT whole_operation) FROM entries", NULL,
                                   &world.filter, NULL),
                         0);
        CLEANUP_FREE char *count = history_take(&world.output);
        assert_string_equal(count, "1101\n");
    }
}

static void an_undo_without_a_leader_ends_the_rollout(void **state)
{
    (void)state;
    int64_t bad = roll(A, ROLLOUT("2"));
    begin_wait(A, bad, "ready", 300);
    at(30);
    lead(B);
    int64_t undo = roll(B, ROLLOUT("3"));
    down(B, undo, 10, "");
    at(35);
    up(B, undo, 10, 35, "");
    at(40);
    down(B, undo, 38, "");
    up(B, undo, 38, 40, "");
    end(B, undo, "completed");
    read_journals("AB");
    EXPECT(audit_export_operations, "outcome duration_s outage_s", "superseded 30 25;completed 10 2;");
    world.filter.outcome = "open";
    EXPECT(audit_export_waits, "name", "");
    world.filter.outcome = "superseded";
    EXPECT(audit_export_operations, "duration_s", "30;");
    end(A, bad, OUTCOME_HANDED_OVER);
    read_journals("BA");
    EXPECT(audit_export_operations, "duration_s outage_s", "30 25;");
}

static void a_crash_belongs_to_the_release_that_the_pod_ran(void **state)
{
    (void)state;
    roll(A, ROLLOUT("2"));
    at(30);
    lead(B);
    int64_t undo = roll(B, ROLLOUT("3"));
    at(32);
    CLEANUP_FREE char *crash = xasprintf(",\"reason\":\"Error\",\"predates\":%lld", (long long)undo);
    CLEANUP_FREE char *trouble = xasprintf("{\"owner\":\"NeoSet/db\"%s}", crash);
    down(B, undo, 32, crash);
    note(B, undo, "trouble", trouble);
    at(35);
    up(B, undo, 32, 35, "");
    end(B, undo, "completed");
    read_journals("AB");
    EXPECT(audit_export_operations, "outage_s reason", "3 Error;0 -;");
    world.filter.is_troubled = true;
    EXPECT(audit_list, "kind outcome", "rollout superseded;");
    read_journals("B");
    EXPECT(audit_list, "kind reason", "outage Error;");
}

static void a_much_later_rollout_replaces_nothing(void **state)
{
    (void)state;
    roll(A, ROLLOUT("2"));
    at(30);
    lead(B);
    at(600);
    end(B, roll(B, ROLLOUT("3")), "completed");
    read_journals("AB");
    EXPECT(audit_export_operations, "outcome", "open;completed;");
}

static void apply(int who, int64_t operation, const char *action, const char *object, const char *name,
                  const char *fingerprint)
{
    CLEANUP_FREE char *detail = xasprintf("{\"fingerprint\":\"%s\"}", fingerprint);
    struct journal_entry intent = {.kind = JOURNAL_INTENT,
                                   .operation = operation,
                                   .attempt = 1,
                                   .action = action,
                                   .object = object,
                                   .namespace = "db",
                                   .name = name,
                                   .detail = detail};
    journal_fixture_outcome(&world.controllers[who], JOURNAL_APPLIED,
                            journal_append_intent(world.controllers[who].journal, &intent, "{}", 2, false));
}

static void a_resize_that_is_continued_after_its_end_is_one_operation(void **state)
{
    (void)state;
    const struct journal_entry resize = {.kind = JOURNAL_BEGIN,
                                         .action = "resize",
                                         .object = "StatefulSet",
                                         .namespace = "db",
                                         .name = "db",
                                         .detail = "{\"identity\":\"uid\"}"};
    int64_t killed = append(B, resize);
    apply(B, killed, "orphan-delete", "StatefulSet", "db", "");
    at(40);
    int64_t resumed = append(A, resize);
    apply(A, resumed, "create-statefulset", "StatefulSet", "db", "");
    end(A, resumed, "completed");
    at(600);
    end(B, killed, "completed");
    read_journals("AB");
    EXPECT(audit_export_operations, "outcome duration_s reason",
           "completed 40 Interrupted: the StatefulSet was absent or terminating for 40.0s;");
}

/* The first user's kubeconfig is that of the operation. The second one shares the journal. */
static void a_step_belongs_to_the_process_that_wrote_it(void **state)
{
    (void)state;
    world.controllers[B].options.identity = "dba@laptop";
    restart(B, 1);
    int64_t resize = begin(B, "resize", "{\"identity\":\"u\",\"actor\":\"ann\",\"cluster\":{\"uid\":\"c\"}}");
    apply(B, resize, "grow-claim", "PersistentVolumeClaim", "data-db-0", "");
    apply(B, resize, "orphan-delete", "StatefulSet", "db", "\",\"actor\":\"bob");
    at(40);
    apply(A, begin(A, "resize", "{\"identity\":\"u\"}"), "create-statefulset", "StatefulSet", "db", "");
    read_journals("AB");
    EXPECT(audit_export_events, "event actor cluster",
           "started ann c;pvc-expanding ann c;orphan-deleted bob c;created neoset-controller c;");
}

static void an_edit_stands_where_it_was_made(void **state)
{
    (void)state;
    at(300);
    lead(B);
    CLEANUP_FREE char *detail = xasprintf("{\"actor\":\"helm\",\"changed_us\":%lld}", time_us(100));
    end(B, begin(B, "pause", detail), "completed");
    begin(B, "rollout", detail);
    read_journals("AB");
    world.filter = (struct audit_filter){.since_us = time_us(100), .until_us = time_us(101)};
    EXPECT(audit_export_events, "event actor", "pause helm;edit helm;");
    world.filter = (struct audit_filter){.since_us = time_us(101)};
    EXPECT(audit_export_events, "event", "leader-changed;started;");
}

static void adjacent_exports_lose_no_late_edit(void **state)
{
    (void)state;
    at(300);
    CLEANUP_FREE char *old = xasprintf("{\"changed_us\":%lld}", time_us(100));
    CLEANUP_FREE char *recent = xasprintf("{\"changed_us\":%lld}", time_us(280));
    end(A, begin(A, "pause", old), "completed");
    end(A, begin(A, "resume", recent), "completed");
    read_journals("A");
    world.filter = (struct audit_filter){.until_us = time_us(290)};
    EXPECT(audit_export_events, "event", "resume;");
    world.filter = (struct audit_filter){.since_us = time_us(290)};
    EXPECT(audit_export_events, "event", "pause;");
}

static void a_repair_tells_of_a_missing_pvc(void **state)
{
    (void)state;
    apply(A, begin(A, "repair", "{}"), "create-claim", "PersistentVolumeClaim", "data-db-0", "");
    read_journals("A");
    EXPECT(audit_export_events, "event severity", "started info;pvc-recreated warning;");
}

static void a_slow_scale_down_explains_its_later_pvcs(void **state)
{
    (void)state;
    apply(A, begin(A, "settings", "{}"), "adopt", "PersistentVolumeClaim", "data-db-1", "owners/01");
    at(1);
    apply(A, begin(A, "scale", "{\"actor\":\"helm\"}"), "delete", "Pod", "db-2", "scale");
    read_journals("A");
    EXPECT(audit_export_events, "event actor whole_operation",
           "pvc-deleted neoset-controller 6;started helm 6;pod-removed neoset-controller 6;");
}

static void two_edits_by_one_user_are_two_events(void **state)
{
    (void)state;
    apply(A, begin(A, "settings", "{\"actor\":\"admin\"}"), "patch", "NeoSet", "db", "image");
    apply(B, begin(B, "settings", "{\"actor\":\"admin\"}"), "patch", "NeoSet", "db", "restart");
    read_journals("AB");
    EXPECT(audit_export_events, "event", "edit;edit;");
}

static void assert_both_are_postponed(const char *reason, const char *detail)
{
    struct journal_entry intent = {.kind = JOURNAL_INTENT,
                                   .operation = roll(A, ROLLOUT("2")),
                                   .attempt = 1,
                                   .action = "advance",
                                   .object = "NeoSet",
                                   .namespace = "db",
                                   .name = "db",
                                   .reason = reason,
                                   .detail = detail};
    struct journal *journal = world.controllers[A].journal;
    journal_wait_end(journal,
                     journal_wait_begin(journal, intent.operation, "hook", "Pod", "db", "db-hook", 0,
                                        "for the beforeUpdate hook for db-1"),
                     "done");
    journal_fixture_outcome(&world.controllers[A], JOURNAL_APPLIED,
                            journal_append_intent(world.controllers[A].journal, &intent, "{}", 2, false));
    read_journals("A");
    EXPECT(audit_export_hooks, "result exit_code", "postponed -;postponed -;");
}

static void one_status_write_records_each_postponement(void **state)
{
    (void)state;
    struct hook_run runs[] = {{.kind = HOOK_BEFORE_UPDATE, .ordinal = 1, .state = HOOK_POSTPONED},
                              {.kind = HOOK_BEFORE_UPDATE, .ordinal = 2, .state = HOOK_POSTPONED}};
    char name[] = "db";
    const struct plan plan = {.set = &(struct cached_set){.name = name},
                              .next.hooks = {.items = runs, .count = ARRAY_SIZE(runs)}};
    CLEANUP_FREE char *reason = describe_hook_change(&plan);
    CLEANUP_JSON cJSON *facts = hook_result_facts(&plan);
    CLEANUP_FREE char *detail = json_print(facts);
    assert_both_are_postponed(reason, detail);
}

static void an_older_journal_has_the_postponements_only_in_a_sentence(void **state)
{
    (void)state;
    assert_both_are_postponed("the beforeUpdate hook for db-1 postponed its update; "
                              "the beforeUpdate hook for db-2 postponed its update",
                              NULL);
}

static void the_controller_journals_a_failed_hook_as_fields(void **state)
{
    (void)state;
    char failure[] = "it exited with code 3";
    struct hook_run run = {
        .kind = HOOK_AFTER_UPDATE, .ordinal = 1, .state = HOOK_FAILED, .exit_code = 3, .failure = failure};
    char name[] = "db";
    const struct plan plan = {.set = &(struct cached_set){.name = name},
                              .next.hooks = {.items = &run, .count = 1}};
    CLEANUP_JSON cJSON *facts = hook_result_facts(&plan);
    CLEANUP_FREE char *detail = json_print(facts);
    CLEANUP_JSON cJSON *hooks =
        facts_of_hooks(&(struct journal_entry){.reason = "reworded", .detail = detail});
    const cJSON *hook = cJSON_GetArrayItem(hooks, 0);
    assert_string_equal(json_str(hook, HISTORY_HOOK), "afterUpdate");
    assert_string_equal(json_str(hook, HISTORY_POD), "db-1");
    assert_string_equal(json_str(hook, HISTORY_FAILURE), failure);
    assert_string_equal(json_str(hook, HISTORY_RESULT), HISTORY_RESULT_FAILED);
    assert_int_equal(json_int64_or(hook, HISTORY_EXIT_CODE, 0), 3);
}

/* --- StatefulSets ----------------------------------------------------------------------------------- */

static void record_with_lease(int who, const char *lease_json)
{
    world.kind = "StatefulSet";
    CLEANUP_FREE char *detail = xasprintf("{\"history_only\":true,\"lease\":%s}", lease_json);
    append(who, (struct journal_entry){.kind = JOURNAL_NOTE, .action = "recording", .detail = detail});
}

static void record_statefulsets(int who)
{
    record_with_lease(who, "\"db/recorder\"");
}

static int64_t observe_rollout(int who, int revision, const char *time_key, int second, const char *more)
{
    CLEANUP_FREE char *detail =
        xasprintf("{\"from\":\"\",\"to\":\"db:%d\",\"identity\":\"u/%d\",\"%s\":%lld%s}", revision, revision,
                  time_key, time_us(second), more);
    return begin(who, "rollout", detail);
}

static void find_rollout(int who, int revision, const char *time_key, int second)
{
    end(who, observe_rollout(who, revision, time_key, second, ",\"found\":true"), "found");
}

static void a_found_rollout_stands_at_its_own_time_without_a_duration(void **state)
{
    (void)state;
    record_statefulsets(A);
    find_rollout(A, 2, "changed_us", -1000);
    find_rollout(A, 3, "after_us", -1000);
    find_rollout(A, 1, "changed_us", -9000);
    read_journals("A");
    EXPECT(audit_list, "to outcome ended duration_s outage_s",
           "db:3 found - - -;db:2 found - - -;db:1 found - - -;");
    EXPECT(stats_by_object, "operations open success_percent duration_median_s", "3 0 - -;");
    world.filter = (struct audit_filter){.limit = 1};
    EXPECT(audit_list, "to begun", "db:3 -;");
    world.filter = (struct audit_filter){.until_us = time_us(-5000)};
    EXPECT(audit_export_operations, "to", "db:1;");
    EXPECT(audit_export_events, "event", "started;");
    world.filter = (struct audit_filter){.since_us = time_us(-5000)};
    EXPECT(audit_export_operations, "to", "db:2;db:3;");
}

static void two_recorders_list_each_rollout_once(void **state)
{
    (void)state;
    record_statefulsets(A);
    for (int revision = 1; revision <= 6; revision++)
        find_rollout(A, revision, "changed_us", revision - 100);
    int64_t watched = observe_rollout(A, 7, "seen_us", 0, "");
    at(10);
    end(A, watched, "completed");
    observe_rollout(A, 8, "seen_us", 10, "");
    at(60);
    lead(B);
    record_statefulsets(B);
    for (int revision = 1; revision <= 8; revision++)
        find_rollout(B, revision, "changed_us", revision - 100);
    CLEANUP_FREE char *late = xasprintf("{\"found\":true,\"ended_us\":%lld}", time_us(55));
    append(B, (struct journal_entry){.kind = JOURNAL_END,
                                     .operation = observe_rollout(B, 9, "seen_us", 50, ""),
                                     .action = "completed",
                                     .detail = late});
    read_journals("BA");
    EXPECT(audit_list, "to duration_s", "db:9 5;db:8 -;db:7 10;db:6 -;db:5 -;db:4 -;db:3 -;db:2 -;db:1 -;");
    world.filter = (struct audit_filter){.outcome = "found", .since_us = time_us(0)};
    EXPECT(audit_list, "to", "db:8;");
}

static void a_pod_of_a_statefulset_has_the_rollouts_that_took_it_down(void **state)
{
    (void)state;
    record_statefulsets(A);
    find_rollout(A, 1, "changed_us", -100);
    int64_t rollout = observe_rollout(A, 2, "seen_us", 0, "");
    down(A, rollout, 0, "");
    at(4);
    up(A, rollout, 0, 4, "");
    read_journals("A");
    world.filter = (struct audit_filter){.object = "Pod", .name = "db-0"};
    EXPECT(audit_list, "to outage_s outage_bound", "db:2 4 exact;");
}

static void a_suspended_recorder_leaves_one_gap(void **state)
{
    (void)state;
    record_statefulsets(A);
    for (int i = 0; i < 2; i++) {
        at(100 + i);
        CLEANUP_FREE char *gap =
            xasprintf("{\"since_us\":%lld,\"until_us\":%lld}", time_us(10), i * time_us(101));
        append(A, (struct journal_entry){.kind = JOURNAL_NOTE, .action = "gap", .detail = gap});
    }
    read_journals("A");
    EXPECT(audit_export_events, "event", "gap;");
    world.filter.since_us = time_us(102);
    EXPECT(audit_export_events, "event", "");
}

static void an_adopted_workload_has_one_history(void **state)
{
    (void)state;
    record_statefulsets(A);
    find_rollout(A, 1, "changed_us", -100);
    at(5);
    lead(B);
    world.kind = "NeoSet";
    roll(B, ROLLOUT("n/2"));
    read_journals("AB");
    struct audit_object both[2];
    world.filter = (struct audit_filter){.object = "StatefulSet", .name = "db"};
    assert_int_equal(audit_follow_adoption(audit, &world.filter, both, NULL), 0);
    EXPECT(audit_list, "object to", "NeoSet db:2;StatefulSet db:1;");
    CLEANUP_FREE char *events = select_columns(audit_export_events, "event");
    assert_null(strstr(events, "leader-changed"));
}

static void recorders_that_become_controllers_leave_no_gap(void **state)
{
    (void)state;
    const struct journal_entry standby = {.kind = JOURNAL_NOTE, .action = "standby"};
    record_statefulsets(A);
    append(B, standby);
    for (int second = 10; second <= 20; second += 10) {
        at(second);
        lead(B);
        record_statefulsets(B);
    }
    append(A, standby);
    at(30);
    world.epoch = 1; /* the new Lease counts on from A's journal */
    lead(A);
    append(B, standby);
    read_journals("AB");
    EXPECT(audit_export_events, "event", "leader-changed;leader-changed;");
}

static void unrelated_recorders_do_not_take_over_from_each_other(void **state)
{
    (void)state;
    record_with_lease(A, "null");
    at(10);
    world.epoch = 0;
    lead(B);
    record_with_lease(B, "null");
    at(30);
    lead(A);
    record_with_lease(A, "null");
    read_journals("AB");
    EXPECT(audit_export_events, "event duration_s", "leader-changed 30;");
}

static void a_rollout_whose_pod_stays_unready_is_troubled(void **state)
{
    (void)state;
    record_statefulsets(A);
    down(A, observe_rollout(A, 2, "seen_us", 0, ""), 0, ",\"reason\":\"Updating\"");
    world.filter.is_troubled = true;
    read_journals("A");
    audit->now_us = time_us(60);
    EXPECT(audit_list, "to", "");
    audit->now_us = time_us(900);
    EXPECT(audit_list, "to outcome", "db:2 open;");
}

static void an_unobserved_deletion_precedes_the_next_release(void **state)
{
    (void)state;
    record_statefulsets(A);
    at(100);
    CLEANUP_FREE char *detail = xasprintf("{\"identity\":\"u\",\"after_us\":%lld}", time_us(10));
    end(A, begin(A, "delete", detail), "completed");
    find_rollout(A, 1, "changed_us", 50);
    read_journals("A");
    EXPECT(audit_list, "kind ended", "rollout -;delete -;");
}

static void two_change_causes_of_one_generation_are_two_edits(void **state)
{
    (void)state;
    record_statefulsets(A);
    for (int i = 1; i <= 2; i++) {
        CLEANUP_FREE char *detail = xasprintf("{\"to\":\"metadata.annotations[kubernetes.io/"
                                              "change-cause]\",\"identity\":\"u/2\",\"cause\":\"c%d\"}",
                                              i);
        end(A, begin(A, "edit", detail), "completed");
    }
    read_journals("A");
    EXPECT(audit_list, "cause", "c2;c1;");
}

static void the_wait_of_an_operators_rollout_ends_with_it(void **state)
{
    (void)state;
    record_statefulsets(A);
    int64_t rollout = observe_rollout(A, 2, "seen_us", 0, ""), wait = begin_wait(A, rollout, "on-delete", 0);
    at(5);
    down(A, 0, 2, ",\"reason\":\"Deleted\"");
    up(A, 0, 2, 5, "");
    at(60);
    journal_wait_end(world.controllers[A].journal, wait, "done");
    CLEANUP_FREE char *late = xasprintf("{\"found\":true,\"ended_us\":%lld}", time_us(10));
    append(A, (struct journal_entry){
                  .kind = JOURNAL_END, .operation = rollout, .action = "completed", .detail = late});
    at(70);
    CLEANUP_FREE char *report =
        postmortem_of(world.controllers[A].path, time_us(70), (struct audit_filter){.namespace = "db"});
    assert_non_null(strstr(report, "## db was degraded for "));
    assert_non_null(strstr(report, "waited for 10.0s, because OnDelete"));
}

int main(void)
{
    journal_fixture_use_memory();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_failover_is_one_operation_in_any_order, setup, teardown),
        cmocka_unit_test_setup_teardown(filters_apply_to_the_joined_operation, setup, teardown),
        cmocka_unit_test_setup_teardown(either_id_shows_the_whole_operation, setup, teardown),
        cmocka_unit_test_setup_teardown(a_former_leader_changes_no_figure, setup, teardown),
        cmocka_unit_test_setup_teardown(only_the_same_unfinished_work_is_joined, setup, teardown),
        cmocka_unit_test_setup_teardown(a_part_without_identity_is_joined_by_its_goal, setup, teardown),
        cmocka_unit_test_setup_teardown(an_outage_that_spans_an_undo_counts_once, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unobserved_time_makes_a_bound, setup, teardown),
        cmocka_unit_test_setup_teardown(an_open_outage_lasts_only_while_a_leader_watched, setup, teardown),
        cmocka_unit_test_setup_teardown(an_open_outage_outlasts_restarts_of_its_leader, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failover_from_a_lost_node_is_a_lower_bound, setup, teardown),
        cmocka_unit_test_setup_teardown(failovers_of_a_pod_are_refused_not_empty, setup, teardown),
        cmocka_unit_test_setup_teardown(an_owners_notes_are_found_among_other_operations, setup, teardown),
        cmocka_unit_test_setup_teardown(a_completed_rollout_keeps_its_failures, setup, teardown),
        cmocka_unit_test_setup_teardown(stats_give_percentiles_by_week, setup, teardown),
        cmocka_unit_test_setup_teardown(stats_state_a_pruned_range, setup, teardown),
        cmocka_unit_test_setup_teardown(neosetctls_journal_names_the_user, setup, teardown),
        cmocka_unit_test_setup_teardown(an_older_request_is_matched_by_time_unless_two_users_fit, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_long_export_joins_the_parts_too, setup, teardown),
        cmocka_unit_test_setup_teardown(an_undo_without_a_leader_ends_the_rollout, setup, teardown),
        cmocka_unit_test_setup_teardown(a_crash_belongs_to_the_release_that_the_pod_ran, setup, teardown),
        cmocka_unit_test_setup_teardown(a_much_later_rollout_replaces_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(a_resize_that_is_continued_after_its_end_is_one_operation, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_step_belongs_to_the_process_that_wrote_it, setup, teardown),
        cmocka_unit_test_setup_teardown(an_edit_stands_where_it_was_made, setup, teardown),
        cmocka_unit_test_setup_teardown(adjacent_exports_lose_no_late_edit, setup, teardown),
        cmocka_unit_test_setup_teardown(a_repair_tells_of_a_missing_pvc, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slow_scale_down_explains_its_later_pvcs, setup, teardown),
        cmocka_unit_test_setup_teardown(two_edits_by_one_user_are_two_events, setup, teardown),
        cmocka_unit_test_setup_teardown(one_status_write_records_each_postponement, setup, teardown),
        cmocka_unit_test_setup_teardown(an_older_journal_has_the_postponements_only_in_a_sentence, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_controller_journals_a_failed_hook_as_fields, setup, teardown),
        cmocka_unit_test_setup_teardown(a_found_rollout_stands_at_its_own_time_without_a_duration, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(two_recorders_list_each_rollout_once, setup, teardown),
        cmocka_unit_test_setup_teardown(a_pod_of_a_statefulset_has_the_rollouts_that_took_it_down, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_suspended_recorder_leaves_one_gap, setup, teardown),
        cmocka_unit_test_setup_teardown(recorders_that_become_controllers_leave_no_gap, setup, teardown),
        cmocka_unit_test_setup_teardown(unrelated_recorders_do_not_take_over_from_each_other, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_rollout_whose_pod_stays_unready_is_troubled, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unobserved_deletion_precedes_the_next_release, setup, teardown),
        cmocka_unit_test_setup_teardown(two_change_causes_of_one_generation_are_two_edits, setup, teardown),
        cmocka_unit_test_setup_teardown(the_wait_of_an_operators_rollout_ends_with_it, setup, teardown),
        cmocka_unit_test_setup_teardown(an_adopted_workload_has_one_history, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
