/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds what a member was between retention's cut and its first note. Retention repeats a note that it
 * removes only if that is the member's last. So a first note can be a change from a state that no journal
 * has.
 *
 * Example: retention has removed all before day 10, which is the cut. The first note of db-0 is "not
 * Ready" on day 12, and an outage was noted at that moment. So db-0 served from day 10 to day 12. */
#include "audit/join/members/members.h"

static const struct gap *find_pruned(const struct members *members, const struct audit_journal *journal)
{
    return FIND(gap, members->gaps, members->gap_count, gap->is_pruned && gap->journal == journal);
}

void members_mark_cuts(const struct members *members, struct noted_state *notes, size_t count)
{
    int64_t oldest_us = INT64_MAX;
    EACH (note, notes, count)
        oldest_us = MIN(oldest_us, note->noted_us);
    EACH_MUTABLE (note, notes, count) {
        bool is_first_in_journal = note == notes || note[-1].journal != note->journal;
        bool is_change = !note->is_found && !note->is_repeated;
        const struct gap *cut = is_first_in_journal && is_change ? find_pruned(members, note->journal) : NULL;
        if (!cut)
            continue;
        bool other_journal_is_older = oldest_us < cut->until_us;
        if (other_journal_is_older && !cut->hides_changes_us)
            continue;
        note->cut_us = cut->until_us;
        /* It does not follow the last state in that other journal. */
        note->is_found = other_journal_is_older;
    }
}

static bool has_outage_since_cut(const struct noted_state *note, const struct gap *cut,
                                 const struct notes *notes)
{
    EACH (outage, notes->outages, notes->outage_count) {
        bool is_between = outage->up_us >= cut->until_us && outage->down_us <= note->noted_us;
        if (is_between && str_equal(outage->pod, note->pod) && str_equal(outage->namespace, note->namespace))
            return true;
    }
    return false;
}

/* The end of a pod that served after the cut begins an outage. So without one, the new pod replaced none. */
struct noted_state *members_find_start_after_cut(struct noted_state *first, const struct noted_state *end,
                                                 const struct gap *cut, const struct notes *notes)
{
    while (first < end && first->journal != cut->journal)
        first++;
    if (first == end || !first->cut_us || first->folded_us)
        return NULL;
    bool is_new_pod = first->created_us > cut->until_us;
    return is_new_pod && !has_outage_since_cut(first, cut, notes) ? first : NULL;
}

/* The desired count in the first outage that was noted between the cut and this note of a workload, or 0. */
static int find_replicas_before(const struct noted_state *own, const struct notes *notes)
{
    EACH (outage, notes->outages, notes->outage_count) {
        bool is_between = outage->noted_us >= own->cut_us && outage->noted_us < own->since_us - SLACK_US;
        if (!is_between || outage->replicas <= 0)
            continue;
        if (str_equal(outage->owner, own->owner) && str_equal(outage->namespace, own->namespace))
            return outage->replicas;
    }
    return 0;
}

/* The note that retention would have repeated at the cut, if `own` had not followed it. */
static struct noted_state note_at_cut(const struct noted_state *own, int replicas)
{
    return (struct noted_state){.namespace = own->namespace,
                                .owner = own->owner,
                                .pod = own->pod,
                                .since_us = own->cut_us,
                                .is_repeated = true,
                                .journal = own->journal,
                                .seq = own->seq - 1,
                                .noted_us = own->cut_us,
                                .uid = own->uid ?: "unknown",
                                .created_us = own->created_us,
                                .replicas = replicas,
                                .start = own->start,
                                .is_on_delete = own->is_on_delete,
                                .folded_down_us = NOT_KNOWN};
}

bool members_add_cut_counts(struct members *members, const struct notes *notes)
{
    struct member_notes *noted = &members->noted;
    size_t count = noted->state_count;
    for (size_t i = 0; i < count; i++) {
        struct noted_state *own = &noted->states[i];
        bool existed_at_cut = own->created_us < own->cut_us;
        if (!state_is_of_workload(own) || !existed_at_cut || own->is_found)
            continue;
        int replicas = find_replicas_before(own, notes);
        if (replicas == 0)
            continue;
        struct noted_state earlier = note_at_cut(own, replicas);
        own->cut_us = 0; /* it now follows a known state */
        APPEND(noted->states, noted->state_count, earlier);
    }
    return noted->state_count > count;
}

int64_t members_cut_known_us(const struct members *members, const struct noted_state *own,
                             const struct noted_state *first)
{
    const struct gap *cut = find_pruned(members, first->journal);
    if (!cut || own->is_found)
        return 0;
    bool has_lost_first_notes = own->created_us < cut->until_us && own->noted_us >= cut->until_us;
    if (!has_lost_first_notes)
        return 0;
    return first->is_found && state_has_replica(own, first->pod) ? first->since_us : cut->until_us;
}

/* Whether the pod stopped serving with this state. */
static bool goes_down(const struct noted_state *state, const struct pod_outage *outage)
{
    if (state->is_ready)
        return false;
    if (llabs(outage->down_us - state->since_us) < SLACK_US)
        return true;
    /* The outage of a flapping pod began earlier, but its Ready condition has changed just now. */
    bool is_same_pod = state->created_us < outage->down_us && !state->is_terminating;
    return is_same_pod && state->since_us - state->ready_us < SLACK_US;
}

void members_take_cut_outage(struct noted_states *member, const struct pod_outage *outage)
{
    int64_t since_us = outage->down_us - SLACK_US, until_us = outage->up_us + SLACK_US;
    const struct noted_state *earlier = states_at(member, since_us - 1) ?: member->items;
    for (size_t i = (size_t)(earlier - member->items); i < member->count; i++) {
        struct noted_state *state = &member->items[i];
        if (state->since_us > until_us)
            break;
        if (!state->cut_us || state->since_us < since_us)
            continue;
        if (goes_down(state, outage))
            state->has_begun_outage = true;
        else if (!state->previous)
            member->found_outage = outage;
    }
}

int64_t members_served_since_us(const struct noted_state *state)
{
    if (!state->cut_us || state->folded_us)
        return 0;
    int64_t earlier_us = state->since_us - SLACK_US;
    bool was_ready_earlier = state->has_ready_condition && state->ready_us < earlier_us;
    bool was_deleted_earlier = state->is_terminating && state->deleted_us < earlier_us;
    if (was_ready_earlier && !was_deleted_earlier)
        return state->ready_us;
    return state->has_begun_outage ? state->cut_us : 0;
}
