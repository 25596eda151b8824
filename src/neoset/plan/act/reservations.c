/* SPDX-License-Identifier: Apache-2.0
 *
 * Reserves each update's disruption in updateStrategy.podDisruptionBudget (model/observed/budget.h), renews
 * the reservation and releases it. The PodDisruptionBudget is the only record: an entry for a selected pod
 * that is not done, or for a replacement whose hook is owed, is ours. It is not watched, but read before and
 * after each write. */
#include "neoset/plan/act/act.h"

#define FRESH_US (2 * US_PER_S)
#define POLL_FIRST_US (100 * US_PER_MS)
/* An entry for a pod that we have not touched may belong to an eviction that is under way. So it is released
 * only once it is this old. */
#define EVICTION_US (5 * US_PER_S)

/* --- writing -------------------------------------------------------------------------------------------- */

/* Reads the PodDisruptionBudget again if it is older than that. True if it is not. */
static bool is_read_within(struct plan *plan, int64_t age_us)
{
    const struct budget *budget = plan_budget(plan);
    bool is_fresh = budget && plan->snapshot->boot_us < budget->read_boot_us + age_us;
    plan->out->read_budget |= !is_fresh;
    return is_fresh;
}

void plan_poll_budget(struct plan *plan, int64_t interval_us)
{
    if (is_read_within(plan, interval_us))
        plan_requeue_at(plan, plan_budget(plan)->read_boot_us + interval_us);
}

/* True while a rejected write backs off. */
static bool is_rejected(struct plan *plan, const struct slot *slot, enum step_kind kind)
{
    const struct refusal *refusal = plan_refusal(plan, KUBE_BUDGET, plan->set->budget, kind);
    if (!refusal_is_rejection(refusal))
        return false;
    plan_report_as(plan, MESSAGE_REFUSED, NEOSET_DISRUPTION_BUDGET,
                   "the API server rejected step %s for %s on the PodDisruptionBudget %s: %s.%s",
                   step_kind_info(kind)->text, slot->pod->name, plan->set->budget,
                   *refusal->message ? refusal->message : "no reason given",
                   refusal->http == 403
                       ? " Upgrade neoset's Helm release, or without Helm apply /usr/share/neoset/rbac.yaml."
                       : "");
    plan_requeue_at(plan, refusal->again_boot_us);
    return plan->snapshot->boot_us < refusal->again_boot_us;
}

void plan_write_entry(struct plan *plan, const struct slot *slot, enum step_kind kind)
{
    if (is_rejected(plan, slot, kind) || !is_read_within(plan, FRESH_US))
        return;
    const struct budget *budget = plan_budget(plan);
    const cJSON *metadata = json_get(budget->object, "metadata");
    const char *pod = slot->pod->name, *version = json_str(metadata, "resourceVersion");
    struct step_request *request =
        plan_request(plan, kind, KUBE_BUDGET, budget->name, json_str(metadata, "uid"), version,
                     plan_replacement_hook(plan, slot) ? "repair"
                     : plan_removal_began(plan, slot)  ? "scale"
                                                       : "rollout");
    request->subresource = xstrdup("status");
    bool is_hold = !slot->wants_reservation && plan_holds_evictions(plan, slot);
    request->body = kind == STEP_UNRESERVE ? budget_unreserve_body(pod)
                    : is_hold              ? budget_entry_body(pod, plan->snapshot->wall_us)
                                           : budget_reserve_body(budget, pod, plan->snapshot->wall_us);
    request->fingerprint = xasprintf("%s/%s/%s", step_kind_info(kind)->text, pod, version ?: "");
    const char *verb = kind == STEP_UNRESERVE            ? "release its"
                       : budget_lists(budget, pod, NULL) ? "renew its"
                       : is_hold                         ? "until it has caught up, count it as a"
                                                         : "reserve a";
    bool gives_up =
        kind == STEP_UNRESERVE && plan_owes_after_update(plan, slot) && !plan_awaits_catch_up(plan, slot);
    request->reason = xasprintf("%s: %s disruption in the PodDisruptionBudget %s%s", pod, verb, budget->name,
                                gives_up ? ", although its afterUpdate hook has not succeeded" : "");
    request->restores_service = kind == STEP_UNRESERVE;
    int step = plan_emit(plan, request);
    if (step >= 0 && gives_up)
        plan_event(plan, step, true, "EvictionsNotHeld", slot,
                   "Drains no longer wait for %s, although its afterUpdate hook has not succeeded. Check the "
                   "database before another pod is evicted: neosetctl why %s -n %s",
                   pod, plan->set->name, plan->set->namespace);
}

