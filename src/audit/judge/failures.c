/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds the releases whose own pods failed. It cuts each member's states into runs, and applies the table
 * `rules` to each run. A rule that finds a failure blames the rollout of the run's revision, unless a
 * disruption excuses it.
 *
 * Example: db-1 gets revision 3 at 100, and its container exits with code 1 at 130. The rule
 * container_exits() gives the rollout of revision 3 the failure "Error". Had db-0 been evicted at 128,
 * nothing would be blamed. */
#include "audit/judge/failures.h"

#include "audit/join/members/periods.h"
#include "audit/judge/rollouts.h"
#include "kube/kubelet_reason.h"

/* A time in which a pod was evicted, on a lost node, or rebooted. Its peers can fail for want of it. */
struct disruption {
    int64_t since_us, until_us;
};

struct blaming {
    struct incidents *incidents;
    const struct workload *workload;
    struct disruption *disruptions; /* oldest first; they do not overlap */
    size_t disruption_count;
};

/* The states of one pod on one revision, until it is updated or deleted. */
struct run {
    const struct noted_states *member;
    const struct noted_state *first, *last;
    const struct noted_state *first_ready; /* on this revision, or NULL */
    bool is_new;                           /* the member has not served since it got this revision */
};

static bool is_too_late_for(const struct action *release, int64_t at_us)
{
    return release->time.until_us && at_us - release->time.until_us > VERDICT_US;
}

void failures_add(struct action *release, const char *reason, int64_t at_us)
{
    if (is_too_late_for(release, at_us) || (release->failure && release->failed_us <= at_us))
        return;
    release->failure = reason;
    release->failed_us = at_us;
}

/* Finds the last rollout of the run's revision. Kubernetes dates a pod in whole seconds, so a run can seem to
 * begin before its rollout. */
static void blame(const struct blaming *blaming, const struct run *run, const char *reason, int64_t at_us)
{
    struct action *release =
        rollouts_last(blaming->incidents, blaming->workload, MAX(at_us, run->first->since_us + US_PER_S));
    while (release && !is_too_late_for(release, at_us) && !str_equal(release->revision, run->first->revision))
        release = rollouts_previous(blaming->incidents, release);
    if (release)
        failures_add(release, reason, at_us);
}

/* --- disruptions ---------------------------------------------------------------------------------------- */

/* After a reboot, the runtime does not know how its containers ended. */
static bool shows_reboot(const struct noted_state *state)
{
    const struct member_container *failed = state_find_failure(state);
    return failed && (IS_ONE_OF(failed->exit_reason, "Unknown", "ContainerStatusUnknown"));
}

static bool is_disrupted(const struct noted_state *state)
{
    return state->has_ended || kubelet_reason_is_disruption(state->reason) || shows_reboot(state);
}

/* It lasts until the member serves again. But an eviction must not excuse a release for ever, nor the release
 * that it installs, as under OnDelete. */
static struct disruption disruption_of(const struct noted_states *member, const struct noted_state *state)
{
    struct disruption time = {state->since_us - SLACK_US, state->since_us + SLACK_US};
    const struct member_down *down = member_down_from(member, state->since_us - 1);
    if (!down || down->since_us > time.until_us || !down->is_outage)
        return time;
    if (shows_reboot(state)) /* the kubelet reports it only once it is back */
        time.since_us = MAX(down->since_us, state->since_us - PLANNED_OUTAGE_MAX_US) - SLACK_US;
    bool returns_updated = down->successor && !str_equal(down->successor->revision, state->revision);
    time.until_us = MIN(down->until_us, state->until_us + (returns_updated ? 0 : PLANNED_OUTAGE_MAX_US));
    return time;
}

static int by_start(const void *a, const void *b)
{
    return COMPARE(((const struct disruption *)a)->since_us, ((const struct disruption *)b)->since_us);
}

