/* SPDX-License-Identifier: Apache-2.0
 *
 * The history of a StatefulSet, as the recorder journals it in virtual time. */
#include "cluster_scene.h"

#include "control/manager/notice.h"
#include "journal/kept_logs.h"
#include "journal/reader.h"
#include "journal/write/notes.h"
#include "recorder/recorder.h"

#define STS APPS "/statefulsets/db"
#define CREATED "scale 3 completed"
#define ROLLOUTS "kind = 'begin' AND action = 'rollout'"
#define DOWNS "action = 'down'"

static int prepare(void **state)
{
    setup(state);
    cluster_begin(*state);
    sim_server_apply_file(cluster.scene->server, "tools/kubesim/storage-class.yaml");
    kubesim_run_volumes(sim_server_kubesim(cluster.scene->server));
    kubesim_run_statefulsets(sim_server_kubesim(cluster.scene->server));
    cluster.scene->is_history_only = true;
    return 0;
}

static void start_recorder(struct program *program, const char *journal)
{
    make_program(cluster.scene, program, journal, "recorder");
    recorder_add(program->manager);
    manager_start(program->manager);
    run_for(10);
}

static void record(void)
{
    start_recorder(&cluster.scene->program, cluster.scene->files.path);
}

static void kill_recorder(void)
{
    kill_program(&cluster.scene->program);
}

static void create_statefulset(const char *image, const char *more)
{
    create(
        APPS "/statefulsets",
        TEXT("{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {%s replicas: 3,"
             " serviceName: db, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}},"
             " spec: {containers: [{name: db, image: '%s', readinessProbe: {initialDelaySeconds: 5, "
             "tcpSocket: {port: 1}}}]}},"
             " volumeClaimTemplates: [{metadata: {name: data},"
             " spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}",
             more, image));
    run_for(120);
}

static void record_new_set(const char *more)
{
    record();
    create_statefulset("db:1", more);
}

static void deploy(const char *image, int seconds)
{
    edit_as("helm", STS, TEXT("{spec: {template: {spec: {containers: [{name: db, image: '%s'}]}}}}", image));
    run_for(seconds);
}

static void change(const char *spec)
{
    edit(STS, TEXT("{spec: {%s}}", spec));
    run_for(120);
}

static void delete_pod(int ordinal)
{
    delete_object(TEXT(PODS_PATH "/db-%d", ordinal));
    run_for(120);
}

static void orphan_pods(void)
{
    request("DELETE", STS, KUBE_JSON, "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Orphan}");
    run_for(5);
}

static const char *operations_in(const char *journal)
{
    return TEXT("%s",
                journal_fixture_sql(
                    journal,
                    "SELECT group_concat(kind || ' ' || go_to || ' ' || coalesce(outcome, 'open'), ', ')"
                    " FROM (SELECT * FROM operation WHERE object = 'StatefulSet' ORDER BY id)"));
}
#define assert_operations(text) assert_string_equal(operations_in(cluster.scene->files.path), text)

/* One field of each matching entry, with "-" where it is absent. */
static const char *all_in(const char *journal, const char *condition, const char *path)
{
    return TEXT("%s",
                journal_fixture_sql(
                    journal, TEXT("SELECT coalesce(group_concat(coalesce(detail ->> '$.%s', '-'), ' '), '')"
                                  " FROM (SELECT * FROM entry WHERE %s ORDER BY seq)",
                                  path, condition)));
}
#define assert_all(condition, key, text)                                                                     \
    assert_string_equal(all_in(cluster.scene->files.path, condition, key), text)

SCENARIO(a_rollout_has_its_changes_its_tool_and_its_outages)
{
    record_new_set("");
    edit_as("helm", STS,
            "{spec: {template: {spec: {containers: [{name: db, image: 'db:2', env: [{name: PASSWORD, value: "
            "hunter2}]}]}}}}");
    run_for(120);
    assert_operations(CREATED ", rollout db:2 completed");
    assert_all(ROLLOUTS, "actor", "helm");
    assert_all(ROLLOUTS, "from", "db:1");
    assert_all(ROLLOUTS, "controller_revision", field(STS, "status.updateRevision"));
    assert_all(DOWNS " AND operation", "reason", "Updating Updating Updating");
    assert_int_equal(entries("action = 'up' AND operation"), 3);
    assert_int_equal(entries("detail LIKE '%PASSWORD%'"), 1);
    assert_int_equal(entries("detail LIKE '%hunter%'"), 0);
    edit(STS, "{metadata: {annotations: {kubernetes.io/change-cause: ticket 7}}}");
    run_for(10);
    assert_all("action = 'edit'", "follows", all_in(cluster.scene->files.path, ROLLOUTS, "identity"));
}

