/* SPDX-License-Identifier: Apache-2.0
 *
 * Ends the pods that went away under a leader whose entries were not read. The next leader notes each pod
 * that exists when it takes over, but not the absence of one that its own journal never had. So that pod
 * would seem to go on serving. The same holds for a leader's time that retention has removed, where the
 * cut takes the place of the takeover.
 *
 * Example: the last note of db-2 is "Ready" at 100. The journal of the leader from 200 to 300 is lost, and
 * that leader removed db-2. At 300, the next leader notes only db-0 and db-1. So db-2 gets the note "no
 * pod" at 300. */
#include "audit/join/members/members.h"

#include "audit/times.h"

/* The notes of one member, or of the workload itself, from all journals. */
struct run {
    struct noted_state *first, *end;
};

static bool is_same_workload(const struct noted_state *a, const struct noted_state *b)
{
    return str_equal(a->owner, b->owner) && str_equal(a->namespace, b->namespace);
}

/* The run that begins with this note. It is empty after the last one. */
static struct run run_from(struct noted_state *first, const struct member_notes *noted)
{
    struct run run = {first, first};
    const struct noted_state *all_end = noted->states + noted->state_count;
    while (run.end < all_end && is_same_workload(first, run.end) && str_equal(first->pod, run.end->pod))
        run.end++;
    return run;
}

/* The workload's first note after the gap, which the next leader wrote when it began; or NULL. */
static const struct noted_state *find_takeover(struct run own, const struct gap *gap)
{
    const struct noted_state *takeover = NULL;
    for (const struct noted_state *note = own.first; note < own.end; note++)
        if (note->noted_us >= gap->until_us && (!takeover || note->noted_us <= takeover->noted_us))
            takeover = note;
    return takeover;
}

/* Whether a note after the gap tells what the member was at the takeover. */
static bool is_known_at_takeover(struct run member, const struct gap *gap, const struct noted_state *takeover)
{
    for (const struct noted_state *note = member.first; note < member.end; note++) {
        bool is_of_later_pod = note->created_us > takeover->noted_us;
        if (note->noted_us < gap->until_us || is_of_later_pod)
            continue;
        bool is_of_first_list = note->noted_us <= takeover->noted_us + LIST_NOTES_US;
        if (is_of_first_list || note->uid)
            return true;
    }
    return false;
}

/* The member's last note before the end of the gap, or NULL. */
static const struct noted_state *find_last_before(struct run member, const struct gap *gap)
{
    const struct noted_state *last = NULL;
    for (const struct noted_state *note = member.first; note < member.end; note++)
        if (note->noted_us < gap->until_us && (!last || note->noted_us >= last->noted_us))
            last = note;
    return last;
}

/* A leader whose journal already has the pod compares the cluster with that note, and notes its end itself.
 */
static bool leader_knew_pod(struct run member, const struct gap *gap, const struct noted_state *takeover)
{
    const struct noted_state *last = NULL;
    for (const struct noted_state *note = member.first; note < member.end; note++)
        if (note->journal == takeover->journal && note->noted_us < gap->until_us)
            last = note;
    return last && last->uid;
}

/* The member had a pod before the gap, and no note says what became of it. */
static bool has_vanished(struct run member, const struct gap *gap, const struct noted_state *takeover)
{
    const struct noted_state *last = find_last_before(member, gap);
    if (!last || !last->uid)
        return false;
    return !is_known_at_takeover(member, gap, takeover) && !leader_knew_pod(member, gap, takeover);
}

/* Appends the note "no pod". */
static struct noted_state *add_end(struct noted_states *ends, struct run member,
                                   const struct noted_state *takeover, int64_t at_us)
{
    const struct noted_state *any = member.first;
    return APPEND(ends->items, ends->count,
                  (struct noted_state){.namespace = any->namespace,
                                       .owner = any->owner,
                                       .pod = any->pod,
                                       .since_us = at_us,
                                       .is_found = true,
                                       .journal = takeover->journal,
                                       .seq = takeover->seq,
                                       .noted_us = at_us,
                                       .folded_down_us = NOT_KNOWN});
}

/* Nobody lists the pods at retention's cut, so a missing note proves nothing there. A pod has only gone if
 * the member starts anew afterwards, or if the workload no longer has it. */
static void end_at_cut(struct noted_states *ends, struct run member, const struct gap *cut,
                       const struct noted_state *takeover, const struct notes *notes)
{
    struct noted_state *start = members_find_start_after_cut(member.first, member.end, cut, notes);
    if (start)
        start->was_absent = true;
    if (state_is_deleted(takeover) || !has_vanished(member, cut, takeover))
        return;
    if (start) {
        add_end(ends, member, takeover, takeover->noted_us)->was_absent = true;
        start->cut_us = 0; /* it now follows a known state */
        start->is_found = false;
    } else if (!state_has_replica(takeover, member.first->pod)) {
        /* A repeated count already held at the cut, and an end after the cut would have left a note. */
        add_end(ends, member, takeover, takeover->is_repeated ? cut->until_us : takeover->noted_us);
    }
}

/* For each member of the workload whose own notes are `own`. Their notes follow those. */
static void end_pods_lost_in_gap(struct noted_states *ends, const struct member_notes *noted, struct run own,
                                 const struct gap *gap, const struct notes *notes)
{
    const struct noted_state *takeover = find_takeover(own, gap);
    if (!takeover)
        return;
    for (struct run member = run_from(own.end, noted);
         member.first < member.end && is_same_workload(member.first, own.first);
         member = run_from(member.end, noted)) {
        if (gap->is_pruned)
            end_at_cut(ends, member, gap, takeover, notes);
        else if (has_vanished(member, gap, takeover))
            add_end(ends, member, takeover, takeover->noted_us);
    }
}

bool members_end_lost_pods(struct members *members, const struct notes *notes)
{
    struct member_notes *noted = &members->noted;
    if (noted->state_count == 0)
        return false;
    struct noted_states ends = {0};
    for (struct run run = run_from(noted->states, noted); run.first < run.end;
         run = run_from(run.end, noted)) {
        if (!state_is_of_workload(run.first))
            continue;
        EACH (gap, members->gaps, members->gap_count)
            if (gap->hides_changes_us && gap->until_us)
                end_pods_lost_in_gap(&ends, noted, run, gap, notes);
    }
    EACH (end, ends.items, ends.count)
        APPEND(noted->states, noted->state_count, *end);
    free(ends.items);
    return ends.count > 0;
}
