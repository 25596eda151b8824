/* SPDX-License-Identifier: Apache-2.0
 *
 * A chart that generates random values, on replicas that each have their own render cache. */
#include "release_scene.h"

#include "gitlab/release/chart/shared.h"
#include "kube/pem.h"

#define SECRET V1 "/secrets/gitlab-random"
#define BACKUP V1 "/secrets/gitlab-render-backup"
#define WORKER APPS "/deployments/worker"
#define CACHE "/state/renders/default_gitlab_9.9.1"
#define OLD_CACHE "/state/renders/default_gitlab_9.8.4"
#define MARK "RANDOM"

static void fill_in(void *context, const struct child_spec *spec, struct env_sim_child_result *result)
{
    (void)context;
    (void)spec;
    char *output = xstrdup(result->output);
    for (char *at = strstr(output, MARK); at; at = strstr(at, MARK))
        memcpy(at, TEXT("zq%04u", lab.helm.templates), sizeof(MARK) - 1);
    result->output = keep_text(output);
}

/* Unlike a Secret's, these generated values may change with the values. */
static void randomize_workloads(const char *version)
{
    lab.helm.on_template = fill_in;
    chart_add(version, "{apiVersion: apps/v1, kind: Deployment, metadata: {name: worker}, spec: {selector: "
                       "{matchLabels: {a: b}}, template: {metadata: {labels: {a: b}, annotations: "
                       "{checksum: " MARK "}}, spec: {containers: [{name: a, image: a}]}}}}");
    for (int i = 0; i < 2; i++)
        chart_add(version,
                  TEXT("{apiVersion: batch/v1, kind: Job, metadata: {name: once%d-" MARK "}, spec: "
                       "{template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}",
                       i));
}

static void randomize(const char *version)
{
    chart_replace(version, "random-recorded", "password-" MARK);
    randomize_workloads(version);
}

static const char *generated(void)
{
    const char *text = TEXT("%s %s", field(SECRET, "data"), field(WORKER, "spec.template.metadata"));
    CLEANUP_JSON cJSON *jobs = sim_server_get(lab.scene->server, JOBS);
    const cJSON *job = NULL;
    cJSON_ArrayForEach (job, json_get(jobs, "items"))
        text = TEXT("%s %s", text, kube_object_uid(job));
    return text;
}

static const char *install_random(void)
{
    randomize("9.9.1");
    install("9.9.1");
    return generated();
}

static const char *install_random_workloads(void)
{
    randomize_workloads("9.9.1");
    install("9.9.1");
    return generated();
}

static const char *cached(void)
{
    return TEXT("%s", env_sim_file_get(lab.scene->world, CACHE));
}

/* cache: the new leader's stored render, or NULL. */
static void fail_over(const char *cache)
{
    env_sim_file_put(lab.scene->world, CACHE, cache);
    env_sim_file_put(lab.scene->world, OLD_CACHE, NULL);
    restart_controller();
    run_for(60);
}

SCENARIO(a_failover_keeps_generated_values_and_repairs_them)
{
    const char *before = install_random();
    lab.helm.version = "v4.3.0";
    fail_over(NULL);
    assert_int_equal(lab.helm.templates, 4);
    assert_string_equal(generated(), before);
    assert_string_equal(field(WORKER, "metadata.generation"), "1");

    size_t writes = sim_server_write_count(lab.scene->server);
    uint64_t requests = kubesim_count(lab.sim).requests;
    run_for(225); /* nine passes, which end before a watch can be renewed */
    assert_in_range(kubesim_count(lab.sim).requests - requests, 10, 9 * 14);
    run_for(25);
    assert_int_equal(sim_server_write_count(lab.scene->server), writes);

    edit(SECRET, "stringData: {password: edited}");
    delete_object(WORKER);
    fail_over(NULL);
    assert_string_equal(generated(), before);
    assert_contains(field(BACKUP, "metadata.ownerReferences"), uid_of(CORE));
    assert_history_agrees(lab.scene);
    assert_nothing_is_open(lab.scene);
}

SCENARIO(an_older_cached_render_of_the_same_values_is_not_applied)
{
    const char *first = install_random_workloads(), *cache = cached();
    change_values();
    run_for(60);
    edit(CORE, "spec: {chart: null}");
    run_for(60);
    const char *before = generated();
    assert_string_not_equal(before, first);
    unsigned templates = lab.helm.templates;
    fail_over(cache);
    assert_int_equal(lab.helm.templates, templates);
    assert_string_equal(generated(), before);
}

SCENARIO(a_changed_archive_reaches_unstable_objects)
{
    install_random_workloads();
    chart_replace("9.9.1", "image: a}", "image: b}");
    run_for(60);
    assert_string_equal(field(WORKER, "spec.template.spec.containers.a.image"), "b");
}

