/* SPDX-License-Identifier: Apache-2.0
 *
 * Installing, drift, field ownership, Jobs, volumes, and writes that go wrong. */
#include "release_scene.h"
#include "row_object.h"

#define SECRET V1 "/secrets/gitlab-random"
#define CLAIM V1 "/persistentvolumeclaims/repo-data-gitlab-gitaly-0"

SCENARIO(an_install_applies_the_chart_and_reports_it)
{
    install("9.8.4");
    assert_string_equal(status_of("version"), "9.8.4");
    assert_string_equal(status_of("gitlabVersion"), "18.8.4");
    assert_string_equal(status_of("upgradeVersions"), "[\"9.9.1\"]");
    assert_reason("Initialized", "ChartRendered");
    assert_reason("Available", "WorkloadsReady");
    assert_reason("UpgradeVersionsListed", "Listed");
    assert_contains(field(WEBSERVICE, "metadata.ownerReferences"), uid_of(CORE));
    assert_contains(field(SECRET, "metadata.labels"), uid_of(CORE));
    assert_string_equal(field(SECRET, "metadata.ownerReferences"), "");
    assert_false(exists(JOBS "/gitlab-migrations-wait-9-8-4"));
    assert_string_equal(history(), "install completed, hooks completed");
    assert_history_agrees(lab.scene);
    assert_nothing_is_open(lab.scene);
}

SCENARIO(available_follows_the_workloads)
{
    install("9.9.1");
    kubesim_mark_automatically(lab.sim, -1);
    kubesim_mark(lab.sim, "Deployment", "default", "gitlab-webservice", false);
    run_for(30);
    assert_string_equal(status_of("phase"), "Preparing");
    assert_string_equal(message_of("Available"), "Deployment gitlab-webservice has 0 of 2 replicas ready.");
    kubesim_mark(lab.sim, "Deployment", "default", "gitlab-webservice", true);
    await_status("phase", "Running");
}

SCENARIO(unchanged_passes_only_read)
{
    install("9.9.1");
    edit_as("some-operator", SETTINGS, "data: {foreign: key}");
    edit(SETTINGS, "metadata: {finalizers: [example.com/hold]}");
    edit(WEBSERVICE "/status", "status: {collisionCount: 1}");
    long rows = entries("1") + 1; /* the note about the addition */
    await_status("conditions.AdditionsKept.status", "True");
    unsigned children = lab.helm.runs;
    size_t writes = sim_server_write_count(lab.scene->server);
    uint64_t requests = kubesim_count(lab.sim).requests;
    run_for(250);
    assert_in_range(kubesim_count(lab.sim).requests - requests, 10, 10 * 13);
    assert_int_equal(sim_server_write_count(lab.scene->server), writes);
    assert_int_equal(entries("1"), rows);
    assert_int_equal(lab.helm.runs, children);
    assert_string_equal(field(SETTINGS, "data.foreign"), "key");
}

SCENARIO(a_restart_neither_renders_nor_changes_anything)
{
    install("9.9.1");
    unsigned templates = lab.helm.templates;
    const char *version = field(WEBSERVICE, "metadata.resourceVersion");
    restart_controller();
    run_for(60);
    assert_int_equal(lab.helm.templates, templates);
    assert_string_equal(field(WEBSERVICE, "metadata.resourceVersion"), version);
    assert_int_equal(entries("action = 'repair'"), 0);
}

static void edit_and_delete(void)
{
    edit(WEBSERVICE, "spec: {template: {spec: {containers: [{name: webservice, image: other}]}}}");
    delete_object(SIDEKIQ);
}

static void assert_restored_and_journaled(void)
{
    run_for(30);
    assert_string_equal(field(WEBSERVICE, "spec.template.spec.containers.webservice.image"), "app:v18.9.1");
    assert_true(exists(SIDEKIQ));
    assert_int_equal(entries("reason = 'Restore Deployment gitlab-webservice: kubectl-edit changed "
                             "spec.template.spec.containers[0].image'"),
                     1);
    assert_int_equal(entries("reason = 'Restore Deployment gitlab-sidekiq: it was deleted'"), 1);
    assert_contains(history(), "repair completed");
    assert_int_equal(hook_runs(), 1);
}

SCENARIO(drift_is_restored_and_its_author_named)
{
    install("9.9.1");
    edit_and_delete();
    assert_restored_and_journaled();
}