SCENARIO(earlier_releases_are_found_once)
{
    create_statefulset("db:1", "");
    deploy("db:2", 120);
    deploy("db:3", 120);
    deploy("db:2", 120);
    record();
    assert_operations("rollout db:1 found, rollout db:3 found, rollout db:2 found");
    assert_all(ROLLOUTS, "from", " db:2 db:3");
    assert_all(ROLLOUTS, "undo", "- - 1");
    assert_int_equal(entries(ROLLOUTS " AND detail ->> 'changed_us'"), 3);
    long before = entries("object NOTNULL");
    kill_recorder();
    record();
    assert_no_writes_for(3600);
    assert_int_equal(entries("object NOTNULL OR action = 'gap'"), before);
}

/* What the kubelet says when db-2 is deleted. */
static void create_stop_event(void)
{
    const char *replaced = uid_of(PODS_PATH "/db-2");
    char now[TIME_TEXT_SIZE];
    time_format_seconds(env_wall_us(cluster.scene->world), now);
    create(
        V1 "/events",
        TEXT("{apiVersion: v1, kind: Event, metadata: {name: stop}, reason: Killing, message: Stopping "
             "container db,"
             " lastTimestamp: '%s', involvedObject: {kind: Pod, namespace: default, name: db-2, uid: '%s'}}",
             now, replaced));
}

SCENARIO(a_replaced_standby_is_not_found_as_an_outage)
{
    create_statefulset("db:unready", "podManagementPolicy: Parallel, updateStrategy: {type: OnDelete},");
    /* db-0 restarts as the active pod. */
    request("PATCH", PODS_PATH "/db-0", "application/strategic-merge-patch+json",
            "{spec: {containers: [{name: db, image: 'db:1'}]}}");
    run_for(30);
    create_stop_event();
    delete_pod(2);
    record();
    assert_int_equal(entries(DOWNS " OR action = 'past' AND object = 'Pod' AND name <> 'db-0'"), 0);
}

SCENARIO(an_old_pod_was_replaced_for_the_release_of_its_last_event)
{
    create_statefulset("db:1", "");
    create_stop_event();
    deploy("db:2", 120);
    record();
    assert_all("action = 'past' AND object = 'Pod'", "reason", "Updating");
}

SCENARIO(a_stuck_rollback_is_found_as_an_outage)
{
    create_statefulset("db:1", "");
    create_stop_event();
    deploy("db:unready", 60);
    deploy("db:1", 60);
    record();
    assert_int_equal(entries(DOWNS " AND name = 'db-2'"), 1);
    assert_int_equal(entries("action = 'up'"), 0);
    assert_int_equal(entries("action = 'past' AND object = 'Pod'"), 0);
}

SCENARIO(an_old_baseline_is_repeated)
{
    record_new_set("");
    long before = entries("action = 'baseline'");
    for (int i = 0; i < JOURNAL_RECENT_ENTRIES * 4 / 5; i++)
        journal_append(cluster.scene->program.journal,
                       &(struct journal_entry){.kind = JOURNAL_NOTE, .reason = "other"});
    run_for(60);
    assert_int_equal(entries("action = 'baseline'"), before + 1);
}

SCENARIO(a_baseline_outlasts_retention)
{
    enum { HOUR_S = 3600 };
    cluster.scene->retention_us = HOUR_S * US_PER_S;
    record_new_set("");
    /* Retention cuts at a checkpoint, which the first entry after a day brings. */
    run_for(25 * HOUR_S);
    delete_pod(0);
    run_for(2 * HOUR_S);
    assert_int_equal(entries("kind = 'begin'"), 0);
    kill_recorder();
    change("replicas: 2");
    record();
    assert_operations("scale 2 completed");
}

SCENARIO(a_scale_waits_for_each_new_replica)
{
    record();
    create_statefulset("db:unready", "");
    kill_recorder();
    record();
    change("replicas: 0");
    deploy("db:1", 10);
    change("replicas: 2");
    assert_all("kind = 'wait_end' AND action = 'ready' AND operation", "outcome", "dropped done done");
}

SCENARIO(a_bad_release_keeps_its_failures_through_a_restart_and_an_undo)
{
    record_new_set("");
    deploy("db:crash", 120);
    kill_recorder();
    record();
    delete_pod(0);
    deploy("db:1", 120);
    delete_pod(0);
    delete_pod(2);
    assert_operations(CREATED ", rollout db:crash superseded, undo db:1 completed, rollout db:1 completed");
    assert_all(ROLLOUTS, "restores", "- 1");
    assert_all(DOWNS, "reason", "Updating Deleted");
    assert_string_equal(sql(cluster.scene, "SELECT group_concat(DISTINCT coalesce(go_to, 'none')) FROM entry "
                                           "LEFT JOIN operation ON id = operation WHERE action = 'trouble'"),
                        "db:crash");
}

