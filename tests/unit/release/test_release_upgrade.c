/* SPDX-License-Identifier: Apache-2.0
 *
 * Choosing versions, and staged upgrades. */
#include "release_scene.h"

#define PRE_MIGRATIONS MIGRATIONS "-pre"
#define WAIT_JOB JOBS "/gitlab-migrations-wait-9-9-1"
#define BYPASS "spec.template.spec.initContainers.dependencies.env.BYPASS_SCHEMA_VERSION.value"
#define SKIP "spec.template.spec.containers.migrations.env.SKIP_POST_DEPLOYMENT_MIGRATIONS.value"

static bool is_new(const char *path)
{
    return strstr(field(path, "spec.template"), "app:v18.9.1") != NULL;
}

static void assert_waits_in(const char *stage)
{
    await_status("upgrade.stage", stage);
    assert_drift_is_repaired();
    assert_string_equal(status_of("upgrade.stage"), stage);
    assert_string_equal(status_of("version"), "9.8.4");
    assert_string_equal(status_of("phase"), "Upgrading");
}

static void roll_out(const char *kind, const char *name)
{
    assert_true(kubesim_mark(lab.sim, kind, "default", name, true));
}

SCENARIO(each_stage_waits_for_the_one_before)
{
    install("9.8.4");
    kubesim_mark_automatically(lab.sim, -1);
    set_version("9.9.1");
    run_for(5);
    finish_job(HOOK, true);
    assert_waits_in("Dependencies");
    assert_true(is_new(GITALY) && !exists(PRE_MIGRATIONS));
    roll_out("StatefulSet", "gitlab-gitaly");
    restart_controller();
    assert_waits_in("PreMigrations");
    assert_string_equal(field(PRE_MIGRATIONS, SKIP), "true");
    assert_false(is_new(SIDEKIQ));
    finish_job(PRE_MIGRATIONS, true);
    assert_waits_in("Sidekiq");
    assert_true(is_new(SIDEKIQ) && !is_new(WEBSERVICE));
    roll_out("Deployment", "gitlab-sidekiq");
    assert_waits_in("Webservice");
    assert_string_equal(field(WEBSERVICE, BYPASS), "true");
    roll_out("Deployment", "gitlab-webservice");
    edit(WEBSERVICE "/status", "status: {replicas: 3}"); /* an old pod is left */
    assert_waits_in("Webservice");
    assert_false(exists(MIGRATIONS));
    roll_out("Deployment", "gitlab-webservice");
    assert_waits_in("PostMigrations");
    assert_string_equal(field(MIGRATIONS, SKIP), "");
    finish_job(MIGRATIONS, true);
    assert_waits_in("Restart");
    assert_string_equal(field(WEBSERVICE, BYPASS), "");
    roll_out("Deployment", "gitlab-sidekiq");
    roll_out("Deployment", "gitlab-webservice");
    assert_waits_in("BatchedMigrations");
    finish_job(WAIT_JOB, true);
    await_status("phase", "Running");
    assert_string_equal(status_of("gitlabVersion"), "18.9.1");
    assert_reason("Progressing", "UpgradeComplete");
    assert_false(exists(PRE_MIGRATIONS) || exists(WAIT_JOB) || exists(JOBS "/gitlab-migrations-9-8-4"));
}

SCENARIO(each_minor_is_one_hop_and_one_operation)
{
    install("9.7.1");
    assert_string_equal(status_of("upgradeVersions"), "[\"9.9.1\",\"9.8.4\"]");
    set_version("9.9.1");
    await_status("version", "9.9.1");
    run_for(30);
    assert_string_equal(status_of("upgradeVersions"), "");
    assert_string_equal(history(),
                        "install completed, hooks completed, hooks completed, upgrade completed, "
                        "cleanup completed, hooks completed, upgrade completed, cleanup completed");
    assert_int_equal(creations(JOBS "/gitlab-migrations-9-8-4"), 1);
    assert_history_agrees(lab.scene);
}

