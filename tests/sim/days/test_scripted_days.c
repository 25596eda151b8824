/* SPDX-License-Identifier: Apache-2.0
 *
 * Days with known answers: which times are incidents, what became of each release, and what is missing. */
#include "../../unit/neoset/cluster_scene.h"
#include "reports.h"

#include "../../unit/audit/postmortem_of.h"
#include "whole_file.h"

#include "audit/audit.h"
#include "journal/coverage.h"
#include "journal/history.h"

#include <fcntl.h>
#include <unistd.h>

#define VERDICTS                                                                                             \
    "SELECT group_concat(\"to\" || ' ' || coalesce(verdict, '-'), ', ') FROM operations WHERE kind = "       \
    "'rollout'"
#define INCIDENTS "SELECT count(*) FROM incidents"

static struct day *day;
/* How the next query reads, and what the last one said on stderr. */
static struct {
    struct audit_filter filter;
    const char *other_journal, *remarks;
} reading;

/* --- steps ---------------------------------------------------------------------------------------------- */

static void create_with(struct settings settings, const char *tag)
{
    /* A journal gets its id from the seed, and two that are read together must differ. */
    day = day_draw((unsigned)settings.replicas);
    settings.strategy = settings.strategy ?: "RollingUpdate";
    settings.is_parallel = true;
    settings.startup_s = 5;
    settings.recorders = 1;
    day->settings = settings;
    day_begin(day);
    cluster_begin(day->scene);
    snprintf(day->image, sizeof(day->image), "db:%s", tag);
    cluster_create_workload(day, settings.replicas);
}

static void install(struct settings settings)
{
    create_with(settings, "v1");
    day_wait(day, 60);
}
#define INSTALL(...) install((struct settings){__VA_ARGS__})

static int finish(void **state)
{
    (void)state;
    if (day->programs->manager)
        recorders_stop(day);
    json_delete(STEAL(cluster.texts));
    day_free(STEAL(day));
    memset(&reading, 0, sizeof(reading));
    return 0;
}

static void deploy(const char *tag, int wait_s)
{
    snprintf(day->image, sizeof(day->image), "db:%s", tag);
    cluster_deploy(day);
    day_wait(day, wait_s);
}

static void scale(int replicas, int wait_s)
{
    cluster_scale(day, replicas);
    day_wait(day, wait_s);
}

static void delete_pod(int ordinal, int wait_s)
{
    cluster_delete_pod(day, ordinal);
    day_wait(day, wait_s);
}

static void fail_probe(int ordinal, int seconds)
{
    day->failing |= 1U << ordinal;
    day_wait(day, seconds);
    day->failing &= ~(1U << ordinal);
}

/* --- queries -------------------------------------------------------------------------------------------- */

static void take_remark(void *context, const char *sentence)
{
    (void)context;
    reading.remarks = TEXT("%s%s\n", reading.remarks, sentence);
}

/* Ends the day. The command is "list", "stats", an export or SQL. */
static const char *run(const char *command, enum sheet_format format)
{
    if (!day->time.until_us)
        day_end(day);
    const char *path = TEXT("%s.out", day->journals[0]);
    const char *journals[] = {day->journals[0], reading.other_journal};
    int fd = creat(path, 0600);
    ENSURE(fd >= 0);
    struct out out;
    out_init(&out, fd);
    struct audit audit = {
        .out = &out, .look.format = format, .now_us = day->time.until_us, .notice = take_remark};
    reading.remarks = "";
    assert_int_equal(audit_open(&audit, journals, journals[1] ? 2 : 1, NULL), 0);
    struct audit_export export = {.run = str_equal(command, "list") ? audit_list : NULL};
    for (size_t i = 0; i < audit_export_count; i++)
        if (str_equal(audit_exports[i].name, command))
            export = audit_exports[i];
    CLEANUP_ERROR struct error *err = NULL;
    int r = export.run                    ? export.run(&audit, &reading.filter, &err)
            : str_equal(command, "stats") ? audit_stats(&audit, &reading.filter, false, &err)
                                          : audit_sql(&audit, command, NULL, &reading.filter, &err);
    if (r < 0 || out_flush(&out, &err) < 0)
        fail_msg("%s: %s", command, error_text(err));
    audit_close(&audit);
    out_done(&out);
    close(fd);
    return keep_text(whole_file(path, NULL));
}

static const char *answer(const char *query)
{
    CLEANUP_JSON cJSON *row = from_yaml(run(TEXT("SELECT CAST((%s) AS TEXT) AS answer", query), SHEET_JSONL));
    return TEXT("%s", json_str(row, "answer") ?: "");
}
#define assert_answer(query, wanted) assert_string_equal(answer(query), wanted)
#define assert_seconds(query, low, high) assert_in_range(strtol(answer(query), NULL, 10), low, high)

/* Queries see the journal as it is now, while its recorder runs. */
static void read_live(void)
{
    day->time.until_us = cluster_now_us(day);
}

/* The postmortem, in Markdown. */
static const char *page(void)
{
    if (!day->time.until_us)
        day_end(day);
    struct reports reports = reports_read(day);
    const char *text = TEXT("%s", reports.page);
    reports_done(&reports);
    return text;
}

static int count_of(const char *text, const char *part)
{
    int count = 0;
    for (const char *at = strstr(text, part); at; at = strstr(at + 1, part))
        count++;
    return count;
}

/* --- incidents ------------------------------------------------------------------------------------------ */

SCENARIO(a_late_recorder_counts_no_time_that_a_pod_served)
{
    INSTALL(.replicas = 2, .start = START_LATE);
    fail_probe(0, 200);
    day->failing = pods_below(2);
    recorders_start_in(day, 5);
    day_wait(day, 15);
    day->failing = 0;
    assert_seconds("SELECT sum(none_ready_s) FROM incidents", 13, 17);
}

SCENARIO(a_full_outage_counts_after_flapping)
{
    INSTALL(.replicas = 2);
    for (int i = 0; i < 12; i++) {
        fail_probe(0, 3);
        day_wait(day, 3);
    }
    day->failing = pods_below(2);
    day_wait(day, 35);
    day->failing = 0;
    assert_seconds("SELECT sum(none_ready_s) FROM incidents", 33, 37);
}

