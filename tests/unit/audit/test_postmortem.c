/* SPDX-License-Identifier: Apache-2.0
 *
 * Postmortems of journals written in virtual time. postmortem.sh tests the command and its CSV files. */
#include "history.h"

#include "audit/render/postmortem/postmortem.h"
#include "audit/render/report/export.h"
#include "audit/tell/sources.h"
#include "cli/escape.h"
#include "journal/coverage.h"
#include "journal/history.h"
#include "journal/kept_logs.h"

#include <inttypes.h>
#include <regex.h>

static const struct audit_filter whole_set = {.object = "NeoSet", .name = "db"};

static void lead(struct history *history, int64_t epoch)
{
    journal_set_epoch(history->fixture.journal, epoch);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_EPOCH, .reason = "leader"});
}

static int setup(void **state)
{
    struct history *history = xcalloc(1, sizeof *history);
    journal_fixture_setup(&history->fixture);
    journal_fixture_open(&history->fixture);
    history_catch(history);
    lead(history, 1);
    *state = history;
    return 0;
}

static void pass(struct history *history, int64_t seconds)
{
    history_pass(history, seconds * US_PER_S);
}

static int64_t now(const struct history *history)
{
    return env_wall_us(history->fixture.env);
}

static int64_t begin(struct history *history, const char *kind, const char *actor, const char *image)
{
    CLEANUP_FREE char *detail =
        xasprintf("{\"from\":\"db:1\",\"to\":\"%s\",\"actor\":\"%s\",\"cause\":\"release\",\"replicas\":3,"
                  "\"identity\":\"%s\","
                  "\"changes\":[{\"path\":\"spec.template.spec.containers[db].env[MODE]\"}]}",
                  image, actor, image);
    return history_begin(history, kind, "db", detail);
}

static void note(struct history *history, int64_t operation, const char *action, const char *pod,
                 const char *members)
{
    CLEANUP_FREE char *detail = xasprintf("{\"owner\":\"NeoSet/db\",%s}", members);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_NOTE,
                                           .operation = operation,
                                           .action = action,
                                           .object = "Pod",
                                           .namespace = "prod",
                                           .name = pod,
                                           .detail = detail,
                                           .reason = strstr(members, "OOMKilled") ? "OOMKilled" : NULL});
}

static int64_t down(struct history *history, int64_t operation, const char *pod)
{
    CLEANUP_FREE char *members =
        xasprintf("\"down_us\":%" PRId64 ",\"ready\":2,\"replicas\":3", now(history));
    note(history, operation, "down", pod, members);
    return now(history);
}

static void up(struct history *history, int64_t operation, const char *pod, int64_t down_us, int64_t seconds)
{
    CLEANUP_FREE char *members =
        xasprintf("\"down_us\":%" PRId64 ",\"up_us\":%" PRId64 ",\"ready\":3,\"replicas\":3", down_us,
                  (int64_t)(down_us + seconds * US_PER_S));
    note(history, operation, "up", pod, members);
}

static void crash_pod(struct history *history, int64_t operation, const char *pod)
{
    note(history, operation, "trouble", pod,
         "\"reason\":\"OOMKilled\",\"container\":\"db\",\"exit_code\":137");
}

static void update(struct history *history, int64_t operation, const char *pod, int64_t seconds)
{
    int64_t step = history_intent(history, operation, "update-in-place", pod, "new image");
    history_answer(history, JOURNAL_APPLIED, operation, step, 1, 200, NULL);
    int64_t down_us = down(history, operation, pod);
    int64_t wait =
        journal_wait_begin(history->fixture.journal, operation, "ready", "Pod", "prod", pod, 0, NULL);
    env_sim_run_for(history->fixture.env, seconds * US_PER_S);
    journal_wait_end(history->fixture.journal, wait, "done");
    up(history, operation, pod, down_us, seconds);
}

/* Two good updates of 4 s and 6 s; then a crash that is undone after 30 s, with the pod back 5 s later. */
static void write_incident(struct history *history)
{
    int64_t good = begin(history, "rollout", "helm", "db:2");
    pass(history, 5);
    update(history, good, "db-2", 4);
    update(history, good, "db-1", 6);
    history_end(history, good, "completed", NULL);
    pass(history, 5);
    history->failed = begin(history, "rollout", "flux", "db:3");
    int64_t down_us = down(history, history->failed, "db-2");
    crash_pod(history, history->failed, "db-2");
    pass(history, 30);
    history_end(history, history->failed, "superseded", NULL);
    history_end(history, begin(history, "undo", "kubectl-patch", "db:2"), "completed", NULL);
    pass(history, 5);
    up(history, 0, "db-2", down_us, 35);
}

static void open_for_reading(struct history *history, const char *other_path)
{
    pass(history, 0);
    journal_fixture_crash(&history->fixture);
    const char *paths[] = {history->fixture.path, other_path};
    history->audit.now_us = now(history);
    assert_int_equal(audit_open(&history->audit, paths, other_path ? 2 : 1, NULL), 0);
}

static char *report(struct history *history, struct postmortem_request request)
{
    if (history->audit.count == 0)
        open_for_reading(history, NULL);
    CLEANUP_BUF struct buf out = BUF_INIT((size_t)1 << 20);
    CLEANUP_ERROR struct error *err = NULL;
    if (audit_postmortem(&history->audit, &request, &out, &err) < 0)
        return xasprintf("%s: %s", error_code_text(err->code), error_text(err));
    return buf_take(&out);
}

static char *markdown(struct history *history, struct audit_filter filter)
{
    return report(history, (struct postmortem_request){.filter = filter, .is_markdown = true});
}

static char *sheet(struct history *history, struct audit_filter filter)
{
    CLEANUP_FREE char *path = xasprintf("%s/sheet.csv", history->fixture.folder);
    history->audit.look.format = SHEET_CSV;
    free(report(history, (struct postmortem_request){.filter = filter, .csv_target = path}));
    char *text = history_read_file(path);
    unlink(path);
    return text;
}

static char *markdown_of(struct history *history, int64_t operation)
{
    CLEANUP_FREE char *id = xasprintf("%" PRId64, operation);
    return report(history, (struct postmortem_request){.operation = id, .is_markdown = true});
}

static char *html(struct history *history)
{
    return report(history, (struct postmortem_request){.filter = whole_set});
}

/* Frees text. A part that begins with ! must be absent. */
static void expect_parts(char *text, const char *const *parts)
{
    for (; *parts; parts++) {
        bool is_unwanted = **parts == '!';
        if ((strstr(text, *parts + is_unwanted) == NULL) != is_unwanted) {
            fputs(text, stderr);
            fail_msg("expected: %s", *parts);
        }
    }
    free(text);
}
#define EXPECT(text, ...) expect_parts(text, (const char *const[]){__VA_ARGS__, NULL})

static void a_range_is_summarized_by_its_worst_incident(void **state)
{
    write_incident(*state);
    const struct history *history = *state;
    EXPECT(markdown_of(*state, history->failed), "**Who:** flux\n", "Change cause: release",
           "by kubectl-patch", "**What:** rollout: db:1 → db:3", "env[MODE]", "**Why:** OOMKilled",
           "exit code 137", "Longest: db-2, 35.0s", "Fewest Ready pods: 2 of 3");
    EXPECT(markdown(*state, whole_set), "## db was degraded for 35.0s", "07:00:20 to 07:00:55 UTC ·",
           "**First:** Pod db-2 went down: OOMKilled (exit code 137)", "| 07:00:20 | ◆ | flux deployed",
           "| 07:00:50 | ◆ | kubectl rolled back", "| 35.0s |  | 07:00:55 Ready |",
           "!| | Pod db-2: OOMKilled", "| NeoSet/db | none | 45.0s | 3 |", "|33333222222222222333322222",
           "| db-2, down 39.0s", "| Pod/db-1 | 6.0s |", "## Errors", "## Operations", "!older version",
           "!Close-up");
    EXPECT(html(*state), "<b>db-1</b>", "<b>Ready replicas</b>", "!<script", "!://");
}

static void an_operation_includes_the_recovery_after_its_end(void **state)
{
    struct history *history = *state;
    write_incident(history);
    CLEANUP_FREE char *id = xasprintf("%" PRId64, history->failed);
    EXPECT(report(history, (struct postmortem_request){.operation = id, .is_markdown = true}),
           "Outcome: undone", "**How long:** 35.0s in 1 pod outage\n", "by kubectl-patch", "!helm",
           "!Gaps in the record");
}

static void a_pod_or_a_time_range_narrows_the_report(void **state)
{
    struct audit_filter range = whole_set;
    range.since_us = now(*state) + 30 * US_PER_S;
    write_incident(*state);
    EXPECT(markdown(*state, (struct audit_filter){.object = "Pod", .name = "db-1"}),
           "## db-1 was not Ready for 6.0s", "!db-2");
    EXPECT(markdown(*state, range), "degraded for 35.0s", "| 07:00:20 | ◆ | flux deployed", "!| helm |");
    range.since_us += 3600 * US_PER_S;
    EXPECT(markdown(*state, range), "## Outages are not known, because this time has no record",
           "!## Operations", "Nothing is known after", "!Timeline");
}

static void downtime_and_an_open_outage_are_bounds(void **state)
{
    struct history *history = *state;
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    down(history, rollout, "db-2");
    pass(history, 20);
    journal_fixture_crash(&history->fixture);
    journal_fixture_open(&history->fixture);
    lead(history, 2);
    pass(history, 5);
    journal_fixture_stop(&history->fixture);
    env_sim_run_for(history->fixture.env, 7 * US_PER_S);
    journal_fixture_open(&history->fixture);
    lead(history, 3);
    EXPECT(markdown(history, whole_set), "No controller was leading for at most 27.", "| at most 20.",
           "| 7.0s |", "## db had an outage of unknown length");
    EXPECT(markdown_of(history, rollout), "**How long:** at least", "No recovery recorded for 1 outage");
}

static void a_failover_needs_both_journals(void **state)
{
    struct history *first = *state;
    struct history second = {.fixture = first->fixture};
    CLEANUP_FREE char *path = xasprintf("%s/second.db", first->fixture.folder);
    second.fixture.path = path;
    second.fixture.options.path = path;
    second.fixture.journal = NULL;
    journal_fixture_open(&second.fixture);
    update(first, begin(first, "rollout", "helm", "db:2"), "db-2", 4);
    pass(first, 15);
    lead(&second, 2);
    int64_t rest = begin(&second, "rollout", "helm", "db:2");
    update(&second, rest, "db-1", 6);
    history_end(&second, rest, "completed", NULL);
    journal_fixture_stop(&second.fixture);
    pass(first, 2);
    lead(first, 3);
    open_for_reading(first, path);
    EXPECT(markdown(first, whole_set), "1 operation,", "| completed |", "## db was degraded for 10.0s",
           "| at most 15.", "22223     ", "!led in between");
    audit_close(&first->audit);
    const char *alone = first->fixture.path;
    assert_int_equal(audit_open(&first->audit, &alone, 1, NULL), 0);
    EXPECT(markdown(first, whole_set), "## db was degraded for at least 4.0s",
           "another controller led in between", "--journal", "!No controller was leading");
}

static void the_journal_of_a_standby_is_not_a_quiet_time(void **state)
{
    struct history *history = *state;
    write_incident(history);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_NOTE, .action = "standby"});
    struct audit_filter later = whole_set;
    later.since_us = now(history) + US_PER_S;
    EXPECT(markdown(history, later), "and now, and its journal was not read", "## Outages are not known");
    assert_int_equal(audit_list(&history->audit, &later, NULL), 0);
    assert_non_null(strstr(history->notices, "its journal was not read"));
}

static void an_outage_at_the_end_of_the_record_is_not_claimed_for_a_later_range(void **state)
{
    struct history *history = *state;
    down(history, begin(history, "rollout", "helm", "db:2"), "db-2");
    pass(history, 5);
    journal_fixture_stop(&history->fixture);
    journal_fixture_open(&history->fixture);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_NOTE, .action = "standby"});
    struct audit_filter later = whole_set;
    later.since_us = now(history) + 60 * US_PER_S;
    env_sim_run_for(history->fixture.env, 120 * US_PER_S);
    EXPECT(markdown(history, later), "## Outages are not known", "no recovery recorded");
}

static void a_pruned_range_is_stated(void **state)
{
    struct history *history = *state;
    write_incident(history);
    pass(history, 1);
    journal_fixture_crash(&history->fixture);
    CLEANUP_FREE char *prune = xasprintf("UPDATE meta SET pruned_seq = %" PRId64, history->failed - 1);
    const char *path = history->fixture.path;
    journal_fixture_sql(path, prune);
    journal_fixture_sql(path, "DELETE FROM entry WHERE seq <= (SELECT pruned_seq FROM meta)");
    journal_fixture_sql(path, "DELETE FROM operation WHERE id <= (SELECT pruned_seq FROM meta)");
    assert_int_equal(audit_open(&history->audit, &path, 1, NULL), 0);
    EXPECT(markdown(history, whole_set), "etention", "degraded for at least 35.0s");
}

static void a_term_whose_start_was_pruned_is_no_takeover(void **state)
{
    struct history *history = *state;
    write_incident(history);
    struct journal_fixture next;
    journal_fixture_setup(&next);
    env_free(next.env);
    next.env = env_sim_make(2);
    env_sim_run_for(next.env, now(history) - env_wall_us(next.env) + US_PER_S);
    journal_fixture_open(&next);
    journal_set_epoch(next.journal, 2);
    int64_t takeover =
        journal_append(next.journal, &(struct journal_entry){.kind = JOURNAL_EPOCH, .reason = "leader"});
    journal_fixture_settle(&next);
    env_sim_run_for(next.env, 3600 * US_PER_S);
    journal_fixture_note(&next, "an hour later");
    journal_fixture_stop(&next);
    CLEANUP_FREE char *prune = xasprintf("UPDATE meta SET pruned_seq = %" PRId64, takeover);
    journal_fixture_sql(next.path, prune);
    journal_fixture_sql(next.path, "DELETE FROM entry WHERE seq <= (SELECT pruned_seq FROM meta)");
    open_for_reading(history, next.path);
    EXPECT(markdown(history, whole_set), "Retention removed", "!No controller was leading");
    audit_close(&history->audit);
    journal_fixture_teardown(&next);
}

static void a_release_reports_its_failed_hook(void **state)
{
    struct history *history = *state;
    struct journal_entry entry = {.kind = JOURNAL_BEGIN,
                                  .action = "repair",
                                  .object = "GitLabCore",
                                  .namespace = "prod",
                                  .name = "gitlab"};
    history_end(history, journal_append(history->fixture.journal, &entry), "completed", NULL);
    entry.action = "hooks";
    entry.detail = "{\"to\":\"9.9.1\",\"actor\":\"flux\"}";
    int64_t hooks = journal_append(history->fixture.journal, &entry);
    pass(history, 9);
    history_end(history, hooks, "failed", "Job secrets failed");
    EXPECT(markdown_of(history, hooks), "**Why:** Job secrets failed", "The hooks took 9.0s");
    EXPECT(markdown(history, (struct audit_filter){.object = "GitLabCore", .name = "gitlab"}),
           "**First:** The run of hooks ended in failure: Job secrets failed",
           "| failed | Job secrets failed |", "components were not recorded", "only for NeoSets",
           "!older version");
}

static void cluster_text_stays_text(void **state)
{
    const char *text = "</title><img src='x'> a|b [c](d) `e` @all www.example.com\\n# f\\u202e";
    int64_t rollout = begin(*state, "rollout", text, text);
    update(*state, rollout, "</svg><img>\n```", 4);
    EXPECT(html(*state), "&#60;/title&#62;&#60;img src=&#39;x&#39;&#62;", "f\\u202e", "!<img");
    EXPECT(markdown(*state, whole_set),
           "`</title><img` `src='x'>` a\\|b `[c](d)` `` `e` `` `@all` `www.example.com\\n#` `f\\u202e`",
           "| </svg><img>\\n```, down", "!\n# f");
}

static void two_thousand_pods_keep_the_worst_lanes(void **state)
{
    int64_t rollout = begin(*state, "rollout", "helm", "db:2");
    for (int i = 0; i < 2000; i++) {
        CLEANUP_FREE char *pod = xasprintf("db-%d", i);
        update(*state, rollout, pod, i == 1500 ? 61 : 1);
        if (i % 100 == 77)
            crash_pod(*state, rollout, pod);
        pass(*state, 0);
    }
    char *page = html(*state);
    assert_in_range(strlen(page), 1, 200000);
    EXPECT(markdown_of(*state, rollout), "34m20s in 2000 pod outages");
    EXPECT(page, "<b>db-1500</b>", "<b>db-1977</b>", "combines 1976 more objects", "Showing 20 of 2000",
           "Showing 8 of 20:");
}

static void a_busy_week_has_close_ups_and_says_what_it_left_out(void **state)
{
    for (int i = 0; i < 210; i++) {
        CLEANUP_FREE char *image = xasprintf("db:1.%d", i);
        int64_t rollout = begin(*state, "rollout", "helm", image);
        update(*state, rollout, "db-0", 3);
        history_end(*state, rollout, "completed", NULL);
        pass(*state, 2900);
        if (i == 50)
            write_incident(*state);
    }
    char *text = markdown(*state, whole_set);
    const char *until = strstr(text, "--until ");
    assert_non_null(until);
    CLEANUP_FREE char *time = xstrndup(until + strlen("--until "), strlen("2026-11-30T07:38:15.123456Z"));
    EXPECT(text, "200 operations, 1 with", "Close-up of rollout", "Showing 30 of 200", "| flux |",
           "Older operations are left out");
    EXPECT(sheet(*state, whole_set),
           "\n2026-11-30 07:00:00,,,,\"A gap in the record\",,,,\"Older operations");
    struct audit_filter older = whole_set;
    assert_int_equal(time_parse_rfc3339(time, &older.until_us, NULL), 0);
    EXPECT(markdown(*state, older), " 13 operations, 0 with", "!left out");
}