SCENARIO(a_scale_down_is_no_outage)
{
    record_new_set("");
    change("replicas: 1");
    change("replicas: 2, minReadySeconds: 1");
    assert_operations(CREATED ", scale 1 completed, scale 2 completed, edit spec.minReadySeconds completed");
    assert_int_equal(entries(DOWNS), 0);
}

SCENARIO(a_partition_holds_a_rollout_through_a_recreation)
{
    const char *canary = "updateStrategy: {rollingUpdate: {partition: 2}},";
    record_new_set(canary);
    deploy("db:2", 120);
    delete_pod(1);
    assert_all(DOWNS " AND operation ISNULL", "reason", "Deleted");
    orphan_pods();
    create_statefulset("db:2", canary);
    assert_int_equal(entries("kind LIKE 'wait%' AND action = 'partition'"), 1);
    change("updateStrategy: {rollingUpdate: {partition: 0}}");
    assert_operations(CREATED
                      ", rollout db:2 completed, delete deleted completed, edit pods adopted completed,"
                      " partition 0 completed");
    assert_all("action = 'delete'", "orphans", "1");
    assert_all(DOWNS " AND operation", "reason", "Updating Updating Updating");
    assert_int_equal(entries("kind = 'wait_end' AND action = 'partition'"), 1);
}

SCENARIO(on_delete_is_blamed_for_no_deletion)
{
    record_new_set("updateStrategy: {type: OnDelete},");
    deploy("db:2", 120);
    assert_int_equal(entries("kind LIKE 'wait%' AND action = 'on-delete'"), 1);
    for (int i = 2; i >= 0; i--)
        delete_pod(i);
    assert_operations(CREATED ", rollout db:2 completed");
    assert_all(DOWNS " AND operation ISNULL", "reason", "Deleted Deleted Deleted");
}

SCENARIO(on_delete_holds_a_rollout_only_while_an_old_pod_is_left)
{
    record_new_set("podManagementPolicy: Parallel, updateStrategy: {type: OnDelete},");
    assert_int_equal(entries("action = 'on-delete'"), 0);
    deploy("db:unready", 30);
    delete_pod(2);
    delete_pod(1);
    assert_int_equal(entries("kind = 'wait_end' AND action = 'on-delete'"), 0);
    delete_pod(0);
    assert_int_equal(entries("kind = 'wait_end' AND action = 'on-delete'"), 1);
}

SCENARIO(a_deletion_cancels_a_rollout_and_a_lost_volume_is_noted)
{
    record_new_set("");
    deploy("db:crash", 120);
    delete_object(STS);
    delete_object(V1 "/persistentvolumeclaims/data-db-0");
    run_for(120);
    create_statefulset("db:1", "");
    deploy("db:2", 120);
    assert_operations(CREATED ", rollout db:crash cancelled, delete deleted completed, " CREATED
                              ", rollout db:1 completed, rollout db:2 completed");
    assert_string_equal(
        sql(cluster.scene,
            "SELECT count(DISTINCT detail ->> '$.volumes[0].uid') FROM entry WHERE name = 'db-0'"),
        "2");
}

SCENARIO(a_restart_finds_the_net_change)
{
    record_new_set("");
    deploy("db:2", 1);
    kill_recorder();
    run_for(120);
    deploy("db:3", 120);
    change("replicas: 2");
    deploy("db:none", 120);
    record();
    assert_operations(CREATED ", rollout db:2 found, scale 2 open, rollout db:3 found, rollout db:none open");
    assert_all(DOWNS " AND name = 'db-1' AND operation", "bound", "at_least");
}

SCENARIO(a_restart_ends_what_a_deleted_statefulset_left_open)
{
    record_new_set("");
    deploy("db:crash", 120);
    kill_recorder();
    delete_object(STS);
    run_for(120);
    record();
    assert_operations(CREATED ", rollout db:crash found, delete deleted completed");
    assert_all("action = 'up'", "removed", "1");
    kill_recorder();
    record();
    assert_int_equal(entries("action = 'delete' AND at_us - (detail ->> 'after_us') >= 120e6"), 1);
}

