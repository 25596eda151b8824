/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs the pre-install hooks exactly once. status.hooks counts those that have succeeded, and a finalizer
 * keeps each Job or Pod until it is counted, so a missing hook was never created. */
#include "base/json_make.h"
#include "gitlab/release/controller/pass.h"
#include "gitlab/release/plan/hook.h"
#include "journal/history.h"

static size_t count_hooks(const struct object_set *chart)
{
    size_t count = 0;
    while (count < chart->count && chart->items[count]->role == ROLE_HOOK)
        count++;
    return count;
}

static bool is_of_this_run(const struct pass *pass, const cJSON *live, size_t index)
{
    CLEANUP_FREE char *mark = hook_run_mark(pass->core, index);
    return str_equal(kube_object_annotation(live, RELEASE_HOOK_RUN_ANNOTATION), mark);
}

static enum progress record(struct pass *pass, const char *state, int64_t attempt, size_t completed,
                            const char *reason, const cJSON *facts)
{
    bool has_failed = str_equal(state, "Failed");
    char now[TIME_TEXT_SIZE];
    time_format_seconds(env_wall_us(pass->services->env), now);
    CLEANUP_JSON cJSON *fields =
        json_make("{hooks: {generation: %jd, version: %s, state: %s, attempt: %jd, completed: %jd}}",
                  spec_generation(pass->core), pass->chart->version, state, attempt, (int64_t)completed);
    cJSON *hooks = json_get(fields, "hooks");
    status_set_text(hooks, "message", has_failed ? reason : NULL);
    status_set_text(hooks, "failedAt", has_failed ? now : NULL);
    if (!*pass->target.running.text)
        json_add_str(fields, "targetVersion", pass->target.goal.text);
    return pass_record_with(pass, OPERATION_HOOKS, fields, reason, facts);
}

static cJSON *result_facts(const struct kube_ref *ref, const char *result)
{
    CLEANUP_FREE char *hook = xasprintf("%s/%s", kube_resource_id(ref->resource), ref->name);
    return json_make("{%s: [{%s: %s, %s: %s}]}", HISTORY_HOOKS, HISTORY_HOOK, hook, HISTORY_RESULT, result);
}

enum pass_operation hooks_next_operation(const struct pass *pass)
{
    bool is_due = hook_run_read(pass->core, pass->chart->version).state == HOOK_RUN_DUE;
    return is_due ? OPERATION_HOOKS : OPERATION_RELEASE;
}

bool hooks_require(struct pass *pass, enum progress progress)
{
    if (progress == WAITING || progress == FAILED) {
        pass_condition(pass, INITIALIZED, false, progress == FAILED ? "ApplyFailed" : "PreparingChart", "%s",
                       pass->why);
        pass_limit(pass, SCOPE_REPAIR);
    }
    return progress != PENDING;
}

/* --- hooks that are over --- */

enum progress hooks_remove_finalizer(struct pass *pass, enum pass_operation operation,
                                     const struct kube_ref *ref, const cJSON *live)
{
    CLEANUP_FREE char *reason = xasprintf("Remove the finalizer of hook %s %s", ref_kind(ref), ref->name);
    return pass_set_finalizer(pass, &(struct write){operation, ref, live, reason}, RELEASE_HOOK_FINALIZER,
                              false);
}

/* Removes the finalizer of every hook but the current one. If a hook of an older spec is still running, the
 * new run waits for it to finish. */
static enum progress release_others(struct pass *pass, const struct hook_run *run)
{
    AWAIT(pass_list_own(pass, KUBE_JOB, pass->release->namespace, NULL));
    AWAIT(pass_list_own(pass, KUBE_POD, pass->release->namespace, NULL));
    for (size_t i = 0, count = count_hooks(pass->chart); i < count; i++) {
        const struct kube_ref *ref = &pass->chart->items[i]->ref;
        if (hook_is_awaited(ref->resource))
            AWAIT(pass_list_own(pass, ref->resource, ref->namespace, NULL));
    }
    for (const struct response *object = pass->objects; object; object = object->hh.next) {
        const struct kube_ref *ref = &object->ref;
        const cJSON *live = NULL;
        if (hook_is_awaited(ref->resource))
            AWAIT(pass_get(pass, ref, &live));
        if (!kube_object_has_finalizer(live, RELEASE_HOOK_FINALIZER) ||
            !policy_has_release_label(pass->core, live) ||
            (run->state == HOOK_RUN_RUNNING && is_of_this_run(pass, live, run->completed)))
            continue;
        if (hook_result(ref->resource, live, env_wall_us(pass->services->env)) == HOOK_RUNNING)
            return pass_because(pass, WAITING,
                                "Hook %s %s of an earlier spec is still running. Wait for it, or delete it.",
                                ref_kind(ref), ref->name);
        AWAIT(hooks_remove_finalizer(pass, OPERATION_HOOKS, ref, live));
    }
    return DONE;
}

