/* SPDX-License-Identifier: Apache-2.0
 *
 * The times during which a NeoSet has no primary: no Ready pod matches updateStrategy.primary.selector. Each
 * is an outage whose `ordinal` is the former primary and whose `successor` is the next one. If the label
 * moves to a pod before the former primary loses it, the outage has no length.
 *
 * And the overlaps: the times during which it has more Ready primaries than updateStrategy.primary.count or,
 * without that field, several after it had one. No I/O; all times are wall times. */
#pragma once

#include "neoset/model/observed/outage.h"

enum { FAILOVER_NO_POD = -1 }; /* as from neoset_pod_ordinal() */
/* Without primary.count, several primaries that last this long are taken for shards. */
#define OVERLAP_SHARDS_US (3600 * US_PER_S)

struct failovers {
    struct outages outages; /* at most one is open */
    uint64_t selector_hash; /* 0 before the first failovers_resync() */
    int holder;             /* the last pod that was the only primary, or FAILOVER_NO_POD */
    int primaries;
    struct outages overlaps; /* at most one is open */
    int64_t sharded_us;      /* when several primaries were last normal; 0: never */
};

/* `pods` has the outages of the group's pods, and is up to date. group->set must exist. */

/* Catches up with a list of pods, after a time without events. */
void failovers_resync(struct failovers *failovers, const struct outages *pods, const struct set_group *group,
                      int64_t now_us);
/* before (NULL for a new pod) is about to be replaced by after (NULL for a deleted pod). */
void failovers_observe(struct failovers *failovers, const struct outages *pods, const struct set_group *group,
                       const struct cached_pod *before, const struct cached_pod *after, int64_t now_us);
/* The NeoSet's spec has changed, or an overlap has lasted OVERLAP_SHARDS_US. */
void failovers_follow_spec(struct failovers *failovers, const struct outages *pods,
                           const struct set_group *group, int64_t now_us);
/* No primary is expected any more, as after the NeoSet's deletion. */
void failovers_close(struct failovers *failovers, bool is_watched, int64_t now_us);
/* The NeoSet needs a primary and has none. That is normal until its pods have started for the first time. */
bool failovers_lack_primary(const struct failovers *failovers, const struct outages *pods,
                            const struct cached_set *set);
