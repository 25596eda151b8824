/* SPDX-License-Identifier: Apache-2.0
 *
 * Deletes the pods that are not among the desired replicas, from the highest ordinal down. */
#include "neoset/plan/act/act.h"

static void delete_pod(struct plan *plan, const struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    struct step_request *request = plan_pod_request(plan, STEP_DELETE, pod, "scale");
    request->fingerprint = xstrdup("scale");
    request->reason = xasprintf("delete %s to scale to %d replicas", pod->name, plan->spec->replicas);
    plan_emit(plan, request);
    plan_report(plan, MESSAGE_CREATING, "scaling down: deleting %s.", pod->name);
}

/* The scale-down was taken back after the victim's hook began. The victim is not available until it has been
 * replaced, and new members above it are not created before that. */
static bool waits_for_removal(const struct plan *plan, const struct slot *slot, const struct slot *victim)
{
    bool is_new = slot > victim && !slot->pod && !plan_had_pod_before(plan, slot);
    return victim->is_desired && (slot == victim || is_new);
}

/* Under OrderedReady, no pod may be terminating, and every pod that stays must be available. */
static bool may_delete_in_order(struct plan *plan, const struct slot *victim)
{
    CLEANUP_FREE char *victim_name = slot_name(plan, victim);
    for (size_t i = 0; i < plan->slot_count; i++) {
        const struct slot *slot = &plan->slots[i];
        if (slot_is_ours(slot) && slot->pod->deleting) {
            plan_report(plan, MESSAGE_CREATING, "scaling down: %s will be deleted once %s is gone.",
                        victim_name, slot->pod->name);
            return false;
        }
        if (waits_for_removal(plan, slot, victim))
            continue;
        /* Two failing pods that are scaled away would wait for each other. But a victim that is wanted again
         * may have only such pods beside it. */
        bool counts = slot->is_desired || victim->is_desired;
        if (counts && slot_is_available(slot) && plan_gate_is_closed(plan, slot)) {
            plan_report(plan, MESSAGE_WAITING, "%s waits for %s: " GATE_ADVICE ".", victim_name,
                        slot->pod->name);
            return false;
        }
        if (counts && !slot_is_available(slot)) {
            CLEANUP_FREE char *name = slot_name(plan, slot);
            plan_report(plan, MESSAGE_CREATING, "scaling down: %s will be deleted once %s is available.",
                        victim_name, name);
            return false;
        }
    }
    if (!plan_removal_awaits_canary(plan, victim))
        return true;
    plan_report(plan, MESSAGE_CREATING,
                "scaling down: %s will be deleted once a pod is available on the new template.", victim_name);
    return false;
}

/* Under Parallel, a StatefulSet deletes no pod while it cannot create one that stays. */
static bool may_delete_in_parallel(struct plan *plan, const struct slot *victim)
{
    for (int i = plan->spec->replicas; i-- > 0;) {
        if (slot_is_ours(plan->order[i]))
            continue;
        CLEANUP_FREE char *victim_name = slot_name(plan, victim), *name = slot_name(plan, plan->order[i]);
        plan_report(plan, MESSAGE_CREATING, "scaling down: %s will be deleted once %s is created.",
                    victim_name, name);
        return false;
    }
    return true;
}

static bool waits_for_update(struct plan *plan, const struct slot *victim)
{
    if (!victim->pod || victim->pod->ready != IS_TRUE || plan_has_room_to_scale_down(plan))
        return false;
    plan_report(plan, MESSAGE_CREATING, "scaling down: %s will be deleted once the updated pods are ready.",
                victim->pod->name);
    return true;
}

/* Hooks of updates and of scale-downs take turns. */
static bool is_update_hook_running(const struct plan *plan)
{
    for (size_t i = 0; i < plan->next.hooks.count; i++)
        if (plan->next.hooks.items[i].kind != HOOK_BEFORE_SCALE_DOWN &&
            plan->next.hooks.items[i].state == HOOK_RUNNING)
            return true;
    return false;
}

static bool is_its_turn(struct plan *plan, const struct slot *slot)
{
    bool is_ordered = plan->spec->management == NEOSET_ORDERED_READY;
    return (is_ordered ? may_delete_in_order(plan, slot) : may_delete_in_parallel(plan, slot)) &&
           !waits_for_update(plan, slot);
}

/* Once the hook has succeeded, the pod is no member of the database any more, and nothing is gained by
 * waiting. */
static void remove_with_hook(struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_SCALE_DOWN);
    if (!plan_keeps_pod(plan, slot)) {
        if (slot_is_ours(slot) && !slot->pod->deleting && plan_retain_claims(plan, slot))
            delete_pod(plan, slot);
    } else if (hook_state_may_follow(run->state, HOOK_RUNNING) && !plan->set->bad_setting &&
               is_its_turn(plan, slot) && !is_update_hook_running(plan)) {
        plan_start_hook(plan, slot, HOOK_BEFORE_SCALE_DOWN);
        plan->disruptions.departing += run->state == HOOK_RUNNING;
    }
}

void plan_scale_down(struct plan *plan)
{
    if (plan_has_hook(plan, HOOK_BEFORE_SCALE_DOWN) && plan->spec->replicas > 0) {
        const struct slot *next = plan_next_departure(plan);
        if (next)
            remove_with_hook(plan, next);
        return;
    }
    for (size_t i = plan->slot_count; !plan->set->bad_setting && i-- > 0;) {
        const struct slot *slot = &plan->slots[i];
        if (slot->is_desired || !slot_is_ours(slot) || slot->pod->deleting)
            continue;
        if (plan_keeps_pod(plan, slot))
            plan_await_switchover(plan, slot, "deleted");
        else if (is_its_turn(plan, slot) && plan_retain_claims(plan, slot))
            delete_pod(plan, slot);
        if (plan->spec->management == NEOSET_ORDERED_READY)
            return;
    }
}
