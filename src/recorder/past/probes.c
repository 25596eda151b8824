/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the Events of failed readiness probes.
 *
 * Example: a probe runs every 10 seconds, and its container started 10 minutes before the last of 4
 * failures. Four failures cannot fill that time, so the probe had succeeded: the pod was Ready, and then
 * went down. */
#include "recorder/past/probes.h"

#include "kube/pod.h"

/* Events live this long by default, so a deleted pod without those of its start is older. */
#define EVENT_TTL_US (3600 * US_PER_S)

/* A probe that times out delays the next one. */
static int64_t longest_interval_us(const struct past_container *container)
{
    return MAX(container->period_us, container->timeout_us);
}

static int by_first(const void *a, const void *b)
{
    const struct past_event *left = a, *right = b;
    return COMPARE(left->first_us, right->first_us);
}

/* A combined Event has only its last time, so its count says how far it can reach back. */
static bool continues(const struct past_event *series, const struct past_event *next, int64_t interval_us)
{
    int64_t first_us = MIN(next->first_us, next->last_us - (next->count - 1) * interval_us);
    return first_us - series->last_us <= 2 * interval_us + KUBE_TIME_TOLERANCE_US;
}

struct past_events probes_find_series(const struct past_pod *pod, const struct past_container *container)
{
    struct past_events all = {0};
    EACH (event, pod->events.items, pod->events.count)
        if (container->period_us && event->kind == PAST_UNREADY && str_equal(event->target, container->name))
            APPEND(all.items, all.count, *event);
    SORT(all.items, all.count, by_first);
    size_t kept = 0;
    for (size_t i = 0; i < all.count; i++) {
        struct past_event next = all.items[i], *series = kept > 0 ? &all.items[kept - 1] : NULL;
        if (series && continues(series, &next, longest_interval_us(container))) {
            series->count += next.count;
            series->last_us = MAX(series->last_us, next.last_us);
        } else {
            all.items[kept++] = next;
        }
    }
    all.count = kept;
    return all;
}

/* No Event marks a probe that succeeds. But one did, if the failures are too few to fill the time. */
bool probes_had_succeeded(const struct past_pod *pod, const struct past_container *container,
                          const struct past_event *series, int64_t now_us)
{
    const struct past_events *events = &pod->events;
    if (events->sent - series->count >= EVIDENCE_BURST) /* earlier failures may have been dropped */
        return false;
    const struct past_event started = past_events_sum(events, PAST_STARTED, container->name);
    int64_t since_us = MAX(container->started_us, started.last_us) ?: now_us - EVENT_TTL_US;
    since_us =
        MAX(since_us + container->delay_us, past_events_sum(events, PAST_STARTING, container->name).last_us);
    int64_t count = past_events_sum(events, PAST_UNREADY, container->name).count +
                    past_events_sum(events, PAST_UNPROBED, container->name).count;
    return series->last_us - since_us >
           container->startup_period_us + (count + 2) * longest_interval_us(container);
}

bool probes_end_in_ready(const struct past_pod *pod, const struct past_container *container,
                         const struct past_event *series)
{
    int64_t later_us = pod->until_us - series->last_us;
    if (!pod->is_ready || later_us < 0)
        return false;
    if (series->count >= EVIDENCE_BURST) /* its last failures may have been dropped */
        return later_us <= EVIDENCE_PAUSE_US;
    return later_us <= container->success_threshold * container->period_us + KUBE_TIME_TOLERANCE_US;
}
