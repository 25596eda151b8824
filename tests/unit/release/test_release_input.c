/* SPDX-License-Identifier: Apache-2.0
 *
 * The gate, permissions and bad input. */
#include "release_scene.h"
#include "vfs_fault.h"

#include "cmd/gitlab_reconcilers.h"

#define CRDS "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

static void count_gitlab_requests(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    *(int *)context += strstr(call->path, "apps.gitlab.com") != NULL;
    latency(NULL, call, route);
}

static int requests_with_gate(const char *value, int expected_result)
{
    int requests = 0;
    struct program *program = &lab.scene->program;
    make_program(lab.scene, program, lab.scene->files.path, "pod-0");
    fake_helm_attach(&lab.helm, program->env);
    env_sim_variable_set(program->env, "ENABLE_BRIDGE", value);
    env_sim_on_route(lab.scene->world, count_gitlab_requests, &requests);
    CLEANUP_JSON cJSON *none = json_new_array();
    const struct controller_settings settings = {
        .journal_path = lab.scene->files.path, .release_namespaces = none, .release_cluster_kinds = none};
    assert_int_equal(gitlab_reconcilers_add(program->manager, &settings, NULL), expected_result);
    manager_start(program->manager);
    run_for(60);
    kill_program(program);
    env_sim_on_route(lab.scene->world, latency, NULL);
    return requests;
}

SCENARIO(only_enable_bridge_starts_both_reconcilers)
{
    fake_helm_bundle(lab.scene->world, "9.9.1",
                     "{apiVersion: apps.gitlab.com/v2alpha1, kind: GitLabSecrets, metadata: {name: gitlab}, "
                     "spec: {secrets: [{name: made, generators: [{type: static, key: a, value: b}]}]}}");
    create_core("gitlab", "{type: Static, version: 9.9.1}");
    assert_int_equal(requests_with_gate(NULL, 0), 0);
    assert_int_equal(requests_with_gate("false", 0), 0);
    assert_int_equal(requests_with_gate("ture", -ERROR_USAGE), 0);
    assert_true(requests_with_gate("true", 0) > 0);
    assert_string_equal(status_of("phase"), "Running");
    assert_true(exists(V1 "/secrets/made"));
}

static int read_flag(const char *flag, struct controller_settings *settings)
{
    char program[] = "neoset-controller", journal[] = "--journal=unused";
    CLEANUP_FREE char *argument = xstrdup(flag);
    char *const argv[] = {program, journal, argument, argument};
    CLEANUP_OPTIONS struct options *options = NULL;
    assert_int_equal(option_parse(&controller_program, (int)ARRAY_SIZE(argv), argv, NULL, &options, NULL), 0);
    return controller_settings_read(options, false, settings, NULL);
}

SCENARIO(the_allow_flags_repeat_and_take_one_name_each)
{
    struct controller_settings settings = {0};
    assert_int_equal(read_flag("--release-allow-namespace=a,b", &settings), -ERROR_USAGE);
    assert_int_equal(read_flag("--release-allow-namespace=", &settings), -ERROR_USAGE);
    assert_int_equal(read_flag("--release-allow-cluster-kind=*", &settings), -ERROR_USAGE);
    assert_int_equal(read_flag("--release-allow-namespace=a", &settings), 0);
    assert_string_equal(keep_text(json_print(settings.release_namespaces)), "[\"a\",\"a\"]");
    controller_settings_done(&settings);
}

SCENARIO(a_crd_that_drops_a_status_field_is_reported)
{
    request(
        "PATCH", CRDS "/gitlabcores.apps.gitlab.com", "application/json-patch+json",
        "[{op: remove, path: /spec/versions/0/schema/openAPIV3Schema/properties/status/properties/hooks}]");
    begin_install("9.9.1");
    run_for(100);
    assert_contains(message_of("Initialized"), "outdated CRD");
    assert_in_range(entries("action = 'advance'"), 3, 15);
    assert_int_equal(hook_runs(), 0);
}

