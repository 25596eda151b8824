/* SPDX-License-Identifier: Apache-2.0
 *
 * The controller with its GitLabCore reconciler on kubesim, in virtual time. Helm replays the recordings of
 * tests/data/release/renders, which a test may edit. Request bodies are YAML. NEOSET_TEST_LOG=1 prints the
 * log. */
#pragma once

#include "../neoset/cluster_scene.h"
#include "fake_helm.h"
#include "whole_file.h"

#include "gitlab/release/controller/reconciler.h"
#include "gitlab/release/names.h"

#define JOBS "/apis/batch/v1/namespaces/default/jobs"
#define INGRESSES "/apis/networking.k8s.io/v1/namespaces/default/ingresses"
#define CORES "/apis/apps.gitlab.com/v2alpha1/namespaces/default/gitlabcores"
#define CORE CORES "/gitlab"
#define SETTINGS V1 "/configmaps/gitlab-settings"
#define WEBSERVICE APPS "/deployments/gitlab-webservice"
#define SIDEKIQ APPS "/deployments/gitlab-sidekiq"
#define GITALY APPS "/statefulsets/gitlab-gitaly"
#define HOOK JOBS "/gitlab-shared-secrets"
#define MIGRATIONS JOBS "/gitlab-migrations-9-9-1"

static struct {
    struct scene *scene;
    struct kubesim *sim;
    struct fake_helm helm;
    const char *policy; /* YAML: {namespaces: [...], kinds: [...]} */
    bool pulls, has_cron_jobs;
    int touches;
} lab;

static inline const char *status_of(const char *steps)
{
    return field(CORE, TEXT("status.%s", steps));
}

static inline const char *message_of(const char *type)
{
    return status_of(TEXT("conditions.%s.message", type));
}

#define assert_reason(type, reason) assert_string_equal(status_of("conditions." type ".reason"), reason)

/* The one of Ready, Reconciling and Stalled that is True, or "". */
static inline const char *summary(void)
{
    static const char *const types[] = {"Ready", "Reconciling", "Stalled"};
    const char *found = "";
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        if (str_equal(status_of(TEXT("conditions.%s.status", types[i])), "True"))
            found = TEXT("%s%s", found, types[i]);
    return found;
}

/* The messages of the Events with this type and reason, each on a line. */
static inline const char *event_messages(const char *type, const char *reason)
{
    CLEANUP_JSON cJSON *list = sim_server_get(lab.scene->server, V1 "/events");
    const char *messages = "";
    const cJSON *event = NULL;
    cJSON_ArrayForEach (event, json_get(list, "items"))
        if (str_equal(json_str(event, "type"), type) && str_equal(json_str(event, "reason"), reason))
            messages = TEXT("%s%s\n", messages, json_str(event, "message") ?: json_str(event, "note"));
    return messages;
}

static inline bool status_becomes(const char *steps, const char *value)
{
    for (int i = 0; i < 300 && !str_equal(status_of(steps), value); i++)
        run_for(1);
    return str_equal(status_of(steps), value);
}

#define await_status(steps, value)                                                                           \
    do {                                                                                                     \
        if (!status_becomes(steps, value))                                                                   \
            fail_msg("%s is not %s: %s", steps, value, field(CORE, "status"));                               \
    } while (0)

/* How often the server created an object by a request to this path. */
static inline int creations(const char *path)
{
    const char *prefix = TEXT("%s?", path);
    int count = 0;
    for (size_t i = 0; i < sim_server_write_count(lab.scene->server); i++) {
        const struct sim_write *write = sim_server_write(lab.scene->server, i);
        count += write->status == 201 && str_starts_with(write->path, prefix);
    }
    return count;
}

/* Only hook Jobs are created by POST. */
static inline int hook_runs(void)
{
    return creations(JOBS);
}

static inline void finish_job(const char *path, bool succeeded)
{
    assert_true(kubesim_mark(lab.sim, "Job", "default", strrchr(path, '/') + 1, succeeded));
}

/* --- charts --- */

static inline const char *archive_path(const char *version)
{
    return TEXT(FAKE_HELM_CHARTS "/gitlab-%s.tgz", version);
}

/* Replaces every occurrence in what a version renders. */
static inline void chart_replace(const char *version, const char *old, const char *replacement)
{
    const char *rest = env_sim_file_get(lab.scene->world, archive_path(version));
    assert_contains(rest, old);
    CLEANUP_BUF struct buf text = BUF_INIT(1 << 20);
    for (const char *at = strstr(rest, old); at; at = strstr(rest, old)) {
        buf_addf(&text, "%.*s%s", (int)(at - rest), rest, replacement);
        rest = at + strlen(old);
    }
    buf_add_text(&text, rest);
    env_sim_file_put(lab.scene->world, archive_path(version), buf_text(&text));
}

static inline void chart_add(const char *version, const char *yaml)
{
    const char *path = archive_path(version);
    env_sim_file_put(lab.scene->world, path,
                     TEXT("%s\n---\n# Source: gitlab/templates/extra.yaml\n%s\n",
                          env_sim_file_get(lab.scene->world, path), yaml));
}

