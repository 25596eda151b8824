/* SPDX-License-Identifier: Apache-2.0
 *
 * Says whether a time or an event was part of an incident. Severities, the folding of routine rows and the
 * colors follow from this.
 *
 * Example: an incident lasts from 100 to 200. An outage from 100 to 150 is bad, because it begins with the
 * incident's sign. A planned update from 160 to 170 lies within the incident, but is not bad. */
#include "audit/judge/incidents.h"

static int compare_edges(const void *a, const void *b)
{
    return workload_time_compare(a, b);
}

static int compare_downs(const void *a, const void *b)
{
    return COMPARE((uintptr_t)*(const struct member_down *const *)a,
                   (uintptr_t)*(const struct member_down *const *)b);
}

static void add_edges(struct incidents *incidents, struct workload_time time)
{
    APPEND(incidents->edges, incidents->edge_count, time);
    APPEND(incidents->edges, incidents->edge_count, time)->since_us = time.until_us;
}

void incidents_find_edges(struct incidents *incidents)
{
    EACH (sign, incidents->signs, incidents->sign_count) {
        if (sign->is_bad)
            add_edges(incidents, sign->time);
        if (sign->is_bad && sign->outage)
            add_edges(incidents, outage_time(sign->outage));
    }
    SORT(incidents->edges, incidents->edge_count, compare_edges);
    if (incidents->bad_down_count > 1)
        qsort(incidents->bad_downs, incidents->bad_down_count, sizeof(const struct member_down *),
              compare_downs);
}

static bool is_edge(const struct incidents *incidents, struct workload_time time, int64_t at_us)
{
    time.since_us = at_us;
    return bsearch(&time, incidents->edges, incidents->edge_count, sizeof time, compare_edges) != NULL;
}

/* A time that only touches an incident is not a part of it, but a moment is. */
static int compare_with_span(const struct workload_time *time, const struct workload_time *span)
{
    int order = workload_compare(time, span);
    if (order != 0)
        return order;
    bool is_one_a_moment = time->since_us == time->until_us || span->since_us == span->until_us;
    bool touches = time->until_us == span->since_us || time->since_us == span->until_us;
    if (is_one_a_moment && touches)
        return 0;
    if (time->until_us <= span->since_us)
        return -1;
    return time->since_us >= span->until_us ? 1 : 0;
}

const struct workload_time *incidents_find(const struct incidents *incidents, struct workload_time time)
{
    if (!time.owner || !time.namespace)
        return NULL;
    const struct workload_time *spans = incidents->spans;
    size_t i = COUNT_LEADING(spans, incidents->span_count, span, compare_with_span(&time, span) > 0);
    return i < incidents->span_count && compare_with_span(&time, &spans[i]) == 0 ? &spans[i] : NULL;
}

/* A planned update can overlap an incident without being a part of it. A time that shares an edge with a bad
 * sign is that sign's own. */
bool incidents_is_bad(const struct incidents *incidents, struct workload_time time)
{
    return incidents_find(incidents, time) &&
           (is_edge(incidents, time, time.since_us) || is_edge(incidents, time, time.until_us));
}

static int compare_with_levels(const void *time, const void *item)
{
    return workload_compare(time, &((const struct workload_levels *)item)->of);
}

const struct ready_levels *incidents_levels(const struct incidents *incidents, const struct workload_time *of)
{
    static const struct ready_levels none = {0};
    if (incidents->noted_level_count > 0) {
        const struct workload_levels *noted = bsearch(
            of, incidents->noted_levels, incidents->noted_level_count, sizeof *noted, compare_with_levels);
        if (noted)
            return &noted->levels;
    }
    const struct workload *workload = members_find_workload(&incidents->members, of->namespace, of->owner);
    return workload ? &workload->levels : &none;
}

char *incident_id(const struct workload_time *span)
{
    if (!span)
        return NULL;
    char begun[TIME_TEXT_SIZE];
    time_format_micros(span->since_us, begun);
    return xasprintf("%s/%s/%s", span->namespace, span->owner, begun);
}

size_t incidents_first_action_after(const struct incidents *incidents, struct workload_time time,
                                    int64_t at_us)
{
    time.since_us = at_us;
    return COUNT_LEADING(incidents->actions, incidents->action_count, action,
                         workload_time_compare(&action->time, &time) <= 0);
}

/* An incident belongs to a workload, so a note that names none can be part of none. */
void incidents_add_sign(struct incidents *incidents, struct sign sign)
{
    if (sign.time.owner && sign.time.namespace)
        APPEND(incidents->signs, incidents->sign_count, sign);
}

bool incidents_has_sign(const struct incidents *incidents, const struct member_down *down)
{
    return incidents->bad_down_count > 0 && bsearch(&down, incidents->bad_downs, incidents->bad_down_count,
                                                    sizeof(const struct member_down *), compare_downs);
}