static void assert_neosets_work(void)
{
    const char *why = NULL;
    create_set(lab.scene, 1, 1, "mysql:8.0");
    wait_for(lab.scene, "Idle", "mysql:8.0", 1, 20 * US_PER_S);
    assert_true(manager_is_ready(lab.scene->program.manager, &why));
}

SCENARIO(a_missing_crd_is_logged_and_retried)
{
    delete_object(CRDS "/gitlabcores.apps.gitlab.com");
    delete_object(CRDS "/gitlabsecrets.apps.gitlab.com");
    run_for(5);
    start_controller();
    assert_neosets_work();
    assert_contains(lab.scene->program.said, "gitlabcore.enabled");
    sim_server_apply_file(lab.scene->server, "deploy/gitlabcore/crd.yaml");
    create_core("gitlab", "{type: Static, version: 9.9.1}");
    await_status("phase", "Running");
}

SCENARIO(crds_and_rbac_are_never_applied)
{
    lab.policy = "{namespaces: [], kinds: [ClusterRole.rbac.authorization.k8s.io, "
                 "CustomResourceDefinition.apiextensions.k8s.io]}";
    chart_add(
        "9.9.1",
        "{apiVersion: v1, kind: List, items: [{apiVersion: v1, kind: ConfigMap, metadata: {name: listed}}, "
        "{apiVersion: authorization.openshift.io/v1, kind: RoleBinding, metadata: {name: listed}}]}");
    install("9.9.1");
    assert_true(exists(V1 "/configmaps/listed"));
    assert_int_equal(entries("object LIKE '%Role%' OR object LIKE 'CustomResource%'"), 0);
    assert_contains(events(), "Skipped 5 CRD and RBAC objects");
}

static void assert_refused_before_any_write(const char *reason, const char *message)
{
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_reason("Initialized", reason);
    assert_contains(message_of("Initialized"), message);
    assert_int_equal(entries("kind = 'intent'"), 0);
    assert_neosets_work();
    unsigned children = lab.helm.runs;
    run_for(600);
    assert_in_range(lab.helm.runs - children, 0, 25);
}

SCENARIO(another_namespace_needs_the_flag)
{
    chart_add("9.9.1", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x, namespace: neo, annotations: "
                       "{helm.sh/hook: pre-install}}}");
    assert_refused_before_any_write("RenderFailed", "--release-allow-namespace neo");
}

SCENARIO(a_cluster_scoped_kind_needs_the_flag)
{
    chart_add("9.9.1",
              "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: x, namespace: default}}");
    assert_refused_before_any_write("RenderFailed",
                                    "--release-allow-cluster-kind StorageClass.storage.k8s.io");
}

SCENARIO(the_controllers_own_namespace_is_refused)
{
    lab.scene->own_namespace = "default";
    assert_refused_before_any_write("NamespaceRefused", "another namespace");
}

SCENARIO(a_name_that_is_a_path_is_refused)
{
    chart_add("9.9.1", "{apiVersion: v1, kind: ConfigMap, metadata: {name: '..'}}");
    assert_refused_before_any_write("RenderFailed", "invalid name");
}

SCENARIO(a_version_that_is_not_bundled_names_those_that_are)
{
    fake_helm_bundle(lab.scene->world, "9.9.1", NULL);
    assert_refused_before_any_write("RenderFailed", "9.8.4, 9.7.1");
}

SCENARIO(a_new_cause_with_the_same_reason_gets_an_event)
{
    begin_install("18.9.1");
    await_status("phase", "Failed");
    edit(CORE, "spec: {version: {version: 18.9.2}}");
    run_for(100);
    assert_contains(events(), "18.9.2 is not bundled");
}

SCENARIO(a_damaged_archive_is_named)
{
    env_sim_file_put(lab.scene->world, archive_path("9.9.1"), "garbage");
    assert_refused_before_any_write("RenderFailed", "9.9.1");
}

static void never_end(void *context, const struct child_spec *spec, struct env_sim_child_result *result)
{
    (void)context;
    result->duration_us = 2 * spec->timeout_us;
}