static void reach_pre_migrations(void)
{
    hold_migrations("9.9.1");
    install("9.8.4");
    set_version("9.9.1");
    assert_waits_in("PreMigrations");
}

SCENARIO(a_failed_migration_waits_for_a_person)
{
    reach_pre_migrations();
    edit(PRE_MIGRATIONS "/status", "status: {failed: 2}"); /* the Job still retries */
    assert_waits_in("PreMigrations");
    finish_job(PRE_MIGRATIONS, false);
    run_for(300);
    assert_string_equal(status_of("phase"), "Failed");
    assert_contains(message_of("Progressing"), "Delete the Job to run it again");
    assert_int_equal(creations(PRE_MIGRATIONS), 1);
    delete_object(PRE_MIGRATIONS);
    assert_waits_in("PreMigrations");
    finish_job(PRE_MIGRATIONS, false);
    change_values();
    assert_waits_in("PreMigrations");
    assert_int_equal(creations(PRE_MIGRATIONS), 3);
}

SCENARIO(a_begun_hop_finishes_and_a_downgrade_is_refused)
{
    reach_pre_migrations();
    set_version("9.8.4");
    assert_waits_in("PreMigrations");
    chart_reset("9.9.1");
    finish_job(PRE_MIGRATIONS, true);
    await_status("phase", "Running");
    assert_string_equal(status_of("version"), "9.9.1");
    assert_reason("Upgradeable", "DowngradeRefused");
    assert_int_equal(creations(PRE_MIGRATIONS), 1);
    assert_drift_is_repaired();
}

SCENARIO(new_values_do_not_reach_rails_before_the_migrations)
{
    hold_migrations("9.9.1");
    install("9.8.4");
    chart_replace("9.8.4", "app:v18.8.4", "app:v18.9.1"); /* what the new values would do to the old chart */
    change_values();
    set_version("9.9.1");
    restart_controller();
    await_status("upgrade.stage", "PreMigrations");
    run_for(60);
    assert_false(is_new(WEBSERVICE));
}

SCENARIO(nor_do_they_when_the_new_chart_is_missing)
{
    install("9.8.4");
    chart_replace("9.8.4", "app:v18.8.4", "app:v18.9.1");
    change_values();
    set_version("9.9.7");
    assert_drift_is_repaired();
    assert_reason("Initialized", "RenderFailed");
    assert_false(is_new(WEBSERVICE));
}

SCENARIO(a_missing_minor_blocks_and_is_named)
{
    fake_helm_bundle(lab.scene->world, "9.8.4", NULL);
    install("9.7.1");
    set_version("9.9.1");
    assert_drift_is_repaired();
    assert_reason("Upgradeable", "MissingIntermediateChart");
    assert_contains(message_of("Upgradeable"), "9.8");
    chart_reset("9.8.4");
    await_status("version", "9.9.1");
}

static void hang_repository(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    latency(context, call, route);
    if (!str_equal(call->base_url, "http://sim"))
        route->fate = ENV_SIM_LOSE_REQUEST;
}

SCENARIO(a_hanging_repository_keeps_the_list_and_the_repairs)
{
    install("9.8.4");
    env_sim_on_route(lab.scene->world, hang_repository, NULL);
    lab.pulls = true;
    set_version("9.9.7");
    restart_controller();
    for (int i = 0; i < 6; i++)
        assert_drift_is_repaired();
    assert_reason("Initialized", "ChartPullFailed");
    assert_reason("UpgradeVersionsListed", "RepositoryUnreachable");
    assert_string_equal(status_of("upgradeVersions"), "[\"9.9.1\"]");
}

