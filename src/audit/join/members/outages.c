/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the outages that every report shows, which are called rows. No I/O.
 *
 * A member's states say when its pod did not serve. Those times are its downs, and each down that is an
 * outage becomes a row with the same times. The controller also writes a pair of `down` and `up` notes for an
 * outage, here called a note. A note only lends what the states lack: the reason, the operation, and the
 * number of Ready pods.
 *
 * Example, in seconds:
 *
 *     pod    downs              note                               rows
 *     db-0   100-130            100-131, Updating, in rollout 7    100-130, Updating, in rollout 7
 *     db-1   200-210, 250-260   200-260, Error                     200-210 and 250-260
 *     db-2   400-405            none                               400-405, with the reason in its states
 *
 * Some times have no states: a reconstructed past, all of a journal up to 0.8, and what retention has
 * removed. There, a note is a row as it is, and so it is if the states have missed its outage. */
#include "audit/join/members/members.h"
#include "audit/load/record.h"
#include "journal/history.h"

struct making {
    const struct audit_filter *range;
    const struct notes *notes;
    bool *is_lent; /* for each note: whether a row has taken it */
    struct pod_outage *rows;
    size_t count;
};

static const struct noted_states *find_member(const struct members *members, const struct pod_outage *outage)
{
    return members_find_member(members, outage->namespace, outage->owner, outage->pod);
}

/* --- linking downs and notes ---------------------------------------------------------------------------- */

/* The states do not show who took a pod down, but the note of an update does. Only a StatefulSet's update
 * deletes the pod, so only there does the down's first state begin with such a deletion. */
static void mark_as_update(const struct noted_states *member, struct member_down *down, const char *owner)
{
    struct noted_state *first = &member->items[down->first - member->items];
    down->is_asked = true;
    first->is_update = owner_is_statefulset(owner);
}

/* Gives the outage to each down that overlaps it, unless that has another which begins nearer to it. This
 * runs first with the notes, and at the end with the rows. Marking a down a second time changes nothing. */
static void link_downs(const struct noted_states *member, struct member_down *downs, size_t count,
                       const struct pod_outage *outage)
{
    for (size_t i = downs_find(downs, count, outage->down_us); i < count; i++) {
        struct member_down *down = &downs[i];
        if (down->since_us > outage->up_us)
            break;
        int64_t apart_us = llabs(down->since_us - outage->down_us);
        if (!down->outage || apart_us < llabs(down->since_us - down->outage->down_us))
            down->outage = outage;
        if (outage->is_update && apart_us < SLACK_US)
            mark_as_update(member, down, outage->owner);
    }
}

static void link_outages(const struct members *members, const struct notes *notes)
{
    EACH (outage, notes->outages, notes->outage_count) {
        const struct noted_states *member = find_member(members, outage);
        if (!member || outage->is_past || outage->lacks_note)
            continue;
        link_downs(member, member->downs, member->down_count, outage);
        link_downs(member, member->folds, member->fold_count, outage);
    }
}

static bool has_outage_in(const struct member_down *downs, size_t count, const struct pod_outage *note)
{
    for (size_t i = downs_find(downs, count, note->down_us); i < count; i++) {
        if (downs[i].since_us > note->up_us)
            return false;
        if (downs[i].is_outage)
            return true;
    }
    return false;
}

static bool states_show_outage(const struct noted_states *member, const struct pod_outage *note)
{
    return has_outage_in(member->downs, member->down_count, note) ||
           has_outage_in(member->folds, member->fold_count, note);
}

/* --- the row of a down ---------------------------------------------------------------------------------- */

/* The first reason or exit in the down's states, or else how the down began. */
static void take_reason_from_states(struct pod_outage *row, const struct member_down *down)
{
    row->exit_code = NOT_KNOWN;
    for (const struct noted_state *state = down->first; state; state = down_next_state(down, state)) {
        if (state->reason) {
            row->reason = state->reason;
            return;
        }
        const struct member_container *failed = state_find_failure(state);
        if (failed) {
            row->reason = failed->exit_reason ?: "Error";
            row->exit_code = failed->exit_code;
            return;
        }
    }
    if (state_is_deleted(down->first))
        row->reason = HISTORY_REASON_DELETED;
    else
        row->reason = down->is_asked ? HISTORY_REASON_UPDATING : HISTORY_REASON_NOT_READY;
}

static void take_counts_from_levels(struct pod_outage *row, const struct workload *workload)
{
    const struct ready_level *level = workload_level_after(workload, row);
    row->ready_down = level_proven_ready(level);
    row->ready_up = NOT_KNOWN;
    row->replicas = level ? level->replicas : NOT_KNOWN;
}

static struct pod_outage row_without_note(const struct member_down *down)
{
    const struct noted_state *first = down->first;
    return (struct pod_outage){.namespace = first->namespace,
                               .pod = first->pod,
                               .owner = first->owner,
                               .node = (down->left ?: first)->node,
                               .lacks_note = true,
                               .operation = {first->journal, 0},
                               .journal = first->journal,
                               .seq = first->seq,
                               .noted_us = first->noted_us};
}