static void find_disruptions(struct blaming *blaming)
{
    const struct workload *workload = blaming->workload;
    struct disruption *all = NULL;
    size_t count = 0, kept = 0;
    EACH (member, workload->members, workload->member_count)
        for (const struct noted_state *state = member->items; state; state = state_next(state))
            if (is_disrupted(state))
                APPEND(all, count, disruption_of(member, state));
    SORT(all, count, by_start);
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && all[i].since_us <= all[kept - 1].until_us)
            all[kept - 1].until_us = MAX(all[kept - 1].until_us, all[i].until_us);
        else
            all[kept++] = all[i];
    }
    blaming->disruptions = all;
    blaming->disruption_count = kept;
}

static int compare_with_disruption(const void *key, const void *item)
{
    const struct disruption *time = item;
    int64_t at_us = *(const int64_t *)key;
    if (at_us < time->since_us)
        return -1;
    return at_us > time->until_us ? 1 : 0;
}

static const struct disruption *find_disruption(const struct blaming *blaming, int64_t at_us)
{
    if (blaming->disruption_count == 0)
        return NULL;
    return bsearch(&at_us, blaming->disruptions, blaming->disruption_count, sizeof *blaming->disruptions,
                   compare_with_disruption);
}

/* --- the rules ------------------------------------------------------------------------------------------ */

/* A pod that is being scaled away may stop by itself. One that stops before the scale-down is not excused,
 * because nothing tells it from a crash. */
static bool is_excused(const struct blaming *blaming, const struct noted_state *state, int64_t at_us)
{
    return find_disruption(blaming, at_us) ||
           workload_find_absence(blaming->workload, state->pod, at_us, at_us);
}

/* The pod's state before it was updated in place, or NULL. */
static const struct noted_state *before_update(const struct run *run)
{
    const struct noted_state *before = run->first->previous;
    return before && str_equal(before->uid, run->first->uid) ? before : NULL;
}

static bool predates_its_revision(const struct blaming *blaming, const struct noted_state *state)
{
    if (owner_is_statefulset(blaming->workload->owner))
        return false;
    const struct action *release = rollouts_last(blaming->incidents, blaming->workload, state->since_us);
    return release && str_equal(release->revision, state->revision) &&
           state->created_us + US_PER_S <= release->time.since_us;
}

/* Example: a fix reaches a pod in a crash loop, and the kubelet then reports one more exit of the old image.
 */
static bool is_exit_of_earlier_revision(const struct blaming *blaming, const struct run *run,
                                        const struct noted_state *state,
                                        const struct member_container *failed)
{
    if (run->first_ready && run->first_ready < state)
        return false;
    /* A new pod's state before its update can be too brief for a note. Its closed readiness gate or its age
     * shows the update. */
    const struct noted_state *before = before_update(run);
    bool was_updated_while_down =
        before ? !before->is_ready : (run->first->is_gated || predates_its_revision(blaming, run->first));
    return was_updated_while_down && failed->started_us < run->first->since_us;
}

/* Example: a hotfix completes, and then crashes in every pod. */
static void container_exits(const struct blaming *blaming, const struct run *run)
{
    for (const struct noted_state *state = run->first; state <= run->last; state++) {
        const struct member_container *failed = state_find_failure(state);
        if (!failed || is_exit_of_earlier_revision(blaming, run, state, failed))
            continue;
        if (!is_excused(blaming, state, state->since_us))
            blame(blaming, run, failed->exit_reason ?: "Error", state->since_us);
    }
}

/* Why a container cannot start, or NULL. A back-off is left to the exit before it, unless that was not
 * recorded. */
static const char *find_obstacle(const struct noted_state *state)
{
    EACH (container, state->containers, state->container_count) {
        const char *reason = container->waiting;
        if (!reason || IS_ONE_OF(reason, "ContainerCreating", "PodInitializing"))
            continue;
        if (!str_equal(reason, "CrashLoopBackOff") || state_has_older_pod(state))
            return reason;
    }
    return state->lacks_object ? "FailedMount" : NULL;
}

/* Example: a mistyped tag, or a missing Secret. A pod that is updated in place shows its former error until
 * the kubelet tries again. */