SCENARIO(a_long_eviction_of_the_only_pod_is_an_incident)
{
    INSTALL(.replicas = 1);
    cluster_evict_pod(day, 0);
    fail_probe(0, 130);
    assert_seconds("SELECT none_ready_s FROM incidents", 128, 133);
}

SCENARIO(a_restart_of_a_pod_that_stays_ready_is_an_incident)
{
    INSTALL(.replicas = 1);
    char now[TIME_TEXT_SIZE];
    time_format_micros(cluster_now_us(day), now);
    request("PATCH", PODS_PATH "/db-0/status", KUBE_MERGE,
            TEXT("{status: {containerStatuses: [{name: db, image: 'db:v1', ready: true, restartCount: 1,"
                 " state: {running: {}}, lastState: {terminated: {exitCode: 137, finishedAt: '%.19sZ'}}}]}}",
                 now));
    assert_answer("SELECT exit_code FROM incidents", "137");
}

SCENARIO(a_slow_start_is_no_lost_node)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    cluster_delete_pod(day, 0);
    fail_probe(0, 200);
    assert_answer("SELECT count(*) FROM entries WHERE detail LIKE '%NodeLost%'", "0");
    assert_answer("SELECT bound FROM incidents", "exact");
}

SCENARIO(a_repair_at_zero_is_part_of_the_incident)
{
    INSTALL(.replicas = 1);
    day->failing = 1;
    day_wait(day, 60);
    scale(0, 3400);
    day->failing = 0;
    scale(1, 0);
    assert_seconds("SELECT duration_s FROM incidents", 3460, 3500);
    assert_contains(page(), "| | At 0 replicas for 57m");
    assert_contains(page(), "**Longest:** 57m");
}

SCENARIO(an_hour_at_zero_ends_the_incident_at_the_scale_down)
{
    INSTALL(.replicas = 1);
    day->failing = 1;
    day_wait(day, 60);
    scale(0, 3700);
    day->failing = 0;
    scale(1, 0);
    assert_seconds("SELECT sum(duration_s) FROM incidents", 58, 62);
    assert_null(strstr(page(), "No recovery"));
}

/* kubesim has no scheduler, but its kubelet leaves the pods of other nodes alone. */
static void add_unschedulable_pod(int wait_s)
{
    INSTALL(.replicas = 1, .strategy = "OnDelete");
    edit(APPS "/statefulsets/db", "{spec: {template: {spec: {nodeName: elsewhere}}}}");
    scale(2, 1);
    edit(PODS_PATH "/db-1/status",
         "{status: {conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]}}");
    day_wait(day, wait_s);
}

SCENARIO(a_new_replica_may_wait_four_minutes_for_a_node)
{
    add_unschedulable_pod(240);
    scale(1, 0);
    assert_answer(INCIDENTS, "0");
}

SCENARIO(a_new_replica_without_a_node_for_six_minutes_is_an_incident)
{
    add_unschedulable_pod(360);
    scale(1, 0);
    assert_answer("SELECT reason FROM incidents", "Unschedulable");
    assert_seconds("SELECT duration_s FROM incidents", 358, 366);
}

SCENARIO(a_gap_does_not_hide_the_recorded_wait_for_a_node)
{
    add_unschedulable_pod(900);
    recorders_kill_for(day, 20);
    scale(1, 30);
    assert_answer("SELECT reason FROM incidents", "Unschedulable");
}

SCENARIO(a_volume_that_is_lost_in_a_drain_is_an_incident)
{
    INSTALL(.replicas = 1, .has_volumes = true);
    delete_object(V1 "/persistentvolumeclaims/data-db-0");
    day_wait(day, 5);
    cluster_evict_pod(day, 0);
    assert_answer(INCIDENTS, "1");
    assert_seconds("SELECT none_ready_s FROM incidents", 1, 29);
}

SCENARIO(the_volume_of_a_removed_replica_may_be_deleted)
{
    INSTALL(.replicas = 2, .has_volumes = true);
    scale(1, 20);
    delete_object(V1 "/persistentvolumeclaims/data-db-1");
    day_wait(day, 5);
    scale(2, 0);
    assert_answer(INCIDENTS, "0");
}

SCENARIO(a_takeover_by_a_standby_ends_the_downtime)
{
    INSTALL(.replicas = 2, .has_standbys = true, .strategy = "OnDelete");
    fail_probe(0, 10);
    day->active = day->successor = 1;
    assert_seconds("SELECT sum(none_ready_s) FROM incidents", 8, 12);
    assert_seconds("SELECT sum(duration_s) FROM incidents", 8, 12);
}

SCENARIO(stopping_a_former_active_pod_is_no_incident)
{
    INSTALL(.replicas = 2, .has_standbys = true, .strategy = "OnDelete");
    delete_pod(0, 3);
    day->active = day->successor = 1;
    day_wait(day, 900);
    scale(0, 60);
    scale(2, 0);
    assert_answer(INCIDENTS, "0");
}

SCENARIO(a_recorder_that_starts_in_a_rollout_finds_no_incident)
{
    INSTALL(.replicas = 2, .start = START_LATE);
    recorders_start_in(day, 4);
    deploy("v2", 60);
    assert_answer(INCIDENTS, "0");
}

/* The recorder cannot tell a slow first start from an outage. */
SCENARIO(a_workload_that_is_found_down_is_not_called_free_of_outages)
{
    create_with((struct settings){.replicas = 1, .start = START_LATE}, "v1");
    recorders_start_in(day, 60);
    fail_probe(0, 120);
    assert_contains(page(), "## db had no Ready pod when the recording began");
}

SCENARIO(without_an_active_pod_a_replaced_one_is_no_standby)
{
    INSTALL(.replicas = 1, .strategy = "OnDelete", .start = START_LATE);
    cluster_evict_pod(day, 0);
    recorders_start_in(day, 60);
    fail_probe(0, 120);
    assert_seconds("SELECT sum(duration_s) FROM outages", 115, 122);
    assert_contains(page(), "## db was down for at least 1m59s");
}

