/* SPDX-License-Identifier: Apache-2.0 */
#include "truth.h"

#include "kube/object.h"

#include <stdio.h>

/* An update in place has changed the image, and the old container still shuts down. */
static bool is_stopping(const cJSON *pod)
{
    const cJSON *specs = json_path(pod, "spec", "containers", NULL),
                *statuses = json_path(pod, "status", "containerStatuses", NULL);
    const char *running = statuses ? json_str(statuses->child, "image") : NULL; /* with its registry */
    return running && specs && !str_ends_with(running, json_str(specs->child, "image") ?: "");
}

static void take_pod(struct truth *truth, int ordinal, const cJSON *pod)
{
    snprintf(truth->uids[ordinal], sizeof(truth->uids[ordinal]), "%s", pod ? kube_object_uid(pod) : "");
    truth->now.serving &= ~(1U << ordinal);
    if (pod && kube_object_condition_is_true(pod, "Ready") && !kube_object_is_deleting(pod) &&
        !is_stopping(pod))
        truth->now.serving |= 1U << ordinal;
}

static void follow_absence(struct truth *truth, int ordinal, int64_t now_us)
{
    struct absence *open = NULL;
    for (size_t i = 0; i < truth->absence_count; i++)
        if (truth->absences[i].ordinal == ordinal && truth->absences[i].time.until_us == INT64_MAX)
            open = &truth->absences[i];
    bool is_absent = ordinal >= truth->now.desired && !*truth->uids[ordinal];
    if (is_absent && !open)
        APPEND(truth->absences, truth->absence_count, (struct absence){ordinal, {now_us, INT64_MAX}});
    else if (open && !is_absent)
        open->time.until_us = now_us;
}

void truth_take_change(struct truth *truth, const struct kubesim_change *change, int64_t now_us)
{
    struct level *now = &truth->now;
    if (str_equal(change->kind, "Pod") && strlen(change->name) == strlen("db-0"))
        take_pod(truth, change->name[strlen("db-")] - '0', change->after);
    else if (change->after && (str_equal(change->kind, "NeoSet") || str_equal(change->kind, "StatefulSet")))
        now->desired = (int)json_int64_or(json_get(change->after, "spec"), "replicas", 1);
    for (int i = 0; i < PODS_MAX; i++)
        follow_absence(truth, i, now_us);
    now->started = (now->started | now->serving) & pods_below(now->desired);
    if (truth->count > 0) {
        struct level *last = &truth->levels[truth->count - 1];
        if (last->desired == now->desired && last->serving == now->serving && last->started == now->started)
            return;
        last->time.until_us = now_us;
    }
    now->time = (struct period){truth->count > 0 ? now_us : 0, INT64_MAX};
    APPEND(truth->levels, truth->count, *now);
}

int truth_fewest(const struct truth *truth, struct period period, unsigned pods)
{
    int fewest = PODS_MAX;
    for (size_t i = 0; i < truth->count; i++)
        if (period_overlaps(truth->levels[i].time, period))
            fewest = MIN(fewest, pods_count(truth->levels[i].serving & pods));
    return fewest;
}

int truth_most(const struct truth *truth, struct period period, unsigned pods)
{
    int most = 0;
    for (size_t i = 0; i < truth->count; i++)
        if (period_overlaps(truth->levels[i].time, period))
            most = MAX(most, pods_count(truth->levels[i].serving & pods));
    return most;
}

struct period truth_outage(const struct truth *truth, struct period period, int ordinal)
{
    struct period whole = {0}, down = {0};
    for (size_t i = 0; i < truth->count; i++) {
        const struct level *level = &truth->levels[i];
        down.until_us = level->time.until_us;
        if (level->serving & 1U << ordinal)
            down.since_us = down.until_us;
        else if (period_overlaps(down, period))
            whole = (struct period){whole.until_us ? whole.since_us : down.since_us, down.until_us};
    }
    return whole;
}

int64_t truth_down_us(const struct truth *truth, struct period period, int ordinal, int *ret_edges)
{
    int64_t sum_us = 0;
    bool was_down = false;
    *ret_edges = 0;
    for (const struct level *level = truth->levels; level < truth->levels + truth->count; level++) {
        bool is_down = period_overlaps(level->time, period) && !(level->serving & 1U << ordinal);
        if (is_down)
            sum_us += MIN(level->time.until_us, period.until_us) - MAX(level->time.since_us, period.since_us);
        *ret_edges += is_down && !was_down ? 2 : 0;
        was_down = is_down;
    }
    return sum_us;
}
