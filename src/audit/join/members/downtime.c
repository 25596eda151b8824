/* SPDX-License-Identifier: Apache-2.0
 *
 * Adds up a workload's levels to its downtime. No I/O.
 *
 * Example: of 2 pods, 1 serves from 100 to 130, none until 140, and 1 until 150. That makes 50 seconds
 * below the desired count, and 10 without a Ready pod.
 *
 * A fold says how long a flapping pod served, but not when. So in the levels, the pod counts for the whole
 * fold as what it mostly was, and the sums are corrected here. If the only pod counts as serving for a
 * fold of 60 seconds, but served for 45 of them, then no pod was Ready for 15 seconds. */
#include "audit/join/members/downtime.h"

#include "audit/load/record.h"

/* The part of a fold in which its pod alone decided whether any pod served, and whether all did. */
struct fold_share {
    const struct noted_state *fold; /* or NULL */
    int64_t only_us, needed_us;
};

/* The pod counts as serving in the levels, but was down for the part of its share that it cannot have served.
 */
static void add_fold(struct downtime *sum, const struct fold_share *share)
{
    const struct noted_state *fold = share->fold;
    if (!fold)
        return;
    int64_t served_us = fold->since_us - fold->folded_us - fold->folded_down_us;
    sum->none_ready_us += MAX(share->only_us - served_us, 0);
    sum->below_desired_us += MAX(share->needed_us - served_us, 0);
}

/* The pod counts as down in the levels, but was so for no longer than the fold says. */
static void subtract_fold(struct downtime *sum, const struct fold_share *share)
{
    const struct noted_state *fold = share->fold;
    if (!fold)
        return;
    sum->none_ready_us -= MAX(share->only_us - fold->folded_down_us, 0);
    sum->below_desired_us -= MAX(share->needed_us - fold->folded_down_us, 0);
}

static void follow_serving_fold(struct downtime *sum, struct fold_share *share,
                                const struct ready_level *level, int64_t length_us)
{
    if (share->fold != level->fold) {
        add_fold(sum, share);
        *share = (struct fold_share){.fold = level->fold};
    }
    share->only_us += level->ready == 1 ? length_us : 0;
    share->needed_us += level->ready == level->replicas ? length_us : 0;
}

static void follow_down_fold(struct downtime *sum, struct fold_share *share, const struct ready_level *level,
                             int64_t length_us)
{
    if (share->fold != level->down_fold) {
        subtract_fold(sum, share);
        *share = (struct fold_share){.fold = level->down_fold};
    }
    share->only_us += level->ready == 0 ? length_us : 0;
    share->needed_us += level->ready + 1 == level->replicas ? length_us : 0;
}

static void keep_fewest_ready(struct downtime *sum, const struct ready_level *level)
{
    bool is_known_shortage = level->is_below && level->ready >= 0 && level->replicas > 0;
    bool is_first = sum->replicas == 0;
    if (is_known_shortage && (is_first || level->ready < sum->fewest_ready)) {
        sum->fewest_ready = level->ready;
        sum->replicas = level->replicas;
    }
}

void downtime_add_time(struct downtime *sum, const struct ready_levels *levels, int64_t since_us,
                       int64_t until_us)
{
    struct fold_share serving = {0}, down = {0};
    for (const struct ready_level *level = levels_from(levels, since_us);
         level && level->since_us <= until_us; level = levels_next(levels, level)) {
        int64_t length_us = MIN(level->until_us, until_us) - MAX(level->since_us, since_us);
        bool ends_record = !levels_next(levels, level) && level->until_us <= until_us;
        bool is_still_unwell = ends_record && level->well_us == INT64_MAX;
        if (length_us <= 0 && !is_still_unwell)
            continue;
        sum->none_ready_us += level->ready == 0 ? length_us : 0;
        sum->below_desired_us += level->is_below ? length_us : 0;
        sum->at_zero_us += level_is_at_zero(level) ? length_us : 0;
        bound_add(&sum->bound, bound_sum(level->bound, bound_at_least_if(is_still_unwell)));
        keep_fewest_ready(sum, level);
        follow_serving_fold(sum, &serving, level, length_us);
        follow_down_fold(sum, &down, level, length_us);
    }
    add_fold(sum, &serving);
    subtract_fold(sum, &down);
}

/* reasons is a list such as "Error, OOMKilled". */
static bool has_reason(const char *reasons, const char *reason)
{
    for (const char *at = strstr(reasons, reason); at && *at; at = strstr(at + 1, reason))
        if ((at == reasons || at[-1] == ' ') && strcspn(at, ",") == strlen(reason))
            return true;
    return false;
}

void downtime_add_failover(struct downtime *sum, const struct failover *failover,
                           const struct workload_time *range)
{
    sum->tracks_primary = true;
    sum->no_primary_us +=
        MAX(MIN(failover->up_us, range->until_us) - MAX(failover->down_us, range->since_us), 0);
    if (str_equal(failover_kind(failover), UNPLANNED_FAILOVER))
        sum->failover_count++;
    bound_add(&sum->primary_bound, failover->bound);
}

void downtime_add_outage(struct downtime *sum, const struct pod_outage *outage, struct arena *arena)
{
    enum { REASONS_BYTES_MAX = 4096 };
    sum->tracks_primary |= outage->tracks_primary;
    if (outage->pod)
        sum->outage_count++;
    if (!outage->has_members)
        bound_add(&sum->bound, outage->bound);
    if (outage->reason && strlen(sum->reasons) < REASONS_BYTES_MAX &&
        !has_reason(sum->reasons, outage->reason)) {
        CLEANUP_FREE char *reasons =
            xasprintf("%s%s%s", sum->reasons, *sum->reasons ? ", " : "", outage->reason);
        sum->reasons = arena_copy_text(arena, reasons);
    }
}

int downtime_compare(const struct downtime *a, const struct downtime *b)
{
    int order = COMPARE(MAX(a->none_ready_us, a->no_primary_us), MAX(b->none_ready_us, b->no_primary_us));
    return order ?: COMPARE(a->below_desired_us, b->below_desired_us);
}
