/* SPDX-License-Identifier: Apache-2.0
 *
 * Classifies each pod once plan->next is known: where its update stands. slot.h has the drawing. */
#include "neoset/plan/classify/classify.h"

#define TO(phase) (1U << PHASE_##phase)
#define TO_DOWNTIME (TO(LEAVING_SERVICE) | TO(VERIFYING) | TO(RECREATING))
static const unsigned successors[PHASE_COUNT] = {
    [PHASE_OUTDATED] = TO(SELECTED),
    [PHASE_SELECTED] = TO(RESIZING) | TO(PREPARING) | TO_DOWNTIME,
    [PHASE_RESIZING] = TO(PREPARING) | TO_DOWNTIME,
    [PHASE_PREPARING] = TO_DOWNTIME,
    [PHASE_LEAVING_SERVICE] = TO(VERIFYING) | TO(RECREATING),
    [PHASE_RECREATING] = TO(SETTLING),
    [PHASE_VERIFYING] = TO(SETTLING) | TO(RECREATING),
    [PHASE_SETTLING] = TO(FINISHING) | TO(DONE) | TO(RECREATING),
    [PHASE_FINISHING] = TO(DONE) | TO(RECREATING),
};

/* A write that is in doubt is sent again, so a phase may follow itself. */
bool phase_may_follow(enum update_phase from, enum update_phase to)
{
    return from == to || (successors[from] & 1U << to) != 0;
}

static enum update_phase phase_of(const struct plan *plan, const struct slot *slot)
{
    bool is_in_rollout = plan->active && ordinals_has(&plan->next.selected, slot->ordinal);
    if (is_in_rollout && (!slot->pod || slot->pod->deleting || (slot->updated && !slot_is_live(slot))))
        return PHASE_RECREATING;
    if (!slot_is_live(slot) || (slot->updated && !is_in_rollout))
        return PHASE_NONE;
    if (slot->updated && ordinals_has(&plan->next.done, slot->ordinal))
        return PHASE_DONE;
    if (slot->updated && !slot_is_verified(slot))
        return PHASE_VERIFYING;
    if (slot->updated)
        return slot->settled && !slot->available ? PHASE_FINISHING : PHASE_SETTLING;
    if (is_in_rollout && ((slot->pod->has_gate && slot->pod->gate == IS_FALSE) ||
                          slot_is_being_taken_down(slot) || slot_restarts_for_resize(slot)))
        return PHASE_LEAVING_SERVICE;
    if (!ordinals_has(&plan->stored.selected, slot->ordinal))
        return PHASE_OUTDATED;
    if (slot->has_update_hook || slot->is_reserved)
        return PHASE_PREPARING;
    return slot_is_resizing(slot) ? PHASE_RESIZING : PHASE_SELECTED;
}

/* Waiting will not schedule the pod, and a new template may. The pod runs nothing, so nothing is lost. */
static bool needs_new_template(struct plan *plan, const struct slot *slot)
{
    if (!slot_is_live(slot) || !slot->pod->unschedulable || slot->updated || !plan->update_revision)
        return false;
    return plan_next_for(plan, slot)->change.method == CHANGE_RECREATE;
}

void plan_phases(struct plan *plan)
{
    for (size_t i = 0; i < plan->slot_count; i++) {
        struct slot *slot = &plan->slots[i];
        slot->updated = slot_has_revision(slot, plan->next.update_revision);
        slot->phase = phase_of(plan, slot);
        if (slot->is_desired)
            slot->failing = slot->failing || needs_new_template(plan, slot);
    }
    plan_count_disruptions(plan);
}
