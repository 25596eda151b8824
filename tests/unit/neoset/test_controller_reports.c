/* SPDX-License-Identifier: Apache-2.0
 *
 * From an incident in the cluster to what neoset-audit says of it: primaries, changes of leader and repairs.
 */
#include "failure_scene.h"

#include "../audit/history.h"

#include "audit/render/postmortem/postmortem.h"
#include "audit/render/report/export.h"
#include "audit/tell/wording.h"

#define POD(ordinal) PODS_PATH "/mysql-" #ordinal
#define PRIMARY(more)                                                                                        \
    "{\"spec\":{\"updateStrategy\":{\"primary\":{\"selector\":{\"matchLabels\":{\"role\":\"primary\"}}" more \
    "}}}}"

#define HOOK(image)                                                                                          \
    "{\"spec\":{\"hooks\":{\"beforeUpdate\":{\"timeoutSeconds\":100,\"template\":{\"spec\":{\"containers\":" \
    "[{\"name\":\"hook\",\"image\":\"" image "\"}]}}}}}}"
#define CLAIM "/api/v1/namespaces/default/persistentvolumeclaims/data-mysql-2"

static const struct audit_filter only_troubled = {.is_troubled = true};
static const struct audit_filter whole_set = {.object = "NeoSet", .name = "mysql"};

static void seconds(struct scene *scene, int count)
{
    pass(scene, count * US_PER_S);
}

static void promote(struct scene *scene, const char *pod)
{
    merge(scene, pod, "{\"metadata\":{\"labels\":{\"role\":\"primary\"}}}");
}

static void demote(struct scene *scene, const char *pod)
{
    merge(scene, pod, "{\"metadata\":{\"labels\":{\"role\":null}}}");
}

static void delete_pod(struct scene *scene, const char *pod)
{
    assert_int_equal(sim_server_ask(scene->server, "DELETE", pod, NULL, NULL, NULL), 200);
}

static struct scene *running(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    start_idle_set(scene, 3, 1);
    seconds(scene, 30);
    return scene;
}

/* mysql-2 is the primary. */
static struct scene *database(void **state, const char *setting)
{
    struct scene *scene = running(state);
    patch_set(scene, setting);
    seconds(scene, 5);
    promote(scene, POD(2));
    seconds(scene, 10);
    return scene;
}

/* --- reading ---------------------------------------------------------------------------------------- */

static struct history reader;
static struct program standby;
static char *standby_path;

static void start_standby(struct scene *scene)
{
    standby_path = xasprintf("%s.standby", scene->files.path);
    start_program(scene, &standby, standby_path, "pod-1");
    seconds(scene, 10);
}

/* Kills the controllers once their notes are on disk, and opens their journals. */
static struct audit *read_journals(struct scene *scene)
{
    seconds(scene, 10);
    if (scene->program.manager)
        kill_program(&scene->program);
    if (standby.manager)
        kill_program(&standby);
    reader = (struct history){0};
    history_catch(&reader);
    reader.audit.now_us = env_wall_us(scene->world);
    const char *paths[] = {scene->files.path, standby_path};
    assert_int_equal(audit_open(&reader.audit, paths, standby_path ? 2 : 1, NULL), 0);
    return &reader.audit;
}

static int close_journals(void **state)
{
    if (reader.notices) {
        audit_close(&reader.audit);
        out_done(&reader.out);
        close(reader.output);
    }
    free(STEAL(reader.notices));
    free(STEAL(standby_path));
    return teardown(state);
}

typedef int command(struct audit *audit, const struct audit_filter *filter, struct error **err);

static int stats(struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    return audit_stats(audit, filter, false, err);
}

/* The named columns of each row, as "a b; a b". Numbers are rounded, and null is "-". */
static char *rows(command *run, struct audit_filter filter, const char *const *columns)
{
    reader.audit.look.format = SHEET_JSONL;
    assert_int_equal(run(&reader.audit, &filter, NULL), 0);
    CLEANUP_FREE char *lines = history_take(&reader);
    struct buf text = BUF_INIT(SIZE_MAX);
    for (const char *line = lines; *line; line += strcspn(line, "\n") + 1) {
        CLEANUP_JSON cJSON *row = NULL;
        assert_int_equal(json_parse(line, strcspn(line, "\n"), &row, NULL), 0);
        for (const char *const *column = columns; *column; column++) {
            const cJSON *value = json_get(row, *column);
            buf_add_text(&text, column > columns ? " " : line > lines ? "; " : "");
            assert_non_null(value);
            CLEANUP_FREE char *number = json_print(value);
            if (cJSON_IsNull(value) || cJSON_IsString(value))
                buf_add_text(&text, cJSON_IsString(value) ? value->valuestring : "-");
            else
                buf_addf(&text, "%.0f", strtod(number, NULL));
        }
    }
    return buf_take(&text);
}

#define EXPECT_ROWS(wanted, run, filter, ...)                                                                \
    do {                                                                                                     \
        CLEANUP_FREE char *got = rows(run, filter, (const char *const[]){__VA_ARGS__, NULL});                \
        assert_string_equal(got, wanted);                                                                    \
    } while (0)

static struct audit_filter of_kind(const char *kind)
{
    return (struct audit_filter){.kind = kind};
}

static char *postmortem(void)
{
    struct buf out = BUF_INIT((size_t)1 << 20);
    const struct postmortem_request request = {.filter = whole_set, .is_markdown = true};
    assert_int_equal(audit_postmortem(&reader.audit, &request, &out, NULL), 0);
    return buf_take(&out);
}

/* Of the newest operation or event of this kind. */
static char *postmortem_of_last(const char *kind)
{
    CLEANUP_FREE char *id =
        rows(audit_list, (struct audit_filter){.kind = kind, .limit = 1}, (const char *const[]){"id", NULL});
    struct buf out = BUF_INIT((size_t)1 << 20);
    const struct postmortem_request request = {.operation = id, .is_markdown = true};
    assert_int_equal(audit_postmortem(&reader.audit, &request, &out, NULL), 0);
    return buf_take(&out);
}