SCENARIO(a_replaced_standby_has_no_outage_while_the_active_pod_is_down)
{
    INSTALL(.replicas = 2, .has_standbys = true, .start = START_LATE);
    delete_pod(1, 900);
    recorders_start_in(day, 60);
    fail_probe(0, 120);
    assert_answer("SELECT group_concat(pod) FROM outages", "db-0");
}

SCENARIO(a_replaced_standby_has_no_outage_while_the_active_pod_serves)
{
    INSTALL(.replicas = 2, .has_standbys = true, .start = START_LATE);
    delete_pod(1, 900);
    recorders_start_in(day, 60);
    day_wait(day, 120);
    assert_answer("SELECT count(*) FROM outages", "0");
    assert_answer(INCIDENTS, "0");
}

SCENARIO(an_error_that_is_found_does_not_follow_the_rollback)
{
    INSTALL(.replicas = 2, .strategy = "OnDelete", .start = START_LATE);
    deploy("none", 1);
    delete_pod(1, 60);
    recorders_start_in(day, 30);
    deploy("v1", 60);
    assert_contains(page(), "| db-1 | already down when first seen |");
    assert_contains(page(), "when the record ends |\n| 07:02:22 | ◆ | helm rolled back");
}

SCENARIO(a_rollout_before_the_recording_has_no_recorded_end)
{
    INSTALL(.replicas = 2, .start = START_LATE);
    deploy("v2", 300);
    recorders_start_in(day, 30);
    fail_probe(0, 120);
    assert_contains(page(), "end not recorded");
}

SCENARIO(crashes_that_are_found_can_be_older_than_their_fix)
{
    INSTALL(.replicas = 1, .strategy = "OnDelete", .start = START_LATE);
    for (int crash = 0; crash < 2; crash++) {
        cluster_kill_container(day, 0);
        day_wait(day, 60);
    }
    deploy("v2", 60);
    cluster_kill_container(day, 0);
    recorders_start_in(day, 5);
    fail_probe(0, 60);
    assert_contains(page(), "| already down when first seen, and had restarted before |");
}

SCENARIO(a_first_crash_that_is_found_follows_the_change)
{
    INSTALL(.replicas = 1, .strategy = "OnDelete", .start = START_LATE);
    deploy("v2", 60);
    cluster_kill_container(day, 0);
    recorders_start_in(day, 5);
    fail_probe(0, 60);
    assert_contains(page(), "| already down when first seen |");
}

SCENARIO(a_crash_loop_that_is_found_has_no_exact_start)
{
    INSTALL(.replicas = 1, .start = START_LATE);
    deploy("v2", 30);
    for (int crash = 0; crash < 3; crash++) {
        day_wait(day, 50);
        cluster_kill_container(day, 0);
    }
    recorders_start_in(day, 5);
    fail_probe(0, 60);
    assert_contains(page(), "and had restarted before |");
    assert_null(strstr(page(), " before the incident: helm"));
    assert_contains(page(), " or earlier |  | kubesim-node-"); /* its first Ready */
}

SCENARIO(a_crashing_pod_that_was_never_ready_is_down_from_its_creation)
{
    INSTALL(.replicas = 1, .start = START_LATE);
    deploy("crash", 100);
    recorders_start_in(day, 5);
    day_wait(day, 60);
    assert_contains(page(), "| 07:01:22 | db-0 | already down");
}

SCENARIO(a_new_pod_does_not_fail_on_the_node_of_the_old_one)
{
    INSTALL(.replicas = 2);
    deploy("none", 60);
    assert_contains(page(), "| ErrImagePull in the new pod |");
}

SCENARIO(pods_that_another_controller_took_are_not_ready_throughout)
{
    INSTALL(.replicas = 1, .start = START_LATE);
    recorders_start_in(day, 1);
    day_wait(day, 30);
    cluster_delete_workload(day, "Orphan");
    day_wait(day, 5);
    create(V1 "/configmaps", "{apiVersion: v1, kind: ConfigMap, metadata: {name: heir}}");
    edit(PODS_PATH "/db-0", TEXT("metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: heir, "
                                 "uid: %s, controller: true}]}",
                                 uid_of(V1 "/configmaps/heir")));
    fail_probe(0, 60);
    assert_contains(page(), "## db had no outage while recorded");
    assert_contains(page(), "Another controller took pods of StatefulSet/db at");
}

/* These run once for each kind, which is the test's initial state. */
static bool is_neoset(void **state)
{
    return str_equal(*state, "NeoSet");
}

SCENARIO(a_failed_installation_is_down_from_its_creation)
{
    const char *beginning = "SELECT begun || ' ' || reason FROM incidents";
    create_with((struct settings){.replicas = 1, .is_neoset = is_neoset(state)}, "none");
    day_wait(day, 80);
    read_live();
    const char *while_open = answer(beginning);
    assert_contains(while_open, "ErrImagePull");
    assert_contains(page(), "| ◆ | kubectl created ");
    day->time.until_us = 0;
    deploy("v1", 2);
    delete_pod(0, 0);
    assert_answer(beginning, while_open);
    assert_seconds("SELECT below_desired_s FROM incidents", 90, 95);
}

SCENARIO(a_report_just_after_a_recovery_has_its_end)
{
    INSTALL(.replicas = 1, .is_neoset = is_neoset(state));
    fail_probe(0, 40);
    day_wait(day, 1);
    read_live();
    assert_answer("SELECT bound FROM incidents", "exact");
    assert_answer("SELECT \"end\" FROM outages", "ready");
    assert_contains(page(), "db was down for 40.");
    assert_contains(page(), "1| Ready replicas");
}

/* The journal does not have the recovery yet. */
SCENARIO(a_lower_bound_holds_at_the_moment_of_a_recovery)
{
    INSTALL(.replicas = 1, .is_neoset = is_neoset(state));
    fail_probe(0, 40);
    read_live();
    day->time.until_us += 4 * US_PER_S;
    assert_answer("SELECT bound FROM incidents", "at_least");
    assert_seconds("SELECT none_ready_s FROM incidents", 35, 40);
    assert_seconds("SELECT duration_s FROM outages", 35, 40);
}

