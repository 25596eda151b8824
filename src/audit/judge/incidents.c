/* SPDX-License-Identifier: Apache-2.0
 *
 * Groups the bad signs of each workload into incidents, and links each incident with the actions around
 * it.
 *
 * 1. A sign joins the last incident if it begins less than ten minutes after that ended, and no user's
 *    change lies between them.
 * 2. An incident lasts from when its workload became short until that has recovered.
 * 3. It gets the last change before it, the release that its first pod ran, and the actions during it.
 *
 * Example: a release begins at 100, db-1 crashes at 130 and at 200, a rollback begins at 260, and db-1
 * serves at 280. That is one incident from 130 to 280, with the release as its change and the rollback as
 * its action. */
#include "audit/judge/incidents.h"

#include "audit/load/objects.h"
#include "journal/history.h"

/* --- which signs belong together ------------------------------------------------------------------------ */

/* The pod failed in this incident, has not been updated since, and does not go down for this edit. */
static bool fails_again(const struct incident *incident, const struct sign *sign, const struct action *edit)
{
    const struct pod_outage *outage = sign->outage;
    if (!outage || part_ref_equals(outage->operation, edit->operation))
        return false;
    for (const struct sign *earlier = sign; earlier-- > incident->signs;)
        if (earlier->outage && str_equal(earlier->outage->pod, outage->pod))
            return earlier->is_bad;
    return false;
}

/* Example: a pod crashes and recovers, and the next release crashes too. Those are two incidents. */
static bool separates(const struct incident *incident, const struct action *action, const struct sign *sign)
{
    if (action->is_repair) /* no user did that */
        return false;
    if (action->is_deletion && sign->time.since_us - incident->time.until_us < PODS_FOLLOW_US)
        return false;
    return !fails_again(incident, sign, action);
}

/* Example: a mistyped tag fails its prefetch until the next edit, whose release then crashes. The first took
 * no pod down, so the edit that ended it separates the two. */
static int64_t find_edits_from_us(const struct incident *incident, const struct sign *sign)
{
    bool is_first_outage = sign->is_down && !incident->has_bad_outage;
    return is_first_outage && sign->time.since_us >= incident->time.until_us ? incident->time.since_us
                                                                             : incident->time.until_us;
}

static bool belongs(const struct incidents *incidents, const struct incident *incident,
                    const struct sign *sign)
{
    const struct workload_time *time = &incident->time;
    if (workload_compare(time, &sign->time) != 0 ||
        sign->time.since_us - time->until_us >= INCIDENTS_APART_US)
        return false;
    size_t end = incidents_first_action_after(incidents, *time, sign->time.since_us);
    for (size_t i = incidents_first_action_after(incidents, *time, find_edits_from_us(incident, sign));
         i < end; i++)
        if (separates(incident, &incidents->actions[i], sign))
            return false;
    return true;
}

/* --- when an incident begins and ends ------------------------------------------------------------------- */

/* When the crash ended with which this sign's outage or failover began, or 0. sign may be NULL. */
static int64_t crash_end_us(const struct sign *sign)
{
    if (!sign)
        return 0;
    if (sign->failover)
        return sign->failover->exit_code != NOT_KNOWN ? sign->failover->up_us : 0;
    return sign->outage && sign->outage->exit_code != NOT_KNOWN ? sign->outage->up_us : 0;
}

/* After a crash loop, Stalled stays until the pod has been Ready for a while. */
static bool outlasts_crashes(const struct incident *incident, const struct sign *stall)
{
    if (!stall->is_stall || !str_equal(stall->reason, "Blocked"))
        return false;
    int64_t recovered_us = crash_end_us(incident->last);
    if (stall->time.since_us > recovered_us || stall->time.until_us - recovered_us >= INCIDENTS_APART_US)
        return false;
    if (!incident->workload)
        return false;
    EACH (member, incident->workload->members, incident->workload->member_count) {
        const struct noted_state *state = states_at(member, stall->time.until_us - 1);
        if (state && state->uid && !state->is_ready)
            return false;
    }
    return true;
}

/* Whether the sign ends after the incident so far, or with it and says more about that end. */
static bool reaches_end(const struct incident *incident, const struct sign *sign)
{
    if (sign->time.until_us != incident->time.until_us)
        return sign->time.until_us > incident->time.until_us;
    /* What is open lasts until the journal's last entry, which can be the end of something else. */
    bool is_open =
        (incident->outlasts_signs && !incident->has_end) || (incident->last && incident->last->is_open);
    return !sign->is_point && !is_open;
}

