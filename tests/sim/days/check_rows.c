/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks rows of a postmortem's tables against the truth: the evidence, and two figures of the chronology. */
#include "checks.h"

/* Calls check_row with each row of the section that has these words. A row begins with its time. */
static void each_row(struct check *check, const char *heading, const char *words,
                     void (*check_row)(struct check *check, const char *row, int64_t at_us))
{
    const char *line = strstr(check->reports->page, heading);
    while (line && (line = strchr(line, '\n')) && !str_starts_with(++line, "## ")) {
        CLEANUP_FREE char *row = xstrndup(line, strcspn(line, "\n"));
        if (*row == '|' && strstr(row, words))
            check_row(check, row, page_clock_us(check->day, row + strcspn(row, ":") - 2));
    }
}

/* The pods that the row names. */
static unsigned pods_of(const char *row)
{
    unsigned pods = 0;
    for (const char *name = strstr(row, "db-"); name; name = strstr(name + 1, "db-"))
        pods |= 1U << (name[strlen("db-")] - '0');
    return pods;
}

/* A folded row has its last time too. */
static int64_t last_us_of(const struct check *check, const char *row, int64_t at_us)
{
    const char *last = strstr(row, "last at ");
    return last ? page_clock_us(check->day, last + strcspn(last, ":") - 2) : at_us;
}

static void check_last_change(struct check *check, const char *row, int64_t at_us)
{
    const struct day *day = check->day;
    const unsigned pods = pods_of(row);
    const struct period since = {last_us_of(check, row, at_us) + EDGE_US + US_PER_S,
                                 day->gaps[0].until_us - 3 * EDGE_US};
    /* A terminating pod can keep its condition, but does not serve. */
    if (since.since_us >= since.until_us || strstr(check->reports->page, "and is terminating"))
        return;
    if (strstr(row, "to True") ? truth_fewest(&day->truth, since, pods) < pods_count(pods)
                               : truth_most(&day->truth, since, pods) > 0)
        check_fail(check, "evidence: Ready changed after %s", row);
}

static void check_absence(struct check *check, const char *row, int64_t at_us)
{
    const struct period time = {at_us - EDGE_US, last_us_of(check, row, at_us) + 2 * EDGE_US};
    for (int i = 0; i < PODS_MAX; i++)
        if (pods_of(row) & 1U << i && truth_fewest(&check->day->truth, time, 1U << i) > 0)
            check_fail(check, "evidence: db-%d served throughout %s", i, row);
}

void check_evidence(struct check *check)
{
    static const char *const absences[] = {"was stopped", "was deleted", "was created", "was scheduled"};
    each_row(check, EVIDENCE_HEADING, "last change of Ready", check_last_change);
    for (size_t i = 0; i < ARRAY_SIZE(absences); i++)
        each_row(check, EVIDENCE_HEADING, absences[i], check_absence);
}

/* The duration after these words; negative if it is only a bound. */
static int64_t exact_us(const char *row, const char *words)
{
    const char *figure = strstr(row, words) + strlen(words);
    double unit_s = 0;
    return *figure >= '0' && *figure <= '9' ? (int64_t)(page_seconds(figure, &unit_s) * 1e6) : -1;
}

static void check_hold(struct check *check, const char *row, int64_t at_us)
{
    const struct day *day = check->day;
    const struct deployment *held = day->deployments + day->deployment_count - 1;
    while (held > day->deployments && held->at_us > at_us + EDGE_US)
        held--;
    if (held->freed_us &&
        recorders_saw(day, period_widen((struct period){held->at_us, held->freed_us}, EDGE_US)) &&
        exact_us(row, "waited for ") > held->freed_us - held->at_us + 2 * EDGE_US)
        check_fail(check, "hold: the last old pod was deleted at %s, but %s", day_clock(held->freed_us).text,
                   row);
}

/* No pod may have been missing for much longer than the row says, unless none was desired then. */
static void check_recovery(struct check *check, const char *row, int64_t at_us)
{
    const struct truth *truth = &check->day->truth;
    int64_t told_us = exact_us(row, "it was down for ");
    const struct period before = {at_us - told_us - 3 * EDGE_US - told_us / 60, at_us};
    if (told_us < 0 || !check_is_fully_recorded(check, before))
        return;
    for (const struct level *level = truth->levels; level < truth->levels + truth->count; level++)
        if (period_overlaps(level->time, before) && level->time.since_us < at_us - EDGE_US &&
            (level->serving || level->desired == 0))
            return;
    check_fail(check, "recovery: no pod had served since before %s, but %s", day_clock(before.since_us).text,
               row);
}

void check_chronology(struct check *check)
{
    each_row(check, "## Chronology", "because OnDelete held it back", check_hold);
    each_row(check, "## Chronology", "after it was down for ", check_recovery);
}
