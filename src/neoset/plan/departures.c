/* SPDX-License-Identifier: Apache-2.0
 *
 * What must happen before a scale-down deletes a pod: beforeScaleDown, and under AfterSwitchover the move of
 * the primary. Until then the pod is kept: it is repaired if lost, and does not own its PVCs. A bad setting
 * keeps it too. */
#include "neoset/plan/internal.h"

/* Keeps the status small. Further pods are entered as the list shrinks. */
enum { DEPARTURES_MAX = 1000 };

static bool runs_hook(const struct plan *plan)
{
    return plan_has_hook(plan, HOOK_BEFORE_SCALE_DOWN) && plan->spec->replicas > 0;
}

bool plan_removal_began(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = plan_stored_hook(plan, slot, HOOK_BEFORE_SCALE_DOWN);
    return run && (run->state == HOOK_RUNNING || run->has_started);
}

/* Also in the reconcile that drops the entry, or the pod would be created again. */
static bool has_succeeded(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *stored = plan_stored_hook(plan, slot, HOOK_BEFORE_SCALE_DOWN);
    const struct hook_run *next = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_SCALE_DOWN);
    return stored && stored->state == HOOK_SUCCEEDED && (!next || next->state == HOOK_SUCCEEDED);
}

bool plan_keeps_pod(const struct plan *plan, const struct slot *slot)
{
    bool may_be_primary = plan->spec->awaits_switchover && !plan->set->primary && slot_is_healthy(slot);
    if (plan_must_switch_over(plan, slot) || may_be_primary)
        return true;
    if (slot->is_desired)
        return !has_succeeded(plan, slot);
    return (runs_hook(plan) || (plan->set->bad_setting && slot->pod)) && !has_succeeded(plan, slot);
}

static void enter(struct plan *plan, int ordinal)
{
    if (!spec_has_ordinal(plan->spec, ordinal) && plan->next.hooks.count < DEPARTURES_MAX &&
        !hook_runs_find(&plan->next.hooks, ordinal, HOOK_BEFORE_SCALE_DOWN))
        plan_owe_hook(plan, ordinal, HOOK_BEFORE_SCALE_DOWN);
}

/* A pod that is missing at that moment is known from the lists in the status. One that takes its PVCs along
 * is beyond repair. */
static void enter_all(struct plan *plan)
{
    for (size_t i = plan->slot_count; i-- > 0;)
        if (slot_is_ours(&plan->slots[i]) &&
            !(plan->slots[i].pod->deleting && plan_pod_owns_claim(plan, &plan->slots[i])))
            enter(plan, plan->slots[i].ordinal);
    const struct ordinals *const lists[] = {&plan->stored.done, &plan->stored.selected};
    for (size_t k = 0; k < ARRAY_SIZE(lists); k++)
        for (size_t i = lists[k]->count; i-- > 0;)
            enter(plan, lists[k]->items[i]);
}

static bool is_over(const struct plan *plan, const struct slot *slot)
{
    if (!runs_hook(plan) || (slot->is_desired && !plan_removal_began(plan, slot)))
        return true;
    return has_succeeded(plan, slot) && !slot_is_ours(slot) && !slot->open_step;
}

void plan_departures(struct plan *plan)
{
    if (runs_hook(plan))
        enter_all(plan);
    for (size_t i = 0; i < plan->stored.hooks.count; i++) {
        const struct hook_run *run = &plan->stored.hooks.items[i];
        if (run->kind == HOOK_BEFORE_SCALE_DOWN && is_over(plan, plan_find_slot(plan, run->ordinal)))
            hook_runs_remove(&plan->next.hooks, run->ordinal, HOOK_BEFORE_SCALE_DOWN);
    }
}

const struct slot *plan_next_departure(const struct plan *plan)
{
    const struct slot *next = NULL;
    for (size_t i = 0; runs_hook(plan) && i < plan->next.hooks.count; i++) {
        const struct hook_run *run = &plan->next.hooks.items[i];
        const struct slot *slot = plan_find_slot(plan, run->ordinal);
        if (run->kind != HOOK_BEFORE_SCALE_DOWN)
            continue;
        if (slot && plan_removal_began(plan, slot))
            return slot;
        next = slot;
    }
    return next;
}