static char *timeline(void)
{
    reader.audit.look.format = SHEET_TABLE;
    assert_int_equal(audit_timeline(&reader.audit, NULL, &whole_set, NULL), 0);
    return history_take(&reader);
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
    if (getenv("SHOW"))
        fputs(text, stderr);
    free(text);
}
#define EXPECT(text, ...) expect_parts(text, (const char *const[]){__VA_ARGS__, NULL})

/* --- primaries -------------------------------------------------------------------------------------- */

static void a_lost_primary_is_the_worst_event(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    delete_pod(scene, POD(2));
    seconds(scene, 52);
    promote(scene, POD(0));
    seconds(scene, 20);
    assert_int_equal(count_events(scene, "NoPrimary"), 1);
    read_journals(scene);
    EXPECT_ROWS("failover mysql-2 mysql-0 52 exact ready Deleted -", audit_export_failovers, whole_set,
                "kind", "from", "to", "duration_s", "bound", "end", "reason", "operation");
    EXPECT_ROWS("1 52 52", stats, of_kind("failover"), "operations", "duration_median_s", "outage_total_s");
    EXPECT_ROWS("mysql-2 mysql-0", audit_list, of_kind("failover"), "from", "to");
    EXPECT(postmortem(), "had no primary for 52.0s", "\nTimes without a primary follow",
           "| | The primary moved from mysql-2 to mysql-0");
    EXPECT(postmortem_of_last("failover"), "**What:** change of primary: mysql-2 → mysql-0",
           "**Why:** mysql-2 went down: Deleted", "On node ", "s without a primary",
           "| No primary | Failovers |", "| Primary, down 5", "Changes of primary",
           "  - Times without a primary follow");
    EXPECT(timeline(), "no primary", "primary: mysql-2 -> mysql-0", FAILOVER_CAVEAT);
    assert_non_null(strstr(reader.notices, FAILOVER_CAVEAT));
}

static void each_change_is_recorded_in_whatever_order_the_labels_move(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    promote(scene, POD(1));
    seconds(scene, 3);
    demote(scene, POD(2));
    seconds(scene, 10);
    demote(scene, POD(1));
    seconds(scene, 2);
    promote(scene, POD(0));
    seconds(scene, 10);
    demote(scene, POD(0));
    seconds(scene, 7);
    promote(scene, POD(0));
    seconds(scene, 10);
    demote(scene, POD(0));
    seconds(scene, 9);
    patch_set(scene, "{\"spec\":{\"replicas\":0}}");
    seconds(scene, 60);
    assert_int_equal(count_events(scene, "NoPrimary"), 0);
    read_journals(scene);
    EXPECT_ROWS(
        "mysql-2 mysql-1 0 Demoted ready; mysql-1 mysql-0 2 Demoted ready; mysql-0 mysql-0 7 Demoted ready; "
        "mysql-0 - 9 Demoted removed",
        audit_export_failovers, whole_set, "from", "to", "duration_s", "reason", "end");
    EXPECT_ROWS("2 0", stats, of_kind("failover"), "operations", "troubled");
    EXPECT_ROWS("2 2 16", stats, of_kind("no-primary"), "operations", "troubled", "outage_total_s");
}

static bool metric_says_missing(struct scene *scene)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    manager_write_metrics(scene->program.manager, &text);
    assert_non_null(strstr(buf_text(&text), "neoset_set_primary_missing{"));
    return strstr(buf_text(&text), "neoset_set_primary_missing{namespace=\"default\",name=\"mysql\"} 1") !=
           NULL;
}

static void a_missing_primary_is_flagged_unless_it_is_optional(void **state)
{
    struct scene *scene = database(state, PRIMARY(",\"optional\":true"));
    demote(scene, POD(2));
    seconds(scene, 100);
    assert_false(metric_says_missing(scene));
    assert_int_equal(count_events(scene, "NoPrimary"), 0);
    patch_set(scene, PRIMARY(",\"optional\":false"));
    seconds(scene, 100);
    assert_true(metric_says_missing(scene));
    assert_int_equal(count_events(scene, "NoPrimary"), 1);
    assert_true(set_condition_is(scene, "Ready", "True"));
    promote(scene, POD(1));
    seconds(scene, 1);
    assert_false(metric_says_missing(scene));
}

static void a_failover_spans_a_restart(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    demote(scene, POD(2));
    seconds(scene, 10);
    kill_program(&scene->program);
    start(scene);
    seconds(scene, 40);
    promote(scene, POD(0));
    seconds(scene, 10);
    read_journals(scene);
    EXPECT_ROWS("mysql-2 mysql-0 50 exact Demoted", audit_export_failovers, whole_set, "from", "to",
                "duration_s", "bound", "reason");
}

static int64_t first_failover_us(const char *column)
{
    CLEANUP_FREE char *text = rows(audit_export_failovers, whole_set, (const char *const[]){column, NULL});
    int64_t at_us = 0;
    assert_int_equal(time_parse_rfc3339(text, &at_us, NULL), 0);
    return at_us;
}

static void an_unobserved_failover_lies_between_two_leaders(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    seconds(scene, 3600); /* an idle controller writes nothing, but renews its Lease */
    kill_program(&scene->program);
    int64_t killed_us = env_wall_us(scene->world);
    seconds(scene, 20);
    demote(scene, POD(2));
    promote(scene, POD(1));
    seconds(scene, 100);
    int64_t started_us = env_wall_us(scene->world);
    start(scene);
    seconds(scene, 30);
    read_journals(scene);
    assert_in_range(first_failover_us("down"), killed_us - 6 * US_PER_S, killed_us);
    assert_in_range(first_failover_us("up"), started_us, started_us + 5 * US_PER_S);
    EXPECT_ROWS("failover mysql-2 mysql-1 at_most", audit_list, only_troubled, "kind", "from", "to",
                "outage_bound");
    EXPECT(postmortem(), "## mysql had no primary for at most 2m");
    EXPECT(postmortem_of_last("failover"), "**How long:** at most 2m", "Happened between ", "!Began at");
}

