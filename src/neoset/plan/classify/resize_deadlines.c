/* SPDX-License-Identifier: Apache-2.0
 *
 * Keeps the journal's wait for each pending resize open, and ends it. */
#include "neoset/plan/classify/classify.h"

void plan_track_resizes(struct plan *plan)
{
    EACH (slot, plan->slots, plan->slot_count) {
        /* A kubelet that never reports a CPU limit gives no sign that the resize is done; only the wait's
         * time does. So the wait stays open until the pod is patched. */
        if (slot->resize.state == RESIZE_VERIFIED && slot->resize.lacks_only_cpu_limit)
            plan_keep_pod_wait(plan, WAIT_RESIZE, slot->pod->name, plan_resize_limit_us(plan, slot), NULL);
        else if (slot->resize.state == RESIZE_VERIFIED ||
                 (slot->updated && plan_find_wait(plan, WAIT_RESIZE, KUBE_POD, slot->pod->name, 0, NULL)))
            plan_end_wait(plan, WAIT_RESIZE, KUBE_POD, slot->pod->name);
        if (!slot->awaits_resize)
            continue;
        plan_keep_wait(plan, (struct neoset_wait){.action = WAIT_RESIZE,
                                                  .resource = KUBE_POD,
                                                  .name = slot->pod->name,
                                                  .limit_us = plan_resize_limit_us(plan, slot),
                                                  .reason = "until its new CPU and memory are in force",
                                                  .held = plan->spec->pause || slot_lost_node(slot)});
        plan->waited_for = plan->waited_for ?: slot;
        plan_report(plan, MESSAGE_UPDATING, "%s is being resized: %s.", slot->pod->name, slot->resize.why);
        if (!slot->resize_is_late || plan->spec->pause)
            continue;
        CLEANUP_FREE char *failure = xasprintf("%s is not ready after its resize", slot->pod->name);
        plan_fail(plan, FAILURE_DEADLINE);
        explain_slow_start(plan, slot, failure);
    }
}