/* The sign that ends last says how the incident ended. */
static void extend(struct incident *incident, const struct sign *sign)
{
    incident->sign_count = (size_t)(sign - incident->signs) + 1;
    incident->has_bad_outage |= sign->is_down;
    if (str_equal(sign->reason, MEMBERS_VOLUME_LOST))
        incident->lost_volumes++;
    if (!incident->release && str_equal(sign->name, incident->signs->name))
        incident->release = sign->release;
    if (!reaches_end(incident, sign) || outlasts_crashes(incident, sign))
        return;
    bool has_own_end = sign_has_interval(sign) || sign->is_open;
    if (!incident->last || has_own_end || sign->time.until_us > incident->time.until_us)
        incident->last = sign;
    incident->time.until_us = sign->time.until_us;
    incident->outlasts_signs = false;
    incident->has_end = !sign->is_open && !sign->is_point;
    incident->bound = sign->is_point ? BOUND_AT_LEAST : sign->bound;
}

/* The level at this time, if the workload was short then; else NULL. */
static const struct ready_level *find_short(const struct incident *incident, int64_t at_us)
{
    const struct ready_level *level =
        incident->workload ? levels_from(&incident->workload->levels, at_us) : NULL;
    return level && level->since_us <= at_us && level->is_short ? level : NULL;
}

/* Example: an evicted pod needs two minutes to stop, and only then does admission refuse its successor. */
static void extend_to_first_loss(const struct incidents *incidents, struct incident *incident)
{
    const struct ready_level *level = find_short(incident, incident->time.since_us);
    if (!level || incident->time.since_us - level->short_us < US_PER_S)
        return;
    incident->time.since_us = level->short_us;
    if (incident > incidents->items && incident[-1].workload == incident->workload)
        incident->time.since_us = MAX(level->short_us, incident[-1].time.until_us);
}

/* Example: a crashing pod has no probe, and is Ready for a moment just when its user scales it to 0. Returns
 * when the workload was well after that, or 0. */
static int64_t find_repair_end_us(const struct incident *incident, const struct sign *crash)
{
    if (!incident->workload || crash->exit_code == NOT_KNOWN)
        return 0;
    const struct ready_levels *levels = &incident->workload->levels;
    int64_t until_us = crash->time.until_us;
    for (const struct ready_level *level = levels_from(levels, until_us);
         level && level->since_us <= until_us + REPAIR_AT_ZERO_US; level = levels_next(levels, level))
        if (level->replicas == 0 && level->is_unwell)
            return level->well_us;
    return 0;
}

/* An incident lasts until a member serves and the workload is not short. */
static void extend_to_recovery(struct incident *incident, const struct sign *sign)
{
    /* The sign of a down has this time already. */
    const struct ready_level *level =
        sign->down ? NULL : find_short(incident, sign->time.until_us - SAME_CHANGE_US);
    int64_t well_us = level ? MAX(level->well_us, sign->well_us) : sign->well_us;
    well_us = MAX(well_us, find_repair_end_us(incident, sign));
    if (well_us <= incident->time.until_us + SAME_CHANGE_US)
        return;
    const struct ready_levels *levels = &incident->workload->levels;
    incident->has_end = well_us != INT64_MAX;
    incident->time.until_us =
        MAX(incident->time.until_us, MIN(well_us, levels->items[levels->count - 1].until_us));
    incident->bound = incident->has_end ? BOUND_EXACT : BOUND_AT_LEAST;
    incident->outlasts_signs = true;
}

/* Example: a user scales a failing pod away. The operation begins a moment after the state that ends the
 * pod's outage, and is still the response to the incident. */
static void extend_to_removal(const struct incidents *incidents, struct incident *incident)
{
    const struct pod_outage *outage = incident->last ? incident->last->outage : NULL;
    if (!outage || !outage->is_removed)
        return;
    struct workload_time *time = &incident->time;
    size_t first = incidents_first_action_after(incidents, *time, time->until_us);
    size_t end = incidents_first_action_after(incidents, *time, time->until_us + SAME_CHANGE_US);
    if (first < end)
        time->until_us = incidents->actions[first].time.since_us;
}