SCENARIO(a_forced_deletion_is_not_drawn_as_planned)
{
    INSTALL(.replicas = 2, .is_neoset = is_neoset(state));
    for (int i = 0; i < 2; i++)
        request("DELETE", TEXT(PODS_PATH "/db-%d", i), KUBE_JSON,
                "{apiVersion: v1, kind: DeleteOptions, gracePeriodSeconds: 0}");
    assert_contains(page(), "db-0 was deleted by force");
    assert_contains(page(), "not Ready, no failure recorded");
    assert_null(strstr(page(), "as planned"));
}

SCENARIO(a_recreation_over_orphaned_pods_has_its_own_time)
{
    INSTALL(.replicas = 2, .is_neoset = is_neoset(state));
    const char *deleted = TEXT("| %.8s | ◆ | 1m01s before the incident: an unknown client deleted",
                               day_clock(cluster_now_us(day)).text);
    cluster_delete_workload(day, "Orphan");
    day_wait(day, 40);
    cluster_create_workload(day, 2);
    day_wait(day, 20);
    fail_probe(0, 20);
    if (is_neoset(state)) {
        assert_contains(page(), "20.1s before the incident: an unknown client adopted");
    } else {
        assert_contains(page(), "20.1s before the incident: kubectl recreated");
        assert_contains(page(), deleted);
    }
}

SCENARIO(a_pod_that_does_not_stop_is_no_lost_node)
{
    INSTALL(.replicas = 2, .is_neoset = is_neoset(state));
    /* Kubernetes marks only a pod that was Ready, so nothing says why this one hangs. */
    day->failing = 1;
    day_wait(day, 5);
    cluster_lose_node(day, 0, true);
    delete_pod(0, 200);
    assert_answer("SELECT count(*) FROM members WHERE state = 'terminating' AND ended ISNULL", "1");
    assert_answer("SELECT count(*) FROM entries WHERE action = 'trouble' AND detail LIKE '%NodeLost%'", "0");
}

SCENARIO(a_time_without_pods_is_not_denied)
{
    INSTALL(.replicas = 1, .is_neoset = is_neoset(state));
    scale(0, 150);
    scale(1, 0);
    assert_contains(page(), "## db was at 0 replicas for 2m31s, and had pods that were not Ready yet for 1");
    const char *journal = day->journals[0];
    const char *csv =
        keep_text(whole_file(TEXT("%.*sdowntime.csv", (int)(basename(journal) - journal), journal), NULL));
    assert_contains(csv, "at_zero_s");
    assert_contains(csv, ",151.0");
    assert_contains(csv, ",0.000000,0.000000,\"exact\",0,");
}

SCENARIO(the_flaps_of_a_pod_are_no_long_outage)
{
    INSTALL(.replicas = 2, .is_neoset = is_neoset(state));
    for (int i = 0; i < 13; i++) {
        fail_probe(0, 3);
        day_wait(day, 40);
    }
    read_live();
    assert_answer("SELECT count(*) FROM outages WHERE duration_s < 5 AND bound = 'exact'", "13");
    assert_answer("SELECT count(*) FROM events WHERE event = 'pod-up' AND duration_s < 5", "13");
    assert_null(strstr(page(), "No recovery is recorded"));
    reading.filter.is_troubled = true;
    assert_contains(run("list", SHEET_SHORT), "went down 3 times");
    assert_null(strstr(run("list", SHEET_SHORT), "open"));
}

SCENARIO(a_workload_that_is_created_again_lists_its_new_image)
{
    INSTALL(.replicas = 2, .is_neoset = is_neoset(state));
    cluster_delete_workload(day, "Background");
    snprintf(day->image, sizeof(day->image), "db:v2");
    cluster_create_workload(day, 2);
    assert_contains(run("list", SHEET_JSONL), "db:v2");
    reading.filter.limit = 2;
    assert_contains(run("list", SHEET_SHORT), "v2");
}

SCENARIO(a_neoset_that_finds_its_predecessors_pods_lists_its_new_image)
{
    INSTALL(.replicas = 2, .is_neoset = true);
    request("PATCH", PODS_PATH "/db-1", KUBE_MERGE, "{metadata: {finalizers: [example.com/hold]}}");
    cluster_delete_workload(day, "Background");
    day_wait(day, 1);
    snprintf(day->image, sizeof(day->image), "db:v2");
    cluster_create_workload(day, 2);
    day_wait(day, 15);
    request("PATCH", PODS_PATH "/db-1", KUBE_MERGE, "{metadata: {finalizers: null}}");
    day_wait(day, 60);
    assert_answer("SELECT group_concat(kind || ' ' || changes) FROM operations WHERE changes LIKE '%v2%'",
                  "adopt image: db:v1 -> db:v2");
    assert_contains(run("list", SHEET_SHORT), "v2");
}

/* --- releases ------------------------------------------------------------------------------------------- */

SCENARIO(an_operators_deletions_belong_to_the_rollout)
{
    INSTALL(.replicas = 2, .strategy = "OnDelete");
    deploy("v2", 5);
    delete_pod(1, 20);
    delete_pod(0, 20);
    assert_answer(VERDICTS, "db:v2 served");
    assert_answer("SELECT group_concat(outages.reason) FROM outages JOIN operations USING (whole_operation)",
                  "Updating,Updating");
    assert_seconds("SELECT outage_s FROM operations WHERE kind = 'rollout'", 10, 20);
    reading.filter.is_troubled = true;
    assert_string_equal(run("list", SHEET_JSONL), "");
}

SCENARIO(a_late_deletion_belongs_to_the_rollout_in_any_range)
{
    INSTALL(.replicas = 2, .strategy = "OnDelete");
    deploy("v2", 5);
    int64_t deployed_us = cluster_now_us(day);
    delete_pod(1, 4000);
    reading.filter.since_us = cluster_now_us(day) - 10 * US_PER_S;
    delete_pod(0, 20);
    assert_contains(run("outages", SHEET_JSONL), "\"Updating\"");
    reading.filter = (struct audit_filter){.until_us = deployed_us};
    assert_seconds("SELECT outage_s FROM operations WHERE kind = 'rollout'", 10, 20);
}

