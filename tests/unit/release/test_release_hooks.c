/* SPDX-License-Identifier: Apache-2.0
 *
 * Pre-install hooks, and the wait for GitLabSecrets. */
#include "release_scene.h"

#include "gitlab/release/plan/workload.h"

#define SECRETS "/apis/apps.gitlab.com/v2alpha1/namespaces/default/gitlabsecrets/gitlab"
#define HOOK_MAP V1 "/configmaps/gitlab-shared-secrets"

static void begin_held_hook(void)
{
    hold_hook("9.9.1");
    begin_install("9.9.1");
    await_status("conditions.Initialized.reason", "RunningHooks");
}

static void add_hook(const char *kind, const char *name, const char *weight)
{
    chart_add("9.9.1", TEXT("{apiVersion: v1, kind: %s, metadata: {name: %s, annotations: "
                            "{helm.sh/hook: 'pre-upgrade, Pre-Install', helm.sh/hook-weight: '%s'}}}",
                            kind, name, weight));
}

SCENARIO(hooks_run_in_order_before_anything_is_applied)
{
    add_hook("ConfigMap", "a", "10");
    add_hook("ConfigMap", "c", "2");
    add_hook("Secret", "b", "2");
    begin_held_hook();
    run_for(60);
    assert_true(exists(HOOK_MAP));
    assert_false(exists(V1 "/secrets/b"));
    assert_false(exists(SETTINGS));
    assert_string_equal(status_of("upgradeVersions"), "");
    assert_reason("UpgradeVersionsListed", "");
    finish_job(HOOK, true);
    await_status("phase", "Running");
    assert_string_equal(sql(lab.scene, "SELECT group_concat(name) FROM (SELECT name FROM entry WHERE action "
                                       "= 'create-hook' ORDER BY seq)"),
                        "gitlab-shared-secrets,gitlab-shared-secrets,b,c,a");
    assert_false(exists(HOOK));
    assert_false(exists(HOOK_MAP));
    assert_true(exists(V1 "/configmaps/a"));
    assert_false(exists(V1 "/configmaps/gitlab-upgrade-check"));
}

SCENARIO(hooks_run_again_only_when_the_spec_changes)
{
    add_hook("ConfigMap", "replaced", "1");
    add_hook("Secret", "kept", "1");
    install("9.9.1");
    const char *replaced = uid_of(V1 "/configmaps/replaced"), *kept = uid_of(V1 "/secrets/kept");
    edit(CORE, "metadata: {labels: {a: b}}");
    restart_controller();
    run_for(100);
    assert_int_equal(hook_runs(), 1);
    change_values();
    run_for(100);
    assert_int_equal(hook_runs(), 2);
    assert_string_not_equal(uid_of(V1 "/configmaps/replaced"), replaced);
    assert_string_equal(uid_of(V1 "/secrets/kept"), kept);
}

SCENARIO(a_ttl_that_passes_while_the_controller_is_down_loses_nothing)
{
    begin_held_hook();
    kill_program(&lab.scene->program);
    finish_job(HOOK, true);
    delete_object(HOOK);
    run_for(900);
    start_controller();
    await_status("phase", "Running");
    assert_int_equal(hook_runs(), 1);
    assert_false(exists(HOOK));
}

SCENARIO(a_failing_hook_stops_the_install_and_backs_off)
{
    chart_replace("9.9.1", "helm.sh/hook-weight: \"0\"", "kubesim/outcome: fail");
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_reason("Initialized", "HooksFailed");
    assert_contains(message_of("Initialized"), "kubectl logs -n default job/gitlab-shared-secrets");
    assert_true(exists(HOOK));
    assert_string_equal(field(HOOK, "metadata.finalizers"), "");
    run_for(700);
    assert_int_equal(hook_runs(), 5);
    assert_false(exists(SETTINGS));
    assert_contains(history(), "hooks failed, hooks failed");
    assert_string_equal(sql(lab.scene, "SELECT count(*) || ' ' || count(DISTINCT operation) || ' ' || reason"
                                       " FROM entry WHERE action = 'trouble' AND object = 'Job'"),
                        "5 5 BackoffLimitExceeded");
    chart_reset("9.9.1");
    change_values();
    run_for(20);
    assert_string_equal(status_of("phase"), "Running");
}

