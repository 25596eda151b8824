/* SPDX-License-Identifier: Apache-2.0
 *
 * Says whether a time or an event was part of an incident. Severities, the folding of routine rows and the
 * colors follow from this. */
#include "audit/incidents/incidents.h"

static int compare_edges(const void *a, const void *b)
{
    return workload_time_compare(a, b);
}

static void add_edges(struct incidents *incidents, struct workload_time time)
{
    APPEND(incidents->edges, incidents->edge_count, time);
    APPEND(incidents->edges, incidents->edge_count, time)->since_us = time.until_us;
}

void incidents_find_edges(struct incidents *incidents)
{
    for (size_t i = 0; i < incidents->sign_count; i++) {
        const struct sign *sign = &incidents->signs[i];
        if (sign->is_bad)
            add_edges(incidents, sign->time);
        if (sign->is_bad && sign->outage)
            add_edges(incidents, outage_time(sign->outage));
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