SCENARIO(an_outage_on_the_old_template_is_not_that_of_a_held_rollout)
{
    INSTALL(.replicas = 2, .strategy = "OnDelete");
    deploy("v2", 20);
    day->failing = pods_below(1);
    day_wait(day, 40);
    delete_pod(0, 10);
    cluster_kill_container(day, 0);
    day_wait(day, 10);
    day->failing = 0;
    day_wait(day, 60);
    delete_pod(1, 30);
    assert_answer(INCIDENTS, "1");
    assert_seconds("SELECT outage_s FROM operations WHERE kind = 'rollout'", 5, 10);
}

SCENARIO(a_report_ends_at_until)
{
    INSTALL(.replicas = 2);
    fail_probe(0, 20);
    day_wait(day, 30);
    const struct audit_filter earlier = {.namespace = "default", .until_us = cluster_now_us(day)};
    day_wait(day, 30);
    deploy("v2", 60);
    assert_contains(page(), "db:v2");
    assert_null(strstr(keep_text(postmortem_of(day->journals[0], day->time.until_us, earlier)), "v2"));
}

SCENARIO(the_statefulset_controller_deletes_a_pod_that_has_ended)
{
    INSTALL(.replicas = 2);
    request("PATCH", PODS_PATH "/db-0/status", KUBE_MERGE, "{status: {phase: Succeeded}}");
    day_wait(day, 30);
    assert_contains(page(), "db-0 was deleted after it had ended");
    assert_null(strstr(page(), "outside a rolling update"));
}

/* 0.9 noted a pod that had ended in the same way. */
SCENARIO(the_deleter_of_a_pod_whose_containers_have_exited_is_left_open)
{
    INSTALL(.replicas = 2);
    char now[TIME_TEXT_SIZE];
    time_format_seconds(cluster_now_us(day), now);
    request("PATCH", PODS_PATH "/db-0/status", KUBE_MERGE,
            TEXT("{status: {containerStatuses: [{name: db, image: 'db:v1', ready: false, restartCount: 0,"
                 " state: {terminated: {exitCode: 0, finishedAt: '%s'}}}]}}",
                 now));
    delete_pod(0, 30);
    assert_contains(page(), "db-0 was deleted outside a rolling update");
}

SCENARIO(a_release_that_is_fixed_forward_had_an_incident)
{
    INSTALL(.replicas = 1, .strategy = "OnDelete");
    deploy("unready", 5);
    delete_pod(0, 60);
    deploy("v2", 2);
    delete_pod(0, 0);
    assert_answer(VERDICTS, "db:unready incident, db:v2 served");
    assert_seconds("SELECT none_ready_s FROM incidents", 65, 75);
}

SCENARIO(a_release_that_completes_and_crashes_has_that_verdict)
{
    INSTALL(.replicas = 2);
    deploy("v2", 60);
    cluster_kill_container(day, 0);
    day_wait(day, 60);
    int64_t before_undo_us = cluster_now_us(day) - 5 * US_PER_S;
    deploy("v1", 60);
    assert_answer(VERDICTS, "db:v2 incident-rolled-back, db:v1 served");
    assert_answer("SELECT outcome FROM operations WHERE \"to\" = 'db:v2'", "completed");
    assert_contains(run("stats", SHEET_JSONL), "\"rolled_back\":1,\"with_incident\":1");
    reading.filter.until_us = before_undo_us;
    assert_answer(VERDICTS, "db:v2 incident");
}

SCENARIO(a_drain_is_not_the_fault_of_a_release)
{
    INSTALL(.replicas = 1);
    deploy("v2", 60);
    cluster_evict_pod(day, 0);
    fail_probe(0, 60);
    assert_answer(INCIDENTS, "1");
    assert_answer(VERDICTS, "db:v2 served");
}

SCENARIO(an_undo_and_its_rollback_are_one_row_on_a_terminal)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    deploy("v2", 60);
    deploy("v1", 60);
    assert_answer("SELECT group_concat(kind) FROM operations", "scale,rollout,undo,rollout");
    assert_int_equal(count_of(run("list", SHEET_TABLE), "/db "), 4);
    assert_int_equal(count_of(run("list", SHEET_SHORT), "/db "), 3);
}

SCENARIO(a_second_try_is_no_rollback)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    deploy("crash", 60);
    deploy("v1", 200);
    deploy("crash", 60);
    assert_answer(VERDICTS, "db:crash incident-rolled-back, db:v1 served, db:crash incident");
    assert_answer("SELECT group_concat(change LIKE 'rollout%') FROM incidents", "1,1");
    assert_answer("SELECT group_concat(undo) FROM operations WHERE kind = 'rollout'", "0,1,1");
}

SCENARIO(a_return_to_a_release_that_recovered_is_a_rollback)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    deploy("v2", 60);
    fail_probe(0, 15);
    day_wait(day, 60);
    deploy("crash", 60);
    deploy("v2", 200);
    assert_answer(VERDICTS, "db:v2 incident, db:crash incident-rolled-back, db:v2 served");
}

SCENARIO(a_restart_for_a_resize_is_not_the_fault_of_a_release)
{
    INSTALL(.replicas = 1);
    edit(APPS "/statefulsets/db",
         "{spec: {template: {spec: {containers: [{name: db, image: 'db:v2', resources: {requests: {memory: "
         "64Mi}}, resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]}]}}}}");
    day_wait(day, 60);
    request("PATCH", PODS_PATH "/db-0/resize", "application/strategic-merge-patch+json",
            "{spec: {containers: [{name: db, resources: {requests: {memory: 96Mi}}}]}}");
    assert_answer("SELECT max(restarts) FROM members", "1");
    assert_answer(VERDICTS, "db:v2 served");
}

