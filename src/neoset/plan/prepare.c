/* SPDX-License-Identifier: Apache-2.0
 *
 * What surrounds a pod's downtime in an update. Before it: the reservation, beforeUpdate and the switchover.
 * After it: afterUpdate and the release of the reservation.
 *
 * rollout.c chooses a pod that is in PHASE_PREPARING anew in each reconcile. So
 * every check is made again after a long hook, in the reconcile that takes the pod down. */
#include "neoset/plan/internal.h"

#include "base/injected_bug.h"

/* What beforeUpdate has found or done is trusted this long. */
#define RESULT_VALID_US (300 * US_PER_S)

/* --- before --------------------------------------------------------------------------------------------- */

/* afterUpdate is stored as due before anything happens that it may have to undo. */
static bool owe_after_update(struct plan *plan, const struct slot *slot)
{
    if (!plan_has_hook(plan, HOOK_AFTER_UPDATE))
        return true;
    plan_owe_hook(plan, slot->ordinal, HOOK_AFTER_UPDATE);
    const struct hook_run *stored = plan_stored_hook(plan, slot, HOOK_AFTER_UPDATE);
    return stored && stored->state == HOOK_DUE;
}

bool plan_prepare(struct plan *plan, struct slot *slot)
{
    if (!plan_is_downtime_next(plan, slot))
        return true;
    if (!slot_is_healthy(slot)) /* nothing else may keep a fix from it */
        return !slot->is_draining && owe_after_update(plan, slot);
    const struct hook_run *after = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_AFTER_UPDATE);
    if ((after && after->state != HOOK_DUE) || plan_hook_backs_off(plan, slot, HOOK_BEFORE_UPDATE) ||
        !plan_reserve(plan, slot))
        return false;
    bool is_prepared = owe_after_update(plan, slot);
    if (plan_has_hook(plan, HOOK_BEFORE_UPDATE)) {
        plan_start_hook(plan, slot, HOOK_BEFORE_UPDATE);
        is_prepared &= plan_hook_succeeded(plan, slot, HOOK_BEFORE_UPDATE) || PLANT("hook-not-awaited");
    }
    return is_prepared && !plan_must_switch_over(plan, slot);
}

/* The pod's update will not happen soon. */
static bool is_called_off(const struct plan *plan, const struct slot *slot)
{
    return !slot_update_began(slot) &&
           (plan_is_held_back(plan, slot) || plan_primary_is_early(plan, slot) || plan_holds_pod(plan, slot));
}

bool plan_is_being_prepared(const struct plan *plan, const struct slot *slot)
{
    return slot->is_under_way && !slot->updated && !slot_update_began(slot) && !is_called_off(plan, slot);
}

bool plan_is_drained(const struct plan *plan, const struct slot *slot)
{
    return slot_is_live(slot) && !slot_is_healthy(slot) &&
           plan_hook_succeeded(plan, slot, HOOK_BEFORE_UPDATE);
}

/* Such a pod stays selected until then, so it takes up the partition. Its afterUpdate may also move the
 * primary, which would call off the next update in turn. */
bool plan_is_calling_off(const struct plan *plan)
{
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        /* While the PodDisruptionBudget cannot be read, the next pod reports that. */
        bool awaits_release =
            slot->is_reserved &&
            budget_lists(observed_budget(plan->snapshot->observed, plan->set->budget), slot->pod->name, NULL);
        if ((slot->has_update_hook || awaits_release) && slot->settled && !slot->updated &&
            ordinals_has(&plan->next.selected, slot->ordinal) && is_called_off(plan, slot))
            return true;
    }
    return false;
}

bool plan_hooks_hold_rollout(const struct plan *plan)
{
    for (size_t i = 0; i < plan->next.hooks.count; i++) {
        const struct hook_run *run = &plan->next.hooks.items[i];
        const struct slot *slot = plan_find_slot(plan, run->ordinal);
        if (run->kind == HOOK_BEFORE_SCALE_DOWN || !slot)
            continue;
        if (hook_run_failures(run) >= HOOK_FAILURES_REPORTED ||
            (run->kind == HOOK_BEFORE_UPDATE && run->state == HOOK_RUNNING && !slot->updating_now))
            return true;
    }
    return false;
}

