/* SPDX-License-Identifier: Apache-2.0
 *
 * Where the time of a down went. Its phases follow each other without a gap, so they add up to it. */
#pragma once

#include "audit/join/members/members.h"

enum phase_kind {
    PHASE_TERMINATING,
    PHASE_NO_POD,
    PHASE_UNSCHEDULED,
    PHASE_SETUP, /* volumes, the sandbox or an image: a pod's status does not say which */
    PHASE_INIT,
    PHASE_RESTART,
    PHASE_RUNNING,
    PHASE_NODE_LOST,
    PHASE_FOLDED,
    PHASE_UNRECORDED,
    PHASE_KINDS
};

struct phase {
    enum phase_kind kind;
    int64_t since_us, until_us;
    int64_t served_us;                      /* only in a fold */
    const struct noted_state *first, *last; /* for a fold or a gap: the state after it */
};

/* A down, or a part of one. Deleting or updating a pod that is down begins a new part, to show what cured it.
 */
struct down_part {
    const struct workload *workload;
    const struct member_down *down;
    int64_t since_us, until_us;
    const struct noted_state *first;
    const struct noted_state *next; /* that begins the next part, or NULL */
    struct phase *phases;
    size_t phase_count;
};

struct down_parts {
    struct down_part *items;
    size_t count;
};

/* Appends the workload's parts that overlap this time, by member and then oldest first. */
void down_parts_add(struct down_parts *parts, const struct members *members, const struct workload *workload,
                    int64_t since_us, int64_t until_us);
/* The same for the folds in which a member mostly served. */
void down_parts_add_folds(struct down_parts *parts, const struct members *members,
                          const struct workload *workload);
/* Oldest first. */
void down_parts_sort(struct down_parts *parts);
void down_parts_done(struct down_parts *parts);
enum bound down_part_bound(const struct down_part *part);

/* For a long time without a pod: a lower pod that was down for most of it, or NULL. */
const char *phase_find_lower_pod(const struct workload *workload, const struct phase *phase);
/* The init container that runs while the others wait for it, or NULL. */
const struct member_container *state_find_running_init(const struct noted_state *state);

static inline int64_t phase_length_us(const struct phase *phase)
{
    return MAX(phase->until_us - phase->since_us - phase->served_us, 0);
}

static inline bool phase_is_hidden(const struct phase *phase)
{
    return phase->kind == PHASE_FOLDED || phase->kind == PHASE_UNRECORDED;
}

static inline bool down_part_is_first(const struct down_part *part)
{
    return part->first == part->down->first;
}