/* The toolbox's CronJob gitlab-toolbox-backup, with the image toolbox:VERSION. */
static inline void chart_add_backup(const char *version)
{
    if (!lab.has_cron_jobs)
        kubesim_accept_charts(lab.sim);
    lab.has_cron_jobs = true;
    chart_add(version,
              TEXT("{apiVersion: batch/v1, kind: CronJob, metadata: {name: gitlab-toolbox-backup}, spec: "
                   "{schedule: '0 1 * * *', jobTemplate: {spec: {template: {spec: {restartPolicy: Never, "
                   "containers: [{name: backup, image: 'toolbox:%s'}]}}}}}}",
                   version));
    chart_replace(version, "gitlab/templates/extra.yaml\n{apiVersion: batch/v1, kind: CronJob",
                  "gitlab/charts/gitlab/charts/toolbox/templates/backup-job.yaml\n{apiVersion: batch/v1, "
                  "kind: CronJob");
}

static inline void chart_reset(const char *version)
{
    fake_helm_bundle_file(lab.scene->world, version, TEXT("tests/data/release/renders/%s.yaml", version));
}

/* Bundles the recording of 9.9.1 as another version. */
static inline void chart_copy(const char *version)
{
    fake_helm_bundle_file(lab.scene->world, version, "tests/data/release/renders/9.9.1.yaml");
    chart_replace(version, "9.9.1", version);
}

/* metadata: the inside of a flow mapping. */
static inline const char *ingress_to(const char *service, const char *metadata)
{
    return TEXT("{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {%s}, spec: {defaultBackend: "
                "{service: {name: %s, port: {number: 80}}}}}",
                metadata, service);
}

/* These Jobs then run until finish_job(). */
static inline void hold_hook(const char *version)
{
    chart_replace(version, "helm.sh/hook-weight: \"0\"", "kubesim/outcome: hold");
}

static inline void hold_migrations(const char *version)
{
    chart_replace(version, "annotations: {}", "annotations: {kubesim/outcome: hold}");
}

/* --- the controller and the release --- */

static inline void start_controller(void)
{
    struct program *program = &lab.scene->program;
    make_program(lab.scene, program, lab.scene->files.path, "pod-0");
    fake_helm_attach(&lab.helm, program->env);
    struct chart_settings settings;
    assert_int_equal(chart_settings_read(program->env, "/state", &settings, NULL), 0);
    settings.pull = lab.pulls;
    CLEANUP_JSON cJSON *allowed = from_yaml(lab.policy);
    struct release_policy policy = {json_copy(json_get(allowed, "namespaces")),
                                    json_copy(json_get(allowed, "kinds"))};
    release_reconciler_add(program->manager, &settings, &policy);
    manager_start(program->manager);
}

static inline void restart_controller(void)
{
    kill_program(&lab.scene->program);
    start_controller();
}

/* version: the YAML of spec.version. */
static inline void create_core(const char *name, const char *version)
{
    create(CORES, TEXT("{apiVersion: apps.gitlab.com/v2alpha1, kind: GitLabCore, metadata: {name: %s}, "
                       "spec: {hostname: gitlab.example.com, version: %s}}",
                       name, version));
}

static inline void begin_install(const char *version)
{
    create_core("gitlab", TEXT("{type: Static, version: %s}", version));
    start_controller();
}

static inline void install(const char *version)
{
    begin_install(version);
    await_status("phase", "Running");
    run_for(30);
}

static inline void set_version(const char *version)
{
    edit(CORE, TEXT("spec: {version: {version: %s}}", version));
}

static inline void upgrade_to(const char *version)
{
    set_version(version);
    await_status("version", version);
    run_for(30);
}

static inline void change_values(void)
{
    edit(CORE, TEXT("spec: {chart: {values: {touched: %d}}}", ++lab.touches));
}

static inline void assert_drift_is_repaired(void)
{
    delete_object(V1 "/services/gitlab-webservice");
    run_for(30);
    assert_true(exists(V1 "/services/gitlab-webservice"));
}

static inline int release_setup(void **state)
{
    use_memory_for_journals();
    setup(state);
    memset(&lab, 0, sizeof(lab));
    lab.scene = *state;
    lab.sim = sim_server_kubesim(lab.scene->server);
    cluster_begin(*state);
    lab.policy = "{namespaces: [], kinds: []}";
    sim_server_apply_file(lab.scene->server, "deploy/gitlabcore/crd.yaml");
    kubesim_mark_automatically(lab.sim, 2 * US_PER_S);
    chart_reset("9.7.1");
    chart_reset("9.8.4");
    chart_reset("9.9.1");
    return 0;
}

static inline void remove_from_crd(const char *status_field)
{
    request(
        "PATCH", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/gitlabcores.apps.gitlab.com",
        "application/json-patch+json",
        TEXT("[{op: remove, path: /spec/versions/0/schema/openAPIV3Schema/properties/status/properties/%s}]",
             status_field));
}

static inline void serve_gateway_kind(const char *kind, const char *plural, const char *scope)
{
    create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
           TEXT("{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: "
                "%s.gateway.networking.k8s.io}, "
                "spec: {group: gateway.networking.k8s.io, scope: %s, names: {kind: %s, plural: %s}, "
                "versions: [{name: v1, "
                "served: true, storage: true, schema: {openAPIV3Schema: {type: object, "
                "x-kubernetes-preserve-unknown-fields: true}}}]}}",
                plural, scope, kind, plural));
}

static inline void run_volumes(void)
{
    sim_server_apply_file(lab.scene->server, "tools/kubesim/storage-class.yaml");
    kubesim_run_statefulsets(lab.sim);
    kubesim_run_volumes(lab.sim);
}

#define release_test(name) cmocka_unit_test_setup_teardown(name, release_setup, cluster_teardown)
