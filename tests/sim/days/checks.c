/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks which times are incidents, and runs the other checks. */
#include "checks.h"

#include "journal/members.h"

#include <stdarg.h>
#include <stdio.h>

void check_fail(struct check *check, const char *format, ...)
{
    check->faults++;
    if (!check->out)
        return;
    fprintf(check->out, "day %u: ", check->day->seed);
    va_list arguments;
    va_start(arguments, format);
    vfprintf(check->out, format, arguments);
    va_end(arguments);
    fputc('\n', check->out);
}

bool check_is_fully_recorded(const struct check *check, struct period period)
{
    const struct day *day = check->day;
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->members)
        if (json_int64_or(row, "folded", 0) > 0 &&
            period_overlaps(row_period(day, row, "begun", "ended"), period))
            return false;
    if (pruning_hides_counts(day, period))
        return false;
    /* A reader cannot know how long a killed recorder outlived its last sign of life, or its last fold. */
    period.until_us += MEMBER_FOLD_S * US_PER_S;
    return recorders_saw(day, period);
}

/* A NeoSet's pod was down in this time when a controller took over, after ten seconds without one. */
static bool waited_for_leader(const struct day *day, struct period time)
{
    for (size_t i = 1; day->settings.is_neoset && i < day->gap_count; i++) {
        struct period gap = day->gaps[i], end = {gap.until_us - 2 * EDGE_US, gap.until_us};
        if (gap.until_us - gap.since_us < 10 * US_PER_S || !period_overlaps(end, time))
            continue;
        for (const struct level *level = day->truth.levels; level < day->truth.levels + day->truth.count;
             level++)
            if (period_overlaps(level->time, end) && level->started & ~level->serving)
                return true;
    }
    return false;
}

bool check_may_be_incident(const struct day *day, const cJSON *row, struct period period)
{
    for (size_t i = 0; i < day->episode_count; i++)
        if ((day->episodes[i].may_be_incident || (str_equal(json_str(row, "reason"), "NoLeader") &&
                                                  waited_for_leader(day, day->episodes[i].time))) &&
            period_overlaps(day->episodes[i].time, period_widen(period, EDGE_US)))
            return true;
    return false;
}

static const char *episode_at(const struct day *day, int64_t at_us)
{
    size_t i = day->episode_count - 1;
    while (i > 0 && day->episodes[i].time.since_us > at_us + EDGE_US)
        i--;
    return day->episodes[i].name;
}

static bool was_short_after_crash(const struct day *day, struct period period)
{
    EACH (episode, day->episodes, day->episode_count)
        EACH (level, day->truth.levels, day->truth.count)
            if (episode->has_crash && level->started & ~level->serving &&
                period_overlaps(level->time, episode->time) && period_overlaps(level->time, period))
                return true;
    return false;
}

/* A scale to 0 within a minute of a crash is its repair, so the incident ends in that episode. */
static bool ends_in_repair(const struct day *day, struct period incident)
{
    EACH (episode, day->episodes, day->episode_count) {
        if (!period_has(episode->time, incident.until_us))
            continue;
        const struct level *zero = FIND(level, day->truth.levels, day->truth.count,
                                        level->desired == 0 && period_overlaps(level->time, episode->time));
        if (!zero || !period_has(incident, zero->time.since_us))
            return false;
        int64_t zero_us = zero->time.since_us;
        return was_short_after_crash(day, (struct period){zero_us - 60 * US_PER_S - EDGE_US, zero_us});
    }
    return false;
}

static bool has_true_edges(const struct day *day, const cJSON *row, struct period time)
{
    if (!check_may_be_incident(day, row, (struct period){time.since_us, time.since_us}))
        return false;
    return check_may_be_incident(day, row, (struct period){time.until_us, time.until_us}) ||
           ends_in_repair(day, time);
}

static void check_incident(struct check *check, const cJSON *row)
{
    const struct day *day = check->day;
    struct period time = row_period(day, row, "begun", "ended");
    const char *fault = NULL;
    if (!check_may_be_incident(day, row, time))
        fault = "invented";
    else if (!json_str(row, "ended"))
        fault = "endless";
    else if ((row_is_exact(row) || str_equal(json_str(row, "bound"), "at_least")) &&
             !has_true_edges(day, row, time))
        fault = "overlong";
    if (fault)
        check_fail(check, "%s: the incident from %s to %s (%s), in %s", fault, day_clock(time.since_us).text,
                   day_clock(time.until_us).text, json_str(row, "reason") ?: "no reason",
                   episode_at(day, time.since_us));
}

static bool lies_in_incident(const struct check *check, struct period failure)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->incidents) {
        /* The kubelet takes a moment to report a failure. */
        struct period time = period_widen(row_period(check->day, row, "begun", "ended"), 2 * EDGE_US);
        if (period_has(time, failure.since_us) && period_has(time, failure.until_us))
            return true;
    }
    return false;
}

int check_day(const struct day *day, const struct reports *reports, FILE *out)
{
    struct check check = {.day = day, .reports = reports, .out = out};
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, reports->incidents)
        check_incident(&check, row);
    for (size_t i = 0; i < day->failure_count; i++) {
        struct period time = day->failures[i].time;
        if (recorders_saw(day, day->failures[i].evidence) && !lies_in_incident(&check, time))
            check_fail(&check, "missed: no incident has the failure from %s to %s, in %s",
                       day_clock(time.since_us).text, day_clock(time.until_us).text,
                       episode_at(day, time.since_us));
    }
    check_figures(&check);
    check_phases(&check);
    check_agreement(&check);
    check_claims(&check);
    check_chronology(&check);
    check_evidence(&check);
    /* The page has the figures of the recorded time alone, so those must be true too. */
    struct reports recorded = *(reports->recorded ?: reports);
    recorded.page = reports->page;
    check.reports = &recorded;
    if (reports->recorded)
        check_figures(&check);
    check_page(&check);
    return check.faults;
}
