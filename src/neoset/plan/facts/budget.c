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
    struct neoset_open_step open;
    return plan->snapshot->open_step(plan->snapshot->context, KUBE_BUDGET, plan->set->budget, &open);
}

bool budget_is_unknown(const struct budget *budget)
{
    return !budget || (budget->error && budget->http != 403 && budget->http != 404);
}

bool plan_may_be_reserved(const struct plan *plan, const struct slot *slot)
{
    if (!plan->set->budget || !slot->is_desired || !slot_is_live(slot))
        return false;
    bool is_updating = rollout_status_is_updating(&plan->stored, slot->ordinal);
    return (is_updating || plan_removal_began(plan, slot) || plan_replacement_hook(plan, slot) ||
            plan_holds_evictions(plan, slot)) &&
           (budget_is_unknown(plan_budget(plan)) || budget_lists(plan_budget(plan), slot->pod->name, NULL) ||
            plan_budget_is_being_written(plan));
}
