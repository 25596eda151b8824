/* SPDX-License-Identifier: Apache-2.0
 *
 * What the status tells kstatus clients and people, and values that need care. */
#include "release_scene.h"

#include "../audit/postmortem_of.h"
#include "gitlab/release/plan/refusal.h"

SCENARIO(kstatus_follows_the_current_spec)
{
    hold_hook("9.9.1");
    create_core("gitlab", "{type: Static, version: 9.9.2}");
    start_controller();
    await_status("phase", "Failed");
    assert_string_equal(summary(), "Stalled");
    assert_contains(message_of("Stalled"), "9.9.2");
    set_version("9.9.1");
    run_for(10);
    assert_string_equal(summary(), "Reconciling");
    finish_job(HOOK, true);
    run_for(30);
    assert_string_equal(summary(), "Ready");
    set_version("9.8.4");
    run_for(10);
    assert_string_equal(summary(), "Stalled");
    assert_reason("Stalled", "DowngradeRefused");
}

SCENARIO(a_new_spec_does_not_inherit_stalled)
{
    install("9.9.1");
    chart_replace("9.9.1",
                  "matchLabels:", "matchExpressions: [{key: app, operator: Exists}]\n    matchLabels:");
    await_status("phase", "Failed");
    assert_contains(message_of("Stalled"),
                    "Cannot apply Deployment gitlab-webservice: spec.selector is immutable. Restore");
    chart_reset("9.9.1");
    hold_hook("9.9.1");
    change_values();
    run_for(10);
    assert_string_equal(summary(), "Reconciling");
}

SCENARIO(an_upgrade_is_not_ready_until_its_last_hop_ends)
{
    install("9.7.1");
    set_version("9.9.1");
    run_for(1);
    for (int i = 0; i < 3000 && !str_equal(status_of("version"), "9.9.1"); i++) {
        assert_string_equal(summary(), "Reconciling");
        pass(lab.scene, 100 * US_PER_MS);
    }
    await_status("conditions.Ready.status", "True");
}

SCENARIO(a_deployment_that_cannot_roll_out_fails_the_release)
{
    static const char *const cases[][2] = {
        {"{type: Progressing, status: 'False', reason: ProgressDeadlineExceeded}",
         "exceeded its progress deadline"},
        {"{type: ReplicaFailure, status: 'True', reason: FailedCreate}", "cannot create pods"},
    };
    install("9.9.1");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        request("PATCH", WEBSERVICE "/status", KUBE_MERGE,
                TEXT("status: {updatedReplicas: 1, conditions: [%s]}", cases[i][0]));
        run_for(30);
        assert_string_equal(status_of("phase"), "Failed");
        assert_reason("Stalled", "WorkloadStalled");
        assert_contains(message_of("Stalled"), cases[i][1]);
    }
    request("PATCH", WEBSERVICE "/status", KUBE_MERGE, "status: {conditions: null}");
    kubesim_mark_automatically(lab.sim, -1);
    edit_as("some-operator", WEBSERVICE, "spec: {paused: true}");
    edit(WEBSERVICE "/status", "status: {observedGeneration: 2}");
    run_for(30);
    assert_contains(message_of("Stalled"), "Deployment gitlab-webservice is paused");
    kubesim_mark(lab.sim, "Deployment", "default", "gitlab-webservice", true);
    await_status("conditions.Ready.status", "True");
}

SCENARIO(so_does_one_in_an_upgrade)
{
    chart_replace("9.9.1", "  name: gitlab-sidekiq\n",
                  "  name: gitlab-sidekiq\n  annotations: {kubesim/outcome: hold}\n");
    chart_replace("9.9.1", "  annotations:\nspec:", "spec:");
    install("9.8.4");
    set_version("9.9.1");
    await_status("upgrade.stage", "Sidekiq");
    run_for(5);
    edit(SIDEKIQ "/status",
         "status: {observedGeneration: 9, updatedReplicas: 0, conditions: [{type: Progressing, "
         "status: 'False', reason: ProgressDeadlineExceeded}]}");
    await_status("phase", "Failed");
    assert_reason("Progressing", "WorkloadStalled");
}

SCENARIO(skipped_objects_and_overridden_values_are_named)
{
    install("9.9.1");
    assert_contains(message_of("Initialized"), "Role gitlab-hook, RoleBinding gitlab-hook");
    assert_null(strstr(message_of("Initialized"), "Overrode"));
    edit(CORE, "spec: {chart: {values: {nginx-ingress: {enabled: true}, traefik: {install: false}}}}");
    run_for(30);
    assert_contains(message_of("Initialized"), "Overrode nginx-ingress.enabled in spec.chart.values");
}

