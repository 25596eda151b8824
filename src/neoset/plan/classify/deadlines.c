/* SPDX-License-Identifier: Apache-2.0
 *
 * Tracks how long updated and new pods take to become available, and marks those that are due for recreation.
 * It writes to no pod: plan_recreate_overdue() does.
 *
 * A pod that missed its deadline gets the wait JOURNAL_WAIT_FAILED, which tells a restarted controller and
 * the history. That wait outlives a pause, a longer timeout and the retries. It ends when the pod recovers.
 */
#include "neoset/plan/classify/classify.h"

static bool has_wait(const struct plan *plan, const char *action, const char *pod)
{
    return plan_find_wait(plan, action, KUBE_POD, pod, 0, NULL);
}

/* The deadline stops in a pause, on a lost node, and while the pod only waits for its afterUpdate. */
static bool is_suspended(const struct plan *plan, const struct slot *slot)
{
    bool only_awaits_hook = slot_is_settled(slot) && !slot_is_available(slot);
    return plan->spec->pause || slot_lost_node(slot) || only_awaits_hook;
}

static void keep_ready_wait(struct plan *plan, const struct slot *slot)
{
    plan_keep_wait(plan, (struct neoset_wait){.action = WAIT_READY,
                                              .resource = KUBE_POD,
                                              .name = slot->pod->name,
                                              .limit_us = wait_ready_limit_us(plan->spec, slot->pod),
                                              .reason = "until it is available",
                                              .held = is_suspended(plan, slot)});
}

/* --- failures ------------------------------------------------------------------------------------------- */

static void keep_failure(struct plan *plan, const struct slot *slot)
{
    CLEANUP_FREE char *pod = plan->snapshot->has_waits ? slot_name(plan, slot) : NULL;
    if (pod && has_wait(plan, JOURNAL_WAIT_FAILED, pod))
        plan_keep_pod_wait(plan, JOURNAL_WAIT_FAILED, pod, 0, NULL);
}

/* Records in the journal that the pod failed this rollout. Once the template has changed, the open operation
 * is the next rollout, so only an existing record is kept. */
static void record_failure(struct plan *plan, const struct slot *slot, const char *why)
{
    if (plan->template_revision == plan->update_revision)
        plan_keep_pod_wait(plan, JOURNAL_WAIT_FAILED, slot->pod->name, 0, why);
    else
        keep_failure(plan, slot);
}

bool plan_is_shown_failed(const struct plan *plan, const char *pod, const char *shown_pod)
{
    const struct cached_set *set = plan->set;
    if (!set->failed_pod)
        return false;
    if (has_wait(plan, JOURNAL_WAIT_FAILED, pod))
        return true;
    /* The previous leader may have had another journal, so a new one starts from the status. */
    return plan->snapshot->is_first_reconcile && set->observed_generation == set->generation &&
           str_equal(set->failed_pod, shown_pod);
}

/* --- one pod's deadline --------------------------------------------------------------------------------- */

/* The pod only has to stay ready, or wait out its startup probe. That never times out. */
static bool is_nearly_done(const struct slot *slot)
{
    return slot_is_verified(slot) ? slot_is_ready(slot) : slot->completion.waiting == COMPLETION_STARTUP;
}

/* The pod is nearly done, and this is not just the ready moment between two crashes. */
static bool is_recovering(const struct slot *slot)
{
    return !slot_has_trouble(slot) && is_nearly_done(slot);
}

/* is_shown_failed: skips the grace that the journal gives every wait after a controller start. */
static bool is_expired(const struct plan *plan, const struct slot *slot, bool is_shown_failed)
{
    struct neoset_wait_view view;
    int64_t limit_us = wait_ready_limit_us(plan->spec, slot->pod);
    if (!plan_find_wait(plan, WAIT_READY, KUBE_POD, slot->pod->name, limit_us, &view))
        return false;
    return (view.expired || (is_shown_failed && view.spent_us >= limit_us)) && !is_nearly_done(slot);
}

