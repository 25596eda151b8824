/* SPDX-License-Identifier: Apache-2.0
 *
 * What is deleted, and what never is. */
#include "release_scene.h"

#define ACCOUNT V1 "/serviceaccounts/extra"
#define CLASS "/apis/storage.k8s.io/v1/storageclasses/extra"
#define ELSEWHERE "/api/v1/namespaces/neo/configmaps/extra"

static void install_with_extras(void)
{
    lab.policy = "{namespaces: [neo], kinds: [StorageClass.storage.k8s.io]}";
    chart_add("9.9.1", "{apiVersion: v1, kind: ServiceAccount, metadata: {name: extra}}");
    chart_add("9.9.1", "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: extra, "
                       "namespace: default}, provisioner: a.io/b}");
    chart_add("9.9.1", "{apiVersion: v1, kind: ConfigMap, metadata: {name: extra, namespace: neo}}");
    chart_add("9.9.1", "{apiVersion: v1, kind: Secret, metadata: {name: data}}");
    chart_add("9.9.1", "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: "
                       "{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}");
    chart_add("9.9.1", "{apiVersion: v1, kind: ConfigMap, metadata: {name: keep, annotations: "
                       "{helm.sh/resource-policy: keep}}}");
    chart_add("9.9.1", "{apiVersion: v1, kind: ConfigMap, metadata: {name: keep-later}}");
    install("9.9.1");
    edit(V1 "/configmaps/keep-later", "metadata: {annotations: {helm.sh/resource-policy: keep}}");
    create(V1 "/configmaps",
           TEXT("metadata: {name: copied-labels, labels: %s}", field(SETTINGS, "metadata.labels")));
    assert_true(exists(ACCOUNT) && exists(CLASS) && exists(ELSEWHERE));
}

static void assert_only_data_is_left(void)
{
    assert_false(exists(ACCOUNT));
    assert_false(exists(CLASS));
    assert_false(exists(ELSEWHERE));
    assert_true(exists(V1 "/secrets/data"));
    assert_true(exists(V1 "/persistentvolumeclaims/data"));
    assert_true(exists(V1 "/configmaps/keep"));
    assert_true(exists(V1 "/configmaps/keep-later"));
    assert_true(exists(V1 "/configmaps/copied-labels"));
    assert_nothing_is_open(lab.scene);
}

SCENARIO(dropped_objects_are_deleted_also_after_a_restart)
{
    install_with_extras();
    chart_reset("9.9.1");
    restart_controller();
    run_for(30);
    assert_only_data_is_left();
    assert_null(strstr(status_of("renderedKinds"), "ServiceAccount"));
    assert_contains(history(), "cleanup completed");
}

SCENARIO(a_failed_cleanup_is_remembered_and_retried)
{
    install_with_extras();
    chart_reset("9.9.1");
    fault(lab.scene, "403,verb=delete,resource=serviceaccounts,times=0");
    run_for(60);
    assert_string_equal(status_of("phase"), "Running");
    assert_contains(message_of("Progressing"), "Cannot delete ServiceAccount extra");
    assert_contains(status_of("renderedKinds"), "v1/ServiceAccount");
    kubesim_fault_clear(lab.sim);
    run_for(30);
    assert_only_data_is_left();
}

SCENARIO(nothing_is_deleted_after_a_failed_apply_or_stale_discovery)
{
    install_with_extras();
    chart_reset("9.9.1");
    chart_add("9.9.1", "{apiVersion: v1, kind: ConfigMap, metadata: {name: Not_A_Name}}");
    run_for(60);
    assert_true(exists(ACCOUNT));
    chart_reset("9.9.1");
    kubesim_set_stale_group(lab.sim, "policy");
    run_for(60);
    assert_true(exists(ACCOUNT));
    kubesim_set_stale_group(lab.sim, NULL);
    run_for(30);
    assert_only_data_is_left();
}

/* Removing the finalizer is how a user stops the uninstall. */
SCENARIO(without_our_finalizer_a_deletion_removes_nothing)
{
    install("9.9.1");
    kill_program(&lab.scene->program);
    edit(CORE, "metadata: {finalizers: [example.com/hold]}");
    delete_object(CORE);
    start_controller();
    run_for(30);
    assert_true(exists(CORE) && exists(WEBSERVICE) && exists(GITALY));
}

SCENARIO(deleting_the_resource_needs_no_chart_and_keeps_data)
{
    install_with_extras();
    fake_helm_bundle(lab.scene->world, "9.9.1", NULL);
    edit(CORE "/status", "status: {renderedKinds: null}");
    fault(lab.scene, "403,verb=list,resource=leases,times=0");
    delete_object(CORE);
    restart_controller();
    run_for(30);
    assert_false(exists(CORE));
    assert_false(exists(WEBSERVICE));
    assert_only_data_is_left();
    assert_contains(history(), "uninstall completed");
}

