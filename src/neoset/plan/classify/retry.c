/* SPDX-License-Identifier: Apache-2.0
 *
 * An updated pod that misses its deadline is recreated up to RETRIES_MAX times, with back-off. The journal
 * counts the attempts (model/observed/waits.h). The count ends when the pod is done, the update revision
 * changes or the NeoSet is paused.
 *
 * A pod that crashes after a rollback is recreated once. At most maxUnavailable pods are retried at a time,
 * in either way. Neither deletes a pod while it is starting: a database may be upgrading its files or be in
 * crash recovery, and only the pod's own probes can tell that from a start that hangs. */
#include "neoset/plan/classify/classify.h"

/* After its deadline, a crash is still blamed on the rollback for this long. The kubelet's back-off can delay
 * the container's first start by five minutes. */
#define ROLLBACK_BLAMED_US (600 * US_PER_S)

static const char backoff_reason[] = "back-off before recreating the pod";

static int64_t backoff_us(int used)
{
    return (10 * US_PER_S) << MIN(used, RETRIES_MAX - 1);
}

static int retries_used(const struct plan *plan, const char *pod)
{
    int used = RETRIES_MAX;
    while (used > 0 && !plan_find_wait(plan, wait_retried(used), KUBE_POD, pod, 0, NULL))
        used--;
    return used;
}

/* A new leader may find in the status that its predecessor used up the recreations, but not for which pod. So
 * it assumes that of every recreated pod that its own journal does not know. */
bool plan_retries_were_used(const struct plan *plan, const struct slot *slot)
{
    if (!plan->snapshot->has_waits && !plan->snapshot->is_first_reconcile)
        return false;
    CLEANUP_FREE char *pod = slot_name(plan, slot);
    if (plan_find_wait(plan, WAIT_RETRIES_USED, KUBE_POD, pod, 0, NULL))
        return true;
    if (!plan->snapshot->is_first_reconcile || !plan->set->failed_pod || !plan->set->retries_exhausted)
        return false;
    bool was_recreated = slot->updated && !slot->pod->state;
    if (!was_recreated)
        return false;
    bool is_in_journal =
        plan_find_wait(plan, WAIT_READY, KUBE_POD, pod, 0, NULL) || retries_used(plan, pod) > 0;
    return !is_in_journal;
}

bool plan_keep_retries(struct plan *plan, const struct slot *slot)
{
    bool were_used = plan_retries_were_used(plan, slot);
    if (!(plan->snapshot->has_waits || were_used) || !plan_update_revision_is_stored(plan))
        return false;
    CLEANUP_FREE char *pod = slot_name(plan, slot);
    if (were_used) {
        plan_keep_pod_wait(plan, WAIT_RETRIES_USED, pod, 0, "an earlier leader used up the recreations");
        return true;
    }
    int used = retries_used(plan, pod);
    bool is_backing_off = plan_find_wait(plan, WAIT_RETRY, KUBE_POD, pod, 0, NULL);
    if (is_backing_off && slot_is_live(slot))
        plan_keep_pod_wait(plan, WAIT_RETRY, pod, backoff_us(used), backoff_reason);
    else if (is_backing_off) /* the pod is gone, so this attempt was made */
        used = MIN(used + 1, RETRIES_MAX);
    if (used > 0)
        plan_keep_pod_wait(plan, wait_retried(used), pod, 0, "counts recreations of the pod");
    return used > 0;
}

/* --- which pods may be deleted -------------------------------------------------------------------------- */

/* The first status of a NeoSet that finds pods assumes that they worked. But after a restore from a backup
 * their volumes may still be filling, so no pod is retried until all are healthy. */
void plan_observe_first_start(struct plan *plan)
{
    bool has_found_pods = !plan->stored.present && plan_has_pods(plan);
    if (!has_found_pods && !plan->set->retries_suspended)
        return;
    plan->retries_suspended = plan->spec->replicas == 0 && plan->set->retries_suspended;
    for (int i = 0; i < plan->spec->replicas; i++)
        plan->retries_suspended |= !slot_is_healthy(plan->order[i]);
}