SCENARIO(only_a_known_reason_of_a_job_is_repeated)
{
    CLEANUP_JSON cJSON *job = json_new_object();
    cJSON *failed = json_new_object();
    json_append_item(json_add_array(json_add_object(job, "status"), "conditions"), failed);
    json_add_str(failed, "type", "Failed");
    json_add_str(failed, "reason", "Marker");
    json_add_str(failed, "message", "Marker");
    CLEANUP_FREE char *text = workload_failure(&(struct kube_ref){KUBE_JOB, "default", "hook"}, job);
    assert_string_equal(text, "Job hook failed.");
    assert_null(workload_failure_reason(job));
}

SCENARIO(a_hook_has_ten_minutes)
{
    begin_held_hook();
    run_for(590);
    assert_reason("Initialized", "RunningHooks");
    run_for(25);
    assert_contains(message_of("Initialized"), "did not finish in 10 minutes");
}

/* kubesim has no Job controller. */
static void create_pod_of_hook(const char *name, const char *job_uid, const char *image)
{
    create(V1 "/pods",
           TEXT("{metadata: {name: %s, labels: {job-name: gitlab-shared-secrets}, ownerReferences: "
                "[{apiVersion: batch/v1, kind: Job, name: gitlab-shared-secrets, uid: '%s', "
                "controller: true}]}, spec: {containers: [{name: c, image: '%s'}]}}",
                name, job_uid, image));
}

static void hand_over(void)
{
    stop_program(lab.scene, &lab.scene->program);
    str_replace(&lab.scene->files.path, TEXT("%s.next", lab.scene->files.path));
    start_controller();
}

SCENARIO(a_new_leader_keeps_the_deadline_and_the_back_off_of_a_hook)
{
    begin_held_hook();
    run_for(300);
    hand_over();
    run_for(275);
    assert_reason("Initialized", "RunningHooks");
    await_status("phase", "Failed");
    assert_contains(message_of("Initialized"), "did not finish in 10 minutes");
    hand_over();
    assert_int_equal(hook_runs(), 1);
    run_for(60);
    assert_int_equal(hook_runs(), 2);
}

SCENARIO(a_hook_that_cannot_pull_its_image_says_so)
{
    begin_held_hook();
    create_pod_of_hook("hook-pod", uid_of(HOOK), "bob:Marker@registry.example/tools:none");
    run_for(60);
    assert_reason("Initialized", "RunningHooks");
    assert_contains(message_of("Initialized"),
                    "Pod hook-pod cannot pull the image [redacted]@registry.example/tools:none (");
    assert_true(entries("action = 'trouble' AND reason = 'ImagePullBackOff' AND operation NOTNULL") == 1);
    run_for(555);
    assert_contains(message_of("Initialized"), "did not finish in 10 minutes");
    assert_contains(message_of("Initialized"), "cannot pull the image");
    assert_int_equal(entries("kind = 'end' AND instr(reason, 'cannot pull the image')"), 1);
    assert_int_equal(entries("instr(reason, 'Marker') OR instr(detail, 'Marker')"), 0);
}

SCENARIO(a_deleted_hook_fails_the_run)
{
    begin_held_hook();
    delete_object(HOOK);
    await_status("phase", "Failed");
    assert_contains(message_of("Initialized"), "deleted before it finished");
    assert_false(exists(HOOK));
}

SCENARIO(a_spec_change_lets_the_running_hook_finish)
{
    begin_held_hook();
    change_values();
    run_for(60);
    assert_int_equal(hook_runs(), 1);
    finish_job(HOOK, true);
    run_for(30);
    assert_int_equal(hook_runs(), 2);
    assert_false(exists(SETTINGS));
}

SCENARIO(a_hook_does_not_replace_an_unrelated_object)
{
    create(V1 "/configmaps", "{metadata: {name: gitlab-shared-secrets}, data: {theirs: kept}}");
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_contains(message_of("Initialized"), "exists and is not a hook");
    assert_string_equal(field(HOOK_MAP, "data.theirs"), "kept");
}

