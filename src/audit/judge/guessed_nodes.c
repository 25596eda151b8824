/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/judge/guessed_nodes.h"

#include "journal/history.h"

static bool shows_lost_node(const struct noted_states *member, const struct pod_outage *outage)
{
    for (const struct noted_state *state = states_at(member, outage->down_us) ?: member->items;
         state && state->since_us <= outage->up_us; state = state_next(state))
        if (str_equal(state->reason, HISTORY_REASON_NODE_LOST))
            return true;
    return false;
}

static const char *true_reason(const struct noted_states *member, const struct pod_outage *outage,
                               int64_t at_us)
{
    if (outage->is_update)
        return HISTORY_REASON_UPDATING;
    const struct member_down *down = member_down_from(member, at_us);
    return down && state_is_deleted(down->first) ? HISTORY_REASON_DELETED : HISTORY_REASON_NOT_READY;
}

void guessed_nodes_drop(struct incidents *incidents)
{
    struct notes *notes = &incidents->notes;
    EACH (trouble, notes->troubles, notes->trouble_count) {
        bool has_states = trouble->outage && trouble->outage->has_members;
        if (!has_states || !str_equal(trouble->reason, HISTORY_REASON_NODE_LOST))
            continue;
        struct pod_outage *outage = &notes->outages[trouble->outage - notes->outages];
        const struct noted_states *member =
            members_find_member(&incidents->members, outage->namespace, outage->owner, outage->pod);
        if (shows_lost_node(member, outage))
            continue;
        const struct part_ref note = {trouble->noted_in.journal, trouble->seq};
        releases_row(&incidents->releases, note)->is_guess = true;
        if (str_equal(outage->reason, HISTORY_REASON_NODE_LOST))
            outage->reason = true_reason(member, outage, trouble->at_us);
    }
    releases_drop_guesses(&incidents->releases, notes);
}