/* --- reservations that exist ---------------------------------------------------------------------------- */

/* A pod keeps its reservation while it is down, because the disruption controller may not have counted it
 * yet. */
static bool is_needed(struct plan *plan, const struct slot *slot)
{
    if (slot->wants_reservation || slot->state == MEMBER_STOPPING || plan_holds_evictions(plan, slot))
        return true;
    if (plan_replacement_hook(plan, slot))
        return false;
    if (plan_removal_began(plan, slot))
        return plan_stored_hook(plan, slot, HOOK_BEFORE_SCALE_DOWN)->state == HOOK_RUNNING;
    const struct hook_run *before = plan_stored_hook(plan, slot, HOOK_BEFORE_UPDATE);
    bool is_being_prepared =
        hook_run_is_for_update(before) && (before->state == HOOK_RUNNING || before->state == HOOK_SUCCEEDED);
    if (is_being_prepared && !slot->updated)
        return !plan->spec->pause && !plan_before_update_is_stuck(plan, slot);
    if (plan_is_between_updates(plan, slot) && plan->failure == FAILURE_NONE &&
        !plan_before_update_is_stuck(plan, slot))
        return true;
    if (!slot->updated) /* it may have been patched for an earlier revision */
        return !slot_is_verified(slot) && !slot_is_failing(slot) &&
               slot->verification != VERIFICATION_TIMED_OUT;
    if (!slot_is_settled(slot))
        return plan->failure == FAILURE_NONE;
    return plan_awaits_catch_up(plan, slot);
}

/* Whether the entry is certainly ours, and not an eviction's, so that it can be released at once. That
 * includes a postponed pod, which is selected only because beforeUpdate has just run under our
 * reservation. */
static bool is_ours(const struct plan *plan, const struct slot *slot)
{
    if (plan_replacement_hook(plan, slot))
        return plan_hook_succeeded(plan, slot, HOOK_AFTER_UPDATE);
    if (slot->updated && !plan_removal_began(plan, slot))
        return true;
    return slot->is_postponed && plan_primary_is_early(plan, slot) && !plan_owes_after_update(plan, slot);
}

static void keep_or_release(struct plan *plan, const struct slot *slot)
{
    int64_t at_us = 0;
    /* An entry expires if it is not renewed. That would let a drain through, so an entry that holds one is
     * read more often. */
    bool is_urgent = budget_is_unknown(plan_budget(plan)) || plan_holds_evictions(plan, slot);
    plan_poll_budget(plan, is_urgent ? RESERVATION_POLL_US : RESERVATION_TRUSTED_US);
    if (!budget_lists(plan_budget(plan), slot->pod->name, &at_us))
        return;
    bool is_ahead = at_us > plan->snapshot->wall_us + RESERVATION_RENEW_US;
    if (is_needed(plan, slot)) {
        if (is_ahead || plan_has_passed(plan, at_us + RESERVATION_RENEW_US))
            plan_write_entry(plan, slot, STEP_RESERVE);
    } else if (is_ours(plan, slot) || is_ahead || plan_has_passed(plan, at_us + EVICTION_US)) {
        plan_write_entry(plan, slot, STEP_UNRESERVE);
    }
}

/* --- new reservations ----------------------------------------------------------------------------------- */

/* The pod is selected and still serves, and neither the partition, a bad setting nor the order holds it. */
static bool is_due_for_downtime(const struct plan *plan, const struct slot *slot)
{
    if (!slot_awaits_downtime(slot) || !slot_is_available(slot))
        return false;
    return !plan_is_held_back(plan, slot) && !plan_holds_pod(plan, slot) && !plan_awaits_turn(plan, slot);
}

/* The pod that needs a reservation, or NULL. A pod that already waits for one keeps waiting in a reconcile in
 * which rollout.c chooses no pod, so that its timeout does not start again. */
static const struct slot *find_waiting(const struct plan *plan)
{
    bool is_waiting = plan_find_wait(plan, WAIT_BUDGET, KUBE_NEOSET, plan->set->name, 0, NULL) ||
                      plan_shows_stall(plan, NEOSET_DISRUPTION_BUDGET);
    const struct slot *selected = NULL;
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        if (!slot_is_live(slot) || budget_lists(plan_budget(plan), slot->pod->name, NULL))
            continue;
        if (slot->wants_reservation)
            return slot;
        if (is_waiting && !plan->spec->pause && !selected && is_due_for_downtime(plan, slot))
            selected = slot;
    }
    return selected;
}