enum deadline {
    DEADLINE_RUNNING,
    DEADLINE_RESET,        /* the pod failed, and the NeoSet is paused: resuming starts from the beginning */
    DEADLINE_SHOWN_FAILED, /* status says that it was missed, but this journal's wait has not expired */
    DEADLINE_EXPIRED,
};

static enum deadline check_deadline(struct plan *plan, const struct slot *slot)
{
    const char *name = slot->pod->name;
    /* The time starts when the pod is scheduled. */
    bool scheduled = slot->pod->node || slot->pod->scheduled == IS_TRUE;
    bool shown = scheduled && plan_is_shown_failed(plan, name, name) && !is_recovering(slot);
    bool exhausted = plan_retries_were_used(plan, slot) && !is_recovering(slot);
    bool expired = scheduled && (exhausted || is_expired(plan, slot, shown));
    if ((expired || shown) && plan->spec->pause) {
        keep_failure(plan, slot);
        return DEADLINE_RESET;
    }
    if (scheduled)
        keep_ready_wait(plan, slot);
    return expired ? DEADLINE_EXPIRED : shown ? DEADLINE_SHOWN_FAILED : DEADLINE_RUNNING;
}

static void announce_failure(struct plan *plan, const struct slot *slot, const char *text)
{
    plan_event(plan, -1, true, "RolloutFailed", NULL, "%s (timed out after %lld s).", text,
               (long long)(wait_ready_limit_us(plan->spec, slot->pod) / US_PER_S));
}

/* An old kubelet can never confirm an ambiguous patch of a pod without our gate, so waiting is pointless. */
static bool is_unverifiable(const struct plan *plan, const struct slot *slot)
{
    if (slot_is_verified(slot) || !slot->completion.ambiguous)
        return false;
    return !plan_uses_gate(plan, slot) && completion_is_old_kubelet(slot->pod);
}

static bool may_recreate(const struct plan *plan, const struct slot *slot)
{
    bool is_held_by_user =
        plan->spec->pause || plan->spec->strategy == NEOSET_ON_DELETE || plan_is_held_back(plan, slot);
    if (is_held_by_user)
        return false;
    if (slot->health.may_be_starting) /* it may be in crash recovery, or be upgrading its files */
        return false;
    return !plan_why_not_retried(plan, slot);
}

/* Marks a pod whose update cannot be verified for recreation. Returns false if its deadline applies instead.
 */
static bool check_unverifiable(struct plan *plan, struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    if (!is_unverifiable(plan, slot) || !may_recreate(plan, slot))
        return false;
    /* The pod counts as unavailable, but it serves, and deleting it is a real disruption. So it stays if
     * another pod has gone down since its patch. */
    if (pod->ready == IS_TRUE &&
        plan->disruptions.unavailable + plan->disruptions.gated > plan->spec->max_unavailable) {
        explain_unverifiable(plan, slot);
        return true;
    }
    plan_report(plan, MESSAGE_UPDATING, "%s is being updated.", pod->name);
    if (plan_template_is_update_revision(plan) && plan_update_revision_is_stored(plan))
        slot->recreate_because =
            xstrdup("its update cannot be verified without a readiness gate or a kubelet that reports "
                    "observedGeneration");
    return true;
}

static void track_updated_pod(struct plan *plan, struct slot *slot)
{
    if (!plan->waited_for || slot_updated_at_us(slot) < slot_updated_at_us(plan->waited_for))
        plan->waited_for = slot;
    if (check_unverifiable(plan, slot))
        return;
    enum deadline deadline = check_deadline(plan, slot);
    if (deadline == DEADLINE_RESET)
        return;
    bool is_late = deadline != DEADLINE_RUNNING;
    CLEANUP_FREE char *text = explain_wait(plan, slot, is_late);
    plan_report(plan, MESSAGE_UPDATING, "%s.", text);
    bool retried = plan_keep_retries(plan, slot);
    if (is_late)
        record_failure(plan, slot, text);
    else
        keep_failure(plan, slot);
    if (!is_late && !retried)
        return;
    plan_fail(plan, FAILURE_DEADLINE);
    if (deadline == DEADLINE_EXPIRED) {
        plan_retry(plan, slot, text);
        announce_failure(plan, slot, text);
    } else {
        plan_report(plan, MESSAGE_FAILED, "%s%s no other pod is updated until it is available.", text,
                    retried ? "; it was recreated, and" : ";");
    }
}