SCENARIO(the_previous_spec_is_repaired_while_hooks_run)
{
    install("9.9.1");
    hold_hook("9.9.1");
    chart_replace("9.9.1", "edition: ee", "edition: ce");
    change_values();
    assert_drift_is_repaired();
    assert_string_equal(field(SETTINGS, "data.edition"), "ee");
    assert_string_equal(status_of("conditions.Available.observedGeneration"), "1");
    restart_controller();
    run_for(30);
    assert_string_equal(field(SETTINGS, "data.edition"), "ee");
    finish_job(HOOK, true);
    await_status("conditions.Available.observedGeneration", "2");
    assert_string_equal(field(SETTINGS, "data.edition"), "ce");
}

SCENARIO(a_hook_pod_is_awaited_and_deleted_by_its_policy)
{
    chart_add("9.9.1",
              "{apiVersion: v1, kind: Pod, metadata: {name: check, annotations: {helm.sh/hook: pre-install, "
              "helm.sh/hook-delete-policy: hook-failed}}, spec: {restartPolicy: Never, containers: [{name: "
              "c, image: 'app:crash'}]}}");
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_contains(message_of("Initialized"), "Hook Pod check failed");
    assert_false(exists(V1 "/pods/check"));
    assert_false(exists(HOOK_MAP));
    chart_replace("9.9.1", "app:crash", "app:done");
    await_status("phase", "Running");
    assert_string_equal(field(V1 "/pods/check", "status.phase"), "Succeeded");
}

static void report_secrets(const char *ready, int generation)
{
    edit(SECRETS "/status",
         TEXT("status: {conditions: [{type: Ready, status: '%s', observedGeneration: %d, reason: Test, "
              "message: From the test., lastTransitionTime: '2026-01-01T00:00:00Z'}]}",
              ready, generation));
    run_for(30);
}

SCENARIO(nothing_happens_until_the_gitlabsecrets_is_ready)
{
    fake_helm_bundle_file(lab.scene->world, "9.9.1", "tests/data/release/renders/secrets.yaml");
    begin_install("9.9.1");
    run_for(30);
    report_secrets("True", 0);
    assert_reason("Initialized", "WaitingForSecrets");
    assert_int_equal(hook_runs(), 0);
    assert_false(exists(SETTINGS));
    report_secrets("True", 1);
    assert_string_equal(status_of("phase"), "Running");
    delete_object(SETTINGS);
    report_secrets("False", 1);
    assert_contains(message_of("Initialized"), "From the test.");
    assert_false(exists(SETTINGS));
    report_secrets("True", 1);
    assert_true(exists(SETTINGS));
    assert_int_equal(hook_runs(), 1);
}

SCENARIO(a_retry_waits_for_the_pod_of_the_timed_out_hook)
{
    begin_held_hook();
    create(V1 "/pods", "{metadata: {name: old, labels: {job-name: gitlab-shared-secrets}}, "
                       "spec: {containers: [{name: c, image: 'app:v1'}]}}");
    run_for(750);
    assert_int_equal(hook_runs(), 1);
    assert_false(exists(HOOK));
    assert_contains(message_of("Initialized"), "waits for Pod old to stop");
    delete_object(V1 "/pods/old");
    run_for(90);
    assert_int_equal(hook_runs(), 2);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(hooks_run_in_order_before_anything_is_applied),
        release_test(hooks_run_again_only_when_the_spec_changes),
        release_test(a_ttl_that_passes_while_the_controller_is_down_loses_nothing),
        release_test(a_failing_hook_stops_the_install_and_backs_off),
        release_test(only_a_known_reason_of_a_job_is_repeated),
        release_test(a_hook_has_ten_minutes),
        release_test(a_new_leader_keeps_the_deadline_and_the_back_off_of_a_hook),
        release_test(a_hook_that_cannot_pull_its_image_says_so),
        release_test(a_deleted_hook_fails_the_run),
        release_test(a_spec_change_lets_the_running_hook_finish),
        release_test(a_hook_does_not_replace_an_unrelated_object),
        release_test(the_previous_spec_is_repaired_while_hooks_run),
        release_test(a_hook_pod_is_awaited_and_deleted_by_its_policy),
        release_test(nothing_happens_until_the_gitlabsecrets_is_ready),
        release_test(a_retry_waits_for_the_pod_of_the_timed_out_hook),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
