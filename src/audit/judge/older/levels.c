/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes a workload's Ready levels from the notes of its outages, for the time before its first state.
 *
 * Each note has the number of Ready pods just after the pod went down or came back. Such a moment is a
 * transition here, and its count holds until the next one.
 *
 * Example: db-1 is down from second 100 to 130, and its notes count 2 and then 3 Ready pods. The levels are 3
 * until 100, 2 until 130, and 3 from then on. The first count follows from the note after it. */
#include "audit/judge/older/older.h"

#include "journal/history.h"

struct transition {
    struct workload_time time; /* since_us is when it happened */
    int outages;               /* +1 at the start of an outage or of a failed scale, and -1 at its end */
    int blind;                 /* the same for a blind time */
    int ready_change;          /* -1 if a pod went down, +1 if one came back, and else 0 */
    int ready, replicas;       /* after it; ready can be NOT_KNOWN */
    bool is_late;              /* it may have happened earlier, so it says nothing about the time before */
};

struct transitions {
    struct transition *items;
    size_t count;
};

/* A new pod has no outage, and neither has a pod of a deleted NeoSet. The first version noted none at all. */
static bool hides_changes(const struct whole_operation *operation)
{
    return !operation->is_recorded || IS_ONE_OF(operation->record.kind, "scale", HISTORY_KIND_DELETE);
}

void older_add_blind_time(struct older *older, struct incidents *incidents,
                          const struct whole_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    if (!str_equal(record->object, "NeoSet") || !hides_changes(operation))
        return;
    int64_t until_us = record->ended_us ?: INT64_MAX;
    if (members_have_states(&incidents->members, record->namespace, operation->owner, until_us))
        return;
    struct arena *arena = &incidents->notes.arena;
    const struct workload_time time = {arena_copy_text(arena, record->namespace),
                                       arena_copy_text(arena, operation->owner), record->begun_us, until_us};
    /* A scale completes when all of its replicas are available. */
    bool is_completed_scale = str_equal(record->kind, "scale") && str_equal(record->outcome, "completed");
    APPEND(older->blind_times, older->blind_count,
           (struct blind_time){time, is_completed_scale ? operation->replicas : NOT_KNOWN});
}

/* --- transitions ---------------------------------------------------------------------------------------- */

static void add_pair(struct transitions *all, struct workload_time time, struct transition start,
                     struct transition end)
{
    start.time = end.time = time;
    end.time.since_us = MAX(time.until_us, time.since_us + 1); /* so that it sorts after its start */
    APPEND(all->items, all->count, start);
    APPEND(all->items, all->count, end);
}

static void add_blind_time(struct transitions *all, const struct blind_time *blind)
{
    int ready = blind->ready_after;
    const struct transition start = {.blind = +1, .ready = NOT_KNOWN};
    const struct transition end = {.blind = -1, .ready = ready, .replicas = ready, .is_late = true};
    add_pair(all, blind->time, start, end);
}

static void add_outage(struct transitions *all, const struct pod_outage *outage)
{
    if (outage->has_members || outage->is_past)
        return;
    struct workload_time time = outage_time(outage);
    time.owner = time.owner ?: "unknown";
    bool is_failed_scale = !outage->pod;
    bool has_unknown_start = !outage->is_open && outage->bound != BOUND_EXACT;
    bool came_back = !outage->is_open && !outage->is_removed;
    const struct transition start = {.outages = +1,
                                     .ready_change = -1,
                                     .ready = outage->ready_down,
                                     .replicas = outage->replicas,
                                     .is_late = is_failed_scale || has_unknown_start};
    const struct transition end = {.outages = -1,
                                   .ready_change = came_back ? +1 : 0,
                                   .ready = outage->is_open ? NOT_KNOWN : outage->ready_up,
                                   .replicas = outage->replicas};
    add_pair(all, time, start, end);
}

/* By workload and time. Within one moment, an end comes before a start, because the recovery of one pod lets
 * the next go down. Pods that go down together count downwards, and pods that return together upwards. */
