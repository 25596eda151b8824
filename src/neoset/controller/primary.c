/* SPDX-License-Identifier: Apache-2.0
 *
 * Warns of a NeoSet that has no primary, with or without a rollout. No decision depends on this. */
#include "neoset/controller/tracking.h"

/* An election, and the label that follows it, take a while. */
enum { GRACE_S = 30 };

void tracking_check_primary(struct controller *controller, const struct set_group *group,
                            struct tracked_set *tracked)
{
    if (!failovers_lack_primary(&tracked->failovers, &tracked->outages, group->set)) {
        tracked->no_primary_boot_us = 0;
        tracked->has_warned_of_primary = false;
        return;
    }
    int64_t now_us = env_boot_us(controller->env);
    if (!tracked->no_primary_boot_us)
        tracked->no_primary_boot_us = now_us;
    int64_t due_us = tracked->no_primary_boot_us + GRACE_S * US_PER_S;
    if (now_us < due_us) {
        loop_wake_at(controller->loop, group->key, due_us);
        return;
    }
    if (tracked->has_warned_of_primary || !controller_may_plan(controller))
        return;
    tracked->has_warned_of_primary = true;
    CLEANUP_FREE char *note = xasprintf(
        "No Ready pod has matched the primary's selector %s for %d s. Check the database and the labels "
        "(kubectl get pods -n %s --show-labels).",
        group->set->primary_text, GRACE_S, group->namespace);
    follow_warning(controller, group, NEOSET_NO_PRIMARY, note);
}

bool controller_lacks_primary(const struct controller *controller, const struct set_group *group)
{
    const struct tracked_set *tracked = tracking_find(controller, group->key);
    return tracked && tracked->no_primary_boot_us;
}
