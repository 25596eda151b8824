/* SPDX-License-Identifier: Apache-2.0
 *
 * Each proven down, series of failed probes and repeated error is a sign. Signs that follow each other
 * closely make one window. Example: a pod is evicted at 0 s, its successor fails its probe from 20 s to 400
 * s, and is Ready at 405 s. Only the first and the last seconds are proven, but the window has all 405. */
#include "recorder/past/windows.h"

#include "journal/history.h"
#include "kube/pod.h"
#include "recorder/past/probes.h"

#define SLACK_US KUBE_TIME_TOLERANCE_US
/* A pod that still fails shows that again within this time, unless its Events are dropped. */
#define REPEAT_US (60 * US_PER_S)

struct sign {
    struct past_down down; /* without a reason, as of a slow start, it only lengthens a window */
    int64_t failed_probes;
    int64_t reach_us;  /* a sign that begins until then continues it */
    bool begins_ready; /* a pod that had served is still Ready at its first failed probe */
};

struct signs {
    const struct past_member *member;
    const struct past_downs *downs;
    struct sign *items;
    size_t count;
};

static bool is_failure(const struct past_down *down)
{
    return down->trouble_us || str_equal(down->reason, HISTORY_REASON_NOT_READY);
}

/* --- signs ---------------------------------------------------------------------------------------------- */

/* The longest time from a start or a failed probe to the pod's next failure, or to its Ready. */
static int64_t next_probe_us(const struct past_pod *pod)
{
    int64_t probe_us = 0;
    for (size_t i = 0; i < pod->container_count; i++) {
        const struct past_container *each = &pod->containers[i];
        probe_us = MAX(probe_us, each->startup_period_us + each->success_threshold * each->period_us +
                                     each->timeout_us);
    }
    return probe_us + SLACK_US;
}

static const struct past_pod *find_pod_at(const struct past_member *member, int64_t at_us)
{
    const struct past_pod *pod = member->pods, *last = pod + member->pod_count - 1;
    while (pod < last && pod[1].since_us <= at_us)
        pod++;
    return pod;
}

/* Whether a proven down leads from the pod's predecessor to it. Otherwise the member may have been scaled
 * away in between. */
static bool replaces_predecessor(const struct past_downs *downs, const struct past_pod *pod)
{
    for (const struct past_down *down = downs->items; down < downs->items + downs->count; down++) {
        bool begins_before =
            down->since_us < pod->since_us || (down->was_deleted && down->since_us == pod->since_us);
        if (begins_before && pod->since_us <= down->until_us)
            return true;
    }
    return false;
}

/* A window must not count time at 0 replicas. So it ends before the first later pod that can come from a
 * scale-up. */
static int64_t find_limit_us(const struct signs *signs, const struct past_pod *pod)
{
    const struct past_pod *end = signs->member->pods + signs->member->pod_count;
    for (const struct past_pod *next = pod + 1; next < end; next++)
        if (!replaces_predecessor(signs->downs, next))
            return next->since_us - 1;
    return INT64_MAX;
}

static struct sign *add_sign(struct signs *signs, struct past_down down, int64_t failed_probes)
{
    const struct past_pod *pod = find_pod_at(signs->member, down.until_us);
    int64_t silence_us = next_probe_us(down.pod);
    if (is_failure(&down))
        silence_us = MAX(silence_us, REPEAT_US);
    /* A pod whose Events are being dropped can go on failing in silence. */
    if ((is_failure(&down) || failed_probes) && past_pod_is_muted(pod))
        silence_us = MAX(silence_us, EVIDENCE_PAUSE_US);
    int64_t reach_us = MIN(down.until_us + silence_us, find_limit_us(signs, pod));
    return APPEND(signs->items, signs->count, (struct sign){down, failed_probes, .reach_us = reach_us});
}

/* Later Events are no signs. Probes fail while a pod stops, and the status of a pod that exists says what it
 * has been since its last transition. */