static const char *revision_of_pod(void)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(day->scene->server, PODS_PATH "/db-0");
    return TEXT("%s", kube_object_label(pod, KUBE_REVISION_LABEL));
}

/* Only an undo has a mark, which names the revision and its next number. */
static void patch_with_neosetctl(const char *tag, const char *mark)
{
    request("PATCH", SETS_PATH "/db?fieldManager=neosetctl", KUBE_MERGE,
            TEXT("{metadata: {annotations: {%s}}, spec: {template: {spec: {containers: [{name: db, image: "
                 "'db:%s', readinessProbe: {tcpSocket: {port: 1}}}]}}}}",
                 mark ? TEXT(HISTORY_UNDO_ANNOTATION ": %s", mark) : "", tag));
}

SCENARIO(neosetctl_undo_is_always_a_rollback)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    deploy("crash", 60);
    const char *crash = revision_of_pod();
    deploy("v2", 200);
    patch_with_neosetctl("crash", TEXT("%s/4", crash));
    assert_answer(VERDICTS, "db:crash incident, db:v2 rolled-back, db:crash incident");
}

SCENARIO(neosetctl_apply_can_be_a_second_try)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    deploy("crash", 60);
    deploy("v2", 200);
    patch_with_neosetctl("crash", NULL);
    assert_answer(VERDICTS, "db:crash incident, db:v2 served, db:crash incident");
}

SCENARIO(an_earlier_undo_makes_no_second_try_a_rollback)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    const char *first = revision_of_pod();
    deploy("crash", 60);
    patch_with_neosetctl("v1", TEXT("%s/3", first));
    day_wait(day, 200);
    patch_with_neosetctl("crash", NULL);
    assert_answer(VERDICTS, "db:crash incident-rolled-back, db:v1 served, db:crash incident");
    assert_null(strstr(page(), "rolled back db:v1"));
}

SCENARIO(the_installation_is_no_suspect)
{
    INSTALL(.replicas = 2, .start = START_LATE);
    recorders_start_in(day, 0);
    day_wait(day, 30);
    fail_probe(0, 30);
    assert_answer(INCIDENTS, "1");
    assert_null(strstr(page(), " deployed "));
    assert_null(strstr(page(), ". Then db-0"));
}

SCENARIO(the_opening_names_the_release_that_failed)
{
    INSTALL(.replicas = 2, .is_neoset = true, .strategy = "InPlace");
    deploy("v2", 60);
    deploy("unready", 400);
    assert_answer(VERDICTS, "db:v2 served, db:unready incident");
    const char *text = page(), *opening = TEXT("%.*s", (int)(strstr(text, "```") - text), text);
    assert_contains(opening, "unready");
    assert_null(strstr(opening, "db:v1"));
}

/* --- what is missing ------------------------------------------------------------------------------------ */

static void assert_each_query_names_gaps(int lines)
{
    static const char *const commands[] = {
        "list", "stats", "incidents", "outages", "members", "operations", "SELECT * FROM incidents, outages"};
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
        run(commands[i], SHEET_JSONL);
        if (count_of(reading.remarks, "not recorded") != lines)
            fail_msg("%s says: %s", commands[i], reading.remarks);
    }
}

SCENARIO(a_query_over_unrecorded_time_says_so_once)
{
    INSTALL(.replicas = 1);
    day_wait(day, 600);
    int64_t killed_us = cluster_now_us(day);
    recorders_kill_for(day, 60);
    day_wait(day, 200);
    int64_t later_us = cluster_now_us(day);
    assert_each_query_names_gaps(1);
    assert_seconds("SELECT duration_s FROM events WHERE event = 'leader-changed'", 60, 170);
    reading.filter = (struct audit_filter){.until_us = killed_us - 120 * US_PER_S};
    assert_each_query_names_gaps(0);
    reading.filter = (struct audit_filter){.since_us = killed_us, .until_us = later_us};
    assert_each_query_names_gaps(1);
    /* The recorder stops at the end of the day. */
    reading.filter = (struct audit_filter){.since_us = later_us};
    assert_each_query_names_gaps(1);
}

static void name_cluster(const char *uid)
{
    CLEANUP_JSON cJSON *uids = from_yaml(TEXT("{/api/v1/namespaces/kube-system: %s}", uid));
    journal_set_cluster(day->programs->journal, uids);
}

SCENARIO(two_clusters_share_no_workload)
{
    INSTALL(.replicas = 2);
    name_cluster("staging");
    deploy("candidate", 200);
    day_end(day);
    size_t length = 0;
    CLEANUP_FREE char *staging = whole_file(day->journals[0], &length);
    finish(NULL);

    INSTALL(.replicas = 1);
    name_cluster("production");
    day_wait(day, 60);
    fail_probe(0, 20);
    reading.other_journal = TEXT("%s.staging", day->journals[0]);
    int fd = creat(reading.other_journal, 0600);
    ENSURE(fd >= 0);
    assert_int_equal(write(fd, staging, length), length);
    close(fd);
    assert_answer("SELECT group_concat(cluster || ' ' || change) FROM incidents", "production creation");
    assert_answer("SELECT cluster FROM outages WHERE reason = 'Updating'", "staging");
    assert_answer(VERDICTS, "db:candidate served");
}

/* --- bad days ------------------------------------------------------------------------------------------- */

static void read_last_minute_after_ten_days(void)
{
    for (int i = 0; i < 10; i++) { /* asleep, which is faster to simulate */
        env_sim_freeze(day->programs->env, 86400 * US_PER_S);
        env_sim_run_for(day->scene->world, 86400 * US_PER_S);
        day_wait(day, 120);
    }
    read_live();
    reading.filter.since_us = cluster_now_us(day) - 60 * US_PER_S;
}

SCENARIO(a_stall_of_ten_days_is_in_the_report_of_the_last_minute)
{
    INSTALL(.replicas = 2, .is_neoset = true, .has_volumes = true);
    cluster_delete_pvc(day, 0);
    day_wait(day, 120);
    read_last_minute_after_ten_days();
    assert_answer(INCIDENTS, "1");
    reading.filter.since_us = 0;
    assert_answer("SELECT count(*) FROM events WHERE event = 'stalled'", "1");
}

