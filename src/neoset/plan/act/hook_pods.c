/* SPDX-License-Identifier: Apache-2.0
 *
 * Creates the pod of each hook attempt that the stored status shows as running, and deletes it afterwards. */
#include "neoset/plan/act/act.h"

#include "neoset/model/bodies/hook_pod.h"

static const char *operation_of(const struct plan *plan, const struct hook_run *run)
{
    if (run)
        return hook_operation(run);
    return plan->active ? "rollout" : "cleanup";
}

static void delete_unwanted(struct plan *plan)
{
    for (size_t i = 0; i < plan->snapshot->hook_pod_count; i++) {
        const struct cached_pod *pod = plan->snapshot->hook_pods[i];
        if (pod->deleting || !plan_hook_pod_is_unwanted(plan, pod))
            continue;
        struct step_request *request =
            plan_pod_request(plan, STEP_DELETE, pod, operation_of(plan, plan_run_of(plan, pod)));
        request->fingerprint = xstrdup("hook/done");
        request->reason = xasprintf("%s: %s", pod->name,
                                    hook_pod_has_stopped(pod) ? "the hook has ended" : "stop the hook");
        plan_emit(plan, request);
    }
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
    delete_unwanted(plan);
    if (plan_stopping_hook_pod(plan))
        return;
    for (size_t i = 0; i < plan->stored.hooks.count; i++) {
        const struct hook_run *run = &plan->stored.hooks.items[i];
        /* A status write in doubt may hold this attempt's result, or call it off. */
        if (run->state != HOOK_RUNNING || plan_find_hook_pod(plan, run->pod) || plan_is_advancing(plan) ||
            !hook_run_equal(run, hook_runs_find(&plan->next.hooks, run->ordinal, run->kind)))
            continue;
        if (plan->set->hooks[run->kind].template_text)
            create(plan, run);
    }
}
