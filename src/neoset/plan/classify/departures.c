/* SPDX-License-Identifier: Apache-2.0
 *
 * Adds a beforeScaleDown entry to status.hooks for each pod that is scaled away, and removes the entry once
 * the hook has succeeded and the pod is gone, or the hook is no longer needed. */
#include "neoset/plan/classify/classify.h"

/* Limits the entries in status.hooks, so that a large scale-down keeps the status small. The other pods get
 * their entries as earlier ones are removed. */
enum { DEPARTURES_MAX = 1000 };

static void enter(struct plan *plan, int ordinal)
{
    if (!spec_has_ordinal(plan->spec, ordinal) && plan->next.hooks.count < DEPARTURES_MAX &&
        !hook_runs_find(&plan->next.hooks, ordinal, HOOK_BEFORE_SCALE_DOWN))
        plan_owe_hook(plan, ordinal, HOOK_BEFORE_SCALE_DOWN);
}

/* Makes beforeScaleDown due for every member that is scaled away. That includes a member whose pod is
 * missing, if the status lists it as done or selected: its pod is recreated for the hook. A terminating pod
 * that owns its PVCs gets no hook, because they are deleted with it, and the member cannot return. */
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
    if (!plan_runs_departure_hook(plan) || (slot->is_desired && !plan_removal_began(plan, slot)))
        return true;
    /* After the hook has succeeded, its entry stays until the pod is gone, or enter_all() would make the hook
     * due again. It also stays during an open write to the pod, which may be a create that brings the pod
     * back. */
    return plan_departure_hook_succeeded(plan, slot) && !slot_is_ours(slot) && !slot->open_step;
}

/* status.previousStart keeps a higher ordinals.start until its pods are gone. plan_removal_awaits_canary()
 * needs it to tell a lowered start from an ordinary scale-down. */
static void follow_start(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    /* An older controller stored no previousStart. Outside a rollout its status lists every member as done,
     * which shows the start. */
    if (next->previous_start < 0 && next->done.count > 0 && next->selected.count == 0)
        next->previous_start = next->done.items[0];
    if ((next->previous_start >= 0 && next->previous_start < plan->spec->start) || !plan_has_extra_pods(plan))
        next->previous_start = plan->spec->start;
}

void plan_departures(struct plan *plan)
{
    follow_start(plan);
    if (plan_runs_departure_hook(plan))
        enter_all(plan);
    EACH (run, plan->stored.hooks.items, plan->stored.hooks.count)
        if (run->kind == HOOK_BEFORE_SCALE_DOWN && is_over(plan, plan_find_slot(plan, run->ordinal)))
            hook_runs_remove(&plan->next.hooks, run->ordinal, HOOK_BEFORE_SCALE_DOWN);
}