SCENARIO(an_outage_of_ten_days_is_in_the_report_of_the_last_minute)
{
    INSTALL(.replicas = 2, .is_neoset = is_neoset(state));
    day->failing = 1;
    day_wait(day, 60);
    read_last_minute_after_ten_days();
    assert_answer("SELECT group_concat(pod || ' ' || reason) FROM outages", "db-0 NotReady");
    assert_seconds("SELECT duration_s / 86400 FROM outages", 10, 10);
    assert_answer(INCIDENTS, "1");
}

SCENARIO(an_export_of_a_reconstructed_time_says_what_it_has)
{
    INSTALL(.replicas = 1, .start = START_LATE);
    recorders_start_in(day, 5);
    day_wait(day, 60);
    run("outages", SHEET_CSV);
    assert_int_equal(count_of(reading.remarks, "only what can be proven"), 1);
    answer("SELECT count(*) FROM outages, incidents");
    assert_int_equal(count_of(reading.remarks, "only what can be proven"), 1);
    reading.filter.since_us = day->time.until_us - 10 * US_PER_S;
    run("outages", SHEET_CSV);
    assert_int_equal(count_of(reading.remarks, "only what can be proven"), 0);
}

static void expect_folded_flaps_to_count(int down_s, int ready_s)
{
    enum { FLAPS = 60 };
    INSTALL(.replicas = 1);
    const int64_t begun_us = cluster_now_us(day);
    for (int i = 0; i < FLAPS; i++) {
        fail_probe(0, down_s);
        day_wait(day, ready_s);
    }
    day_wait(day, 1000);
    int edges = 0;
    const int64_t true_s =
        truth_down_us(&day->truth, (struct period){begun_us, cluster_now_us(day)}, 0, &edges) / US_PER_S;
    assert_int_equal(edges, 2 * FLAPS);
    const int64_t low = true_s - 2, high = true_s + 2;
    assert_seconds("SELECT count(*) FROM phases WHERE phase = 'folded'", 1, 3);
    assert_seconds("SELECT sum(duration_s) FROM outages WHERE bound = 'exact'", low, high);
    assert_seconds("SELECT sum(duration_s) FROM phases WHERE outage", low, high);
    assert_seconds("SELECT sum(duration_s) FROM events WHERE event = 'pod-up'", low, high);
    assert_seconds("SELECT sum(none_ready_s) FROM incidents", low, high);
    struct reports reports = reports_read(day);
    assert_in_range(row_seconds(reports.downtime, "none_ready_s"), low, high);
    reports_done(&reports);
}

SCENARIO(a_fold_in_which_the_pod_mostly_served_counts_its_time_down)
{
    expect_folded_flaps_to_count(3, 9);
}

SCENARIO(a_fold_in_which_the_pod_was_mostly_down_counts_only_that)
{
    expect_folded_flaps_to_count(9, 3);
}

SCENARIO(a_pod_without_the_gate_is_down_from_its_update)
{
    INSTALL(.replicas = 2, .is_neoset = true, .lacks_gate = true);
    deploy("v2", 120);
    assert_seconds("SELECT sum(duration_s) FROM phases WHERE phase = 'terminating'", 28, 32);
    const long seconds = strtol(answer("SELECT sum(duration_s) FROM phases WHERE outage"), NULL, 10);
    assert_seconds("SELECT sum(duration_s) FROM outages", seconds - 1, seconds + 1);
    assert_seconds("SELECT outage_s FROM operations WHERE kind = 'rollout'", seconds - 1, seconds + 1);
    assert_contains(page(), TEXT("## db was degraded for %ld.", seconds));
    assert_answer(VERDICTS, "db:v2 served");
}

/* Its first note precedes the repair, and a second one names that. */
SCENARIO(a_repair_counts_a_corrected_outage_once)
{
    INSTALL(.replicas = 1, .is_neoset = true);
    for (int i = 0; i < 11; i++) {
        fail_probe(0, 3);
        day_wait(day, 20);
    }
    delete_pod(0, 60);
    assert_answer("SELECT round(outage_s - (SELECT sum(duration_s) FROM outages WHERE whole_operation = "
                  "o.whole_operation), 1)"
                  " FROM operations AS o WHERE kind = 'repair'",
                  "0.0");
}

SCENARIO(each_figure_of_a_lost_node_is_a_lower_bound)
{
    INSTALL(.replicas = 1, .is_neoset = is_neoset(state));
    cluster_lose_node(day, 0, true);
    day_wait(day, 120);
    cluster_lose_node(day, 0, false);
    day_wait(day, 60);
    assert_answer("SELECT group_concat(bound) FROM outages", "at_least");
    assert_answer("SELECT bound FROM phases WHERE outage", "at_least");
    assert_answer("SELECT group_concat(DISTINCT bound) FROM events WHERE event LIKE '%-up'", "at_least");
    struct reports reports = reports_read(day);
    assert_string_equal(json_str(reports.downtime, "bound"), "at_least");
    reports_done(&reports);
}

static void set_clock_ahead(int seconds)
{
    env_sim_jump_wall(day->scene->world, seconds * US_PER_S - day->clock_ahead_us);
    day->clock_ahead_us = seconds * US_PER_S;
}

static void expect_true_downtime_with_clock_ahead(int seconds)
{
    INSTALL(.replicas = 2, .is_neoset = true, .has_volumes = true);
    day_wait(day, 700);
    set_clock_ahead(seconds);
    day_wait(day, 30);
    deploy("v2", 3);
    /* A change without a timestamp, while the pod is down. */
    edit(V1 "/persistentvolumeclaims/data-db-1/status", "{status: {capacity: {storage: 2Gi}}}");
    day_wait(day, 700);
    set_clock_ahead(0);
    day_wait(day, 700);
    assert_answer(INCIDENTS, "0");
    assert_answer("SELECT count(*) FROM outages", "2");
    assert_seconds("SELECT sum(duration_s) FROM outages", 10, 25);
    assert_seconds("SELECT sum(duration_s) FROM phases WHERE outage", 10, 25);
}