/* In reverse order, as Helm does. The hook at index `completed`, if there is one, has failed. */
static enum progress delete_by_policy(struct pass *pass, const struct hook_run *run)
{
    for (size_t i = MIN(run->completed + 1, count_hooks(pass->chart)); i-- > 0;) {
        const struct release_object *hook = pass->chart->items[i];
        const char *policy = i < run->completed ? "hook-succeeded" : "hook-failed";
        const cJSON *live = NULL;
        if (!hook_has_delete_policy(hook, policy))
            continue;
        AWAIT(pass_get(pass, &hook->ref, &live));
        CLEANUP_FREE char *reason =
            xasprintf("Delete hook %s %s (%s)", ref_kind(&hook->ref), hook->name, policy);
        if (is_of_this_run(pass, live, i) && !policy_keeps(hook->ref.resource, live))
            AWAIT(pass_delete(pass, &(struct write){OPERATION_HOOKS, &hook->ref, live, reason}));
    }
    return DONE;
}

/* --- the current hook --- */

/* An object of the hook's name exists, and is not of this run. DONE: it stays, and counts as the hook. */
static enum progress replace_leftover(struct pass *pass, const struct release_object *hook, const cJSON *live)
{
    const char *kind = ref_kind(&hook->ref);
    /* An earlier GitLabCore of this name that was deleted by force has left its finalizer on the hook.
     * Nothing else would remove that, and the hook would stay terminating. */
    if (kube_object_is_deleting(live) &&
        str_equal(kube_object_label(live, RELEASE_NAME_LABEL), pass->release->name) &&
        str_equal(kube_object_label(live, RELEASE_NAMESPACE_LABEL), pass->release->namespace))
        AWAIT(hooks_remove_finalizer(pass, OPERATION_HOOKS, &hook->ref, live));
    if (kube_object_is_deleting(live))
        return pass_because(pass, WAITING, "The previous hook %s %s is terminating.", kind, hook->name);
    AWAIT(apply_check_owner(pass, &hook->ref, live));
    if (!hook_is_awaited(hook->ref.resource) &&
        (policy_keeps(hook->ref.resource, live) || !hook_has_delete_policy(hook, "before-hook-creation")))
        return DONE;
    if (!kube_object_annotation(live, "helm.sh/hook"))
        return pass_because(
            pass, FAILED,
            "%s %s exists and is not a hook. Delete it, or rename the hook in spec.chart.values.", kind,
            hook->name);
    CLEANUP_FREE char *reason = xasprintf("Delete hook %s %s (before-hook-creation)", kind, hook->name);
    return pass_delete(pass, &(struct write){OPERATION_HOOKS, &hook->ref, live, reason});
}

static enum progress run_hook(struct pass *pass, size_t index, const cJSON *live)
{
    const struct release_object *hook = pass->chart->items[index];
    const char *kind = ref_kind(&hook->ref);
    if (!live && hook->ref.resource == KUBE_JOB) {
        CLEANUP_FREE char *selector = xasprintf("job-name=%s", hook->name);
        AWAIT(job_await_pods(pass, hook->namespace, selector, "hook"));
    }
    if (!live) {
        CLEANUP_FREE char *mark = hook_run_mark(pass->core, index);
        CLEANUP_JSON cJSON *body = hook_body(hook, mark);
        CLEANUP_FREE char *reason = xasprintf("Create hook %s %s", kind, hook->name);
        return pass_create_hook(pass, &(struct write){OPERATION_HOOKS, &hook->ref, NULL, reason}, body);
    }
    if (!is_of_this_run(pass, live, index))
        return replace_leftover(pass, hook, live);
    CLEANUP_FREE char *sentence = NULL;
    switch (hook_result(hook->ref.resource, live, env_wall_us(pass->services->env))) {
    case HOOK_SUCCEEDED:
        return DONE;
    case HOOK_RUNNING:
        sentence = xasprintf("Waiting for hook %s %s.", kind, hook->name);
        return job_explain(pass, OPERATION_HOOKS, &hook->ref, live, WAITING, sentence);
    case HOOK_DELETED:
        operation_record_failure(pass, OPERATION_HOOKS, &hook->ref, live, "HookDeleted");
        return pass_because(pass, FAILED, "Hook %s %s was deleted before it finished.", kind, hook->name);
    case HOOK_TIMED_OUT:
        operation_record_failure(pass, OPERATION_HOOKS, &hook->ref, live, "HookTimedOut");
        sentence = xasprintf("Hook %s %s did not finish in 10 minutes. See `kubectl describe -n %s %s/%s`.",
                             kind, hook->name, hook->namespace, kind, hook->name);
        return job_explain(pass, OPERATION_HOOKS, &hook->ref, live, FAILED, sentence);
    case HOOK_FAILED:
        break;
    }
    if (job_explain_failure(pass, OPERATION_HOOKS, &hook->ref, live) == PENDING)
        return PENDING;
    return pass_because(pass, FAILED, "Hook %s", pass->why);
}