SCENARIO(without_a_wait_job_the_next_hop_needs_confirmation)
{
    chart_replace("9.8.4", "    gitlab.com/batched-background-migrations-check: \"true\"",
                  "  annotations: {helm.sh/hook: test}");
    install("9.7.1");
    set_version("9.9.1");
    await_status("version", "9.8.4");
    edit(CORE, "metadata: {annotations: {" RELEASE_CONFIRM_ANNOTATION ": 9.7.1}}");
    restart_controller();
    assert_waits_in("");
    assert_contains(message_of("Progressing"), RELEASE_CONFIRM_ANNOTATION "=9.8.4");
    edit(CORE, "metadata: {annotations: {" RELEASE_CONFIRM_ANNOTATION ": 9.8.4}}");
    await_status("version", "9.9.1");
    assert_string_equal(status_of("uncheckedVersion"), "");
}

SCENARIO(the_last_hop_says_that_nothing_checked_its_batched_migrations)
{
    chart_replace("9.8.4", "    gitlab.com/batched-background-migrations-check: \"true\"",
                  "  annotations: {helm.sh/hook: test}");
    install("9.7.1");
    upgrade_to("9.8.4");
    assert_contains(event_messages("Normal", "UpgradeComplete"), "Nothing has checked its batched");
    upgrade_to("9.9.1");
    assert_string_equal(message_of("Progressing"), "Upgraded from 9.8.4 to 9.9.1.");
}

SCENARIO(the_batched_check_can_be_skipped)
{
    install("9.8.4");
    edit(CORE, "spec: {version: {version: 9.9.1}, upgrade: {skipBatchedMigrationCheck: true}}");
    await_status("version", "9.9.1");
    assert_int_equal(creations(WAIT_JOB), 0);
}

SCENARIO(without_a_migrations_job_there_are_no_stages)
{
    chart_replace("9.9.1", "/charts/migrations/", "/charts/other/");
    install("9.8.4");
    set_version("9.9.1");
    await_status("version", "9.9.1");
    assert_int_equal(creations(PRE_MIGRATIONS), 0);
    assert_string_equal(field(WEBSERVICE, "metadata.generation"), "2");
}

SCENARIO(a_partly_applied_install_is_not_moved_to_another_minor)
{
    chart_add("9.7.1", "{apiVersion: example.com/v1, kind: Rule, metadata: {name: x}}");
    begin_install("9.7.1");
    await_status("phase", "Failed");
    set_version("9.9.1");
    run_for(60);
    assert_reason("Upgradeable", "InstallUnfinished");
    assert_false(is_new(WEBSERVICE));
    chart_reset("9.7.1");
    await_status("version", "9.9.1");
    assert_int_equal(creations(JOBS "/gitlab-migrations-9-8-4"), 1);
}

SCENARIO(a_version_reference_is_followed_at_once)
{
    const char *source = V1 "/configmaps/versions";
    create(V1 "/configmaps", "{metadata: {name: versions}, data: {chart: \"9.8.4\\n\"}}");
    create_core("gitlab", "{type: Static, versionRef: {kind: ConfigMap, name: versions, key: chart}}");
    start_controller();
    run_for(2);
    assert_reason("Initialized", "VersionUnresolved");
    edit(source, "metadata: {labels: {" RELEASE_SOURCE_LABEL ": 'true'}}");
    run_for(1);
    assert_int_equal(hook_runs(), 1);
    await_status("phase", "Running");
    edit(source, "data: {chart: hunter2}");
    assert_drift_is_repaired();
    assert_reason("Upgradeable", "VersionUnresolved");
    assert_null(strstr(field(CORE, "status"), "hunter2"));
    edit(source, "data: {chart: v9.9.1}");
    await_status("version", "9.9.1");
    assert_int_equal(hook_runs(), 2);
}

static void install_latest_with_only(const char *version)
{
    fake_helm_bundle(lab.scene->world, "9.8.4", NULL);
    fake_helm_bundle(lab.scene->world, "9.9.1", NULL);
    chart_reset(version);
    create_core("gitlab", "{type: Latest, major: 9}");
    start_controller();
    await_status("phase", "Running");
    assert_string_equal(status_of("version"), version);
}