static int64_t find_end_us(const struct past_member *member, const struct past_pod *pod)
{
    if (pod->exists)
        return pod->until_us;
    int64_t next_us = pod + 1 < member->pods + member->pod_count ? pod[1].since_us : 0;
    return MIN(past_pod_stop_us(pod, next_us) ?: INT64_MAX, next_us ?: INT64_MAX);
}

/* The pod is between two others, and its successor has the revision of its predecessor. */
static bool was_rolled_back(const struct past_pod *pod)
{
    const char *before = pod[-1].revision;
    return before && str_equal(pod[1].revision, before) && !str_equal(pod->revision, before);
}

/* Whether the probe was still failing when this pod, which is between two others, was deleted at end_us. */
static bool failed_until_replaced(const struct past_pod *pod, const struct past_container *container,
                                  const struct past_event *series, int64_t end_us)
{
    if (series->last_us + container->period_us >= end_us)
        return true;
    /* Once Kubernetes drops the pod's Events, a failing pod is as silent as one that has finished a slow
     * start. Only a rollback tells them apart. */
    bool may_be_dropped = past_pod_is_muted(pod) && end_us - series->last_us <= EVIDENCE_PAUSE_US;
    return may_be_dropped && was_rolled_back(pod);
}

/* A new pod's probe fails on any day. But this pod replaced another, and was given up or took too long. */
static bool is_failed_start(const struct past_member *member, const struct past_pod *pod,
                            const struct past_container *container, const struct past_event *series)
{
    int64_t end_us = find_end_us(member, pod);
    if (pod == member->pods || !pod->has_birth || !probes_are_dense(series, container))
        return false;
    if (MIN(series->last_us, end_us) - series->first_us >= PAST_STUCK_US)
        return true;
    bool was_replaced = pod + 1 < member->pods + member->pod_count;
    return was_replaced && end_us - pod->since_us >= PAST_CHANCE_US &&
           failed_until_replaced(pod, container, series, end_us);
}

static void add_series(struct signs *signs, const struct past_member *member, const struct past_pod *pod,
                       const struct past_container *container, const struct past_event *series,
                       int64_t now_us)
{
    int64_t end_us = find_end_us(member, pod);
    int64_t threshold_us = series->first_us + (container->failure_threshold - 1) * container->period_us;
    bool was_unready = probes_end_in_ready(pod, container, series) ||
                       (probes_are_dense(series, container) && threshold_us + SLACK_US < end_us);
    bool had_succeeded = probes_had_succeeded(pod, container, series, now_us ?: pod->until_us);
    if (series->first_us >= end_us || (had_succeeded && !was_unready))
        return;
    struct past_down down = {.since_us = series->first_us,
                             .until_us = MIN(series->last_us, end_us),
                             .pod = pod,
                             .container = container->name};
    if (was_unready && (had_succeeded || is_failed_start(member, pod, container, series)))
        down.reason = HISTORY_REASON_NOT_READY;
    /* One Event counts the failures of a healthy first start and of a restart much later. The former are no
     * sign. */
    if (!down.reason && probes_are_scattered(series, container))
        down.since_us = down.until_us;
    /* A series that began in a pod's start can continue the outage of an earlier pod. */
    bool may_continue_outage = pod > member->pods && probes_begin_in_start(pod, container, series);
    add_sign(signs, down, series->count)->begins_ready = had_succeeded && !may_continue_outage;
}

static void add_signs_of_pod(struct signs *signs, const struct past_member *member,
                             const struct past_pod *pod, int64_t now_us)
{
    for (size_t i = 0; i < pod->container_count; i++) {
        struct past_events series = probes_find_series(pod, &pod->containers[i]);
        for (size_t k = 0; k < series.count; k++)
            add_series(signs, member, pod, &pod->containers[i], &series.items[k], now_us);
        free(series.items);
    }
    int64_t end_us = find_end_us(member, pod);
    for (size_t i = 0; i < pod->events.count; i++) {
        const struct past_event *each = &pod->events.items[i];
        /* One Event can also count two crash loops with a healthy hour between them. */
        bool is_one_loop = each->last_us - each->first_us <= (each->count - 1) * REPEAT_US;
        if ((each->kind == PAST_ERROR || each->kind == PAST_CRASH_LOOP) && is_one_loop &&
            each->first_us < end_us)
            add_sign(signs,
                     (struct past_down){.since_us = each->first_us,
                                        .until_us = MIN(each->last_us, end_us),
                                        .pod = pod,
                                        .reason = each->reason,
                                        .container = each->target,
                                        .trouble_us = each->first_us},
                     0);
    }
}