SCENARIO(missing_secrets_and_config_maps_are_named)
{
    chart_add("9.9.1",
              "{apiVersion: apps/v1, kind: Deployment, metadata: {name: worker}, spec: {selector: "
              "{matchLabels: {a: b}}, "
              "template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a, envFrom: "
              "[{configMapRef: {name: "
              "gitlab-settings}}], env: [{name: A, valueFrom: {configMapKeyRef: {name: third, key: a}}}]}], "
              "volumes: [{name: a, "
              "secret: {secretName: first}}, {name: b, projected: {sources: [{secret: {name: second}}, "
              "{secret: {name: unneeded, optional: true}}]}}]}}}}");
    install("9.9.1");
    assert_contains(message_of("ReferencesResolved"),
                    "without ConfigMap third (for Deployment worker), Secret first (for Deployment worker), "
                    "Secret second (for Deployment worker). ");
    kubesim_mark(lab.sim, "Deployment", "default", "worker", false);
    run_for(30);
    assert_true(str_starts_with(message_of("Available"), "Pods cannot start without"));
    create(V1 "/secrets", "metadata: {name: first}");
    create(V1 "/secrets", "metadata: {name: second}");
    create(V1 "/configmaps", "metadata: {name: third}");
    await_status("conditions.ReferencesResolved.status", "True");
    fault(lab.scene, "403,verb=list,resource=secrets,times=0");
    run_for(30);
    assert_contains(message_of("ReferencesResolved"), "Not every reference was checked. Cannot list");
}

static bool redis_password_is_off;

static void note_redis_password(void *context, const struct child_spec *spec,
                                struct env_sim_child_result *result)
{
    (void)context;
    (void)result;
    CLEANUP_JSON cJSON *values = from_yaml(spec->input);
    redis_password_is_off =
        !json_bool_or(json_path(values, "global", "redis", "auth", NULL), "enabled", true);
}

SCENARIO(an_external_redis_gets_no_password_unless_there_is_one)
{
    static const char *const with_password[] = {
        "spec: {redis: {passwordSecretRef: {name: a, key: b}}}",
        "spec: {redis: {passwordSecretRef: null}, chart: {values: {global: {redis: {auth: {secret: a}}}}}}",
    };
    lab.helm.on_template = note_redis_password;
    install("9.9.1");
    assert_false(redis_password_is_off);
    edit(CORE, "spec: {redis: {host: kv}}");
    run_for(30);
    assert_true(redis_password_is_off);
    for (size_t i = 0; i < ARRAY_SIZE(with_password); i++) {
        edit(CORE, with_password[i]);
        run_for(30);
        assert_false(redis_password_is_off);
    }
    create(V1 "/secrets", "metadata: {name: gitlab-redis-secret}");
    edit(CORE, "spec: {chart: null}");
    run_for(30);
    assert_false(redis_password_is_off);

    const char *digest = status_of("valuesDigest");
    delete_object(V1 "/secrets/gitlab-redis-secret");
    restart_controller();
    run_for(60);
    assert_string_equal(status_of("valuesDigest"), digest);
    change_values();
    run_for(30);
    assert_true(redis_password_is_off);
}

SCENARIO(a_registry_migration_is_neither_deleted_nor_overlapped)
{
    chart_add("9.9.1",
              "---\n# Source: gitlab/charts/registry/templates/migrations-job.yaml\n"
              "{apiVersion: batch/v1, kind: Job, metadata: {name: registry-a, annotations: {kubesim/outcome: "
              "hold}}, "
              "spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: first}]}}}}");
    install("9.9.1");
    assert_true(exists(MIGRATIONS));
    chart_replace("9.9.1", "image: first", "image: second");
    run_for(60);
    assert_int_equal(creations(JOBS "/registry-a"), 1);
    chart_replace("9.9.1", "registry-a", "registry-b");
    run_for(60);
    assert_contains(message_of("Progressing"), "waits for Job registry-a");
    assert_false(exists(JOBS "/registry-b"));
    finish_job(JOBS "/registry-a", true);
    run_for(60);
    assert_true(exists(JOBS "/registry-b"));
    assert_false(exists(JOBS "/registry-a"));
}

SCENARIO(another_build_of_the_same_version_is_applied)
{
    fake_helm_bundle_file(lab.scene->world, "9.9.1+patched", "tests/data/release/renders/9.9.1.yaml");
    chart_replace("9.9.1+patched", "app:v18.9.1", "app:patched");
    install("9.9.1");
    set_version("9.9.1+patched");
    await_status("version", "9.9.1+patched");
    assert_contains(field(WEBSERVICE, "spec.template"), "app:patched");
    set_version("9.9.1");
    await_status("version", "9.9.1");
}

SCENARIO(outdated_pods_of_an_on_delete_statefulset_are_named)
{
    run_volumes();
    chart_replace("9.9.1", "  serviceName: gitlab-gitaly",
                  "  updateStrategy: {type: OnDelete}\n  serviceName: gitlab-gitaly");
    install("9.9.1");
    chart_replace("9.9.1", "terminationGracePeriodSeconds: 1", "terminationGracePeriodSeconds: 2");
    run_for(60);
    assert_string_equal(summary(), "Ready");
    assert_contains(message_of("Progressing"), "OnDelete and outdated pods: gitlab-gitaly-0.");
    assert_no_writes_for(100);
    delete_object(V1 "/pods/gitlab-gitaly-0");
    run_for(60);
    assert_string_equal(message_of("Progressing"), "The cluster matches chart 9.9.1.");
}

