/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a pod that is scaled away must stay for now: for beforeScaleDown, under AfterSwitchover for the
 * move of the primary, or because of a bad setting. Until then it is repaired if lost, and does not own its
 * PVCs. */
#include "neoset/plan/facts/facts.h"

bool plan_runs_departure_hook(const struct plan *plan)
{
    return plan_has_hook(plan, HOOK_BEFORE_SCALE_DOWN) && plan->spec->replicas > 0;
}

bool plan_removal_began(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = plan_stored_hook(plan, slot, HOOK_BEFORE_SCALE_DOWN);
    return run && (run->state == HOOK_RUNNING || run->has_started);
}

/* Whether beforeScaleDown has succeeded for the pod. That stays true in the reconcile that drops the hook's
 * entry. Otherwise the pod would count as awaiting its hook, and be created again. */
bool plan_departure_hook_succeeded(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *stored = plan_stored_hook(plan, slot, HOOK_BEFORE_SCALE_DOWN);
    const struct hook_run *next = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_SCALE_DOWN);
    if (!stored || stored->state != HOOK_SUCCEEDED)
        return false;
    return !next || next->state == HOOK_SUCCEEDED;
}

bool plan_keeps_pod(const struct plan *plan, const struct slot *slot)
{
    /* While the primary's selector is invalid, any healthy pod may be the primary. */
    bool may_be_primary = plan->spec->awaits_switchover && !plan->set->primary && slot_is_healthy(slot);
    if (plan_must_switch_over(plan, slot) || may_be_primary)
        return true;
    if (plan_departure_hook_succeeded(plan, slot)) /* it has left the database, even if it is desired again */
        return false;
    if (slot->is_desired || plan_runs_departure_hook(plan))
        return true;
    /* While a setting is invalid, no pod is scaled away, because that setting may be a misspelt
     * beforeScaleDown. */
    return plan->set->bad_setting && slot->pod;
}

const struct slot *plan_next_departure(const struct plan *plan)
{
    if (!plan_runs_departure_hook(plan))
        return NULL;
    const struct slot *next = NULL;
    EACH (run, plan->next.hooks.items, plan->next.hooks.count) {
        const struct slot *slot = plan_find_slot(plan, run->ordinal);
        if (run->kind != HOOK_BEFORE_SCALE_DOWN)
            continue;
        if (slot && plan_removal_began(plan, slot))
            return slot;
        next = slot;
    }
    return next;
}

/* When ordinals.start moves, a StatefulSet starts the new members on the new template, so a bad template
 * keeps the old members. Ours start on the current revision, so the old ones must wait for a canary. */
bool plan_removal_awaits_canary(const struct plan *plan, const struct slot *slot)
{
    const struct neoset_spec *spec = plan->spec;
    if (spec->management != NEOSET_ORDERED_READY || slot->is_desired)
        return false;
    if (!plan->canary_due && !plan_template_is_new(plan))
        return false;
    bool can_have_canary = spec->replicas > 0 && !plan_is_held_back(plan, plan->order[0]);
    if (!can_have_canary)
        return false;
    /* A stored status may lack the previous start. A deleted PVC is gone for good, so assume
     * that the start has moved if the scale-down deletes PVCs. */
    bool may_have_moved = plan->next.previous_start < 0 && spec->delete_claims_scaled;
    return slot->ordinal < spec->start || may_have_moved || plan->next.previous_start > spec->start;
}

bool plan_has_extra_pods(const struct plan *plan)
{
    EACH (slot, plan->slots, plan->slot_count)
        if (!slot->is_desired && (slot_is_ours(slot) || !slot->pod))
            return true;
    return false;
}
