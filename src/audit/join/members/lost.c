/* SPDX-License-Identifier: Apache-2.0
 *
 * Ends the pods that went away under a leader whose entries were not read. The next leader notes each pod
 * that exists when it takes over, but not the absence of one that its own journal never had. So that pod
 * would seem to go on serving. The same holds for a leader's time that retention has removed, where the cut
 * takes the place of the takeover. */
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

/* A leader whose journal already has the pod compares the cluster with that note, and notes its end itself.
 */
static bool leader_knew_pod(const struct noted_state *first, const struct noted_state *end,
                            const struct gap *gap, const struct noted_state *takeover)
{
    const struct noted_state *last = NULL;
    for (const struct noted_state *note = first; note < end; note++)
        if (note->journal == takeover->journal && note->noted_us < gap->until_us)
            last = note;
    return last && last->uid;
}

/* The member's notes are from first to end. */
static void add_end(struct noted_states *ends, struct noted_state *first, const struct noted_state *end,
                    const struct gap *gap, const struct noted_state *takeover, const struct notes *notes)
{
    struct noted_state *start = gap->is_pruned ? members_find_start_after_cut(first, end, gap, notes) : NULL;
    if (start)
        start->was_absent = true;
    /* Nobody lists the pods at retention's cut, so a missing note proves nothing there. */
    if (gap->is_pruned && (state_is_deleted(takeover) || (state_has_replica(takeover, first->pod) && !start)))
        return;
    const struct noted_state *last = find_unconfirmed(first, end, gap, takeover);
    if (!last || !last->uid || leader_knew_pod(first, end, gap, takeover))
        return;
    /* A repeated count already held at the cut, and an end after the cut would have left a note. */
    int64_t at_us = gap->is_pruned && takeover->is_repeated && !start ? gap->until_us : takeover->noted_us;
    APPEND(ends->items, ends->count,
           (struct noted_state){last->namespace, last->owner, last->pod, .since_us = at_us, .is_found = true,
                                .was_absent = start != NULL, .journal = takeover->journal,
                                .seq = takeover->seq, .noted_us = at_us, .folded_down_us = NOT_KNOWN});
    if (start) { /* it now follows a known state */
        start->cut_us = 0;
        start->is_found = false;
    }
}

bool members_end_lost_pods(struct members *members, const struct notes *notes)
{
    struct member_notes *noted = &members->noted;
    struct noted_states ends = {0};
    const struct noted_state *all_end = noted->states + noted->state_count, *own = NULL;
    const struct noted_state **takeovers =
        xcalloc(members->gap_count + 1, sizeof(const struct noted_state *));
    for (struct noted_state *first = noted->states, *end = first; first < all_end; first = end) {
        while (end < all_end && is_same_workload(first, end) && str_equal(first->pod, end->pod))
            end++;
        if (!*first->pod) /* a workload's own notes precede its members' */
            own = first;
        if (!own || !is_same_workload(first, own))
            continue;
        for (size_t i = 0; i < members->gap_count; i++) {
            const struct gap *gap = &members->gaps[i];
            if (!gap->hides_changes_us || !gap->until_us)
                continue;
            if (first == own)
                takeovers[i] = find_takeover(first, end, gap);
            else if (takeovers[i])
                add_end(&ends, first, end, gap, takeovers[i], notes);
        }
    }
    free((void *)takeovers);
    for (size_t i = 0; i < ends.count; i++)
        APPEND(noted->states, noted->state_count, ends.items[i]);
    free(ends.items);
    return ends.count > 0;
}
