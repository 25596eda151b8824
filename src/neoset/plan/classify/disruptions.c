/* SPDX-License-Identifier: Apache-2.0
 *
 * Counts the pods that are down, and says whether maxUnavailable allows one more. Starting an update,
 * continuing one and scaling down count differently on purpose; each rule gives its reason. */
#include "neoset/plan/classify/classify.h"

/* A pod that serves and only awaits an invalid hook is not down for its update, nor is one that a rollback
 * found untouched. Counting them would keep a fix from the failing pods. */
static bool is_down_for_update(const struct plan *plan, const struct slot *slot)
{
    if (!slot_update_began(slot) || slot_is_available(slot))
        return false;
    bool awaits_invalid_hook = slot_is_settled(slot) && !plan->set->hooks[HOOK_AFTER_UPDATE].template_text &&
                               plan_owes_after_update(plan, slot);
    bool is_untouched = slot->updated && plan_was_never_cleared(plan, slot);
    return !awaits_invalid_hook && !is_untouched;
}

/* A pod that is stuck terminating, as on a lost node, does not hold up a rollout. */
static bool is_departing(const struct plan *plan, const struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    return slot->presence == PRESENCE_TERMINATING && pod->node &&
           plan->snapshot->wall_us < pod->deletion_us + TERMINATING_GRACE_US;
}

/* A pod that awaits beforeScaleDown is still a member of the database, so it counts as down while its hook
 * runs or it is unavailable. A failed hook alone does not count, because the new template may be its remedy.
 * Nor does a pod whose removal waits for the canary. */
static bool is_being_removed(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_SCALE_DOWN);
    if (!run)
        return false;
    if (run->state == HOOK_SUCCEEDED)
        return slot_is_live(slot);
    if (run->state == HOOK_RUNNING)
        return true;
    return !slot_is_available(slot) && !plan_removal_awaits_canary(plan, slot);
}

/* A pod whose update cannot be verified counts as unavailable already. So its next update needs no further
 * room under maxUnavailable. */
bool plan_skips_verification(const struct plan *plan, const struct slot *slot)
{
    return slot->verification == VERIFICATION_TIMED_OUT &&
           plan->disruptions.unavailable + plan->disruptions.gated <= plan->spec->max_unavailable;
}

bool plan_is_stuck(struct plan *plan, const struct slot *slot)
{
    if (slot_is_live(slot)) {
        bool cannot_run = slot_lost_node(slot) || slot->pod->unschedulable || slot->health.failing;
        /* An unverified pod counts as failing even while it only restarts for its patch. */
        return cannot_run || (slot_is_failing(slot) && slot_is_verified(slot));
    }
    if (slot->pod)
        return slot->pod->deleting && plan_has_passed(plan, slot->pod->deletion_us + TERMINATING_GRACE_US);
    CLEANUP_FREE char *name = slot_name(plan, slot);
    const struct refusal *refusal = plan_refusal(plan, KUBE_POD, name, STEP_CREATE_POD);
    return refusal_is_rejection(refusal);
}

bool slot_is_leaving_service(const struct slot *slot)
{
    return slot->state == MEMBER_STOPPING;
}

void plan_count_disruptions(struct plan *plan)
{
    struct disruptions *down = &plan->disruptions;
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot->is_desired) {
            down->departing += is_departing(plan, slot) || is_being_removed(plan, slot);
            continue;
        }
        plan->available += plan->ready_pods > 0 && (slot_is_available(slot) || slot->undisturbed);
        bool is_up = slot_is_available(slot) || plan_rollback_passes(plan, slot);
        down->unavailable += !is_up;
        down->gated += is_up && plan_gate_is_closed(plan, slot);
        down->began_unavailable += is_down_for_update(plan, slot);
        down->in_progress += slot_update_began(slot) && !ordinals_has(&plan->next.done, slot->ordinal);
    }
}

void disruptions_add(struct disruptions *down, const struct slot *slot)
{
    down->unavailable += slot_is_available(slot);
    down->gated -= down->gated > 0 && slot_is_available(slot) && slot->pod->foreign_gate_down;
    down->began_unavailable += slot_is_available(slot) || !slot_update_began(slot);
    down->in_progress += !slot_update_began(slot);
}

/* Pods behind another controller's closed gate count as down only against a pod that is Ready. Otherwise they
 * would hold each other for ever. */
int disruptions_besides(const struct disruptions *down, const struct slot *slot)
{
    bool is_ready = slot->pod && slot->pod->ready == IS_TRUE;
    return down->unavailable - !slot_is_available(slot) + down->departing + (is_ready ? down->gated : 0);
}

/* Every pod that is down counts, whatever the reason. */
bool plan_has_room_to_start(const struct plan *plan, const struct disruptions *down, const struct slot *slot)
{
    return MAX(disruptions_besides(down, slot), down->began_unavailable) < plan->spec->max_unavailable;
}

/* A pod that is out of service had room under maxUnavailable when it left. That limit may have fallen since,
 * so its patch waits only for the updates that are further along. */
int plan_count_further_along(const struct plan *plan)
{
    int down = 0;
    for (int i = 0; i < plan->spec->replicas; i++)
        down += is_down_for_update(plan, plan->order[i]) && !slot_is_leaving_service(plan->order[i]);
    return down;
}

/* An update, or its beforeUpdate, is why this pod does not serve. */
static bool was_stopped_by_update(const struct plan *plan, const struct slot *slot)
{
    if (slot_update_began(slot) || slot->diagnosis == DIAGNOSIS_IN_HOOK ||
        plan_is_down_after_hook(plan, slot))
        return true;
    /* A pod that is still restarting for the previous template counts too, although a new template has made
     * it outdated. */
    bool is_restarting = slot_is_live(slot) && !slot_is_verified(slot);
    return is_restarting && !plan_is_held_back(plan, slot) &&
           ordinals_has(&plan->next.selected, slot->ordinal);
}

/* A scale-down waits for an update that is progressing. It does not wait for one that is stuck, because
 * scaling down may be the remedy: it frees a node or a quota. */
bool plan_has_room_to_scale_down(struct plan *plan)
{
    bool is_idle = !plan->active && plan->stored.hooks.count == 0;
    if (is_idle || plan->failure != FAILURE_NONE || plan->spec->pause)
        return true;
    int down = 0;
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        if (slot_is_serving(slot) || ordinals_has(&plan->next.done, slot->ordinal))
            continue;
        if (was_stopped_by_update(plan, slot) && !plan_is_stuck(plan, slot))
            down++;
    }
    return down < plan->spec->max_unavailable;
}

bool plan_needs_fix(const struct plan *plan, const struct slot *slot)
{
    return slot_is_failing(slot) || plan_skips_verification(plan, slot) || plan_replaces_hung_pod(plan, slot);
}