static void wait_for_budget(struct plan *plan, const struct slot *slot, const char *obstacle, bool is_lasting)
{
    int64_t limit_us = plan->spec->readiness_timeout_seconds * US_PER_S;
    struct neoset_wait_view view;
    (void)plan_find_wait(plan, WAIT_BUDGET, KUBE_NEOSET, plan->set->name, limit_us, &view);
    CLEANUP_FREE char *reason =
        xasprintf("until the PodDisruptionBudget %s allows a disruption", plan->set->budget);
    bool is_late = plan_await(plan, WAIT_BUDGET, limit_us, reason) || is_lasting ||
                   plan_shows_stall(plan, NEOSET_DISRUPTION_BUDGET);
    plan_report_as(plan, is_late ? MESSAGE_BLOCKED : MESSAGE_WAITING, NEOSET_DISRUPTION_BUDGET,
                   "%s is not updated: %s", slot->pod->name, obstacle);
    if (is_late)
        plan_event(plan, -1, true, NEOSET_DISRUPTION_BUDGET, NULL, "%s is not updated: %s", slot->pod->name,
                   obstacle);
    /* The allowance that the previous pod has released is usually back within moments. */
    plan_poll_budget(plan, MIN(MAX(view.spent_us / 2, POLL_FIRST_US), RESERVATION_POLL_US));
}

/* Keeps an open wait while the PodDisruptionBudget is being read, so that its timeout does not start
 * again. */
static void keep_waiting(struct plan *plan)
{
    if (plan_find_wait(plan, WAIT_BUDGET, KUBE_NEOSET, plan->set->name, 0, NULL))
        (void)plan_await(plan, WAIT_BUDGET, plan->spec->readiness_timeout_seconds * US_PER_S, NULL);
}

/* Kubernetes needs a moment to count a pod that has gone down. So a read of the PodDisruptionBudget is
 * trusted only if it is closer to now than to the last such loss. */
static bool is_read_after_last_loss(struct plan *plan)
{
    int64_t age_us = FRESH_US;
    EACH (slot, plan->slots, plan->slot_count)
        if (slot->seen && slot->seen->not_ready_boot_us != NEOSET_NEVER)
            age_us = MIN(age_us, (plan->snapshot->boot_us - slot->seen->not_ready_boot_us) / 2 + 1);
    return is_read_within(plan, age_us);
}

/* A reservation is checked again before the pod goes down. Its hook may have taken minutes, in which the
 * entry may have expired or another pod failed. */
bool plan_reserve(struct plan *plan, struct slot *slot)
{
    if (!plan->set->budget || slot->pod->ready != IS_TRUE)
        return true;
    slot->wants_reservation = true;
    int64_t at_us = 0;
    if (!budget_lists(plan_budget(plan), slot->pod->name, &at_us) || plan_budget_is_being_written(plan) ||
        llabs(plan->snapshot->wall_us - at_us) >= RESERVATION_TRUSTED_US)
        return false;
    bool is_fresh = is_read_after_last_loss(plan), is_lasting = false;
    if (!budget_is_exceeded(plan_budget(plan)))
        return is_fresh;
    CLEANUP_FREE char *obstacle = budget_obstacle(plan_budget(plan), slot->pod, &is_lasting);
    wait_for_budget(plan, slot, obstacle ?: "too few pods are healthy.", is_lasting);
    return false;
}

static void reserve(struct plan *plan, const struct slot *slot)
{
    if (!plan_budget(plan)) {
        plan->out->read_budget = true;
        (void)is_rejected(plan, slot, STEP_RESERVE);
        keep_waiting(plan);
        return;
    }
    bool is_lasting = false;
    CLEANUP_FREE char *obstacle = budget_obstacle(plan_budget(plan), slot->pod, &is_lasting);
    if (obstacle) {
        wait_for_budget(plan, slot, obstacle, is_lasting);
        return;
    }
    plan_end_wait(plan, WAIT_BUDGET, KUBE_NEOSET, plan->set->name);
    if (slot->wants_reservation)
        plan_write_entry(plan, slot, STEP_RESERVE);
}

void plan_reservations(struct plan *plan)
{
    if (!plan->set->budget)
        return;
    const struct slot *waiting = find_waiting(plan);
    bool is_used = waiting != NULL;
    for (int i = 0; i < plan->spec->replicas; i++) {
        is_used |= plan->order[i]->is_reserved;
        if (plan->order[i]->is_reserved)
            keep_or_release(plan, plan->order[i]);
    }
    if (waiting)
        reserve(plan, waiting);
    /* The open write may be another NeoSet's. Its outcome would not enqueue this one, so poll. */
    if (is_used && plan_budget_is_being_written(plan))
        plan_requeue_at(plan, plan->snapshot->boot_us + POLL_FIRST_US);
}