SCENARIO(a_deletion_during_a_sleep_is_not_dated_at_its_end)
{
    record_new_set("");
    env_sim_freeze(cluster.scene->program.env, 600 * US_PER_S);
    delete_object(STS);
    run_for(700);
    create_statefulset("db:2", "");
    delete_object(STS);
    run_for(10);
    assert_all("action = 'delete'", "after_us",
               TEXT("%s -", all_in(cluster.scene->files.path, "detail ->> 'until_us'", "since_us")));
}

SCENARIO(a_sleep_is_a_gap_and_does_not_lengthen_a_rollout)
{
    record_new_set("");
    deploy("db:2", 1);
    env_sim_freeze(cluster.scene->program.env, 3600 * US_PER_S);
    run_for(3700);
    assert_operations(CREATED ", rollout db:2 completed");
    assert_all("action = 'gap'", "reason", "Suspended Suspended");
    assert_int_equal(
        entries(
            "action = 'gap' AND (detail ->> 'until_us') - (detail ->> 'since_us') BETWEEN 3600e6 AND 3605e6"),
        1);
    assert_int_equal(entries("kind = 'end' AND at_us - (detail ->> 'ended_us') > 3400e6"), 1);
}

SCENARIO(a_recreation_during_a_sleep_deletes_no_pods)
{
    record_new_set("");
    env_sim_freeze(cluster.scene->program.env, 60 * US_PER_S);
    orphan_pods();
    create_statefulset("db:1", "");
    assert_operations(CREATED ", delete deleted completed");
    assert_all("action = 'delete'", "orphans", "1");
}

SCENARIO(a_missing_permission_has_its_remedy)
{
    fault(cluster.scene, "403,verb=watch,times=0;403,verb=list,times=0");
    record();
    assert_contains(cluster.scene->program.said, "pass -n");
}

SCENARIO(a_refused_credential_is_a_gap)
{
    record_new_set("");
    fault(cluster.scene, "401,verb=watch,times=0;401,verb=list,times=0");
    run_for(900);
    deploy("db:2", 120);
    assert_all("action = 'gap'", "until_us", "-");
    kubesim_fault_clear(sim_server_kubesim(cluster.scene->server));
    run_for(120);
    assert_all("action = 'gap'", "reason", "Disconnected Disconnected");
    assert_operations(CREATED ", rollout db:2 found");
    assert_all(ROLLOUTS, "actor", "helm");
}

SCENARIO(a_new_leader_writes_only_what_its_predecessor_missed)
{
    cluster.scene->with_lease = true;
    record();
    struct program standby;
    const char *other = TEXT("%s/standby.db", cluster.scene->files.folder);
    start_recorder(&standby, other);
    create_statefulset("db:1", "");
    change("replicas: 2");
    deploy("db:2", 90);
    deploy("db:crash", 10);
    kill_recorder();
    assert_contains(operations_in(cluster.scene->files.path), "db:crash open");
    change("minReadySeconds: 1");
    assert_string_equal(operations_in(other),
                        "rollout db:2 found, rollout db:crash open, edit spec.minReadySeconds completed");
    assert_all(ROLLOUTS, "identity", all_in(other, ROLLOUTS, "identity"));
    assert_null(strstr(field(LEASE_PATH, "metadata.annotations"), "journal-head"));

    deploy("db:3", 10);
    delete_pod(1);
    record();
    stop_program(cluster.scene, &standby);
    assert_operations(
        CREATED
        ", scale 2 completed, rollout db:2 completed, rollout db:crash superseded, rollout db:3 found");
    assert_int_equal(entries("detail ->> 'handed_over'"), 1);
}

SCENARIO(a_new_leader_blames_no_rollout_for_an_older_outage)
{
    cluster.scene->with_lease = true;
    record();
    struct program standby;
    const char *other = TEXT("%s/standby.db", cluster.scene->files.folder);
    start_recorder(&standby, other);
    create_statefulset("db:1", "");
    deploy("db:none", 60);
    deploy("fix:none", 10);
    delete_pod(2);
    kill_recorder();
    run_for(60);
    kill_program(&standby);
    assert_string_equal(all_in(other, DOWNS " AND operation ISNULL", "reason"), "ErrImagePull");
}

SCENARIO(a_crash_after_an_undo_stays_with_the_bad_release)
{
    record_new_set("");
    deploy("db:crash", 15);
    edit(STS, "{spec: {updateStrategy: {rollingUpdate: {partition: 3}}}}");
    deploy("db:1", 1);
    edit(PODS_PATH "/db-2/status", "{status: {conditions: [{type: Ready, status: 'True'}]}}");
    run_for(120);
    assert_true(
        entries(DOWNS
                " AND detail ->> 'exit_code' AND seq > (SELECT id FROM operation WHERE kind = 'undo')") > 0);
    assert_int_equal(entries(DOWNS " AND operation ISNULL"), 0);
}

