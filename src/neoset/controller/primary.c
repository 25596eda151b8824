/* SPDX-License-Identifier: Apache-2.0
 *
 * Warns of a NeoSet that has no primary or too many, with or without a rollout. No decision depends on this.
 */
#include "neoset/controller/tracking.h"

#include "journal/history.h"

/* In an ordinary failover, the election and the new label take a while. So the warning comes only after this
 * long without a primary. */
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

/* --- too many ------------------------------------------------------------------------------------------- */

static char *describe_overlap(const struct cached_set *set, const struct failovers *failovers)
{
    int count = set->spec.primary_count;
    CLEANUP_FREE char *expected =
        count > 0 ? xasprintf("spec.updateStrategy.primary.count is %d", count) : xstrdup("it had one");
    return xasprintf("%s has %d Ready primaries (%s), but %s. Writes can be lost: check the database and the "
                     "pods' labels.%s",
                     set->name, failovers->primaries, failovers->overlaps.open->primaries, expected,
                     count > 0 ? "" : " If it has shards, set spec.updateStrategy.primary.count.");
}

/* Whether the overlap has lasted age_us. If it has not, this schedules a reconcile for that time. */
static bool has_lasted(struct controller *controller, const struct set_group *group,
                       const struct outage *overlap, int64_t age_us)
{
    int64_t left_us = overlap->down_us + age_us - observer_now_us(controller->manager);
    if (left_us > 0)
        loop_wake_at(controller->loop, group->key, env_boot_us(controller->env) + left_us);
    return left_us <= 0;
}

void tracking_check_overlap(struct controller *controller, const struct set_group *group,
                            struct tracked_set *tracked)
{
    const struct outages *overlaps = &tracked->failovers.overlaps;
    if (overlaps->open && has_lasted(controller, group, overlaps->open, OVERLAP_SHARDS_US))
        failovers_follow_spec(&tracked->failovers, &tracked->outages, group,
                              observer_now_us(controller->manager));
    str_replace(&tracked->overlap_warning, NULL);
    if (!overlaps->open || !(group->set->shows_overlap || has_lasted(controller, group, overlaps->open,
                                                                     HISTORY_LONG_OVERLAP_S * US_PER_S))) {
        tracked->has_warned_of_overlap = false;
        return;
    }
    tracked->overlap_warning = describe_overlap(group->set, &tracked->failovers);
    if (tracked->has_warned_of_overlap || !controller_may_plan(controller))
        return;
    tracked->has_warned_of_overlap = true;
    follow_warning(controller, group, NEOSET_MULTIPLE_PRIMARIES, tracked->overlap_warning);
}

const char *controller_overlap_warning(const struct controller *controller, const struct set_group *group)
{
    const struct tracked_set *tracked = tracking_find(controller, group->key);
    return tracked && tracked->failovers.overlaps.open ? tracked->overlap_warning : NULL;
}

int controller_excess_primaries(const struct controller *controller, const struct set_group *group)
{
    const struct tracked_set *tracked = tracking_find(controller, group->key);
    return tracked && tracked->failovers.overlaps.open
               ? MAX(tracked->failovers.primaries - group->set->spec.primary_count, 0)
               : 0;
}