SCENARIO(a_clock_that_is_ahead_invents_no_downtime)
{
    expect_true_downtime_with_clock_ahead(600);
}

SCENARIO(a_clock_that_is_behind_counts_each_outage_once)
{
    expect_true_downtime_with_clock_ahead(-600);
}

#define TEST(name) cmocka_unit_test_teardown(name, finish)
#define TEST_KIND(name, kind)                                                                                \
    {                                                                                                        \
        #name " (" kind ")", name, NULL, finish, (char[])                                                    \
        {                                                                                                    \
            kind                                                                                             \
        }                                                                                                    \
    }
#define TEST_BOTH_KINDS(name) TEST_KIND(name, "StatefulSet"), TEST_KIND(name, "NeoSet")

int main(void)
{
    journal_fixture_use_memory();
    const struct CMUnitTest tests[] = {
        TEST(a_late_recorder_counts_no_time_that_a_pod_served),
        TEST(a_full_outage_counts_after_flapping),
        TEST(a_long_eviction_of_the_only_pod_is_an_incident),
        TEST(a_restart_of_a_pod_that_stays_ready_is_an_incident),
        TEST(a_slow_start_is_no_lost_node),
        TEST(a_repair_at_zero_is_part_of_the_incident),
        TEST(an_hour_at_zero_ends_the_incident_at_the_scale_down),
        TEST(a_new_replica_may_wait_four_minutes_for_a_node),
        TEST(a_new_replica_without_a_node_for_six_minutes_is_an_incident),
        TEST(a_gap_does_not_hide_the_recorded_wait_for_a_node),
        TEST(a_volume_that_is_lost_in_a_drain_is_an_incident),
        TEST(the_volume_of_a_removed_replica_may_be_deleted),
        TEST(a_takeover_by_a_standby_ends_the_downtime),
        TEST(stopping_a_former_active_pod_is_no_incident),
        TEST(a_recorder_that_starts_in_a_rollout_finds_no_incident),
        TEST(a_workload_that_is_found_down_is_not_called_free_of_outages),
        TEST(without_an_active_pod_a_replaced_one_is_no_standby),
        TEST(a_replaced_standby_has_no_outage_while_the_active_pod_is_down),
        TEST(a_replaced_standby_has_no_outage_while_the_active_pod_serves),
        TEST(an_error_that_is_found_does_not_follow_the_rollback),
        TEST(a_rollout_before_the_recording_has_no_recorded_end),
        TEST(crashes_that_are_found_can_be_older_than_their_fix),
        TEST(a_first_crash_that_is_found_follows_the_change),
        TEST(a_crash_loop_that_is_found_has_no_exact_start),
        TEST(a_crashing_pod_that_was_never_ready_is_down_from_its_creation),
        TEST(a_new_pod_does_not_fail_on_the_node_of_the_old_one),
        TEST(pods_that_another_controller_took_are_not_ready_throughout),
        TEST_BOTH_KINDS(a_failed_installation_is_down_from_its_creation),
        TEST_BOTH_KINDS(a_report_just_after_a_recovery_has_its_end),
        TEST_BOTH_KINDS(a_lower_bound_holds_at_the_moment_of_a_recovery),
        TEST_BOTH_KINDS(a_forced_deletion_is_not_drawn_as_planned),
        TEST_BOTH_KINDS(a_recreation_over_orphaned_pods_has_its_own_time),
        TEST_BOTH_KINDS(a_pod_that_does_not_stop_is_no_lost_node),
        TEST_BOTH_KINDS(a_time_without_pods_is_not_denied),
        TEST_BOTH_KINDS(the_flaps_of_a_pod_are_no_long_outage),
        TEST_BOTH_KINDS(a_workload_that_is_created_again_lists_its_new_image),
        TEST(a_restart_for_a_resize_is_not_the_fault_of_a_release),
        TEST(neosetctl_undo_is_always_a_rollback),
        TEST(neosetctl_apply_can_be_a_second_try),
        TEST(a_neoset_that_finds_its_predecessors_pods_lists_its_new_image),
        TEST(an_earlier_undo_makes_no_second_try_a_rollback),
        TEST(an_operators_deletions_belong_to_the_rollout),
        TEST(a_late_deletion_belongs_to_the_rollout_in_any_range),
        TEST(an_outage_on_the_old_template_is_not_that_of_a_held_rollout),
        TEST(a_report_ends_at_until),
        TEST(the_statefulset_controller_deletes_a_pod_that_has_ended),
        TEST(the_deleter_of_a_pod_whose_containers_have_exited_is_left_open),
        TEST(a_release_that_is_fixed_forward_had_an_incident),
        TEST(a_release_that_completes_and_crashes_has_that_verdict),
        TEST(a_drain_is_not_the_fault_of_a_release),
        TEST(an_undo_and_its_rollback_are_one_row_on_a_terminal),
        TEST(a_second_try_is_no_rollback),
        TEST(a_return_to_a_release_that_recovered_is_a_rollback),
        TEST(the_installation_is_no_suspect),
        TEST(the_opening_names_the_release_that_failed),
        TEST(a_query_over_unrecorded_time_says_so_once),
        TEST(two_clusters_share_no_workload),
        TEST_BOTH_KINDS(an_outage_of_ten_days_is_in_the_report_of_the_last_minute),
        TEST(a_stall_of_ten_days_is_in_the_report_of_the_last_minute),
        TEST(an_export_of_a_reconstructed_time_says_what_it_has),
        TEST(a_fold_in_which_the_pod_mostly_served_counts_its_time_down),
        TEST(a_fold_in_which_the_pod_was_mostly_down_counts_only_that),
        TEST(a_pod_without_the_gate_is_down_from_its_update),
        TEST_BOTH_KINDS(each_figure_of_a_lost_node_is_a_lower_bound),
        TEST(a_repair_counts_a_corrected_outage_once),
        TEST(a_clock_that_is_ahead_invents_no_downtime),
        TEST(a_clock_that_is_behind_counts_each_outage_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
