/* SPDX-License-Identifier: Apache-2.0
 *
 * Installing, drift, field ownership, Jobs and volumes. */
#include "release_scene.h"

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
        release_test(other_immutable_changes_of_a_statefulset_are_refused),
        release_test(a_repair_that_fails_while_hooks_run_is_reported),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