static void a_kill_loses_no_failover_that_the_status_shows(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    promote(scene, POD(1));
    demote(scene, POD(2));
    seconds(scene, 2);
    kill_program(&scene->program);
    start(scene);
    seconds(scene, 30);
    read_journals(scene);
    EXPECT_ROWS("mysql-2 mysql-1 exact", audit_export_failovers, whole_set, "from", "to", "bound");
}

static void a_time_without_a_primary_outlasts_retention(void **state)
{
    enum { HOUR_S = 3600 };
    ((struct scene *)*state)->retention_us = HOUR_S * US_PER_S;
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    patch_set(scene, PRIMARY(""));
    promote(scene, POD(2));
    seconds(scene, 30);
    demote(scene, POD(2));
    seconds(scene, 10);
    kill_program(&scene->program);
    start(scene);
    CLEANUP_FREE char *note = xstrdup(sql(scene, "SELECT seq FROM entry WHERE action = 'primary-down'"));
    /* Retention cuts at a checkpoint, which the first entry after a day brings. */
    seconds(scene, 25 * HOUR_S);
    patch_set(scene, "{\"spec\":{\"revisionHistoryLimit\":5}}");
    seconds(scene, 2 * HOUR_S);
    assert_true(strtoll(sql(scene, "SELECT pruned_seq FROM meta"), NULL, 10) > strtoll(note, NULL, 10));
    read_journals(scene);
    EXPECT_ROWS("no-primary mysql-2 open Demoted", audit_list, only_troubled, "kind", "from", "outcome",
                "reason");
    EXPECT(postmortem_of_last("no-primary"), "**How long:** at least 1d2h", "No new primary recorded");
}

static void a_rollout_that_rests_causes_nothing(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    promote(scene, POD(0));
    demote(scene, POD(2));
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":2}}}");
    set_image(scene, "mysql:8.1");
    seconds(scene, 120);
    promote(scene, POD(2));
    demote(scene, POD(0));
    seconds(scene, 10);
    demote(scene, POD(2));
    seconds(scene, 8);
    promote(scene, POD(1));
    delete_pod(scene, POD(2));
    seconds(scene, 60);
    patch_set(scene, "{\"spec\":{\"replicas\":4,\"updateStrategy\":{\"partition\":3}}}");
    seconds(scene, 60);
    read_journals(scene);
    EXPECT_ROWS("mysql-0 -; mysql-2 -; mysql-1 -", audit_export_failovers, whole_set, "to", "operation");
    EXPECT(postmortem_of_last("failover"), "**Who:** Not known", "!During rollout");
    CLEANUP_FREE char *rollout = rows(audit_list, of_kind("rollout"), (const char *const[]){"id", NULL});
    CLEANUP_FREE char *repair = rows(audit_list, of_kind("repair"), (const char *const[]){"id", NULL});
    CLEANUP_FREE char *wanted = xasprintf("Updating %s; Deleted %s", rollout, repair);
    EXPECT_ROWS(wanted, audit_export_outages, whole_set, "reason", "operation");
    EXPECT_ROWS("4 completed; 3 completed", audit_list, of_kind("scale"), "to", "outcome");
}

static void two_leaders_record_a_failover_once(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    start_standby(scene);
    promote(scene, POD(1));
    demote(scene, POD(2));
    seconds(scene, 10);
    demote(scene, POD(1));
    seconds(scene, 10);
    kill_program(&scene->program);
    seconds(scene, 30);
    promote(scene, POD(0));
    read_journals(scene);
    EXPECT_ROWS("mysql-2 mysql-1 0 exact; mysql-1 mysql-0 40 exact", audit_export_failovers, whole_set,
                "from", "to", "duration_s", "bound");
}

static bool warns_of_overlap(struct scene *scene)
{
    return set_condition_is(scene, "MultiplePrimaries", "True");
}

static char *metrics(struct scene *scene)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    manager_write_metrics(scene->program.manager, &text);
    return buf_take(&text);
}

static void two_primaries_are_told_and_recorded(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    promote(scene, POD(1));
    seconds(scene, 2);
    demote(scene, POD(2));
    seconds(scene, 10);
    assert_int_equal(count_events(scene, "MultiplePrimaries"), 0);
    promote(scene, POD(0));
    seconds(scene, 12);
    assert_true(warns_of_overlap(scene));
    assert_int_equal(count_events(scene, "MultiplePrimaries"), 1);
    EXPECT(metrics(scene), "!neoset_set_excess_primaries{");
    demote(scene, POD(1));
    seconds(scene, 5);
    assert_false(warns_of_overlap(scene));
    read_journals(scene);
    EXPECT_ROWS("mysql-1, mysql-2 2 exact; mysql-0, mysql-1 12 exact", audit_export_overlaps, whole_set,
                "primaries", "duration_s", "bound");
    EXPECT_ROWS("mysql-1 0; mysql-0 0", audit_export_failovers, whole_set, "to", "duration_s");
    EXPECT_ROWS("overlap 12 MultiplePrimaries -", audit_list, only_troubled, "kind", "duration_s", "reason",
                "outage_s");
    EXPECT_ROWS("recovered; recovered", audit_list, of_kind("overlap"), "outcome");
    EXPECT(postmortem_of_last("overlap"), "**What:** too many primaries: mysql-0, mysql-1",
           "s with too many primaries", "| Primaries | Overlap |", "**Why:** A pod became a Ready primary",
           "!probes");
    CLEANUP_FREE char *id = rows(audit_list, only_troubled, (const char *const[]){"id", NULL});
    reader.audit.look.format = SHEET_TABLE;
    assert_int_equal(audit_timeline(&reader.audit, id, &(struct audit_filter){0}, NULL), 0);
    EXPECT(history_take(&reader), "recovered after 1", "!after 0ms");
}

