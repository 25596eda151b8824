/* SPDX-License-Identifier: Apache-2.0
 *
 * Classifies each pod once plan->next is known: where its update stands. member.h has the drawing. */
#include "neoset/plan/classify/classify.h"

static enum member_state state_of(const struct plan *plan, const struct slot *slot)
{
    bool is_in_rollout = plan->active && ordinals_has(&plan->next.selected, slot->ordinal);
    if (is_in_rollout && (!slot->pod || slot->pod->deleting || (slot->updated && !slot_is_live(slot))))
        return MEMBER_RECREATING;
    if (!slot_is_live(slot) || (slot->updated && !is_in_rollout))
        return MEMBER_IDLE;
    if (slot->updated)
        return ordinals_has(&plan->next.done, slot->ordinal) ? MEMBER_DONE : MEMBER_VERIFYING;
    if (is_in_rollout && ((slot->pod->has_gate && slot->pod->gate == IS_FALSE) ||
                          slot_is_being_taken_down(slot) || slot_restarts_for_resize(slot)))
        return MEMBER_STOPPING;
    if (!ordinals_has(&plan->stored.selected, slot->ordinal))
        return MEMBER_WAITING;
    return MEMBER_CLEARED;
}

/* Waiting will not schedule the pod, and a new template may. The pod runs nothing, so nothing is lost. */
static bool needs_new_template(struct plan *plan, const struct slot *slot)
{
    if (!slot_is_live(slot) || !slot->pod->unschedulable || slot->updated || !plan->update_revision)
        return false;
    return plan_next_for(plan, slot)->change.method == CHANGE_RECREATE;
}

void plan_member_states(struct plan *plan)
{
    for (size_t i = 0; i < plan->slot_count; i++) {
        struct slot *slot = &plan->slots[i];
        slot->updated = slot_has_revision(slot, plan->next.update_revision);
        slot->state = state_of(plan, slot);
        if (slot->is_desired && !slot_is_failing(slot) && needs_new_template(plan, slot))
            slot->diagnosis = DIAGNOSIS_FAILING;
    }
    plan_count_disruptions(plan);
}
