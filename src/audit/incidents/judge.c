/* SPDX-License-Identifier: Apache-2.0
 *
 * Decides which times were bad. The incidents, the severities, the folding of routine rows and the colors all
 * follow from this. */
#include "audit/incidents/incidents.h"

#include "audit/model/wording.h"

static bool has_failure(const struct member_state *state)
{
    for (size_t i = 0; i < state->container_count; i++)
        if (state->containers[i].failures > 0)
            return true;
    for (size_t i = 0; i < state->volume_count; i++)
        if (state->volumes[i].is_lost)
            return true;
    return state->lacks_object;
}

/* A container exited by itself or was killed, or the pod lacked an object or got another volume. */
static bool fails_meanwhile(const struct workload *workload, const struct model_outage *outage)
{
    for (const struct member_state *state =
             states_at(workload_find_member(workload, outage->pod), outage->down_us);
         state && state->since_us <= outage->up_us; state = state_next(state))
        if (state->since_us >= outage->down_us && has_failure(state))
            return true;
    return false;
}

static int compare_with_standstill(const void *key, const void *item)
{
    const struct workload_time *time = key;
    const struct standstill *standstill = item;
    return time->until_us <= standstill->since_us ? -1 : time->since_us >= standstill->until_us;
}

static bool is_in_full_outage(const struct workload *workload, const struct workload_time *time)
{
    if (!workload || workload->standstill_count == 0)
        return false;
    const struct standstill *all = workload->standstills;
    const struct standstill *found =
        bsearch(time, all, workload->standstill_count, sizeof *all, compare_with_standstill);
    if (!found)
        return false;
    while (found > all && compare_with_standstill(time, found - 1) == 0)
        found--;
    for (; found < all + workload->standstill_count && compare_with_standstill(time, found) == 0; found++)
        if (standstill_is_full_outage(found))
            return true;
    return false;
}

static bool has_undo(const struct incidents *incidents, struct workload_time time)
{
    size_t end = incidents_first_action_after(incidents, time, time.until_us);
    for (size_t i = incidents_first_action_after(incidents, time, time.since_us); i < end; i++)
        if (incidents->actions[i].is_undo)
            return true;
    return false;
}

static bool is_bad(const struct incidents *incidents, const struct sign *sign)
{
    const struct workload_time *time = &sign->time;
    const struct workload *workload =
        members_find_workload(&incidents->members, time->namespace, time->owner);
    const struct model_outage *outage = sign->outage;
    if (sign->needs_undo)
        return has_undo(incidents, *time) || is_in_full_outage(workload, time);
    if (!outage || sign->shortage)
        return true;
    enum verdict verdict = verdict_of(outage);
    if (verdict == VERDICT_BAD || outage->is_failover)
        return verdict == VERDICT_BAD;
    return fails_meanwhile(workload, outage) ||
           (verdict != VERDICT_PLANNED && is_in_full_outage(workload, time));
}

static int compare_edges(const void *a, const void *b)
{
    return workload_time_compare(a, b);
}

void incidents_judge(struct incidents *incidents)
{
    for (size_t i = 0; i < incidents->sign_count; i++) {
        struct sign *sign = &incidents->signs[i];
        sign->is_bad = is_bad(incidents, sign);
        if (!sign->is_bad)
            continue;
        if (!sign->text) {
            CLEANUP_FREE char *text = phrase_outage(sign->outage, &incidents->members);
            sign->text = arena_copy_text(&incidents->notes.arena, text);
        }
        APPEND(incidents->edges, incidents->edge_count, sign->time);
        APPEND(incidents->edges, incidents->edge_count, sign->time)->since_us = sign->time.until_us;
    }
    SORT(incidents->edges, incidents->edge_count, compare_edges);
}

static bool is_edge(const struct incidents *incidents, struct workload_time time, int64_t at_us)
{
    time.since_us = at_us;
    return bsearch(&time, incidents->edges, incidents->edge_count, sizeof time, compare_edges) != NULL;
}

/* A time that only touches an incident is not a part of it, but a moment is. */
static int compare_with_span(const void *key, const void *item)
{
    const struct workload_time *time = key, *span = item;
    bool may_touch = time->since_us == time->until_us || span->since_us == span->until_us;
    int order = workload_compare(time, span);
    if (order == 0 && time->until_us + may_touch <= span->since_us)
        return -1;
    return order ?: time->since_us >= span->until_us + may_touch;
}

const struct workload_time *incidents_find(const struct incidents *incidents, struct workload_time time)
{
    if (incidents->span_count == 0 || !time.owner || !time.namespace)
        return NULL;
    const struct workload_time *span =
        bsearch(&time, incidents->spans, incidents->span_count, sizeof time, compare_with_span);
    while (span && span > incidents->spans && compare_with_span(&time, span - 1) == 0)
        span--;
    return span;
}

bool incidents_is_bad(const struct incidents *incidents, struct workload_time time)
{
    return incidents_find(incidents, time) &&
           (is_edge(incidents, time, time.since_us) || is_edge(incidents, time, time.until_us));
}

void incidents_judge_event(const struct incidents *incidents, struct event *event)
{
    struct workload_time time = {event->namespace, event->owner, event->at_us, event->at_us};
    bool is_state = true; /* and not what a user or the controller did */
    switch (event->type) {
    case EVENT_POD_DOWN:
    case EVENT_POD_WARNING:
    case EVENT_WORKLOAD_DOWN:
        time.until_us = event->has_duration ? event->at_us + event->duration_us : event->until_us;
        break;
    case EVENT_POD_UP:
    case EVENT_POD_REMOVED:
    case EVENT_WORKLOAD_UP:
        time.since_us -= event->duration_us;
        break;
    default:
        is_state = event->type == EVENT_POD_READY || event->type == EVENT_PROBLEM_ENDED ||
                   event->type == EVENT_ENDED || event->type == EVENT_CREATED;
    }
    event->incident = incidents_find(incidents, time);
    bool is_evidence = event->type == EVENT_POD_WARNING || event->type == EVENT_WORKLOAD_DOWN ||
                       event->type == EVENT_WORKLOAD_UP;
    if (event->incident && (is_evidence || (is_state && incidents_is_bad(incidents, time))))
        event->severity = MAX(event->severity, EVENT_WARNING);
}

char *incident_id(const struct workload_time *span)
{
    if (!span)
        return NULL;
    char begun[TIME_TEXT_SIZE];
    time_format_micros(span->since_us, begun);
    return xasprintf("%s/%s/%s", span->namespace, span->owner, begun);
}