static void an_overlap_spans_a_restart_and_two_leaders(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    promote(scene, POD(0));
    seconds(scene, 10);
    kill_program(&scene->program);
    start(scene);
    seconds(scene, 30);
    assert_true(warns_of_overlap(scene));
    start_standby(scene);
    kill_program(&scene->program);
    seconds(scene, 40);
    assert_true(warns_of_overlap(scene));
    demote(scene, POD(0));
    read_journals(scene);
    EXPECT_ROWS("mysql-0, mysql-2 90", audit_export_overlaps, whole_set, "primaries", "duration_s");
}

static void steady_shards_are_no_overlap(void **state)
{
    struct scene *scene = running(state);
    promote(scene, POD(0));
    promote(scene, POD(2));
    seconds(scene, 1);
    patch_set(scene, PRIMARY(""));
    seconds(scene, 30);
    kill_program(&scene->program);
    start(scene);
    seconds(scene, 700);
    demote(scene, POD(2));
    seconds(scene, 30);
    promote(scene, POD(1));
    seconds(scene, 30);
    assert_false(warns_of_overlap(scene));
    assert_int_equal(count_events(scene, "MultiplePrimaries"), 0);
    read_journals(scene);
    EXPECT_ROWS("", audit_export_overlaps, whole_set, "id");
}

static void only_a_count_keeps_a_warning_beyond_an_hour(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    promote(scene, POD(0));
    seconds(scene, 3590);
    assert_true(warns_of_overlap(scene));
    seconds(scene, 20);
    assert_false(warns_of_overlap(scene));
    patch_set(scene, PRIMARY(",\"count\":1"));
    seconds(scene, 3700);
    assert_true(warns_of_overlap(scene));
    EXPECT(metrics(scene), "neoset_set_excess_primaries{namespace=\"default\",name=\"mysql\"} 1");
    patch_set(scene, PRIMARY(",\"count\":2"));
    seconds(scene, 5);
    assert_false(warns_of_overlap(scene));
    EXPECT(metrics(scene), "neoset_set_excess_primaries{namespace=\"default\",name=\"mysql\"} 0");
    read_journals(scene);
    EXPECT_ROWS("3600 at_least; 3700 at_least", audit_export_overlaps, whole_set, "duration_s", "bound");
}

static void a_rollout_shows_the_restart_of_its_primary(void **state)
{
    struct scene *scene = database(state, PRIMARY(""));
    set_image(scene, "mysql:8.1");
    seconds(scene, 120);
    read_journals(scene);
    CLEANUP_FREE char *rollout = rows(audit_list, of_kind("rollout"), (const char *const[]){"id", NULL});
    CLEANUP_FREE char *wanted = xasprintf("no-primary mysql-2 mysql-2 Updating %s", rollout);
    EXPECT_ROWS(wanted, audit_export_failovers, whole_set, "kind", "from", "to", "reason", "operation");
    EXPECT_ROWS("no-primary 1", stats, of_kind("no-primary"), "kind", "operations");
    EXPECT_ROWS("edit 1; no-primary 1; rollout 1; scale 1", stats, whole_set, "kind", "operations");
    EXPECT(timeline(), FAILOVER_CAVEAT, "primary: mysql-2 again", "!no-primary of");
    EXPECT(postmortem(), "mysql:8.0 → mysql:8.1", "s without a primary", "no incident recorded");
}

static void a_long_switchover_is_the_reason_and_ends_well(void **state)
{
    struct scene *scene = database(state, PRIMARY(",\"update\":\"AfterSwitchover\""));
    set_image(scene, "mysql:8.1");
    seconds(scene, 200);
    demote(scene, POD(2));
    seconds(scene, 1);
    promote(scene, POD(0));
    seconds(scene, 60);
    assert_string_equal(sql(scene, "SELECT count(*) FROM entry WHERE kind = 'wait_end' AND reason <> 'done'"),
                        "0");
    read_journals(scene);
    EXPECT(postmortem_of_last("rollout"), "**Why:** mysql-2 waited ", "until it is no longer the primary",
           "!abandoned");
}

/* --- changes of leader ------------------------------------------------------------------------------ */

static void a_new_leader_records_the_failure_of_a_rollout(void **state)
{
    struct scene *scene = running(state);
    start_standby(scene);
    patch_set(
        scene,
        "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"readinessTimeoutSeconds\":120}}}}");
    set_image(scene, "mysql:crash");
    seconds(scene, 60);
    stop_program(scene, &scene->program);
    wait_for(scene, "Failed", "mysql:8.0", 1, 300 * US_PER_S);
    seconds(scene, 1);
    kill_program(&standby);
    read_journals(scene);
    const struct audit_filter failed = {.kind = "rollout", .outcome = "failed"};
    EXPECT_ROWS("mysql:crash failed 1", audit_list, failed, "to", "outcome", "failures");
}

static void a_new_leader_continues_a_rollout_that_rests(void **state)
{
    static const char *const rests[] = {"{\"spec\":{\"updateStrategy\":{\"partition\":2}}}",
                                        "{\"spec\":{\"updateStrategy\":{\"partition\":0,\"pause\":true}}}"};
    struct scene *scene = running(state);
    start_standby(scene);
    patch_set(scene, rests[0]);
    set_image(scene, "mysql:8.1");
    seconds(scene, 60);
    stop_program(scene, &scene->program);
    start(scene);
    seconds(scene, 30);
    const char *open = "SELECT group_concat(kind) FROM operation WHERE ended_us IS NULL";
    assert_string_equal(journal_fixture_sql(standby_path, open), "rollout");
    patch_set(scene, rests[1]);
    seconds(scene, 10);
    stop_program(scene, &standby);
    seconds(scene, 30);
    assert_string_equal(sql(scene, open), "rollout");
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"pause\":false}}}");
    seconds(scene, 120);
    assert_nothing_is_open(scene);
    read_journals(scene);
    EXPECT_ROWS("mysql:8.1 completed", audit_list, of_kind("rollout"), "to", "outcome");
}

