/* SPDX-License-Identifier: Apache-2.0
 *
 * Fields that the chart does not render, and spec.suspend. tests/e2e/gitlabcore has the merges that only a
 * real API server refuses. */
#include "release_scene.h"

#include "gitlab/secrets/status.h"
#include "kube/fields.h"

#define CONTAINER "spec.template.spec.containers.webservice"
#define POD_SPEC "spec.template.spec"
#define SECRET V1 "/secrets/gitlab-random"

static void add_variable(const char *manager, const char *name)
{
    edit_as(manager, WEBSERVICE,
            TEXT("spec: {template: {spec: {containers: [{name: webservice, env: [{name: %s, value: a}]}]}}}",
                 name));
}

static bool has_variable(const char *name)
{
    return *field(WEBSERVICE, TEXT(CONTAINER ".env.%s", name)) != '\0';
}

SCENARIO(the_record_of_a_gitlabsecrets_is_no_addition)
{
    static const char path[] = "/apis/apps.gitlab.com/v2alpha1/namespaces/default/gitlabsecrets/gitlab";
    chart_add(
        "9.9.1",
        "{apiVersion: apps.gitlab.com/v2alpha1, kind: GitLabSecrets, metadata: {name: gitlab}, spec: {}}");
    begin_install("9.9.1");
    run_for(10);
    edit(TEXT("%s/status", path), "status: {observedGeneration: 1, conditions: [{type: Ready, status: "
                                  "'True', observedGeneration: 1}]}");
    await_status("phase", "Running");
    edit(path, "metadata: {annotations: {" SECRETS_RECORD_ANNOTATION ": restored, other: a}}");
    run_for(60);
    assert_contains(field(path, "metadata.annotations"), "restored");
    assert_null(strstr(field(path, "metadata.annotations"), "other"));
}

SCENARIO(what_kubectl_added_is_removed_with_one_rollout)
{
    install("9.9.1");
    add_variable("kubectl-set", "DEBUG");
    edit(WEBSERVICE,
         "spec: {template: {spec: {containers: [{name: webservice, image: other, command: [sleep]}]}}}");
    edit(SETTINGS, "{data: {extra: a}, metadata: {labels: {extra: a}}}");
    run_for(30);
    assert_false(has_variable("DEBUG"));
    assert_string_equal(field(WEBSERVICE, CONTAINER ".command"), "");
    assert_string_equal(field(WEBSERVICE, CONTAINER ".image"), "app:v18.9.1");
    assert_string_equal(field(WEBSERVICE, "metadata.generation"), "4");
    assert_string_equal(field(SETTINGS, "data.extra"), "");
    assert_string_equal(field(SETTINGS, "metadata.labels.extra"), "");
    assert_contains(events(), "kubectl-set added spec.template.spec.containers[webservice].env[DEBUG]");
    assert_contains(events(), "kubectl-edit changed spec.template.spec.containers[0].image");
    assert_int_equal(entries("reason LIKE 'Restore %'"), 2);
    assert_contains(history(), "repair completed");
    assert_no_writes_for(100);
    assert_history_agrees(lab.scene);
}

SCENARIO(some_additions_stay)
{
    install("9.9.1");
    add_variable("reloader", "CHECKSUM");
    edit_as("kubectl-rollout", WEBSERVICE,
            "spec: {template: {metadata: {annotations: {kubectl.kubernetes.io/restartedAt: now}}}}");
    edit_as("injector", SIDEKIQ, "spec: {template: {spec: {containers: [{name: proxy, image: a}]}}}");
    edit(SIDEKIQ, "spec: {template: {spec: {containers: [{name: proxy, image: b}]}}}");
    edit(SETTINGS, "metadata: {annotations: {helm.sh/resource-policy: keep}}");
    edit(SECRET, "stringData: {extra: a}");
    edit(MIGRATIONS, "metadata: {labels: {extra: a}}");
    run_for(60);
    assert_int_equal(entries("action = 'repair' OR action = 'take-fields'"), 0);

    add_variable("kubectl-set", "DEBUG");
    edit(WEBSERVICE, "spec: {template: {metadata: {annotations: {extra: a}}}}");
    run_for(30);
    assert_false(has_variable("DEBUG"));
    assert_true(has_variable("CHECKSUM"));
    assert_string_equal(field(WEBSERVICE, "spec.template.metadata.annotations"),
                        "{\"kubectl.kubernetes.io/restartedAt\":\"now\"}");
}