static void container_cannot_start(const struct blaming *blaming, const struct run *run)
{
    bool is_former = before_update(run) && find_obstacle(before_update(run));
    for (const struct noted_state *state = run->first; state <= run->last; state++) {
        const char *reason = find_obstacle(state);
        is_former &= reason != NULL;
        if (reason && !is_former && !is_excused(blaming, state, state->until_us - 1))
            blame(blaming, run, reason, state->since_us);
    }
}

/* When the workload was next complete. A pod that is still not Ready then is a standby, and a later outage is
 * not its own. */
static int64_t find_well_us(const struct blaming *blaming, int64_t at_us)
{
    const struct ready_level *level = levels_from(&blaming->workload->levels, at_us);
    return level ? level->well_us : at_us;
}

/* How long the workload was seen to lack a pod during this state, and within this time. */
static int64_t missed_us(const struct blaming *blaming, const struct noted_state *state, int64_t since_us,
                         int64_t until_us)
{
    const struct ready_levels *levels = &blaming->workload->levels;
    since_us = MAX(since_us, state->since_us);
    until_us = MIN(until_us, periods_seen_until_us(&blaming->incidents->members, state));
    if (!state->is_open && state[1].folded_us)
        until_us = MIN(until_us, state[1].folded_us);
    int64_t sum_us = 0;
    for (const struct ready_level *level = levels_from(levels, since_us); level && level->since_us < until_us;
         level = levels_next(levels, level))
        if (level->is_short)
            sum_us += MAX(MIN(level->until_us, until_us) - MAX(level->since_us, since_us), 0);
    return sum_us;
}

/* A pod that went down in a disruption gets as long to recover from it as a new pod gets to start. */
static int64_t excused_until_us(const struct blaming *blaming, const struct member_down *down)
{
    const struct disruption *disruption = find_disruption(blaming, down->since_us);
    return disruption ? disruption->until_us + PLANNED_OUTAGE_MAX_US : 0;
}

/* Example: a release exhausts its connections after some minutes, and its readiness probe fails. */
static void pod_loses_ready(const struct blaming *blaming, const struct run *run)
{
    int64_t lost_us = 0;
    for (const struct noted_state *state = run->first; state <= run->last; state++) {
        int64_t before_us = lost_us, at_us = state->since_us;
        bool has_flapped = state > run->first && state->folded_downs > 0;
        if (has_flapped && !is_excused(blaming, state, state->folded_us))
            lost_us += MAX(state->folded_down_us, 0);
        const struct member_down *down = state->is_ready ? NULL : member_down_from(run->member, at_us);
        bool went_down_unasked = down && down->is_outage && !down->is_asked;
        if (went_down_unasked && down->first >= run->first && !is_disrupted(state)) {
            lost_us += missed_us(blaming, state, excused_until_us(blaming, down),
                                 find_well_us(blaming, down->since_us));
            at_us = MAX(down->since_us, down->first->since_us);
        }
        if (lost_us > before_us && lost_us >= LOST_READY_US)
            blame(blaming, run, HISTORY_REASON_NOT_READY, at_us);
    }
}

/* How long the workload waited for the run's pod, until at_us. */
static int64_t awaited_us(const struct blaming *blaming, const struct run *run, int64_t at_us)
{
    int64_t sum_us = 0;
    for (const struct noted_state *state = run->first; state <= run->last; state++) {
        if (state->is_ready || is_disrupted(state))
            continue;
        at_us = MIN(at_us, find_well_us(blaming, state->since_us));
        sum_us += missed_us(blaming, state, 0, at_us);
    }
    return sum_us;
}

/* Example: a release listens on the wrong port, so its first pod is never Ready and the rollout hangs. */
static void pod_stays_unready(const struct blaming *blaming, const struct run *run)
{
    const struct noted_state *ready = run->first_ready;
    if (run->is_new && awaited_us(blaming, run, ready ? ready->since_us : INT64_MAX) >= PLANNED_OUTAGE_MAX_US)
        blame(blaming, run, HISTORY_REASON_NOT_READY, run->first->since_us + PLANNED_OUTAGE_MAX_US);
}

