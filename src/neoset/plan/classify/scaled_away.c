/* SPDX-License-Identifier: Apache-2.0
 *
 * Follows the ordinals that are scaled away in mid-rollout. The update revision may have upgraded the data on
 * their PVCs, so they must not return on the current revision like new members. */
#include "neoset/plan/classify/classify.h"

/* A pod that awaits beforeScaleDown is replaced if it is lost, so its ordinal counts as having a pod. */
static bool has_pod(const struct plan *plan, int ordinal)
{
    const struct slot *slot = plan_find_slot(plan, ordinal);
    return (slot && slot_is_ours(slot)) || hook_runs_find(&plan->next.hooks, ordinal, HOOK_BEFORE_SCALE_DOWN);
}

static bool has_data(const struct plan *plan, int ordinal)
{
    EACH (claim_template, plan->set->claim_templates, plan->set->claim_template_count) {
        const struct cached_claim *claim = plan_find_claim(plan, claim_template, ordinal);
        if (claim && !claim->deleting && !claim->is_owned_by_its_pod)
            return true;
    }
    return false;
}

/* A selected ordinal stays in the lists until its pod is gone, because replicas may rise again. */
static bool is_gone(const struct plan *plan, int ordinal)
{
    return !spec_has_ordinal(plan->spec, ordinal) &&
           !(ordinals_has(&plan->next.selected, ordinal) && has_pod(plan, ordinal));
}

void plan_follow_scaled_away(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    for (size_t i = next->done.count; i-- > 0;)
        if (is_gone(plan, next->done.items[i]))
            ordinals_remove(&next->done, next->done.items[i]);
    for (size_t i = next->selected.count; i-- > 0;) {
        int ordinal = next->selected.items[i];
        if (!is_gone(plan, ordinal))
            continue;
        ordinals_remove(&next->selected, ordinal);
        if (!str_equal(next->current_revision, next->update_revision) &&
            !str_equal(own_revision_of(&next->own, ordinal), next->current_revision))
            ordinals_add(&next->scaled_away, ordinal);
    }
    for (size_t i = next->scaled_away.count; i-- > 0;)
        if (!has_data(plan, next->scaled_away.items[i]))
            ordinals_remove(&next->scaled_away, next->scaled_away.items[i]);
}

/* An ordinal that was scaled away and back is selected only once its pod exists. Until then it is created in
 * the order of a scale-up. */
void plan_select_returned(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    for (size_t i = next->scaled_away.count; i-- > 0;) {
        const struct slot *slot = plan_find_slot(plan, next->scaled_away.items[i]);
        if (!slot || !slot_is_ours(slot))
            continue;
        if (!slot_has_revision(slot, next->current_revision)) {
            ordinals_add(&next->selected, slot->ordinal);
            /* The member may have been scaled away before its afterUpdate ran, so that hook is owed again. */
            if (plan_has_hook(plan, HOOK_AFTER_UPDATE))
                plan_owe_hook(plan, slot->ordinal, HOOK_AFTER_UPDATE);
        }
        ordinals_remove(&next->scaled_away, slot->ordinal);
    }
}