SCENARIO(a_restart_between_the_takeover_and_the_apply_loses_nothing)
{
    install("9.9.1");
    add_variable("kubectl-set", "DEBUG");
    for (int i = 0; i < 10000 && strstr(field(WEBSERVICE, "metadata.managedFields"), "kubectl-set"); i++)
        assert_true(env_sim_step(lab.scene->world));
    assert_true(has_variable("DEBUG"));
    restart_controller();
    run_for(60);
    assert_false(has_variable("DEBUG"));
}

static void apply_as_helm(const char *data)
{
    request("PATCH", SETTINGS "?fieldManager=helm", KUBE_APPLY,
            TEXT("{apiVersion: v1, kind: ConfigMap, metadata: {name: gitlab-settings}, data: %s}", data));
}

SCENARIO(fields_of_helm_4_go_when_the_chart_lacks_them)
{
    apply_as_helm("{edition: ee, host: gitlab.example.com, unwanted: a}");
    install("9.9.1");
    assert_string_equal(field(SETTINGS, "data.unwanted"), "");
    assert_null(strstr(field(SETTINGS, "metadata.managedFields"), "helm"));
    chart_replace("9.9.1", "  edition: ee\n", "");
    run_for(30);
    assert_string_equal(field(SETTINGS, "data.edition"), "");
    assert_int_equal(entries("action = 'repair'"), 0);
}

/* An older controller left the addition alone, and recorded nothing. */
static void upgrade_controller_after_an_addition(void)
{
    kill_program(&lab.scene->program);
    add_variable("kubectl-set", "OLD");
    edit(CORE "/status", "status: {removesAdditions: null, specChange: null, renderBackup: null}");
    const char *generation = field(WEBSERVICE, "metadata.generation");
    for (int i = 0; i < 2; i++) {
        if (i > 0)
            kill_program(&lab.scene->program);
        start_controller();
        run_for(60);
    }
    assert_string_equal(field(WEBSERVICE, "metadata.generation"), generation);
    assert_true(has_variable("OLD"));
}

SCENARIO(older_additions_are_reported_and_go_with_the_next_values)
{
    install("9.9.1");
    upgrade_controller_after_an_addition();
    assert_int_equal(hook_runs(), 1);
    assert_contains(message_of("Progressing"), "Deployment gitlab-webservice: kubectl-set added");
    assert_contains(events(), "AdditionsKept");
    assert_string_equal(status_of("conditions.Ready.status"), "True");
    assert_no_writes_for(100);

    add_variable("kubectl-set", "NEW");
    edit(CORE, "spec: {upgrade: {skipBatchedMigrationCheck: true}}");
    run_for(60);
    assert_false(has_variable("NEW"));
    assert_true(has_variable("OLD"));
    change_values();
    run_for(60);
    assert_false(has_variable("OLD"));
    assert_string_equal(message_of("Progressing"), "The cluster matches chart 9.9.1.");
    assert_nothing_is_open(lab.scene);
}

SCENARIO(or_with_the_next_chart)
{
    hold_migrations("9.9.1");
    install("9.8.4");
    upgrade_controller_after_an_addition();
    const char *generation = field(WEBSERVICE, "metadata.generation");
    set_version("9.9.1");
    await_status("upgrade.stage", "PreMigrations");
    run_for(30);
    assert_string_equal(field(WEBSERVICE, "metadata.generation"), generation);
    finish_job(MIGRATIONS "-pre", true);
    await_status("upgrade.stage", "PostMigrations");
    assert_false(has_variable("OLD"));
    upgrade_controller_after_an_addition();
}

/* --- spec.suspend --- */

static void suspend(bool is_suspended)
{
    edit(CORE, is_suspended ? "spec: {suspend: true}" : "spec: {suspend: false}");
    run_for(30);
}

SCENARIO(a_suspended_release_is_left_alone_and_toggling_runs_no_hook)
{
    install("9.9.1");
    suspend(true);
    assert_string_equal(status_of("phase"), "Suspended");
    assert_reason("Ready", "Suspended");
    edit(WEBSERVICE, "spec: {replicas: 0}");
    delete_object(SETTINGS);
    run_for(30);
    restart_controller();
    run_for(30);
    assert_no_writes_for(100);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "0");
    assert_false(exists(SETTINGS));
    suspend(false);
    assert_string_equal(status_of("conditions.Ready.status"), "True");
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "2");
    assert_true(exists(SETTINGS));
    assert_int_equal(hook_runs(), 1);
    assert_contains(history(), "pause completed");
    assert_contains(history(), "resume completed");
    assert_nothing_is_open(lab.scene);

    suspend(true);
    change_values();
    run_for(60);
    assert_int_equal(hook_runs(), 1);
    suspend(false);
    assert_int_equal(hook_runs(), 2);
}