SCENARIO(so_is_drift_from_while_the_controller_was_down)
{
    install("9.9.1");
    edit_and_delete();
    restart_controller();
    assert_restored_and_journaled();
}

SCENARIO(removed_fields_labels_and_managers_are_restored_once)
{
    install("9.9.1");
    edit(SETTINGS, "data: {host: null}");
    edit(SIDEKIQ, "metadata: {labels: {" RELEASE_UID_LABEL ": null}}");
    edit(WEBSERVICE, "metadata: {managedFields: [{}]}");
    run_for(120);
    assert_string_equal(field(SETTINGS, "data.host"), "gitlab.example.com");
    assert_contains(field(SIDEKIQ, "metadata.labels"), uid_of(CORE));
    assert_int_equal(entries("reason LIKE 'Restore %'"), 3);
}

SCENARIO(a_third_repair_in_ten_minutes_is_a_warning)
{
    install("9.9.1");
    for (int i = 0; i < 3; i++) {
        assert_null(strstr(events(), "RepeatedDrift"));
        edit(SETTINGS, "data: {edition: ce}");
        run_for(30);
        assert_string_equal(field(SETTINGS, "data.edition"), "ee");
    }
    assert_contains(events(), "kubectl-edit changed data.edition. This happened three times");
    assert_int_equal(entries("kind = 'begin' AND action = 'repair' AND detail ->> 'actor' = 'kubectl-edit'"),
                     3);
}

SCENARIO(a_dropped_field_goes_even_if_someone_else_created_the_object)
{
    request("POST", V1 "/configmaps?fieldManager=some-operator", KUBE_JSON,
            "{metadata: {name: gitlab-settings}, data: {edition: ee, theirs: kept}}");
    install("9.9.1");
    chart_replace("9.9.1", "  edition: ee\n", "");
    run_for(30);
    assert_string_equal(field(SETTINGS, "data.edition"), "");
    assert_string_equal(field(SETTINGS, "data.theirs"), "kept");
}

SCENARIO(string_data_is_repaired_pruned_and_never_journaled)
{
    install("9.9.1");
    const char *password = field(SECRET, "data.password");
    edit(SECRET, "data: {password: eA==}");
    run_for(30);
    assert_string_equal(field(SECRET, "data.password"), password);
    chart_replace("9.9.1", "  password: random-recorded", "  token: abc");
    run_for(30);
    assert_string_equal(field(SECRET, "data"), "{\"token\":\"YWJj\"}");
    assert_int_equal(
        entries(TEXT("instr(reason || detail, '%s') OR (object = 'Secret' AND digest NOT NULL)", password)),
        0);
    assert_null(strstr(events(), password));
}

SCENARIO(replicas_stay_when_the_chart_stops_rendering_them)
{
    install("9.9.1");
    chart_replace("9.9.1", "  replicas: 2\n", "");
    run_for(60);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "2");
    assert_string_equal(field(WEBSERVICE, "metadata.generation"), "1");
    assert_contains(field(WEBSERVICE, "metadata.managedFields"), RELEASE_REPLICAS_MANAGER);
}

SCENARIO(an_autoscaler_keeps_its_replica_count)
{
    chart_add("9.9.1",
              "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, spec: "
              "{maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: "
              "gitlab-webservice}}}");
    install("9.9.1");
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "2");
    edit(WEBSERVICE, "spec: {replicas: 6}");
    restart_controller();
    run_for(60);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "6");
}

SCENARIO(a_terminating_object_is_recreated_once_it_is_gone)
{
    install("9.9.1");
    edit(SETTINGS, "metadata: {finalizers: [example.com/hold]}");
    delete_object(SETTINGS);
    run_for(30);
    assert_contains(message_of("Progressing"),
                    "gitlab-settings is terminating (finalizers: example.com/hold)");
    edit(SETTINGS, "metadata: {finalizers: null}");
    await_status("phase", "Running");
    assert_int_equal(creations(SETTINGS), 2);
}

SCENARIO(a_changed_job_is_replaced_only_by_an_accepted_one)
{
    install("9.9.1");
    const char *uid = uid_of(MIGRATIONS);
    chart_replace("9.9.1", "- name: migrations", "- name: changed");
    fault(lab.scene, "422,verb=patch,name=*dry-run*,times=0");
    await_status("phase", "Failed");
    assert_string_equal(uid_of(MIGRATIONS), uid);
    kubesim_fault_clear(lab.sim);
    await_status("phase", "Running");
    run_for(60);
    assert_int_equal(creations(MIGRATIONS), 2);
    assert_int_equal(entries("action = 'repair'"), 0);
}

