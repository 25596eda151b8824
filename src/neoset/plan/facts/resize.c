/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a pod's resize is pending, in force or has failed. act/resize.c has the order of the writes. */
#include "neoset/plan/facts/facts.h"

/* Within this time after a resize, a kubelet that enforces CPU limits reports the new one, or that it is
 * still at work. One that does neither is taken to run with cpuCFSQuota: false. */
#define CPU_LIMIT_REPORTED_US (10 * US_PER_S)

/* A resize that restarts containers also gets the pod's grace period for each, because the kubelet stops one
 * after the other. */
int64_t plan_resize_limit_us(const struct plan *plan, const struct slot *slot)
{
    int64_t stopped = slot->resize.restarts ? slot->pod->state->resize_count : 0;
    return (plan->spec->readiness_timeout_seconds + stopped * slot->pod->grace_seconds) * US_PER_S;
}

/* A new leader gives every wait more time. A deadline that the status shows as missed stays missed. */
static bool is_shown_late(const struct plan *plan, const struct slot *slot, int64_t spent_us)
{
    const struct cached_set *set = plan->set;
    if (!set->failed_pod || set->observed_generation != set->generation)
        return false;
    return str_equal(set->failed_pod, slot->pod->name) || spent_us >= plan_resize_limit_us(plan, slot);
}

void plan_observe_resize(struct plan *plan, struct slot *slot)
{
    slot->resize = resize_check(slot->pod, slot->seen, plan->snapshot->boot_us);
    slot->awaits_resize = slot->resize.state == RESIZE_PENDING && slot_is_live(slot);
    if (!slot->awaits_resize)
        return;
    plan_requeue_at(plan, slot->resize.again_boot_us);
    struct neoset_wait_view view;
    (void)plan_find_wait(plan, WAIT_RESIZE, KUBE_POD, slot->pod->name, plan_resize_limit_us(plan, slot),
                         &view);
    /* A kubelet with cpuCFSQuota: false never reports a CPU limit. If nothing else is missing, only the time
     * tells that the resize is done. */
    bool may_be_done = slot->resize.lacks_only_cpu_limit && slot->pod->resize == POD_RESIZE_NONE;
    bool has_waited_enough = view.expired || (may_be_done && view.spent_us >= CPU_LIMIT_REPORTED_US);
    if (slot->resize.lacks_only_cpu_limit && has_waited_enough) {
        slot->resize.state = RESIZE_VERIFIED;
        slot->awaits_resize = false;
    } else if (slot->resize.is_starting && (view.expired || is_shown_late(plan, slot, view.spent_us))) {
        slot->resize_is_late = true;
    } else if (view.expired) {
        slot->resize.state = RESIZE_FAILED;
    } else if (may_be_done && !plan->spec->pause && !slot_lost_node(slot)) {
        plan_requeue_for_wait(plan, &view, CPU_LIMIT_REPORTED_US);
    }
}