static int by_start(const void *a, const void *b)
{
    const struct past_down *left = &((const struct sign *)a)->down, *right = &((const struct sign *)b)->down;
    return COMPARE(left->since_us, right->since_us) ?: COMPARE(right->was_deleted, left->was_deleted);
}

static struct signs find_signs(const struct past_member *member, const struct past_downs *downs,
                               int64_t now_us)
{
    struct signs signs = {.member = member, .downs = downs};
    for (size_t i = 0; i < downs->count; i++) {
        struct past_down down = downs->items[i];
        if (down.until_us == down.since_us) /* the pod stayed Ready */
            continue;
        down.since_us = MIN(down.since_us, down.trouble_us ?: INT64_MAX);
        add_sign(&signs, down, 0);
    }
    for (size_t i = 0; i < member->pod_count; i++)
        add_signs_of_pod(&signs, member, &member->pods[i], now_us);
    SORT(signs.items, signs.count, by_start);
    return signs;
}

/* --- windows -------------------------------------------------------------------------------------------- */

static bool continues(const struct sign *sum, const struct sign *next)
{
    /* A first start belongs only to a failure that came during it. */
    if (!sum->down.reason)
        return is_failure(&next->down) && next->down.since_us <= sum->down.until_us;
    /* Two updates in a row are two. */
    if (!is_failure(&sum->down) && next->down.was_deleted)
        return next->down.since_us <= sum->down.until_us;
    return next->down.since_us <= sum->reach_us;
}

/* Joins the signs from *index on, and moves it past them. */
static struct past_window take_window(const struct signs *signs, size_t *index,
                                      const struct past_pod *last_pod)
{
    const struct sign *first = &signs->items[*index];
    struct sign sum = *first;
    for (++*index; *index < signs->count && continues(&sum, &signs->items[*index]); ++*index) {
        const struct sign *next = &signs->items[*index];
        past_down_extend(&sum.down, &next->down);
        sum.failed_probes += next->failed_probes;
        sum.reach_us = MAX(sum.reach_us, next->reach_us);
    }
    bool reaches_status = *index == signs->count && last_pod->exists && last_pod->until_us <= sum.reach_us;
    if (reaches_status)
        sum.down.until_us = MAX(sum.down.until_us, last_pod->until_us);
    sum.down.has_recovered = reaches_status && last_pod->is_ready;
    return (struct past_window){.down = sum.down,
                                .failed_probes = sum.failed_probes,
                                .is_upper_bound = first->begins_ready && sum.down.has_recovered,
                                .is_ongoing = reaches_status && !last_pod->is_ready};
}

/* Its lower bound says more than a window that is hardly longer. */
static bool repeats_a_down(const struct past_down *window, const struct past_downs *downs)
{
    for (size_t i = 0; i < downs->count; i++) {
        const struct past_down *down = &downs->items[i];
        if (down->since_us - window->since_us <= 2 * SLACK_US && down->until_us == window->until_us &&
            str_equal(down->reason, window->reason))
            return true;
    }
    return false;
}

struct past_windows past_windows_find(const struct past_set *set, const struct past_member *member,
                                      const struct past_downs *downs, int64_t now_us)
{
    struct past_windows windows = {0};
    struct signs signs = find_signs(member, downs, now_us);
    for (size_t i = 0; i < signs.count;) {
        const struct past_window window = take_window(&signs, &i, &member->pods[member->pod_count - 1]);
        const struct past_down *down = &window.down;
        if (!down->reason || down->until_us == down->since_us)
            continue;
        if (!past_set_was_neoset_at(set, down->since_us) && !repeats_a_down(down, downs))
            APPEND(windows.items, windows.count, window);
    }
    free(signs.items);
    return windows;
}
