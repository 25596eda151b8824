/* SPDX-License-Identifier: Apache-2.0
 *
 * Judges each return to an earlier revision. It is a rollback only if that revision is known to have
 * worked.
 *
 * Example: v1 serves, and v2 crashes. The return to v1 is a rollback. If CI then deploys v2 again, that is
 * also a return to an earlier revision, but it is a retry. */
#include "audit/judge/rollbacks.h"

#include "audit/judge/older/older.h"
#include "audit/judge/rollouts.h"

static const struct workload *workload_of(const struct incidents *incidents, const struct action *action)
{
    return members_find_workload(&incidents->members, action->time.namespace, action->time.owner);
}

static const struct action *find_from(const struct incidents *incidents, const struct action *earlier,
                                      const struct action *undo)
{
    for (; earlier && undo->time.since_us - earlier->time.since_us <= NOTE_SEARCH_US;
         earlier = rollouts_previous(incidents, earlier)) {
        if (undo->revision && str_equal(earlier->revision, undo->revision))
            return earlier;
        if (undo->restores && earlier->number <= undo->restores)
            return earlier->number == undo->restores ? earlier : NULL;
    }
    return NULL;
}

const struct action *rollbacks_find_restored(const struct incidents *incidents, const struct action *undo)
{
    const struct action *own = find_from(incidents, rollouts_previous(incidents, undo), undo);
    const struct workload *workload = workload_of(incidents, undo);
    if (own || !workload)
        return own;
    /* An adoption keeps the ControllerRevisions. */
    const struct workload *former = members_find_namesake(&incidents->members, workload);
    return former ? find_from(incidents, rollouts_last(incidents, former, undo->time.since_us), undo) : NULL;
}

static bool has_served(const struct noted_states *member, const char *revision, int64_t until_us)
{
    int64_t served_us = 0;
    for (const struct noted_state *state = states_at(member, until_us); state; state = state->previous) {
        bool serves = state->is_ready && str_equal(state->revision, revision);
        served_us = serves ? served_us + MIN(state->until_us, until_us) - state->since_us : 0;
        if (served_us >= SERVED_US)
            return true;
    }
    return false;
}

static bool any_pod_has_served(const struct workload *workload, const char *revision, int64_t until_us)
{
    return ANY(member, workload->members, workload->member_count, has_served(member, revision, until_us));
}

static bool has_states(const struct incidents *incidents, const struct action *release)
{
    const struct workload_time *time = &release->time;
    return !release->is_found &&
           members_have_states(&incidents->members, time->namespace, time->owner, time->since_us);
}

/* Whether pods ran the revision before this time, and it worked: one of them served for a while, or one was
 * Ready and none failed. */
static bool had_worked_in(const struct workload *workload, const char *revision, int64_t until_us)
{
    bool was_ready = false, has_failed = false;
    EACH (member, workload->members, workload->member_count)
        for (const struct noted_state *state = states_at(member, until_us); state; state = state->previous)
            if (str_equal(state->revision, revision)) {
                was_ready |= state->is_ready;
                has_failed |= state_has_failure(state);
            }
    return has_failed ? any_pod_has_served(workload, revision, until_us) : was_ready;
}

/* For a revision whose first rollout is in no journal, only its pods can show that it had worked. Those can
 * have belonged to the workload's namesake, before an adoption. Example: a release crashes, the journal is
 * lost, and the release is tried again. No pod is known to have served on it, so that is no rollback. */
static bool is_known_to_have_served(const struct incidents *incidents, const struct action *undo)
{
    /* 0.9 named no revisions, so they are named after the pods. Without a name, the pods had never left it.
     */
    if (!undo->revision)
        return true;
    const struct workload *workload = workload_of(incidents, undo);
    if (had_worked_in(workload, undo->revision, undo->time.since_us))
        return true;
    const struct workload *former = members_find_namesake(&incidents->members, workload);
    return former && had_worked_in(former, undo->revision, undo->time.since_us);
}

/* Example: v2 crashes, and is rolled back to v1. When CI deploys v2 again, Kubernetes reuses its revision
 * too, but v1 is not rolled back. */
static bool is_rollback(const struct incidents *incidents, const struct action *undo)
{
    if (undo->is_undo_command && has_states(incidents, undo))
        return true;
    const struct action *restored = rollbacks_find_restored(incidents, undo);
    if (!restored)
        return !has_states(incidents, undo) || is_known_to_have_served(incidents, undo);
    /* A recorder that starts with an empty journal finds a StatefulSet's earlier releases in its
     * ControllerRevisions. No state shows how they ran, but the revisions show which were taken back. */
    if (restored->is_found && restored->is_rolled_back && has_states(incidents, undo))
        return false;
    if (!has_states(incidents, restored))
        return older_release_had_worked(restored);
    if (restored->is_rolled_back)
        return false;
    return restored->is_undo ||
           any_pod_has_served(workload_of(incidents, restored), restored->revision, undo->time.since_us);
}

static int by_start(const void *a, const void *b)
{
    const struct action *left = *(struct action *const *)a, *right = *(struct action *const *)b;
    return COMPARE(left->time.since_us, right->time.since_us) ?: COMPARE(left, right);
}

/* In the order of time, because an answer depends on earlier ones, also across an adoption. */
void rollbacks_judge(struct incidents *incidents)
{
    CLEANUP_FREE struct action **undos = xcalloc(incidents->action_count + 1, sizeof(struct action *));
    size_t count = 0;
    EACH_MUTABLE (action, incidents->actions, incidents->action_count)
        if (action->is_undo)
            undos[count++] = action;
    qsort(undos, count, sizeof(struct action *), by_start);
    for (size_t i = 0; i < count; i++) {
        struct action *undo = undos[i], *replaced = rollouts_previous(incidents, undo);
        undo->is_undo = is_rollback(incidents, undo);
        undo->is_retry = !undo->is_undo;
        if (replaced)
            replaced->is_rolled_back = undo->is_undo && !replaced->is_undo;
    }
}