SCENARIO(a_controllers_lease_is_left_alone)
{
    cluster.scene->with_lease = true;
    cluster.scene->is_history_only = false;
    record();
    stop_program(cluster.scene, &cluster.scene->program);
    const char *version = field(LEASE_PATH, "metadata.resourceVersion");
    cluster.scene->is_history_only = true;
    record();
    assert_contains(cluster.scene->program.said, "belongs to a controller");
    assert_string_equal(field(LEASE_PATH, "metadata.resourceVersion"), version);
}

SCENARIO(no_event_is_written)
{
    record_new_set("");
    notice_announce(cluster.scene->program.manager,
                    &(struct notice){.kind = NOTICE_WARNING,
                                     .subject = {KUBE_STATEFULSET, "default", "db", uid_of(STS)},
                                     .reason = "Skipped",
                                     .message = "Skipped."});
    assert_no_writes_for(60);
}

SCENARIO(a_controller_records_both_kinds_until_that_is_turned_off)
{
    cluster.scene->is_history_only = false;
    record_new_set("");
    create_set(cluster.scene, 1, 1, "mysql:8.0");
    deploy("db:crash", 120);
    set_image(cluster.scene, "mysql:unready");
    run_for(60);
    kill_recorder();
    record();
    assert_all("action IN ('down', 'up')", "owner", "StatefulSet/db NeoSet/mysql");
    kill_recorder();
    start(cluster.scene);
    recorder_end_operations(cluster.scene->program.journal);
    run_for(10);
    assert_operations(CREATED ", rollout db:crash found");
}

SCENARIO(a_pod_that_cannot_be_created_is_noted_without_the_events_text)
{
    record_new_set("");
    create(V1 "/resourcequotas",
           "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: '3'}}}");
    run_for(10);
    change("replicas: 4");
    char now[TIME_TEXT_SIZE];
    time_format_seconds(env_wall_us(cluster.scene->world), now);
    create(V1 "/events",
           TEXT("{apiVersion: v1, kind: Event, metadata: {name: e}, type: Warning, reason: FailedCreate,"
                " involvedObject: {namespace: default, uid: '%s'}, lastTimestamp: '%s',"
                " message: 'create Pod db-3 in StatefulSet db failed: hunter2 violates PodSecurity'}",
                uid_of(STS), now));
    run_for(1200);
    assert_all("action = 'trouble' AND name = 'db-3' AND operation", "message", "violates PodSecurity");
    assert_int_equal(entries("detail LIKE '%hunter%'"), 0);
}

SCENARIO(a_new_template_in_a_recreation_is_a_release)
{
    record_new_set("");
    const char *const images[] = {"db:1", "db:2", "db:3"};
    for (size_t i = 0; i < ARRAY_SIZE(images); i++) {
        delete_object(STS);
        run_for(600);
        if (i == 2) {
            kill_recorder();
            record();
        }
        create_statefulset(images[i], "");
    }
    assert_all(ROLLOUTS, "from", "db:1 db:2");
    assert_all(ROLLOUTS, "to", "db:2 db:3");
    assert_nothing_is_open(cluster.scene);
}

SCENARIO(a_revision_that_is_created_again_is_no_release)
{
    record_new_set("");
    delete_object(TEXT(APPS "/controllerrevisions/%s", field(STS, "status.updateRevision")));
    change("replicas: 2");
    assert_operations(CREATED ", scale 2 completed");
    edit(PODS_PATH "/db-0", "{metadata: {finalizers: [example.com/hold]}}");
    request("DELETE", STS, KUBE_JSON, "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Foreground}");
    deploy("db:2", 60);
    assert_int_equal(entries(ROLLOUTS), 0);
}

static void recreate_over_pods(const char *size, const char *annotations)
{
    CLEANUP_JSON cJSON *set = sim_server_get(cluster.scene->server, STS);
    const cJSON *claim = json_path(set, "spec", "volumeClaimTemplates", NULL)->child;
    json_set_str(json_path(claim, "spec", "resources", "requests", NULL), "storage", size);
    CLEANUP_FREE char *spec = json_print(json_get(set, "spec"));
    orphan_pods();
    create(APPS "/statefulsets", TEXT("{apiVersion: apps/v1, kind: StatefulSet, spec: %s,"
                                      " metadata: {name: db, annotations: {%s}}}",
                                      spec, annotations));
    run_for(60);
}