SCENARIO(slow_admission_only_delays_a_change)
{
    install("9.9.1");
    fault(lab.scene, "admission=33s,resource=[!l]*,times=0"); /* all but the Lease */
    chart_replace("9.9.1", "- name: migrations", "- name: changed");
    run_for(1200);
    assert_int_equal(creations(MIGRATIONS), 2);
    await_status("phase", "Running");
}

SCENARIO(a_job_collected_by_its_ttl_does_not_run_again)
{
    chart_replace("9.9.1", "backoffLimit: 0", "ttlSecondsAfterFinished: 0");
    hold_migrations("9.9.1");
    install("9.9.1");
    assert_string_equal(field(MIGRATIONS, "spec.ttlSecondsAfterFinished"), "");
    finish_job(MIGRATIONS, true);
    run_for(30);
    assert_string_equal(field(MIGRATIONS, "spec.ttlSecondsAfterFinished"), "0");
    delete_object(MIGRATIONS);
    restart_controller();
    run_for(60);
    assert_int_equal(creations(MIGRATIONS), 1);
    assert_reason("Progressing", "Reconciled");
}

SCENARIO(a_running_migration_is_neither_deleted_nor_overlapped)
{
    hold_migrations("9.9.1");
    install("9.9.1");
    chart_replace("9.9.1", "- name: migrations", "- name: changed");
    run_for(60);
    chart_replace("9.9.1", "gitlab-migrations-9-9-1", "renamed");
    run_for(60);
    assert_int_equal(creations(MIGRATIONS), 1);
    assert_false(exists(JOBS "/renamed"));
    create(V1 "/pods", "{metadata: {name: straggler, labels: {" RELEASE_MIGRATION_LABEL
                       ": gitlab}}, spec: {containers: [{name: c, image: app}]}}");
    finish_job(MIGRATIONS, false);
    run_for(30);
    assert_contains(message_of("Progressing"), "waits for Pod straggler");
    delete_object(V1 "/pods/straggler");
    run_for(60);
    assert_true(exists(JOBS "/renamed"));
    assert_false(exists(MIGRATIONS));
}

SCENARIO(a_larger_volume_keeps_its_pod)
{
    run_volumes();
    install("9.9.1");
    const char *pod = uid_of(V1 "/pods/gitlab-gitaly-0");
    chart_replace("9.9.1", "storage: 1Gi", "storage: 2Gi");
    change_values();
    run_for(120);
    assert_string_equal(status_of("phase"), "Running");
    assert_string_equal(field(CLAIM, "status.capacity.storage"), "2Gi");
    assert_contains(field(GITALY, "spec.volumeClaimTemplates"), "2Gi");
    assert_string_equal(uid_of(V1 "/pods/gitlab-gitaly-0"), pod);
    assert_contains(history(), "resize completed");
    assert_int_equal(entries("action = 'repair'"), 0);
    assert_nothing_is_open(lab.scene);
}

SCENARIO(a_resize_stays_open_for_the_next_leader)
{
    run_volumes();
    install("9.9.1");
    edit(GITALY, "metadata: {finalizers: [example.com/hold]}");
    chart_replace("9.9.1", "storage: 1Gi", "storage: 2Gi");
    change_values();
    for (int i = 0; i < 120 && !*field(GITALY, "metadata.deletionTimestamp"); i++)
        run_for(1);
    assert_contains(history(), "resize open");
    fault(lab.scene, "slow=9s,resource=leases,times=0"); /* the resize polls while the controller stops */
    stop_program(lab.scene, &lab.scene->program);
    start_controller();
    assert_contains(history(), "resize open");
}

static void change_gitaly_labels(void)
{
    chart_replace("9.9.1", "app: gitaly", "app.kubernetes.io/name: gitaly");
}

static void assert_gives_steps_for_selector(const char *type)
{
    assert_contains(message_of(type), "changes spec.selector of StatefulSet gitlab-gitaly");
    assert_contains(message_of(type),
                    "`kubectl delete statefulset gitlab-gitaly -n default --cascade=orphan`");
    assert_contains(message_of(type), "The pods of StatefulSet gitlab-gitaly do not match the new selector");
    assert_contains(message_of(type), "right after that run `kubectl delete pod -n default gitlab-gitaly-0`");
}

