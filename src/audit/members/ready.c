/* SPDX-License-Identifier: Apache-2.0
 *
 * A workload's Ready pods over time, and the times in which it had none. */
#include "audit/members/members.h"

#include "audit/query/records.h"

struct sweep {
    struct workload *workload;
    const struct member_state **starts;
    size_t count;
    int64_t known_us; /* before this, a member can be missing */
    const struct member_state *own;
    int ready, released;
    bool has_served;
};

static void add_starts(struct sweep *sweep, const struct member_states *member)
{
    const struct member_state *first = member->items;
    if (first->is_repeated)
        sweep->known_us = MAX(sweep->known_us, first->since_us);
    for (size_t i = 0; i < member->count; i++)
        APPEND(sweep->starts, sweep->count, &member->items[i]);
}

static int by_start(const void *a, const void *b)
{
    const struct member_state *left = *(const struct member_state *const *)a,
                         *right = *(const struct member_state *const *)b;
    return COMPARE(left->since_us, right->since_us) ?: COMPARE(left, right);
}

void states_sort(const struct member_state **list, size_t count)
{
    if (count > 1)
        qsort(list, count, sizeof(const struct member_state *), by_start);
}

static void add_level(struct workload *workload, struct ready_level level)
{
    struct ready_level *last = workload->level_count ? &workload->levels[workload->level_count - 1] : NULL;
    if (last && last->ready == level.ready && last->replicas == level.replicas)
        last->until_us = level.until_us;
    else
        APPEND(workload->levels, workload->level_count, level);
}

/* Continues the last standstill through this level. False if it has ended. */
static bool continue_standstill(struct standstill *last, const struct ready_level *level,
                                enum standstill_kind kind, bool is_found)
{
    if (!last->whole_us && level->ready >= level->replicas && (level->ready != 0 || last->wanted_us))
        last->whole_us = level->since_us;
    if (!last->is_open)
        return false;
    if (!last->wanted_us && level->replicas > 0)
        last->wanted_us = level->since_us;
    last->is_open = level->ready == 0 && kind <= last->kind;
    last->has_recovered = level->ready > 0;
    if (last->is_open) {
        last->until_us = level->until_us;
        last->whole_us = 0;
    } else if (is_found) {
        last->bound |= BOUND_AT_MOST;
    }
    return last->is_open;
}

static void take_level(struct sweep *sweep, int64_t since_us, int64_t until_us, bool is_found)
{
    struct workload *workload = sweep->workload;
    bool is_deleted = state_is_deleted(sweep->own);
    /* Pods that another controller has taken are not down. */
    const struct ready_level level = {since_us, until_us,
                                      is_deleted && sweep->released ? MODEL_UNKNOWN : sweep->ready,
                                      is_deleted ? 0 : sweep->own->replicas};
    add_level(workload, level);
    enum standstill_kind kind = is_deleted       ? STANDSTILL_DELETED
                                : level.replicas ? STANDSTILL_DOWN
                                                 : STANDSTILL_SCALED;
    size_t count = workload->standstill_count;
    struct standstill *last = count > 0 ? &workload->standstills[count - 1] : NULL;
    bool was_stopped = last && last->is_open && last->kind == STANDSTILL_SCALED && !last->wanted_us;
    bool lasts = last && continue_standstill(last, &level, kind, is_found);
    /* The deletion of a stopped workload takes no pod down. */
    if (level.ready != 0 || sweep->released || (was_stopped && is_deleted))
        sweep->has_served = level.ready > 0;
    else if (!lasts && sweep->has_served)
        APPEND(workload->standstills, workload->standstill_count,
               (struct standstill){kind, since_us, until_us, .replicas = level.replicas,
                                   .bound = is_found ? BOUND_MIXED : BOUND_EXACT, .is_open = true});
}

void members_count_ready(struct workload *workload)
{
    const struct member_state *own = workload->own.items;
    if (!own)
        return;
    struct sweep sweep = {.workload = workload,
                          .own = own,
                          .known_us = own->is_found && !own->is_repeated ? own->noted_us : own->since_us};
    add_starts(&sweep, &workload->own);
    for (size_t i = 0; i < workload->member_count; i++)
        add_starts(&sweep, &workload->members[i]);
    states_sort(sweep.starts, sweep.count);
    for (size_t i = 0; i < sweep.count; i++) {
        const struct member_state *state = sweep.starts[i], *previous = state->previous;
        sweep.own = *state->pod ? sweep.own : state;
        sweep.ready += state->is_ready - (previous && previous->is_ready);
        sweep.released += state->is_released - (previous && previous->is_released);
        bool is_last = i + 1 == sweep.count;
        int64_t since_us = MAX(state->since_us, sweep.known_us);
        int64_t until_us = is_last ? MAX(state->until_us, since_us) : sweep.starts[i + 1]->since_us;
        if (is_last || until_us > since_us)
            take_level(&sweep, since_us, until_us, state->is_found);
    }
    free(sweep.starts);
}

static int compare_time(const void *time, const void *item)
{
    const struct ready_level *level = item;
    int64_t at_us = *(const int64_t *)time;
    return at_us < level->since_us ? -1 : at_us >= level->until_us;
}

static const struct ready_level *level_at(const struct workload *workload, int64_t at_us)
{
    if (!workload || workload->level_count == 0)
        return NULL;
    return bsearch(&at_us, workload->levels, workload->level_count, sizeof *workload->levels, compare_time);
}

int64_t workload_none_ready_us(const struct workload *workload, int64_t since_us, int64_t until_us)
{
    const struct ready_level *level = level_at(workload, since_us);
    if (!level)
        return MODEL_UNKNOWN;
    int64_t sum_us = 0;
    for (; level < workload->levels + workload->level_count && level->since_us < until_us; level++)
        if (level->ready == 0)
            sum_us += MIN(level->until_us, until_us) - MAX(level->since_us, since_us);
    return sum_us;
}
