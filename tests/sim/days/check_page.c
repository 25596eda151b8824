/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks a postmortem's headline against the exports, and its picture against the truth. */
#include "checks.h"

#include <ctype.h>
#include <math.h>

#define DAY_US (86400 * US_PER_S)
#define ALL_PODS (~0U)

double page_seconds(const char *text, double *ret_unit_s)
{
    double seconds = 0, unit_s = 1;
    for (text += strcspn(text, "0123456789"); isdigit((unsigned char)*text); text += strspn(text, "hmins ")) {
        char *end = NULL;
        double number = strtod(text, &end);
        text = end + (*end == ' ');
        unit_s = str_starts_with(text, "ms") ? 0.001 : *text == 'h' ? 3600 : *text == 'm' ? 60 : 1;
        seconds += number * unit_s;
    }
    *ret_unit_s = unit_s;
    return seconds;
}

/* text begins like "at least 2m05s" or "24 s". */
static bool tells_figure(const char *text, const cJSON *row, const char *column)
{
    const char *bound = isdigit((unsigned char)*text)       ? "exact"
                        : str_starts_with(text, "at least") ? "at_least"
                        : str_starts_with(text, "at most")  ? "at_most"
                                                            : "mixed";
    double unit_s = 0, seconds = page_seconds(text, &unit_s);
    return str_equal(bound, json_str(row, "bound")) &&
           fabs(seconds - row_seconds(row, column)) <= fmax(unit_s, 1);
}

static bool tells_row(const char *headline, const cJSON *row)
{

    const char *down = strstr(headline, "down for "), *degraded = strstr(headline, "degraded for ");
    const char *headless = strstr(headline, "no primary for ");
    if (headless && !tells_figure(headless + strlen("no primary for "), row, "no_primary_s"))
        return false;
    if (degraded && !tells_figure(degraded + strlen("degraded for "), row, "below_desired_s"))
        return false;
    return down ? tells_figure(down + strlen("down for "), row, "none_ready_s")
                : row_seconds(row, "none_ready_s") == 0;
}

/* Returns the incident that the headline is about, or NULL. */
static const cJSON *check_headline(struct check *check)
{
    const struct reports *reports = check->reports;
    const char *heading = strstr(reports->page, "## ") ?: "";
    CLEANUP_FREE char *headline = xasprintf("%.*s", (int)strcspn(heading, "\n"), heading);
    const cJSON *row = NULL, *told = NULL;
    double worst_s = 0;
    int matches = 0;
    cJSON_ArrayForEach (row, reports->incidents) {
        worst_s = fmax(worst_s, row_seconds(row, "none_ready_s"));
        if (tells_row(headline, row)) {
            told = row;
            matches++;
        }
    }
    if (cJSON_GetArraySize(reports->incidents) > 0) {
        if (!told || (worst_s > row_seconds(told, "no_primary_s") && !strstr(headline, "down for ") &&
                      !strstr(headline, "degraded for ")))
            check_fail(check, "headline: no incident has the figures of \"%s\"", headline);
    } else if ((strstr(headline, " for ") || strstr(headline, "throughout")) &&
               !tells_row(headline, reports->downtime)) {
        check_fail(check, "headline: downtime.csv lacks the figures of \"%s\"", headline);
    }
    return matches == 1 ? told : NULL;
}

/* A pod that serves while it is being scaled away may count or not. */
static int fewest_desired(const struct truth *truth, struct period time)
{
    int fewest = PODS_MAX;
    for (const struct level *level = truth->levels; level < truth->levels + truth->count; level++)
        if (period_overlaps(level->time, time))
            fewest = MIN(fewest, pods_count(level->serving & pods_below(level->desired)));
    return fewest;
}