SCENARIO(values_that_change_a_selector_get_steps_that_replace_the_pods)
{
    run_volumes();
    install("9.9.1");
    change_gitaly_labels();
    await_status("phase", "Failed");
    assert_gives_steps_for_selector("Available");
}

SCENARIO(so_does_an_upgrade_and_a_pod_that_is_in_the_way_is_named)
{
    run_volumes();
    install("9.8.4");
    change_gitaly_labels();
    set_version("9.9.1");
    await_status("conditions.Upgradeable.reason", "CandidateRejected");
    assert_gives_steps_for_selector("Upgradeable");
    request("DELETE", GITALY, "application/json", "propagationPolicy: Orphan");
    run_for(120);
    assert_contains(message_of("Progressing"),
                    "The orphaned pod gitlab-gitaly-0 does not match its selector");
    delete_object(V1 "/pods/gitlab-gitaly-0");
    await_status("version", "9.9.1");
}

SCENARIO(an_upgrade_that_renames_a_claim_template_gets_no_deletion)
{
    run_volumes();
    install("9.8.4");
    chart_replace("9.9.1", "repo-data", "repositories");
    set_version("9.9.1");
    await_status("conditions.Upgradeable.reason", "CandidateRejected");
    assert_contains(message_of("Upgradeable"),
                    "removes or renames the volume claim template repo-data of StatefulSet gitlab-gitaly");
    assert_null(strstr(message_of("Upgradeable"), "kubectl delete"));
}

SCENARIO(nor_do_values_that_rename_one_and_change_the_selector)
{
    run_volumes();
    install("9.9.1");
    change_gitaly_labels();
    chart_replace("9.9.1", "repo-data", "repositories");
    await_status("phase", "Failed");
    assert_contains(message_of("Available"), "repo-data was removed");
    assert_null(strstr(message_of("Available"), "kubectl delete"));
}

SCENARIO(pods_that_match_the_new_selector_are_not_deleted)
{
    run_volumes();
    install("9.8.4");
    chart_replace("9.9.1", "matchLabels:\n      app: gitaly\n      release: gitlab",
                  "matchLabels:\n      app: gitaly");
    set_version("9.9.1");
    await_status("conditions.Upgradeable.reason", "CandidateRejected");
    assert_contains(message_of("Upgradeable"),
                    "`kubectl delete statefulset gitlab-gitaly -n default --cascade=orphan`");
    assert_null(strstr(message_of("Upgradeable"), "kubectl delete pod"));
    request("DELETE", GITALY, "application/json", "propagationPolicy: Orphan");
    await_status("version", "9.9.1");
}

static void add_redis(const char *version, const char *label, const char *claim)
{
    chart_add(
        version,
        TEXT("{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: redis}, spec: {replicas: 1, "
             "serviceName: redis, selector: {matchLabels: {%s}}, template: {metadata: {labels: {%s}}, "
             "spec: {containers: [{name: redis, image: redis}]}}, volumeClaimTemplates: [{metadata: "
             "{name: %s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}",
             label, label, claim));
}

static void select_chart_with_two_new_selectors(const char *redis_claim)
{
    run_volumes();
    add_redis("9.8.4", "app: redis", "data");
    add_redis("9.9.1", "name: redis", redis_claim);
    install("9.8.4");
    change_gitaly_labels();
    set_version("9.9.1");
    await_status("conditions.Upgradeable.reason", "CandidateRejected");
}

SCENARIO(several_changed_selectors_get_steps_that_work_in_one_round)
{
    select_chart_with_two_new_selectors("data");
    const char *const steps[] = {
        "`kubectl patch gitlabcore/gitlab -n default --type merge -p '{\"spec\":{\"suspend\":true}}'`",
        "`kubectl wait gitlabcore/gitlab -n default --for=jsonpath='{.status.phase}'=Suspended`",
        "`kubectl delete statefulset gitlab-gitaly -n default --cascade=orphan`",
        "`kubectl delete statefulset redis -n default --cascade=orphan`",
        "{\"suspend\":false}",
        "`kubectl delete pod -n default gitlab-gitaly-0`",
        "`kubectl delete pod -n default redis-0`"};
    const char *rest = message_of("Upgradeable");
    EACH (step, steps, ARRAY_SIZE(steps)) {
        assert_contains(rest, *step);
        rest = strstr(rest, *step);
    }
    const char *claim = uid_of(V1 "/persistentvolumeclaims/data-redis-0");
    edit(CORE, "spec: {suspend: true}");
    await_status("phase", "Suspended");
    request("DELETE", GITALY, "application/json", "propagationPolicy: Orphan");
    run_for(60);
    request("DELETE", APPS "/statefulsets/redis", "application/json", "propagationPolicy: Orphan");
    run_for(60);
    edit(CORE, "spec: {suspend: false}");
    delete_object(V1 "/pods/gitlab-gitaly-0");
    delete_object(V1 "/pods/redis-0");
    await_status("version", "9.9.1");
    assert_int_equal(creations(GITALY), 2);
    assert_string_equal(uid_of(V1 "/persistentvolumeclaims/data-redis-0"), claim);
}