/* --- the run --- */

static enum progress continue_run(struct pass *pass, const struct hook_run *run)
{
    if (run->completed >= count_hooks(pass->chart)) {
        AWAIT(delete_by_policy(pass, run));
        return record(pass, "Succeeded", run->attempt, run->completed, "All pre-install hooks succeeded",
                      NULL);
    }
    const struct kube_ref *ref = &pass->chart->items[run->completed]->ref;
    /* A get that is forbidden says nothing about the hook, so it must not fail the run. */
    const cJSON *live = NULL;
    AWAIT(pass_get(pass, ref, &live));
    enum progress progress = run_hook(pass, run->completed, live);
    /* While the hook's create is in doubt, the hook may have started. So the run is not recorded as failed
     * yet, or its retry could run the hook a second time. */
    if (progress == FAILED &&
        !gateway_is_open(pass->services->gateway, ref->resource, ref->namespace, ref->name)) {
        CLEANUP_JSON cJSON *failure = result_facts(ref, HISTORY_RESULT_FAILED);
        return record(pass, "Failed", run->attempt, run->completed, pass->why, failure);
    }
    AWAIT(progress);
    CLEANUP_FREE char *reason = xasprintf("Hook %s %s succeeded", ref_kind(ref), ref->name);
    CLEANUP_JSON cJSON *success = result_facts(ref, HISTORY_RESULT_SUCCEEDED);
    return record(pass, "Running", run->attempt, run->completed + 1, reason, success);
}

static enum progress retry_run(struct pass *pass, const struct hook_run *run)
{
    const char *message = json_str(pass_status(pass), "hooks", "message");
    AWAIT(delete_by_policy(pass, run));
    operations_end(pass, "hooks", "failed", message);
    if (env_wall_us(pass->services->env) >= run->retry_wall_us)
        return record(pass, "Running", run->attempt + 1, 0, "Retry the pre-install hooks", NULL);
    char when[TIME_TEXT_SIZE];
    time_format_seconds(run->retry_wall_us, when);
    return pass_because(pass, FAILED, "%s The hooks run again after %s, or when the spec changes.",
                        message ?: "A hook failed.", when);
}

static enum progress run_hooks(struct pass *pass)
{
    struct hook_run run = hook_run_read(pass->core, pass->chart->version);
    if (run.state == HOOK_RUN_SUCCEEDED) {
        operations_end(pass, "hooks", "completed", NULL);
        return DONE;
    }
    AWAIT(release_others(pass, &run));
    if (run.state == HOOK_RUN_DUE)
        return record(pass, "Running", 1, 0, "Start the pre-install hooks", NULL);
    return run.state == HOOK_RUN_FAILED ? retry_run(pass, &run) : continue_run(pass, &run);
}

bool task_run_hooks(struct pass *pass)
{
    enum progress progress = run_hooks(pass);
    if (progress == DONE) {
        CLEANUP_FREE char *remarks = rendering_remarks(pass);
        pass_condition(pass, INITIALIZED, true, "ChartRendered",
                       "Chart %s is rendered and its hooks have run.%s", pass->chart->version, remarks);
    } else if (progress != PENDING) {
        pass_condition(pass, INITIALIZED, false, progress == FAILED ? "HooksFailed" : "RunningHooks", "%s",
                       pass->why);
        pass_limit(pass, SCOPE_REPAIR);
    }
    return progress != PENDING;
}