SCENARIO(an_unattended_upgrade_keeps_its_target)
{
    install_latest_with_only("9.7.1");
    chart_reset("9.8.4");
    hold_migrations("9.8.4");
    await_status("upgrade.stage", "PreMigrations");
    chart_reset("9.9.1");
    await_status("availableVersion", "9.9.1");
    assert_string_equal(status_of("targetVersion"), "9.8.4");
    chart_reset("9.8.4");
    finish_job(JOBS "/gitlab-migrations-9-8-4-pre", true);
    await_status("version", "9.9.1");
}

SCENARIO(an_unattended_upgrade_never_skips_the_confirmation)
{
    install_latest_with_only("9.7.1");
    chart_reset("9.8.4");
    chart_replace("9.8.4", "    gitlab.com/batched-background-migrations-check: \"true\"",
                  "  annotations: {helm.sh/hook: test}");
    await_status("upgrade.stage", "PreMigrations");
    chart_reset("9.9.1");
    await_status("version", "9.8.4");
    assert_waits_in("");
}

SCENARIO(an_unattended_upgrade_needs_a_clean_dry_run)
{
    install_latest_with_only("9.8.4");
    chart_reset("9.9.1");
    chart_replace("9.9.1", "serviceName: gitlab-gitaly", "serviceName: other");
    await_status("rejectedVersion", "9.9.1");
    assert_drift_is_repaired();
    assert_string_equal(status_of("phase"), "Running");
    assert_contains(message_of("Upgradeable"), "StatefulSet gitlab-gitaly");
    assert_int_equal(hook_runs(), 1);
    chart_reset("9.9.1");
    await_status("version", "9.9.1");
    assert_string_equal(status_of("rejectedVersion"), "");
}

static void assert_static_upgrade_is_rejected(const char *cause)
{
    install("9.8.4");
    set_version("9.9.1");
    await_status("conditions.Upgradeable.reason", "CandidateRejected");
    restart_controller();
    assert_drift_is_repaired();
    assert_contains(message_of("Upgradeable"), cause);
    assert_string_equal(status_of("phase"), "Running");
    assert_string_equal(status_of("conditions.Ready.status"), "False");
    assert_string_equal(status_of("upgrade"), "");
    assert_string_equal(field(SETTINGS, "metadata.labels.chart"), "gitlab-9.8.4");
    assert_int_equal(hook_runs(), 2);
}

SCENARIO(a_rejected_static_upgrade_can_be_withdrawn)
{
    chart_replace("9.9.1", "replicas: 2", "replicas: two");
    assert_static_upgrade_is_rejected("Deployment gitlab-webservice");
    set_version("9.8.4");
    await_status("conditions.Ready.status", "True");
    assert_null(strstr(history(), "open"));
}

SCENARIO(a_rejected_static_upgrade_starts_once_the_object_is_deleted)
{
    chart_replace("9.9.1", "serviceName: gitlab-gitaly", "serviceName: other");
    chart_replace("9.9.1", "storage: 1Gi", "storage: 2Gi");
    assert_static_upgrade_is_rejected("spec.serviceName of StatefulSet gitlab-gitaly");
    request("DELETE", GITALY, KUBE_JSON, "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Orphan}");
    await_status("version", "9.9.1");
}

SCENARIO(a_hook_may_delete_what_a_static_upgrade_cannot_update)
{
    chart_replace("9.9.1", "serviceName: gitlab-gitaly", "serviceName: other");
    hold_hook("9.9.1");
    install("9.8.4");
    set_version("9.9.1");
    run_for(30);
    delete_object(GITALY);
    finish_job(HOOK, true);
    await_status("version", "9.9.1");
}