SCENARIO(no_deletion_is_advised_while_another_refusal_would_remain)
{
    select_chart_with_two_new_selectors("renamed");
    assert_contains(message_of("Upgradeable"), "the volume claim template data of StatefulSet redis");
    assert_contains(message_of("Upgradeable"), "spec.selector of StatefulSet gitlab-gitaly");
    assert_null(strstr(message_of("Upgradeable"), "kubectl delete"));
}

SCENARIO(other_immutable_changes_of_a_statefulset_are_refused)
{
    run_volumes();
    install("9.9.1");
    const char *uid = uid_of(GITALY);
    chart_replace("9.9.1", "storage: 1Gi", "storage: 500Mi");
    await_status("phase", "Failed");
    assert_contains(message_of("Available"), "shrink");
    chart_reset("9.9.1");
    await_status("phase", "Running");
    chart_replace("9.9.1", "accessModes:", "volumeAttributesClassName: gold\n        accessModes:");
    await_status("phase", "Failed");
    assert_contains(message_of("Available"), "kubectl patch pvc repo-data-gitlab-gitaly-N");
    chart_reset("9.9.1");
    await_status("phase", "Running");
    chart_replace("9.9.1", "serviceName: gitlab-gitaly", "serviceName: other");
    await_status("phase", "Failed");
    assert_contains(message_of("Available"), "immutable field of StatefulSet gitlab-gitaly");
    const char *version = field(CORE, "metadata.resourceVersion");
    run_for(300);
    assert_string_equal(field(CORE, "metadata.resourceVersion"),
                        version); /* retries do not flap the status */
    assert_string_equal(uid_of(GITALY), uid);
}

SCENARIO(a_repair_that_fails_while_hooks_run_is_reported)
{
    install("9.9.1");
    hold_hook("9.9.1");
    change_values();
    fault(lab.scene, "403,verb=patch,resource=services,times=0");
    delete_object(V1 "/services/gitlab-webservice");
    run_for(60);
    assert_reason("Available", "RepairFailed");
    assert_contains(message_of("Available"), "Service gitlab-webservice");
    assert_contains(events(), "RepairFailed");
    kubesim_fault_clear(lab.sim);
    await_status("conditions.Available.reason", "WorkloadsReady");
    assert_string_equal(status_of("conditions.Available.observedGeneration"), "1");
}

/* --- writes that go wrong --- */

SCENARIO(a_changed_job_with_the_keep_policy_is_not_deleted)
{
    install("9.9.1");
    const char *uid = uid_of(MIGRATIONS);
    edit_as("other", MIGRATIONS, "metadata: {annotations: {helm.sh/resource-policy: keep}}");
    chart_replace("9.9.1", "- name: migrations", "- name: changed");
    await_status("phase", "Failed");
    assert_contains(status_of("conditions"), "has helm.sh/resource-policy: keep. Delete it yourself.");
    assert_string_equal(uid_of(MIGRATIONS), uid);
}

SCENARIO(a_write_that_keeps_conflicting_is_tried_three_times_in_a_pass)
{
    install("9.9.1");
    delete_object(SETTINGS);
    fault(lab.scene, "409,verb=patch,name=gitlab-settings,dry=0,times=0");
    for (int i = 0; i < 60 && !strstr(status_of("conditions"), "another writer keeps changing it"); i++)
        run_for(1);
    assert_contains(status_of("conditions"), "another writer keeps changing it");
    assert_int_equal(kubesim_fault_hits(lab.sim), 3);
}

