/* SPDX-License-Identifier: Apache-2.0
 *
 * Rendered Jobs. A Job's template is immutable, its TTL erases its result, and migrations must not overlap.
 */
#include "base/json_make.h"
#include "release/controller/pass.h"
#include "release/plan/workload.h"

bool job_is_recorded(const struct pass *pass, const struct release_object *job)
{
    return job->job_token && json_has_str(json_get(pass_status(pass), "finishedJobs"), job->job_token);
}

enum progress job_record_completion(struct pass *pass, const struct release_object *job, const cJSON *live)
{
    if (!kube_object_condition_is_true(live, "Complete"))
        return DONE;
    const cJSON *recorded = json_get(pass_status(pass), "finishedJobs");
    CLEANUP_JSON cJSON *fields =
        json_make("{finishedJobs: %p}", cJSON_IsArray(recorded) ? json_copy(recorded) : json_new_array());
    json_append_str(json_get(fields, "finishedJobs"), job->job_token);
    CLEANUP_FREE char *reason = xasprintf("Job %s completed", job->name);
    return pass_record(pass, OPERATION_RELEASE, fields, reason);
}

static enum progress await_migration_jobs(struct pass *pass, const char *namespace,
                                          bool (*is_running)(const cJSON *job))
{
    AWAIT(pass_list_own(pass, KUBE_JOB, namespace, NULL));
    for (const struct response *other = pass->objects; other; other = other->hh.next) {
        const cJSON *live = NULL;
        if (other->ref.resource == KUBE_JOB)
            AWAIT(pass_get(pass, &other->ref, &live));
        if (is_running(live))
            return pass_because(pass, WAITING,
                                "The next migration waits for Job %s. Delete that Job if it cannot finish.",
                                other->name);
    }
    return DONE;
}

/* The pods of a deleted or failed Job run on for their grace period. */
enum progress job_await_pods(struct pass *pass, const char *namespace, const char *selector, const char *next)
{
    const struct response *pods = NULL;
    AWAIT(pass_list(pass, KUBE_POD, namespace, selector, &pods));
    const cJSON *pod = NULL;
    cJSON_ArrayForEach (pod, pods->body) {
        const char *phase = json_path_str(pod, "status", "phase", NULL);
        if (kube_object_name(pod) && !str_equal(phase, "Succeeded") && !str_equal(phase, "Failed"))
            return pass_because(pass, WAITING, "The next %s waits for Pod %s to stop.", next,
                                kube_object_name(pod));
    }
    return DONE;
}

static enum progress await_no_gitlab_migration(struct pass *pass, const char *namespace)
{
    AWAIT(await_migration_jobs(pass, namespace, workload_is_running_migration));
    CLEANUP_FREE char *selector = xasprintf(RELEASE_MIGRATION_LABEL "=%s", pass->release->name);
    return job_await_pods(pass, namespace, selector, "migration");
}

/* Its pods have only the chart's labels. */
static enum progress await_no_registry_migration(struct pass *pass, const char *namespace)
{
    AWAIT(await_migration_jobs(pass, namespace, workload_is_running_registry_migration));
    CLEANUP_FREE char *selector = xasprintf("app=registry-migrations,release=%s", pass->release->name);
    return job_await_pods(pass, namespace, selector, "migration");
}

enum progress job_await_no_migration(struct pass *pass, const char *namespace)
{
    AWAIT(await_no_gitlab_migration(pass, namespace));
    return await_no_registry_migration(pass, namespace);
}

enum progress job_try_replacement(struct pass *pass, const struct release_object *object)
{
    CLEANUP_FREE char *free_name = xasprintf("%.40sx-dry-run-%.8s", object->name, object->digest);
    bool is_immutable = false;
    return pass_dry_run(pass, object, free_name, &is_immutable);
}

enum progress job_delete(struct pass *pass, const struct release_object *job, const cJSON *live,
                         const char *why)
{
    CLEANUP_FREE char *reason = xasprintf("Delete Job %s %s", job->name, why);
    free(STEAL(release_applied(pass->release, job->key)->uid)); /* its absence is not drift */
    return pass_delete(pass, &(struct write){OPERATION_RELEASE, &job->ref, live, reason});
}

enum progress job_make_way(struct pass *pass, const struct release_object *job, const cJSON *live)
{
    if (!live && job->role == ROLE_MIGRATIONS)
        return await_no_gitlab_migration(pass, job->namespace);
    if (!live && job->role == ROLE_REGISTRY_MIGRATIONS)
        return await_no_registry_migration(pass, job->namespace);
    bool is_immutable = false;
    enum progress progress = live ? pass_dry_run(pass, job, NULL, &is_immutable) : DONE;
    if (!is_immutable)
        return progress;
    AWAIT(job_try_replacement(pass, job));
    bool is_finished =
        kube_object_condition_is_true(live, "Complete") || kube_object_condition_is_true(live, "Failed");
    if ((job->role == ROLE_MIGRATIONS || job->role == ROLE_REGISTRY_MIGRATIONS) && !is_finished)
        return pass_because(pass, WAITING,
                            "Job %s will be replaced once it finishes. Delete it if it cannot.", job->name);
    return job_delete(pass, job, live, "to recreate it with a changed template");
}

enum progress job_explain(struct pass *pass, enum pass_operation operation, const struct kube_ref *ref,
                          const cJSON *live, enum progress progress, const char *sentence)
{
    const char *reason = NULL;
    CLEANUP_FREE char *why = ref->resource == KUBE_POD ? workload_why_pod_waits(live, &reason) : NULL;
    if (live && ref->resource == KUBE_JOB) {
        CLEANUP_FREE char *selector = xasprintf("job-name=%s", ref->name);
        const struct response *pods = NULL;
        /* A list that fails only leaves the cause unknown. */
        if (pass_list(pass, KUBE_POD, ref->namespace, selector, &pods) == PENDING)
            return PENDING;
        const cJSON *pod = NULL;
        cJSON_ArrayForEach (pod, pods->body)
            if (!why && str_equal(kube_object_controller_uid(pod), kube_object_uid(live)))
                why = workload_why_pod_waits(pod, &reason);
    }
    if (why)
        operation_record_failure(pass, operation, ref, live, reason);
    return pass_because(pass, progress, "%s%s%s", sentence, why ? " " : "", why ? why : "");
}

enum progress job_await(struct pass *pass, const struct release_object *job)
{
    const cJSON *live = NULL;
    if (job_is_recorded(pass, job))
        return DONE;
    AWAIT(pass_get(pass, &job->ref, &live));
    if (kube_object_condition_is_true(live, "Complete"))
        return DONE;
    if (!kube_object_condition_is_true(live, "Failed")) {
        CLEANUP_FREE char *sentence = xasprintf("Waiting for Job %s.", job->name);
        return job_explain(pass, OPERATION_RELEASE, &job->ref, live, WAITING, sentence);
    }
    operation_record_failure(pass, OPERATION_RELEASE, &job->ref, live, NULL);
    CLEANUP_FREE char *failure = workload_failure(&job->ref, live);
    return pass_because(pass, FAILED, "%s Delete the Job to run it again.", failure);
}