SCENARIO(a_new_resource_adopts_the_data_of_a_deleted_one)
{
    install("9.9.1");
    const char *secret = uid_of(V1 "/secrets/gitlab-random");
    delete_object(CORE);
    run_for(10);
    create_core("gitlab", "{type: Static, version: 9.9.1}");
    await_status("phase", "Running");
    assert_string_equal(uid_of(V1 "/secrets/gitlab-random"), secret);
    assert_int_equal(hook_runs(), 2);
}

SCENARIO(deleting_during_a_hook_leaves_no_finalizer)
{
    hold_hook("9.9.1");
    begin_install("9.9.1");
    run_for(10);
    assert_true(exists(HOOK));
    delete_object(CORE);
    run_for(10);
    assert_false(exists(HOOK));
    assert_string_equal(history(), "install cancelled, hooks cancelled, uninstall completed");
}

SCENARIO(an_orphaning_delete_leaves_everything_running)
{
    install_with_extras();
    request("DELETE", CORE, KUBE_JSON, "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Orphan}");
    run_for(30);
    assert_false(exists(CORE));
    assert_true(exists(WEBSERVICE));
    assert_true(exists(CLASS));
}

SCENARIO(deleting_during_a_resize_leaves_no_statefulset)
{
    run_volumes();
    install("9.9.1");
    chart_replace("9.9.1", "storage: 1Gi", "storage: 2Gi");
    for (int i = 0; i < 100000 && exists(GITALY); i++)
        env_sim_step(lab.scene->world);
    assert_false(exists(GITALY));
    delete_object(CORE);
    restart_controller();
    run_for(300);
    assert_false(exists(CORE));
    assert_false(exists(GITALY));
    assert_false(exists(V1 "/pods/gitlab-gitaly-0"));
    assert_true(exists(V1 "/persistentvolumeclaims/repo-data-gitlab-gitaly-0"));
}

static void delay_discovery(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    latency(NULL, call, route);
    if (str_starts_with(call->path, "/version")) {
        route->answer_us = US_PER_S;
        *(bool *)context = true;
    }
}

/* A pass that has already read the GitLabCore must not put the owner references back. */
SCENARIO(an_orphaning_delete_during_a_pass_leaves_everything_running)
{
    bool is_in_pass = false;
    install("9.9.1");
    restart_controller(); /* so that the pass applies every object */
    env_sim_on_route(lab.scene->world, delay_discovery, &is_in_pass);
    while (!is_in_pass)
        assert_true(env_sim_step(lab.scene->world));
    env_sim_on_route(lab.scene->world, latency, NULL);
    request("DELETE", CORE, KUBE_JSON, "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Orphan}");
    run_for(30);
    assert_false(exists(CORE));
    assert_true(exists(WEBSERVICE) && exists(GITALY) && exists(SETTINGS));
}

/* The garbage collector misses an object that a pass creates while it orphans the others. */
SCENARIO(one_owned_object_does_not_undo_an_orphaning_delete)
{
    install("9.9.1");
    const char *owners = field(SETTINGS, "metadata.ownerReferences");
    kill_program(&lab.scene->program);
    request("DELETE", CORE, KUBE_JSON, "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Orphan}");
    run_for(5);
    edit(SETTINGS, TEXT("metadata: {ownerReferences: %s}", owners));
    start_controller();
    run_for(30);
    assert_false(exists(CORE));
    assert_true(exists(WEBSERVICE) && exists(GITALY));
}

SCENARIO(a_postponed_cleanup_names_the_api_that_is_down)
{
    install("9.9.1");
    kubesim_set_stale_group(lab.sim, "policy");
    run_for(60);
    assert_reason("Progressing", "CleanupPostponed");
    assert_contains(message_of("Progressing"), "policy/v1");
    assert_string_equal(status_of("phase"), "Running");
    kubesim_set_stale_group(lab.sim, NULL);
    await_status("conditions.Progressing.reason", "Reconciled");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(dropped_objects_are_deleted_also_after_a_restart),
        release_test(a_failed_cleanup_is_remembered_and_retried),
        release_test(nothing_is_deleted_after_a_failed_apply_or_stale_discovery),
        release_test(without_our_finalizer_a_deletion_removes_nothing),
        release_test(deleting_the_resource_needs_no_chart_and_keeps_data),
        release_test(a_new_resource_adopts_the_data_of_a_deleted_one),
        release_test(deleting_during_a_hook_leaves_no_finalizer),
        release_test(an_orphaning_delete_leaves_everything_running),
        release_test(deleting_during_a_resize_leaves_no_statefulset),
        release_test(an_orphaning_delete_during_a_pass_leaves_everything_running),
        release_test(one_owned_object_does_not_undo_an_orphaning_delete),
        release_test(a_postponed_cleanup_names_the_api_that_is_down),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