const char *plan_why_not_retried(const struct plan *plan, const struct slot *slot)
{
    if (plan->retries_suspended || !plan_current_was_ever_available(plan))
        return "the NeoSet has never been fully available";
    if (!slot->pod->state && cached_pod_has_ready_container(slot->pod))
        return "it is a new pod already, and one of its containers is ready";
    CLEANUP_FREE char *unmounted = plan_unmounted_claim(plan, slot);
    return unmounted ? "it does not keep its data on its PVC" : NULL;
}

static bool has_room(struct plan *plan, struct slot *slot)
{
    if (!slot->is_retried && plan->retried < plan->spec->max_unavailable) {
        slot->is_retried = true;
        plan->retried++;
    }
    return slot->is_retried;
}

/* The pod is being recreated, and has neither served again nor used up its time. */
static bool is_returning(struct plan *plan, const struct slot *slot, bool waits_for_lower_pod)
{
    const struct cached_pod *pod = slot->pod;
    if (!pod)
        return (slot->state == MEMBER_RECREATING || !waits_for_lower_pod) && !plan_is_stuck(plan, slot);
    if (!slot->updated || slot_is_serving(slot) || slot->presence == PRESENCE_ENDED)
        return false;
    if (pod->deleting)
        return !plan_is_stuck(plan, slot);
    /* A pod that is in its back-off has missed its deadline, even if our clock is behind the API server's and
     * says otherwise. */
    return !pod->state && !plan_find_wait(plan, WAIT_RETRY, KUBE_POD, pod->name, 0, NULL) &&
           !plan_has_passed(plan, pod->created_us + wait_ready_limit_us(plan->spec, pod));
}

void plan_count_retries(struct plan *plan)
{
    bool waits = false;
    EACH_MUTABLE (slot, plan->slots, plan->slot_count) {
        slot->is_retried = slot->is_desired && is_returning(plan, slot, waits);
        plan->retried += slot->is_retried;
        waits |= plan->spec->management == NEOSET_ORDERED_READY && slot->is_desired && !slot_is_serving(slot);
    }
    for (int i = 0; plan->snapshot->has_waits && i < plan->spec->replicas; i++) {
        struct slot *slot = plan->order[i];
        if (slot->state == MEMBER_VERIFYING && retries_used(plan, slot->pod->name) > 0)
            (void)has_room(plan, slot);
    }
}

/* --- after a rollback ----------------------------------------------------------------------------------- */

static bool is_down_after_rollback_in_place(const struct slot *slot)
{
    if (!slot_is_live(slot) || !slot->updated || slot->pod->ready == IS_TRUE)
        return false;
    return slot->pod->state && slot->pod->state->is_rollback;
}

static bool rollout_allows_recreation(const struct plan *plan, const struct slot *slot)
{
    if (plan->spec->pause || plan_is_held_back(plan, slot) || plan->snapshot->is_stopping)
        return false;
    /* If a further template has come, its rollout deals with the pod. */
    return plan_template_is_update_revision(plan) && plan_update_revision_is_stored(plan);
}

/* Whether a container's exit is blamed on the rollback in place, so that a new pod may help. A pod that has
 * served since the rollback can evidently start in place, so it takes a crash loop, not one exit. */
static bool is_blamed_on_rollback(const struct plan *plan, const struct slot *slot,
                                  const struct cached_container *exited)
{
    if (slot->state == MEMBER_VERIFYING)
        return true;
    int64_t until_us =
        slot->pod->state->at_us + wait_ready_limit_us(plan->spec, slot->pod) + ROLLBACK_BLAMED_US;
    return plan->snapshot->wall_us < until_us && str_equal(exited->reason, "CrashLoopBackOff");
}

/* Recreates a pod that crashes after a rollback in place. A program may start only in a new pod, for example
 * if it uses up what an init container has prepared. The new pod has no update annotation, so this happens
 * once. */