SCENARIO(a_static_upgrade_may_raise_the_quota_that_it_needs)
{
#define QUOTA                                                                                                \
    "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {requests.storage: %s}}}"
    chart_add("9.8.4", TEXT(QUOTA, "1Gi"));
    chart_add("9.9.1", TEXT(QUOTA, "9Gi"));
    chart_add("9.9.1", "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: more}, spec: "
                       "{accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}}");
    install("9.8.4");
    set_version("9.9.1");
    await_status("version", "9.9.1");
}

SCENARIO(a_denied_dry_run_only_warns_of_a_static_upgrade)
{
    hold_hook("9.9.1");
    install("9.8.4");
    set_version("9.9.1");
    run_for(30);
    fault(lab.scene, "422,denial=1,verb=patch,resource=deployments,name=gitlab-webservice");
    finish_job(HOOK, true);
    await_status("version", "9.9.1");
    assert_contains(events(), "DryRunDenied");
}

static void lose_end_of_hop(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    static const char part[] = "\"upgrade\":null";
    latency(NULL, call, route);
    if (call->body && memmem(call->body, call->body_length, part, strlen(part))) {
        route->fate = ENV_SIM_LOSE_ANSWER;
        fault(lab.scene, "503,verb=get,resource=gitlabcores,times=5");
        ++*(int *)context;
    }
}

SCENARIO(a_lost_response_between_hops_does_not_roll_rails_back)
{
    int lost = 0;
    hold_migrations("9.9.1");
    install("9.7.1");
    env_sim_on_route(lab.scene->world, lose_end_of_hop, &lost);
    set_version("9.9.1");
    await_status("upgrade.version", "9.9.1");
    env_sim_on_route(lab.scene->world, latency, NULL);
    assert_int_equal(lost, 1);
    assert_waits_in("PreMigrations");
    assert_contains(field(WEBSERVICE, "spec.template"), "app:v18.8.4");
    assert_contains(field(SIDEKIQ, "spec.template"), "app:v18.8.4");
}

SCENARIO(dependencies_are_not_restarted_under_a_running_migration)
{
    hold_migrations("9.8.4");
    install("9.8.4");
    set_version("9.9.1");
    assert_drift_is_repaired();
    assert_false(is_new(GITALY));
    assert_contains(message_of("Progressing"), "Job gitlab-migrations-9-8-4");
    finish_job(JOBS "/gitlab-migrations-9-8-4", true);
    await_status("version", "9.9.1");
}

SCENARIO(a_newer_patch_replaces_a_hop_that_cannot_finish)
{
    reach_pre_migrations();
    finish_job(PRE_MIGRATIONS, true);
    assert_waits_in("PostMigrations");
    set_version("9.9.2"); /* which does not exist yet */
    assert_waits_in("PostMigrations");
    fake_helm_bundle_file(lab.scene->world, "9.9.2", "tests/data/release/renders/9.9.1.yaml");
    chart_replace("9.9.2", "9-9-1", "9-9-2");
    chart_replace("9.9.2", "v18.9.1", "v18.9.2");
    hold_migrations("9.9.2");
    run_for(60);
    assert_waits_in("PostMigrations"); /* its Job still runs */
    finish_job(MIGRATIONS, false);
    for (int i = 0; i < 2; i++) {
        await_status("upgrade.stage", "PreMigrations");
        run_for(30);
        assert_true(is_new(WEBSERVICE) && is_new(SIDEKIQ)); /* neither back on 9.8.4 nor on 9.9.2 yet */
        restart_controller();
    }
    finish_job(JOBS "/gitlab-migrations-9-9-2-pre", true);
    assert_waits_in("PostMigrations");
    finish_job(JOBS "/gitlab-migrations-9-9-2", true);
    await_status("phase", "Running");
    assert_string_equal(status_of("version"), "9.9.2");
    assert_contains(field(WEBSERVICE, "spec.template"), "app:v18.9.2");
    assert_int_equal(creations(MIGRATIONS), 1);
    assert_false(exists(MIGRATIONS));
    assert_nothing_is_open(lab.scene);
}