static void check_fewest(struct check *check, const cJSON *incident)
{
    const char *words = strstr(check->reports->page, " pods Ready at worst");
    /* The other incidents follow the picture. */
    const char *picture = strstr(check->reports->page, "```");
    if (!words || (picture && words > picture) || !row_is_exact(incident))
        return;
    const struct truth *truth = &check->day->truth;
    struct period time = row_period(check->day, incident, "begun", "ended");
    int told = *(words - strlen("2 of 3")) - '0',
        fewest = truth_fewest(truth, period_widen(time, -EDGE_US), ALL_PODS);
    if (told > fewest || told < fewest_desired(truth, period_widen(time, EDGE_US)))
        check_fail(check, "headline: %d pods were Ready at worst, not %d", fewest, told);
}

int64_t page_clock_us(const struct day *day, const char *text)
{
    int64_t seconds =
        3600 * strtol(text, NULL, 10) + 60 * strtol(text + 3, NULL, 10) + strtol(text + 6, NULL, 10);
    int64_t earliest_us = day->time.since_us - DAY_US / 2;
    return earliest_us + (seconds * US_PER_S + DAY_US - earliest_us % DAY_US) % DAY_US;
}

/* A column shows the fewest Ready pods that are known within its time. */
static bool is_column_true(const struct check *check, struct period time, char sign)
{
    const struct day *day = check->day;
    /* The axis has whole seconds, and the last level before a gap is drawn one column wider. */
    struct period narrow = period_widen(time, -EDGE_US - US_PER_S),
                  wide = period_widen(time, EDGE_US + US_PER_S);
    wide.since_us -= time.until_us - time.since_us;
    bool is_known = check_is_fully_recorded(check, wide) && wide.since_us > day->episodes[0].time.since_us &&
                    wide.until_us < day->episodes[day->episode_count - 1].time.until_us;
    if (!isdigit((unsigned char)sign))
        return !is_known;
    int most = is_known && narrow.since_us < narrow.until_us ? truth_fewest(&day->truth, narrow, ALL_PODS)
                                                             : truth_most(&day->truth, wide, ALL_PODS);
    return sign - '0' >= fewest_desired(&day->truth, wide) && sign - '0' <= most;
}

static void check_picture(struct check *check, const cJSON *incident)
{
    const char *axis = strstr(check->reports->page, "```text\n|");
    const char *evidence = strstr(check->reports->page, EVIDENCE_HEADING);
    if (!axis || (evidence && evidence < axis)) {
        if (incident)
            check_fail(check, "picture: the page has none");
        return;
    }
    axis += strlen("```text\n|");
    int64_t width = (int64_t)strcspn(axis, "|");
    int64_t since_us = page_clock_us(check->day, axis + strcspn(axis, ":") - 2);
    int64_t column_us = (page_clock_us(check->day, axis + width - strlen("07:38:15")) - since_us) / width;
    /* A picture leaves the line out if no column is known. */
    CLEANUP_FREE char *blanks = xasprintf("%*s", (int)width, "");
    const char *line = axis + width + strlen("|\n|");
    const char *signs = str_starts_with(line + width, "| Ready replicas\n") ? line : blanks;
    for (int64_t i = 0; i < width; i++) {
        struct period time = {since_us + i * column_us, since_us + (i + 1) * column_us};
        if (is_column_true(check, time, signs[i]))
            continue;
        check_fail(check, "picture: it has '%c' from %s to %s, when %d served at worst", signs[i],
                   day_clock(time.since_us).text, day_clock(time.until_us).text,
                   truth_fewest(&check->day->truth, time, ALL_PODS));
        return;
    }
    if (row_is_exact(incident) && row_seconds(incident, "none_ready_s") > 0 &&
        !memchr(signs, '0', (size_t)width) &&
        check_is_fully_recorded(check, row_period(check->day, incident, "begun", "ended")))
        check_fail(check, "picture: it never falls to 0, although the headline says so");
}

void check_page(struct check *check)
{
    const cJSON *incident = check_headline(check);
    check_fewest(check, incident);
    check_picture(check, incident);
}
