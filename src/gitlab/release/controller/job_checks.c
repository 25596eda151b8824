/* SPDX-License-Identifier: Apache-2.0
 *
 * The Jobs and CronJobs that nothing waits for. Their failures only warn, in the condition JobsSucceeded. */
#include "gitlab/release/controller/pass.h"
#include "gitlab/release/plan/cron_job.h"
#include "journal/components.h"

#define CRON_JOB_KIND "batch/v1/CronJob"

const cJSON *job_checks_cron_jobs(const struct pass *pass)
{
    return pass->release->cron_jobs ?: json_get(pass_status(pass), "cronJobs");
}

static bool is_own_cron_job(const struct pass *pass, const struct response *object,
                            enum kube_resource resource)
{
    return object->ref.resource == resource && policy_has_release_label(pass->core, object->body);
}

/* It reads the cluster and not the plan, which can lack the toolbox in a hold. After a list that failed, the
 * entries stay as they are. */
bool task_check_cron_jobs(struct pass *pass)
{
    if (kube_object_is_deleting(pass->core))
        return true;
    struct kube_ref kind = {0};
    bool is_rendered = json_has_str(json_get(pass_status(pass), "renderedKinds"), CRON_JOB_KIND) &&
                       kinds_resolve(pass, CRON_JOB_KIND, &kind);
    enum progress listing = is_rendered ? pass_list_own(pass, kind.resource, kind.namespace, NULL) : DONE;
    if (listing != DONE)
        return listing != PENDING;
    /* Without the Events, an entry keeps what earlier ones have shown. */
    const cJSON *events = NULL;
    if (is_rendered && pass_list_events(pass, kind.namespace, CRON_JOB_EVENTS, &events) == PENDING)
        return false;
    cJSON *entries = json_new_array();
    for (const struct response *object = pass->objects; is_rendered && object; object = object->hh.next)
        if (is_own_cron_job(pass, object, kind.resource))
            json_append_item(entries, cron_job_entry(object->body, job_checks_cron_jobs(pass), events));
    json_delete(pass->release->cron_jobs);
    pass->release->cron_jobs = entries;
    json_set_item(pass->status, "cronJobs", entries->child ? json_copy(entries) : cJSON_CreateNull());
    return true;
}

/* FAILED if the Job has. */
static enum progress check_job(struct pass *pass, const struct release_object *job)
{
    if (job->ref.resource != KUBE_JOB || (job->role != ROLE_PLAIN && job->role != ROLE_REGISTRY_MIGRATIONS))
        return DONE;
    enum progress listing = pass_list_own(pass, KUBE_JOB, job->namespace, NULL);
    if (listing != DONE)
        return listing == PENDING ? PENDING : WAITING;
    /* Not pass_get(), which would ask in each pass for a Job that its TTL has removed. */
    const cJSON *live = pass_object(pass, &job->ref)->body;
    if (!live || kube_object_condition_is_true(live, "Complete"))
        return DONE;
    CLEANUP_JSON cJSON *exit = NULL;
    if (!job_find_exit(pass, &job->ref, live, &exit))
        return PENDING;
    CLEANUP_FREE char *exited = job_describe_exit(exit);
    if (!kube_object_condition_is_true(live, "Failed")) {
        if (exit)
            strings_add_once(pass->crashing_jobs, "Job %s has not succeeded yet.%s", job->name, exited);
        return DONE;
    }
    operation_record_exit(pass, OPERATION_RELEASE, &job->ref, live, NULL, exit);
    CLEANUP_FREE char *failure = workload_failure(&job->ref, live);
    return pass_because(pass, FAILED, "%s%s%s", failure, exited,
                        hold_skips(pass, job) ? " It does not run again during the hold." : "");
}

bool task_check_jobs(struct pass *pass)
{
    const struct object_set *plan = pass->scope >= SCOPE_OBSERVE ? pass->release->plan : NULL;
    for (; plan && pass->cursor < plan->count; pass->cursor++)
        if (!pass_collect(pass, check_job(pass, plan->items[pass->cursor])))
            return false;
    enum progress progress = pass_collected(pass);
    const cJSON *old = kube_object_condition(pass->core, JOBS_SUCCEEDED);
    /* A pass that may not look at the Jobs leaves what the condition says of them. */
    if (progress == WAITING || (!plan && str_equal(json_str(old, "reason"), "JobFailed")))
        return true;
    CLEANUP_FREE char *runs =
        cron_jobs_describe_failures(job_checks_cron_jobs(pass), pass->release->namespace);
    if (progress == FAILED)
        pass_condition(pass, JOBS_SUCCEEDED, false, "JobFailed", "%s Delete a Job to run it again.%s%s",
                       pass->why, runs ? " " : "", runs ?: "");
    else if (runs)
        pass_condition(pass, JOBS_SUCCEEDED, false, COMPONENT_NOTICE_CRONJOB_FAILED, "%s", runs);
    else if (old)
        pass_condition(pass, JOBS_SUCCEEDED, true, "NoFailedJobs",
                       "No Job has failed, apart from any hook or migration that another condition names.");
    return true;
}