SCENARIO(toggling_does_not_retry_a_failed_migration)
{
    hold_migrations("9.9.1");
    install("9.8.4");
    set_version("9.9.1");
    await_status("upgrade.stage", "PreMigrations");
    run_for(5);
    finish_job(MIGRATIONS "-pre", false);
    await_status("phase", "Failed");
    suspend(true);
    assert_string_equal(status_of("phase"), "Suspended");
    suspend(false);
    assert_string_equal(status_of("phase"), "Failed");
    assert_int_equal(creations(MIGRATIONS "-pre"), 1);
}

SCENARIO(an_older_addition_that_cannot_be_marked_yet_is_not_removed)
{
    install("9.9.1");
    fault(lab.scene, "403,verb=patch,name=gitlab-webservice,resource=deployments,times=0");
    kill_program(&lab.scene->program);
    edit(CORE "/status", "status: {removesAdditions: null}");
    add_variable("kubectl-set", "OLD");
    start_controller();
    assert_drift_is_repaired();
    assert_string_equal(status_of("removesAdditions"), "");
    kubesim_fault_clear(lab.sim);
    await_status("removesAdditions", "true");
    run_for(60);
    assert_true(has_variable("OLD"));
}

/* --- edits that managedFields does not show --- */

static void add_autoscaler(void)
{
    chart_add("9.9.1", "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, "
                       "spec: {minReplicas: 3, maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: "
                       "Deployment, name: gitlab-webservice}}}");
}

/* Leaves the fields without a manager, as the API server does for a default and for a scale to 0. */
static void edit_without_manager(const char *path, const char *yaml)
{
    edit_as("nobody", path, yaml);
    CLEANUP_JSON cJSON *object = sim_server_get(lab.scene->server, path);
    cJSON *managers = json_path(object, "metadata", "managedFields", NULL);
    json_delete(cJSON_DetachItemViaPointer(managers, kube_fields_entry(managers, "nobody", "Update")));
    request("PATCH", path, KUBE_MERGE,
            TEXT("metadata: {managedFields: %s}", keep_text(json_print(managers))));
}

SCENARIO(resuming_scales_an_autoscaled_workload_from_zero)
{
    add_autoscaler();
    install("9.9.1");
    suspend(true);
    edit_without_manager(WEBSERVICE, "spec: {replicas: 0}");
    restart_controller();
    run_for(60);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "0");
    suspend(false);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "3");
    assert_contains(events(), "Restore Deployment gitlab-webservice: it was scaled to 0");
    run_for(30);
    assert_no_writes_for(100);
    assert_nothing_is_open(lab.scene);
}

SCENARIO(zero_replicas_from_before_the_controller_upgrade_are_reported)
{
    add_autoscaler();
    install("9.9.1");
    kill_program(&lab.scene->program);
    edit_without_manager(WEBSERVICE, "spec: {replicas: 0}");
    edit(CORE "/status", "status: {removesAdditions: null}");
    start_controller();
    run_for(60);
    restart_controller();
    run_for(60);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "0");
    assert_contains(message_of("Progressing"), "Deployment gitlab-webservice has 0 replicas");
    assert_no_writes_for(100);
    change_values();
    run_for(60);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "3");
}

SCENARIO(values_may_ask_for_zero_replicas_beside_an_autoscaler)
{
    add_autoscaler();
    chart_replace("9.9.1", "  replicas: 2\n", "  replicas: 0\n");
    install("9.9.1");
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "0");
}

SCENARIO(a_dropped_service_account_also_leaves_the_deprecated_field)
{
    chart_replace("9.9.1", "      terminationGracePeriodSeconds: 1\n", "      serviceAccountName: old\n");
    install("9.9.1");
    edit_without_manager(GITALY, "spec: {template: {spec: {serviceAccount: old}}}");
    chart_reset("9.9.1");
    run_for(60);
    assert_string_equal(field(GITALY, POD_SPEC ".serviceAccountName"), "");
    assert_string_equal(field(GITALY, POD_SPEC ".serviceAccount"), "");
    assert_no_writes_for(100);
}

