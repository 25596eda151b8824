/* SPDX-License-Identifier: Apache-2.0
 *
 * Gives each release its verdict, in the table of releases. failures.c finds the failures that the states
 * of members show, this file those that only incidents show, and rollbacks.c says which releases were
 * rolled back.
 *
 * Example: the first pod of v2 finds no node for ten minutes, and its user returns to v1. So v2 has the
 * verdict incident-rolled-back, and the rollback has `served`. */
#include "audit/judge/verdicts.h"

#include "audit/judge/failures.h"
#include "audit/judge/rollbacks.h"
#include "audit/judge/rollouts.h"
#include "journal/history.h"
#include "kube/kubelet_reason.h"

/* A drain, a deletion, a lost node or a lost volume says nothing about a release. */
static bool comes_from_outside(const struct sign *sign)
{
    return kubelet_reason_is_disruption(sign->reason) ||
           IS_ONE_OF(sign->reason, MEMBERS_VOLUME_LOST, MEMBERS_WORKLOAD_DELETED, HISTORY_REASON_DELETED);
}

/* failures.c judges what the states of members show. That leaves the primaries, a pod without a node, and the
 * times without states. */
static bool is_beyond_states(const struct incidents *incidents, const struct sign *sign)
{
    if (str_equal(sign->reason, "Unschedulable") || sign_is_of_primary(sign))
        return true;
    return !members_have_states(&incidents->members, sign->time.namespace, sign->time.owner,
                                sign->time.since_us);
}

/* Then the revision recovered by itself, and a later return to it is a rollback to something that worked. */
static bool has_ended_without_release(const struct incident *incident)
{
    EACH (action, incident->actions, incident->action_count)
        if (action->is_release)
            return false;
    return incident->has_end && !(incident->next && incident->next->is_release);
}

static void take_incident(struct incidents *incidents, const struct incident *incident)
{
    if (!incident->rollout)
        return;
    struct action *rollout = &incidents->actions[incident->rollout - incidents->actions];
    const struct sign *first = incident->signs;
    rollout->has_recovered |= has_ended_without_release(incident) && str_equal(rollout->outcome, "completed");
    if (!rollout->failure && !comes_from_outside(first) && is_beyond_states(incidents, first))
        failures_add(rollout, first->reason ?: HISTORY_REASON_NOT_READY, first->time.since_us);
}

/* A rollout that is still under way answers only for the pods that it has reached. */
static void blame_last_rollout(struct incidents *incidents, const struct workload *workload,
                               const struct sign *sign)
{
    struct action *rollout = rollouts_last_known(incidents, workload, sign->time.since_us);
    if (!rollout)
        return;
    bool had_completed =
        str_equal(rollout->outcome, "completed") && rollout->time.until_us <= sign->time.since_us;
    struct part_ref part = sign->outage ? sign->outage->operation : sign->operation;
    if (had_completed || (sign_has_interval(sign) && part_ref_equals(part, rollout->operation)))
        failures_add(rollout, sign->reason, sign->time.since_us);
}

/* Example: an old pod crashes, and a minute later a pod of the release finds no node. That is one incident.
 * A primary that is lost while something else is failing says nothing about the release. */
static void take_later_signs(struct incidents *incidents, const struct incident *incident)
{
    int64_t failing_until_us = 0;
    for (const struct sign *sign = incident->signs; sign < incident->signs + incident->sign_count; sign++) {
        if (comes_from_outside(sign))
            return;
        if (!sign->is_bad)
            continue;
        bool is_of_primary = sign_is_of_primary(sign) && sign->time.since_us > failing_until_us;
        if (sign > incident->signs && (is_of_primary || str_equal(sign->reason, "Unschedulable")))
            blame_last_rollout(incidents, incident->workload, sign);
        failing_until_us = MAX(failing_until_us, sign->time.until_us);
    }
}

/* Whether a rollout was rolled back is known only from the next one, which counts only if it lies within the
 * reading. */
static void add_row(struct incidents *incidents, const struct action *release, int64_t until_us)
{
    struct releases *releases = &incidents->releases;
    struct release *row = releases_row(releases, release->operation);
    row->is_retry = release->is_retry;
    row->verdict.incident = release->is_rollout ? arena_copy_text(&releases->arena, release->failure) : NULL;
    row->verdict.has_served = release->is_rollout && str_equal(release->outcome, "completed");
    if (release->edit.id != 0)
        releases_row(releases, release->edit)->is_retry = release->is_retry;
    const struct action *replaced = rollouts_previous(incidents, release);
    if (replaced && replaced->is_rollout && release->time.since_us <= until_us) {
        struct release_verdict *verdict = &releases_row(releases, replaced->operation)->verdict;
        verdict->is_rolled_back = replaced->is_rolled_back;
        verdict->is_replaced = !release->is_undo;
    }
}

void verdicts_judge(struct incidents *incidents, int64_t until_us)
{
    EACH (incident, incidents->items, incidents->count) {
        take_incident(incidents, incident);
        if (incident->workload)
            take_later_signs(incidents, incident);
    }
    const struct members *members = &incidents->members;
    EACH (workload, members->workloads, members->workload_count)
        rollouts_name_revisions(incidents, workload);
    rollbacks_judge(incidents);
    EACH (workload, members->workloads, members->workload_count)
        failures_find(incidents, workload);
    EACH (action, incidents->actions, incidents->action_count) {
        if (action->is_release)
            add_row(incidents, action, until_us);
        if (action->is_creation)
            rollouts_describe_creation(incidents, action);
        if (action->edit.id != 0)
            releases_row(&incidents->releases, action->edit)->is_first_half = true;
    }
}

/* When the action ended, or the end of the record if it is still open. */
static int64_t lasted_until_us(const struct incidents *incidents, const struct action *action)
{
    const struct audit_journal *journal = action->operation.journal ?: incidents->audit->journals;
    return action->time.until_us ?: audit_known_until_us(incidents->audit, journal);
}

/* The window has a margin on each side of the report's range. So only a long operation can be in that range,
 * and have outages outside the window. Example: a rollout under OnDelete takes three days. */
static bool may_lack_outages(const struct action *action, int64_t until_us, const struct audit_filter *window)
{
    if (action->is_edit || action->is_found)
        return false;
    bool is_long = action->hold.by || until_us - action->time.since_us > READING_MARGIN_US;
    bool began_earlier = action->time.since_us < window->since_us;
    bool ended_later = window->until_us && until_us > window->until_us;
    return is_long && (began_earlier || ended_later);
}

/* The release to which a rollback returns can be older than the window. */
static bool may_lack_restored(const struct incidents *incidents, const struct action *action,
                              const struct audit_filter *window)
{
    if (!window->since_us || !action->is_undo || !action->restores)
        return false;
    return !rollbacks_find_restored(incidents, action);
}

bool verdicts_mark_partial(struct incidents *incidents, const struct audit_filter *window)
{
    bool is_partial = false;
    EACH (action, incidents->actions, incidents->action_count) {
        int64_t until_us = lasted_until_us(incidents, action);
        if (until_us < window->since_us)
            continue;
        if (may_lack_restored(incidents, action, window))
            is_partial = true;
        if (may_lack_outages(action, until_us, window)) {
            releases_row(&incidents->releases, action->operation)->may_lack_outages = true;
            is_partial = true;
        }
    }
    return is_partial;
}
