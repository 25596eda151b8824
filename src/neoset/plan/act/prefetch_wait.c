/* SPDX-License-Identifier: Apache-2.0
 *
 * An update's wait for its images: the deadline, and the messages while it lasts or when it fails. */
#include "neoset/plan/act/prefetch_internal.h"

enum { ERROR_LENGTH_MAX = 300 };

static bool find_wait(const struct plan *plan, const struct prefetch_need *need, struct neoset_wait_view *ret)
{
    return plan_find_wait(plan, WAIT_PREFETCH, KUBE_POD, need->name, prefetch_limit_us(plan), ret);
}

void prefetch_wait(struct plan *plan, const struct prefetch_need *need, bool is_held)
{
    CLEANUP_FREE char *images = prefetch_images_text(need);
    CLEANUP_FREE char *reason = xasprintf("until %s is on node %s", images, need->node);
    plan_keep_wait(plan, (struct neoset_wait){
                             .action = WAIT_PREFETCH,
                             .resource = KUBE_POD,
                             .name = need->name,
                             .limit_us = prefetch_limit_us(plan),
                             .reason = reason,
                             .held = plan->spec->pause || is_held,
                         });
}

static void report_failed(struct plan *plan, const struct slot *slot, const struct prefetch_need *need,
                          const char *why)
{
    CLEANUP_FREE char *images = prefetch_images_text(need);
    const char *message = why ?: need->message ?: "the pull did not finish";
    bool lacks_sandbox = !need->message && need->pod && prefetch_state_of(need->pod) == PREFETCH_NO_SANDBOX;
    const char *remedy =
        why ? "Correct that, or set prefetch to IfPossible"
        : lacks_sandbox
            ? "The prefetch pod reports no sandbox. If its Events show that it has no IP address, free one "
              "or set prefetch to Never. If the pull is slow, raise readinessTimeoutSeconds"
            : "Push the image, or apply a corrected template";
    /* The prefetch may have failed under another leader, or before the timeout was raised. The message names
     * the timeout only if our own wait has used it up. */
    struct neoset_wait_view view;
    CLEANUP_FREE char *within =
        find_wait(plan, need, &view) && (view.expired || view.spent_us >= prefetch_limit_us(plan))
            ? xasprintf("within %lld s", (long long)plan->spec->readiness_timeout_seconds)
            : xstrdup("in time");
    plan_fail(plan, FAILURE_FINAL);
    plan->pull_fails = true;
    plan_keep_pod_wait(plan, JOURNAL_WAIT_FAILED, need->name, 0, message);
    plan_report(plan, why ? MESSAGE_REFUSED : MESSAGE_FAILED,
                "%s was not changed: %s could not be pulled to node %s %s: %.*s. %s.%s", slot->pod->name,
                images, need->node, within, ERROR_LENGTH_MAX, message, remedy,
                need->template && !need->hook
                    ? " If the pod is moving to other nodes (another CPU architecture), set "
                      "spec.updateStrategy.inPlaceUpdateStrategy.prefetch to Never."
                    : "");
    plan_event(plan, -1, true, "PrefetchFailed", slot, "%s could not be pulled to node %s: %.*s.", images,
               need->node, ERROR_LENGTH_MAX, message);
}

void prefetch_report_waiting(struct plan *plan, const struct slot *slot, const struct prefetch_need *need,
                             const char *why)
{
    CLEANUP_FREE char *images = prefetch_images_text(need);
    plan->pull_fails |= need->message != NULL;
    if (why)
        plan_report(plan, MESSAGE_REFUSED,
                    "%s is not updated: %s cannot be pulled to node %s, and prefetch is Required: %.*s.",
                    slot->pod->name, images, need->node, ERROR_LENGTH_MAX, why);
    else if (need->message)
        plan_report(plan, plan_retry_priority(plan, need->failing_boot_us, PULL_GRACE_S),
                    "%s will be updated once %s is on node %s; last error: %.*s.", slot->pod->name, images,
                    need->node, ERROR_LENGTH_MAX, need->message);
    else
        plan_report(plan, MESSAGE_UPDATING, "%s will be updated once %s is on node %s.", slot->pod->name,
                    images, need->node);
}

void prefetch_report_skipped(struct plan *plan, const struct slot *slot, const struct prefetch_need *need,
                             const char *why)
{
    CLEANUP_FREE char *images = prefetch_images_text(need);
    plan_event(plan, -1, true, NEOSET_PREFETCH_SKIPPED, slot, "Skipping prefetch of %s to node %s: %.*s.",
               images, need->node, ERROR_LENGTH_MAX, why);
    free(plan->prefetch_skipped);
    plan->prefetch_skipped =
        xasprintf("%s is updated before %s is on node %s, so a wrong image would take the pod down: %.*s",
                  slot->pod->name, images, need->node, ERROR_LENGTH_MAX, why);
}

/* The prefetch has not started, because the pod that it is for must return to service first. */
static bool is_not_started(const struct plan *plan, const struct prefetch_need *need, const char *why)
{
    return !need->pod && !why && !plan_has_open_step(plan, KUBE_POD, need->name);
}

bool prefetch_keep_waiting(struct plan *plan, const struct slot *slot, const struct prefetch_need *need)
{
    struct neoset_wait_view view;
    bool waited = find_wait(plan, need, &view);
    if (prefetch_is_pulled(plan, need)) {
        if (waited)
            plan_end_wait(plan, WAIT_PREFETCH, KUBE_POD, need->name);
        return false;
    }
    CLEANUP_FREE char *why = prefetch_obstacle(plan, need);
    bool blocks_update = why && plan->spec->prefetch == NEOSET_PREFETCH_REQUIRED;
    if (why && !blocks_update)
        return true; /* until the update has begun without it */
    if (!waited && !need->pod)
        return false;
    /* A new leader learns from the status that a prefetch has failed, but not which. It assumes so only of
     * one that still has an error, or is older than its limit. */
    bool is_old = need->pod && plan->snapshot->wall_us - need->pod->created_us >= prefetch_limit_us(plan);
    const char *shown_pod = why || is_old || prefetch_fails_to_pull(need->pod) ? "" : NULL;
    bool expired = (waited && view.expired) || plan_is_shown_failed(plan, need->name, shown_pod);
    if (expired && plan->spec->pause)
        return false; /* a pause resets the failure */
    prefetch_wait(plan, need, is_not_started(plan, need, why));
    if (!expired) {
        prefetch_report_waiting(plan, slot, need, why);
        return true;
    }
    report_failed(plan, slot, need, why);
    if (!need->pod) /* admission may accept it later */
        prefetch_create(plan, slot, need);
    return true;
}
