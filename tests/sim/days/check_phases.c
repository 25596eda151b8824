/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks the phases, of which the postmortem's table is made: they cover the time in which a pod did not
 * serve, once, and nothing else. */
#include "checks.h"

static unsigned pod_of(const cJSON *row)
{
    return 1U << ((json_str(row, "pod") ?: "db-0")[strlen("db-")] - '0');
}

static bool has_time_down(const struct day *day, const cJSON *row)
{
    int edges = 0;
    int64_t down_us = truth_down_us(&day->truth, row_period(day, row, "begun", "ended"),
                                    __builtin_ctz(pod_of(row)), &edges);
    return llabs(down_us - (int64_t)(row_seconds(row, "duration_s") * 1e6)) <= MAX(edges, 2) * EDGE_US / 2;
}

/* `reached_us` is the end of the pod's previous phase. */
static void check_phase(struct check *check, const cJSON *row, int64_t reached_us)
{
    const struct day *day = check->day;
    struct period time = row_period(day, row, "begun", "begun");
    time.until_us += (int64_t)(row_seconds(row, "duration_s") * 1e6);
    struct period inner = period_widen(time, -EDGE_US);
    bool is_first = str_equal(json_str(row, "begun"), json_str(row, "down"));
    const char *fault = NULL;
    if (is_first ? time.since_us < reached_us : time.since_us != reached_us)
        fault = "does not follow the one before";
    else if (str_equal(json_str(row, "phase"), "folded"))
        fault =
            row_is_exact(row) && !has_time_down(day, row) ? "does not have the time down of its fold" : NULL;
    else if (json_str(row, "ended") &&
             llabs(row_period(day, row, "begun", "ended").until_us - time.until_us) > US_PER_MS)
        fault = "has a wrong duration";
    else if (row_is_exact(row) && inner.since_us < inner.until_us &&
             truth_most(&day->truth, inner, pod_of(row)) > 0)
        fault = "has a time in which the pod served";
    if (fault)
        check_fail(check, "phase: that of %s at %s %s", json_str(row, "pod"), day_clock(time.since_us).text,
                   fault);
}

/* A member has no phase before a recorder has seen a pod of it. Another pod's row must have that time. */
static bool was_seen(const struct check *check, unsigned pod, int64_t at_us)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->members)
        if (pod_of(row) == pod)
            return row_period(check->day, row, "begun", "ended").since_us <= at_us + EDGE_US;
    return false;
}

static void check_covered(struct check *check, struct period time, unsigned pod)
{
    if (time.since_us >= time.until_us || !check_is_fully_recorded(check, time))
        return;
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->phases) {
        struct period phase = period_widen(row_period(check->day, row, "begun", "ended"), EDGE_US);
        if (period_has(phase, time.since_us) && (pod_of(row) == pod || !was_seen(check, pod, time.since_us)))
            time.since_us = phase.until_us;
    }
    if (time.until_us - time.since_us > EDGE_US)
        check_fail(check, "phase: none has db-%d at %s", __builtin_ctz(pod), day_clock(time.since_us).text);
}

void check_phases(struct check *check)
{
    const struct day *day = check->day;
    for (unsigned pod = 1; pod < 1U << PODS_MAX; pod <<= 1) {
        int64_t reached_us = 0;
        const cJSON *row = NULL;
        cJSON_ArrayForEach (row, check->reports->phases) {
            if (pod_of(row) != pod)
                continue;
            check_phase(check, row, reached_us);
            reached_us = row_period(day, row, "begun", "ended").until_us;
        }
        for (const struct level *level = day->truth.levels; level < day->truth.levels + day->truth.count;
             level++)
            if (level->started & ~level->serving & pod)
                check_covered(
                    check,
                    (struct period){level->time.since_us, MIN(level->time.until_us, day->time.until_us)},
                    pod);
    }
}
