/* SPDX-License-Identifier: Apache-2.0
 *
 * Creates the pod of each hook attempt that the stored status shows as running, and deletes it afterwards. */
#include "neoset/plan/act/act.h"

#include "neoset/model/bodies/hook_pod.h"

static void explain_stopping_hook(struct plan *plan, const struct hook_run *run, const struct cached_pod *pod)
{
    CLEANUP_FREE char *title = hook_title(plan, run);
    if (pod->deleting && plan_has_passed(plan, pod->deletion_us + TERMINATING_GRACE_US))
        plan_report(
            plan, MESSAGE_BLOCKED,
            "%s waits for the hook pod %s, which is stuck terminating; if its node is permanently lost: "
            "kubectl delete pod %s -n %s --force.",
            title, pod->name, pod->name, plan->set->namespace);
}

static const char *operation_of(const struct plan *plan, const struct hook_run *run)
{
    if (run)
        return run->kind == HOOK_BEFORE_SCALE_DOWN ? "scale" : "rollout";
    return plan->active ? "rollout" : "cleanup";
}

static const struct hook_run *run_of(const struct plan *plan, const struct cached_pod *pod)
{
    for (size_t i = 0; i < plan->stored.hooks.count; i++) {
        const struct hook_run *run = &plan->stored.hooks.items[i];
        if (str_equal(run->pod, pod->name) || str_equal(run->failed_pod, pod->name))
            return run;
    }
    return NULL;
}

static bool is_running(const struct hook_run *run, const struct cached_pod *pod)
{
    return run && run->state == HOOK_RUNNING && str_equal(run->pod, pod->name);
}

/* A pod that has stopped stays for its logs until the hook has done its work. */
static bool is_kept(const struct plan *plan, const struct hook_run *run, const struct cached_pod *pod)
{
    if (!run || is_running(run, pod) || !hook_pod_has_stopped(pod))
        return is_running(run, pod);
    const struct slot *slot = plan_find_slot(plan, run->ordinal);
    return run->state != HOOK_SUCCEEDED ||
           (run->kind != HOOK_AFTER_UPDATE && slot && plan_must_switch_over(plan, slot));
}

/* Returns a pod that is no longer wanted but may still run, or NULL. */
static const struct cached_pod *delete_unwanted(struct plan *plan)
{
    const struct cached_pod *stopping = NULL;
    for (size_t i = 0; i < plan->snapshot->hook_pod_count; i++) {
        const struct cached_pod *pod = plan->snapshot->hook_pods[i];
        const struct hook_run *run = run_of(plan, pod);
        if ((pod->owner_uid && !str_equal(pod->owner_uid, plan->set->uid)) || is_kept(plan, run, pod))
            continue;
        stopping = hook_pod_has_stopped(pod) ? stopping : pod;
        if (pod->deleting)
            continue;
        struct step_request *request = plan_pod_request(plan, STEP_DELETE, pod, operation_of(plan, run));
        request->fingerprint = xstrdup("hook/done");
        request->reason = xasprintf("%s: %s", pod->name,
                                    hook_pod_has_stopped(pod) ? "the hook has ended" : "stop the hook");
        plan_emit(plan, request);
    }
    return stopping;
}

static void create(struct plan *plan, const struct hook_run *run)
{
    const struct slot *slot = plan_find_slot(plan, run->ordinal);
    CLEANUP_FREE char *title = hook_title(plan, run);
    struct step_request *request =
        plan_request(plan, STEP_CREATE_POD, KUBE_POD, run->pod, NULL, NULL, operation_of(plan, run));
    request->body = hook_pod(plan->set, run, slot && slot_is_live(slot) ? slot->pod : NULL);
    request->is_strict = true;
    request->fingerprint = xasprintf("hook/%s/%d/%d", hook_kind_text(run->kind), run->ordinal, run->attempt);
    request->reason = xasprintf("run %s, attempt %d", title, run->attempt);
    int step = plan_emit(plan, request);
    if (step >= 0)
        plan_event(plan, step, false, "HookStarted", NULL, "Started %s in pod %s (attempt %d).", title,
                   run->pod, run->attempt);
}

void plan_hook_pods(struct plan *plan)
{
    const struct cached_pod *stopping = delete_unwanted(plan);
    for (size_t i = 0; i < plan->stored.hooks.count; i++) {
        const struct hook_run *run = &plan->stored.hooks.items[i];
        /* A status write in doubt may hold this attempt's result, or call it off. */
        if (run->state != HOOK_RUNNING || plan_find_hook_pod(plan, run->pod) || plan_is_advancing(plan) ||
            !hook_run_equal(run, hook_runs_find(&plan->next.hooks, run->ordinal, run->kind)))
            continue;
        if (stopping)
            explain_stopping_hook(plan, run, stopping);
        else if (plan->set->hooks[run->kind].template_text)
            create(plan, run);
    }
}