SCENARIO(a_template_that_never_ends_is_stopped)
{
    lab.helm.on_template = never_end;
    assert_refused_before_any_write("RenderFailed", "spec.chart.values");
}

SCENARIO(a_missing_helm_is_retried)
{
    begin_install("9.9.1");
    env_sim_on_child(lab.scene->program.env, NULL, NULL);
    await_status("phase", "Failed");
    assert_contains(message_of("Initialized"), "Helm");
    fake_helm_attach(&lab.helm, lab.scene->program.env);
    await_status("phase", "Running");
}

static void reject_values(void *context, const struct child_spec *spec, struct env_sim_child_result *result)
{
    (void)context;
    if (strstr(spec->input, "touched"))
        *result = (struct env_sim_child_result){.exit_code = 1, .errors = "at '/replicas': want integer"};
}

SCENARIO(values_that_break_the_chart_change_nothing)
{
    lab.helm.on_template = reject_values;
    install("9.9.1");
    long rows = entries("kind != 'note'");
    change_values();
    run_for(100);
    assert_string_equal(status_of("phase"), "Failed");
    assert_contains(message_of("Initialized"), "at '/replicas': want integer");
    assert_int_equal(entries("kind != 'note'"), rows);
    long rows_and_notes = entries("1");
    run_for(100);
    assert_int_equal(entries("1"), rows_and_notes);
    edit(CORE, "spec: {chart: null}");
    await_status("phase", "Running");
}

SCENARIO(unserved_kinds_are_all_named_and_applied_once_served)
{
    chart_add("9.9.1", "{apiVersion: example.com/v1, kind: Rule, metadata: {name: x}}");
    chart_add("9.9.1", "{apiVersion: example.org/v1, kind: Rule, metadata: {name: x}}");
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_contains(message_of("Available"), "Rule (example.com/v1), Rule (example.org/v1)");
    assert_true(exists(WEBSERVICE));
    const char *const groups[] = {"example.com", "example.org"};
    for (size_t i = 0; i < ARRAY_SIZE(groups); i++)
        create(CRDS, TEXT("{metadata: {name: rules.%s}, spec: {group: %s, scope: Namespaced, names: {plural: "
                          "rules, kind: Rule}, "
                          "versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: "
                          "{type: object}}}]}}",
                          groups[i], groups[i]));
    await_status("phase", "Running");
    assert_true(exists("/apis/example.org/v1/namespaces/default/rules/x"));
    assert_int_equal(hook_runs(), 1);
}

static void assert_one_object_fails(const char *spec, const char *message, unsigned tries_max)
{
    fault(lab.scene, spec);
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_contains(message_of("Available"), message);
    assert_true(exists(GITALY));
    assert_string_equal(status_of("version"), "");
    run_for(250);
    assert_in_range(kubesim_fault_hits(lab.sim), 2, tries_max);
    kubesim_fault_clear(lab.sim);
    await_status("phase", "Running");
    run_for(30);
    assert_nothing_is_open(lab.scene);
}

SCENARIO(a_forbidden_write_does_not_stop_the_other_objects)
{
    assert_one_object_fails("403,verb=patch,resource=poddisruptionbudgets,times=0",
                            "Cannot apply PodDisruptionBudget gitlab-webservice: 403", 12);
}

SCENARIO(nor_does_a_forbidden_list)
{
    /* Twelve tries to apply. Before them, two reconciles look for the marks of another tool. */
    assert_one_object_fails("403,verb=list,resource=poddisruptionbudgets,times=0",
                            "Cannot list poddisruptionbudgets", 12 + 2);
}

SCENARIO(nor_does_a_webhook_that_is_down)
{
    assert_one_object_fails("500,verb=patch,resource=poddisruptionbudgets,times=0", "gitlab-webservice: 500",
                            36);
}

