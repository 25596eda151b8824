/* SPDX-License-Identifier: Apache-2.0
 *
 * The fingerprints of an update's writes: "<write>/<revision>". Rejections are remembered by them. */
#include "neoset/plan/emit.h"

char *plan_fingerprint(enum pod_write write, const char *revision)
{
    static const char *const names[] = {[WRITE_ANNOUNCE] = "announce",
                                        [WRITE_RESIZE] = "resize",
                                        [WRITE_CLOSE_GATE] = "drain",
                                        [WRITE_PATCH] = "update",
                                        [WRITE_DELETE] = "recreate"};
    PRE(write != WRITE_NONE);
    return xasprintf("%s/%s", names[write], revision);
}

bool plan_is_for_update(const struct plan *plan, const struct refusal *refusal, enum pod_write write)
{
    for (enum pod_write each = WRITE_ANNOUNCE; each <= WRITE_DELETE; each++) {
        CLEANUP_FREE char *fingerprint = plan_fingerprint(each, plan->update_revision->name);
        if ((write == WRITE_NONE || write == each) && str_equal(refusal->fingerprint, fingerprint))
            return true;
    }
    return false;
}