SCENARIO(a_step_that_stays_in_doubt_is_named_with_its_remedy)
{
    install("9.9.1");
    edit(SETTINGS, "metadata: {labels: {app: other}}");
    fault(lab.scene, "drop,verb=patch,name=gitlab-settings,dry=0");
    for (int i = 0; i < 100000 && kubesim_fault_hits(lab.sim) == 0; i++)
        env_sim_step(lab.scene->world);
    fault(lab.scene, "500,verb=get,name=gitlab-settings,times=12");
    for (int i = 0; i < 600 && !strstr(status_of("conditions"), "neosetctl settle"); i++)
        run_for(1);
    assert_contains(status_of("conditions"), "neosetctl settle");
}

static void refuse_writes(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    latency(context, call, route);
    if (str_starts_with(call->path, SETTINGS "?") && str_equal(call->method, "PATCH"))
        route->fate = ENV_SIM_REFUSE;
}

SCENARIO(writes_pause_while_the_api_server_is_unreachable)
{
    install("9.9.1");
    delete_object(SETTINGS);
    env_sim_on_route(lab.scene->world, refuse_writes, NULL);
    for (int i = 0; i < 120 && !strstr(status_of("conditions"), "paused its writes"); i++)
        run_for(1);
    assert_contains(status_of("conditions"), "the controller has paused its writes");
    env_sim_on_route(lab.scene->world, latency, NULL);
    run_for(60);
    assert_true(exists(SETTINGS));
}

SCENARIO(a_rejected_finalizer_is_reported)
{
    fault(lab.scene, "403,verb=patch,resource=gitlabcores/,times=0");
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_contains(status_of("conditions"), "patch GitLabCore gitlab");
    assert_int_equal(hook_runs(), 0);
}

SCENARIO(a_repair_whose_response_is_lost_is_announced_once)
{
    install("9.9.1");
    delete_object(SETTINGS);
    fault(lab.scene, "lost,verb=patch,name=gitlab-settings,dry=0");
    run_for(60);
    assert_true(exists(SETTINGS));
    assert_int_equal(entries("reason = 'DriftRepaired'"), 1);
    assert_nothing_is_open(lab.scene);
}

static bool cut_every_other_response(void *context, struct env_sim_call *call)
{
    (void)context;
    static unsigned writes;
    if (!str_equal(call->method, "PATCH") || strstr(call->path, "dryRun") || strstr(call->path, "/leases") ||
        writes++ % 2)
        return false;
    int status =
        sim_server_ask(lab.scene->server, call->method, call->path, env_sim_http_header(call, "Content-Type"),
                       TEXT("%.*s", (int)call->body_length, call->body), NULL);
    const struct http_header header = {"Audit-Id", env_sim_http_header(call, "Audit-ID") ?: ""};
    env_sim_http_begin(call, status, &header, 1);
    env_sim_http_data(call, "{", 1);
    env_sim_http_cut(call);
    return true;
}

SCENARIO(an_install_survives_truncated_responses)
{
    sim_server_intercept(lab.scene->server, cut_every_other_response);
    install("9.9.1");
    assert_int_equal(hook_runs(), 1);
    change_values();
    run_for(200);
    assert_contains(status_of("specChange"), "2");
    assert_int_equal(entries("action = 'repair'"), 0);
}

static struct {
    const char *change; /* of the metadata in responses to writes of the GitLabCore; YAML */
    bool is_stale;      /* since such a response, the GitLabCore was not read */
    int edits;
} core;

static void edit_written_core(const struct env_sim_call *call, cJSON *body)
{
    if (!str_equal(call->method, "PATCH") || !str_starts_with(call->path, CORE "?"))
        return;
    CLEANUP_JSON cJSON *patch = from_yaml(TEXT("{metadata: {%s}}", core.change));
    row_merge(body, patch);
    core.is_stale = true;
    core.edits++;
}

static bool forbid_stale_writes(void *context, struct env_sim_call *call)
{
    (void)context;
    if (str_equal(call->method, "GET") && str_starts_with(call->path, CORE))
        core.is_stale = false;
    if (core.is_stale && !str_equal(call->method, "GET") && !strstr(call->path, "/leases"))
        fail_msg("%s %s follows an unexpected %s", call->method, call->path, core.change);
    return false;
}

SCENARIO(a_pass_ends_when_its_write_returns_another_spec)
{
    static const char *const rows[] = {"generation: 7", "resourceVersion: null"};
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        core.change = rows[i];
        core.edits = 0;
        sim_server_edit_responses(lab.scene->server, edit_written_core);
        sim_server_intercept(lab.scene->server, forbid_stale_writes);
        install("9.9.1");
        assert_int_equal(core.edits, 1);
        cluster_teardown(state);
        release_setup(state);
    }
}