SCENARIO(a_service_account_that_an_older_controller_left_goes_with_the_next_values)
{
    install("9.9.1");
    edit_without_manager(WEBSERVICE,
                         "spec: {template: {spec: {serviceAccount: old, serviceAccountName: old}}}");
    upgrade_controller_after_an_addition();
    assert_contains(message_of("Progressing"), "added " POD_SPEC ".serviceAccountName");
    change_values();
    run_for(60);
    assert_string_equal(field(WEBSERVICE, POD_SPEC ".serviceAccountName"), "");
    assert_string_equal(field(WEBSERVICE, POD_SPEC ".serviceAccount"), "");
}

/* kubesim's apply keeps the live order. tests/e2e/gitlabcore checks that the order comes back. */
SCENARIO(a_reordered_list_is_applied_again_once)
{
    chart_replace("9.9.1", "      terminationGracePeriodSeconds: 1\n",
                  "      initContainers: [{name: a, image: app}, {name: b, image: app, env: [{name: X}, "
                  "{name: Z}]}]\n");
    install("9.9.1");
    static const char *const lists[] = {"initContainers/1/env", "initContainers"};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        request("PATCH", GITALY "?fieldManager=kubectl-patch", "application/json-patch+json",
                TEXT("[{op: move, from: /spec/template/spec/%s/0, path: /spec/template/spec/%s/1}]", lists[i],
                     lists[i]));
        run_for(60);
        assert_int_equal(entries("reason LIKE 'Restore %was reordered'"), i + 1);
    }
    assert_no_writes_for(100);
}

SCENARIO(a_scale_to_zero_is_called_that)
{
    install("9.9.1");
    edit_without_manager(WEBSERVICE, "spec: {replicas: 0}");
    run_for(30);
    assert_string_equal(field(WEBSERVICE, "spec.replicas"), "2");
    assert_contains(events(), "Restore Deployment gitlab-webservice: it was scaled to 0.");
}

SCENARIO(what_another_tool_added_stays_and_is_named)
{
    install("9.9.1");
    assert_string_equal(status_of("conditions.AdditionsKept"), "");
    edit_as("k9s", WEBSERVICE,
            "spec: {template: {spec: {containers: [{name: webservice, command: [sleep], env: [{name: TOKEN, "
            "value: hunter2}]}]}}}");
    run_for(90);
    assert_string_equal(field(WEBSERVICE, "spec.template.spec.containers.webservice.command"), "[\"sleep\"]");
    assert_string_equal(status_of("conditions.AdditionsKept.status"), "True");
    assert_contains(message_of("AdditionsKept"), "Deployment gitlab-webservice: k9s added");
    assert_contains(message_of("AdditionsKept"), "spec.template.spec.containers[webservice].command");
    assert_contains(message_of("Progressing"), "k9s added");
    assert_null(strstr(field(CORE, "status"), "cluster matches"));
    assert_null(strstr(field(CORE, "status"), "hunter2"));
    assert_string_equal(status_of("conditions.Ready.status"), "True");
    assert_no_writes_for(120);

    delete_object(WEBSERVICE);
    await_status("conditions.AdditionsKept.status", "False");
    await_status("conditions.Progressing.message", "The cluster matches chart 9.9.1.");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(what_another_tool_added_stays_and_is_named),
        release_test(the_record_of_a_gitlabsecrets_is_no_addition),
        release_test(what_kubectl_added_is_removed_with_one_rollout),
        release_test(some_additions_stay),
        release_test(a_restart_between_the_takeover_and_the_apply_loses_nothing),
        release_test(fields_of_helm_4_go_when_the_chart_lacks_them),
        release_test(older_additions_are_reported_and_go_with_the_next_values),
        release_test(or_with_the_next_chart),
        release_test(a_suspended_release_is_left_alone_and_toggling_runs_no_hook),
        release_test(toggling_does_not_retry_a_failed_migration),
        release_test(an_older_addition_that_cannot_be_marked_yet_is_not_removed),
        release_test(resuming_scales_an_autoscaled_workload_from_zero),
        release_test(zero_replicas_from_before_the_controller_upgrade_are_reported),
        release_test(values_may_ask_for_zero_replicas_beside_an_autoscaler),
        release_test(a_dropped_service_account_also_leaves_the_deprecated_field),
        release_test(a_service_account_that_an_older_controller_left_goes_with_the_next_values),
        release_test(a_reordered_list_is_applied_again_once),
        release_test(a_scale_to_zero_is_called_that),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