static void take_times(struct pod_outage *row, const struct member_down *down)
{
    row->down_us = down->since_us;
    row->up_us = MAX(down->until_us, down->since_us);
    row->served_us = down->served_us;
    row->bound = down_length_bound(down);
    row->is_open = down->is_open;
    row->is_removed = down->is_removed;
}

/* A pod that was down already in its first state has no states for the time before. If its note is older, the
 * row begins with that. */
static void extend_before_states(struct pod_outage *row, const struct pod_outage *note)
{
    row->down_us = MIN(row->down_us, note->down_us);
    bool lacks_start = !note->is_open && bound_may_be_longer(note->bound);
    bound_add(&row->bound, bound_at_least_if(lacks_start));
}

/* The watch of the pods can be ahead of the one that shows the scale-down. */
static bool is_scale_down(const struct member_down *down)
{
    return down->is_asked && down->is_removed && down->until_us - down->since_us < SLACK_US;
}

static bool needs_row(const struct making *making, const struct noted_states *member,
                      const struct member_down *down)
{
    /* Only the notes of the range were loaded, so a down that has one belongs to the range. A note also knows
     * that a pod had served before, where the states show it as starting. */
    if (down->outage)
        return down->is_outage || !states_show_outage(member, down->outage);
    if (!down->is_outage || is_scale_down(down))
        return false;
    return record_overlaps(making->range, down->since_us, down->is_open ? 0 : down->until_us);
}

/* The first down of a note has all that the note says, and only its own times. */
static struct pod_outage first_row_of_note(const struct noted_states *member, const struct member_down *down)
{
    const struct pod_outage *note = down->outage;
    struct pod_outage row = *note;
    take_times(&row, down);
    /* If only the states have its end, they judge it too, even before all members are known. */
    row.has_members |= note->is_open && !down->is_open;
    bool began_before_states = note == member->found_outage && down == member->downs;
    /* A flapping pod can have served since its note began. */
    if (began_before_states && !note->is_flapping)
        extend_before_states(&row, note);
    return row;
}

/* A down without a note, or a later down of one. The note's reason and counts describe only its first down,
 * so this row takes them from the states. It keeps the note's operation. */
static struct pod_outage row_from_states(const struct workload *workload, const struct member_down *down)
{
    const struct pod_outage *note = down->outage;
    struct pod_outage row = note ? *note : row_without_note(down);
    take_times(&row, down);
    row.has_members = true;
    row.is_update = false;
    take_counts_from_levels(&row, workload);
    /* The states of a fold were left out of the journal, so only a note has their reason. */
    bool is_fold = down->first->folded_us == down->since_us;
    if (!note || !is_fold)
        take_reason_from_states(&row, down);
    return row;
}

static void add_row(struct making *making, const struct workload *workload, const struct noted_states *member,
                    const struct member_down *down)
{
    bool *is_lent = down->outage ? &making->is_lent[down->outage - making->notes->outages] : NULL;
    bool is_first_of_note = is_lent && !*is_lent;
    struct pod_outage row =
        is_first_of_note ? first_row_of_note(member, down) : row_from_states(workload, down);
    APPEND(making->rows, making->count, row);
    if (is_lent)
        *is_lent = true;
}

/* It also unlinks the downs from the notes, which are about to be freed. */
static void add_rows(struct making *making, const struct workload *workload,
                     const struct noted_states *member, struct member_down *downs, size_t count)
{
    EACH_MUTABLE (down, downs, count) {
        if (needs_row(making, member, down))
            add_row(making, workload, member, down);
        down->outage = NULL;
    }
}

/* --- all rows ------------------------------------------------------------------------------------------- */

/* For a note that no row has taken. */
static bool is_row_by_itself(const struct members *members, const struct pod_outage *note)
{
    return !note->has_members || !states_show_outage(find_member(members, note), note);
}

void members_make_outages(struct members *members, const struct audit_filter *range, struct notes *notes)
{
    CLEANUP_FREE bool *is_lent = xcalloc(notes->outage_count + 1, sizeof *is_lent);
    struct making making = {.range = range, .notes = notes, .is_lent = is_lent};
    link_outages(members, notes);
    EACH (workload, members->workloads, members->workload_count)
        EACH_MUTABLE (member, workload->members, workload->member_count) {
            add_rows(&making, workload, member, member->downs, member->down_count);
            add_rows(&making, workload, member, member->folds, member->fold_count);
            member->found_outage = NULL;
        }
    for (size_t i = 0; i < notes->outage_count; i++)
        if (!is_lent[i] && is_row_by_itself(members, &notes->outages[i]))
            APPEND(making.rows, making.count, notes->outages[i]);
    free(notes->outages);
    notes->outages = making.rows;
    notes->outage_count = making.count;
    SORT(notes->outages, notes->outage_count, notes_compare_times);
    link_outages(members, notes); /* each down now points to its row */
}
