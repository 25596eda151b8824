/* SPDX-License-Identifier: Apache-2.0
 *
 * Shortens a page's chronology: three or more routine events of one workload in a row become one row.
 *
 * Example: the twelve events of a smooth rollout read "Routine until 12:01:30: 3 pods deleted (db-2, db-1,
 * db-0); 3 pods created (db-2, db-1, db-0); 3 planned outages ended". */
#include "audit/render/postmortem/fold.h"

#include "audit/render/postmortem/phrases.h"

enum { RUN_MIN = 3, NAMES_SHOWN = 3 };

/* What a folded row counts. The other routine events follow from these. */
static const struct tally {
    enum event_type type;
    const char *noun, *verb;
    bool has_names;
} tallies[] = {
    {EVENT_PVC_CREATED, "PVC", "created", false},     {EVENT_PVC_EXPANDING, "PVC expansion", "began", false},
    {EVENT_PVC_EXPANDED, "PVC", "expanded", true},    {EVENT_POD_DELETED, "pod", "deleted", true},
    {EVENT_POD_CREATED, "pod", "created", true},      {EVENT_POD_UPDATED, "pod", "updated", true},
    {EVENT_POD_UP, "planned outage", "ended", false}, {EVENT_HOOK_SUCCEEDED, "hook", "succeeded", false},
    {EVENT_CREATED, "object", "created", false},      {EVENT_CHANGED, "object", "changed", false},
};

static bool is_routine_type(enum event_type type)
{
    switch (type) {
    case EVENT_POD_DOWN:
    case EVENT_HOOK_STARTED:
    case EVENT_POD_SCHEDULED:
    case EVENT_POD_READY:
    case EVENT_POD_GONE:
        return true;
    default:
        return ANY(tally, tallies, ARRAY_SIZE(tallies), tally->type == type);
    }
}

/* A person's step is never routine, nor is the recreation of a StatefulSet, or what happens in an incident.
 */
static bool is_routine(const struct event *event)
{
    if (event->severity != EVENT_INFO || event->incident)
        return false;
    if (!event->owner || event_is_of_owner(event) || event->is_of_eviction)
        return false;
    bool has_user = event->actor && !str_equal(event->actor, ACTOR_CONTROLLER);
    bool is_of_neosetctl = event->operation.journal && event->operation.journal->is_neosetctl;
    if (has_user || is_of_neosetctl)
        return false;
    /* Only that row says why the rollout went on with new pods. */
    return !event->ends_in_place && is_routine_type(event->type);
}

/* An event, and how many changes of leader and gaps came before it. */
struct item {
    const struct event *event;
    size_t period;
};

static int compare_objects(const struct item *left, const struct item *right)
{
    return COMPARE(left->period, right->period) ?: events_compare_workloads(left->event, right->event);
}

static int by_object_then_time(const void *a, const void *b)
{
    const struct item *left = a, *right = b;
    return compare_objects(left, right) ?: COMPARE(left->event, right->event);
}

static void add_tally(struct buf *text, const struct tally *tally, const struct item *run, size_t length)
{
    CLEANUP_BUF struct buf names = BUF_INIT(SIZE_MAX);
    size_t count = 0;
    EACH (item, run, length)
        if (item->event->type == tally->type && count++ < NAMES_SHOWN)
            buf_addf(&names, "%s%s", names.length ? ", " : "", item->event->name);
    if (count == 0)
        return;
    buf_addf(text, "%s%s %s", text->length ? "; " : "", phrase_count(count, tally->noun).text, tally->verb);
    if (tally->has_names)
        buf_addf(text, " (%s%s)", buf_text(&names), count > NAMES_SHOWN ? " and more" : "");
}

/* False if the run has nothing to count. */
static bool add_run(struct folded_events *rows, const struct review *review, const struct item *run,
                    size_t length)
{
    CLEANUP_BUF struct buf counts = BUF_INIT(SIZE_MAX);
    EACH (tally, tallies, ARRAY_SIZE(tallies))
        add_tally(&counts, tally, run, length);
    if (counts.length == 0)
        return false;
    char *text = xasprintf("Routine until %s: %s", phrase_time(review, run[length - 1].event->at_us).text,
                           buf_text(&counts));
    APPEND(rows->rows, rows->count, (struct folded_row){run->event, text});
    return true;
}

/* The number of routine events at the start of items. If a pod's trouble follows them, the run ends before
 * that pod's last steps, so that the reader sees what was done to it. */
static size_t run_length(const struct item *items, size_t count)
{
    size_t length = 0;
    while (length < count && compare_objects(items, &items[length]) == 0 && is_routine(items[length].event))
        length++;
    if (length == count || compare_objects(items, &items[length]) != 0)
        return length;
    const struct event *next = items[length].event;
    size_t first = length;
    while (first > 0 && !str_equal(items[first - 1].event->name, next->name))
        first--;
    if (first == 0 || next->severity == EVENT_INFO)
        return length;
    while (first > 0 && str_equal(items[first - 1].event->name, next->name))
        first--;
    return first;
}

/* A preemption is a trouble, a deletion and an outage. The outage's row says all of that. */
static bool repeats_preemption(const struct review *review, const struct event *event)
{
    bool is_trouble = event->type == EVENT_TROUBLE && str_equal(event->label, MEMBERS_PREEMPTED);
    bool is_deletion =
        event->type == EVENT_POD_TERMINATING && str_equal(event->state->reason, MEMBERS_PREEMPTED);
    if (!is_trouble && !is_deletion)
        return false;
    EACH (outage, review->notes.outages, review->notes.outage_count)
        if (llabs(outage->down_us - event->at_us) < SLACK_US &&
            str_equal(outage->reason, MEMBERS_PREEMPTED) && str_equal(outage->pod, event->name) &&
            str_equal(outage->namespace, event->namespace))
            return true;
    return false;
}

static bool is_told_elsewhere(const struct review *review, const struct event *event)
{
    bool is_back_off =
        event->warning && str_equal(event->warning->reason, "BackOff"); /* the crash has a row */
    return is_back_off || repeats_preemption(review, event);
}

static int by_place(const void *a, const void *b)
{
    return COMPARE(((const struct folded_row *)a)->event, ((const struct folded_row *)b)->event);
}

struct folded_events fold_routine(const struct review *review)
{
    const struct events *all = &review->chronology.events;
    CLEANUP_FREE struct item *items = xcalloc(all->count + 1, sizeof *items);
    for (size_t i = 0, period = 0; i < all->count; i++) {
        if (!all->items[i].owner)
            period++;
        items[i] = (struct item){&all->items[i], period};
    }
    SORT(items, all->count, by_object_then_time);
    struct folded_events rows = {0};
    for (size_t i = 0; i < all->count;) {
        size_t length = run_length(&items[i], all->count - i);
        if (length >= RUN_MIN && add_run(&rows, review, &items[i], length)) {
            rows.folded += length;
            i += length;
        } else {
            if (!is_told_elsewhere(review, items[i].event))
                APPEND(rows.rows, rows.count, (struct folded_row){items[i].event, NULL});
            i++;
        }
    }
    SORT(rows.rows, rows.count, by_place);
    return rows;
}

void folded_events_done(struct folded_events *events)
{
    EACH (row, events->rows, events->count)
        free(row->routine);
    free(events->rows);
}