SCENARIO(a_version_that_is_unlisted_for_a_while_does_not_lift_the_hold)
{
    install_latest_with_only("9.7.1");
    chart_reset("9.8.4");
    chart_replace("9.8.4", "    gitlab.com/batched-background-migrations-check: \"true\"",
                  "  annotations: {helm.sh/hook: test}");
    chart_reset("9.9.1");
    await_status("version", "9.8.4");
    fake_helm_bundle(lab.scene->world, "9.9.1", NULL);
    await_status("phase", "Running");
    chart_reset("9.9.1");
    assert_waits_in("");
    assert_reason("Upgradeable", "BatchedMigrationsUnchecked");
    assert_null(strstr(message_of("Upgradeable"), "on hold")); /* a hold makes `why` exit with 3 */
}

SCENARIO(a_takeover_needs_the_version_that_runs)
{
    install("9.8.4");
    request("DELETE", CORE, KUBE_JSON, "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Orphan}");
    run_for(30);
    long writes = entries("action IS NOT NULL AND kind != 'note'");
    create_core("gitlab", "{type: Static, version: 9.7.1}");
    run_for(60);
    assert_reason("Initialized", "TakeoverRefused");
    assert_string_equal(status_of("phase"), "Failed");
    set_version("9.9.1");
    run_for(60);
    assert_contains(message_of("Initialized"), "{type: Static, version: 9.8.4}");
    fault(lab.scene, "403,verb=get,resource=configmaps,times=0");
    run_for(60);
    kubesim_fault_clear(lab.sim);
    assert_int_equal(entries("action IS NOT NULL AND kind != 'note'"), writes);
    set_version("9.8.4");
    await_status("phase", "Running");
    set_version("9.9.1");
    await_status("version", "9.9.1");
    assert_int_equal(creations(PRE_MIGRATIONS), 1);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(each_stage_waits_for_the_one_before),
        release_test(each_minor_is_one_hop_and_one_operation),
        release_test(a_failed_migration_waits_for_a_person),
        release_test(a_begun_hop_finishes_and_a_downgrade_is_refused),
        release_test(new_values_do_not_reach_rails_before_the_migrations),
        release_test(nor_do_they_when_the_new_chart_is_missing),
        release_test(a_missing_minor_blocks_and_is_named),
        release_test(a_hanging_repository_keeps_the_list_and_the_repairs),
        release_test(without_a_wait_job_the_next_hop_needs_confirmation),
        release_test(the_last_hop_says_that_nothing_checked_its_batched_migrations),
        release_test(the_batched_check_can_be_skipped),
        release_test(without_a_migrations_job_there_are_no_stages),
        release_test(a_partly_applied_install_is_not_moved_to_another_minor),
        release_test(a_version_reference_is_followed_at_once),
        release_test(an_unattended_upgrade_keeps_its_target),
        release_test(an_unattended_upgrade_never_skips_the_confirmation),
        release_test(an_unattended_upgrade_needs_a_clean_dry_run),
        release_test(a_rejected_static_upgrade_can_be_withdrawn),
        release_test(a_rejected_static_upgrade_starts_once_the_object_is_deleted),
        release_test(a_hook_may_delete_what_a_static_upgrade_cannot_update),
        release_test(a_static_upgrade_may_raise_the_quota_that_it_needs),
        release_test(a_denied_dry_run_only_warns_of_a_static_upgrade),
        release_test(a_lost_response_between_hops_does_not_roll_rails_back),
        release_test(dependencies_are_not_restarted_under_a_running_migration),
        release_test(a_newer_patch_replaces_a_hop_that_cannot_finish),
        release_test(a_version_that_is_unlisted_for_a_while_does_not_lift_the_hold),
        release_test(a_takeover_needs_the_version_that_runs),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