/* Example: a release cannot read the data that it wrote, so its pod hangs after the next deletion. The
 * revision has served here, so a wait for a node or a volume does not count, and neither does a drain. */
static void recreated_pod_stays_unready(const struct blaming *blaming, const struct run *run)
{
    const struct member_down *down = member_down_from(run->member, run->first->since_us);
    if (run->is_new || !down || find_disruption(blaming, down->since_us))
        return;
    int64_t running_us = 0;
    for (const struct noted_state *state = run->first; state <= run->last && !state->is_ready; state++)
        if (state_is_running(state))
            running_us += missed_us(blaming, state, 0, find_well_us(blaming, down->since_us));
    if (running_us >= PLANNED_OUTAGE_MAX_US)
        blame(blaming, run, HISTORY_REASON_NOT_READY, run->first->since_us + PLANNED_OUTAGE_MAX_US);
}

/* How long the workload had waited for the run's pod when its user turned to a rollback, or 0. */
static int64_t awaited_before_rollback_us(const struct blaming *blaming, const struct run *run)
{
    int64_t at_us = run->last->until_us + US_PER_S;
    const struct action *release = rollouts_last(blaming->incidents, blaming->workload, at_us);
    if (!release)
        return 0;
    if (release->is_undo)
        return awaited_us(blaming, run, release->time.since_us);
    /* The user can scale to 0 first. */
    if (release->is_rolled_back && workload_find_absence(blaming->workload, run->last->pod, at_us, at_us))
        return awaited_us(blaming, run, at_us);
    return 0;
}

/* Example: the user of a release that hangs loses patience sooner. A rollback says that it was bad, whereas a
 * next release can be routine. */
static void new_pod_is_given_up(const struct blaming *blaming, const struct run *run)
{
    const struct noted_state *next = state_next(run->last);
    if (!run->is_new || !next || is_disrupted(next) || run->first_ready)
        return;
    bool is_rolled_back = awaited_before_rollback_us(blaming, run) >= STARTING_US;
    if (is_rolled_back || awaited_us(blaming, run, INT64_MAX) >= GIVEN_UP_US)
        blame(blaming, run, HISTORY_REASON_NOT_READY, run->last->since_us);
}

/* Of two failures at the same time, the earlier rule names the reason. */
static void (*const rules[])(const struct blaming *, const struct run *) = {
    container_exits,   container_cannot_start,      pod_loses_ready,
    pod_stays_unready, recreated_pod_stays_unready, new_pod_is_given_up,
};

/* --- runs ----------------------------------------------------------------------------------------------- */

/* A pod without a readiness gate is still Ready from before its update, until its container restarts. */
static bool serves_on_revision(const struct noted_state *state)
{
    EACH (container, state->containers, state->container_count)
        if (container->stop_by_us == STOP_FOR_NEW_IMAGE)
            return false;
    return state->is_ready;
}

static const struct noted_state *find_first_ready(const struct run *run)
{
    for (const struct noted_state *state = run->first; state <= run->last; state++)
        if (serves_on_revision(state))
            return state;
    return NULL;
}

static void judge_member(const struct blaming *blaming, const struct noted_states *member)
{
    const char *served = NULL; /* the revision of the run before, if the member has served on it */
    for (const struct noted_state *state = member->items; state; state = state_next(state)) {
        if (state_is_deleted(state) || !state->revision)
            continue;
        struct run run = {
            .member = member, .first = state, .last = state, .is_new = !str_equal(served, state->revision)};
        while (!state->is_open && state_runs_same(state, state + 1) && !state[1].is_terminating)
            run.last = ++state;
        run.first_ready = find_first_ready(&run);
        for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
            rules[i](blaming, &run);
        if (run.is_new)
            served = run.first_ready ? state->revision : NULL;
    }
}

void failures_find(struct incidents *incidents, const struct workload *workload)
{
    if (!rollouts_last(incidents, workload, INT64_MAX))
        return;
    struct blaming blaming = {.incidents = incidents, .workload = workload};
    find_disruptions(&blaming);
    EACH (member, workload->members, workload->member_count)
        judge_member(&blaming, member);
    free(blaming.disruptions);
}