/* kubesim has no immutable ConfigMaps. tests/e2e/gitlabcore edits a real one. */
SCENARIO(an_immutable_edit_does_not_blame_the_values)
{
    const struct kube_ref ref = {KUBE_CONFIGMAP, "default", "a"};
    CLEANUP_JSON cJSON *causes = from_yaml("[{field: data, reason: FieldValueForbidden, immutable: true}]");
    CLEANUP_FREE char *text = refusal_describe_edit(&ref, causes, "kubectl-edit changed data.a", false);
    assert_string_equal(text, "Cannot restore ConfigMap a, which was edited in the cluster: data is "
                              "immutable. Delete the object to have it recreated.");
    assert_null(refusal_describe_edit(&ref, causes, "kubectl-edit changed metadata.labels.a", false));
    assert_null(refusal_describe_edit(&ref, causes, NULL, true));
}

/* With whenDeleted: Delete, a cascading deletion would delete the PVCs. */
SCENARIO(the_deletion_of_a_statefulset_is_advised_only_with_orphaning)
{
    const struct kube_ref ref = {KUBE_STATEFULSET, "default", "a"};
    CLEANUP_JSON cJSON *causes =
        from_yaml("[{field: spec.serviceName, reason: FieldValueInvalid, immutable: true}]");
    assert_contains(keep_text(refusal_describe(&ref, causes)), "delete the object with --cascade=orphan");
    assert_contains(keep_text(refusal_describe_edit(&ref, causes, "it was replaced", true)),
                    "Delete the object with --cascade=orphan");
}

static const char *refusal_of(const char *message, const char *name)
{
    CLEANUP_FREE char *reason = xstrdup("FieldValueInvalid"), *copy = xstrdup(name);
    const struct kube_answer answer = {
        .http = 422, .message = message, .causes = {{reason, copy}}, .cause_count = 1};
    CLEANUP_JSON cJSON *causes = refusal_causes(&answer);
    return keep_text(refusal_describe(&(struct kube_ref){KUBE_SECRET, "default", "a"}, causes));
}

SCENARIO(free_text_in_a_refused_field_is_not_repeated)
{
    assert_contains(refusal_of("", "data[tls.key]"), ": data[tls.key] has an invalid value.");
    assert_contains(refusal_of("", "password is hunter2"), ": a field has an invalid value.");
    assert_contains(refusal_of("admission webhook \"a\" denied the request", "hunter2"),
                    ": a field has an invalid value.");
}

SCENARIO(a_postmortem_has_resizes_stages_and_failed_renders)
{
    run_volumes();
    install("9.8.4");
    chart_add("9.8.4", "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: x}}");
    change_values();
    run_for(70);
    chart_reset("9.8.4");
    change_values();
    run_for(60);
    upgrade_to("9.9.1");
    chart_replace("9.9.1", "storage: 1Gi", "storage: 2Gi");
    change_values();
    run_for(120);
    CLEANUP_FREE char *report =
        postmortem_of(lab.scene->files.path, env_wall_us(lab.scene->world),
                      (struct audit_filter){.object = "GitLabCore", .name = "gitlab"});
    assert_contains(report, "**First:** RenderFailed");
    assert_contains(report, "had a problem for 1m");
    assert_contains(report, "| | The problem RenderFailed ended");
    assert_contains(report, "◆ | kubectl changed");
    assert_contains(report, "stage 2 of 8: running pre-deployment migrations");
    assert_contains(report, "stage 4 of 8: updating webservice");
    assert_contains(report, "| UpgradeComplete: ");
    assert_contains(report, "repo-data-gitlab-gitaly-0");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(a_postmortem_has_resizes_stages_and_failed_renders),
        release_test(kstatus_follows_the_current_spec),
        release_test(a_new_spec_does_not_inherit_stalled),
        release_test(an_upgrade_is_not_ready_until_its_last_hop_ends),
        release_test(a_deployment_that_cannot_roll_out_fails_the_release),
        release_test(so_does_one_in_an_upgrade),
        release_test(skipped_objects_and_overridden_values_are_named),
        release_test(missing_secrets_and_config_maps_are_named),
        release_test(an_external_redis_gets_no_password_unless_there_is_one),
        release_test(a_registry_migration_is_neither_deleted_nor_overlapped),
        release_test(another_build_of_the_same_version_is_applied),
        release_test(outdated_pods_of_an_on_delete_statefulset_are_named),
        release_test(an_immutable_edit_does_not_blame_the_values),
        release_test(the_deletion_of_a_statefulset_is_advised_only_with_orphaning),
        release_test(free_text_in_a_refused_field_is_not_repeated),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
