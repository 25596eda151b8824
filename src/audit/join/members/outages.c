/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the outages that every report shows, which are called rows. No I/O.
 *
 * A controller records a pod's downtime twice, and each record has facts that the other lacks:
 *
 * - The member's states say when the pod did not serve. Those times are its downs and its folds.
 *
 * - A pair of `down` and `up` notes, here called a note, says why. It has the reason, the operation and the
 *   number of Ready pods, and whether a pod that was found down had ever served. But its times can be wrong:
 *   one note covers all outages of a flapping pod, and a note's end is lost with its leader's journal.
 *
 * So the states decide the times, and the notes add the rest:
 *
 * 1. Each down gets the overlapping note that begins nearest to it (link_outages).
 * 2. Each down that is an outage becomes a row: its note, with the times of the down (add_row). If it has no
 *    note of its own, the reason and the count come from the states too.
 * 3. A note whose outage no down shows stays as it is (settle_note). So do all notes of a time
 *    without states, as in journals up to 0.8, and all reconstructed outages.
 * 4. The rows replace the notes, and the downs are linked again, now to their rows.
 *
 * Example, in seconds:
 *
 *     pod    downs              note                               rows
 *     db-0   100-130            100-130, Updating, in rollout 7    that note
 *     db-1   200-210, 250-260   200-260, flapping                  200-210 and 250-260
 *     db-2   300-320            from 300 on, and its end is lost   300-320, with that note's reason
 *     db-3   400-405            none                               400-405, with the reason in its states
 *
 * The rows of db-1 to db-3 are marked `is_corrected`, and the notes of db-1 and db-2 go to `overruled`. From
 * those two, judge/releases.h corrects the reports that read no states. */
#include "audit/join/members/members.h"
#include "audit/load/record.h"
#include "journal/history.h"

struct making {
    const struct members *members;
    const struct audit_filter *range;
    struct notes *notes;
    size_t *row_counts; /* for each note: how many rows it explains */
    struct pod_outage *rows;
    size_t count;
};

static const struct noted_states *find_member(const struct members *members, const struct pod_outage *outage)
{
    return members_find_member(members, outage->namespace, outage->owner, outage->pod);
}

/* Counts through the member's downs, and then through its folds. NULL after the last. */
static struct member_down *down_or_fold(const struct noted_states *member, size_t index)
{
    if (index < member->down_count)
        return &member->downs[index];
    index -= member->down_count;
    return index < member->fold_count ? &member->folds[index] : NULL;
}

/* --- linking downs and notes ---------------------------------------------------------------------------- */