SCENARIO(a_recreation_over_pods_takes_no_earlier_cause)
{
    record_new_set("");
    edit(STS, "{metadata: {annotations: {kubernetes.io/change-cause: old}}}");
    recreate_over_pods("2Gi", "kubernetes.io/change-cause: old");
    recreate_over_pods("2Gi", "kubernetes.io/change-cause: old");
    recreate_over_pods("3Gi", "kubernetes.io/change-cause: new");
    assert_all("action = 'edit'", "recreation", "- resize adoption resize");
    assert_all("action = 'edit'", "cause", "old - - new");
    assert_int_equal(entries(ROLLOUTS), 0);
}

SCENARIO(only_a_recreation_by_neoset_names_the_deletion_as_its_own)
{
    record_new_set("");
    recreate_over_pods("2Gi", "");
    const char *resized = uid_of(STS);
    recreate_over_pods("3Gi", "apps.neo.io/step: 0123-4");
    recreate_over_pods("3Gi", "apps.neo.io/step: 0123-9, apps.neo.io/returning: uid-of-neoset");
    assert_all("action = 'edit'", "recreation", "resize resize return");
    assert_all("action = 'edit'", "replaces", TEXT("- %s uid-of-neoset", resized));
    assert_int_equal(entries(TEXT("action = 'delete' AND detail ->> 'identity' = '%s'", resized)), 1);
}

static bool deny_review(void *context, struct env_sim_call *call)
{
    (void)context;
    static const char denial[] =
        "{\"apiVersion\":\"authorization.k8s.io/v1\",\"kind\":\"SelfSubjectAccessReview\","
        "\"metadata\":{},\"status\":{\"allowed\":false}}";
    assert_null(strstr(call->path, "/statefulsets"));
    if (!strstr(call->path, "/selfsubjectaccessreviews"))
        return false;
    env_sim_http_answer(call, 201, NULL, 0, denial, strlen(denial));
    return true;
}

SCENARIO(a_controller_without_the_permission_warns_once_and_records_when_it_gets_it)
{
    struct program *program = &cluster.scene->program;
    create_statefulset("db:1", "");
    cluster.scene->is_history_only = false;
    sim_server_intercept(cluster.scene->server, deny_review);
    record();
    assert_non_null(strstr(program->said, "StatefulSets are not recorded"));
    *program->said = '\0';
    create_set(cluster.scene, 2, 1, "mysql:8.0");
    run_for(600);
    assert_string_equal(program->said, "");
    assert_int_equal(entries("action = 'create-pod'"), 2);
    assert_int_equal(entries("object = 'StatefulSet'"), 0);
    assert_all("action = 'gap'", "until_us", "-");
    sim_server_intercept(cluster.scene->server, NULL);
    run_for(90);
    deploy("db:2", 120);
    assert_operations("rollout db:1 found, rollout db:2 completed");
    assert_int_equal(entries("action = 'recording'"), 1);
    assert_int_equal(entries("action = 'gap' AND detail ->> 'until_us' - (detail ->> 'since_us') > 600e6"),
                     1);
}

static bool serve_log(void *context, struct env_sim_call *call)
{
    (void)context;
    if (!strstr(call->path, "/log?"))
        return false;
    env_sim_http_answer(call, 200, NULL, 0, "crashed", strlen("crashed"));
    return true;
}

SCENARIO(a_recording_by_default_keeps_no_logs)
{
    const char *journal = cluster.scene->files.path;
    cluster.scene->has_side_files = cluster.scene->keeps_logs = cluster.scene->skips_statefulset_logs = true;
    sim_server_intercept(cluster.scene->server, serve_log);
    record_new_set("");
    deploy("db:crash", 120);
    assert_int_equal(entries("action = 'log'"), 0);
    kill_recorder();
    cluster.scene->skips_statefulset_logs = false;
    record();
    run_for(120);
    assert_true(entries("action = 'log'") > 0);
    kept_logs_prune(journal, INT64_MAX);
    assert_int_equal(remove(TEXT("%s-logs", journal)), 0);
}

SCENARIO(a_silent_connection_is_a_gap_from_its_last_event)
{
    fault(cluster.scene, "freeze=70s,verb=watch,times=0");
    int64_t bookmark_us = env_wall_us(cluster.scene->world) + 60 * US_PER_S;
    record();
    kubesim_fault_clear(sim_server_kubesim(cluster.scene->server));
    fault(cluster.scene, "503,verb=list,times=0;503,verb=watch,times=0");
    run_for(200);
    assert_int_equal(
        entries(TEXT("action = 'gap' AND abs((detail ->> 'since_us') - %jd) < 1e6", bookmark_us)), 1);
}