static void evict(struct scene *scene, const char *pod)
{
    CLEANUP_FREE char *status = xasprintf("%s/status", pod);
    assert_int_equal(sim_server_ask(scene->server, "PATCH", status, "application/strategic-merge-patch+json",
                                    "{\"status\":{\"conditions\":[{\"type\":\"DisruptionTarget\",\"status\":"
                                    "\"True\",\"reason\":\"EvictionByEvictionAPI\"}]}}",
                                    NULL),
                     200);
    delete_pod(scene, pod);
}

static bool is_ready(struct scene *scene, const char *path)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, path);
    return kube_object_condition_is_true(pod, "Ready");
}

static void a_dead_leader_is_the_reason_of_an_outage(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"gracePeriodSeconds\":3}}}}");
    set_image(scene, "mysql:8.1");
    for (int i = 0; i < 600 && is_ready(scene, POD(2)); i++)
        pass(scene, 100 * US_PER_MS);
    kill_program(&scene->program);
    seconds(scene, 20);
    start(scene);
    seconds(scene, 120);
    evict(scene, POD(0));
    seconds(scene, 60);
    read_journals(scene);
    EXPECT_ROWS("repair EvictionByEvictionAPI; rollout NoLeader", audit_list, only_troubled, "kind",
                "reason");
    EXPECT(postmortem_of_last("rollout"), "**Why:** NoLeader", "because the controller had no leader",
           "On Pod/mysql-2");
}

static void a_drain_is_no_trouble_of_a_creation_that_waited_for_a_node(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 1, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"kubesim.neo.io/"
                     "behaviour\":\"pending\"}}}}}");
    start(scene);
    seconds(scene, 10);
    merge(scene, POD(0) "/status",
          "{\"status\":{\"conditions\":[{\"type\":\"PodScheduled\",\"status\":\"False\",\"reason\":"
          "\"Unschedulable\"}]}}");
    seconds(scene, 5);
    behave(scene, POD(0), "ok");
    seconds(scene, 60);
    evict(scene, POD(0));
    read_journals(scene);
    EXPECT_ROWS("scale completed -", audit_list, (struct audit_filter){.reason = "Unschedulable"}, "kind",
                "outcome", "reason");
}

static void a_drain_and_a_handover_are_no_incident(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"gracePeriodSeconds\":30}}}}");
    set_image(scene, "mysql:8.1");
    seconds(scene, 20);
    stop_program(scene, &scene->program); /* a handover is no trouble */
    start(scene);
    seconds(scene, 300);
    evict(scene, POD(0));
    seconds(scene, 60);
    read_journals(scene);
    EXPECT(postmortem(), "## mysql was degraded for 1m50s\n", "EvictionByEvictionAPI on ", "!NoLeader");
}

/* --- repairs and edits ------------------------------------------------------------------------------ */

static void an_open_repair_has_the_outage_of_its_pod(void **state)
{
    struct scene *scene = running(state);
    assert_int_equal(
        sim_server_ask(scene->server, "POST", "/api/v1/namespaces/default/resourcequotas", "application/json",
                       "{\"apiVersion\":\"v1\",\"kind\":\"ResourceQuota\",\"metadata\":{\"name\":"
                       "\"none\"},\"spec\":{\"hard\":{\"pods\":\"0\"}}}",
                       NULL),
        201);
    behave(scene, POD(2), "slow-stop");
    delete_pod(scene, POD(2));
    seconds(scene, 120);
    read_journals(scene);
    CLEANUP_FREE char *repair =
        rows(audit_list, of_kind("repair"), (const char *const[]){"id", "outage_s", NULL});
    assert_true(strtol(strchr(repair, ' '), NULL, 10) >= 30);
    EXPECT_ROWS(repair, audit_export_outages, whole_set, "operation", "duration_s");
    EXPECT_ROWS("repair open at_least", audit_list, only_troubled, "kind", "outcome", "outage_bound");
}

static void a_repair_ends_while_a_hook_hangs(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene, HOOK("tools:run"));
    set_image(scene, "mysql:8.1");
    seconds(scene, 20);
    evict(scene, POD(0));
    seconds(scene, 40);
    delete_pod(scene, POD(1));
    seconds(scene, 70);
    read_journals(scene);
    EXPECT_ROWS("completed -; completed EvictionByEvictionAPI", audit_list, of_kind("repair"), "outcome",
                "reason");
    EXPECT_ROWS("open HookFailed 0", audit_list, of_kind("rollout"), "outcome", "reason", "outage_s");
    EXPECT(postmortem_of_last("rollout"), "**Why:** HookFailed", "did not finish within 100 s",
           "On Pod/mysql-2");
}

static void an_edit_of_a_hook_shows_its_images(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene, HOOK("tools:1"));
    seconds(scene, 10);
    kill_program(&scene->program);
    patch_set(scene, HOOK("bob:Secret@registry.example/tools:2"));
    start(scene);
    seconds(scene, 30);
    assert_string_equal(
        sql(scene, "SELECT count(*) FROM body WHERE instr(CAST(bytes AS TEXT), 'bob:Secret')"), "0");
    CLEANUP_FREE char *stored = status_text(scene, "observedSpec");
    assert_null(strstr(stored, "Secret"));
    assert_string_equal(sql(scene, "SELECT group_concat(coalesce(detail ->> 'hooks_added', '-')) FROM entry "
                                   "WHERE kind = 'begin' AND action = 'edit'"),
                        "[\"beforeUpdate\"],-");
    read_journals(scene);
    EXPECT(rows(audit_list, of_kind("edit"), (const char *const[]){"changes", NULL}),
           "spec.hooks.beforeUpdate.template.spec.containers[hook].image: (none) -> tools:1",
           "containers[hook].image: tools:1 -> [redacted]@registry.example/tools:2", "!images");
}

