/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/join/members/downtime.h"

#include "audit/load/record.h"

/* The time in which a fold's member decided whether any pod served, and whether all did. */
struct fold_share {
    const struct noted_state *fold;
    int64_t only_us, needed_us;
};

/* A fold says how long its pod served, but not when. It was down for at least the rest of its share. */
static void add_fold(struct downtime *sum, struct fold_share *share, const struct noted_state *next)
{
    const struct noted_state *fold = share->fold;
    if (fold == next)
        return;
    if (fold) {
        int64_t served_us = fold->since_us - fold->folded_us - fold->folded_down_us;
        sum->none_ready_us += MAX(share->only_us - served_us, 0);
        sum->below_desired_us += MAX(share->needed_us - served_us, 0);
    }
    *share = (struct fold_share){.fold = next};
}

/* A pod that counts as down in its fold was so for no longer than the fold says. */
static void subtract_fold(struct downtime *sum, struct fold_share *share, const struct noted_state *next)
{
    const struct noted_state *fold = share->fold;
    if (fold == next)
        return;
    if (fold) {
        sum->none_ready_us -= MAX(share->only_us - fold->folded_down_us, 0);
        sum->below_desired_us -= MAX(share->needed_us - fold->folded_down_us, 0);
    }
    *share = (struct fold_share){.fold = next};
}

void downtime_add_time(struct downtime *sum, const struct ready_levels *levels, int64_t since_us,
                       int64_t until_us)
{
    struct fold_share share = {0}, down_share = {0};
    for (const struct ready_level *level = levels_from(levels, since_us);
         level && level->since_us <= until_us; level = levels_next(levels, level)) {
        int64_t length_us = MIN(level->until_us, until_us) - MAX(level->since_us, since_us);
        bool lasts =
            level->well_us == INT64_MAX && !levels_next(levels, level) && level->until_us <= until_us;
        if (length_us <= 0 && !lasts)
            continue;
        add_fold(sum, &share, level->fold);
        share.only_us += level->ready == 1 ? length_us : 0;
        share.needed_us += level->ready == level->replicas ? length_us : 0;
        subtract_fold(sum, &down_share, level->down_fold);
        down_share.only_us += level->ready == 0 ? length_us : 0;
        down_share.needed_us += level->ready + 1 == level->replicas ? length_us : 0;
        sum->none_ready_us += level->ready == 0 ? length_us : 0;
        sum->below_desired_us += level->is_below ? length_us : 0;
        sum->at_zero_us += level_is_at_zero(level) ? length_us : 0;
        bound_add(&sum->bound, bound_sum(level->bound, bound_at_least_if(lasts)));
        if (level->is_below && level->ready >= 0 && level->replicas > 0 &&
            (sum->replicas == 0 || level->ready < sum->fewest_ready)) {
            sum->fewest_ready = level->ready;
            sum->replicas = level->replicas;
        }
    }
    add_fold(sum, &share, NULL);
    subtract_fold(sum, &down_share, NULL);
}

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
    sum->failover_count += str_equal(failover_kind(failover), UNPLANNED_FAILOVER);
    bound_add(&sum->primary_bound, failover->bound);
}

void downtime_add_outage(struct downtime *sum, const struct pod_outage *outage, struct arena *arena)
{
    enum { REASONS_BYTES_MAX = 4096 };
    sum->tracks_primary |= outage->tracks_primary;
    sum->outage_count += outage->pod != NULL;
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
