/* SPDX-License-Identifier: Apache-2.0
 *
 * The request of each write of a pod's update. It checks that the write fits the pod's phase. */
#include "neoset/plan/internal.h"

#include "base/injected_bug.h"

struct step_request *plan_update_request(const struct plan *plan, const struct slot *slot,
                                         enum update_phase to, enum pod_write write)
{
    static const enum step_kind kinds[] = {[WRITE_ANNOUNCE] = STEP_UPDATE_IN_PLACE,
                                           [WRITE_RESIZE] = STEP_RESIZE_POD,
                                           [WRITE_CLOSE_GATE] = STEP_GATE,
                                           [WRITE_PATCH] = STEP_UPDATE_IN_PLACE,
                                           [WRITE_DELETE] = STEP_DELETE};
    PRE(phase_may_follow(slot->phase, to) || PLANT("write-before-decision") ||
        PLANT("done-pods-moved-again") || PLANT("patched-until-proven") ||
        PLANT("terminating-is-deleted-again"));
    struct step_request *request = plan_pod_request(plan, kinds[write], slot->pod, "rollout");
    request->fingerprint = plan_fingerprint(write, plan->next.update_revision);
    request->lowers_availability = true;
    return request;
}
