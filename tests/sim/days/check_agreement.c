/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks that all reports have the same outages, for the whole day and for any range of it. */
#include "checks.h"

#include <math.h>

/* A note and a state date one change within a tenth of a second. */
#define SAME_S 0.25

enum { RANGES = 3 };

static double sum_phases(const struct day *day, const cJSON *phases, const cJSON *outage, bool *ret_has_any)
{
    const struct period time = row_period(day, outage, "down", "down");
    double sum_s = 0;
    const cJSON *row = NULL;
    *ret_has_any = false;
    cJSON_ArrayForEach (row, phases) {
        int64_t apart_us = llabs(row_period(day, row, "down", "down").since_us - time.since_us);
        if (!str_equal(json_str(row, "pod"), json_str(outage, "pod")) || apart_us > US_PER_S / 10)
            continue;
        sum_s += row_seconds(row, "duration_s");
        *ret_has_any = true;
    }
    return sum_s;
}

/* An outage that began in a time without states has only its notes for that. */
static void check_outage_has_phases(struct check *check, const cJSON *outage)
{
    const struct period time = row_period(check->day, outage, "down", "up");
    bool has_phases = false;
    double phases_s = sum_phases(check->day, check->reports->phases, outage, &has_phases);
    bool was_recorded = recorders_saw(check->day, period_widen(time, 30 * US_PER_S));
    if ((!has_phases && !was_recorded) || row_seconds(outage, "duration_s") <= 0)
        return;
    /* After a gap, a note rounds Kubernetes' whole seconds up. */
    if (fabs(phases_s - row_seconds(outage, "duration_s")) > SAME_S + (was_recorded ? 0 : 1))
        check_fail(check, "agreement: the outage of %s at %s has %.1f s, and its phases %.1f s",
                   json_str(outage, "pod"), day_clock(time.since_us).text, row_seconds(outage, "duration_s"),
                   phases_s);
}

static void check_phase_has_outage(struct check *check, const cJSON *phase)
{
    const struct period time = row_period(check->day, phase, "begun", "ended");
    if (!json_bool_or(phase, "outage", false) || row_seconds(phase, "duration_s") * 1e6 < EDGE_US)
        return;
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->outages)
        if (str_equal(json_str(row, "pod"), json_str(phase, "pod")) &&
            period_overlaps(row_period(check->day, row, "down", "up"), time))
            return;
    check_fail(check, "agreement: no outage has the phase of %s at %s", json_str(phase, "pod"),
               day_clock(time.since_us).text);
}

/* `stats` and `plan` read these sums. */
static void check_operation(struct check *check, const cJSON *operation)
{
    double sum_s = 0;
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->outages)
        if (json_equal(json_get(row, "whole_operation"), json_get(operation, "whole_operation")))
            sum_s += row_seconds(row, "duration_s");
    if (fabs(sum_s - row_seconds(operation, "outage_s")) > SAME_S)
        check_fail(check, "agreement: the %s at %s has %.1f s of outages, and their rows %.1f s",
                   json_str(operation, "kind"), json_str(operation, "begun") ?: "an unknown time",
                   row_seconds(operation, "outage_s"), sum_s);
}

static bool has_row(const cJSON *rows, const cJSON *wanted)
{
    static const char *const columns[] = {"pod", "down", "up", "duration_s", "bound"};
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, rows) {
        size_t same = 0;
        while (same < ARRAY_SIZE(columns) &&
               json_equal(json_get(row, columns[same]), json_get(wanted, columns[same])))
            same++;
        if (same == ARRAY_SIZE(columns))
            return true;
    }
    return false;
}

static void check_range(struct check *check, struct period range)
{
    CLEANUP_JSON cJSON *selected = reports_read_outages(check->day, range);
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, selected)
        if (!has_row(check->reports->outages, row))
            check_fail(check, "agreement: only the range from %s has the outage of %s at %s",
                       day_clock(range.since_us).text, json_str(row, "pod"), json_str(row, "down"));
    cJSON_ArrayForEach (row, check->reports->outages) {
        struct period time = row_period(check->day, row, "down", "down");
        time.until_us += (int64_t)(row_seconds(row, "duration_s") * 1e6);
        if (period_overlaps(time, range) && !has_row(selected, row))
            check_fail(check, "agreement: the range from %s lacks the outage of %s at %s",
                       day_clock(range.since_us).text, json_str(row, "pod"), json_str(row, "down"));
    }
}

void check_agreement(struct check *check)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->outages)
        check_outage_has_phases(check, row);
    cJSON_ArrayForEach (row, check->reports->phases)
        check_phase_has_outage(check, row);
    cJSON_ArrayForEach (row, check->reports->operations)
        check_operation(check, row);
    const struct period time = check->day->time;
    unsigned random = check->day->seed;
    for (int i = 0; i < RANGES; i++) {
        int64_t since_us = time.since_us + (time.until_us - time.since_us) / 1000 * (rand_r(&random) % 1000);
        check_range(check, (struct period){since_us, since_us + (1 + rand_r(&random) % 600) * US_PER_S});
    }
}