static void an_edit_of_a_short_hook_shows_no_command(void **state)
{
    struct scene *scene = running(state);
    patch_set(scene,
              "{\"spec\":{\"hooks\":{\"beforeUpdate\":{\"fromContainer\":\"mysql\",\"command\":[\"Secret1\"],"
              "\"env\":[{\"name\":\"A\",\"value\":\"Secret2\"}]}}}}");
    seconds(scene, 10);
    kill_program(&scene->program);
    patch_set(
        scene,
        "{\"spec\":{\"hooks\":{\"beforeUpdate\":{\"command\":[\"Secret3\"],\"postponeExitCode\":75}}}}");
    start(scene);
    seconds(scene, 30);
    EXPECT(status_text(scene, "observedSpec"), "!Secret");
    read_journals(scene);
    EXPECT(rows(audit_list, (struct audit_filter){.kind = "edit", .limit = 1},
                (const char *const[]){"changes", NULL}),
           "beforeUpdate.command", "beforeUpdate.postponeExitCode", "!env", "!Secret");
}

static struct scene *with_claims(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:8.0");
    patch_set(scene,
              "{\"spec\":{\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{"
              "\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}]}}");
    start(scene);
    seconds(scene, 60);
    return scene;
}

/* As the first step of `neosetctl replace`. */
static struct scene *with_a_terminating_claim(void **state)
{
    struct scene *scene = with_claims(state);
    merge(scene, CLAIM, "{\"metadata\":{\"finalizers\":[\"example.com/hold\"]}}");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", CLAIM, NULL, NULL, NULL), 200);
    seconds(scene, 2);
    assert_true(set_condition_is(scene, "Stalled", "True"));
    return scene;
}

static void a_replacement_is_no_trouble(void **state)
{
    struct scene *scene = with_a_terminating_claim(state);
    evict(scene, POD(2));
    seconds(scene, 10);
    merge(scene, CLAIM, "{\"metadata\":{\"finalizers\":null}}");
    seconds(scene, 120);
    read_journals(scene);
    EXPECT_ROWS("mysql-2 Replaced ready", audit_export_outages, whole_set, "pod", "reason", "end");
    EXPECT_ROWS("", audit_list, only_troubled, "kind", "reason");
}

static void a_replacement_that_stops_halfway_is_trouble(void **state)
{
    struct scene *scene = with_a_terminating_claim(state);
    seconds(scene, 60);
    read_journals(scene);
    EXPECT(rows(audit_list, only_troubled, (const char *const[]){"reason", NULL}), "Stalled",
           "data-mysql-2 is being deleted");
}

static void a_change_of_cpu_and_memory_shows_its_values(void **state)
{
    struct scene *scene = running(state);
    patch_set(
        scene,
        "{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"name\":\"mysql\",\"image\":\"mysql:8.0\","
        "\"readinessProbe\":{\"tcpSocket\":{\"port\":3306}},"
        "\"resources\":{\"requests\":{\"cpu\":\"250m\",\"memory\":\"1Gi\"}}}]}}}}");
    seconds(scene, 120);
    read_journals(scene);
    EXPECT(postmortem(), "resources.requests.cpu`: unset → 250m", "resources.requests.memory`: unset → 1Gi");
}

static void a_defaulted_request_is_no_change_of_the_user(void **state)
{
    struct scene *scene = running(state);
    patch_set(
        scene,
        "{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"name\":\"mysql\",\"image\":\"mysql:8.0\","
        "\"readinessProbe\":{\"tcpSocket\":{\"port\":3306}},"
        "\"resources\":{\"requests\":{\"cpu\":\"1\"},\"limits\":{\"cpu\":\"1\",\"memory\":\"1Gi\"}}}]}}}}");
    seconds(scene, 120);
    read_journals(scene);
    EXPECT(postmortem(), "limits.memory", "requests.cpu", "!requests.memory");
}

/* --- the chronology --------------------------------------------------------------------------------- */

static char *events(void)
{
    return rows(audit_export_events, whole_set, (const char *const[]){"event", "severity", "target", NULL});
}

static void a_healthy_rollout_takes_a_dozen_rows(void **state)
{
    struct scene *scene = running(state);
    struct audit_filter since = {.since_us = env_wall_us(scene->world)};
    set_image(scene, "mysql:8.1");
    seconds(scene, 200);
    read_journals(scene);
    EXPECT_ROWS("started; pod-updated; pod-down; pod-up; pod-updated; pod-down; pod-up; pod-updated; "
                "pod-down; pod-up; ended",
                audit_export_events, since, "event");
    EXPECT(events(), "!warning", "!error");
    EXPECT(postmortem(), "ms, in updates\n", "!## Errors", "## Chronology",
           "3 pods updated (mysql-2, mysql-1, mysql-0)", "!was edited");
}

static void a_scale_down_names_the_pvc_that_it_destroys(void **state)
{
    struct scene *scene = with_claims(state);
    patch_set(
        scene,
        "{\"spec\":{\"replicas\":2,\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":\"Delete\"}}}");
    seconds(scene, 60);
    read_journals(scene);
    EXPECT(events(), "pvc-deleted warning PersistentVolumeClaim/data-mysql-2",
           "pod-removed info Pod/mysql-2");
    EXPECT(postmortem_of_last("scale"), "**What:** scale: 3 → 2",
           "  - PVC data-mysql-2 was left to the garbage collector", "!No failure recorded");
    CLEANUP_FREE char *scale = rows(audit_list, (struct audit_filter){.kind = "scale", .limit = 1},
                                    (const char *const[]){"id", NULL});
    CLEANUP_FREE char *row = xasprintf("pvc-deleted %s neoset-controller;", scale);
    EXPECT(rows(audit_export_events, whole_set,
                (const char *const[]){"event", "whole_operation", "actor", NULL}),
           row);
}

