/* SPDX-License-Identifier: Apache-2.0
 *
 * What this controller last read of updateStrategy.podDisruptionBudget. */
#include "neoset/plan/facts/facts.h"

const struct budget *plan_budget(const struct plan *plan)
{
    return observed_budget(plan->snapshot->observed, plan->set->budget);
}

bool plan_budget_is_being_written(const struct plan *plan)
{
    return plan_has_open_step(plan, KUBE_BUDGET, plan->set->budget);
}

bool budget_is_unknown(const struct budget *budget)
{
    if (!budget)
        return true;
    bool is_forbidden_or_missing = budget->http == 403 || budget->http == 404;
    return budget->error && !is_forbidden_or_missing;
}

/* An entry in disruptedPods does not say who wrote it. It can be ours only if we are taking the pod down, or
 * if drains must wait for its afterUpdate. Any other entry is an eviction's. */
static bool has_reason_for_entry(const struct plan *plan, const struct slot *slot)
{
    if (rollout_status_is_updating(&plan->stored, slot->ordinal) || plan_removal_began(plan, slot))
        return true;
    return plan_replacement_hook(plan, slot) || plan_holds_evictions(plan, slot);
}

bool plan_may_be_reserved(const struct plan *plan, const struct slot *slot)
{
    if (!plan->set->budget || !slot->is_desired || !slot_is_live(slot))
        return false;
    if (!has_reason_for_entry(plan, slot))
        return false;
    const struct budget *budget = plan_budget(plan);
    return budget_is_unknown(budget) || budget_lists(budget, slot->pod->name, NULL) ||
           plan_budget_is_being_written(plan);
}
