/* SPDX-License-Identifier: Apache-2.0
 *
 * Judges outages and releases by their own records, where no states say what became of the pods.
 *
 * Example: an updated pod is still not Ready after a minute, and Kubernetes names no error. It may just be
 * slow. If its user then rolls back, that minute is an incident. */
#include "audit/judge/older/older.h"

#include "audit/judge/rating.h"

bool older_outage_is_bad(const struct pod_outage *outage)
{
    return !outage->has_members && outage_rating(outage) == RATING_BAD;
}

bool older_fault_needs_undo(const struct incidents *incidents, const struct whole_operation *operation,
                            const struct fault *fault)
{
    if (fault->kind != FAULT_NOT_READY || operation->notes.outage_count == 0)
        return false;
    return !members_have_states(&incidents->members, operation->record.namespace, operation->owner,
                                fault->at_us);
}

static bool has_undo_during(const struct incidents *incidents, struct workload_time time)
{
    size_t end = incidents_first_action_after(incidents, time, time.until_us);
    for (size_t i = incidents_first_action_after(incidents, time, time.since_us); i < end; i++)
        if (incidents->actions[i].is_undo)
            return true;
    return false;
}

void older_judge_signs(struct incidents *incidents)
{
    EACH_MUTABLE (sign, incidents->signs, incidents->sign_count)
        if (sign->needs_undo)
            sign->is_bad = has_undo_during(incidents, sign->time);
}

/* Only a failure soon after the rollout, or its replacement before its end, shows that it had not. */
bool older_release_had_worked(const struct action *release)
{
    if (release->is_undo || release->has_recovered || release->is_found)
        return true;
    if (release->failure)
        return release->failed_us - release->time.until_us >= WORKED_US;
    return !str_equal(release->outcome, "superseded");
}