static void a_name_in_two_namespaces_needs_one(void **state)
{
    struct history *history = *state;
    write_incident(history);
    journal_append(
        history->fixture.journal,
        &(struct journal_entry){
            .kind = JOURNAL_BEGIN, .action = "scale", .object = "NeoSet", .namespace = "test", .name = "db"});
    EXPECT(markdown(history, whole_set), "wrong usage", "prod and test: choose one with -n");
    EXPECT(markdown(history, (struct audit_filter){.object = "NeoSet", .name = "db", .namespace = "test"}),
           "1 operation,", "!db-2");
}

static void edit(struct history *history, const char *kind, const char *detail)
{
    history_end(history, history_begin(history, kind, "db", detail), "completed", NULL);
    pass(history, 1);
}
#define ANNOTATION(follows, cause)                                                                           \
    "{\"to\":\"" HISTORY_CAUSE_PATH "\",\"follows\":\"" follows "\",\"cause\":\"" cause "\"}"

static void a_cause_may_be_annotated_after_the_edit(void **state)
{
    edit(*state, "rollout", "{\"identity\":\"u/2\",\"to\":\"db:2\"}");
    edit(*state, "edit", ANNOTATION("u/2", "typo"));
    edit(*state, "edit", ANNOTATION("u/2", "afterwards"));
    edit(*state, "rollout", "{\"identity\":\"u/20\",\"to\":\"db:3\"}");
    edit(*state, "edit", ANNOTATION("u/20", "ahead"));
    edit(*state, "rollout", "{\"identity\":\"u/21\",\"to\":\"db:4\",\"cause\":\"ahead\"}");
    EXPECT(markdown(*state, whole_set), "db:2 | afterwards |", "db:3 |  |", "db:4 | ahead |");
}

static void a_bad_probe_that_was_undone_is_trouble(void **state)
{
    int64_t first = 0;
    for (int seconds = 30; seconds > 0; seconds -= 28) {
        int64_t rollout = begin(*state, "rollout", "helm", "db:2");
        first = first ?: rollout;
        int64_t down_us = down(*state, rollout, "db-2");
        pass(*state, seconds);
        history_end(*state, rollout, "superseded", NULL);
        pass(*state, 20);
        up(*state, 0, "db-2", down_us, seconds + 5);
    }
    EXPECT(markdown(*state, whole_set), "2 operations, 1 with",
           "had trouble: db-2 was still not Ready after 30.");
    EXPECT(markdown_of(*state, first), "**Why:** db-2 was still not Ready after 30.", "Check the probes");
}

static void a_normal_first_start_is_no_failure(void **state)
{
    int64_t scale = begin(*state, "scale", "helm", "3");
    note(*state, scale, "trouble", "db-0", "\"reason\":\"Unschedulable\"");
    history_answer(*state, JOURNAL_ABSENT, scale, history_intent(*state, scale, "gate", "db-0", "open"), 1,
                   409, "Conflict");
    history_end(*state, scale, "completed", NULL);
    EXPECT(markdown(*state, whole_set), "0 with recorded trouble", "## No incident");
    EXPECT(markdown_of(*state, scale), "No failure recorded", "| Unschedulable |", "!Conflict");
}

static void a_repeated_failure_names_its_first_time(void **state)
{
    for (int i = 0; i < 2; i++) {
        history_end(*state, begin(*state, "hooks", "helm", "1"), "failed",
                    "Run `kubectl logs job/a`. `a b`<i>");
        pass(*state, 60);
    }
    EXPECT(markdown(*state, whole_set), "07:00:00 to 07:01:00 UTC or later", "1 incident",
           "Run `kubectl logs job/a`. `` `a `` `` b`<i> ``");
}

static void a_repair_is_explained(void **state)
{
    int64_t repair = history_begin(*state, "repair", "db", "{\"replicas\":3}");
    history_end(*state, repair, "completed", NULL);
    EXPECT(markdown_of(*state, repair), "replaced a pod", "who deleted a pod");
}

static void outage(struct history *history, int64_t operation, const char *pod, int ready, const char *reason,
                   int64_t seconds)
{
    CLEANUP_FREE char *members = xasprintf(
        "\"down_us\":%" PRId64 ",\"ready\":%d,\"replicas\":3,\"reason\":\"%s\"", now(history), ready, reason);
    int64_t down_us = now(history);
    note(history, operation, "down", pod, members);
    if (seconds == 0)
        return;
    pass(history, seconds);
    up(history, operation, pod, down_us, seconds);
}

static char *listed(struct history *history, struct audit_filter filter)
{
    if (history->audit.count == 0)
        open_for_reading(history, NULL);
    assert_int_equal(audit_list(&history->audit, &filter, NULL), 0);
    return history_take(history);
}

static void the_cards_describe_one_event(void **state)
{
    struct history *history = *state;
    CLEANUP_FREE char *id = xasprintf("%" PRId64, journal_next_seq(history->fixture.journal));
    outage(history, 0, "db-0", 2, "OOMKilled", 4);
    pass(history, 120);
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    update(history, rollout, "db-2", 9);
    history_end(history, rollout, "completed", NULL);
    EXPECT(markdown(history, whole_set), "**First:** Pod db-0 went down: OOMKilled", "degraded for 4.0s",
           "| 07:00:04 Ready |", "| 07:02:04 | ◆ | helm deployed", "! before the incident: ");
    EXPECT(listed(history, (struct audit_filter){.reason = "oom"}), "outage", "db-0", "recovered",
           "!rollout");
    EXPECT(listed(history, (struct audit_filter){.is_troubled = true}), "OOMKilled", "!rollout");
    EXPECT(report(history, (struct postmortem_request){.operation = id, .is_markdown = true}),
           "**Why:** OOMKilled", "!helm");
    assert_int_equal(audit_show(&history->audit, id, NULL), 0);
    assert_int_equal(audit_timeline(&history->audit, id, &(struct audit_filter){0}, NULL), 0);
    EXPECT(history_take(history), "outage of NeoSet/db", "not Ready for 4.0s");
}

static void a_namespace_opens_with_its_downtime(void **state)
{
    struct history *history = *state;
    int64_t first_us = now(history);
    outage(history, 0, "db-0", 1, "Evicted", 0);
    pass(history, 10);
    outage(history, 0, "db-1", 0, "OOMKilled", 7);
    pass(history, 3);
    up(history, 0, "db-0", first_us, 20);
    history_end(history,
                history_begin(history, "scale", "cache",
                              "{\"from\":\"0\",\"to\":\"3\",\"identity\":\"u/1\",\"replicas\":3}"),
                "completed", NULL);
    EXPECT(markdown(history, (struct audit_filter){.namespace = "prod"}),
           "| NeoSet/db | 7.0s | 20.0s | 2 | Evicted, OOMKilled |", "| NeoSet/cache | create ",
           "**First:** Pod db-0 went down: Evicted", "1 incident", "db was down for 7.0s");
    EXPECT(
        markdown(history, (struct audit_filter){.namespace = "prod", .since_us = first_us + 15 * US_PER_S}),
        "| NeoSet/db | 2.0s | 5.0s |");
    EXPECT(report(history, (struct postmortem_request){.is_for_all = true, .is_markdown = true}),
           "| NeoSet/db in prod | 7.0s |");
    EXPECT(markdown(history, (struct audit_filter){.namespace = "prdo"}), "no history in namespace prdo");
}

/* Refused, in conflict, confirmed after a lost response, overtaken, and never answered. */
static void fail_in_every_way(struct history *history, int64_t operation, const char *action, const char *pod,
                              const char *detail)
{
    static const struct {
        enum journal_kind kind;
        int attempt, http;
    } answers[] = {{JOURNAL_REJECTED, 1, 403},
                   {JOURNAL_REJECTED, 1, 409},
                   {JOURNAL_APPLIED, 2, 200},
                   {JOURNAL_OVERTAKEN, 1, 0},
                   {JOURNAL_UNKNOWN, 1, 0}};
    for (size_t i = 0; i < ARRAY_SIZE(answers); i++) {
        struct journal_entry intent = {.kind = JOURNAL_INTENT,
                                       .operation = operation,
                                       .attempt = 1,
                                       .action = action,
                                       .object = "Pod",
                                       .namespace = "prod",
                                       .name = pod,
                                       .detail = detail};
        int64_t step = journal_append_intent(history->fixture.journal, &intent, "{}", 2, true);
        history_answer(history, answers[i].kind, operation, step, answers[i].attempt, answers[i].http, NULL);
        pass(history, 1);
    }
}

static void a_failed_write_that_only_saves_time_is_no_problem(void **state)
{
    int64_t rollout = begin(*state, "rollout", "helm", "db:2");
    fail_in_every_way(*state, rollout, "patch-metadata", "db-0", "{\"fingerprint\":\"probe/1042\"}");
    fail_in_every_way(*state, rollout, "create-pod", "early", "{\"fingerprint\":\"prefetch/ahead\"}");
    fail_in_every_way(*state, rollout, "create-pod", "needed", "{\"fingerprint\":\"prefetch/db:2\"}");
    EXPECT(markdown(*state, whole_set), "A write to Pod needed was refused", "!A write to Pod db-0",
           "!early");
}

static void recreate(struct history *history, int64_t operation, const char *pod)
{
    CLEANUP_FREE char *reason = xasprintf("%s: recreate it (db-2 restarted again)", pod);
    int64_t step = history_intent(history, operation, "delete", pod, reason);
    history_answer(history, JOURNAL_APPLIED, operation, step, 1, 200, NULL);
    int64_t down_us = down(history, operation, pod);
    pass(history, 3);
    up(history, operation, pod, down_us, 3);
}

static void a_rollout_says_why_it_went_on_with_new_pods(void **state)
{
    int64_t rollout = begin(*state, "rollout", "helm", "db:2");
    update(*state, rollout, "db-2", 4);
    recreate(*state, rollout, "db-1");
    recreate(*state, rollout, "db-0");
    history_end(*state, rollout, "completed", NULL);
    EXPECT(markdown(*state, whole_set), "| Pod db-1 was deleted, to recreate it (db-2 restarted again) |",
           "!Pod db-0 was deleted");
    EXPECT(markdown_of(*state, rollout),
           "  - Pod db-1 was deleted, to recreate it (db-2 restarted again), at ", "!Pod db-0 was deleted");
}

static void a_refused_replica_is_time_below_the_desired_count(void **state)
{
    int64_t scale = history_begin(*state, "scale", "db", "{\"from\":\"2\",\"to\":\"3\",\"replicas\":3}");
    note(*state, scale, "trouble", "db-2", "\"reason\":\"ExceededQuota\"");
    pass(*state, 40);
    history_end(*state, scale, "completed", NULL);
    EXPECT(markdown(*state, whole_set), "| NeoSet/db | none | 40.0s | 0 | ExceededQuota |",
           "degraded for 40.0s");
}

static void a_new_set_has_no_ready_pod_only_if_its_first_replica_fails(void **state)
{
    int64_t scale = history_begin(*state, "scale", "db", "{\"from\":\"0\",\"to\":\"3\",\"replicas\":3}");
    note(*state, scale, "trouble", "db-2", "\"reason\":\"ExceededQuota\"");
    pass(*state, 40);
    history_end(*state, scale, "completed", NULL);
    scale = history_begin(*state, "scale", "db", "{\"from\":\"0\",\"to\":\"2\",\"replicas\":2}");
    note(*state, scale, "trouble", "db-0", "\"reason\":\"ErrImagePull\"");
    pass(*state, 10);
    history_end(*state, scale, "completed", NULL);
    EXPECT(markdown(*state, whole_set), "| NeoSet/db | 10.0s | 50.0s |");
}

static void pods_that_never_became_ready_are_downtime(void **state)
{
    struct history *history = *state;
    outage(history, 0, "db-0", 2, "OOMKilled", 90);
    int64_t scale = history_begin(history, "scale", "new", "{\"from\":\"0\",\"to\":\"2\",\"replicas\":2}");
    journal_wait_begin(history->fixture.journal, scale, "ready", "Pod", "prod", "new-0", 300 * US_PER_S,
                       NULL);
    pass(history, 10);
    history_end(history, scale, "superseded", "replaced");
    scale = history_begin(history, "scale", "new", "{\"from\":\"2\",\"to\":\"3\",\"replicas\":3}");
    pass(history, 30);
    history_end(history, scale, "superseded", "replaced");
    EXPECT(markdown(history, (struct audit_filter){.namespace = "prod"}),
           "| NeoSet/new | at least 40.0s | at least 40.0s | 0 | NotReady |", "| new-0 was still not Ready");
}

static void a_crash_loop_is_one_event(void **state)
{
    static const int64_t healthy_s[] = {2, 2, 700, 2};
    struct history *history = *state;
    for (size_t i = 0; i < ARRAY_SIZE(healthy_s); i++) {
        outage(history, 0, "db-0", 2, "CrashLoopBackOff", 10);
        pass(history, healthy_s[i]);
    }
    EXPECT(markdown(history, whole_set), "degraded for 30.0s", "34.0s from start to end",
           "| 07:00:00 to 07:00:24 | db-0 | 3 × went down: CrashLoopBackOff | 10.0s |",
           "| NeoSet/db | 10.0s | Pod db-0 went down: CrashLoopBackOff |");
}

static void a_stall_is_the_reason_of_its_operation(void **state)
{
    int64_t rollout = begin(*state, "rollout", "helm", "db:2");
    note(*state, rollout, "stalled", "db", "\"reason\":\"Blocked\",\"message\":\"a webhook is down\"");
    history_end(*state, rollout, "completed", NULL);
    EXPECT(markdown_of(*state, rollout), "**Why:** Stalled, Blocked: a webhook is down");
    EXPECT(listed(*state, (struct audit_filter){.reason = "Stalled"}), "rollout");
}

static void an_open_outage_lasts_while_its_leader_lives(void **state)
{
    struct history *history = *state;
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    down(history, rollout, "db-2");
    pass(history, 50);
    const char *path = history->fixture.path;
    history->audit.now_us = now(history);
    assert_int_equal(audit_open(&history->audit, &path, 1, NULL), 0);
    /* The notes of the last five seconds may not be committed yet. */
    EXPECT(markdown(history, whole_set), "## db was degraded for at least 45.0s");
    EXPECT(listed(history, (struct audit_filter){.since_us = now(history) - US_PER_S}), "rollout");
}

static int64_t resize_part(struct history *history, const char *detail, const char *action)
{
    struct journal_entry entry = {.kind = JOURNAL_BEGIN,
                                  .action = "resize",
                                  .object = "StatefulSet",
                                  .namespace = "prod",
                                  .name = "db",
                                  .detail = detail};
    int64_t part = journal_append(history->fixture.journal, &entry);
    history_answer(history, JOURNAL_APPLIED, part, history_intent(history, part, action, "db", action), 1,
                   200, NULL);
    return part;
}

static void a_killed_resize_is_one_troubled_operation(void **state)
{
    struct history *history = *state;
    int64_t first =
        resize_part(history, "{\"to\":\"data=2Gi\",\"identity\":\"u\",\"changes\":[]}", "orphan-delete");
    pass(history, 25);
    journal_fixture_crash(&history->fixture);
    journal_fixture_open(&history->fixture);
    history_end(history, first, "superseded", NULL);
    history_end(history, resize_part(history, "{\"to\":\"\",\"identity\":\"u\"}", "create-statefulset"),
                "completed", NULL);
    EXPECT(markdown(history, (struct audit_filter){.object = "StatefulSet", .name = "db"}),
           "1 operation, 1 with", "| completed, trouble | 25.0s |", "absent or terminating for 25.");
}

static void a_resize_says_that_it_was_withdrawn_or_recreated_nothing(void **state)
{
    history_end(*state, resize_part(*state, "{\"to\":\"data=9Gi\",\"identity\":\"u\"}", "grow-claim"),
                "cancelled", "data=9Gi is no longer declared");
    pass(*state, 5);
    history_end(*state, resize_part(*state, "{\"to\":\"data=2Gi\",\"identity\":\"u\"}", "grow-claim"),
                "completed", NULL);
    EXPECT(markdown(*state, (struct audit_filter){.object = "StatefulSet", .name = "db"}),
           "cancelled after 0ms: data=9Gi is no longer declared",
           "completed after 0ms: PVCs were expanded, and no recreation");
}

static void ready_replicas_are_known_after_a_scale(void **state)
{
    edit(*state, "scale", "{\"from\":\"3\",\"to\":\"5\",\"replicas\":5}");
    pass(*state, 60);
    edit(*state, "pause", "{\"replicas\":5}");
    EXPECT(markdown(*state, whole_set), "5555555555");
}

static void several_objects_are_listed_once_each(void **state)
{
    write_incident(*state);
    history_end(*state, history_begin(*state, "scale", "cache", NULL), "completed", NULL);
    history_end(*state, history_begin(*state, "scale", "other", NULL), "completed", NULL);
    const struct audit_object objects[] = {{"Pod", "db-1"}, {"NeoSet", "cache"}, {"NeoSet", "db"}};
    char *text =
        listed(*state, (struct audit_filter){.objects = objects, .object_count = ARRAY_SIZE(objects)});
    const char *helm = strstr(text, "helm");
    assert_true(helm && !strstr(helm + 1, "helm"));
    EXPECT(text, "NeoSet/cache", "flux", "!NeoSet/other");
}

static void a_failover_of_unknown_length_is_not_called_harmless(void **state)
{
    struct history *history = *state;
    pass(history, 1);
    CLEANUP_FREE char *detail =
        xasprintf("{\"owner\":\"NeoSet/db\",\"down_us\":%" PRId64 ",\"up_us\":%" PRId64
                  ",\"from\":\"db-0\",\"to\":\"db-1\",\"reason\":\"NodeLost\"}",
                  now(history), now(history));
    struct journal_entry entry = {.kind = JOURNAL_NOTE,
                                  .action = HISTORY_NOTE_PRIMARY_DOWN,
                                  .object = "NeoSet",
                                  .namespace = "prod",
                                  .name = "db",
                                  .detail = detail};
    journal_append(history->fixture.journal, &entry);
    entry.action = HISTORY_NOTE_PRIMARY_UP;
    journal_append(history->fixture.journal, &entry);
    pass(history, 1);
    EXPECT(markdown(history, whole_set), "at least 0ms without a primary", "to notice a lost node",
           "## db had an outage of unknown length", "| unknown | 1 |");
}