SCENARIO(a_deleted_or_damaged_backup_is_restored)
{
    const char *before = install_random(), *data = field(BACKUP, "data");
    fail_over(NULL);
    delete_object(BACKUP);
    run_for(30);
    assert_string_equal(field(BACKUP, "data"), data);
    edit(BACKUP, "stringData: {renders: '[1]'}");
    run_for(30);
    assert_string_equal(field(BACKUP, "data"), data);

    CLEANUP_FREE char *text = NULL;
    assert_int_equal(kube_base64_decode(field(BACKUP, "data.renders"), "backup", &text, NULL), 0);
    strstr(text, "\"worker\"")[1] = 'x';
    edit(BACKUP, TEXT("stringData: {renders: '%s'}", text));
    run_for(30);
    assert_string_equal(field(BACKUP, "data"), data);
    assert_string_equal(generated(), before);
}

SCENARIO(failovers_during_an_upgrade_keep_the_values_of_both_versions)
{
    randomize("9.8.4");
    randomize_workloads("9.9.1");
    hold_hook("9.9.1");
    install("9.8.4");
    set_version("9.9.1");
    run_for(30);
    const char *before = generated(), *data = field(BACKUP, "data");
    delete_object(SECRET);
    fail_over(NULL);
    assert_string_equal(generated(), before);
    finish_job(HOOK, true);
    await_status("version", "9.9.1");
    assert_string_equal(field(WORKER, "spec.template.metadata.annotations.checksum"), "zq0003");
    assert_string_equal(field(BACKUP, "data"), data);
}

SCENARIO(a_render_stored_by_an_older_version_is_backed_up)
{
    const char *before = install_random(), *header = strchr(cached(), '\n') + 1;
    const char *marks = strstr(header, ",\"unstable\"");
    assert_non_null(marks);
    const char *rest = TEXT("%.*s}%s", (int)(marks - header), header, strchr(header, '\n'));
    delete_object(BACKUP);
    lab.helm.version = "v4.3.0";
    fail_over(TEXT("%s\n%s", keep_text(chart_digest(rest, strlen(rest))), rest));
    assert_string_equal(generated(), before);
    fail_over(NULL);
    assert_string_equal(generated(), before);
}

SCENARIO(values_that_cannot_be_backed_up_are_not_applied)
{
    const char *before = install_random_workloads();
    for (int i = 0; i < 2; i++)
        chart_add("9.9.1",
                  TEXT("{apiVersion: v1, kind: ConfigMap, metadata: {name: big%d}, data: {a: " MARK "%0*d}}",
                       i, 600000, 0));
    await_status("phase", "Failed");
    assert_contains(message_of("Initialized"), "1 MiB");
    assert_drift_is_repaired();
    assert_string_equal(generated(), before);
}

SCENARIO(another_secret_with_that_name_is_left_alone)
{
    create(V1 "/secrets", "{apiVersion: v1, kind: Secret, metadata: {name: gitlab-render-backup}}");
    randomize("9.9.1");
    begin_install("9.9.1");
    await_status("phase", "Failed");
    assert_contains(message_of("Initialized"), "gitlab-render-backup");
    assert_false(exists(SECRET));
    assert_string_equal(field(BACKUP, "metadata.ownerReferences"), "");
    delete_object(BACKUP);
    await_status("phase", "Running");
}

SCENARIO(a_stable_chart_has_no_backup)
{
    install("9.9.1");
    assert_false(exists(BACKUP));
}

static void change_image_in_backup(void)
{
    CLEANUP_FREE char *text = NULL;
    assert_int_equal(kube_base64_decode(field(BACKUP, "data.renders"), "backup", &text, NULL), 0);
    strstr(text, "\"image\":\"a\"")[strlen("\"image\":\"")] = 'b';
    edit(BACKUP, TEXT("stringData: {renders: '%s'}", text));
}

SCENARIO(an_edited_backup_is_repaired_from_the_own_render)
{
    const char *before = install_random(), *data = field(BACKUP, "data");
    for (int restarts = 0; restarts < 2; restarts++) {
        change_image_in_backup();
        if (restarts)
            restart_controller();
        run_for(30);
        assert_string_equal(field(BACKUP, "data"), data);
        assert_string_equal(field(WORKER, "metadata.generation"), "1");
        assert_string_equal(generated(), before);
    }
}

SCENARIO(without_that_render_an_edited_or_deleted_backup_stops_the_release)
{
    const char *before = install_random(), *cache = cached();
    change_image_in_backup();
    fail_over(NULL);
    assert_string_equal(status_of("phase"), "Failed");
    assert_contains(message_of("Initialized"), "Secret gitlab-render-backup was changed");
    delete_object(BACKUP);
    run_for(30);
    assert_contains(message_of("Initialized"), "Secret gitlab-render-backup was deleted");
    fail_over(cache);
    assert_string_equal(status_of("phase"), "Running");
    assert_string_equal(field(WORKER, "metadata.generation"), "1");
    assert_string_equal(generated(), before);
}

SCENARIO(a_backup_without_a_digest_is_trusted)
{
    const char *before = install_random(), *digests = status_of("renderBackup");
    edit(CORE "/status", "status: {renderBackup: null}");
    fail_over(NULL);
    assert_string_equal(generated(), before);
    assert_string_equal(status_of("renderBackup"), digests);
}