static bool take_watched(void *context, const struct journal_run_record *run)
{
    *(int64_t *)context = run->watched_us;
    return true;
}

/* 1 is the newest run. */
static int64_t watched_by_run(int nth)
{
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    int64_t watched_us = 0;
    assert_int_equal(journal_reader_open(cluster.scene->files.path, &reader, NULL), 0);
    assert_int_equal(journal_read_runs(reader, nth, take_watched, &watched_us, NULL), 0);
    return watched_us;
}

SCENARIO(a_quiet_time_is_proven_without_entries_and_after_a_kill)
{
    record_new_set("");
    long before = entries("1");
    run_for(3600);
    kill_recorder();
    assert_int_equal(entries("1"), before);
    int64_t watched_us = watched_by_run(1);
    assert_in_range(env_wall_us(cluster.scene->world) - watched_us, 0, 75 * US_PER_S);
    fault(cluster.scene, "403,verb=watch,times=0");
    record();
    run_for(600);
    assert_int_equal(watched_by_run(1), 0);
    assert_int_equal(watched_by_run(2), watched_us);
}

SCENARIO(neosets_that_cannot_be_watched_have_a_gap)
{
    cluster.scene->is_history_only = false;
    start(cluster.scene);
    run_for(600);
    fault(cluster.scene, "401,verb=watch,times=0");
    run_for(1200);
    int64_t watched_us = watched_by_run(1);
    assert_in_range(env_wall_us(cluster.scene->world) - watched_us, 600 * US_PER_S, 1275 * US_PER_S);
    kubesim_fault_clear(sim_server_kubesim(cluster.scene->server));
    run_for(120);
    assert_all("action = 'gap'", "kind", "NeoSet");
    assert_all("action = 'gap'", "since_us", TEXT("%jd", watched_us));
}

SCENARIO(a_neosets_rollout_is_left_to_its_controller)
{
    cluster.scene->is_history_only = false;
    start_idle_set(cluster.scene, 1, 1);
    set_image(cluster.scene, "mysql:unready");
    run_for(60);
    kill_recorder();
    start(cluster.scene);
    recorder_end_operations(cluster.scene->program.journal);
    run_for(10);
    kill_recorder();
    record();
    assert_string_equal(sql(cluster.scene, "SELECT group_concat(object || ' ' || coalesce(outcome, 'open'))"
                                           " FROM operation WHERE kind = 'rollout'"),
                        "NeoSet open");
}

static int draw(int bound)
{
    return (int)env_sim_random_below(cluster.scene->world, (uint64_t)bound);
}

static void act_at_random(struct program *recorder, const char *journal)
{
    static const char *const images[] = {"db:1", "db:2", "db:3", "db:crash"};
    switch (draw(9)) {
    case 0:
        edit(STS, TEXT("{spec: {replicas: %d}}", draw(4)));
        break;
    case 1:
        edit(STS, TEXT("{spec: {updateStrategy: {rollingUpdate: {partition: %d}}}}", draw(3)));
        break;
    case 2:
        (void)sim_server_ask(cluster.scene->server, "DELETE", TEXT(PODS_PATH "/db-%d", draw(3)), NULL, NULL,
                             NULL);
        break;
    case 3:
        kill_program(recorder);
        deploy(images[draw(4)], 1);
        run_for(draw(60));
        start_recorder(recorder, journal);
        break;
    case 4:
        env_sim_freeze(recorder->env, (1 + draw(90)) * US_PER_S);
        break;
    case 5:
        if (draw(2))
            orphan_pods();
        else
            delete_object(STS);
        create_statefulset(images[draw(4)], "");
        break;
    default:
        deploy(images[draw(4)], 0);
    }
    run_for(draw(2) ? 1 : 40);
}