/* --- after ---------------------------------------------------------------------------------------------- */

bool plan_owes_after_update(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = plan_stored_hook(plan, slot, HOOK_AFTER_UPDATE);
    return run && run->state != HOOK_SUCCEEDED &&
           (run->state != HOOK_DUE || slot_has_revision(slot, plan->next.update_revision));
}

void plan_withhold_availability(struct plan *plan)
{
    for (size_t i = 0; (plan->stored.hooks.count > 0 || plan->set->budget) && i < plan->slot_count; i++) {
        struct slot *slot = &plan->slots[i];
        bool awaits_release = slot->is_reserved && slot_has_revision(slot, plan->next.update_revision);
        slot->available = slot->settled && !awaits_release && !plan_owes_after_update(plan, slot) &&
                          !(slot->is_desired && plan_removal_began(plan, slot));
    }
}

/* --- hooks that are owed -------------------------------------------------------------------------------- */

static bool awaits_update(const struct slot *slot)
{
    return slot_is_live(slot) && (!slot->updated || slot->recreate_because);
}

/* True if its result has expired. */
static bool follow_before(struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_UPDATE);
    if (!run)
        return false;
    bool has_expired = run->state == HOOK_SUCCEEDED && slot->phase != PHASE_LEAVING_SERVICE &&
                       plan_hook_state_lasted(plan, run, RESULT_VALID_US);
    if (has_expired || !awaits_update(slot) || !str_equal(run->revision, plan->next.update_revision) ||
        (run->state != HOOK_RUNNING && is_called_off(plan, slot)))
        hook_runs_remove(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_UPDATE);
    return has_expired;
}

static void follow_after(struct plan *plan, const struct slot *slot, bool before_has_expired)
{
    const struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_AFTER_UPDATE);
    if (plan_hook_succeeded(plan, slot, HOOK_AFTER_UPDATE)) {
        hook_runs_remove(&plan->next.hooks, slot->ordinal, HOOK_AFTER_UPDATE);
    } else if (!run) {
        /* A selected pod that is evicted comes back updated. */
        if (slot->phase == PHASE_RECREATING && !ordinals_has(&plan->next.done, slot->ordinal) &&
            plan->spec->strategy != NEOSET_ON_DELETE)
            plan_owe_hook(plan, slot->ordinal, HOOK_AFTER_UPDATE);
    } else if (!str_equal(run->revision, plan->next.update_revision)) {
        /* A primary goes last, and its hook may never pass on the abandoned revision. */
        if (slot_has_revision(slot, run->revision) && plan_primary_is_early(plan, slot))
            hook_runs_remove(&plan->next.hooks, slot->ordinal, HOOK_AFTER_UPDATE);
        else
            plan_owe_hook(plan, slot->ordinal, HOOK_AFTER_UPDATE);
    } else if (slot->settled && !hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_UPDATE) &&
               (run->state != HOOK_DUE || !awaits_update(slot) || before_has_expired ||
                is_called_off(plan, slot))) {
        plan_start_hook(plan, slot, HOOK_AFTER_UPDATE);
    }
}

void plan_update_hooks(struct plan *plan)
{
    bool has_after = plan_has_hook(plan, HOOK_AFTER_UPDATE);
    for (size_t i = 0; i < plan->stored.hooks.count; i++) {
        const struct hook_run *run = &plan->stored.hooks.items[i];
        if (run->kind != HOOK_BEFORE_SCALE_DOWN && !spec_has_ordinal(plan->spec, run->ordinal))
            hook_runs_remove(&plan->next.hooks, run->ordinal, run->kind);
    }
    for (int i = 0; (has_after || plan->next.hooks.count > 0) && i < plan->spec->replicas; i++) {
        bool has_expired = follow_before(plan, plan->order[i]);
        if (has_after)
            follow_after(plan, plan->order[i], has_expired);
    }
}
