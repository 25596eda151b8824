/* SPDX-License-Identifier: Apache-2.0
 *
 * What a NeoSet looks like to the others of its group, and which of its pods wait for its turn. */
#include "neoset/plan/facts/facts.h"

void plan_as_peer(const struct plan *plan, struct peer *peer)
{
    const struct rollout_status *stored = &plan->stored;
    peer->set = plan->set;
    peer->revision = plan_find_template_revision(plan);
    const char *revision = peer->revision ? peer->revision->name : NULL;
    bool is_new = !revision || !str_equal(revision, stored->update_revision);
    bool has_work = false;
    peer->is_pending = is_new || plan->set->observed_generation != plan->set->generation;
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        bool is_updated = slot_has_revision(slot, revision);
        bool is_updating = rollout_status_is_updating(stored, slot->ordinal) &&
                           rollout_status_is_cleared(stored, slot->ordinal);
        bool is_pending =
            is_updating ||
            (!is_updated && (slot_is_ours(slot) || !str_equal(revision, stored->current_revision)));
        peer->is_pending |= is_pending;
        has_work |= is_pending && !plan_is_held_back(plan, slot);
        peer->is_unavailable |= !slot_is_available(slot) || plan_gate_is_closed(plan, slot);
        peer->is_restarting |= is_updating && !slot_is_available(slot);
        if (is_updated && (!peer->began_us || slot_updated_at_us(slot) < peer->began_us))
            peer->began_us = slot_updated_at_us(slot);
    }
    peer->goes_back = peer->is_pending && revision && turn_goes_back(plan->set, revision);
    peer->is_held = plan->spec->pause || (plan->spec->partition > 0 && !has_work);
}

/* Repairs do not wait, unless the release may have caused the failure. */
bool plan_awaits_turn(const struct plan *plan, const struct slot *slot)
{
    if (plan->turn == TURN_GO || !slot_is_live(slot))
        return false;
    if (slot_is_healthy(slot))
        return true;
    bool is_repair = slot_is_failing(slot) && slot->pod->ready_changed_us < plan->release_began_us;
    return !is_repair && !plan_hook_succeeded(plan, slot, HOOK_BEFORE_UPDATE);
}