void plan_retry_rollback(struct plan *plan, struct slot *slot)
{
    if (!is_down_after_rollback_in_place(slot) || slot->recreate_because ||
        !rollout_allows_recreation(plan, slot))
        return;
    const struct cached_container *exited = completion_find_exited(slot->pod, slot_is_verified(slot));
    if (!exited || !is_blamed_on_rollback(plan, slot, exited))
        return;
    CLEANUP_FREE char *terminating = plan_terminating_claim(plan, slot);
    bool may_lose_data = terminating || slot->health.may_be_starting;
    if (!may_lose_data && !plan_why_not_retried(plan, slot) && has_room(plan, slot))
        slot->recreate_because = xasprintf(
            "container %s exited again after the rollback, and may start only in a new pod", exited->name);
}

/* --- after a missed deadline ---------------------------------------------------------------------------- */

void plan_retry(struct plan *plan, struct slot *slot, const char *failure)
{
    const char *name = slot->pod->name;
    int used = retries_used(plan, name);
    if (plan->spec->strategy == NEOSET_ON_DELETE) {
        plan_report(plan, MESSAGE_FAILED, "%s. Apply a corrected template, then delete the pod.", failure);
        return;
    }
    /* A slow start ends with ready containers, a moment before the gate opens and the patch is verified. */
    bool has_started = cached_pod_probes_ready(slot->pod) && slot->verification != VERIFICATION_TIMED_OUT;
    /* A new pod would not help if the containers have started, or if the patch was verified: it would run the
     * same containers. */
    bool runs_well = has_started && !slot_has_trouble(slot);
    bool has_verified_patch = slot->pod->state && slot_is_verified(slot);
    if (runs_well || has_verified_patch || plan_is_held_back(plan, slot)) {
        plan_report(plan, MESSAGE_FAILED,
                    "%s. No other pod is updated until it is available, or another template is applied.",
                    failure);
        return;
    }
    const char *why_not = plan_why_not_retried(plan, slot);
    if (why_not) {
        plan_report(plan, MESSAGE_FAILED,
                    "%s. The pod is not recreated, because %s. For details: kubectl describe pod %s -n %s.",
                    failure, why_not, name, plan->set->namespace);
        return;
    }
    if (used == RETRIES_MAX || plan_retries_were_used(plan, slot)) {
        plan_fail(plan, FAILURE_FINAL);
        plan->retries_exhausted = true;
        plan_report(plan, MESSAGE_FAILED,
                    "%s. The pod is not Ready after 3 recreations. Read its log, then apply a corrected "
                    "template or roll back. To retry, set spec.updateStrategy.pause to true, then false.",
                    failure);
        return;
    }
    /* A pod that is starting is not recreated, and the message says so. A crash loop also looks like a start
     * whenever its container runs. It is left out here, so that its message does not change back and
     * forth. */
    bool is_starting = slot->health.may_be_starting;
    if (is_starting && (slot->health.failing || !slot_has_trouble(slot))) {
        explain_slow_start(plan, slot, failure);
        return;
    }
    if (!has_room(plan, slot)) {
        plan_report(plan, MESSAGE_FAILED,
                    "%s. The pod is not recreated while maxUnavailable other pods are being recreated.",
                    failure);
        return;
    }
    plan_report(
        plan, MESSAGE_FAILED,
        "%s. The pod will be recreated after %lld s (attempt %d of %d); no other pod is updated meanwhile.%s",
        failure, (long long)(backoff_us(used) / US_PER_S), used + 1, RETRIES_MAX,
        slot->pod->state ? " If the new pod works, set spec.updateStrategy.type to Recreate." : "");
    struct neoset_wait_view view;
    if (!plan_find_wait(plan, WAIT_RETRY, KUBE_POD, name, backoff_us(used), &view))
        plan_keep_pod_wait(plan, WAIT_RETRY, name, backoff_us(used), backoff_reason);
    if (!view.expired) {
        plan_requeue_at(plan, plan->snapshot->boot_us + MAX(backoff_us(used) - view.spent_us, US_PER_S));
        return;
    }
    if (is_starting || has_started)
        return;
    slot->recreate_because = xstrdup(failure);
    slot->recreate_attempt = used + 1;
}