static char *events_of_deletion(void **state, const char *propagation)
{
    struct scene *scene = with_claims(state);
    patch_set(scene, "{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{\"whenDeleted\":\"Delete\"}}}");
    seconds(scene, 10);
    CLEANUP_FREE char *options = xasprintf("{\"propagationPolicy\":\"%s\"}", propagation);
    assert_in_range(sim_server_ask(scene->server, "DELETE", SET_PATH, "application/json", options, NULL), 200,
                    202);
    seconds(scene, 60);
    read_journals(scene);
    return events();
}

static void a_deletion_names_the_pvcs_that_it_destroys(void **state)
{
    EXPECT(events_of_deletion(state, "Background"), "pvc-deleted warning PersistentVolumeClaim/data-mysql-0",
           "pvc-deleted warning PersistentVolumeClaim/data-mysql-2");
    EXPECT(postmortem(), "\nPVC data-mysql-1 was left to the garbage collector");
}

static void a_deletion_that_orphans_destroys_no_pvc(void **state)
{
    EXPECT(events_of_deletion(state, "Orphan"), "pvc-retention", "; deleted info", "!pvc-deleted");
    EXPECT(postmortem(), "was deleted: its pods and PVCs were kept");
}

static void undo_during_hook(struct scene *scene)
{
    patch_set(scene, "{\"spec\":{\"hooks\":{\"afterUpdate\":{\"template\":{\"spec\":{\"containers\":[{"
                     "\"name\":\"hook\",\"image\":\"tools:run\"}]}}}}}}");
    set_image(scene, "mysql:8.1");
    seconds(scene, 90);
    set_image(scene, "mysql:8.0");
    read_journals(scene);
    EXPECT_ROWS("rollout mysql:8.1", audit_list, only_troubled, "kind", "to");
    EXPECT(postmortem(), "had trouble: The afterUpdate hook for mysql-");
    EXPECT(events(), "hook-abandoned warning Pod/mysql-");
}

static void a_release_that_a_waiting_hook_caught_is_troubled(void **state)
{
    undo_during_hook(running(state));
}

static void a_release_that_was_caught_on_its_only_pod_is_troubled(void **state)
{
    start_idle_set(*state, 1, 1);
    undo_during_hook(*state);
}

static void a_hook_over_a_crash_of_the_leader_is_one_attempt(void **state)
{
    struct scene *scene = running(state);
    start_standby(scene);
    patch_set(scene, HOOK("tools:run"));
    set_image(scene, "mysql:8.1");
    seconds(scene, 20);
    kill_program(&scene->program);
    seconds(scene, 87);
    patch_set(scene, "{\"spec\":{\"hooks\":null}}");
    seconds(scene, 300);
    start(scene);
    read_journals(scene);
    EXPECT_ROWS("mysql-2 beforeUpdate 1 99 exact failed", audit_export_hooks, whole_set, "pod", "hook",
                "attempt", "duration_s", "bound", "result");
    EXPECT_ROWS("50; 49", audit_export_waits, of_kind("hook"), "duration_s");
    EXPECT_ROWS("rollout", audit_list, (struct audit_filter){.reason = "Interrupted"}, "kind");
    EXPECT(events(), "interrupted warning -; leader-changed warning -; hook-failed error Pod/mysql-2");
}

#define report_test(function) cmocka_unit_test_setup_teardown(function, setup, close_journals)

/* --- problems and their ends ------------------------------------------------------------------------ */

/* Its first attempt fails after 100 s. Below, stop_program() lets 15 s pass. */
static void let_a_hook_fail(struct scene *scene)
{
    patch_set(scene, HOOK("tools:run"));
    set_image(scene, "mysql:8.1");
    seconds(scene, 130);
}

static void a_rollout_has_failed_while_its_hook_keeps_failing(void **state)
{
    struct scene *scene = running(state);
    let_a_hook_fail(scene);
    seconds(scene, 300);
    read_journals(scene);
    EXPECT_ROWS("rollout failed", audit_list, (struct audit_filter){.outcome = "failed"}, "kind", "outcome");
}

static void a_rollout_that_goes_on_without_its_hook_has_not_failed(void **state)
{
    struct scene *scene = running(state);
    let_a_hook_fail(scene);
    seconds(scene, 300);
    patch_set(scene, "{\"spec\":{\"hooks\":null,\"updateStrategy\":{\"partition\":1}}}");
    seconds(scene, 200);
    read_journals(scene);
    EXPECT_ROWS("rollout open", audit_list, (struct audit_filter){.outcome = "open"}, "kind", "outcome");
}

static void a_problem_outlasts_a_restart_and_ends_once(void **state)
{
    struct scene *scene = running(state);
    let_a_hook_fail(scene);
    stop_program(scene, &scene->program);
    start(scene);
    seconds(scene, 600);
    set_image(scene, "mysql:8.0");
    seconds(scene, 60);
    assert_string_equal(
        sql(scene,
            "SELECT group_concat(action) FROM entry WHERE action LIKE 'problem%' AND reason = 'HookFailed'"),
        "problem,problem-end");
    read_journals(scene);
    EXPECT_ROWS("HookFailed 645 exact 1", audit_export_incidents, whole_set, "reason", "duration_s", "bound",
                "responses");
    EXPECT(postmortem(), "The problem HookFailed ended after 10m", "stopped, and restarted after");
}

