/* SPDX-License-Identifier: Apache-2.0
 *
 * Ends the pods that went away under a leader whose entries were not read. The next leader notes each pod
 * that exists when it takes over, but not the absence of one that its own journal never had. So that pod
 * would seem to go on serving. */
#include "audit/join/members/members.h"

#include "audit/times.h"

static bool is_same_workload(const struct noted_state *a, const struct noted_state *b)
{
    return str_equal(a->owner, b->owner) && str_equal(a->namespace, b->namespace);
}

/* The member's notes are from first to end. Returns its last one before the gap, or NULL if a later
 * one tells what it was at the takeover. */
static const struct noted_state *find_unconfirmed(const struct noted_state *first,
                                                  const struct noted_state *end, const struct gap *gap,
                                                  const struct noted_state *takeover)
{
    const struct noted_state *last = NULL;
    for (const struct noted_state *note = first; note < end; note++) {
        bool is_listed = note->noted_us <= takeover->noted_us + LIST_NOTES_US;
        if (note->noted_us >= gap->until_us && (is_listed || note->uid) &&
            note->created_us <= takeover->noted_us)
            return NULL;
        if (note->noted_us < gap->until_us && (!last || note->noted_us >= last->noted_us))
            last = note;
    }
    return last;
}

/* The workload's notes are from first to end. Returns the one that held when the next leader began, or NULL.
 */
static const struct noted_state *find_takeover(const struct noted_state *first, const struct noted_state *end,
                                               const struct gap *gap)
{
    const struct noted_state *takeover = NULL;
    for (const struct noted_state *note = first; note < end; note++)
        if (note->noted_us >= gap->until_us && (!takeover || note->noted_us <= takeover->noted_us))
            takeover = note;
    return takeover;
}

/* Then that leader compares the cluster with its own note, and notes the pod's end itself. */
static bool leader_knew_pod(const struct noted_state *first, const struct noted_state *end,
                            const struct gap *gap, const struct noted_state *takeover)
{
    const struct noted_state *last = NULL;
    for (const struct noted_state *note = first; note < end; note++)
        if (note->journal == takeover->journal && note->noted_us < gap->until_us)
            last = note;
    return last && last->uid;
}

static bool desires(const struct noted_state *own, const char *pod)
{
    int64_t ordinal = member_ordinal(pod);
    return ordinal >= own->start && ordinal - own->start < own->replicas;
}

static void find_ends(struct member_notes *noted, const struct notes *notes, const struct gap *gap,
                      struct noted_states *ends)
{
    const struct noted_state *all_end = noted->states + noted->state_count, *takeover = NULL;
    for (struct noted_state *first = noted->states, *end = first; first < all_end; first = end) {
        while (end < all_end && is_same_workload(first, end) && str_equal(first->pod, end->pod))
            end++;
        if (!*first->pod) { /* a workload's own notes precede its members' */
            takeover = find_takeover(first, end, gap);
            continue;
        }
        if (!takeover || !is_same_workload(first, takeover))
            continue;
        /* Nobody lists the pods at retention's cut, so a missing note proves nothing there. */
        struct noted_state *start =
            gap->is_pruned ? members_find_start_after_cut(first, end, gap, notes) : NULL;
        if (gap->is_pruned && (state_is_deleted(takeover) || (desires(takeover, first->pod) && !start)))
            continue;
        const struct noted_state *last = find_unconfirmed(first, end, gap, takeover);
        if (!last || !last->uid || leader_knew_pod(first, end, gap, takeover))
            continue;
        APPEND(ends->items, ends->count,
               (struct noted_state){last->namespace, last->owner, last->pod, .since_us = takeover->noted_us,
                                    .is_found = true, .journal = takeover->journal, .seq = takeover->seq,
                                    .noted_us = takeover->noted_us, .folded_down_us = NOT_KNOWN});
        if (start) { /* it now follows a known state */
            start->cut_us = 0;
            start->is_found = false;
        }
    }
}

bool members_end_lost_pods(struct members *members, const struct notes *notes)
{
    struct member_notes *noted = &members->noted;
    struct noted_states ends = {0};
    for (size_t i = 0; i < members->gap_count; i++)
        if (members->gaps[i].hides_changes_us && members->gaps[i].until_us)
            find_ends(noted, notes, &members->gaps[i], &ends);
    for (size_t i = 0; i < ends.count; i++)
        APPEND(noted->states, noted->state_count, ends.items[i]);
    free(ends.items);
    return ends.count > 0;
}
