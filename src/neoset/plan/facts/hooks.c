/* SPDX-License-Identifier: Apache-2.0
 *
 * Questions about the hooks in status.hooks and their pods. classify/hooks.c has the states. */
#include "neoset/plan/facts/facts.h"

#include "neoset/model/bodies/hook_pod.h"
#include "neoset/model/rules/kubelet_reason.h"

#define RETRY_FIRST_US (10 * US_PER_S)
#define RETRY_MOST_US (300 * US_PER_S)
/* Another controller replica may have stored a time, and its clock may be this far ahead. */
#define CLOCK_SKEW_US (60 * US_PER_S)

const struct hook_run *plan_stored_hook(const struct plan *plan, const struct slot *slot, enum hook_kind kind)
{
    return plan_has_hook(plan, kind) ? hook_runs_find(&plan->stored.hooks, slot->ordinal, kind) : NULL;
}

bool plan_hook_succeeded(const struct plan *plan, const struct slot *slot, enum hook_kind kind)
{
    const struct hook_run *stored = plan_stored_hook(plan, slot, kind);
    return stored && stored->state == HOOK_SUCCEEDED &&
           hook_run_equal(stored, hook_runs_find(&plan->next.hooks, slot->ordinal, kind));
}

bool plan_owes_after_update(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = plan_stored_hook(plan, slot, HOOK_AFTER_UPDATE);
    return run && slot->is_desired && run->state != HOOK_SUCCEEDED &&
           (run->state != HOOK_DUE || run->is_replacement ||
            slot_has_revision(slot, plan->next.update_revision));
}

const struct cached_pod *plan_find_hook_pod(const struct plan *plan, const char *name)
{
    for (size_t i = 0; i < plan->snapshot->hook_pod_count; i++) {
        const struct cached_pod *pod = plan->snapshot->hook_pods[i];
        if (str_equal(pod->name, name) && str_equal(pod->owner_uid, plan->set->uid))
            return pod;
    }
    return NULL;
}

bool plan_hook_state_lasted(struct plan *plan, const struct hook_run *run, int64_t duration_us)
{
    return run->since_us > plan->snapshot->wall_us + CLOCK_SKEW_US ||
           plan_has_passed(plan, run->since_us + duration_us);
}

bool plan_hook_backs_off(struct plan *plan, const struct slot *slot, enum hook_kind kind)
{
    const struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, kind);
    return run && run->state == HOOK_FAILED &&
           !plan_hook_state_lasted(plan, run,
                                   refusals_backoff_us(RETRY_FIRST_US, RETRY_MOST_US, run->attempt));
}

char *hook_pod_obstacle(const struct cached_pod *pod)
{
    if (pod->unschedulable)
        return xasprintf("cannot be scheduled%s%.*s", *pod->unschedulable ? ": " : "",
                         (int)strlen(pod->unschedulable) - str_ends_with(pod->unschedulable, "."),
                         pod->unschedulable);
    const char *reason = pod->trouble ? pod->trouble->reason : NULL;
    if (kubelet_reason_is_pull(reason))
        return xasprintf("cannot pull its image (%s)", reason);
    return kubelet_reason_is_error(reason) ? xasprintf("cannot be started (%s)", reason) : NULL;
}

const char *hook_operation(const struct hook_run *run)
{
    return run->is_replacement ? "repair" : run->kind == HOOK_BEFORE_SCALE_DOWN ? "scale" : "rollout";
}

char *hook_title(const struct plan *plan, const struct hook_run *run)
{
    return xasprintf("the %s hook for %s-%d", hook_kind_text(run->kind), plan->set->name, run->ordinal);
}

const struct hook_run *plan_run_of(const struct plan *plan, const struct cached_pod *pod)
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

bool plan_hook_pod_is_unwanted(const struct plan *plan, const struct cached_pod *pod)
{
    return (!pod->owner_uid || str_equal(pod->owner_uid, plan->set->uid)) &&
           !is_kept(plan, plan_run_of(plan, pod), pod);
}

const struct cached_pod *plan_stopping_hook_pod(const struct plan *plan)
{
    for (size_t i = 0; i < plan->snapshot->hook_pod_count; i++) {
        const struct cached_pod *pod = plan->snapshot->hook_pods[i];
        if (!hook_pod_has_stopped(pod) && plan_hook_pod_is_unwanted(plan, pod))
            return pod;
    }
    return NULL;
}