static void a_problem_ends_in_the_journal_of_the_next_leader(void **state)
{
    struct scene *scene = running(state);
    start_standby(scene);
    let_a_hook_fail(scene);
    stop_program(scene, &scene->program);
    seconds(scene, 20);
    start(scene);
    seconds(scene, 40);
    set_image(scene, "mysql:8.0");
    seconds(scene, 900);
    read_journals(scene);
    EXPECT_ROWS("HookFailed 105 1", audit_export_incidents, whole_set, "reason", "duration_s", "responses");
}

static void a_problem_ends_with_a_neoset_that_is_deleted_unseen(void **state)
{
    struct scene *scene = running(state);
    let_a_hook_fail(scene);
    stop_program(scene, &scene->program);
    assert_int_equal(sim_server_ask(scene->server, "DELETE", SET_PATH, NULL, NULL, NULL), 200);
    seconds(scene, 60);
    start(scene);
    seconds(scene, 600);
    read_journals(scene);
    EXPECT_ROWS("105 at_most", audit_export_incidents, whole_set, "duration_s", "bound");
}

static void a_crash_does_not_hide_what_refuses_the_resize(void **state)
{
    struct scene *scene = *state;
    sim_server_apply_file(scene->server, "tools/kubesim/storage-class.yaml");
    kubesim_run_volumes(sim_server_kubesim(scene->server));
    with_claims(state);
    set_image(scene, "mysql:crash");
    seconds(scene, 3000);
    assert_int_equal(sim_server_ask(scene->server, "POST", "/api/v1/namespaces/default/resourcequotas",
                                    "application/json",
                                    "{\"apiVersion\":\"v1\",\"kind\":\"ResourceQuota\",\"metadata\":{"
                                    "\"name\":\"team\"},\"spec\":{\"hard\":{\"requests.storage\":\"50Gi\"}}}",
                                    NULL),
                     201);
    seconds(scene, 5);
    assert_int_equal(sim_server_ask(scene->server, "PATCH", SET_PATH, "application/json-patch+json",
                                    "[{\"op\":\"replace\",\"path\":\"/spec/volumeClaimTemplates/0/spec/"
                                    "resources/requests/storage\",\"value\":\"90Gi\"}]",
                                    NULL),
                     200);
    seconds(scene, 40);
    merge(scene, "/api/v1/namespaces/default/resourcequotas/team",
          "{\"spec\":{\"hard\":{\"requests.storage\":\"1Ti\"}}}");
    seconds(scene, 90);
    read_journals(scene);
    EXPECT(postmortem(), " requested the resize",
           "The controller warned of VolumeGrowthFailed: ", "ResourceQuota team",
           "The problem VolumeGrowthFailed ended");
}

static void repeated_evictions_blame_no_webhook(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 3, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"kubesim.neo.io/"
                     "behaviour\":\"evict\"}}}}}");
    start(scene);
    seconds(scene, 600);
    read_journals(scene);
    EXPECT(rows(audit_export_events, whole_set, (const char *const[]){"message", NULL}), "PodEnded",
           "!had no effect");
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        report_test(a_lost_primary_is_the_worst_event),
        report_test(a_problem_outlasts_a_restart_and_ends_once),
        report_test(a_rollout_has_failed_while_its_hook_keeps_failing),
        report_test(a_rollout_that_goes_on_without_its_hook_has_not_failed),
        report_test(a_problem_ends_in_the_journal_of_the_next_leader),
        report_test(a_problem_ends_with_a_neoset_that_is_deleted_unseen),
        report_test(repeated_evictions_blame_no_webhook),
        report_test(a_crash_does_not_hide_what_refuses_the_resize),
        report_test(each_change_is_recorded_in_whatever_order_the_labels_move),
        report_test(a_missing_primary_is_flagged_unless_it_is_optional),
        report_test(a_failover_spans_a_restart),
        report_test(an_unobserved_failover_lies_between_two_leaders),
        report_test(a_kill_loses_no_failover_that_the_status_shows),
        report_test(a_time_without_a_primary_outlasts_retention),
        report_test(a_rollout_that_rests_causes_nothing),
        report_test(two_leaders_record_a_failover_once),
        report_test(two_primaries_are_told_and_recorded),
        report_test(an_overlap_spans_a_restart_and_two_leaders),
        report_test(steady_shards_are_no_overlap),
        report_test(only_a_count_keeps_a_warning_beyond_an_hour),
        report_test(a_rollout_shows_the_restart_of_its_primary),
        report_test(a_long_switchover_is_the_reason_and_ends_well),
        report_test(a_new_leader_records_the_failure_of_a_rollout),
        report_test(a_new_leader_continues_a_rollout_that_rests),
        report_test(a_dead_leader_is_the_reason_of_an_outage),
        report_test(a_drain_is_no_trouble_of_a_creation_that_waited_for_a_node),
        report_test(a_drain_and_a_handover_are_no_incident),
        report_test(an_open_repair_has_the_outage_of_its_pod),
        report_test(a_repair_ends_while_a_hook_hangs),
        report_test(an_edit_of_a_hook_shows_its_images),
        report_test(an_edit_of_a_short_hook_shows_no_command),
        report_test(a_healthy_rollout_takes_a_dozen_rows),
        report_test(a_scale_down_names_the_pvc_that_it_destroys),
        report_test(a_deletion_names_the_pvcs_that_it_destroys),
        report_test(a_deletion_that_orphans_destroys_no_pvc),
        report_test(a_release_that_a_waiting_hook_caught_is_troubled),
        report_test(a_release_that_was_caught_on_its_only_pod_is_troubled),
        report_test(a_hook_over_a_crash_of_the_leader_is_one_attempt),
        report_test(a_replacement_is_no_trouble),
        report_test(a_replacement_that_stops_halfway_is_trouble),
        report_test(a_defaulted_request_is_no_change_of_the_user),
        report_test(a_change_of_cpu_and_memory_shows_its_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