static char *exported_events(struct history *history, struct audit_filter filter)
{
    if (history->audit.count == 0)
        open_for_reading(history, NULL);
    history->audit.look.format = SHEET_CSV;
    assert_int_equal(audit_export_events(&history->audit, &filter, NULL), 0);
    return history_take(history);
}

static void every_kind_of_step_is_an_event_or_bookkeeping(void **state)
{
    (void)state;
    for (int kind = 0; kind < STEP_KIND_COUNT; kind++)
        if (!events_cover_step((enum step_kind)kind))
            fail_msg("add a rule for %s to audit/tell/steps.c", step_kind_info((enum step_kind)kind)->text);
}

/* Writes one note of each kind that the header defines, in a namespace with the kind's name. */
static void write_each_note(struct history *history, const char *header, cJSON *kinds)
{
    CLEANUP_FREE char *source = history_read_file(header);
    CLEANUP_FREE char *detail = xasprintf("{\"owner\":\"NeoSet/db\",\"reason\":\"Error\",\"down_us\":%" PRId64
                                          ",\"up_us\":%" PRId64 "}",
                                          now(history), now(history));
    regex_t pattern;
    regmatch_t match[2];
    assert_int_equal(regcomp(&pattern, "#define [A-Z]+_NOTE_[A-Z_]+ \"([^\"]+)\"", REG_EXTENDED), 0);
    for (const char *rest = source; regexec(&pattern, rest, ARRAY_SIZE(match), match, 0) == 0;
         rest += match[0].rm_eo) {
        CLEANUP_FREE char *kind = xstrndup(rest + match[1].rm_so, (size_t)(match[1].rm_eo - match[1].rm_so));
        json_add_str(kinds, kind, header);
        journal_append(history->fixture.journal, &(struct journal_entry){.kind = JOURNAL_NOTE,
                                                                         .action = kind,
                                                                         .object = "NeoSet",
                                                                         .namespace = kind,
                                                                         .name = "db",
                                                                         .detail = detail});
    }
    regfree(&pattern);
}

static void every_kind_of_note_is_an_event_or_bookkeeping(void **state)
{
    CLEANUP_JSON cJSON *kinds = json_new_object();
    journal_append(((struct history *)*state)->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_EPOCH});
    write_each_note(*state, "src/journal/history.h", kinds);
    write_each_note(*state, "src/journal/write/internal.h", kinds);
    write_each_note(*state, "src/journal/write/retention.h", kinds);
    assert_true(cJSON_GetArraySize(kinds) >= 11);
    for (const cJSON *kind = kinds->child; kind; kind = kind->next) {
        bool is_bookkeeping = str_equal(kind->string, "clock-jump") ||
                              str_equal(kind->string, "bodies-dropped") ||
                              str_equal(kind->string, HISTORY_NOTE_RECORDING) ||
                              str_equal(kind->string, HISTORY_NOTE_BASELINE) ||
                              str_equal(kind->string, HISTORY_NOTE_SERVER_TIME);
        CLEANUP_FREE char *row = xasprintf("%sZ\",\"%s\",", is_bookkeeping ? "!" : "", kind->string);
        EXPECT(exported_events(*state, (struct audit_filter){0}),
               str_equal(kind->string, HISTORY_NOTE_STANDBY) ? "Another controller led"
               : str_equal(kind->string, HISTORY_NOTE_GAP)   ? "StatefulSets were not recorded"
                                                             : row);
    }
}

static void every_event_is_in_the_manual(void **state)
{
    (void)state;
#define X(name, text) "`" text "`",
    EXPECT(history_read_file("deploy/docs/reference/postmortem.md"), EVENT_TYPES(X) "## The chronology");
#undef X
}

/* The export prints in batches, and a postmortem sorts once. */
static void a_long_export_equals_the_chronology_of_its_postmortem(void **state)
{
    struct history *history = *state;
    int64_t repair = begin(history, "repair", "", "");
    int64_t down_us = down(history, repair, "db-9");
    for (int i = 0; i < 150; i++) {
        int64_t rollout = begin(history, "rollout", "=helm", "db:2");
        for (int j = 0; j < 8; j++) {
            pass(history, 1);
            update(history, rollout, "db-0", 3);
        }
        crash_pod(history, rollout, "db-1");
        history_end(history, rollout, "completed", NULL);
        pass(history, 1);
    }
    up(history, repair, "db-9", down_us, 4000);
    history_end(history, repair, "completed", NULL);
    char *exported = exported_events(history, whole_set);
    free(report(history, (struct postmortem_request){.filter = whole_set, .is_csv = true}));
    assert_int_equal(out_flush(&history->out, NULL), 0);
    CLEANUP_FREE char *reported = history_take(history);
    assert_true(str_equal(exported, reported));
    EXPECT(exported, "\"'=helm\"");
    EXPECT(markdown(history, whole_set), "Showing 100 of 4054", "!| info |");
}

static void a_summary_says_none_only_without_warnings(void **state)
{
    struct history *history = *state;
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    pass(history, 5);
    journal_fixture_crash(&history->fixture);
    journal_fixture_open(&history->fixture);
    lead(history, 2);
    history_end(history, rollout, "completed", NULL);
    edit(history, "pause", "{\"replicas\":3}");
    EXPECT(markdown_of(history, rollout), "**Why:** The rollout was interrupted", "!No failure recorded");
    EXPECT(listed(history, (struct audit_filter){.reason = "interrupted"}), "rollout", "!pause");
    EXPECT(listed(history, (struct audit_filter){.is_troubled = true}), "!rollout");
}

static void apply_step(struct history *history, int64_t operation, const char *action, const char *reason,
                       const char *fingerprint)
{
    CLEANUP_FREE char *detail = xasprintf("{\"fingerprint\":\"%s\"}", fingerprint);
    struct journal_entry intent = {.kind = JOURNAL_INTENT,
                                   .operation = operation,
                                   .attempt = 1,
                                   .action = action,
                                   .object = "Pod",
                                   .namespace = "prod",
                                   .name = "check",
                                   .reason = reason,
                                   .detail = detail};
    history_answer(history, JOURNAL_APPLIED, operation,
                   journal_append_intent(history->fixture.journal, &intent, "{}", 2, false), 1, 200, NULL);
}

static void a_chart_has_a_row_for_each_attempt_of_its_hook(void **state)
{
    struct history *history = *state;
    struct journal_entry entry = {.kind = JOURNAL_BEGIN,
                                  .action = "hooks",
                                  .object = "GitLabCore",
                                  .namespace = "prod",
                                  .name = "gitlab"};
    for (int attempt = 1; attempt <= 2; attempt++) {
        int64_t hooks = journal_append(history->fixture.journal, &entry);
        apply_step(history, hooks, "create-hook", "Create hook Pod check",
                   attempt == 1 ? "attempt=1" : "attempt=2");
        pass(history, 7);
        apply_step(history, hooks, "advance",
                   attempt == 1 ? "Hook Pod check failed." : "Hook Pod check succeeded", "");
        history_end(history, hooks, attempt == 1 ? "failed" : "completed", NULL);
    }
    EXPECT(exported_events(history, (struct audit_filter){0}), "\"hook-failed\",\"error\"",
           "\"ended\",\"error\"");
    assert_int_equal(audit_export_hooks(&history->audit, &(struct audit_filter){0}, NULL), 0);
    EXPECT(history_take(history), "\"Pod/check\",1,7", "\"failed\"", "\"Pod/check\",2,7", "\"succeeded\"");
}

static void a_label_that_follows_run_hook_names_its_user(void **state)
{
    struct history *history = *state;
    int64_t hooks = begin(history, "hooks", "on-call", "beforeUpdate for db-0");
    apply_step(history, hooks, "create-pod", "run the beforeUpdate hook for db-0",
               "run-hook/beforeUpdate/db-0");
    pass(history, 2);
    history_end(history, hooks, "completed", NULL);
    pass(history, 8);
    CLEANUP_FREE char *detail =
        xasprintf("{\"owner\":\"NeoSet/db\",\"down_us\":%" PRId64 ",\"up_us\":%" PRId64
                  ",\"from\":\"db-0\",\"to\":\"db-1\",\"reason\":\"Demoted\"}",
                  now(history), now(history));
    struct journal_entry entry = {.kind = JOURNAL_NOTE,
                                  .action = HISTORY_NOTE_PRIMARY_UP,
                                  .object = "NeoSet",
                                  .namespace = "prod",
                                  .name = "db",
                                  .detail = detail};
    CLEANUP_FREE char *id = xasprintf("%" PRId64, journal_append(history->fixture.journal, &entry));
    EXPECT(report(history, (struct postmortem_request){.operation = id, .is_markdown = true}),
           "**Who:** on-call", "The beforeUpdate hook for db-0 (run-hook) had just succeeded");
}

static void an_undo_has_the_time_of_its_edit(void **state)
{
    struct history *history = *state;
    int64_t bad = begin(history, "rollout", "flux", "db:3");
    crash_pod(history, bad, "db-2");
    CLEANUP_FREE char *detail = xasprintf("{\"actor\":\"helm\",\"changed_us\":%" PRId64 "}", now(history));
    CLEANUP_FREE char *second = xasprintf(":%02d by helm", (int)(now(history) / US_PER_S % 60));
    pass(history, 30);
    history_end(history, bad, "superseded", NULL);
    history_end(history, history_begin(history, "undo", "db", detail), "completed", NULL);
    EXPECT(markdown_of(history, bad), second);
}

static void write_pvc(struct history *history, int64_t operation, const char *action, const char *name)
{
    struct journal_entry intent = {.kind = JOURNAL_INTENT,
                                   .operation = operation,
                                   .attempt = 1,
                                   .action = action,
                                   .object = "PersistentVolumeClaim",
                                   .namespace = "prod",
                                   .name = name,
                                   .detail = "{\"fingerprint\":\"owners/01\"}"};
    journal_fixture_outcome(&history->fixture, JOURNAL_APPLIED,
                            journal_append_intent(history->fixture.journal, &intent, "{}", 2, false));
}

static void a_summary_names_only_the_pvcs_that_were_lost(void **state)
{
    int64_t repair = begin(*state, "repair", "helm", "");
    crash_pod(*state, repair, "db-0");
    write_pvc(*state, repair, "create-claim", "data-db-0");
    write_pvc(*state, repair, "adopt", "data-db-2");
    write_pvc(*state, repair, "adopt", "data-db-1");
    write_pvc(*state, repair, "release", "data-db-1");
    history_end(*state, repair, "completed", NULL);
    EXPECT(markdown(*state, whole_set), "00 | | PVC data-db-0 had been deleted", "\nPVC data-db-2 was left",
           "!\nPVC data-db-1", "!00 PVC data-db-1", "| PVC/data-db-0\n");
}

static void a_replacement_names_its_pod_without_uids(void **state)
{
    history_begin(*state, "replace", "db", "{\"from\":\"NeoSet 7a0b PVCs a0d4\",\"to\":\"db-1\"}");
    EXPECT(markdown(*state, whole_set), "The replacement began: db-1");
}

static void a_release_has_one_name_and_its_routine_is_folded(void **state)
{
    int64_t rollout =
        history_begin(*state, "rollout", "db",
                      "{\"replicas\":3,\"from\":\"db:1\",\"to\":\"db:2\",\"from_release\":{\"revision\":1},"
                      "\"release\":{\"revision\":2,\"chart\":\"db-1.2\"}}");
    update(*state, rollout, "db-2", 4);
    update(*state, rollout, "db-1", 4);
    update(*state, rollout, "db-0", 4);
    crash_pod(*state, rollout, "db-0");
    history_begin(*state, "repair", "db", "{\"replicas\":3}");
    pass(*state, 9);
    history_end(*state, rollout, "completed", NULL);
    EXPECT(markdown_of(*state, rollout), "**What:** rollout: db:1 → db:2", "Chart db-1.2", "!revision",
           "The rollout of db:2 (chart db-1.2) began", "2 pods updated (db-2, db-1)", "!Pod db-1 was updated",
           "Pod db-0 was updated");
    /* The repair overlaps the rollout in the lane of their NeoSet. */
    EXPECT(report(*state, (struct postmortem_request){.is_for_all = true}), "db:1 → db:2</text>",
           "translate(0 26)\"><title>repair");
}

static void why_holds_neither_an_eviction_nor_a_wait_for_another_set(void **state)
{
    struct history *history = *state;
    outage(history, 0, "db-0", 2, "EvictionByEvictionAPI", 2);
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    int64_t wait = journal_wait_begin(history->fixture.journal, rollout, "turn", "NeoSet", "prod", "db", 0,
                                      "for NeoSet replicas");
    pass(history, 90);
    journal_wait_end(history->fixture.journal, wait, "done");
    update(history, rollout, "db-0", 9);
    history_end(history, rollout, "completed", NULL);
    EXPECT(markdown_of(history, rollout),
           "**Why:** No error recorded in this rollout. The chronology has other warnings\n- **How",
           "| info | db waited 1m30s", "!## Errors");
}

static void a_rollout_says_what_became_of_its_release(void **state)
{
    struct history *history = *state;
    int64_t rollout = begin(history, "rollout", "flux", "db:2");
    history_end(history, rollout, "completed", NULL);
    pass(history, 9000);
    struct audit_filter late = {.namespace = "prod", .since_us = now(history)};
    outage(history, 0, "db-0", 2, "OOMKilled", 20);
    pass(history, 5);
    edit(history, "rollout", "{\"undo\":true,\"actor\":\"helm\",\"user\":\"on-call\"}");
    pass(history, 5);
    outage(history, 0, "db-1", 2, "Evicted", 3);
    EXPECT(markdown_of(history, rollout),
           "**Why:** An incident began 2h30m after it ended: Pod db-0 went down: OOMKilled",
           "Undone at 09:30:25 by on-call, with helm", "!No failure recorded", "!Evicted",
           "completed, and later undone", "the later incident of 09:30:00, with 20.0s in 1 pod outage");
    EXPECT(markdown(history, late), "2 incidents", "!0 with recorded trouble",
           "2h30m before the incident: flux deployed");
    history->audit.look.format = SHEET_JSONL;
    assert_int_equal(audit_stats(&history->audit, &whole_set, false, NULL), 0);
    EXPECT(history_take(history), "\"rolled_back\":1,\"with_incident\":0,");
}

static void an_unanswered_orphan_delete_is_told_as_done(void **state)
{
    struct history *history = *state;
    int64_t resize = resize_part(history, "{\"to\":\"data=2Gi\",\"identity\":\"u\"}", "grow-claim");
    history_answer(history, JOURNAL_OVERTAKEN, resize,
                   history_intent(history, resize, "orphan-delete", "db", "delete"), 1, 0,
                   HISTORY_DELETE_UNCONFIRMED);
    EXPECT(exported_events(history, (struct audit_filter){0}), "orphan-deleted",
           "db is " HISTORY_GONE_AS_INTENDED, "!the object changed");
}

static void a_resize_that_cost_pods_is_trouble(void **state)
{
    history_end(*state, resize_part(*state, "{\"to\":\"data=2Gi\"}", "grow-claim"), "completed",
                "it lost 2 of 3 pods (db-1, db-2). It now has replicas: 1");
    EXPECT(listed(*state, (struct audit_filter){.is_troubled = true, .reason = "lost 2"}), "resize");
    EXPECT(markdown(*state, (struct audit_filter){.namespace = "prod"}), "**First:** it lost 2 of 3 pods");
    struct history *history = *state;
    history->audit.look.format = SHEET_SHORT;
    EXPECT(listed(history, (struct audit_filter){0}), "2Gi (it lost 2 of 3 pods) ");
}

static int64_t begin_resize(struct history *history, const char *object, const char *from, const char *to)
{
    CLEANUP_FREE char *detail = xasprintf("{\"from\":\"%s\",\"to\":\"%s\",\"identity\":\"u\"}", from, to);
    struct journal_entry entry = {.kind = JOURNAL_BEGIN,
                                  .action = "resize",
                                  .object = object,
                                  .namespace = "prod",
                                  .name = "db",
                                  .detail = detail};
    int64_t part = journal_append(history->fixture.journal, &entry);
    history_answer(history, JOURNAL_APPLIED, part, history_intent(history, part, "grow-claim", "db", "grow"),
                   1, 200, NULL);
    return part;
}

static void an_expansion_reads_in_plain_words(void **state)
{
    struct history *history = *state;
    history_end(history, begin_resize(history, "StatefulSet", "data=1Gi (uid u)", "data=2Gi,(expand)"),
                "completed", NULL);
    history_end(history,
                begin_resize(history, "PersistentVolumeClaim", "db=1Gi (uid u)", "db=3Gi,(expand; pvc)"),
                "completed", NULL);
    EXPECT(markdown(history, (struct audit_filter){.namespace = "prod"}), "data 1Gi → 2Gi, PVCs only",
           "PVC db 1Gi → 3Gi", "!(uid", "!(expand", "!no recreation");
    history->audit.look.format = SHEET_CSV;
    EXPECT(listed(history, (struct audit_filter){0}), "data=1Gi (uid u)", "data=2Gi,(expand)");
    history->audit.look.format = SHEET_WIDE;
    EXPECT(listed(history, (struct audit_filter){0}), "data 1Gi ", "data 2Gi, PVCs only", "!(uid");
}

static void an_expansion_of_a_neoset_is_not_its_own_resize(void **state)
{
    struct history *history = *state;
    int64_t first = begin_resize(history, "NeoSet", "data=1Gi (uid u)", "data=2Gi,(expand)");
    history_end(history, first, "superseded", NULL);
    history_end(history, begin_resize(history, "NeoSet", "data=1Gi (uid u)", "data=2Gi,(expand)"),
                "superseded", NULL);
    history_end(history, begin_resize(history, "NeoSet", "", "data 2Gi"), "completed", NULL);
    history_end(history, begin_resize(history, "NeoSet", "data=2Gi (uid u)", "data=3Gi,(expand)"), "failed",
                "1 of 2 PVCs cannot grow: data-db-1");
    EXPECT(markdown(history, whole_set), "3 operations");
    history->audit.look.format = SHEET_SHORT;
    EXPECT(listed(history, (struct audit_filter){0}), "data 2Gi -> 3Gi, PVCs only (1 of 2 PVCs cannot grow)");
}

