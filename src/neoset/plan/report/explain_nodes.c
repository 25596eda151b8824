/* SPDX-License-Identifier: Apache-2.0
 *
 * Names a lost node, and the remedy. Only a person can know that its pods have stopped. */
#include "neoset/plan/report/report.h"

#include "neoset/model/rules/lost_node.h"

/* Whether the pod has been down for readinessTimeoutSeconds. Until then its node may just be rebooting, which
 * must not set Stalled: clients that use kstatus give up as soon as they see that. seen may be NULL. */
static bool has_lasted(struct plan *plan, const struct cached_pod *pod, const struct pod_observation *seen)
{
    if (plan_shows_stall(plan, NEOSET_NODE_LOST))
        return true;
    int64_t timeout_us = plan->spec->readiness_timeout_seconds * US_PER_S;
    if (!seen || seen->not_ready_boot_us == NEOSET_NEVER)
        return plan_has_passed(plan, (pod->deleting ? pod->deletion_us : pod->ready_changed_us) + timeout_us);
    plan_requeue_at(plan, seen->not_ready_boot_us + timeout_us);
    return plan->snapshot->boot_us >= seen->not_ready_boot_us + timeout_us;
}

/* A lost node is often the cause of another message, such as a missing primary, so it is always added. The
 * text ends with a command, so it has no full stop that a user would copy. */
static void explain(struct plan *plan, const char *subject, const struct cached_pod *pod, bool is_blocked)
{
    CLEANUP_FREE char *remedy = node_lost_remedy(pod);
    CLEANUP_FREE char *text =
        xasprintf("%s is on node %s, which is not ready or does not answer. If the Node is deleted, "
                  "Kubernetes removes its pods in about a minute. Otherwise bring it back; or, once it "
                  "is certainly powered off, %s",
                  subject, pod->node, remedy);
    plan_report_too(plan, is_blocked ? MESSAGE_BLOCKED : MESSAGE_RETRYING, NEOSET_NODE_LOST, text);
    plan_event(plan, -1, true, NEOSET_NODE_LOST, NULL, "%s", text);
}

void explain_lost_nodes(struct plan *plan)
{
    const struct slot *first = NULL;
    int others = 0;
    bool is_blocked = false;
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot_lost_node(slot))
            continue;
        others += first != NULL;
        first = first ?: slot;
        is_blocked |= has_lasted(plan, slot->pod, slot->seen);
    }
    if (first) {
        CLEANUP_FREE char *subject =
            others > 0 ? xasprintf("%d pods are on lost nodes; %s", others + 1, first->pod->name)
                       : xstrdup(first->pod->name);
        explain(plan, subject, first->pod, is_blocked);
        return;
    }
    /* A hook's pod on a lost node holds up only other hooks, so it is reported only if one is needed. */
    bool needs_hook = plan->next.hooks.count > 0 || (plan->active && plan_has_hook(plan, HOOK_BEFORE_UPDATE));
    const struct cached_pod *pod = needs_hook ? plan_stopping_hook_pod(plan) : NULL;
    if (pod && plan_node_is_lost(plan, pod)) {
        CLEANUP_FREE char *subject =
            xasprintf("no hook starts while the hook pod %s may still run. It", pod->name);
        explain(plan, subject, pod, has_lasted(plan, pod, NULL));
    }
}
