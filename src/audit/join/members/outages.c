/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the outages that every report shows. A member's states decide when its pod was down. The `down` and
 * `up` notes add the reason and the operation, and stand in where the states show nothing. */
#include "audit/join/members/members.h"
#include "audit/load/record.h"
#include "journal/history.h"

struct making {
    const struct members *members;
    const struct audit_filter *range;
    struct notes *notes;
    size_t *row_counts; /* for each of their outages: how many rows it explains */
    struct pod_outage *rows;
    size_t count;
};

static const struct noted_states *find_member(const struct members *members, const struct pod_outage *outage)
{
    return members_find_member(members, outage->namespace, outage->owner, outage->pod);
}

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
    for (size_t i = 0; i < notes->outage_count; i++) {
        const struct pod_outage *outage = &notes->outages[i];
        const struct noted_states *member = find_member(members, outage);
        if (!member || outage->is_past || outage->lacks_note)
            continue;
        link_downs(member, member->downs, member->down_count, outage);
        link_downs(member, member->folds, member->fold_count, outage);
    }
}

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
    const struct ready_level *level = levels_from(&workload->levels, row->down_us + SAME_CHANGE_US);
    row->ready_down = level && level->is_below && !level->is_estimate ? level->ready : NOT_KNOWN;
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
    enum bound start = began_before_states && !row->is_open ? row->bound & BOUND_AT_LEAST : BOUND_EXACT;
    int64_t since_us = began_before_states ? MIN(down->since_us, row->down_us) : down->since_us;
    row->down_us = prefer_noted(since_us, row->down_us);
    row->up_us = MAX(prefer_noted(down->until_us, row->up_us), row->down_us);
    row->served_us = down->served_us;
    row->bound = start | down_length_bound(down);
    row->is_open = down->is_open;
    row->is_removed = down->is_removed;
}

static bool has_same_times(const struct pod_outage *a, const struct pod_outage *b)
{
    bool ends_alike = a->up_us == b->up_us && a->is_open == b->is_open && a->is_removed == b->is_removed;
    return ends_alike && a->down_us == b->down_us && a->served_us == b->served_us && a->bound == b->bound;
}

static bool has_outage_in(const struct member_down *downs, size_t count, const struct pod_outage *note)
{
    for (size_t i = downs_find(downs, count, note->down_us); i < count && downs[i].since_us <= note->up_us;
         i++)
        if (downs[i].is_outage)
            return true;
    return false;
}

static bool has_outage(const struct noted_states *member, const struct pod_outage *note)
{
    return has_outage_in(member->downs, member->down_count, note) ||
           has_outage_in(member->folds, member->fold_count, note);
}

/* The watch of the pods can be ahead of the one that shows the scale-down. */
static bool is_scale_down(const struct member_down *down)
{
    return down->is_asked && down->is_removed && down->until_us - down->since_us < SLACK_US;
}

static bool has_ended_in(const struct member_down *downs, size_t count, const struct pod_outage *note)
{
    for (size_t i = 0; i < count; i++)
        if (downs[i].outage == note && !downs[i].is_open)
            return true;
    return false;
}

/* Even before all members are known, a later state can end an outage whose last note is lost. The states then
 * give all of its rows, also one that is still open. */
static bool has_lost_its_end(const struct noted_states *member, const struct pod_outage *note)
{
    return note->is_open && (has_ended_in(member->downs, member->down_count, note) ||
                             has_ended_in(member->folds, member->fold_count, note));
}

static void add_row(struct making *making, const struct workload *workload, const struct noted_states *member,
                    const struct member_down *down)
{
    const struct pod_outage *note = down->outage;
    if (note && !note->has_members && !has_lost_its_end(member, note))
        return;
    /* Only a note can know that a pod which the states show as starting had served before. */
    if (!down->is_outage && (!note || has_outage(member, note)))
        return;
    if (!note && (is_scale_down(down) ||
                  !record_overlaps(making->range, down->since_us, down->is_open ? 0 : down->until_us)))
        return;
    struct pod_outage row = note ? *note : row_without_note(down);
    row.has_members = true;
    take_times(&row, member, down);
    bool is_first = note && making->row_counts[note - making->notes->outages]++ == 0;
    if (!is_first || note->is_flapping) {
        take_counts(&row, workload);
        row.is_update &= is_first;
        bool is_fold = down->first->folded_us == down->since_us;
        if (!note || !is_fold)
            take_reason(&row, down);
    }
    row.is_corrected = !is_first || note->is_flapping || !has_same_times(&row, note);
    if (is_first && row.is_corrected)
        APPEND(making->notes->overruled, making->notes->overruled_count, *note);
    APPEND(making->rows, making->count, row);
}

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

static void settle_note(struct making *making, const struct pod_outage *note, size_t row_count)
{
    const struct noted_states *member = note->has_members ? find_member(making->members, note) : NULL;
    bool is_shown = row_count > 0 || (member && has_outage(member, note));
    bool is_merged = member && note->is_flapping;
    if (!is_shown && !is_merged) {
        APPEND(making->rows, making->count, *note);
        return;
    }
    if (row_count == 0)
        APPEND(making->notes->overruled, making->notes->overruled_count, *note);
    if (!is_merged || (is_shown && !has_uncounted_flaps(member, note)))
        return;
    /* A row without a length makes each sum a lower bound. */
    struct pod_outage *rest = APPEND(making->rows, making->count, *note);
    if (is_shown)
        rest->down_us = MIN(note->up_us, member->items[member->count - 1].since_us);
    rest->up_us = rest->down_us;
    rest->is_open = rest->is_removed = rest->is_update = false;
    rest->bound = BOUND_AT_LEAST;
    rest->is_corrected = true;
}

static void forget_links(struct noted_states *member)
{
    member->found_outage = NULL;
    for (size_t i = 0; i < member->down_count; i++)
        member->downs[i].outage = NULL;
    for (size_t i = 0; i < member->fold_count; i++)
        member->folds[i].outage = NULL;
}

static void add_rows(struct making *making, const struct workload *workload, struct noted_states *member)
{
    for (size_t i = 0; i < member->down_count; i++)
        add_row(making, workload, member, &member->downs[i]);
    for (size_t i = 0; i < member->fold_count; i++)
        add_row(making, workload, member, &member->folds[i]);
    forget_links(member);
}

void members_make_outages(struct members *members, const struct audit_filter *range, struct notes *notes)
{
    CLEANUP_FREE size_t *row_counts = xcalloc(notes->outage_count + 1, sizeof *row_counts);
    struct making making = {members, range, notes, .row_counts = row_counts};
    link_outages(members, notes);
    for (size_t i = 0; i < members->workload_count; i++)
        for (size_t k = 0; k < members->workloads[i].member_count; k++)
            add_rows(&making, &members->workloads[i], &members->workloads[i].members[k]);
    for (size_t i = 0; i < notes->outage_count; i++)
        settle_note(&making, &notes->outages[i], row_counts[i]);
    free(notes->outages);
    notes->outages = making.rows;
    notes->outage_count = making.count;
    SORT(notes->outages, notes->outage_count, notes_compare_times);
    link_outages(members, notes);
}
