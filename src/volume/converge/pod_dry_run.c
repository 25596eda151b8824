/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks that admission lets the pods be orphaned (volume/orphan_check.h). A full disk cannot wait until a
 * rule is corrected, so the check follows the expansion, just before the first write to a pod. A plan runs it
 * too. */
#include "volume/converge/internal.h"

#include "kube/response.h"
#include "volume/orphan_check.h"

/* Each rerun repeats the check. Under a slow webhook, a check of all pods could use up every run's timeout.
 */
#define ROUND_US (20 * US_PER_S)

struct queued_pod {
    const cJSON *pod;
    int64_t created_us;
    size_t position; /* in the list */
};

static int compare_ages(const void *a, const void *b)
{
    const struct queued_pod *left = a, *right = b;
    return COMPARE(left->created_us, right->created_us) ?: COMPARE(left->position, right->position);
}

/* A round may run out of time before all pods are checked. The oldest goes first, because it is the most
 * likely to predate an admission rule. */
static void queue_pods(struct converge *converge)
{
    const cJSON *pods = converge->snapshot->pods;
    struct pod_queue *queue = &converge->pod_check.queue;
    free(queue->items);
    *queue =
        (struct pod_queue){.items = xcalloc((size_t)cJSON_GetArraySize(pods) + 1, sizeof(*queue->items))};
    JSON_EACH (pod, pods) {
        if (!orphan_check_is_due(converge->snapshot->set, pod, converge->pod_check.passed))
            continue;
        queue->items[queue->count] = (struct queued_pod){pod, kube_object_created_us(pod), queue->count};
        queue->count++;
    }
    SORT(queue->items, queue->count, compare_ages);
}

static const cJSON *oldest_unchecked_pod(struct converge *converge)
{
    bool is_out_of_time = converge->pod_check.passed_boot_us - converge->pod_check.round_boot_us >= ROUND_US;
    struct pod_queue *queue = &converge->pod_check.queue;
    if (!queue->items || !converge->pod_check.passed)
        queue_pods(converge);
    for (; queue->next < queue->count; queue->next++) {
        const cJSON *pod = queue->items[queue->next].pod;
        /* A pod that could not be annotated is likely to reject the garbage collector's update too, so it is
         * checked however late it is. */
        if (!is_out_of_time || safeguard_was_rejected(converge, pod))
            return pod;
    }
    return NULL;
}

bool choose_pod_check(struct converge *converge)
{
    if (!converge->pod_check.passed)
        converge->pod_check.round_boot_us = converge->snapshot->boot_us;
    const cJSON *pod = oldest_unchecked_pod(converge);
    if (!pod)
        return false;
    converge->object = pod;
    converge_go(converge, CONVERGE_CHECK_POD);
    return true;
}

struct unjournaled_request check_pod_request(struct converge *converge)
{
    return orphan_check_request(converge->object);
}

static void refuse(struct converge *converge, enum orphan_verdict verdict, const struct kube_answer *response)
{
    CLEANUP_FREE char *rejection = converge_explanation(converge, response);
    CLEANUP_FREE char *why =
        orphan_check_refusal(converge->snapshot->set, converge->object, verdict, rejection);
    CLEANUP_FREE char *advice = advice_without_recreation(converge);
    converge->pod_check.has_failed = true;
    end_after_safeguards(converge, ERROR_REFUSED,
                         xasprintf("StatefulSet %s cannot be recreated. %s%s", converge->name, why, advice));
}

static void warn_of_override(struct converge *converge, const struct kube_answer *response)
{
    if (converge->mode.is_controller)
        return;
    CLEANUP_FREE char *rejection = converge_explanation(converge, response);
    converge_warn(converge, CONVERGE_CHECK_POD,
                  orphan_check_warning(converge->snapshot->set, converge->object, rejection));
}

void check_pod_response(struct converge *converge, const struct kube_answer *response, int64_t boot_us)
{
    enum orphan_purpose purpose = converge->mode.is_declared ? ORPHAN_FOR_DECLARED_SIZES : ORPHAN_FOR_RESIZE;
    enum orphan_verdict verdict =
        orphan_check_verdict(purpose, converge->snapshot->set, converge->object, response);
    if (verdict == ORPHAN_LATER) {
        converge_retry_dry_run(converge, response);
        converge->pod_check.has_failed = converge_has_ended(converge) && kube_is_webhook_failure(response);
        return;
    }
    if (verdict == ORPHAN_OVERRIDDEN) {
        warn_of_override(converge, response);
    } else if (verdict != ORPHAN_PASSED) {
        refuse(converge, verdict, response);
        return;
    }
    converge->retries.transient = 0;
    converge->pod_check.passed_boot_us = boot_us;
    converge->pod_check.passed = converge->pod_check.passed ?: json_new_object();
    json_add_bool(converge->pod_check.passed, kube_object_uid(converge->object), true);
    converge->pod_check.queue.next++;
    if (str_equal(converge->checks.passed_uid, kube_object_uid(converge->snapshot->set)))
        choose_delete(converge);
    else
        finish_first_checks(converge);
}
