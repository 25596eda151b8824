/* SPDX-License-Identifier: Apache-2.0
 *
 * Phrases about one pod or revision, for messages and Events. No decision depends on this file. */
#include "neoset/plan/facts/facts.h"

/* For this long, an update that goes well keeps one message: each new one costs a status write. */
#define DETAILS_AFTER_US (30 * US_PER_S)

char *revision_text(const struct cached_revision *revision, const struct cached_revision *other)
{
    if (!revision)
        return xstrdup("");
    bool same = other && other != revision && str_equal(revision->first_image, other->first_image);
    return xstrdup(revision->first_image && !same ? revision->first_image : revision->name);
}

char *advise_deletion(const struct plan *plan, const struct slot *slot)
{
    bool serves_as_primary = slot->is_primary && slot_is_healthy(slot) && plan->replica_count > 0;
    return xasprintf("kubectl delete pod %s -n %s%s", slot->pod->name, plan->set->namespace,
                     serves_as_primary ? " (it is the primary, so switch over first)"
                     : slot->is_postponed && slot_is_healthy(slot)
                         ? " (it may be the primary, so switch over first)"
                         : "");
}

void explain_unverifiable(struct plan *plan, const struct slot *slot)
{
    CLEANUP_FREE char *advice = advise_deletion(plan, slot);
    plan_report(plan, slot->verification == VERIFICATION_TIMED_OUT ? MESSAGE_BLOCKED : MESSAGE_UPDATING,
                "the last update of %s cannot be verified, and more pods are unavailable than maxUnavailable "
                "allows. Raise maxUnavailable, or recreate the pod: %s.",
                slot->pod->name, advice);
}

void explain_slow_start(struct plan *plan, const struct slot *slot, const char *failure)
{
    plan_report(plan, MESSAGE_FAILED,
                "%s. The pod is not recreated while it is starting, because it may be in crash recovery or "
                "be upgrading its data. Read its log: kubectl logs --all-containers %s -n %s. If it only "
                "needs more time, raise readinessTimeoutSeconds.",
                failure, slot->pod->name, plan->set->namespace);
}

/* An adopted pod that lacks its PVC is not recreated to get the readiness gate, so it keeps its traffic. */
char *explain_update(const struct plan *plan, const struct slot *slot)
{
    bool is_unexpected = !slot->pod->has_gate && !plan->spec->no_gate;
    return xasprintf(
        "%s is being updated%s", slot->pod->name,
        is_unexpected
            ? " (it keeps receiving traffic, because it was created without the readiness gate " NEOSET_GATE
              ")"
            : "");
}

char *explain_settling(const struct plan *plan, const struct slot *slot)
{
    int window_s = slot_crash_window_s(plan, slot);
    if (window_s <= plan->spec->min_ready_seconds)
        return xstrdup("ready, but not yet for long enough to count as available");
    return xasprintf("ready, but has crashed before, so it must stay ready for %d s to count as available",
                     window_s);
}

char *explain_wait(struct plan *plan, const struct slot *slot, bool is_late)
{
    const char *name = slot->pod->name;
    CLEANUP_FREE char *trouble = slot_trouble(slot);
    if (slot->pod->unschedulable)
        return xasprintf("%s is not running: %s", name, trouble);
    if (*trouble)
        return xasprintf("%s is failing after its update: %s", name, trouble);
    int64_t left_us = slot_updated_at_us(slot) + DETAILS_AFTER_US - plan->snapshot->wall_us;
    if (!is_late && left_us > 0) {
        plan_requeue_at(plan, plan->snapshot->boot_us + left_us);
        return explain_update(plan, slot);
    }
    if (!slot_is_verified(slot) && slot->completion.waiting == COMPLETION_KUBELET)
        return xasprintf("%s is patched; its kubelet has not seen it yet", name);
    if (!slot_is_verified(slot))
        return xasprintf("%s is patched; its container %s is not %s", name, slot->completion.container,
                         slot->completion.waiting == COMPLETION_CONTAINER
                             ? "ready on the new image yet"
                             : "yet verified to run the new image");
    if (!slot_is_ready(slot) && slot->pod->foreign_gate_down && cached_pod_probes_ready(slot->pod))
        return xasprintf("%s is updated but not Ready: " GATE_ADVICE, name);
    if (!slot_is_ready(slot))
        return xasprintf("%s is updated but not ready", name);
    if (slot_is_settled(slot))
        return explain_update(plan, slot);
    CLEANUP_FREE char *settling = explain_settling(plan, slot);
    return xasprintf("%s is %s", name, settling);
}