/* The read that resolves the write may show a later edit, which says nothing about the CRD. */
SCENARIO(a_lost_response_does_not_lose_a_status_field)
{
    install("9.9.1");
    for (int is_removed = 0; is_removed < 2; is_removed++) {
        unsigned hits = kubesim_fault_hits(lab.sim);
        change_values();
        fault(lab.scene, "lost,verb=patch,resource=gitlabcores/status");
        for (int i = 0; i < 100000 && kubesim_fault_hits(lab.sim) == hits; i++)
            env_sim_step(lab.scene->world);
        if (is_removed)
            edit(CORE "/status", "status: {specChange: null}");
        run_for(60);
        assert_string_equal(status_of("specChange.generation"), field(CORE, "metadata.generation"));
        assert_nothing_is_open(lab.scene);
    }
}

/* An API server can respond to a delete with the object as it was. */
static bool respond_with_deleted_job(void *context, struct env_sim_call *call)
{
    (void)context;
    if (!str_equal(call->method, "DELETE") || !str_starts_with(call->path, MIGRATIONS "?") ||
        !exists(MIGRATIONS))
        return false;
    CLEANUP_JSON cJSON *job = sim_server_get(lab.scene->server, MIGRATIONS);
    const char *text = keep_text(json_print(job));
    delete_object(MIGRATIONS);
    env_sim_http_answer(call, 200, NULL, 0, text, strlen(text));
    return true;
}

SCENARIO(the_response_to_a_delete_is_not_taken_for_a_live_object)
{
    install("9.9.1");
    const char *uid = uid_of(MIGRATIONS);
    sim_server_intercept(lab.scene->server, respond_with_deleted_job);
    chart_replace("9.9.1", "- name: migrations", "- name: changed");
    for (int i = 0; i < 100000 && str_equal(uid_of(MIGRATIONS), uid); i++)
        env_sim_step(lab.scene->world);
    pass(lab.scene, US_PER_S / 2); /* less than the pause between two passes */
    assert_int_equal(creations(MIGRATIONS), 2);
    assert_int_equal(entries("kind = 'intent' AND action = 'delete' AND name LIKE '%migrations%'"), 1);
}

static int passes;

static bool count_passes(void *context, struct env_sim_call *call)
{
    (void)context;
    passes += str_equal(call->method, "GET") && str_equal(call->path, CORE);
    return false;
}

SCENARIO(a_repair_does_not_speed_up_the_polling_of_a_long_wait)
{
    chart_add("9.9.1", "{apiVersion: apps/v1, kind: Deployment, metadata: {name: slow, annotations: "
                       "{kubesim/outcome: hold}}, spec: {selector: {matchLabels: {app: x}}, template: "
                       "{metadata: {labels: {app: x}}, spec: {containers: [{name: c, image: app}]}}}}");
    begin_install("9.9.1");
    run_for(200);
    sim_server_intercept(lab.scene->server, count_passes);
    run_for(60);
    int usual = passes;
    assert_true(usual > 0);
    delete_object(SETTINGS);
    run_for(60);
    assert_true(exists(SETTINGS));
    assert_in_range(passes - usual, usual - 1, usual + 1);
}

#define OLD_SERVICE V1 "/services/old"
#define NEW_SERVICE V1 "/services/new"

static bool allocate_node_port(void *context, struct env_sim_call *call)
{
    (void)context;
    static const char refusal[] =
        "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"reason\":\"Invalid\",\"code\":"
        "422,"
        "\"details\":{\"causes\":[{\"reason\":\"FieldValueInvalid\",\"field\":\"spec.ports[0].nodePort\","
        "\"message\":\"Invalid value: 30080: provided port is already allocated\"}]}}";
    if (!str_starts_with(call->path, NEW_SERVICE) || !call->body ||
        !strstr(TEXT("%.*s", (int)call->body_length, call->body), "30080") || !exists(OLD_SERVICE))
        return false;
    env_sim_http_answer(call, 422, NULL, 0, refusal, strlen(refusal));
    return true;
}

static void install_service_with_node_port(void)
{
    chart_add("9.9.1", "{apiVersion: v1, kind: Service, metadata: {name: old}, "
                       "spec: {type: NodePort, ports: [{port: 80, nodePort: 30080}]}}");
    install("9.9.1");
    sim_server_intercept(lab.scene->server, allocate_node_port);
    chart_replace("9.9.1", "{name: old}", "{name: new}");
}

