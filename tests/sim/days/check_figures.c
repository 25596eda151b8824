/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks the seconds in the incidents, the outages and downtime.csv, and their bounds. */
#include "checks.h"

/* A true duration. It is a range where a report is free to count a time or not. */
struct duration {
    int64_t least_us, most_us;
    int edges;
};

enum figure { NONE_READY, BELOW_DESIRED, FIGURE_COUNT };
static const char *const columns[FIGURE_COUNT] = {"none_ready_s", "below_desired_s"};

static void compare(struct check *check, const char *what, const cJSON *row, const char *column,
                    struct duration truth)
{
    const char *bound = json_str(row, "bound") ?: "absent";
    double seconds = row_seconds(row, column);
    int64_t told_us = (int64_t)(seconds * 1e6), slack_us = MAX(truth.edges, 1) * EDGE_US;
    bool is_too_low = told_us < truth.least_us - slack_us && !str_equal(bound, "at_least");
    bool is_too_high = told_us > truth.most_us + slack_us && !str_equal(bound, "at_most");
    if ((is_too_low || is_too_high) && !str_equal(bound, "mixed"))
        check_fail(check, "%s has %s %.1f (%s); true is %.1f to %.1f, with %d edges", what, column, seconds,
                   bound, (double)truth.least_us / 1e6, (double)truth.most_us / 1e6, truth.edges);
}

static int64_t shared_us(struct period a, struct period b)
{
    return MAX(0, MIN(a.until_us, b.until_us) - MAX(a.since_us, b.since_us));
}

static int64_t shared_with_rows_us(const struct check *check, struct period time, const cJSON *rows,
                                   const char *since, const char *until)
{
    int64_t sum_us = 0;
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, rows)
        sum_us += shared_us(time, row_period(check->day, row, since, until));
    return sum_us;
}

/* How much of a level lies in the workload's outages and incidents. */
static struct duration counted_part(const struct check *check, const struct level *level, struct period range)
{
    const struct day *day = check->day;
    const struct reports *reports = check->reports;
    struct period time = {MAX(level->time.since_us, range.since_us),
                          MIN(level->time.until_us, range.until_us)};
    int64_t length_us = time.until_us - time.since_us;
    int64_t least_us = shared_with_rows_us(check, time, reports->incidents, "begun", "ended");
    if (!(level->started & ~level->serving)) {
        /* A former active pod that is a standby now has an outage without an end. */
        int64_t outages_us = shared_with_rows_us(check, time, reports->outages, "down", "up");
        return (struct duration){.least_us = least_us, .most_us = MIN(length_us, least_us + outages_us)};
    }
    /* A report says nothing about the time before its journals. Without a row, it claims nothing about a gap.
     */
    if (reports->downtime || recorders_saw(day, period_widen(time, 30 * US_PER_S)))
        least_us = MAX(least_us, length_us - shared_us(time, day->gaps[0]));
    return (struct duration){.least_us = least_us, .most_us = length_us};
}

static struct duration true_downtime(const struct check *check, struct period range, enum figure figure)
{
    const struct truth *truth = &check->day->truth;
    struct duration sum = {0};
    bool was_down = false;
    for (const struct level *level = truth->levels; level < truth->levels + truth->count; level++) {
        if (!period_overlaps(level->time, range))
            continue;
        int needed = figure == NONE_READY ? 1 : level->desired;
        struct duration part = counted_part(check, level, range);
        bool is_down = part.most_us > 0 && pods_count(level->serving & pods_below(level->desired)) < needed;
        if (is_down)
            sum.most_us += part.most_us;
        if (level->desired > 0 && pods_count(level->serving) < needed)
            sum.least_us += part.least_us;
        sum.edges += is_down && !was_down ? 2 : 0;
        was_down = is_down;
    }
    return sum;
}

static bool has_lost_node(const struct check *check, struct period range)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->members)
        if (str_equal(json_str(row, "reason"), "NodeLost") &&
            period_overlaps(row_period(check->day, row, "begun", "ended"), range))
            return true;
    return false;
}