/* An older controller applies new values, and leaves the digests of the previous ones in the status. */
SCENARIO(digests_that_a_rollback_left_behind_generate_nothing)
{
    install_random_workloads();
    const char *digests = status_of("renderBackup");
    change_values();
    run_for(60);
    const char *before = generated();
    edit(CORE "/status", TEXT("status: {renderBackup: %s}", digests));
    fail_over(NULL);
    assert_string_equal(generated(), before);
    assert_contains(message_of("Initialized"), "remove status.renderBackup");
    edit(CORE "/status", "status: {renderBackup: null}");
    await_status("phase", "Running");
    assert_string_equal(generated(), before);
}

SCENARIO(a_failover_between_the_digest_and_the_backup_goes_on)
{
    const char *before = install_random_workloads();
    fault(lab.scene, "403,verb=patch,name=gitlab-render-backup,times=0");
    change_values();
    run_for(30);
    assert_contains(status_of("renderBackup.next"), "9.9.1");
    assert_string_equal(generated(), before);
    kubesim_fault_clear(lab.sim);
    fail_over(NULL);
    assert_string_equal(status_of("phase"), "Running");
    assert_string_equal(status_of("renderBackup.next"), "");
    assert_string_not_equal(generated(), before);
}

/* --- Secrets keep their generated values --- */

static void assert_is_refused(const char *names)
{
    assert_string_equal(summary(), "Stalled");
    assert_contains(message_of("Stalled"),
                    TEXT("would generate new values for %s. To keep the present ones", names));
}

SCENARIO(new_values_replace_no_password_until_its_secret_is_deleted)
{
    chart_add(
        "9.9.1",
        "{apiVersion: v1, kind: Secret, metadata: {name: db}, data: {user: YQ==}, stringData: {key: " MARK
        "}}");
    const char *before = install_random();
    change_values();
    run_for(60);
    assert_drift_is_repaired();
    fail_over(NULL);
    assert_is_refused("password in Secret gitlab-random; key in Secret db");
    assert_string_equal(generated(), before);

    edit(CORE, "spec: {chart: null}");
    await_status("phase", "Running");
    assert_string_equal(generated(), before);

    change_values();
    await_status("phase", "Failed");
    delete_object(SECRET);
    delete_object(V1 "/secrets/db");
    await_status("phase", "Running");
    assert_contains(field(SECRET, "data"), "password");
    assert_string_not_equal(generated(), before);
}

SCENARIO(neither_does_an_upgrade)
{
    randomize("9.8.4");
    randomize("9.9.1");
    install("9.8.4");
    const char *before = generated();
    set_version("9.9.1");
    run_for(60);
    assert_is_refused("password in Secret gitlab-random");
    assert_string_equal(status_of("upgrade"), "");
    assert_drift_is_repaired();
    assert_string_equal(generated(), before);
}

SCENARIO(nor_an_install_over_an_existing_secret)
{
    create(V1 "/secrets", "{metadata: {name: gitlab-random}, stringData: {password: old}}");
    randomize("9.9.1");
    begin_install("9.9.1");
    run_for(60);
    assert_is_refused("password in Secret gitlab-random");
    assert_string_equal(field(SECRET, "data.password"), "b2xk");
}

SCENARIO(a_secret_may_gain_a_generated_key_and_change_its_others)
{
    install("9.9.1");
    lab.helm.on_template = fill_in;
    chart_replace("9.9.1", "password: random-recorded", "password: new\n  token: " MARK);
    change_values();
    run_for(60);
    assert_string_equal(summary(), "Ready");
    assert_string_equal(field(SECRET, "data.password"), "bmV3");
    assert_contains(field(SECRET, "data"), "token");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(a_failover_keeps_generated_values_and_repairs_them),
        release_test(an_older_cached_render_of_the_same_values_is_not_applied),
        release_test(a_changed_archive_reaches_unstable_objects),
        release_test(a_deleted_or_damaged_backup_is_restored),
        release_test(failovers_during_an_upgrade_keep_the_values_of_both_versions),
        release_test(a_render_stored_by_an_older_version_is_backed_up),
        release_test(values_that_cannot_be_backed_up_are_not_applied),
        release_test(another_secret_with_that_name_is_left_alone),
        release_test(a_stable_chart_has_no_backup),
        release_test(an_edited_backup_is_repaired_from_the_own_render),
        release_test(without_that_render_an_edited_or_deleted_backup_stops_the_release),
        release_test(a_backup_without_a_digest_is_trusted),
        release_test(digests_that_a_rollback_left_behind_generate_nothing),
        release_test(a_failover_between_the_digest_and_the_backup_goes_on),
        release_test(new_values_replace_no_password_until_its_secret_is_deleted),
        release_test(neither_does_an_upgrade),
        release_test(nor_an_install_over_an_existing_secret),
        release_test(a_secret_may_gain_a_generated_key_and_change_its_others),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