static void a_standby_that_ends_interrupts_nothing(void **state)
{
    struct history *history = *state;
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    journal_fixture_stop(&history->fixture);
    journal_fixture_open(&history->fixture);
    pass(history, 5);
    journal_fixture_crash(&history->fixture);
    journal_fixture_open(&history->fixture);
    lead(history, 2);
    history_end(history, rollout, "completed", NULL);
    EXPECT(exported_events(history, whole_set), "stopped, and restarted", "!died");
}

static void an_unknown_number_of_ready_pods_is_hatched(void **state)
{
    edit(*state, "scale", "{\"from\":\"2\",\"to\":\"3\",\"replicas\":3}");
    pass(*state, 20);
    int64_t scale = begin(*state, "scale", "helm", "3");
    pass(*state, 20);
    history_end(*state, scale, "completed", NULL);
    EXPECT(html(*state), "<title>not recorded</title>");
}

/* A note of control/manager/notice.h, about a workload whose name is db. */
static void notice(struct history *history, const char *action, const char *kind, const char *members)
{
    CLEANUP_FREE char *detail = xasprintf("{\"owner\":\"%s/db\",%s}", kind, members);
    journal_append(history->fixture.journal, &(struct journal_entry){.kind = JOURNAL_NOTE,
                                                                     .action = action,
                                                                     .object = kind,
                                                                     .namespace = "prod",
                                                                     .name = "db",
                                                                     .detail = detail});
}
#define BLOCKER(reason) "\"reason\":\"" reason "\",\"message\":\"No.\",\"blocks\":true"

static char *edit_members(const struct history *history, const char *user)
{
    return xasprintf("\"reason\":\"SpecChanged\",\"actor\":\"helm\",\"user\":\"%s\",\"changed_us\":%" PRId64,
                     user, now(history));
}

/* The first edit begins no operation. The second has one, whose time in whole seconds precedes its note. */
static void the_user_who_fixed_a_render_did_not_break_it(void **state)
{
    struct history *history = *state;
    CLEANUP_FREE char *breaks = edit_members(history, "alice");
    notice(history, HISTORY_NOTE_EDIT, "GitLabCore", breaks);
    pass(history, 4);
    notice(history, HISTORY_NOTE_PROBLEM, "GitLabCore", BLOCKER("RenderFailed"));
    pass(history, 60);
    CLEANUP_FREE char *fixes = edit_members(history, "bob"), *detail = xasprintf("{%s}", fixes);
    history_pass(history, 400 * US_PER_MS);
    notice(history, HISTORY_NOTE_EDIT, "GitLabCore", fixes);
    pass(history, 5);
    const struct journal_entry apply = {.kind = JOURNAL_BEGIN,
                                        .action = "apply",
                                        .object = "GitLabCore",
                                        .namespace = "prod",
                                        .name = "db",
                                        .detail = detail};
    history_end(history, journal_append(history->fixture.journal, &apply), "completed", NULL);
    notice(history, HISTORY_NOTE_PROBLEM_END, "GitLabCore", "\"reason\":\"RenderFailed\"");
    EXPECT(markdown(history, (struct audit_filter){.namespace = "prod"}),
           "| 07:00:00 | ◆ | alice (helm) changed", "!bob (helm) changed",
           "| 07:01:04 | ◆ | bob (helm) requested the apply",
           "| 07:01:09 | | The problem RenderFailed ended");
}

/* The leader of the second term has its own journal, which is not read. */
static void miss_a_term(struct history *history)
{
    pass(history, 3600);
    lead(history, 3);
    pass(history, 7200);
    edit(history, "edit", "{}");
}

static void a_problem_does_not_last_through_a_missing_journal(void **state)
{
    pass(*state, 10);
    notice(*state, HISTORY_NOTE_PROBLEM, "NeoSet", BLOCKER("WriteFailing"));
    miss_a_term(*state);
    EXPECT(markdown(*state, whole_set), "had a problem at 07:00:10",
           "| | A gap in the record, until 08:00:10", "!WriteFailing ended");
}

static void a_later_missing_journal_leaves_a_problem_its_end(void **state)
{
    struct history *history = *state;
    pass(history, 60);
    notice(history, HISTORY_NOTE_PROBLEM, "NeoSet", BLOCKER("WriteFailing"));
    pass(history, 20);
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    update(history, rollout, "db-2", 4);
    history_end(history, rollout, "completed", NULL);
    notice(history, HISTORY_NOTE_PROBLEM_END, "NeoSet", "\"reason\":\"WriteFailing\"");
    miss_a_term(history);
    EXPECT(markdown(history, whole_set), "db had a problem for 24.0s", "| 07:01:20 | ◆ | helm deployed",
           "| 07:01:24 | | The problem WriteFailing ended", "WriteFailing ended after 24.0s");
}

static void an_incident_lasts_while_a_pod_is_down(void **state)
{
    outage(*state, 0, "db-0", 2, "OOMKilled", 0);
    pass(*state, 5);
    outage(*state, 0, "db-1", 1, "Evicted", 20);
    EXPECT(markdown(*state, whole_set), "degraded for at least 25.0s", "07:00:25 no end is recorded");
}

static void the_last_release_is_found_behind_many_operations(void **state)
{
    edit(*state, "rollout", "{\"to\":\"db:7\",\"release\":{\"revision\":7}}");
    for (int i = 0; i < 150; i++)
        edit(*state, "cleanup", "{}");
    pass(*state, 30 * 86400);
    struct audit_filter later = {.namespace = "prod", .since_us = now(*state)};
    outage(*state, 0, "db-1", 2, "Evicted", 5);
    EXPECT(markdown(*state, later), "The pod had db:7");
}

static void a_new_neoset_does_not_run_the_release_of_a_deleted_one(void **state)
{
    edit(*state, "rollout", "{\"to\":\"db:7\",\"release\":{\"revision\":7}}");
    outage(*state, 0, "db-0", 2, "Evicted", 20);
    pass(*state, 60);
    edit(*state, "scale", "{\"from\":\"0\",\"to\":\"3\",\"identity\":\"other-uid/1\"}");
    pass(*state, 60);
    struct audit_filter later = {.namespace = "prod", .since_us = now(*state)};
    outage(*state, 0, "db-1", 2, "Evicted", 5);
    EXPECT(markdown(*state, whole_set), "The pod had db:7");
    EXPECT(markdown(*state, later), "**First:** Pod db-1", "!The pod had");
}

static void a_restart_is_called_a_restart(void **state)
{
    struct history *history = *state;
    int64_t rollout =
        history_begin(history, "rollout", "db",
                      "{\"from\":\"db-a\",\"to\":\"db-b\",\"changes\":[{\"path\":"
                      "\"spec.template.metadata.annotations[kubectl.kubernetes.io/restartedAt]\"}]}");
    note(history, rollout, "trouble", "db-0", "\"reason\":\"HookFailed\"");
    note(history, rollout, "stalled", "db", "\"reason\":\"Blocked\"");
    history->audit.look.format = SHEET_SHORT;
    EXPECT(listed(history, whole_set), " restart (HookFailed) ");
}

static void a_rollback_after_the_last_crash_is_the_response(void **state)
{
    struct history *history = *state;
    edit(history, "rollout", "{\"actor\":\"alice\"}");
    outage(history, 0, "db-0", 2, "OOMKilled", 6);
    pass(history, 11);
    edit(history, "rollout", "{\"undo\":true,\"actor\":\"bob\"}");
    EXPECT(markdown(history, whole_set), "07:00:07 Ready |\n| 07:00:18 | ◆ | bob rolled back");
    history->audit.look.format = SHEET_JSONL;
    assert_int_equal(audit_export_incidents(&history->audit, &whole_set, NULL), 0);
    EXPECT(history_take(history), "\"responses\":1,\"last_response\":\"rollback\"");
}

static void an_edit_splits_a_crash_loop_only_if_it_reached_the_pod(void **state)
{
    struct history *history = *state;
    outage(history, 0, "db-0", 2, "Error", 10);
    pass(history, 1);
    edit(history, "rollout", "{\"undo\":true,\"actor\":\"carol\"}");
    outage(history, 0, "db-0", 2, "Error", 50);
    for (int starts = 0; starts < 2; starts++) {
        pass(history, 30);
        int64_t rollout = begin(history, "rollout", "flux", starts ? "db:4" : "db:3");
        pass(history, 1);
        if (starts)
            update(history, rollout, "db-0", 2);
        outage(history, starts ? 0 : rollout, "db-0", 2, "Error", 5);
        history_end(history, rollout, "completed", NULL);
    }
    EXPECT(markdown(history, whole_set), "3 incidents", "1m02s from start to end",
           "| 07:00:11 | ◆ | carol rolled back db", "| 07:01:02 Ready |");
}

static void a_repair_is_not_credited_with_the_recovery(void **state)
{
    struct history *history = *state;
    int64_t down_us = now(history);
    outage(history, 0, "db-0", 0, "NodeLost", 0);
    pass(history, 30);
    int64_t repair = history_begin(history, "repair", "db", "{\"replicas\":3}");
    pass(history, 1);
    up(history, repair, "db-0", down_us, 31);
    history_end(history, repair, "completed", NULL);
    EXPECT(markdown(history, whole_set), "| 07:00:31 Ready |", "!| ◆ |", "Who deleted it is not recorded");
    EXPECT(html(history), "<g class=\"good\" transform=\"translate(0 0)\"><title>repair",
           "</svg>operation</span>");
}

static void a_primary_that_comes_back_is_no_change_of_primary(void **state)
{
    struct history *history = *state;
    pass(history, 30);
    CLEANUP_FREE char *members = xasprintf("\"down_us\":%" PRId64 ",\"up_us\":%" PRId64
                                           ",\"from\":\"db-0\",\"to\":\"db-0\",\"reason\":\"Error\"",
                                           (int64_t)(now(history) - 20 * US_PER_S), now(history));
    notice(history, HISTORY_NOTE_PRIMARY_UP, "NeoSet", members);
    EXPECT(markdown(history, whole_set), "| | There was no primary for 20.0s, until db-0 was back",
           "!became the primary", "!Changes of primary");
    assert_int_equal(audit_stats(&history->audit, &whole_set, false, NULL), 0);
    EXPECT(history_take(history), "no-primary", "! 100 ");
    assert_non_null(strstr(history->notices, "export incidents"));
}

static void a_cleanup_is_not_of_an_older_version(void **state)
{
    edit(*state, "cleanup", "{}");
    EXPECT(markdown(*state, whole_set), "!older version", "## No incident of db was recorded");
}

static void a_lost_pvc_of_another_workload_names_it(void **state)
{
    outage(*state, 0, "db-0", 2, "OOMKilled", 20);
    write_pvc(*state, history_begin(*state, "repair", "cache", "{\"replicas\":3}"), "create-claim", "data-0");
    EXPECT(report(*state, (struct postmortem_request){.is_for_all = true, .is_markdown = true}),
           "Outside this incident, for NeoSet/cache in prod: PVC data-0");
}

static void a_report_names_each_lost_node_and_what_it_cannot_know(void **state)
{
    struct history *history = *state;
    edit(history, "scale", "{\"from\":\"0\",\"to\":\"1\",\"identity\":\"u/1\",\"chart\":\"db-1.0\"}");
    for (int i = 0; i < 2; i++) {
        outage(history, 0, "db-0", 0, i ? "NodeLost\",\"node\":\"b" : "NodeLost\",\"node\":\"a", 20);
        note(history, 0, "trouble", "db-0", "\"reason\":\"DeletionByPodGC\"");
        pass(history, 60);
    }
    EXPECT(markdown(history, whole_set), "| db-0 | went down on node a: NodeLost |",
           "| db-0 | went down on node b: NodeLost |", "to notice a lost node", "was down for at least 40.0s",
           "at least 1m40s from start to end", "once its Node is deleted", "client created NeoSet db |",
           "Chart db-1.0", "It withholds the old and new values", "never has: alerts", "its user is unknown");
}

static void a_recreation_for_an_update_reads_as_a_sentence(void **state)
{
    apply_step(*state, begin(*state, "rollout", "helm", "db:2"), "delete",
               "check: recreate it (spec.containers[db].args changes)", "recreate");
    EXPECT(markdown(*state, whole_set), "was deleted, to recreate it (`spec.containers[db].args` changes)");
}

static void a_hook_that_outlasts_its_undone_rollout_is_the_reason(void **state)
{
    struct history *history = *state;
    static const char *const ends[] = {"dropped", "done"};
    int64_t rollouts[ARRAY_SIZE(ends)];
    for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
        rollouts[i] = begin(history, "rollout", "helm", ends[i]);
        int64_t wait = journal_wait_begin(history->fixture.journal, rollouts[i], "hook", "Pod", "prod",
                                          ends[i], 0, "until the beforeUpdate hook for db-1 has ended");
        pass(history, 65);
        history_end(history, rollouts[i], "superseded", "undone");
        pass(history, 1);
        journal_wait_end(history->fixture.journal, wait, ends[i]);
        pass(history, 60);
    }
    EXPECT(markdown_of(history, rollouts[0]), "**Why:** The beforeUpdate hook for db-1 was abandoned");
    EXPECT(markdown_of(history, rollouts[1]), "**Why:** The beforeUpdate hook for db-1 was still running");
}

static void the_time_without_a_leader_begins_at_the_last_renewal(void **state)
{
    struct history *history = *state;
    pass(history, 75);
    CLEANUP_FREE char *detail = xasprintf("{\"last_renewal_us\":%" PRId64 "}", now(history));
    pass(history, 15);
    journal_fixture_crash(&history->fixture);
    journal_fixture_open(&history->fixture);
    journal_set_epoch(history->fixture.journal, 2);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_EPOCH, .reason = "leader", .detail = detail});
    EXPECT(exported_events(history, whole_set), "after at most 15.0s without a leader");
}

#define POD_STATE(uid)                                                                                       \
    "\"uid\":\"" uid "\",\"node\":\"<b>\",\"containers\":[{\"name\":\"db\",\"image\":\"=db:<i>\"}]"

static void a_missing_object_is_an_incident_and_other_warnings_are_details(void **state)
{
    struct history *history = *state;
    notice(history, "workload", "NeoSet", "\"uid\":\"w\",\"replicas\":1");
    note(history, 0, "member", "db-0", POD_STATE("a") ",\"ready\":true");
    pass(history, 30 * 86400);
    int64_t down_us = now(history);
    outage(history, 0, "db-0", 0, "Deleted", 0);
    note(history, 0, "member", "db-0", POD_STATE("b"));
    pass(history, 30);
    note(history, 0, "warnings", "db-0",
         "\"uid\":\"b\",\"warnings\":[{\"reason\":\"DNSConfigForming\",\"count\":1},"
         "{\"reason\":\"FailedMount\",\"count\":6,\"missing\":\"ConfigMap/conf\"}]");
    pass(history, 60);
    note(history, 0, "member", "db-0", POD_STATE("b") ",\"ready\":true");
    up(history, 0, "db-0", down_us, 90);
    EXPECT(markdown(history, whole_set), "## db was down for 1m30s", "**First:** db-0: deleted. ",
           "1m30s being set up (db-0): needed ConfigMap/conf, which was missing.",
           "| Pod db-0 had the Warning Event DNSConfigForming");
    EXPECT(html(history), "&#60;i&#62; on &#60;b&#62;", "!<i>");
    /* The state of that day was noted weeks before it. */
    const struct audit_filter day = {.since_us = down_us - 86400 * US_PER_S, .until_us = down_us};
    history->audit.look.format = SHEET_CSV;
    assert_int_equal(audit_export_members(&history->audit, &day, NULL), 0);
    EXPECT(history_take(history), "\"ready\",,\"<b>\",\"'=db:<i>\"", "!not-ready");
}

/* ' stands for ", and @N for the time N seconds ago. The caller frees it. */
static char *json_at(const struct history *history, const char *text)
{
    struct buf json = BUF_INIT(SIZE_MAX);
    for (char *end = NULL; *text; text = *text == '@' ? end : text + 1)
        if (*text == '@')
            buf_addf(&json, "%lld", now(history) - strtoll(text + 1, &end, 10) * US_PER_S);
        else
            buf_addf(&json, "%c", *text == '\'' ? '"' : *text);
    return buf_take(&json);
}

static void observe(struct history *history, const char *action, const char *members, int64_t seconds)
{
    CLEANUP_FREE char *json = json_at(history, members);
    note(history, 0, action, "db-0", json);
    pass(history, seconds);
}

#define RUNS(uid, image, status)                                                                             \
    "'uid':'" uid "','node':'n','revision':'" image "','containers':[{'name':'db','image':'" image           \
    "'" status "}]"
#define DISK(size) ",'volumes':[{'name':'data','uid':'c','volume':'pv','capacity':'" size "'}]"
#define DISK_FULL ",'exit':{'code':14,'phrase':'no space left on device','finished_us':@1}"
#define READY ",'ready':true"

static void serve_one_pod(struct history *history)
{
    notice(history, "workload", "NeoSet", "\"uid\":\"w\",\"replicas\":1,\"found\":true");
    observe(history, "member", RUNS("a", "db:1", "") READY ",'found':true", 100);
}

/* The outage's notes say 5 s, and the states 20 s. Both have the API server's times. */
static void expect_corrected_short_list(struct history *history, const char *kind, int64_t clock_ahead_s)
{
    serve_one_pod(history);
    int64_t down_us = now(history);
    pass(history, clock_ahead_s);
    int64_t operation = begin(history, kind, "helm", "db:2");
    CLEANUP_FREE char *is_down = xasprintf(RUNS("a", "db:1", "") ",'since_us':@%" PRId64, clock_ahead_s);
    CLEANUP_FREE char *is_up = xasprintf("%s" READY, is_down);
    observe(history, "member", is_down, 20);
    observe(history, "member", is_up, 0);
    up(history, operation, "db-0", down_us, 5);
    history_end(history, operation, "completed", NULL);
    open_for_reading(history, NULL);
    history->audit.look.format = SHEET_JSONL;
    for (int64_t limit = 0; limit <= 1; limit++) {
        assert_int_equal(audit_list(&history->audit, &(struct audit_filter){.limit = limit}, NULL), 0);
        EXPECT(history_take(history), "\"outage_s\":20.0");
    }
}

