/* SPDX-License-Identifier: Apache-2.0
 *
 * Groups symptoms into incidents, in one pass over the symptoms and the actions. */
#include "audit/incidents/incidents.h"

#include "journal/history.h"

/* Symptoms less far apart are one incident, unless the user changed the workload between them. */
#define APART_US (600 * US_PER_S)
/* The deletion of a workload ends its outages, and its pods follow within this time. */
#define PODS_FOLLOW_US (10 * US_PER_S)
/* An incident can reach beyond the range, so more is read: this much at first, and at most 7 days. */
#define MARGIN_US (3600 * US_PER_S)

size_t incidents_first_action_after(const struct incidents *incidents, struct workload_time time,
                                    int64_t at_us)
{
    size_t low = 0, high = incidents->action_count;
    time.since_us = at_us;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (workload_time_compare(&incidents->actions[middle].time, &time) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The pod failed in this incident, has not been updated since, and does not go down for this edit. */
static bool fails_again(const struct incident *incident, const struct symptom *symptom,
                        const struct action *edit)
{
    const struct model_outage *outage = symptom->outage;
    if (!outage ||
        (outage->operation.id == edit->operation.id && outage->operation.journal == edit->operation.journal))
        return false;
    for (const struct symptom *earlier = symptom; earlier-- > incident->symptoms;)
        if (earlier->outage && !earlier->outage->is_failover && str_equal(earlier->outage->pod, outage->pod))
            return earlier->is_bad;
    return false;
}

static bool belongs(const struct incidents *incidents, const struct incident *incident,
                    const struct symptom *symptom)
{
    const struct workload_time *time = &incident->time;
    if (workload_compare(time, &symptom->time) != 0 || symptom->time.since_us - time->until_us >= APART_US)
        return false;
    size_t end = incidents_first_action_after(incidents, *time, symptom->time.since_us);
    for (size_t i = incidents_first_action_after(incidents, *time, time->until_us); i < end; i++)
        if (!incidents->actions[i].is_repair &&
            !(incidents->actions[i].is_deletion &&
              symptom->time.since_us - time->until_us < PODS_FOLLOW_US) &&
            !fails_again(incident, symptom, &incidents->actions[i]))
            return false;
    return true;
}

/* After a crash loop, Stalled stays until the pod has been Ready for a while. */
static bool outlasts_crashes(const struct incident *incident, const struct symptom *stall)
{
    const struct model_outage *outage = incident->last ? incident->last->outage : NULL;
    if (!stall->is_stall || !str_equal(stall->reason, "Blocked") || !outage ||
        outage->exit_code == MODEL_UNKNOWN || stall->time.since_us > outage->up_us ||
        stall->time.until_us - outage->up_us >= APART_US)
        return false;
    for (size_t i = 0; incident->workload && i < incident->workload->member_count; i++) {
        const struct stretch *state = stretches_at(&incident->workload->members[i], stall->time.until_us - 1);
        if (state && state->uid && !state->is_ready)
            return false;
    }
    return incident->workload != NULL;
}

static void extend(struct incident *incident, const struct symptom *symptom)
{
    incident->symptom_count = (size_t)(symptom - incident->symptoms) + 1;
    incident->has_bad_outage |= symptom->outage || (symptom->noted_us && !symptom->is_point);
    incident->lost_volumes += str_equal(symptom->reason, MEMBERS_VOLUME_LOST);
    if (!incident->release && str_equal(symptom->name, incident->symptoms->name))
        incident->release = symptom->release;
    /* What is open lasts until the journal's last entry, which can be the end of something else. */
    bool must_be_later = symptom->is_point || (incident->last && incident->last->is_open);
    if (symptom->time.until_us < incident->time.until_us + must_be_later ||
        outlasts_crashes(incident, symptom))
        return;
    if (!incident->last || symptom->outage || symptom->is_open ||
        symptom->time.until_us > incident->time.until_us)
        incident->last = symptom;
    incident->time.until_us = symptom->time.until_us;
    incident->has_end = !symptom->is_open && !symptom->is_point;
    incident->bound = symptom->is_point ? BOUND_AT_LEAST : symptom->bound;
}

static void sum_impact(struct incidents *incidents, struct incident *incident)
{
    const struct workload_time *time = &incident->time;
    const struct symptom *symptom = incident->symptoms, *end = incidents->symptoms + incidents->symptom_count;
    while (symptom > incidents->symptoms && workload_compare(&symptom[-1].time, time) == 0 &&
           symptom[-1].time.since_us >= time->since_us - PLANNED_OUTAGE_MAX_US)
        symptom--;
    CLEANUP_FREE struct model_outage *outages = NULL;
    size_t count = 0;
    for (; symptom < end && workload_compare(&symptom->time, time) == 0 &&
           symptom->time.since_us <= time->until_us;
         symptom++) {
        bool is_inside = symptom->time.until_us > time->since_us && symptom->time.since_us < time->until_us;
        if (!symptom->outage || !(is_inside || (symptom->is_bad && symptom >= incident->symptoms)))
            continue;
        if (symptom->outage->is_overlap)
            incident->overlap_us += symptom->time.until_us - symptom->time.since_us;
        else
            APPEND(outages, count, *symptom->outage);
    }
    const struct audit_filter range = {.since_us = time->since_us, .until_us = time->until_us};
    if (count > 0)
        incident->impact = downtime_sum(outages, count, &incidents->members, &range, &incidents->notes.arena);
}

/* The pod's state when it went down, if it got another revision only afterwards. */
static const struct stretch *find_outdated(const struct incident *incident)
{
    const struct symptom *first = incident->symptoms;
    const struct stretches *member = workload_find_member(incident->workload, first->name);
    const struct stretch *before = first->outage ? stretches_at(member, first->time.since_us - 1) : NULL;
    int64_t until_us = incident->action_count > 0 && !incident->actions->is_repair
                           ? MIN(first->time.until_us, incident->actions->time.since_us - US_PER_S)
                           : first->time.until_us;
    for (const struct stretch *later = before; later && later->since_us <= until_us;
         later = stretch_next(later))
        if (later->uid && !str_equal(later->uid, before->uid))
            return str_equal(later->revision, before->revision) ? NULL : before;
    return NULL;
}

/* Only a container's trouble names its release. Otherwise the last rollout does, if it had reached the pod.
 */
static void find_release(struct incident *incident, const struct action *rollout)
{
    const struct symptom *first = incident->symptoms;
    struct model_part part = first->outage ? first->outage->operation : first->operation;
    bool is_update = part.id == rollout->operation.id && part.journal == rollout->operation.journal;
    const struct stretch *outdated = is_update ? NULL : find_outdated(incident);
    if (outdated) {
        incident->release =
            str_equal(stretch_image(outdated), rollout->from_image) ? rollout->from_release : NULL;
        return;
    }
    bool has_reached = is_update || (first->outage && str_equal(rollout->outcome, "completed") &&
                                     rollout->time.until_us <= first->time.since_us);
    if (!incident->release && has_reached)
        incident->release = rollout->release;
    if (incident->release ? str_equal(incident->release, rollout->release) : has_reached)
        incident->rollout = rollout;
}

static void link_actions(struct incidents *incidents)
{
    const struct action *change = NULL, *rollout = NULL;
    for (size_t i = 0, next = 0; incidents->action_count > 0 && i < incidents->count; i++) {
        struct incident *incident = &incidents->items[i];
        for (size_t first = incidents_first_action_after(incidents, incident->time, incident->time.since_us);
             next < first; next++) {
            const struct action *action = &incidents->actions[next];
            change = action->is_repair ? change : action;
            if (action->is_release || action->is_creation)
                rollout = action->is_release ? action : NULL;
        }
        incident->actions = &incidents->actions[next];
        incident->action_count =
            incidents_first_action_after(incidents, incident->time, incident->time.until_us) - next;
        const struct action *after = incident->actions + incident->action_count;
        if (after < incidents->actions + incidents->action_count && !after->is_repair &&
            workload_compare(&after->time, &incident->time) == 0 &&
            after->time.since_us - incident->time.until_us < APART_US)
            incident->next = after;
        if (change && workload_compare(&change->time, &incident->time) == 0)
            incident->change = change;
        if (rollout && workload_compare(&rollout->time, &incident->time) == 0)
            find_release(incident, rollout);
    }
}

static int by_start(const void *a, const void *b)
{
    const struct incident *left = a, *right = b;
    return COMPARE(left->time.since_us, right->time.since_us) ?: workload_compare(&left->time, &right->time);
}

static void group(struct incidents *incidents, const struct audit_filter *filter)
{
    struct incident *last = NULL;
    for (size_t i = 0; i < incidents->symptom_count; i++) {
        const struct symptom *symptom = &incidents->symptoms[i];
        if (!symptom->is_bad)
            continue;
        if (!last || !belongs(incidents, last, symptom))
            last = APPEND(incidents->items, incidents->count,
                          (struct incident){.time = symptom->time,
                                            .bound = BOUND_AT_LEAST,
                                            .symptoms = symptom,
                                            .workload = members_find_workload(&incidents->members,
                                                                              symptom->time.namespace,
                                                                              symptom->time.owner)});
        extend(last, symptom);
    }
    link_actions(incidents);
    size_t kept = 0;
    for (size_t i = 0; i < incidents->count; i++) {
        struct incident incident = incidents->items[i];
        APPEND(incidents->spans, incidents->span_count, incident.time);
        if (!record_overlaps(filter, incident.time.since_us, incident.time.until_us) ||
            !model_filter_covers(filter, incident.time.owner, NULL, NULL))
            continue;
        if ((incident.symptoms->bound & BOUND_AT_LEAST) ||
            str_equal(incident.symptoms->reason, HISTORY_REASON_NODE_LOST))
            incident.bound |= BOUND_AT_LEAST;
        sum_impact(incidents, &incident);
        incidents->items[kept++] = incident;
    }
    incidents->count = kept;
    SORT(incidents->items, incidents->count, by_start);
}

/* Marks the incidents that may go on outside the window, and returns whether there are any. */
static bool mark_partial(struct incidents *incidents, const struct audit_filter *window)
{
    bool has_partial = false;
    for (size_t i = 0; i < incidents->count; i++) {
        struct incident *incident = &incidents->items[i];
        if (incident->time.since_us < window->since_us + APART_US ||
            (window->until_us && incident->time.until_us > window->until_us - APART_US)) {
            incident->bound |= BOUND_AT_LEAST;
            has_partial = true;
        }
    }
    return has_partial;
}

/* What happened to a pod or a PVC is judged with the rest of its workload. */
static bool names_only_owners(const struct audit_filter *filter)
{
    for (size_t i = 0; i < MAX(filter->object_count, 1); i++) {
        const char *kind = audit_filter_at(filter, i).object;
        if (!record_is_owner(kind) && !record_has_pods(kind))
            return false;
    }
    return true;
}

int incidents_read(struct audit *audit, const struct audit_filter *filter, struct incidents *incidents,
                   struct error **err)
{
    for (int64_t margin_us = MARGIN_US;; margin_us = MODEL_SEARCH_US) {
        struct audit_filter window = *filter;
        if (!names_only_owners(filter)) {
            window.object = window.name = NULL;
            window.object_count = 0;
        }
        window.since_us = MAX(filter->since_us - margin_us, 0);
        window.until_us += filter->until_us ? margin_us : 0;
        int r = incidents_collect(audit, &window, incidents, err);
        if (r < 0)
            return r;
        group(incidents, filter);
        if (!mark_partial(incidents, &window) || margin_us == MODEL_SEARCH_US)
            return 0;
        incidents_done(incidents);
    }
}

void incidents_done(struct incidents *incidents)
{
    for (size_t i = 0; i < incidents->symptom_count; i++)
        free(incidents->symptoms[i].shortage);
    free(incidents->items);
    free(incidents->symptoms);
    free(incidents->actions);
    free(incidents->spans);
    free(incidents->edges);
    members_done(&incidents->members);
    model_notes_done(&incidents->notes);
    *incidents = (struct incidents){.is_foreign = incidents->is_foreign, .context = incidents->context};
}