/* Gives each down that overlaps the outage that one, unless another begins nearer to it. */
static void link_downs(const struct noted_states *member, struct member_down *downs, size_t count,
                       const struct pod_outage *outage)
{
    for (size_t i = downs_find(downs, count, outage->down_us);
         i < count && downs[i].since_us <= outage->up_us; i++) {
        struct member_down *down = &downs[i];
        int64_t apart_us = llabs(down->since_us - outage->down_us);
        if (!down->outage || apart_us < llabs(down->since_us - down->outage->down_us))
            down->outage = outage;
        if (outage->is_update && apart_us < SLACK_US) {
            down->is_asked = true;
            member->items[down->first - member->items].is_update = owner_is_statefulset(outage->owner);
        }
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
    for (size_t i = downs_find(downs, count, note->down_us); i < count && downs[i].since_us <= note->up_us;
         i++)
        if (downs[i].is_outage)
            return true;
    return false;
}

static bool states_show_outage(const struct noted_states *member, const struct pod_outage *note)
{
    return has_outage_in(member->downs, member->down_count, note) ||
           has_outage_in(member->folds, member->fold_count, note);
}

/* --- the rows of downs ---------------------------------------------------------------------------------- */

/* For a down that no note of its own explains. */
static void take_reason(struct pod_outage *row, const struct member_down *down)
{
    row->exit_code = NOT_KNOWN;
    for (const struct noted_state *state = down->first; state; state = down_next_state(down, state)) {
        const struct member_container *failed = state_find_failure(state);
        row->reason = state->reason ?: failed ? failed->exit_reason ?: "Error" : NULL;
        if (failed && !state->reason)
            row->exit_code = failed->exit_code;
        if (row->reason)
            return;
    }
    if (state_is_deleted(down->first))
        row->reason = HISTORY_REASON_DELETED;
    else
        row->reason = down->is_asked ? HISTORY_REASON_UPDATING : HISTORY_REASON_NOT_READY;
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

static void take_counts(struct pod_outage *row, const struct workload *workload)
{
    const struct ready_level *level = workload_level_after(workload, row);
    row->ready_down = level_proven_ready(level);
    row->ready_up = NOT_KNOWN;
    row->replicas = level ? level->replicas : NOT_KNOWN;
}

/* One process dates a change twice, a moment apart. The note's time then stays, as released exports have it.
 */
static int64_t prefer_noted(int64_t at_us, int64_t noted_us)
{
    return llabs(at_us - noted_us) < SAME_CHANGE_US ? noted_us : at_us;
}

static void take_times(struct pod_outage *row, const struct noted_states *member,
                       const struct member_down *down)
{
    /* A flapping pod can have served since its note began. */
    bool began_before_states = down == member->downs && down->outage &&
                               down->outage == member->found_outage && !down->outage->is_flapping;
    bool lacks_start = began_before_states && !row->is_open && bound_may_be_longer(row->bound);
    int64_t since_us = began_before_states ? MIN(down->since_us, row->down_us) : down->since_us;
    row->down_us = prefer_noted(since_us, row->down_us);
    row->up_us = MAX(prefer_noted(down->until_us, row->up_us), row->down_us);
    row->served_us = down->served_us;
    row->bound = bound_sum(down_length_bound(down), bound_at_least_if(lacks_start));
    row->is_open = down->is_open;
    row->is_removed = down->is_removed;
}

static bool has_same_times(const struct pod_outage *a, const struct pod_outage *b)
{
    bool ends_alike = a->up_us == b->up_us && a->is_open == b->is_open && a->is_removed == b->is_removed;
    return ends_alike && a->down_us == b->down_us && a->served_us == b->served_us && a->bound == b->bound;
}

/* The watch of the pods can be ahead of the one that shows the scale-down. */
static bool is_scale_down(const struct member_down *down)
{
    return down->is_asked && down->is_removed && down->until_us - down->since_us < SLACK_US;
}

/* Even before all members are known, a later state can end an outage whose last note is lost. The states then
 * give all of its rows, also one that is still open. */
static bool has_lost_its_end(const struct noted_states *member, const struct pod_outage *note)
{
    const struct member_down *down;
    for (size_t i = 0; note->is_open && (down = down_or_fold(member, i)); i++)
        if (down->outage == note && !down->is_open)
            return true;
    return false;
}

static bool needs_row(const struct making *making, const struct noted_states *member,
                      const struct member_down *down)
{
    const struct pod_outage *note = down->outage;
    if (!note)
        return down->is_outage && !is_scale_down(down) &&
               record_overlaps(making->range, down->since_us, down->is_open ? 0 : down->until_us);
    if (!note->has_members && !has_lost_its_end(member, note))
        return false;
    /* Only a note can know that a pod which the states show as starting had served before. */
    return down->is_outage || !states_show_outage(member, note);
}

static void overrule(struct making *making, const struct pod_outage *note)
{
    APPEND(making->notes->overruled, making->notes->overruled_count, *note);
}

static void add_row(struct making *making, const struct workload *workload, const struct noted_states *member,
                    const struct member_down *down)
{
    const struct pod_outage *note = down->outage;
    struct pod_outage row = note ? *note : row_without_note(down);
    row.has_members = true;
    take_times(&row, member, down);
    bool is_first_of_note = note && making->row_counts[note - making->notes->outages]++ == 0;
    bool has_own_note = is_first_of_note && !note->is_flapping;
    if (!has_own_note) {
        take_counts(&row, workload);
        row.is_update &= is_first_of_note;
        bool is_fold = down->first->folded_us == down->since_us;
        if (!note || !is_fold)
            take_reason(&row, down);
    }
    row.is_corrected = !has_own_note || !has_same_times(&row, note);
    if (is_first_of_note && row.is_corrected)
        overrule(making, note);
    APPEND(making->rows, making->count, row);
}

/* It also unlinks the member from the notes, which are about to be freed. */
static void add_rows(struct making *making, const struct workload *workload, struct noted_states *member)
{
    struct member_down *down;
    for (size_t i = 0; (down = down_or_fold(member, i)); i++)
        if (needs_row(making, member, down))
            add_row(making, workload, member, down);
    for (size_t i = 0; (down = down_or_fold(member, i)); i++)
        down->outage = NULL;
    member->found_outage = NULL;
}

/* --- what is left of the notes -------------------------------------------------------------------------- */

/* A fold that is still open has outages that no state shows yet, and 0.9 noted no time for its folds. */
static bool has_uncounted_flaps(const struct noted_states *member, const struct pod_outage *note)
{
    for (const struct noted_state *state = states_at(member, note->down_us);
         state && state->since_us <= note->up_us; state = state_next(state))
        if (state->is_open ? state->folding_us != 0
                           : state[1].folded_downs > 0 && state[1].folded_down_us < 0)
            return true;
    return false;
}

/* Stands for the outages of a flapping pod that the states do not count. It has no length, and so it makes
 * each sum a lower bound. */
static void add_uncounted_row(struct making *making, const struct pod_outage *note, int64_t at_us)
{
    struct pod_outage *row = APPEND(making->rows, making->count, *note);
    row->down_us = row->up_us = at_us;
    row->is_open = row->is_removed = row->is_update = false;
    row->bound = BOUND_AT_LEAST;
    row->is_corrected = true;
}

static void settle_note(struct making *making, const struct pod_outage *note, size_t row_count)
{
    const struct noted_states *member = note->has_members ? find_member(making->members, note) : NULL;
    bool is_shown = row_count > 0 || (member && states_show_outage(member, note));
    bool is_merged = member && note->is_flapping;
    if (!is_shown && !is_merged) {
        APPEND(making->rows, making->count, *note);
        return;
    }
    if (row_count == 0) /* otherwise add_row() has decided that */
        overrule(making, note);
    if (!is_shown)
        add_uncounted_row(making, note, note->down_us);
    else if (is_merged && has_uncounted_flaps(member, note))
        add_uncounted_row(making, note, MIN(note->up_us, member->items[member->count - 1].since_us));
}

void members_make_outages(struct members *members, const struct audit_filter *range, struct notes *notes)
{
    CLEANUP_FREE size_t *row_counts = xcalloc(notes->outage_count + 1, sizeof *row_counts);
    struct making making = {members, range, notes, .row_counts = row_counts};
    link_outages(members, notes);
    EACH_MUTABLE (workload, members->workloads, members->workload_count)
        EACH_MUTABLE (member, workload->members, workload->member_count)
            add_rows(&making, workload, member);
    for (size_t i = 0; i < notes->outage_count; i++)
        settle_note(&making, &notes->outages[i], row_counts[i]);
    free(notes->outages);
    notes->outages = making.rows;
    notes->outage_count = making.count;
    SORT(notes->outages, notes->outage_count, notes_compare_times);
    link_outages(members, notes);
}