static void check_downtime(struct check *check, const char *what, const cJSON *row, struct period range)
{
    for (enum figure figure = 0; figure < FIGURE_COUNT; figure++)
        compare(check, what, row, columns[figure], true_downtime(check, range, figure));
    /* Otherwise "at least 0" would always pass. */
    bool has_open_outage = false;
    const cJSON *outage = NULL;
    cJSON_ArrayForEach (outage, check->reports->outages)
        has_open_outage |= check->day->settings.has_standbys && !json_str(outage, "up");
    /* No journal has the states of a prefetch pod, so its failure lasted at most as long as its rollout. */
    bool is_prefetch = strstr(json_str(row, "first") ?: "", "-prefetch-") &&
                       str_equal(json_str(row, "bound"), "at_most") &&
                       row_seconds(row, "below_desired_s") <= 0;
    /* A node is lost some time before Kubernetes says so. */
    bool is_lost_node = str_equal(json_str(row, "bound"), "at_least") && has_lost_node(check, range);
    bool may_be_bound = has_open_outage || is_prefetch || is_lost_node;
    if (row && !row_is_exact(row) && !may_be_bound &&
        check_is_fully_recorded(check, period_widen(range, EDGE_US)))
        check_fail(check, "%s is %s, although all of it was recorded", what,
                   json_str(row, "bound") ?: "without a bound");
}

static void check_outage(struct check *check, const cJSON *row)
{
    const struct day *day = check->day;
    const char *pod = json_str(row, "pod");
    ENSURE(pod);
    struct period time = row_period(day, row, "down", "up");
    struct period truth = truth_outage(&day->truth, period_widen(time, US_PER_S), pod[strlen("db-")] - '0');
    CLEANUP_FREE char *what = xasprintf("outage: that of %s at %s", pod, day_clock(time.since_us).text);
    /* The time for which a pod was scaled away, or had not started yet, need not be part of it. */
    struct duration length = {0};
    truth.until_us = MIN(truth.until_us, day->time.until_us);
    truth.since_us = MAX(truth.since_us, day->time.since_us);
    length.most_us = truth_down_us(&day->truth, truth, pod[strlen("db-")] - '0', &length.edges);
    length.edges = MAX(length.edges, 2);
    if (str_equal(json_str(row, "reason"), "NodeLost") && row_is_exact(row))
        check_fail(check, "%s is exact, although its node was lost before Kubernetes noticed", what);
    /* A pod can serve for a moment between two outages, and each has its row. */
    if (time.until_us - time.since_us > 2 * US_PER_S)
        truth = truth_outage(&day->truth, period_widen(time, -US_PER_S), pod[strlen("db-")] - '0');
    unsigned bit = 1U << (pod[strlen("db-")] - '0');
    for (size_t i = 0; i < day->truth.count; i++)
        if (day->truth.levels[i].started & ~day->truth.levels[i].serving & bit &&
            str_equal(json_str(row, "end"), "ready"))
            length.least_us += shared_us(day->truth.levels[i].time, truth);
    compare(check, what, row, "duration_s", length);
}

/* The time without all pods that is no downtime. Only what a recorder saw has to be counted. */
static void check_idle_time(struct check *check)
{
    const struct day *day = check->day;
    struct duration starting = {0}, at_zero = {0};
    for (size_t i = 1; i < day->truth.count; i++) {
        const struct level *level = &day->truth.levels[i];
        int64_t length_us = shared_us(level->time, day->time);
        /* The last level has no end. */
        struct period time = {level->time.since_us, MIN(level->time.until_us, day->time.until_us)};
        bool was_seen = check_is_fully_recorded(check, time);
        if (level->desired == 0 && !level->serving) {
            at_zero.most_us += length_us;
            at_zero.least_us += was_seen ? length_us : 0;
            at_zero.edges += 2;
        } else if (pods_below(level->desired) & ~level->serving) {
            struct duration counted = counted_part(check, level, day->time);
            starting.most_us += length_us - (was_seen ? counted.least_us : 0);
            if (was_seen && pods_count(level->serving) < level->desired)
                starting.least_us += length_us - counted.most_us;
            starting.edges++;
        }
    }
    compare(check, "downtime: the CSV", check->reports->downtime, "starting_s", starting);
    compare(check, "downtime: the CSV", check->reports->downtime, "at_zero_s", at_zero);
}

void check_figures(struct check *check)
{
    if (row_is_exact(check->reports->downtime))
        check_idle_time(check);
    const struct day *day = check->day;
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->incidents) {
        struct period time = row_period(day, row, "begun", "ended");
        CLEANUP_FREE char *what = xasprintf("incident: that from %s to %s", day_clock(time.since_us).text,
                                            day_clock(time.until_us).text);
        check_downtime(check, what, row, time);
    }
    cJSON_ArrayForEach (row, check->reports->outages)
        check_outage(check, row);
    check_downtime(check, "downtime: the CSV", check->reports->downtime,
                   (struct period){day->episodes[0].time.since_us, day->time.until_us});
}
