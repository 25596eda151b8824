/* SPDX-License-Identifier: Apache-2.0
 *
 * Deletes the pods that are not among the desired replicas, from the highest ordinal down. */
#include "neoset/plan/act/act.h"

static void delete_pod(struct plan *plan, const struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    struct step_request *request = plan_pod_request(plan, STEP_DELETE, pod, "scale");
    request->fingerprint = xstrdup("scale");
    request->reason = xasprintf("delete %s to scale to %d replicas", pod->name, plan->spec->replicas);
    plan_emit(plan, request);
    plan_report(plan, MESSAGE_CREATING, "scaling down: deleting %s.", pod->name);
}

/* A hook of an update and one of a scale-down never run together, because both may move the primary. */
static bool is_update_hook_running(const struct plan *plan)
{
    return ANY(hook, plan->next.hooks.items, plan->next.hooks.count,
               hook->kind != HOOK_BEFORE_SCALE_DOWN && hook->state == HOOK_RUNNING);
}

static bool is_its_turn(struct plan *plan, const struct slot *slot)
{
    if (plan_permit_stop(plan, slot, STOP_REMOVAL, &plan->disruptions))
        return !slot->is_desired || !slot_is_live(slot) ||
               plan_reserve(plan, &plan->slots[slot - plan->slots]);
    struct hold hold = plan_check_stop(plan, slot, STOP_REMOVAL, &plan->disruptions);
    CLEANUP_FREE char *name = slot_name(plan, slot), *until = plan_hold_text(plan, slot, hold);
    if (slot->is_desired)
        plan_report(plan, MESSAGE_WAITING,
                    "%s will be deleted %s. It is a desired replica again, but its beforeScaleDown hook has "
                    "started. " KEEP_ADVICE,
                    name, until);
    else
        plan_report(plan, MESSAGE_CREATING, "scaling down: %s will be deleted %s.", name, until);
    return false;
}

static void remove_with_hook(struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_SCALE_DOWN);
    if (!plan_keeps_pod(plan, slot)) {
        bool awaits_deletion = slot_is_ours(slot) && !slot->pod->deleting;
        if (awaits_deletion && is_its_turn(plan, slot) && plan_retain_claims(plan, slot))
            delete_pod(plan, slot);
        return;
    }
    if (!hook_state_may_follow(run->state, HOOK_RUNNING) ||
        plan_hook_backs_off(plan, slot, HOOK_BEFORE_SCALE_DOWN))
        return;
    if (is_its_turn(plan, slot) && !is_update_hook_running(plan)) {
        plan_start_hook(plan, slot, HOOK_BEFORE_SCALE_DOWN);
        plan->disruptions.departing += run->state == HOOK_RUNNING;
    }
}

void plan_scale_down(struct plan *plan)
{
    if (plan_runs_departure_hook(plan)) {
        const struct slot *next = plan_next_departure(plan);
        if (next)
            remove_with_hook(plan, next);
        return;
    }
    for (size_t i = plan->slot_count; !plan->set->bad_setting && i-- > 0;) {
        const struct slot *slot = &plan->slots[i];
        if (slot->is_desired || !slot_is_ours(slot) || slot->pod->deleting)
            continue;
        if (plan_keeps_pod(plan, slot))
            plan_await_switchover(plan, slot, "deleted");
        else if (is_its_turn(plan, slot) && plan_retain_claims(plan, slot))
            delete_pod(plan, slot);
        if (plan->spec->management == NEOSET_ORDERED_READY)
            return;
    }
}