SCENARIO(random_changes_and_failovers_repeat_no_rollout_and_leave_none_open)
{
    const char *seed = getenv("SEED");
    env_sim_reseed(cluster.scene->world, seed ? strtoull(seed, NULL, 10) : 1);
    cluster.scene->with_lease = true;
    struct program recorders[2];
    const char *journals[] = {cluster.scene->files.path, TEXT("%s/standby.db", cluster.scene->files.folder)};
    for (int i = 0; i < 2; i++)
        start_recorder(&recorders[i], journals[i]);
    create_statefulset("db:1", "");
    for (int i = 0; i < 100; i++)
        act_at_random(&recorders[i % 2], journals[i % 2]);
    delete_object(STS);
    run_for(600);
    for (int i = 0; i < 2; i++) {
        kill_program(&recorders[i]);
        assert_null(strstr(operations_in(journals[i]), " open"));
        assert_string_equal(
            journal_fixture_sql(journals[i],
                                "SELECT sum(kind = 'wait_begin') - sum(kind = 'wait_end') FROM entry"),
            "0");
        assert_string_equal(
            journal_fixture_sql(
                journals[i],
                "SELECT count(*) - count(DISTINCT b.action || (b.detail ->> 'identity')) FROM entry b"
                " JOIN entry e ON e.operation = b.seq AND e.kind = 'end'"
                " WHERE b.kind = 'begin' AND e.detail ->> 'handed_over' ISNULL"),
            "0");
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, prepare, cluster_teardown)

static void the_log_has_the_actor_and_only_unasked_losses(void **state)
{
    const struct program *program = &((struct scene *)*state)->program;
    record_new_set("");
    deploy("db:2", 300);
    assert_non_null(strstr(logged_field(program, "operation finished", "actor"), "helm"));
    change("replicas: 2");
    delete_pod(0);
    assert_string_equal(logged_field(program, "workload degraded", "pod"), "db-0");
    assert_string_equal(logged_field(program, "workload recovered", "object"), "StatefulSet/default/db");
}

static void the_log_limits_a_pod_that_is_recreated_again_and_again(void **state)
{
    const struct program *program = &((struct scene *)*state)->program;
    record_new_set("");
    for (int i = 0; i < 13; i++)
        delete_pod(0);
    run_for(600);
    assert_string_equal(logged_field(program, "workload degraded", "flapping"), "-,-,-,-,-,-,-,-,-,-,true");
    assert_non_null(strstr(logged_field(program, "workload recovered", "bound"), "at_most"));
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        TEST(a_rollout_has_its_changes_its_tool_and_its_outages),
        TEST(earlier_releases_are_found_once),
        TEST(a_replaced_standby_is_not_found_as_an_outage),
        TEST(an_old_pod_was_replaced_for_the_release_of_its_last_event),
        TEST(a_stuck_rollback_is_found_as_an_outage),
        TEST(an_old_baseline_is_repeated),
        TEST(a_baseline_outlasts_retention),
        TEST(a_scale_waits_for_each_new_replica),
        TEST(a_bad_release_keeps_its_failures_through_a_restart_and_an_undo),
        TEST(a_scale_down_is_no_outage),
        TEST(a_partition_holds_a_rollout_through_a_recreation),
        TEST(on_delete_is_blamed_for_no_deletion),
        TEST(on_delete_holds_a_rollout_only_while_an_old_pod_is_left),
        TEST(a_deletion_cancels_a_rollout_and_a_lost_volume_is_noted),
        TEST(a_restart_finds_the_net_change),
        TEST(a_restart_ends_what_a_deleted_statefulset_left_open),
        TEST(a_sleep_is_a_gap_and_does_not_lengthen_a_rollout),
        TEST(a_recreation_during_a_sleep_deletes_no_pods),
        TEST(a_deletion_during_a_sleep_is_not_dated_at_its_end),
        TEST(a_missing_permission_has_its_remedy),
        TEST(a_refused_credential_is_a_gap),
        TEST(a_new_leader_writes_only_what_its_predecessor_missed),
        TEST(a_new_leader_blames_no_rollout_for_an_older_outage),
        TEST(a_crash_after_an_undo_stays_with_the_bad_release),
        TEST(a_controllers_lease_is_left_alone),
        TEST(no_event_is_written),
        TEST(a_controller_records_both_kinds_until_that_is_turned_off),
        TEST(a_pod_that_cannot_be_created_is_noted_without_the_events_text),
        TEST(a_new_template_in_a_recreation_is_a_release),
        TEST(a_revision_that_is_created_again_is_no_release),
        TEST(a_recreation_over_pods_takes_no_earlier_cause),
        TEST(only_a_recreation_by_neoset_names_the_deletion_as_its_own),
        TEST(a_controller_without_the_permission_warns_once_and_records_when_it_gets_it),
        TEST(a_recording_by_default_keeps_no_logs),
        TEST(a_silent_connection_is_a_gap_from_its_last_event),
        TEST(a_quiet_time_is_proven_without_entries_and_after_a_kill),
        TEST(neosets_that_cannot_be_watched_have_a_gap),
        TEST(a_neosets_rollout_is_left_to_its_controller),
        TEST(random_changes_and_failovers_repeat_no_rollout_and_leave_none_open),
        TEST(the_log_has_the_actor_and_only_unasked_losses),
        TEST(the_log_limits_a_pod_that_is_recreated_again_and_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