static void a_short_list_has_the_corrected_outage_despite_a_wrong_clock(void **state)
{
    expect_corrected_short_list(*state, "rollout", 10800);
}

static void a_short_list_has_the_corrected_outage_of_any_operation(void **state)
{
    expect_corrected_short_list(*state, "resize", 0);
}

/* The controller's clock is a day behind when the pod goes down, and right when it returns 20 s later. */
static void an_outage_that_a_wrong_clock_dates_before_its_workload_counts_once(void **state)
{
    struct history *history = *state;
    CLEANUP_FREE char *workload = json_at(history, "'uid':'w','replicas':1,'created_us':@0");
    notice(history, "workload", "NeoSet", workload);
    observe(history, "member", RUNS("a", "db:1", "") READY ",'ready_us':@0", 100);
    int64_t stamp_us = now(history);
    env_sim_jump_wall(history->fixture.env, -86400 * US_PER_S);
    int64_t down_us = down(history, 0, "db-0");
    observe(history, "member", RUNS("a", "db:1", "") ",'since_us':@-86300,'ready_us':@-86400", 20);
    env_sim_jump_wall(history->fixture.env, 86400 * US_PER_S);
    assert_true(now(history) - stamp_us < 21 * US_PER_S);
    up(history, 0, "db-0", down_us, 86420);
    observe(history, "member", RUNS("a", "db:1", "") READY ",'ready_us':@0", 10);
    EXPECT(markdown(history, whole_set), "## db was down for 20.0s", "| 20.0s | 20.0s | 1 |", "!1d0h");
}

/* The leader goes on for 300 s and this many entries more than its journal has. */
static void restore(struct history *history, int64_t lost_entries)
{
    int64_t seq = journal_append(history->fixture.journal,
                                 &(struct journal_entry){.kind = JOURNAL_NOTE, .action = "last"});
    pass(history, 300);
    CLEANUP_FREE char *detail =
        xasprintf("{\"last_renewal_us\":%" PRId64 ",\"last_head\":\"%s:%" PRId64 ":%064d\"}", now(history),
                  journal_id(history->fixture.journal), seq + lost_entries, 0);
    pass(history, 15);
    journal_fixture_crash(&history->fixture);
    journal_fixture_open(&history->fixture);
    journal_set_epoch(history->fixture.journal, 2);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_EPOCH, .reason = "leader", .detail = detail});
}

static void update_and_crash(struct history *history)
{
    pass(history, 60);
    observe(history, "member", RUNS("a", "db:3", "") ",'gated':true", 2);
    observe(history, "member", RUNS("a", "db:3", ",'restarts':1,'exit':{'code':0,'finished_us':@0}"), 20);
    observe(
        history, "member",
        RUNS("a", "db:3", ",'restarts':2,'waiting':'CrashLoopBackOff','exit':{'code':1,'finished_us':@0}"),
        60);
    observe(history, "member", RUNS("a", "db:3", ",'restarts':3") READY, 0);
}

/* A rollout, a takeover, and an update whose pod crashes. */
static void crash_after_takeover(struct history *history, int64_t lost_entries)
{
    serve_one_pod(history);
    history_end(history, begin(history, "rollout", "helm", "db:2"), "completed", NULL);
    restore(history, lost_entries);
    update_and_crash(history);
}

static void a_change_before_lost_entries_is_not_first(void **state)
{
    crash_after_takeover(*state, 40);
    EXPECT(markdown(*state, whole_set), "**First:** db-0", "!. Then db-0",
           "lacks what its leader wrote between", "No controller was leading for at most 15.0s");
}

static void a_crash_of_the_leader_loses_no_entries(void **state)
{
    crash_after_takeover(*state, 0);
    EXPECT(markdown(*state, whole_set), "**First:** helm deployed", "!lacks what");
}

/* A rollout, 300 s that retention removes from a second journal, and an update whose pod crashes. */
static void crash_after_pruned_time(struct history *first, bool second_leads)
{
    struct history second = {.fixture = first->fixture};
    CLEANUP_FREE char *path = xasprintf("%s/second.db", first->fixture.folder);
    second.fixture.path = path;
    second.fixture.options.path = path;
    second.fixture.journal = NULL;
    journal_fixture_open(&second.fixture);
    serve_one_pod(first);
    history_end(first, begin(first, "rollout", "helm", "db:2"), "completed", NULL);
    if (second_leads)
        lead(&second, 2);
    pass(first, 300);
    int64_t kept = journal_append(second.fixture.journal,
                                  &(struct journal_entry){.kind = JOURNAL_NOTE, .action = "kept"});
    update_and_crash(second_leads ? &second : first);
    journal_fixture_stop(&second.fixture);
    CLEANUP_FREE char *prune = xasprintf("UPDATE meta SET pruned_seq = %" PRId64, kept - 1);
    journal_fixture_sql(path, prune);
    journal_fixture_sql(path, "DELETE FROM entry WHERE seq <= (SELECT pruned_seq FROM meta)");
    open_for_reading(first, path);
}

static void a_change_before_a_leaders_pruned_time_is_not_first(void **state)
{
    crash_after_pruned_time(*state, true);
    EXPECT(markdown(*state, whole_set), "**First:**", "!**First:** helm deployed", "Retention removed");
}

static void a_standbys_pruned_time_hides_nothing(void **state)
{
    crash_after_pruned_time(*state, false);
    EXPECT(markdown(*state, whole_set), "**First:** helm deployed", "!Retention removed");
}

static void a_problem_over_lost_entries_denies_no_outage(void **state)
{
    serve_one_pod(*state);
    notice(*state, "stalled", "NeoSet", "\"reason\":\"Blocked\",\"message\":\"It waits.\"");
    restore(*state, 40);
    notice(*state, "stalled", "NeoSet", "\"reason\":\"Blocked\",\"message\":\"It waits.\"");
    pass(*state, 20);
    EXPECT(markdown(*state, whole_set), "no pod outage recorded, but the record has a gap");
}

static void a_healthy_set_was_ready_throughout(void **state)
{
    serve_one_pod(*state);
    notice(*state, "baseline", "NeoSet", "\"uid\":\"w\"");
    EXPECT(markdown(*state, (struct audit_filter){.namespace = "prod"}), "## db was Ready throughout",
           "|1111111111", "!outages unknown", "!## Errors");
    EXPECT(markdown(*state, (struct audit_filter){.namespace = "prod", .since_us = 1}),
           "## db had no outage while recorded");
}

static void the_probe_that_killed_a_container_is_named(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", ",'restarts':1,'exit':{'code':137,'finished_us':@0}"), 5);
    observe(*state, "warnings",
            "'uid':'a','warnings':[{'reason':'Unhealthy','probe':'readiness','first_us':@60},{'reason':'"
            "BackOff'}],"
            "'normal':[{'reason':'Killing','container':'db','probe':'liveness','count':1,'first_us':@35,'"
            "last_us':@35}]",
            5);
    observe(*state, "member", RUNS("a", "db:1", ",'restarts':1") READY, 5);
    EXPECT(markdown(*state, whole_set), "(db-0): had container db killed for failing its liveness probe",
           "!: failed its readiness", "!BackOff");
}

#define EVICTED ",'reason':'EvictionByEvictionAPI','deleted_us':1"

static void a_slow_return_has_its_causes_and_its_phases(void **state)
{
    serve_one_pod(*state);
    observe(*state, "warnings", "'uid':'a','normal':[{'reason':'Evicted','by':'descheduler'}]", 0);
    observe(*state, "member", RUNS("a", "db:1", "") EVICTED, 40);
    observe(*state, "member", RUNS("a", "db:1", "") EVICTED ",'forced':true", 0);
    observe(*state, "member", "'uid':'b','revision':'db:1','reason':'Unschedulable'", 30);
    observe(*state, "member", RUNS("b", "db:1", ",'waiting':'ContainerCreating'") ",'ready_us':@0", 20);
    observe(*state, "warnings",
            "'uid':'b','warnings':[{'reason':'FailedScheduling','first_us':@50,'last_us':@25,'causes':["
            "{'phrase':'Too many pods','nodes':3,'first_us':@50,'last_us':@50},"
            "{'phrase':'Insufficient cpu','nodes':2,'first_us':@25,'last_us':@25},"
            "{'phrase':'node(s) had untolerated taint','nodes':1,'first_us':@25,'last_us':@25}]},"
            "{'reason':'FailedAttachVolume','first_us':@19,'last_us':@19,'causes':[{'phrase':'Multi-Attach "
            "error','last_us':@19}]}]",
            0);
    observe(*state, "member", RUNS("b", "db:1", "") ",'ready_us':@20", 10);
    observe(*state, "member", RUNS("b", "db:1", "") READY, 5);
    EXPECT(markdown(*state, whole_set), "**First:** db-0: evicted from n by descheduler. It had run db:1.",
           "40.0s terminating: deleted by force<br>30.0s unscheduled: ",
           "could not be scheduled: 3 Too many pods; later: 2 Insufficient cpu, 1 node(s) had untolerated",
           "could not attach a volume: Multi-Attach error", "db-0 had its volumes mounted",
           "<br>20.0s being set up: could not attach", "<br>10.0s running but not Ready |");
}

#define COMPLETED ",'exit':{'code':0,'reason':'Completed','finished_us':@0}"

static void a_cause_that_came_later_is_not_dated_back(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", "'uid':'b','revision':'db:1','reason':'Unschedulable'", 400);
    observe(*state, "warnings",
            "'uid':'b','warnings':[{'reason':'FailedScheduling','first_us':@400,'last_us':@5,'causes':["
            "{'phrase':'Insufficient cpu','nodes':2,'first_us':@400,'last_us':@5},"
            "{'phrase':'Too many pods','nodes':1,'first_us':@60,'last_us':@5}]}]",
            5);
    EXPECT(markdown(*state, whole_set), "scheduled: Insufficient cpu; later also: 1 Too many pods");
}

static void an_eviction_is_told_before_the_exit_and_the_new_pod(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", COMPLETED) ",'ended':true", 1);
    observe(*state, "member",
            RUNS("a", "db:1",
                 ",'exit':{'code':0,'reason':'Completed','finished_us':@1}") ",'ended':true,'deleted_us':@0",
            1);
    observe(*state, "member", RUNS("b", "db:1", "") ",'created_us':@1", 1);
    observe(*state, "warnings",
            "'uid':'a','warnings':[{'reason':'Evicted','by':'kubelet','first_us':@6,'last_us':@6,"
            "'causes':[{'phrase':'emptyDir usage exceeds its limit'}]}]",
            0);
    observe(*state, "member", RUNS("b", "db:1", "") READY, 5);
    EXPECT(markdown(*state, whole_set), "| evicted by the kubelet: emptyDir usage exceeds its limit |",
           "exited with code 0 | 07:01:43 Ready: a new pod", "db-0 was deleted after it had ended");
}

static void only_a_known_evictor_is_named(void **state)
{
    serve_one_pod(*state);
    observe(*state, "warnings",
            "'uid':'a','warnings':[{'reason':'Evicted','first_us':@0,'last_us':@0}],'normal':["
            "{'reason':'Evicted','by':'Karpenter','first_us':@90,'last_us':@90},"
            "{'reason':'Evicted','by':'descheduler','first_us':@9,'last_us':@9},"
            "{'reason':'Evicted','by':'taint manager','first_us':@1,'last_us':@1}]",
            0);
    observe(*state, "member", RUNS("a", "db:1", "") EVICTED, 40);
    EXPECT(markdown(*state, whole_set), "was evicted from n by descheduler", "!by the kubelet");
}

static void an_earlier_kill_does_not_hide_a_failing_probe(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", ""), 30);
    observe(
        *state, "warnings",
        "'uid':'a','warnings':[{'reason':'Unhealthy','probe':'readiness','first_us':@30,'last_us':@0}],"
        "'normal':[{'reason':'Killing','container':'db','probe':'liveness','first_us':@120,'last_us':@120}]",
        0);
    observe(*state, "member", RUNS("a", "db:1", "") READY, 5);
    EXPECT(markdown(*state, whole_set), "running but not Ready: failed its readiness probe");
}

static void a_back_off_is_not_told_as_a_creation(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", "") READY ",'deleted_us':@0", 6);
    observe(*state, "member", RUNS("b", "db:1", ",'waiting':'ImagePullBackOff'") ",'created_us':@2", 30);
    observe(*state, "member", RUNS("b", "db:1", ",'waiting':'CreateContainerConfigError'"), 20);
    observe(*state, "member", RUNS("b", "db:1", COMPLETED ",'waiting':'CrashLoopBackOff'"), 40);
    observe(*state, "member", RUNS("b", "db:1", ",'restarts':1") READY, 5);
    EXPECT(markdown(*state, whole_set),
           "| 51.0s being set up: could not pull db:1; container db had CreateContainerConfigError<br>",
           "<br>40.0s waiting for a restart");
}

static void an_oom_kill_that_shows_only_at_the_deletion_is_told(void **state)
{
    struct history *history = *state;
    serve_one_pod(history);
    observe(history, "member", RUNS("a", "db:1", ""), 5);
    observe(history, "member", RUNS("a", "db:1", "") READY, 60);
    struct audit_filter earlier = whole_set;
    earlier.until_us = now(history) - US_PER_S;
    observe(
        history, "member",
        RUNS("a", "db:1",
             ",'exit':{'code':0,'reason':'OOMKilled','started_us':@150,'finished_us':@0}") ",'deleted_us':@0",
        2);
    observe(history, "member", RUNS("b", "db:2", "") READY, 5);
    EXPECT(markdown(history, whole_set), "its container db reported OOMKilled",
           "After this incident, db had no Ready pod for 2.0s from 07:02:45");
    EXPECT(markdown(history, earlier), "!OOMKilled", "!After this", "!07:02:47");
}

static void an_exit_that_is_reported_late_belongs_to_its_incident(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", ",'exit':{'code':1,'finished_us':@5}"), 20);
    observe(*state, "member", RUNS("a", "db:1", ",'restarts':1,'exit':{'code':1,'finished_us':@0}"), 20);
    EXPECT(markdown(*state, whole_set), "(db-0): container db exited with code 1, 2 times.",
           "!| | Pod db-0 exited");
}

static void a_pod_is_deleted_and_placed_before_it_is_ready(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", "") ",'reason':'NodeLost'", 60);
    observe(*state, "member", RUNS("a", "db:1", "") ",'reason':'NodeLost','deleted_us':@0,'forced':true", 3);
    observe(*state, "member", RUNS("b", "db:1", "") READY ",'created_us':@2,'ready_us':@0", 5);
    EXPECT(markdown(*state, whole_set), "| deleted while down | 3.0s | 2.0s terminating: deleted by force",
           "db-0 was placed on n", "| 07:02:41 |");
}

static void a_recording_that_began_in_the_installation_leaves_the_totals_exact(void **state)
{
    pass(*state, 20);
    CLEANUP_FREE char *workload = json_at(*state, "'uid':'w','replicas':1,'found':true,'created_us':@8");
    notice(*state, "workload", "NeoSet", workload);
    observe(*state, "member", RUNS("a", "db:1", "") ",'found':true,'created_us':@8,'ready_us':@8", 2);
    observe(*state, "member", RUNS("a", "db:1", "") READY, 100);
    observe(*state, "member", RUNS("a", "db:1", ",'exit':{'code':0,'reason':'OOMKilled','finished_us':@0}"),
            5);
    observe(*state, "member", RUNS("a", "db:1", ",'restarts':1") READY, 60);
    EXPECT(markdown(*state, whole_set), "| 5.0s | 5.0s |", "exited with code 0 (OOMKilled)");
}

static void a_missing_log_is_not_blamed_on_the_flag(void **state)
{
    serve_one_pod(*state);
    EXPECT(report(*state, (struct postmortem_request){.filter = whole_set, .quotes_logs = true}),
           "No log of this time was found. --keep-logs saves one only if a container");
}

static void a_log_is_quoted_only_on_request_and_as_text(void **state)
{
    static const char lines[] = "password hunter2\n```\n</pre><script>\x1b[2J\n";
    struct history *history = *state;
    serve_one_pod(history);
    const struct kept_log log = {"prod", "NeoSet", "db-0", "db", true, now(history)};
    assert_int_equal(kept_log_write(history->fixture.path, &log, lines, strlen(lines), NULL), 0);
    CLEANUP_FREE char *file = kept_log_file(&log), *detail = xasprintf("'file':'%s'", file);
    observe(history, "member", RUNS("a", "db:1", ",'exit':{'code':1,'finished_us':@0}"), 1);
    observe(history, KEPT_LOG_NOTE, detail, 5);
    EXPECT(markdown(history, whole_set), "The last lines of 1 log were kept", "!hunter2");
    struct postmortem_request request = {.filter = whole_set, .quotes_logs = true};
    EXPECT(report(history, request), "can contain passwords", "<pre>password hunter2\n", "!<script", "!\x1b");
    request.is_markdown = true;
    EXPECT(report(history, request), "\n\n    password hunter2\n    ```\n    </pre>");
    kept_logs_prune(history->fixture.path, INT64_MAX);
    EXPECT(report(history, request), "1 log could not be read", "## db in prod was down for");
}

static void keep_log(struct history *history, bool has_exited, const char *lines)
{
    const struct kept_log log = {"prod", "NeoSet", "db-0", "db", has_exited, now(history)};
    assert_int_equal(kept_log_write(history->fixture.path, &log, lines, strlen(lines), NULL), 0);
    CLEANUP_FREE char *file = kept_log_file(&log), *detail = xasprintf("'file':'%s'", file);
    observe(history, KEPT_LOG_NOTE, detail, 20);
}