/* --- its impact ----------------------------------------------------------------------------------------- */

/* Planned outages count too. Example: db-1 is being updated when db-0 crashes, so no pod serves. */
static void sum_impact(struct incidents *incidents, struct incident *incident)
{
    const struct workload_time *time = &incident->time;
    const struct sign *sign = incident->signs, *end = incidents->signs + incidents->sign_count;
    while (sign > incidents->signs && workload_compare(&sign[-1].time, time) == 0 &&
           sign[-1].time.since_us >= time->since_us - PLANNED_OUTAGE_MAX_US)
        sign--;
    struct downtime sum = {time->namespace, time->owner, .reasons = ""};
    downtime_add_time(&sum, incidents_levels(incidents, time), time->since_us, time->until_us);
    bool is_measured = sum.below_desired_us > 0;
    if (is_measured)
        bound_add(&incident->bound, sum.bound);
    for (; sign < end && workload_compare(&sign->time, time) == 0 && sign->time.since_us <= time->until_us;
         sign++) {
        bool is_inside = sign->time.until_us > time->since_us && sign->time.since_us < time->until_us;
        bool is_own = sign->is_bad && sign >= incident->signs;
        if (!is_inside && !is_own)
            continue;
        is_measured |= sign->outage || sign->failover;
        if (sign->overlap)
            incident->overlap_us += sign->time.until_us - sign->time.since_us;
        else if (sign->failover)
            downtime_add_failover(&sum, sign->failover, time);
        else if (sign->outage)
            downtime_add_outage(&sum, sign->outage, &incidents->notes.arena);
    }
    if (is_measured)
        incident->impact = sum;
}

/* --- its release and its actions ------------------------------------------------------------------------ */

/* The pod's state when it went down, if it got another revision only afterwards. */
static const struct noted_state *find_outdated(const struct incident *incident)
{
    const struct sign *first = incident->signs;
    const struct noted_states *member = workload_find_member(incident->workload, first->name);
    const struct noted_state *before =
        sign_has_interval(first) ? states_at(member, first->time.since_us - 1) : NULL;
    int64_t until_us = first->time.until_us;
    /* A pod that a user's response replaces says nothing about the failure. */
    if (incident->action_count > 0 && !incident->actions->is_repair)
        until_us = MIN(until_us, incident->actions->time.since_us - US_PER_S);
    for (const struct noted_state *later = before; later && later->since_us <= until_us;
         later = state_next(later))
        if (later->uid && !str_equal(later->uid, before->uid))
            return str_equal(later->revision, before->revision) ? NULL : before;
    return NULL;
}

static bool began_in_rollout(const struct sign *sign, const struct action *rollout)
{
    const struct pod_outage *outage = sign->outage;
    if (part_ref_equals(outage ? outage->operation : sign->operation, rollout->operation))
        return true;
    /* A reconstructed outage has no operation, but it names its pod's revision. */
    if (!outage || !rollout->revision || rollout->is_creation)
        return false;
    return str_equal(outage->past.revision, rollout->revision);
}

/* Only a container's trouble names its release. Otherwise the last rollout does, if it had reached the pod.
 */
static void find_release(struct incident *incident, const struct action *rollout)
{
    const struct sign *first = incident->signs;
    bool is_update = began_in_rollout(first, rollout);
    const struct noted_state *outdated = is_update ? NULL : find_outdated(incident);
    if (outdated) {
        incident->release = str_equal(state_image(outdated), rollout->from) ? rollout->from_release : NULL;
        return;
    }
    bool is_of_pod = first->is_down || first->exit_code != NOT_KNOWN;
    bool had_completed =
        str_equal(rollout->outcome, "completed") && rollout->time.until_us <= first->time.since_us;
    bool has_reached = is_update || (is_of_pod && had_completed);
    if (!incident->release && has_reached)
        incident->release = rollout->release;
    if (incident->release ? str_equal(incident->release, rollout->release) : has_reached)
        incident->rollout = rollout;
}

/* The last release that came while the workload was short, but before anything failed; or NULL. */
static const struct action *find_release_before_sign(const struct incident *incident)
{
    for (size_t i = incident->action_count; i-- > 0;)
        if (incident->actions[i].is_release &&
            incident->actions[i].time.since_us <= incident->signs->time.since_us)
            return &incident->actions[i];
    return NULL;
}

