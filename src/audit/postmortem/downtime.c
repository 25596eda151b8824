/* SPDX-License-Identifier: Apache-2.0
 *
 * The downtime of each NeoSet in a review, which includes new replicas that did not start. */
#include "audit/postmortem/review.h"

#include "journal/history.h"

static int compare_owners(const void *a, const void *b)
{
    const struct model_outage *left = a, *right = b;
    return strcmp(left->namespace, right->namespace) ?: strcmp(left->owner ?: "", right->owner ?: "");
}

static int worst_first(const void *a, const void *b)
{
    const struct downtime *left = a, *right = b;
    return downtime_compare(right, left) ?: strcmp(left->owner, right->owner);
}

/* Extends the shortage over the replicas that never started. Their waits outlast a scale that is replaced. */
static void add_unstarted(const struct review *review, const struct model_operation *scale, int before,
                          struct model_outage *shortage)
{
    int started = 0, unstarted = 0;
    for (size_t i = 0; i < review->activity_count; i++) {
        const struct activity *activity = &review->activities[i];
        const struct model_part *last = &scale->parts[scale->part_count - 1];
        if (!activity->wait || activity->journal != last->journal || activity->begin->operation != last->id)
            continue;
        started += str_equal(activity->begin->action, "ready") && str_equal(activity->wait->outcome, "done");
        if (!model_never_started(activity->wait))
            continue;
        unstarted++;
        if (activity->end_us > shortage->up_us) {
            shortage->up_us = activity->end_us;
            shortage->bound = activity->bound;
        }
    }
    if (unstarted > 0 && !shortage->reason)
        shortage->reason = HISTORY_REASON_NOT_READY;
    if (unstarted > 0 && before + started == 0 && scale->part_count == 1)
        shortage->ready_down = 0;
}

static void add_shortages(struct review *review, struct model_outage **list, size_t *count)
{
    for (size_t i = 0; i < review->operation_count; i++) {
        const struct model_operation *scale = &review->operations[i];
        struct model_outage shortage;
        if (!downtime_find_shortage(review->audit, scale, &review->arena, &shortage))
            continue;
        add_unstarted(review, scale, (int)strtol(scale->record.come_from, NULL, 10), &shortage);
        APPEND(*list, *count, shortage);
    }
    for (size_t i = 0; i < review->incidents.sign_count; i++) {
        const struct model_outage *shortage = review->incidents.signs[i].shortage;
        if (shortage && str_equal(shortage->reason, MEMBERS_WORKLOAD_DELETED) &&
            review_overlaps(review, shortage->down_us, shortage->up_us) &&
            model_filter_covers(&review->scope, shortage->owner, NULL, NULL))
            APPEND(*list, *count, *shortage);
    }
}

void review_sum_downtime(struct review *review)
{
    const struct model_notes *notes = &review->notes;
    CLEANUP_FREE struct model_outage *all = NULL;
    size_t count = 0;
    add_shortages(review, &all, &count);
    for (size_t i = 0; i < notes->outage_count; i++)
        APPEND(all, count, notes->outages[i]);
    for (size_t i = 0; i < notes->failover_count; i++)
        APPEND(all, count, notes->failovers[i]);
    SORT(all, count, compare_owners);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && compare_owners(&all[first], &all[end]) == 0)
            end++;
        APPEND(review->downtimes, review->downtime_count,
               downtime_sum(&all[first], end - first, &review->incidents.members, &review->scope,
                            &review->arena));
    }
    SORT(review->downtimes, review->downtime_count, worst_first);
}
