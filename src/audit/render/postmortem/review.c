/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds and ranks the operations of a review.
 *
 * The ranks decide which operations a page shows. For example, a rollout with a crash comes before its
 * rollback, that before a smooth rollout, and that before a mere edit. */
#include "audit/render/postmortem/review.h"

#include "audit/judge/trouble.h"

/* From least to most. */
enum severity {
    SEVERITY_EDIT,
    SEVERITY_SECONDARY, /* it accompanies the operation that a reader asks about */
    SEVERITY_ROUTINE,
    SEVERITY_NOTABLE,
    SEVERITY_TROUBLE,

};

/* A pod that was drained from its node and is Ready again did no more harm than an update. */
static bool is_routine_drain(const struct whole_operation *event)
{
    return str_equal(event->reason, "EvictionByEvictionAPI") && event->record.ended_us &&
           event->failures == 0;
}

/* A rollback has the trouble that it cures, so it ranks below the rollout that brought that trouble. */
static enum severity severity_class(const struct whole_operation *event)
{
    const char *kind = event->record.kind;
    if (operation_troubled_workload(event) && !is_routine_drain(event))
        return operation_is_rollback(event) ? SEVERITY_NOTABLE : SEVERITY_TROUBLE;
    if (operation_is_removal(event))
        return SEVERITY_NOTABLE;
    if (event->is_edit || event->observed.is_found)
        return SEVERITY_EDIT;
    return IS_ONE_OF(kind, "hooks", "cleanup", "settings") ? SEVERITY_SECONDARY : SEVERITY_ROUTINE;
}

/* Positive if a matters more: by the kind of harm, then by outage, then the newer. */
static int compare_severity(const struct whole_operation *a, const struct whole_operation *b)
{
    int order = COMPARE(severity_class(a), severity_class(b)) ?: COMPARE(a->outage_us, b->outage_us);
    return order ?: operations_compare(a, b);
}

size_t review_rank(const struct review *review, const struct whole_operation *operation)
{
    size_t rank = 0;
    /* Among equals the newer matters more, so this order reaches the limit soonest. */
    for (size_t i = review->operation_count; i-- > 0 && rank < REVIEW_RANK_MAX;)
        if (compare_severity(&review->operations[i], operation) > 0)
            rank++;
    return rank;
}

static int by_workload(const void *a, const void *b)
{
    const struct event *left = *(const struct event *const *)a, *right = *(const struct event *const *)b;
    return events_compare_workloads(left, right) ?: COMPARE(left, right);
}

void review_index_events(struct review *review)
{
    const struct events *events = &review->chronology.events;
    review->by_workload = xcalloc(events->count + 1, sizeof(const struct event *));
    for (size_t i = 0; i < events->count; i++)
        review->by_workload[i] = &events->items[i];
    qsort(review->by_workload, events->count, sizeof(const struct event *), by_workload);
}

const struct event *const *review_events_of(const struct review *review, const char *namespace,
                                            const char *owner, const struct event *const **ret_end)
{
    const struct event key = {.namespace = namespace, .owner = owner};
    const struct event *const *all = review->by_workload;
    size_t count = review->chronology.events.count;
    *ret_end = all + COUNT_LEADING(all, count, each, events_compare_workloads(*each, &key) <= 0);
    return all + COUNT_LEADING(all, count, each, events_compare_workloads(*each, &key) < 0);
}

bool review_is_ongoing(const struct review *review, int64_t until_us)
{
    if (until_us < review->known_until_us - SLACK_US || review_ends_before(review, until_us) ||
        review->audit->now_us - review->known_until_us >= SILENT_US)
        return false;
    return ANY(journal, review->audit->journals, review->audit->count,
               journal->meta->lives && !journal->is_neosetctl && audit_reads(review->audit, journal));
}

const struct whole_operation *review_find_operation(const struct review *review, struct part_ref part)
{
    return part.id ? FIND(each, review->operations, review->operation_count, operation_has_part(each, part))
                   : NULL;
}

bool review_is_of_focus(const struct review *review, const struct event *event)
{
    const struct whole_operation *focus = review->focus;
    if (!focus)
        return false;
    if (!focus->is_unplanned)
        return event->operation.journal == focus->journal && event->operation.id == focus->record.id;
    /* See trouble_shown_us(). */
    int64_t delay_max_us = event->type == EVENT_TROUBLE ? SAME_CHANGE_US : 0;
    EACH (trouble, focus->notes.troubles, focus->notes.trouble_count) {
        int64_t delay_us = event->at_us - trouble->at_us;
        if (delay_us >= 0 && delay_us <= delay_max_us && str_equal(trouble->name, event->name))
            return true;
    }
    return false;
}

static bool is_same_object(const struct whole_operation *a, const struct whole_operation *b)
{
    return str_equal(a->record.name, b->record.name) && str_equal(a->record.namespace, b->record.namespace) &&
           str_equal(a->record.object, b->record.object);
}

const struct whole_operation *review_find_undo(const struct review *review,
                                               const struct whole_operation *rollout)
{
    if (!str_equal(rollout->record.kind, "rollout") || operation_is_rollback(rollout) ||
        rollout->verdict.is_replaced)
        return NULL;
    if (rollout == review->focus && review->next_release.is_undo)
        return &review->next_release;
    const struct whole_operation *end = review->operations + review->operation_count;
    for (const struct whole_operation *later = rollout + 1; later < end; later++) {
        if (!is_same_object(later, rollout))
            continue;
        if (later->is_undo || str_equal(later->record.kind, HISTORY_KIND_UNDO))
            return later;
        if (str_equal(later->record.kind, "rollout"))
            break;
    }
    return NULL;
}