static void the_log_of_an_exit_is_quoted_first(void **state)
{
    struct history *history = *state;
    serve_one_pod(history);
    observe(history, "member", RUNS("a", "db:1", ""), 30);
    keep_log(history, false, "starting\n");
    keep_log(history, true, "one\ntwo\nthree\npanic\n\n");
    keep_log(history, true, " \n");
    keep_log(history, false, "between\n");
    keep_log(history, false, "starting\n");
    struct postmortem_request request = {.filter = whole_set, .quotes_logs = true};
    EXPECT(report(history, request), "share this.</p>\n<pre>two\nthree\npanic\n</pre>",
           "</aside>\n<details><summary>db-0 in prod, container db, which exited", "1 log had no text",
           "This leaves out 1 log. See ", "!<pre>between");
    EXPECT(html(history), "!panic");
    kept_logs_prune(history->fixture.path, INT64_MAX);
}

static void the_table_has_the_driver_the_deleter_and_a_new_ip(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", ""), 20);
    observe(*state, "member", RUNS("a", "db:1", "") READY ",'ip_changes':1", 20);
    observe(*state, "member", RUNS("b", "db:1", ""), 40);
    observe(*state, "deletion", "'uid':'a','deleted_us':@40,'by':'StatefulSet controller'", 0);
    observe(*state, "warnings",
            "'uid':'b','warnings':[{'reason':'FailedMount','driver':'example.com','first_us':@30}]", 0);
    /* Only the kubelet's first report tells these two states apart. */
    observe(*state, "member", RUNS("b", "db:1", "") ",'ready_us':@0", 15);
    observe(*state, "member", RUNS("b", "db:1", "") READY, 5);
    EXPECT(markdown(*state, whole_set), "Ready: the same pod, with another IP",
           "| deleted by the StatefulSet controller | 55.0s |",
           "40.0s being set up: could not mount a volume with the driver example.com<br>15.0s running but "
           "not Ready |");
    const struct postmortem_request terminal = {
        .filter = whole_set, .is_markdown = true, .is_terminal = true};
    EXPECT(report(*state, terminal),
           "\n  07:01:40   db-0: stopped being Ready; down for 20.0s\n             20.0s running", "!<br>");
}

static void two_mounts_that_fail_in_the_same_second_are_both_told(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("b", "db:1", ",'waiting':'ContainerCreating'"), 40);
    observe(*state, "warnings",
            "'uid':'b','warnings':[{'reason':'FailedMount','driver':'example.com','count':2,'first_us':@30},"
            "{'reason':'FailedMount','phrase':'failed to sync configmap cache','count':1,'first_us':@30}]",
            0);
    observe(*state, "member", RUNS("b", "db:1", "") READY, 5);
    EXPECT(markdown(*state, whole_set), "could not mount a volume with the driver example.com",
           "could not mount a volume: failed to sync configmap cache");
}

static void a_pod_that_the_kubelet_refuses_is_not_called_evicted(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("b", "db:1", ""), 12);
    observe(*state, "warnings",
            "'uid':'b','warnings':[{'reason':'Evicted','by':'kubelet','first_us':@12,'last_us':@12,"
            "'causes':[{'phrase':'DiskPressure'}]}]",
            0);
    observe(*state, "member", RUNS("c", "db:1", ",'waiting':'ContainerCreating'"), 30);
    observe(*state, "warnings",
            "'uid':'c','warnings':[{'reason':'Evicted','by':'kubelet','first_us':@1,'last_us':@1,"
            "'causes':[{'phrase':'low on resource: memory'}]}]",
            0);
    observe(*state, "member", RUNS("d", "db:1", "") READY, 5);
    EXPECT(markdown(*state, whole_set), "being set up: was refused by the kubelet: DiskPressure",
           "being set up: was evicted by the kubelet: low on resource: memory",
           "!evicted by the kubelet: DiskPressure");
}

static const struct audit_filter whole_statefulset = {.object = "StatefulSet", .name = "db"};

/* A recorder's note about a pod of that StatefulSet. */
static void record(struct history *history, const char *action, const char *pod, const char *members)
{
    CLEANUP_FREE char *json = json_at(history, members);
    CLEANUP_FREE char *detail = xasprintf("{\"owner\":\"StatefulSet/db\",%s}", json);
    journal_append(history->fixture.journal, &(struct journal_entry){.kind = JOURNAL_NOTE,
                                                                     .action = action,
                                                                     .object = "Pod",
                                                                     .namespace = "prod",
                                                                     .name = pod,
                                                                     .detail = detail});
}

/* It is an hour old, and its pods have been Ready for 100 s. */
static void find_statefulset(struct history *history, int replicas)
{
    CLEANUP_FREE char *own = json_at(history, "'uid':'w','found':true,'created_us':@3600,'since_us':@3600");
    CLEANUP_FREE char *members = xasprintf("%s,\"replicas\":%d", own, replicas);
    notice(history, "workload", "StatefulSet", members);
    for (int i = 0; i < replicas; i++) {
        CLEANUP_FREE char *pod = xasprintf("db-%d", i);
        CLEANUP_FREE char *found = xasprintf(
            RUNS("%s", "db:1", "") READY ",'found':true,'created_us':@400,'ready_us':@100,'since_us':@100",
            pod);
        record(history, "member", pod, found);
    }
}

/* As a recorder's first start does. Its Events go back 1000 s. */
static void reconstruct(struct history *history, int replicas)
{
    find_statefulset(history, replicas);
    CLEANUP_FREE char *events = json_at(history, "'events_us':@1000");
    notice(history, "past", "StatefulSet", events);
}

/* Only the time before the recording. */
static char *evidence(struct history *history)
{
    struct audit_filter before = whole_statefulset;
    before.namespace = "prod";
    before.until_us = now(history) - US_PER_S;
    return markdown(history, before);
}

static void a_reconstruction_concludes_nothing(void **state)
{
    reconstruct(*state, 2);
    record(*state, "past", "db-0", "'down_us':@900,'up_us':@300,'reason':'CrashLoopBackOff'");
    record(*state, "window", "db-1", "'down_us':@900,'up_us':@300,'reason':'CrashLoopBackOff'");
    record(*state, "warnings", "db-1",
           "'uid':'a','warnings':[{'reason':'Unhealthy','probe':'readiness','container':'db','count':16,"
           "'first_us':@900,'last_us':@500}]");
    EXPECT(evidence(*state),
           "## Evidence of db from 06:43:20 to 06:59:59: 2 of 2 pods were Ready when the recording began",
           "| 06:45:00 | db-1 | failed its readiness probe (container db) | 16 times, last at 06:51:40 |",
           "06:51:40 |\n| 06:53:20 | db-0, db-1 | was created: a new pod, with db:1 |  |\n| 06:58:20",
           "| 06:58:20 | db-0, db-1 | last change of Ready: to True |  |\n", "!down for", "!degraded",
           "!**First", "!**Longest", "!Ready replicas", "!## Downtime", "!## Chronology");
    EXPECT(markdown(*state, whole_statefulset), "(recorded since 07:00:00)",
           "## The time that nobody recorded", "16 times", "!down for", "!degraded", "!CrashLoopBackOff");
}

static void the_exports_have_proven_times_and_no_stored_window(void **state)
{
    struct history *history = *state;
    reconstruct(history, 1);
    record(history, "past", "db-0", "'down_us':@900,'up_us':@800,'reason':'CrashLoopBackOff'");
    record(history, "window", "db-0", "'down_us':@900,'up_us':@300,'reason':'OOMKilled'");
    EXPECT(markdown(history, whole_statefulset), "!CrashLoopBackOff");
    EXPECT(exported_events(history, whole_statefulset), "CrashLoopBackOff", "at least 1m40s", "!OOMKilled");
}

static void a_new_recorder_does_not_show_the_failed_probes_of_a_start(void **state)
{
    reconstruct(*state, 1);
    record(*state, "warnings", "db-0",
           "'uid':'db-0','warnings':[{'reason':'Unhealthy','count':3,'first_us':@390,'last_us':@360}]");
    EXPECT(markdown(*state, whole_statefulset), "!## The time that nobody recorded");
}

static void a_new_recorder_shows_a_failure_without_a_duration(void **state)
{
    reconstruct(*state, 1);
    record(*state, "warnings", "db-0",
           "'uid':'a','warnings':[{'reason':'BackOff','container':'db','count':3,'first_us':@900,'last_us':@"
           "500}]");
    EXPECT(markdown(*state, whole_statefulset), "## The time that nobody recorded", "3 times");
}

static void the_headline_of_a_reconstruction_names_the_pods_that_are_not_ready(void **state)
{
    record(*state, "member", "db-1", RUNS("x", "db:1", "") ",'found':true,'since_us':@200");
    reconstruct(*state, 3);
    EXPECT(evidence(*state), "2 of 3 pods were Ready when the recording began at 07:00:00, but not db-1");
}

static void a_terminating_pod_can_still_be_ready(void **state)
{
    record(*state, "member", "db-1",
           RUNS("x", "db:1", "") READY ",'deleted_us':@200,'found':true,'since_us':@200");
    reconstruct(*state, 2);
    EXPECT(evidence(*state), "2 of 2 pods were Ready when the recording began at 07:00:00 (1 terminating)");
}

static void an_event_of_a_replaced_pod_is_not_its_successors(void **state)
{
    reconstruct(*state, 1);
    record(*state, "warnings", "db-0",
           "'uid':'old','warnings':[{'reason':'FailedMount','count':1,'first_us':@400,'last_us':@400}]");
    EXPECT(evidence(*state), "could not mount a volume (the previous pod) |");
}

static void a_range_before_the_oldest_event_begins_with_its_first_row(void **state)
{
    find_statefulset(*state, 1);
    CLEANUP_FREE char *events = json_at(*state, "'events_us':@0");
    notice(*state, "past", "StatefulSet", events);
    EXPECT(evidence(*state), "## Evidence of db from 06:53:20 to 06:59:59");
}

static void a_healthy_past_is_shown_only_on_request(void **state)
{
    reconstruct(*state, 1);
    struct audit_filter earlier = whole_statefulset;
    earlier.namespace = "prod";
    earlier.since_us = now(*state) - 500 * US_PER_S;
    pass(*state, 10);
    EXPECT(markdown(*state, whole_statefulset), "!nobody recorded", "!recorded since");
    EXPECT(markdown(*state, earlier), "(recorded since 07:00:00)", "| db-0 | was created");
}

static void a_reconstruction_lists_the_births_and_ends_of_pods(void **state)
{
    reconstruct(*state, 1);
    record(*state, "events", "db-0",
           "'events':[{'reason':'Scheduled','uid':'b','node':'n','image':'db:2','count':1,'first_us':@800},"
           "{'reason':'Killing','uid':'a','count':2,'first_us':@900,'last_us':@899},"
           "{'reason':'TaintManagerEviction','count':1,'first_us':@901},"
           "{'reason':'SuccessfulDelete','count':2,'first_us':@700,'last_us':@600},"
           "{'reason':'FailedCreate','phrase':'is being deleted','count':9,'first_us':@890,'last_us':@810}]");
    record(*state, "deletion", "db-0", "'uid':'a','deleted_us':@900");
    record(*state, "deletion", "db-0", "'uid':'b','deleted_us':@420");
    EXPECT(
        evidence(*state),
        "| 06:44:59 | db-0 | was marked for deletion, for a taint of its node |  |\n"
        "| 06:45:00 | db-0 | its kubelet began to stop it; that pod has since been deleted |  |\n"
        "| 06:45:10 | db-0 | could not be created: its PVC is being deleted | 9 times, last at 06:46:30 |\n"
        "| 06:46:40 | db-0 | was scheduled to n: a new pod, with db:2 |  |\n"
        "| 06:48:20 | db-0 | was deleted by the StatefulSet controller | 2 times, last at 06:50:00 |\n"
        "| 06:53:00 | db-0 | had been deleted by this time |  |\n");
}

static void a_long_reconstruction_folds_its_repeats(void **state)
{
    reconstruct(*state, 1);
    for (int ago_s = 900; ago_s > 500; ago_s -= 10) {
        CLEANUP_FREE char *deletion = xasprintf("'uid':'%d','deleted_us':@%d", ago_s, ago_s);
        record(*state, "deletion", "db-0", deletion);
    }
    EXPECT(evidence(*state),
           "| 06:45:00 | db-0 | had been deleted by this time | 40 times, last at 06:51:30 |", "!leaves out");
}

static void a_set_that_is_deleted_at_zero_stays_there_until_it_returns(void **state)
{
    serve_one_pod(*state);
    notice(*state, "workload", "NeoSet", "\"uid\":\"w\",\"replicas\":0");
    observe(*state, "member", "'found':false", 10);
    notice(*state, "workload", "NeoSet", "\"found\":false");
    pass(*state, 150);
    notice(*state, "workload", "NeoSet", "\"uid\":\"x\",\"replicas\":1");
    observe(*state, "member", RUNS("b", "db:1", "") READY, 20);
    observe(*state, "member", RUNS("b", "db:1", "") READY, 0);
    EXPECT(markdown(*state, whole_set), "## db in prod was at 0 replicas for 2m40s", "was stopped for 2m40s");
}

static void a_recreation_does_not_end_an_outage(void **state)
{
    struct history *history = *state;
    serve_one_pod(history);
    down(history, 0, "db-0");
    observe(history, "member", RUNS("a", "db:1", ""), 45);
    notice(history, "workload", "NeoSet", "\"found\":false");
    observe(history, "up", "'down_us':@45,'up_us':@0,'removed':true", 2);
    notice(history, "workload", "NeoSet", "\"uid\":\"x\",\"replicas\":1");
    pass(history, 3);
    observe(history, "member", RUNS("a", "db:1", "") READY, 0);
    EXPECT(markdown(history, whole_set), "had a Ready pod again, after it was down for 50.0s",
           "db-0 was Ready again after 50.0s", "!no longer desired", "!(removed)", "!after its deletion");
}

#define IMAGE_CHANGE(container) "{'path':'spec.template.spec." container ".image','from':'db:2','to':'db:1'}"
#define THREE_IMAGES                                                                                         \
    IMAGE_CHANGE("containers[db]")                                                                           \
    "," IMAGE_CHANGE("containers[sentinel]") "," IMAGE_CHANGE("initContainers[init]")

static void helm_edits(struct history *history, const char *kind, const char *changes)
{
    CLEANUP_FREE char *fields = json_at(history, changes);
    CLEANUP_FREE char *detail =
        xasprintf("{\"from\":\"db:2\",\"to\":\"db:1\",\"actor\":\"helm\",\"undo\":%s,\"changes\":[%s]}",
                  str_equal(kind, "edit") ? "false" : "true", fields);
    history_end(history, history_begin(history, kind, "db", detail), "completed", NULL);
    history_pass(history, 1000);
}

static void one_edit_is_one_row_and_names_its_image_once(void **state)
{
    serve_one_pod(*state);
    helm_edits(*state, "undo", THREE_IMAGES);
    helm_edits(*state, "edit", "{'path':'spec.minReadySeconds','from':'3','to':'2'}");
    helm_edits(*state, "rollout", THREE_IMAGES);
    pass(*state, 50);
    observe(*state, "member", RUNS("a", "db:1", ",'exit':{'code':1,'finished_us':@0}"), 20);
    EXPECT(markdown(*state, whole_set),
           "| --- |\n| 07:01:40 | ◆ | 50.0s before the incident: helm rolled back db:2 → db:1, and changed "
           "spec.minReadySeconds: 3 → 2 | | | |\n| 07:02:30 | db-0 |",
           "the image of 3 containers: db:2 → db:1", "!sentinel");
    EXPECT(html(*state), "!<tr class=\"change\">");
}

static void outages_outlast_edits_in_a_long_table(void **state)
{
    serve_one_pod(*state);
    for (int i = 0; i < 10; i++) {
        CLEANUP_FREE char *image = xasprintf("db:%d", i + 2);
        CLEANUP_FREE char *starting = xasprintf(RUNS("%s", "%s", ""), image, image, image);
        CLEANUP_FREE char *ready = xasprintf("%s" READY, starting);
        history_end(*state, begin(*state, "rollout", "helm", image), "completed", NULL);
        pass(*state, 2);
        observe(*state, "member", starting, 3);
        observe(*state, "member", ready, 20);
    }
    CLEANUP_FREE char *page = markdown(*state, whole_set);
    int outages = 0;
    for (const char *at = page; (at = strstr(at + 1, "| db-0 | deleted"));)
        outages++;
    assert_int_equal(outages, 10);
    assert_non_null(strstr(page, "This leaves out 5 rows"));
}

static void a_quoted_line_is_whole_up_to_the_limit_on_text(void **state)
{
    struct history *history = *state;
    serve_one_pod(history);
    observe(history, "member", RUNS("a", "db:1", ""), 30);
    CLEANUP_FREE char *lines =
        xasprintf("%01200d beyond\n{\"trace\":\"%0400d\",\"error\":\"disk full\"}\n", 0, 0);
    keep_log(history, true, lines);
    struct postmortem_request request = {.filter = whole_set, .quotes_logs = true, .is_markdown = true};
    EXPECT(report(history, request), "disk full\"}\n\n```text", "0 … (cut)\n", "!beyond");
    kept_logs_prune(history->fixture.path, INT64_MAX);
}

static void a_terminal_gets_the_first_screen_within_its_width(void **state)
{
    struct history *history = *state;
    serve_one_pod(history);
    observe(history, "member", RUNS("a", "db:1", ",'exit':{'code':1,'finished_us':@0}"), 20);
    observe(history, "member", RUNS("a", "db:1", ",'restarts':1") READY, 5);
    const struct postmortem_request request = {.filter = whole_set,
                                               .is_terminal = true,
                                               .command = "neoset-audit postmortem --for neoset/db -n prod"};
    for (size_t columns = 120; columns >= 40; columns -= 10) {
        history->audit.look.columns = columns;
        CLEANUP_FREE char *screen = report(history, request);
        for (char *rest = screen; rest;)
            assert_in_range(text_width(strsep(&rest, "\n")), 0, columns);
    }
    EXPECT(report(history, request), "postmortem \\\n             --for neoset/db");
    history->audit.look.columns = 100;
    EXPECT(report(history, request),
           "db in prod was down for 20.0s\n  subject    NeoSet/db\n  time       2026-",
           "\n  first      db-0: container db exited with code 1", "\n  gap        Nothing is known after",
           "\n  next       neoset-audit postmortem --for neoset/db -n prod > report.html\n", "!\n## ", "!**",
           "!```", "!\t", "!Chronology", "!| --- |");
}