/* A pod of a NeoSet that was never fully available is not recreated: it may hold the only copy of its data.
 */
static void track_first_pod(struct plan *plan, const struct slot *slot)
{
    enum deadline deadline = check_deadline(plan, slot);
    if (deadline == DEADLINE_RUNNING)
        keep_failure(plan, slot);
    if (deadline == DEADLINE_RUNNING || deadline == DEADLINE_RESET)
        return;
    CLEANUP_FREE char *trouble = slot_trouble(slot);
    CLEANUP_FREE char *text = *trouble ? xasprintf("%s is failing: %s", slot->pod->name, trouble)
                                       : xasprintf("%s did not become ready", slot->pod->name);
    plan_fail(plan, FAILURE_DEADLINE);
    plan->waited_for = plan->waited_for ?: slot;
    record_failure(plan, slot, text);
    CLEANUP_FREE char *also = plan->spec->strategy == NEOSET_ON_DELETE
                                  ? xstrdup(", and delete the pod")
                                  : xasprintf(", and lower %s", plan->spec->partition_path);
    plan_report(plan, MESSAGE_FAILED,
                "%s. The pod is not retried; apply a corrected template to replace it%s.", text,
                plan_is_held_back(plan, slot) ? also : "");
    if (deadline == DEADLINE_EXPIRED)
        announce_failure(plan, slot, text);
}

/* The pod's node is lost; or the template has changed, but is rejected or not checked yet. Nothing is retried
 * or blamed meanwhile. The counts stay, because the node may return and the template may change back. */
static void keep_waits(struct plan *plan, const struct slot *slot)
{
    keep_failure(plan, slot);
    (void)plan_keep_retries(plan, slot);
    if (slot_is_live(slot) && has_wait(plan, WAIT_READY, slot->pod->name))
        keep_ready_wait(plan, slot);
}

static bool cannot_be_blamed(const struct plan *plan, const struct slot *slot)
{
    if (plan->dry_run_pending || plan->refused)
        return true;
    return slot_lost_node(slot) && slot_is_live(slot);
}

/* The pod was created on its revision, in a NeoSet that has yet to be fully available. */
static bool is_in_first_start(const struct plan *plan, const struct slot *slot)
{
    return !plan->next.current_was_available && slot->state == MEMBER_IDLE && !slot_is_available(slot);
}

static void track(struct plan *plan, struct slot *slot)
{
    bool is_done = ordinals_has(&plan->next.done, slot->ordinal);
    bool runs_update = slot_is_live(slot) && slot->updated;
    bool has_met_deadline = runs_update && (is_done || slot_is_available(slot));
    if (!slot_is_available(slot) && cannot_be_blamed(plan, slot)) {
        keep_waits(plan, slot);
    } else if (slot->state == MEMBER_VERIFYING) {
        track_updated_pod(plan, slot);
    } else if (!is_done && slot_update_began(slot)) {
        keep_failure(plan, slot);
        if (!slot_is_live(slot) && plan_keep_retries(plan, slot))
            plan_fail(plan, FAILURE_DEADLINE);
    } else if (runs_update && is_in_first_start(plan, slot)) {
        track_first_pod(plan, slot); /* even if it is done: a crashing image may be ready for a moment */
    } else if (!plan_update_revision_is_stored(plan)) {
        keep_failure(plan, slot); /* until the first step of the next rollout has ended the failed one */
    } else if (has_met_deadline && has_wait(plan, WAIT_READY, slot->pod->name)) {
        plan_end_wait(plan, WAIT_READY, KUBE_POD, slot->pod->name);
        plan_end_wait(plan, JOURNAL_WAIT_FAILED, KUBE_POD, slot->pod->name);
    }
}

void plan_deadlines(struct plan *plan)
{
    plan_count_retries(plan);
    EACH_MUTABLE (slot, plan->slots, plan->slot_count) {
        if (!slot->is_desired)
            continue;
        track(plan, slot);
        plan_retry_rollback(plan, slot);
    }
}