static int compare_transitions(const void *a, const void *b)
{
    const struct transition *left = a, *right = b;
    int order = workload_time_compare(&left->time, &right->time) ?: COMPARE(left->outages, right->outages);
    if (order != 0 || left->ready_change == 0)
        return order;
    return left->ready_change > 0 ? COMPARE(left->ready, right->ready) : COMPARE(right->ready, left->ready);
}

/* --- levels --------------------------------------------------------------------------------------------- */

/* What holds between two transitions. */
struct sweep {
    int64_t since_us;
    int ready, replicas;
    int outages, blind; /* how many are under way */
    bool is_none_ready; /* the last Ready pod went down, and none has returned */
};

static void take_transition(struct sweep *sweep, const struct transition *transition)
{
    sweep->outages += transition->outages;
    sweep->blind += transition->blind;
    sweep->ready = transition->ready;
    sweep->replicas = transition->replicas;
    if (transition->outages > 0)
        sweep->is_none_ready |= transition->ready == 0;
    else if (sweep->outages <= 0 || transition->ready_change > 0)
        sweep->is_none_ready = false;
}

/* The level up to the next transition, which is NULL after the last. */
static struct ready_level make_level(const struct sweep *sweep, const struct transition *next,
                                     int64_t until_us)
{
    struct ready_level level = {sweep->since_us,
                                until_us,
                                sweep->ready,
                                sweep->replicas,
                                .is_below = sweep->outages > 0,
                                .is_estimate = sweep->blind > 0};
    bool next_tells_count = next && next->ready >= 0 && !next->is_late;
    if (level.ready == NOT_KNOWN && next_tells_count) {
        level.ready = MAX(next->ready - next->ready_change, 0);
        level.replicas = next->replicas;
    }
    /* While pods are desired, only an outage that began with no Ready pod proves a count of 0. */
    bool desires_pods = sweep->outages > 0 || level.replicas > 0;
    if (sweep->is_none_ready)
        level.ready = 0;
    else if (level.ready == 0 && desires_pods)
        level.ready = NOT_KNOWN;
    return level;
}

/* The transitions are those of one workload, and end_us is when its states begin. */
static struct ready_levels count_ready(const struct transition *transitions, size_t count, int64_t end_us)
{
    struct ready_levels levels = {0};
    struct sweep sweep = {.ready = NOT_KNOWN};
    EACH (next, transitions, count) {
        if (sweep.since_us >= end_us)
            break;
        int64_t until_us = MIN(next->time.since_us, end_us);
        APPEND(levels.items, levels.count, make_level(&sweep, next, until_us));
        take_transition(&sweep, next);
        sweep.since_us = until_us;
    }
    if (sweep.since_us < end_us)
        APPEND(levels.items, levels.count, make_level(&sweep, NULL, end_us));
    return levels;
}

/* The levels from the workload's states follow those from its notes. */
static void add_workload(struct incidents *incidents, const struct transition *transitions, size_t count)
{
    const struct workload_time *of = &transitions->time;
    const struct workload *workload = members_find_workload(&incidents->members, of->namespace, of->owner);
    const struct ready_levels newer = workload ? workload->levels : (struct ready_levels){0};
    int64_t end_us = newer.count > 0 ? newer.items->since_us : INT64_MAX - 1;
    struct ready_levels levels = count_ready(transitions, count, end_us);
    EACH (level, newer.items, newer.count)
        APPEND(levels.items, levels.count, *level);
    APPEND(incidents->noted_levels, incidents->noted_level_count, (struct workload_levels){*of, levels});
}

void older_count_ready(struct older *older, struct incidents *incidents)
{
    struct transitions all = {0};
    EACH (blind, older->blind_times, older->blind_count)
        add_blind_time(&all, blind);
    EACH (outage, incidents->notes.outages, incidents->notes.outage_count)
        add_outage(&all, outage);
    EACH (scale, incidents->failed_scales, incidents->failed_scale_count)
        add_outage(&all, scale);
    SORT(all.items, all.count, compare_transitions);
    for (size_t first = 0, end = 0; first < all.count; first = end) {
        while (end < all.count && workload_compare(&all.items[first].time, &all.items[end].time) == 0)
            end++;
        add_workload(incidents, &all.items[first], end - first);
    }
    free(all.items);
    free(older->blind_times);
    *older = (struct older){0};
}