bool incidents_gap_follows(const struct incidents *incidents, const struct action *action, int64_t at_us)
{
    return members_may_lack_change(&incidents->members, action->time.owner, action->time.since_us, at_us);
}

/* Example: a good release precedes the last backup, and the bad one was lost with the journal. */
static bool is_last_before(const struct incidents *incidents, const struct action *action,
                           const struct incident *incident)
{
    return action && workload_compare(&action->time, &incident->time) == 0 &&
           !incidents_gap_follows(incidents, action, incident->time.since_us);
}

/* The user's edit that follows the incident's actions soon after its end, or NULL. */
static const struct action *find_next_edit(const struct incidents *incidents, const struct incident *incident)
{
    const struct action *after = incident->actions + incident->action_count;
    if (after == incidents->actions + incidents->action_count ||
        workload_compare(&after->time, &incident->time) != 0)
        return NULL;
    bool is_soon = after->time.since_us - incident->time.until_us < INCIDENTS_APART_US;
    return is_soon && !after->is_repair ? after : NULL;
}

/* What came last among the actions so far. */
struct latest {
    const struct action *change;
    const struct action *release; /* NULL if the workload was created after it */
};

static void follow_action(struct latest *latest, const struct action *action)
{
    if (action->is_undated)
        return;
    if (!action->is_repair)
        latest->change = action;
    if (action->is_release)
        latest->release = action;
    else if (action->is_creation)
        latest->release = NULL;
}

/* Gives each incident the last change before it, the actions during it, and the next one. Both lists are
 * sorted by workload and time, so one pass is enough. */
static void link_actions(struct incidents *incidents)
{
    if (incidents->action_count == 0)
        return;
    struct latest latest = {0};
    size_t next = 0;
    EACH_MUTABLE (incident, incidents->items, incidents->count) {
        size_t first = incidents_first_action_after(incidents, incident->time, incident->time.since_us);
        size_t end = incidents_first_action_after(incidents, incident->time, incident->time.until_us);
        for (; next < first; next++)
            follow_action(&latest, &incidents->actions[next]);
        incident->actions = &incidents->actions[next];
        incident->action_count = end - next;
        incident->next = find_next_edit(incidents, incident);
        if (is_last_before(incidents, latest.change, incident))
            incident->change = latest.change;
        const struct action *release = find_release_before_sign(incident) ?: latest.release;
        if (is_last_before(incidents, release, incident))
            find_release(incident, release);
    }
}

/* --- all incidents -------------------------------------------------------------------------------------- */

static int by_start(const void *a, const void *b)
{
    const struct incident *left = a, *right = b;
    return COMPARE(left->time.since_us, right->time.since_us) ?: workload_compare(&left->time, &right->time);
}

void incidents_group(struct incidents *incidents)
{
    struct incident *last = NULL;
    EACH (sign, incidents->signs, incidents->sign_count) {
        if (!sign->is_bad)
            continue;
        if (!last || !belongs(incidents, last, sign))
            last =
                APPEND(incidents->items, incidents->count,
                       (struct incident){.time = sign->time,
                                         .bound = BOUND_AT_LEAST,
                                         .signs = sign,
                                         .workload = members_find_workload(
                                             &incidents->members, sign->time.namespace, sign->time.owner)});
        extend(last, sign);
        extend_to_recovery(last, sign);
    }
    EACH_MUTABLE (incident, incidents->items, incidents->count) {
        extend_to_first_loss(incidents, incident);
        extend_to_removal(incidents, incident);
    }
    link_actions(incidents);
}

void incidents_select(struct incidents *incidents, const struct audit_filter *filter)
{
    size_t kept = 0;
    for (size_t i = 0; i < incidents->count; i++) {
        struct incident incident = incidents->items[i];
        APPEND(incidents->spans, incidents->span_count, incident.time);
        if (!record_overlaps(filter, incident.time.since_us, incident.time.until_us) ||
            !filter_covers(filter, incident.time.owner, NULL, NULL))
            continue;
        if (bound_may_be_longer(incident.signs->bound) ||
            str_equal(incident.signs->reason, HISTORY_REASON_NODE_LOST))
            bound_add(&incident.bound, BOUND_AT_LEAST);
        sum_impact(incidents, &incident);
        incidents->items[kept++] = incident;
    }
    incidents->count = kept;
    SORT(incidents->items, incidents->count, by_start);
}