static void a_wrapped_command_keeps_its_words_whole(void **state)
{
    struct history *history = *state;
    serve_one_pod(history);
    history->audit.look.columns = 50;
    const struct postmortem_request request = {
        .filter = whole_set,
        .is_terminal = true,
        .command =
            "neoset-audit postmortem --journal 'the operator'\\''s copies/of last week/controller-0.db' -A"};
    EXPECT(report(history, request), "--journal \\\n             'the operator'\\''s copies/of last "
                                     "week/controller-0.db' \\\n             -A >");
}

static void a_recorded_refusal_can_be_older_than_its_note(void **state)
{
    find_statefulset(*state, 1);
    record(*state, "trouble", "db-1", "'reason':'FailedCreate','message':'admission webhook'");
    EXPECT(markdown(*state, whole_statefulset), "FailedCreate, admission webhook, at this time or earlier |");
}

#define OTHER_DISK ",'volumes':[{'name':'data','uid':'d','volume':'other','capacity':'1Gi'}]"

static void a_volume_that_is_noted_just_after_its_pod_ends_the_row(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", "") READY DISK("1Gi"), 100);
    observe(*state, "member", RUNS("b", "db:1", "") DISK("1Gi"), 40);
    observe(*state, "member", RUNS("b", "db:1", "") READY DISK("1Gi"), 2);
    observe(*state, "member", RUNS("b", "db:1", "") READY OTHER_DISK, 20);
    EXPECT(markdown(*state, whole_set), "Ready: a new pod, on another volume |");
}

static void a_volume_that_is_noted_much_later_does_not_end_the_row(void **state)
{
    serve_one_pod(*state);
    observe(*state, "member", RUNS("a", "db:1", "") READY DISK("1Gi"), 100);
    observe(*state, "member", RUNS("b", "db:1", "") DISK("1Gi"), 40);
    observe(*state, "member", RUNS("b", "db:1", "") READY DISK("1Gi"), 20);
    observe(*state, "member", RUNS("b", "db:1", "") READY OTHER_DISK, 20);
    EXPECT(markdown(*state, whole_set), "Ready: a new pod |", "!Ready: a new pod, on another volume");
}

static void a_report_on_a_pod_counts_its_wait_for_a_lower_one(void **state)
{
    find_statefulset(*state, 2);
    pass(*state, 100);
    record(*state, "member", "db-0", RUNS("db-0", "db:1", ""));
    record(*state, "member", "db-1", "'since_us':@0");
    record(*state, "down", "db-1", "'down_us':@0");
    pass(*state, 300);
    record(*state, "member", "db-0", RUNS("db-0", "db:1", "") READY);
    record(*state, "member", "db-1", RUNS("b", "db:1", "") ",'ready_us':@0");
    pass(*state, 20);
    record(*state, "member", "db-1", RUNS("b", "db:1", "") READY);
    record(*state, "up", "db-1", "'down_us':@320,'up_us':@0");
    pass(*state, 20);
    EXPECT(markdown(*state, whole_statefulset), "**Longest:** 5m20s of 5m20s running but not Ready");
    EXPECT(markdown(*state, (struct audit_filter){.object = "Pod", .name = "db-1"}),
           "**Longest:** 5m00s of 5m20s without a pod (db-1): mostly while db-0 was not Ready");
}

static void a_report_on_a_pod_counts_its_outage_beyond_the_end_of_the_row(void **state)
{
    find_statefulset(*state, 1);
    pass(*state, 100);
    record(*state, "member", "db-0", RUNS("db-0", "db:1", ""));
    record(*state, "down", "db-0", "'down_us':@0");
    pass(*state, 60);
    record(*state, "up", "db-0", "'down_us':@60,'up_us':@0,'removed':true");
    pass(*state, 240);
    record(*state, "member", "db-0", RUNS("db-0", "db:1", "") READY);
    pass(*state, 20);
    EXPECT(markdown(*state, (struct audit_filter){.object = "Pod", .name = "db-0"}),
           "## db-0 was not Ready for 5m00s", "**Longest:** 5m00s of 5m00s");
}

static void a_long_table_keeps_its_ends_and_its_longest_row(void **state)
{
    for (int i = 0; i < 30; i++) {
        CLEANUP_FREE char *reason = xasprintf("Error%d", i);
        outage(*state, 0, "db-0", 2, reason, i == 20 ? 50 : 5);
        pass(*state, 5);
    }
    EXPECT(markdown(*state, whole_set), "| went down: Error0 |", "| went down: Error20 |",
           "| went down: Error29 |", "!| went down: Error21 |", "This leaves out 15 rows");
}

static void a_full_disk_ends_after_its_expansion(void **state)
{
    struct history *history = *state;
    notice(history, "workload", "NeoSet", "\"uid\":\"w\",\"replicas\":1");
    observe(history, "member", RUNS("a", "db:1", "") DISK("1Gi") READY, 5);
    int64_t rollout = begin(history, "rollout", "helm", "db:2");
    observe(history, "member", RUNS("a", "db:2", ",'restarts':1") DISK("1Gi"), 5);
    history_end(history, rollout, "completed", NULL);
    observe(history, "member", RUNS("a", "db:2", ",'restarts':1") DISK("1Gi") READY, 50);
    int64_t down_us = now(history);
    observe(history, "down", "'down_us':@0,'ready':0,'replicas':1,'reason':'Error','exit_code':14", 0);
    observe(history, "member", RUNS("a", "db:2", ",'restarts':1" DISK_FULL) DISK("1Gi"), 5);
    notice(history, "stalled", "NeoSet", BLOCKER("Blocked"));
    pass(history, 25);
    notice(history, "problem-end", "NeoSet", "\"reason\":\"Stalled\"");
    observe(history, "member", RUNS("a", "db:2", ",'restarts':2" DISK_FULL) DISK("1Gi") ",'deleted_us':@0",
            5);
    observe(history, "member", RUNS("b", "db:2", "") DISK("1Gi") ",'created_us':@4,'ready_us':@4", 25);
    notice(history, "stalled", "NeoSet", BLOCKER("Blocked"));
    observe(history, "member", RUNS("b", "db:2", "") DISK("5Gi"), 15);
    up(history, 0, "db-0", down_us, 75);
    observe(history, "member", RUNS("b", "db:2", "") DISK("5Gi") READY, 30);
    notice(history, "problem-end", "NeoSet", "\"reason\":\"Stalled\"");
    pass(history, 600);
    EXPECT(markdown(history, whole_set), "07:01:00 to 07:02:15 UTC", "same volumes, 1 expanded",
           "**First:** db-0: container db exited with code 14",
           "exited with code 14, reporting no space left on device, 2 times",
           "55.0s before the incident: helm deployed",
           "| 07:02:00 | | PVC data-db-0 was expanded from 1Gi to 5Gi",
           "| 07:01:30 | db-0 | deleted while down", "| 07:01:31 new pod",
           "(5Gi), after an expansion at 07:02:00", "(Blocked) was cleared after 45.0s |",
           "!| 07:01:30 | | The condition", "2 → recreated", "07:02:45 UTC. 1 ");
}

#define NO_IMAGE ",'waiting':'ErrImagePull'"
#define SIDECAR "},{'name':'metrics','image':'exporter:1'" NO_IMAGE

static void a_deleted_pod_is_not_given_the_trouble_of_the_new_one(void **state)
{
    struct history *history = *state;
    notice(history, "workload", "NeoSet", "\"uid\":\"w\",\"replicas\":1");
    observe(history, "member", RUNS("a", "db:1", "") READY, 10);
    int64_t repair = history_begin(history, "repair", "db", "{\"replicas\":3}"), down_us = now(history);
    outage(history, repair, "db-0", 0, "ErrImagePull", 0);
    observe(history, "member", RUNS("b", "db:1", NO_IMAGE SIDECAR), 1);
    observe(history, "trouble", "'reason':'ErrImagePull'", 9);
    observe(history, "trouble", "'reason':'ImagePullBackOff'", 10);
    history_end(history, repair, "completed", NULL);
    begin(history, "rollout", "helm", "db:2");
    observe(history, "member", RUNS("b", "db:2", SIDECAR), 20);
    up(history, repair, "db-0", down_us, 40);
    EXPECT(markdown(history, whole_set), "went down: it was replaced, and the new pod failed: ErrImagePull",
           "being set up: could not pull db:1; could not pull exporter:1 |",
           "updated in place while down | at least 20.0s | 20.0s being set up: could not pull exporter:1 |",
           "**First:** db-0: deleted. It had run db:1.\n",
           "The repair ended after 20.0s, while db-0 was still down", "| ended early");
}

static void a_rollout_is_named_by_the_image_that_it_changes(void **state)
{
    CLEANUP_FREE char *detail =
        json_at(*state, "{'from':'db:1','to':'db:2','release':{'revision':3},'changes':[{'path':'spec."
                        "template.spec.containers[metrics].image','to':'exporter:2'}]}");
    edit(*state, "rollout", detail);
    EXPECT(markdown(*state, whole_set), "The rollout of exporter:2 began");
}

static void edit_with(struct history *history, const char *kind, const char *text)
{
    CLEANUP_FREE char *detail = json_at(history, text);
    history_end(history, history_begin(history, kind, "db", detail), "completed", NULL);
}

#define IMAGE_FIELD(container, from, to)                                                                     \
    "{'path':'spec.template.spec.containers[" container "].image','from':'" from "','to':'" to "'}"
#define HOOK_FIELDS(hook)                                                                                    \
    "{'path':'spec.hooks." hook ".command'},{'path':'spec.hooks." hook ".fromContainer'}"

static void the_sheet_has_the_image_first_and_the_hooks_by_name(void **state)
{
    edit_with(*state, "edit",
              "{'actor':'helm','hooks_added':['beforeUpdate','afterUpdate'],'changes':[" HOOK_FIELDS(
                  "beforeUpdate") "," HOOK_FIELDS("afterUpdate") "]}");
    edit_with(*state, "rollout",
              "{'actor':'helm','from':'db:1','to':'db:2','changes':[" IMAGE_FIELD("db", "db:1", "db:2") "]}");
    pass(*state, 10);
    edit_with(*state, "edit",
              "{'actor':'helm','hooks_removed':['afterUpdate'],'changes':[" HOOK_FIELDS(
                  "beforeUpdate") "," HOOK_FIELDS("afterUpdate") "]}");
    EXPECT(sheet(*state, whole_set),
           "\"deployed image 1 -> 2, and added the hooks beforeUpdate and afterUpdate\"",
           "\"removed the hook afterUpdate, and changed the hook beforeUpdate\"", "!fromContainer");
    EXPECT(markdown(*state, whole_set), "spec.hooks.afterUpdate.fromContainer");
}

static void the_sheet_reduces_many_fields_to_their_topics(void **state)
{
    edit_with(
        *state, "rollout",
        "{'from':'db:1','to':'db:2','changes':[{'path':'spec.template.spec.containers[db].env[A]'},"
        "{'path':'spec.template.spec.containers[db].env[B]'},{'path':'spec.template.spec.volumes[a]'},"
        "{'path':'spec.template.metadata.labels.a'},{'path':'spec.template.spec.tolerations'}," IMAGE_FIELD(
            "db", "db:1", "db:2") "," IMAGE_FIELD("metrics", "exporter:5", "exporter:6") "]}");
    EXPECT(sheet(*state, whole_set),
           "\"deployed image 1 -> 2, and image 5 -> 6 of container metrics, and changed "
           "env, volumes, labels and more\"");
}

static void the_rest_of_a_long_cell_follows_the_seconds(void **state)
{
    edit_with(*state, "rollout",
              "{'actor':'helm','from':'db:1','to':'db:2','cause':'Upgrade for the advisory, which the vendor "
              "published last week and which concerns every earlier version','changes':[" IMAGE_FIELD(
                  "db", "db:1", "db:2") "]}");
    EXPECT(sheet(*state, whole_set),
           "\"deployed image 1 -> 2\",\"helm\",,,\"Change cause: Upgrade for the advisory",
           "every earlier version\",\"completed\"");
}

#define WITH_EXPORTER(revision, image)                                                                       \
    "'uid':'a','node':'n','revision':'" revision "','containers':[{'name':'db','image':'db:1'},"             \
    "{'name':'metrics','image':'" image "'}]"

static void the_update_of_a_second_container_names_it(void **state)
{
    notice(*state, "workload", "NeoSet", "\"uid\":\"w\",\"replicas\":1,\"found\":true");
    observe(*state, "member", WITH_EXPORTER("db-a", "exporter:5") READY ",'found':true", 100);
    edit_with(
        *state, "rollout",
        "{'from':'db-a','to':'db-b','changes':[" IMAGE_FIELD("metrics", "exporter:5", "exporter:6") "]}");
    observe(*state, "member", WITH_EXPORTER("db-b", "exporter:6"), 5);
    observe(*state, "member", WITH_EXPORTER("db-b", "exporter:6") READY, 100);
    EXPECT(sheet(*state, whole_set), "\"deployed image 5 -> 6 of container metrics\"",
           "\"container metrics updated in place\"", "the same pod, with exporter:6 in container metrics\"");
}

static void an_outage_with_two_failures_has_both_and_the_memory_limit(void **state)
{
    serve_one_pod(*state);
    observe(
        *state, "member",
        RUNS("a", "db:1", ",'exit':{'code':137,'reason':'OOMKilled','memory_limit':'1Gi','finished_us':@0}"),
        5);
    observe(*state, "member", RUNS("a", "db:1", ",'restarts':1,'exit':{'code':1,'finished_us':@0}"), 5);
    observe(*state, "member", RUNS("a", "db:1", ",'restarts':2") READY, 60);
    EXPECT(
        sheet(*state, whole_set),
        "\"several failures in one outage: container db exited with code 137 (OOMKilled, memory limit 1Gi)",
        "container db exited with code 1\"", "\"Incident: ");
}

static void a_long_cell_keeps_more_than_its_label(void **state)
{
#define EXITED(status)                                                                                       \
    "'uid':'a','node':'n','revision':'db:1','containers':[{'name':'postgresql-with-a-name-that-is-rather-"   \
    "long',"                                                                                                 \
    "'image':'db:1'," status "}]"
    serve_one_pod(*state);
    observe(*state, "member",
            EXITED("'exit':{'code':137,'reason':'OOMKilled','memory_limit':'512Mi','finished_us':@0}"), 5);
    observe(*state, "member", EXITED("'restarts':1,'exit':{'code':1,'finished_us':@0}"), 5);
    observe(*state, "member", EXITED("'restarts':2") READY, 60);
    EXPECT(sheet(*state, whole_set), "\"several failures in one outage: container postgresql");
}

/* The journal that had the first rollout of db:2 is lost. */
static void a_return_to_a_revision_that_never_served_is_deployed_again(void **state)
{
    serve_one_pod(*state);
    edit_with(*state, "rollout", "{'undo':true,'from':'db:1','to':'db:2','revision':'db:2','actor':'helm'}");
    observe(*state, "member", RUNS("a", "db:2", ",'exit':{'code':1,'finished_us':@0}"), 60);
    EXPECT(sheet(*state, whole_set), "deployed again", "!rolled back");
    EXPECT(markdown(*state, whole_set), "deployed again", "!rolled back");
}

static void an_undo_without_a_rollout_says_how_it_ended(void **state)
{
    edit_with(*state, "undo", "{'undo':true,'changes':[" IMAGE_FIELD("db", "db:2", "db:1") "]}");
    EXPECT(sheet(*state, whole_set), "\"rolled back image 2 -> 1\"",
           "\"the template was restored, and no rollout followed\"");
}

static void a_resize_says_how_many_pvcs_have_its_size(void **state)
{
    notice(*state, "workload", "NeoSet", "\"uid\":\"w\",\"replicas\":1,\"found\":true");
    observe(*state, "member", RUNS("a", "db:1", "") READY DISK("1Gi"), 100);
    edit_with(*state, "edit",
              "{'changes':[{'path':'spec.volumeClaimTemplates[data].spec.resources.requests.storage',"
              "'from':'1Gi','to':'2Gi'}]}");
    EXPECT(sheet(*state, whole_set), ",\"0 of 1 PVC has 2Gi\"");
}

/* A user's request through neosetctl or Bridge, which fails at its last write. */
static void fail_request(struct history *history, bool has_written)
{
    pass(history, 0);
    journal_fixture_stop(&history->fixture);
    history->fixture.options.identity = "reader@laptop";
    journal_fixture_open(&history->fixture);
    int64_t request =
        history_begin(history, "settings", "db", "{\"from\":\"1\",\"to\":\"2\",\"actor\":\"reader\"}");
    if (has_written)
        history_answer(history, JOURNAL_APPLIED, request,
                       history_intent(history, request, "patch", "db-1", "edit"), 1, 200, NULL);
    history_answer(history, JOURNAL_REJECTED, request,
                   history_intent(history, request, "patch", "db-0", "edit"), 1, 403, "forbidden");
    history_end(history, request, "failed", "you may not patch it");
}

static void a_refused_request_is_only_a_row_of_the_chronology(void **state)
{
    fail_request(*state, false);
    EXPECT(sheet(*state, whole_set), "No incident", "!Incident:", "!refused", "!may not");
    EXPECT(
        markdown(*state, whole_set), "!had a problem", "!ended in failure", "!had trouble",
        "0 with recorded trouble",
        "The API server refused a request for NeoSet db (1 → 2), so nothing changed. you may not patch it");
}

static void a_request_that_failed_halfway_is_an_incident(void **state)
{
    fail_request(*state, true);
    EXPECT(sheet(*state, whole_set), "Incident:", "may not");
    EXPECT(markdown(*state, whole_set), "had a problem", "ended in failure", "!nothing changed");
}