SCENARIO(a_renamed_service_takes_over_its_node_port_at_once)
{
    install_service_with_node_port();
    for (int i = 0; i < 100 && exists(OLD_SERVICE); i++)
        run_for(1);
    run_for(2);
    assert_false(exists(OLD_SERVICE));
    assert_true(exists(NEW_SERVICE));
    assert_int_equal(entries("kind = 'intent' AND action = 'delete' AND name = 'old'"), 1);
}

SCENARIO(a_terminating_service_is_not_deleted_again)
{
    install_service_with_node_port();
    edit_as("other", OLD_SERVICE, "metadata: {finalizers: [example.com/hold]}");
    run_for(150);
    assert_int_equal(entries("kind = 'intent' AND action = 'delete' AND name = 'old'"), 1);
    assert_contains(status_of("conditions"), "Service old, which is terminating");
}

SCENARIO(an_addition_to_a_statefulset_is_removed_after_a_rules_review)
{
    install("9.9.1");
    edit(GITALY, "spec: {template: {spec: {containers: [{name: gitaly, env: [{name: DEBUG, value: a}]}]}}}");
    run_for(30);
    assert_null(strstr(field(GITALY, "spec"), "DEBUG"));
    assert_no_writes_for(60);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(an_install_applies_the_chart_and_reports_it),
        release_test(available_follows_the_workloads),
        release_test(unchanged_passes_only_read),
        release_test(a_restart_neither_renders_nor_changes_anything),
        release_test(drift_is_restored_and_its_author_named),
        release_test(so_is_drift_from_while_the_controller_was_down),
        release_test(removed_fields_labels_and_managers_are_restored_once),
        release_test(a_third_repair_in_ten_minutes_is_a_warning),
        release_test(a_dropped_field_goes_even_if_someone_else_created_the_object),
        release_test(string_data_is_repaired_pruned_and_never_journaled),
        release_test(replicas_stay_when_the_chart_stops_rendering_them),
        release_test(an_autoscaler_keeps_its_replica_count),
        release_test(a_terminating_object_is_recreated_once_it_is_gone),
        release_test(a_changed_job_is_replaced_only_by_an_accepted_one),
        release_test(slow_admission_only_delays_a_change),
        release_test(a_job_collected_by_its_ttl_does_not_run_again),
        release_test(a_running_migration_is_neither_deleted_nor_overlapped),
        release_test(a_larger_volume_keeps_its_pod),
        release_test(a_resize_stays_open_for_the_next_leader),
        release_test(values_that_change_a_selector_get_steps_that_replace_the_pods),
        release_test(so_does_an_upgrade_and_a_pod_that_is_in_the_way_is_named),
        release_test(an_upgrade_that_renames_a_claim_template_gets_no_deletion),
        release_test(nor_do_values_that_rename_one_and_change_the_selector),
        release_test(pods_that_match_the_new_selector_are_not_deleted),
        release_test(several_changed_selectors_get_steps_that_work_in_one_round),
        release_test(no_deletion_is_advised_while_another_refusal_would_remain),
        release_test(other_immutable_changes_of_a_statefulset_are_refused),
        release_test(a_repair_that_fails_while_hooks_run_is_reported),
        release_test(a_changed_job_with_the_keep_policy_is_not_deleted),
        release_test(a_write_that_keeps_conflicting_is_tried_three_times_in_a_pass),
        release_test(a_step_that_stays_in_doubt_is_named_with_its_remedy),
        release_test(writes_pause_while_the_api_server_is_unreachable),
        release_test(a_rejected_finalizer_is_reported),
        release_test(a_repair_whose_response_is_lost_is_announced_once),
        release_test(an_install_survives_truncated_responses),
        release_test(a_pass_ends_when_its_write_returns_another_spec),
        release_test(a_lost_response_does_not_lose_a_status_field),
        release_test(the_response_to_a_delete_is_not_taken_for_a_live_object),
        release_test(a_repair_does_not_speed_up_the_polling_of_a_long_wait),
        release_test(a_renamed_service_takes_over_its_node_port_at_once),
        release_test(a_terminating_service_is_not_deleted_again),
        release_test(an_addition_to_a_statefulset_is_removed_after_a_rules_review),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