SCENARIO(a_5xx_for_a_hook_or_an_existing_object_is_shown)
{
    static const char *const faults[] = {"500,verb=create,resource=jobs",
                                         "502,verb=patch,resource=deployments/"};
    install("9.9.1");
    for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
        if (i == 0)
            change_values();
        else
            edit(WEBSERVICE, "spec: {replicas: 7}");
        fault(lab.scene, TEXT("%s,times=0,dry=0", faults[i]));
        run_for(60);
        for (int sample = 0; sample < 12; sample++) {
            run_for(10);
            assert_contains(message_of("Ready"), TEXT(": %.3s", faults[i]));
        }
        assert_contains(field(V1 "/events?fieldSelector=type%3DWarning", "items"), TEXT(": %.3s", faults[i]));
        kubesim_fault_clear(lab.sim);
        await_status("conditions.Ready.status", "True");
    }
}

SCENARIO(objects_of_other_owners_are_not_taken)
{
    fake_helm_bundle(lab.scene->world, "9.0.0",
                     "{apiVersion: v1, kind: Secret, metadata: {name: gitlab-random}}");
    create_core("other", "{type: Static, version: 9.0.0}");
    create(V1 "/configmaps", "metadata: {name: owner}");
    create(V1 "/configmaps", TEXT("metadata: {name: gitlab-settings, ownerReferences: [{apiVersion: v1, "
                                  "kind: ConfigMap, name: owner, uid: %s, controller: true}]}",
                                  uid_of(V1 "/configmaps/owner")));
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_contains(message_of("Available"),
                    "belongs to GitLabCore default/other, and GitLabCore default/gitlab");
    assert_contains(message_of("Available"), "controlled by ConfigMap owner");
    assert_string_equal(field(SETTINGS, "data"), "");
    assert_string_equal(field(CORES "/other", "status.phase"), "Running");
}

SCENARIO(a_full_disk_is_reported_and_survived)
{
    vfs_fault_register();
    vfs_fault_set_default(true);
    install("9.9.1");
    vfs_fault_set_default(false);
    vfs_fault_set_full(true);
    delete_object(SETTINGS);
    run_for(60);
    assert_reason("Progressing", "JournalUnavailable");
    assert_false(exists(SETTINGS));
    vfs_fault_set_full(false);
    await_status("phase", "Running");
    assert_true(exists(SETTINGS));
}

SCENARIO(once_ends_when_the_release_runs_or_fails)
{
    lab.scene->once = true;
    begin_install("9.9.1");
    for (int i = 0; i < 60 && !lab.scene->program.ended; i++)
        run_for(1);
    assert_string_equal(status_of("phase"), "Running");
    assert_int_equal(lab.scene->program.ended, 1);
    assert_int_equal(lab.scene->program.exit_code, 0);
    set_version("9.9.7");
    restart_controller();
    run_for(60);
    assert_int_equal(lab.scene->program.exit_code, 1);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(only_enable_bridge_starts_both_reconcilers),
        release_test(the_allow_flags_repeat_and_take_one_name_each),
        release_test(a_crd_that_drops_a_status_field_is_reported),
        release_test(a_missing_crd_is_logged_and_retried),
        release_test(crds_and_rbac_are_never_applied),
        release_test(another_namespace_needs_the_flag),
        release_test(a_cluster_scoped_kind_needs_the_flag),
        release_test(the_controllers_own_namespace_is_refused),
        release_test(a_name_that_is_a_path_is_refused),
        release_test(a_version_that_is_not_bundled_names_those_that_are),
        release_test(a_new_cause_with_the_same_reason_gets_an_event),
        release_test(a_damaged_archive_is_named),
        release_test(a_template_that_never_ends_is_stopped),
        release_test(a_missing_helm_is_retried),
        release_test(values_that_break_the_chart_change_nothing),
        release_test(unserved_kinds_are_all_named_and_applied_once_served),
        release_test(a_forbidden_write_does_not_stop_the_other_objects),
        release_test(nor_does_a_forbidden_list),
        release_test(nor_does_a_webhook_that_is_down),
        release_test(a_5xx_for_a_hook_or_an_existing_object_is_shown),
        release_test(objects_of_other_owners_are_not_taken),
        release_test(a_full_disk_is_reported_and_survived),
        release_test(once_ends_when_the_release_runs_or_fails),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