static void a_brief_full_outage_does_not_hide_a_long_partial_one(void **state)
{
    struct history *history = *state;
    int64_t repair = history_begin(history, "repair", "db", "{\"replicas\":3}"), down_us = now(history);
    outage(history, repair, "db-0", 1, "PreemptionByScheduler", 0);
    note(history, repair, "trouble", "db-0", "\"reason\":\"PreemptionByScheduler\"");
    pass(history, 1);
    outage(history, repair, "db-1", 0, "PreemptionByScheduler", 0);
    pass(history, 9);
    up(history, repair, "db-0", down_us, 10);
    observe(history, "warnings",
            "'warnings':[{'reason':'FailedScheduling','count':1,'phrase':'Insufficient cpu'}]", 100);
    begin(history, "rollout", "helm", "db:2");
    pass(history, 5);
    outage(history, repair, "db-0", 1, "PreemptionByScheduler", 6);
    up(history, repair, "db-1", down_us + US_PER_S, 120);
    EXPECT(markdown(history, whole_set), "was down for 9.0s, and was degraded for 2m01s",
           "| db-1 | went down: PreemptionByScheduler | 2m00s |", "could not be scheduled: Insufficient cpu",
           "| 07:01:55 | db-0 | went down", "none of its own", "!Who deleted it", "!| Pod db-0: Preemption");
}

static void a_recovery_without_an_edit_and_a_second_cause_are_told(void **state)
{
    outage(*state, 0, "db-1", 2, "Error", 60);
    pass(*state, 100);
    outage(*state, 0, "db-0", 2, "NodeLost", 60);
    EXPECT(markdown(*state, whole_set), "07:01:00 Ready |\n| 07:02:40 | db-0 | went down: NodeLost", "!| ◆ |",
           "!2 × ");
}

static void a_stall_that_outlasts_an_edit_has_one_row(void **state)
{
    static const char *const messages[] = {"db-1 is crash-looping: it waits 10s",
                                           "db-1 is crash-looping: it waits 40s", "db-2 is not ready"};
    for (size_t i = 0; i < ARRAY_SIZE(messages); i++) {
        CLEANUP_FREE char *members =
            xasprintf("\"reason\":\"Blocked\",\"message\":\"%s\",\"blocks\":true", messages[i]);
        notice(*state, "stalled", "NeoSet", members);
        pass(*state, 60);
    }
    EXPECT(sheet(*state, whole_set), "\"Stalled, Blocked: db-1 is crash-looping: it waits 10s", "!waits 40s",
           "\"Stalled, Blocked: db-2 is not ready");
}

static void a_reconstruction_does_not_concern_a_neoset(void **state)
{
    struct audit_filter day = {.namespace = "prod", .since_us = now(*state) - 3600 * US_PER_S};
    write_incident(*state);
    pass(*state, 60);
    reconstruct(*state, 1);
    EXPECT(markdown(*state, day), "## db was ", "!recorded since",
           "Nobody recorded StatefulSets in this time", "Nothing is known before");
    EXPECT(sheet(*state, day), "Nobody recorded StatefulSets in this time");
}

static void a_stall_is_named_in_the_headline(void **state)
{
    notice(*state, "stalled", "NeoSet", BLOCKER("Blocked"));
    pass(*state, 60);
    begin(*state, "rollout", "helm", "db:2");
    notice(*state, "problem-end", "NeoSet", "\"reason\":\"Stalled\"");
    EXPECT(markdown(*state, whole_set), "## db was stalled for 1m00s", "| 07:01:00 | ◆ | helm deployed",
           "| 07:01:00 | | The condition Stalled (Blocked) was cleared");
}

static void a_probe_that_returns_to_its_default_shows_that_value(void **state)
{
    edit(*state, "rollout", "{\"changes\":[{\"path\":\"startupProbe.failureThreshold\",\"from\":\"60\"}]}");
    EXPECT(markdown(*state, whole_set), "60 → unset (default 3)");
}

static void a_rollback_is_not_credited_with_the_end_of_a_later_failure(void **state)
{
    write_incident(*state);
    pass(*state, 100);
    outage(*state, 0, "db-0", 2, "NodeLost", 60);
    EXPECT(markdown(*state, whole_set), "07:00:55 Ready |\n| 07:00:50 | ◆ | kubectl rolled back",
           "| 07:02:35 | db-0 | went down: NodeLost | at least 1m00s |  | 07:03:35 Ready |");
}

static void crash_and_start(struct history *history)
{
    pass(history, 5);
    journal_fixture_crash(&history->fixture);
    journal_fixture_open(&history->fixture);
}

static void a_run_that_dies_as_it_takes_the_lease_is_no_other_controller(void **state)
{
    struct history *history = *state;
    write_incident(history);
    crash_and_start(history);
    crash_and_start(history);
    lead(history, 3);
    EXPECT(markdown(history, whole_set), "!controller led", "!was not read");
}

static void a_run_that_dies_as_a_standby_hides_no_other_controller(void **state)
{
    struct history *history = *state;
    write_incident(history);
    crash_and_start(history);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_NOTE, .action = "standby"});
    crash_and_start(history);
    lead(history, 3);
    EXPECT(markdown(history, whole_set), "Another controller led between");
}

static void a_leader_that_returns_knows_what_it_saw_as_a_standby(void **state)
{
    struct history *history = *state;
    note(history, 0, "member", "db-0", "\"uid\":\"a\",\"node\":\"node-1\"");
    write_incident(history);
    lead(history, 3);
    note(history, 0, "member", "db-0", "\"uid\":\"b\",\"node\":\"node-2\",\"repeated\":true");
    pass(history, 5);
    open_for_reading(history, NULL);
    history->audit.look.format = SHEET_JSONL;
    assert_int_equal(audit_export_events(&history->audit, &whole_set, NULL), 0);
    EXPECT(history_take(history), "db-0 was placed on node-2", "unobserved", "!by another client");
}

static void a_leader_that_stops_with_a_full_disk_leaves_a_gap(void **state)
{
    struct history *history = *state;
    write_incident(history);
    journal_set_watched(history->fixture.journal, "NeoSet", now(history));
    pass(history, 600);
    journal_fixture_stop(&history->fixture);
    env_sim_run_for(history->fixture.env, 5 * US_PER_S);
    journal_fixture_open(&history->fixture);
    lead(history, 2);
    EXPECT(markdown(history, whole_set), "between 2026-11-30T07:00:55", "could not write its journal");
}

static void no_change_is_offered_from_before_another_replicas_term(void **state)
{
    struct history *history = *state;
    history_end(history, begin(history, "rollout", "helm", "db:2"), "completed", NULL);
    crash_and_start(history);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_NOTE, .action = "standby"});
    pass(history, 60);
    lead(history, 3);
    pass(history, 60);
    down(history, 0, "db-0");
    crash_pod(history, 0, "db-0");
    pass(history, 30);
    EXPECT(markdown(history, whole_set), "**First:**",
           "| A gap in the record until 07:01:05, which can hide the last change", "!before the incident");
}

static void a_state_ends_where_another_replicas_term_hides_its_change(void **state)
{
    struct history *history = *state;
    record(history, "member", "db-0", RUNS("a", "db:1", "") READY ",'since_us':@0");
    crash_and_start(history);
    journal_append(history->fixture.journal,
                   &(struct journal_entry){.kind = JOURNAL_NOTE, .action = "standby"});
    pass(history, 600);
    lead(history, 3);
    record(history, "member", "db-0", RUNS("b", "db:1", "") READY ",'since_us':@100");
    open_for_reading(history, NULL);
    history->audit.look.format = SHEET_CSV;
    assert_int_equal(audit_export_members(&history->audit, &(struct audit_filter){0}, NULL), 0);
    EXPECT(history_take(history), "\"db-0\",0.000000,\"ready\"", "!505.000000");
}

int main(void)
{
    journal_fixture_use_memory();
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, history_free)
    const struct CMUnitTest tests[] = {
        TEST(a_range_is_summarized_by_its_worst_incident),
        TEST(an_operation_includes_the_recovery_after_its_end),
        TEST(a_pod_or_a_time_range_narrows_the_report),
        TEST(downtime_and_an_open_outage_are_bounds),
        TEST(a_failover_needs_both_journals),
        TEST(the_journal_of_a_standby_is_not_a_quiet_time),
        TEST(an_outage_at_the_end_of_the_record_is_not_claimed_for_a_later_range),
        TEST(a_run_that_dies_as_it_takes_the_lease_is_no_other_controller),
        TEST(a_leader_that_stops_with_a_full_disk_leaves_a_gap),
        TEST(no_change_is_offered_from_before_another_replicas_term),
        TEST(a_state_ends_where_another_replicas_term_hides_its_change),
        TEST(a_new_recorder_does_not_show_the_failed_probes_of_a_start),
        TEST(a_run_that_dies_as_a_standby_hides_no_other_controller),
        TEST(a_leader_that_returns_knows_what_it_saw_as_a_standby),
        TEST(a_pruned_range_is_stated),
        TEST(a_term_whose_start_was_pruned_is_no_takeover),
        TEST(a_release_reports_its_failed_hook),
        TEST(cluster_text_stays_text),
        TEST(two_thousand_pods_keep_the_worst_lanes),
        TEST(a_busy_week_has_close_ups_and_says_what_it_left_out),
        TEST(a_name_in_two_namespaces_needs_one),
        TEST(a_cause_may_be_annotated_after_the_edit),
        TEST(a_bad_probe_that_was_undone_is_trouble),
        TEST(a_normal_first_start_is_no_failure),
        TEST(a_repeated_failure_names_its_first_time),
        TEST(a_repair_is_explained),
        TEST(the_cards_describe_one_event),
        TEST(a_namespace_opens_with_its_downtime),
        TEST(a_failed_write_that_only_saves_time_is_no_problem),
        TEST(a_rollout_says_why_it_went_on_with_new_pods),
        TEST(an_outage_that_a_wrong_clock_dates_before_its_workload_counts_once),
        TEST(a_short_list_has_the_corrected_outage_despite_a_wrong_clock),
        TEST(a_short_list_has_the_corrected_outage_of_any_operation),
        TEST(a_refused_replica_is_time_below_the_desired_count),
        TEST(a_new_set_has_no_ready_pod_only_if_its_first_replica_fails),
        TEST(pods_that_never_became_ready_are_downtime),
        TEST(a_crash_loop_is_one_event),
        TEST(a_stall_is_the_reason_of_its_operation),
        TEST(an_open_outage_lasts_while_its_leader_lives),
        TEST(a_killed_resize_is_one_troubled_operation),
        TEST(a_resize_says_that_it_was_withdrawn_or_recreated_nothing),
        TEST(ready_replicas_are_known_after_a_scale),
        TEST(several_objects_are_listed_once_each),
        TEST(a_failover_of_unknown_length_is_not_called_harmless),
        TEST(every_kind_of_step_is_an_event_or_bookkeeping),
        TEST(every_kind_of_note_is_an_event_or_bookkeeping),
        TEST(every_event_is_in_the_manual),
        TEST(a_long_export_equals_the_chronology_of_its_postmortem),
        TEST(a_summary_says_none_only_without_warnings),
        TEST(a_chart_has_a_row_for_each_attempt_of_its_hook),
        TEST(a_label_that_follows_run_hook_names_its_user),
        TEST(an_undo_has_the_time_of_its_edit),
        TEST(a_summary_names_only_the_pvcs_that_were_lost),
        TEST(a_replacement_names_its_pod_without_uids),
        TEST(a_release_has_one_name_and_its_routine_is_folded),
        TEST(a_rollout_says_what_became_of_its_release),
        TEST(an_unanswered_orphan_delete_is_told_as_done),
        TEST(an_unknown_number_of_ready_pods_is_hatched),
        TEST(a_resize_that_cost_pods_is_trouble),
        TEST(an_expansion_reads_in_plain_words),
        TEST(an_expansion_of_a_neoset_is_not_its_own_resize),
        TEST(a_standby_that_ends_interrupts_nothing),
        TEST(the_user_who_fixed_a_render_did_not_break_it),
        TEST(a_problem_does_not_last_through_a_missing_journal),
        TEST(a_later_missing_journal_leaves_a_problem_its_end),
        TEST(an_incident_lasts_while_a_pod_is_down),
        TEST(a_new_neoset_does_not_run_the_release_of_a_deleted_one),
        TEST(the_last_release_is_found_behind_many_operations),
        TEST(why_holds_neither_an_eviction_nor_a_wait_for_another_set),
        TEST(a_restart_is_called_a_restart),
        TEST(a_rollback_after_the_last_crash_is_the_response),
        TEST(an_edit_splits_a_crash_loop_only_if_it_reached_the_pod),
        TEST(a_repair_is_not_credited_with_the_recovery),
        TEST(a_primary_that_comes_back_is_no_change_of_primary),
        TEST(a_cleanup_is_not_of_an_older_version),
        TEST(a_lost_pvc_of_another_workload_names_it),
        TEST(a_report_names_each_lost_node_and_what_it_cannot_know),
        TEST(a_recreation_for_an_update_reads_as_a_sentence),
        TEST(a_rollback_is_not_credited_with_the_end_of_a_later_failure),
        TEST(a_hook_that_outlasts_its_undone_rollout_is_the_reason),
        TEST(the_time_without_a_leader_begins_at_the_last_renewal),
        TEST(a_missing_object_is_an_incident_and_other_warnings_are_details),
        TEST(a_change_before_lost_entries_is_not_first),
        TEST(a_crash_of_the_leader_loses_no_entries),
        TEST(a_change_before_a_leaders_pruned_time_is_not_first),
        TEST(a_standbys_pruned_time_hides_nothing),
        TEST(a_problem_over_lost_entries_denies_no_outage),
        TEST(a_healthy_set_was_ready_throughout),
        TEST(the_probe_that_killed_a_container_is_named),
        TEST(a_slow_return_has_its_causes_and_its_phases),
        TEST(a_cause_that_came_later_is_not_dated_back),
        TEST(an_eviction_is_told_before_the_exit_and_the_new_pod),
        TEST(only_a_known_evictor_is_named),
        TEST(an_earlier_kill_does_not_hide_a_failing_probe),
        TEST(a_back_off_is_not_told_as_a_creation),
        TEST(an_oom_kill_that_shows_only_at_the_deletion_is_told),
        TEST(an_exit_that_is_reported_late_belongs_to_its_incident),
        TEST(a_pod_is_deleted_and_placed_before_it_is_ready),
        TEST(a_recording_that_began_in_the_installation_leaves_the_totals_exact),
        TEST(a_missing_log_is_not_blamed_on_the_flag),
        TEST(a_log_is_quoted_only_on_request_and_as_text),
        TEST(a_full_disk_ends_after_its_expansion),
        TEST(the_log_of_an_exit_is_quoted_first),
        TEST(the_table_has_the_driver_the_deleter_and_a_new_ip),
        TEST(two_mounts_that_fail_in_the_same_second_are_both_told),
        TEST(a_pod_that_the_kubelet_refuses_is_not_called_evicted),

        TEST(a_reconstruction_concludes_nothing),
        TEST(the_exports_have_proven_times_and_no_stored_window),
        TEST(a_new_recorder_shows_a_failure_without_a_duration),
        TEST(the_headline_of_a_reconstruction_names_the_pods_that_are_not_ready),
        TEST(a_terminating_pod_can_still_be_ready),
        TEST(an_event_of_a_replaced_pod_is_not_its_successors),
        TEST(a_range_before_the_oldest_event_begins_with_its_first_row),
        TEST(a_healthy_past_is_shown_only_on_request),
        TEST(a_reconstruction_lists_the_births_and_ends_of_pods),
        TEST(a_long_reconstruction_folds_its_repeats),
        TEST(a_set_that_is_deleted_at_zero_stays_there_until_it_returns),
        TEST(a_recreation_does_not_end_an_outage),
        TEST(one_edit_is_one_row_and_names_its_image_once),
        TEST(outages_outlast_edits_in_a_long_table),
        TEST(a_quoted_line_is_whole_up_to_the_limit_on_text),
        TEST(a_terminal_gets_the_first_screen_within_its_width),
        TEST(a_wrapped_command_keeps_its_words_whole),
        TEST(a_recorded_refusal_can_be_older_than_its_note),

        TEST(a_volume_that_is_noted_just_after_its_pod_ends_the_row),
        TEST(a_volume_that_is_noted_much_later_does_not_end_the_row),
        TEST(a_report_on_a_pod_counts_its_wait_for_a_lower_one),
        TEST(a_report_on_a_pod_counts_its_outage_beyond_the_end_of_the_row),
        TEST(a_long_table_keeps_its_ends_and_its_longest_row),
        TEST(a_deleted_pod_is_not_given_the_trouble_of_the_new_one),
        TEST(a_rollout_is_named_by_the_image_that_it_changes),
        TEST(the_sheet_has_the_image_first_and_the_hooks_by_name),
        TEST(the_sheet_reduces_many_fields_to_their_topics),
        TEST(the_rest_of_a_long_cell_follows_the_seconds),
        TEST(the_update_of_a_second_container_names_it),
        TEST(an_outage_with_two_failures_has_both_and_the_memory_limit),
        TEST(a_long_cell_keeps_more_than_its_label),
        TEST(a_return_to_a_revision_that_never_served_is_deployed_again),
        TEST(an_undo_without_a_rollout_says_how_it_ended),
        TEST(a_resize_says_how_many_pvcs_have_its_size),
        TEST(a_refused_request_is_only_a_row_of_the_chronology),
        TEST(a_request_that_failed_halfway_is_an_incident),
        TEST(a_brief_full_outage_does_not_hide_a_long_partial_one),
        TEST(a_recovery_without_an_edit_and_a_second_cause_are_told),
        TEST(a_stall_that_outlasts_an_edit_has_one_row),
        TEST(a_reconstruction_does_not_concern_a_neoset),
        TEST(a_stall_is_named_in_the_headline),
        TEST(a_probe_that_returns_to_its_default_shows_that_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
