/* SPDX-License-Identifier: Apache-2.0
 *
 * Questions about hooks.afterUpdate.afterReplacement: a pod that replaces a lost one must catch up before it
 * counts as available, and before the PodDisruptionBudget counts it as healthy. */
#include "neoset/plan/facts/facts.h"

/* Drains wait for afterUpdate this many times its timeoutSeconds. */
enum { HOLD_TIMEOUTS = 3 };

/* The stored status names the member, so it has had a pod before. */
static bool is_named_in_status(const struct plan *plan, const struct slot *slot)
{
    return ordinals_has(&plan->stored.done, slot->ordinal) ||
           ordinals_has(&plan->stored.selected, slot->ordinal) || plan_replacement_hook(plan, slot);
}

/* Whether the member had a pod before, so that a new one is a replacement. The status does not list the pods
 * that a rollout has not reached, but status.replicas counts them. */
static bool had_pod(const struct plan *plan, const struct slot *slot)
{
    if (slot_is_ours(slot) || is_named_in_status(plan, slot))
        return true;
    return plan->active && slot->ordinal - plan->spec->start < plan->set->shown_replicas;
}

bool plan_is_being_replaced(const struct plan *plan, const struct slot *slot)
{
    if (!plan->set->after_replacement || !slot->is_desired || slot_is_live(slot))
        return false;
    if (!plan->stored.current_was_available) /* the setting does not cover a first start */
        return false;
    /* The hook could not be stored, and the new pod would wait for that. */
    if (plan->snapshot->journal_is_full)
        return false;
    return had_pod(plan, slot);
}

const struct hook_run *plan_replacement_hook(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = plan_stored_hook(plan, slot, HOOK_AFTER_UPDATE);
    return run && run->is_replacement ? run : NULL;
}

/* A replacement is created only after the status says that its afterUpdate is due. But service comes first,
 * so it does not wait for a status write that is rejected. */
bool plan_replacement_must_wait(const struct plan *plan, const struct slot *slot)
{
    const struct refusal *refusal = plan_refusal(plan, KUBE_NEOSET, plan->set->name, STEP_ADVANCE);
    return plan_is_being_replaced(plan, slot) && !refusal_is_rejection(refusal) &&
           !hook_run_equal(plan_stored_hook(plan, slot, HOOK_AFTER_UPDATE),
                           hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_AFTER_UPDATE));
}

bool plan_is_between_updates(const struct plan *plan, const struct slot *slot)
{
    if (!plan->set->after_replacement || !slot_is_live(slot))
        return false;
    bool has_former_update = !slot->updated && !slot_has_revision(slot, plan->next.current_revision);
    return has_former_update && hook_run_is_for_update(plan_stored_hook(plan, slot, HOOK_AFTER_UPDATE));
}

bool plan_has_remedy(const struct plan *plan, const struct slot *slot, const struct hook_run *run)
{
    if (!run->is_replacement || hook_run_failures(run) < HOOK_FAILURES_REPORTED)
        return false;
    if (plan->spec->pause || plan->spec->strategy == NEOSET_ON_DELETE) /* no template would reach the pod */
        return false;
    /* Only a template that came after the hook was due can be meant as its remedy. */
    return !slot_has_revision(slot, plan->next.update_revision) &&
           !str_equal(run->revision, plan->next.update_revision);
}

/* Drains wait for afterUpdate for a limited time. A limit on attempts would not do, because a drain ends an
 * attempt by evicting the hook's pod. Attempts are counted only if the time is unknown: a stored status lacks
 * it, or the clock was set back. */
bool plan_awaits_catch_up(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = plan_stored_hook(plan, slot, HOOK_AFTER_UPDATE);
    if (!plan_owes_after_update(plan, slot) || plan_has_remedy(plan, slot, run) ||
        plan_rollback_passes(plan, slot))
        return false;
    int64_t spent_us = plan->snapshot->wall_us - run->first_attempt_us;
    if (!run->first_attempt_us || spent_us < 0)
        return hook_run_failures(run) < HOOK_FAILURES_REPORTED;
    return spent_us < HOLD_TIMEOUTS * plan->set->hooks[HOOK_AFTER_UPDATE].timeout_seconds * US_PER_S;
}

/* A pod whose update cannot be verified never gets its hook, so it would hold drains for ever. */
static bool needs_hold(const struct plan *plan, const struct slot *slot)
{
    if (!plan->set->after_replacement || !slot->is_desired || !slot_is_live(slot))
        return false;
    return slot->verification != VERIFICATION_TIMED_OUT && plan_awaits_catch_up(plan, slot);
}

/* Example: a drain is interrupted, and db-0 gets afterUpdate to undo its beforeUpdate. The hold keeps other
 * pods in place meanwhile. But db-0 was about to be evicted anyway, so a second drain may take it. A real
 * replacement may still be copying its data, and keeps its hold. */
bool plan_hold_is_lifted(const struct plan *plan, const struct slot *slot)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    if (!ANY(eviction, snapshot->evictions, snapshot->eviction_count, eviction->ordinal == slot->ordinal))
        return false;
    const struct hook_run *run = plan_replacement_hook(plan, slot);
    bool was_called_off = run && plan_evicted_pod_is_there(plan, run);
    return was_called_off && slot_is_healthy(slot) && needs_hold(plan, slot);
}

bool plan_holds_evictions(const struct plan *plan, const struct slot *slot)
{
    return needs_hold(plan, slot) && !plan_hold_is_lifted(plan, slot);
}

bool plan_had_pod_before(const struct plan *plan, const struct slot *slot)
{
    if (!slot->is_desired || is_named_in_status(plan, slot))
        return true;
    /* Pods are first created from the lowest ordinal up. So if db-2 is older than db-1, db-1 was lost. */
    for (const struct slot *above = slot + 1; above < plan->slots + plan->slot_count; above++) {
        if (!above->is_desired || !slot_is_live(above))
            continue;
        if (!slot->pod || above->pod->created_us < slot->pod->created_us)
            return true;
    }
    return false;
}
