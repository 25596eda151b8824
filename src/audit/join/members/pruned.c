/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds what a member was between retention's cut and its first note. Retention repeats a note that it
 * removes only if that is the member's last. So a first note can be a change from a state that no journal
 * has. */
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
        if ((note > notes && note[-1].journal == note->journal) || note->is_found || note->is_repeated)
            continue;
        const struct gap *gap = find_pruned(members, note->journal);
        if (!gap || (oldest_us < gap->until_us && !gap->hides_changes_us))
            continue;
        note->cut_us = gap->until_us;
        /* It does not follow the last state in another journal. */
        note->is_found = oldest_us < gap->until_us;
    }
}

/* The end of a pod that served after the cut begins an outage. So without one, the new pod replaced none. */
struct noted_state *members_find_start_after_cut(struct noted_state *first, const struct noted_state *end,
                                                 const struct gap *cut, const struct notes *notes)
{
    while (first < end && first->journal != cut->journal)
        first++;
    if (first == end || !first->cut_us || first->created_us <= cut->until_us || first->folded_us)
        return NULL;
    EACH (outage, notes->outages, notes->outage_count)
        if (outage->up_us >= cut->until_us && outage->down_us <= first->noted_us &&
            str_equal(outage->pod, first->pod) && str_equal(outage->namespace, first->namespace))
            return NULL;
    return first;
}

/* Returns 0 if no outage was noted between the cut and this note. */
static int find_replicas_before(const struct noted_state *own, const struct notes *notes)
{
    EACH (outage, notes->outages, notes->outage_count)
        if (outage->noted_us >= own->cut_us && outage->noted_us < own->since_us - SLACK_US &&
            outage->replicas > 0 && str_equal(outage->owner, own->owner) &&
            str_equal(outage->namespace, own->namespace))
            return outage->replicas;
    return 0;
}

bool members_add_cut_counts(struct members *members, const struct notes *notes)
{
    struct member_notes *noted = &members->noted;
    size_t count = noted->state_count;
    for (size_t i = 0; i < count; i++) {
        const struct noted_state own = noted->states[i];
        if (*own.pod || own.created_us >= own.cut_us || own.is_found)
            continue;
        int replicas = find_replicas_before(&own, notes);
        if (replicas == 0)
            continue;
        noted->states[i].cut_us = 0;
        APPEND(noted->states, noted->state_count,
               (struct noted_state){own.namespace, own.owner, own.pod, .since_us = own.cut_us,
                                    .is_repeated = true, .journal = own.journal, .seq = own.seq - 1,
                                    .noted_us = own.cut_us, .uid = own.uid ?: "unknown",
                                    .created_us = own.created_us, .replicas = replicas, .start = own.start,
                                    .is_on_delete = own.is_on_delete, .folded_down_us = NOT_KNOWN});
    }
    return noted->state_count > count;
}

int64_t members_cut_known_us(const struct members *members, const struct noted_state *own,
                             const struct noted_state *first)
{
    const struct gap *gap = find_pruned(members, first->journal);
    if (!gap || own->is_found || own->noted_us < gap->until_us || own->created_us >= gap->until_us)
        return 0;
    return first->is_found && state_has_replica(own, first->pod) ? first->since_us : gap->until_us;
}

/* A note of a flapping pod belongs to an outage that began earlier. */
static bool goes_down(const struct noted_state *state, const struct pod_outage *outage)
{
    if (state->is_ready)
        return false;
    if (llabs(outage->down_us - state->since_us) < SLACK_US)
        return true;
    return state->created_us < outage->down_us && !state->is_terminating &&
           state->since_us - state->ready_us < SLACK_US;
}

void members_take_cut_outage(struct noted_states *member, const struct pod_outage *outage)
{
    const struct noted_state *earlier = states_at(member, outage->down_us - SLACK_US - 1) ?: member->items;
    for (struct noted_state *state = member->items + (earlier - member->items);
         state < member->items + member->count && state->since_us <= outage->up_us + SLACK_US; state++) {
        if (!state->cut_us || state->since_us < outage->down_us - SLACK_US)
            continue;
        if (goes_down(state, outage))
            state->has_begun_outage = true;
        else if (!state->previous)
            member->found_outage = outage;
    }
}

int64_t members_served_since_us(const struct noted_state *state)
{
    int64_t earlier_us = state->since_us - SLACK_US;
    if (!state->cut_us || state->folded_us)
        return 0;
    if (state->has_ready_condition && state->ready_us < earlier_us &&
        (!state->is_terminating || state->deleted_us >= earlier_us))
        return state->ready_us;
    return state->has_begun_outage ? state->cut_us : 0;
}
