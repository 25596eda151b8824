/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks a day that was only reconstructed: it may lack anything, but all that it says must hold. */
#include "checks.h"

static struct period proven_period(const struct day *day, const cJSON *row, const char *since)
{
    struct period time = row_period(day, row, since, since);
    time.until_us += (int64_t)(row_seconds(row, "duration_s") * 1e6);
    return time;
}

static void check_outage(struct check *check, const cJSON *row)
{
    const struct truth *truth = &check->day->truth;
    const struct period time = proven_period(check->day, row, "down"), inner = period_widen(time, -EDGE_US);
    int ordinal = (json_str(row, "pod") ?: "db-0")[strlen("db-")] - '0';
    const char *fault = NULL;
    if (truth_fewest(truth, period_widen(time, EDGE_US), 1U << ordinal) > 0 ||
        (inner.since_us < inner.until_us && truth_most(truth, inner, 1U << ordinal) > 0))
        fault = "served";
    /* A pod whose scale-down waits may count or not. */
    for (size_t i = 0; i < truth->absence_count && inner.since_us < inner.until_us; i++)
        if (truth->absences[i].ordinal == ordinal && period_overlaps(truth->absences[i].time, inner))
            fault = "was scaled away";
    if (json_str(row, "up") &&
        truth_most(truth, period_widen((struct period){time.until_us, time.until_us}, EDGE_US),
                   1U << ordinal) == 0)
        fault = "was not Ready at its end";
    if (!str_equal(json_str(row, "bound"), "at_least") &&
        time.since_us < check->day->gaps[0].until_us - EDGE_US && !row_is_exact(row))
        fault = "has an estimate";
    if (time.until_us > check->day->time.until_us + EDGE_US)
        fault = "outlasts the day";
    if (fault)
        check_fail(check, "outage: db-%d %s, from %s to %s", ordinal, fault, day_clock(time.since_us).text,
                   day_clock(time.until_us).text);
}

static void check_downtime(struct check *check, const cJSON *row, struct period time)
{
    const struct truth *truth = &check->day->truth;
    int64_t none_us = 0, below_us = 0;
    for (const struct level *level = truth->levels; level < truth->levels + truth->count; level++) {
        int64_t length_us =
            MIN(level->time.until_us, time.until_us) - MAX(level->time.since_us, time.since_us);
        int serving = pods_count(level->serving & pods_below(level->desired));
        none_us += length_us >= 0 && level->serving == 0 ? length_us + 2 * EDGE_US : 0;
        below_us += length_us >= 0 && serving < level->desired ? length_us + 2 * EDGE_US : 0;
    }
    if (row_seconds(row, "none_ready_s") * 1e6 > (double)(none_us + EDGE_US) ||
        row_seconds(row, "below_desired_s") * 1e6 > (double)(below_us + EDGE_US))
        check_fail(check,
                   "downtime: that from %s has %.0f s without a pod, and %.0f s below the desired count",
                   day_clock(time.since_us).text, row_seconds(row, "none_ready_s"),
                   row_seconds(row, "below_desired_s"));
}

static void check_release(struct check *check, const cJSON *row)
{
    const struct day *day = check->day;
    int64_t at_us = row_period(day, row, "begun", "begun").since_us;
    if (!str_equal(json_str(row, "kind"), "rollout"))
        return;
    for (const struct deployment *each = day->deployments; each < day->deployments + day->deployment_count;
         each++)
        if (str_equal(json_str(row, "to"), each->image) &&
            (!json_str(row, "begun") || llabs(each->at_us - at_us) <= EDGE_US) &&
            (!json_str(row, "from") || !*json_str(row, "from") ||
             (each > day->deployments && str_equal(json_str(row, "from"), each[-1].image))))
            return;
    check_fail(check, "release: nobody deployed %s over %s at %s", json_str(row, "to"),
               json_str(row, "from") ?: "none", day_clock(at_us).text);
}

/* The day ended well, and only then did the recording begin. */
static void check_headline(struct check *check)
{
    const char *heading = strstr(check->reports->page, "## ") ?: "";
    CLEANUP_FREE char *headline = xstrndup(heading, strcspn(heading, "\n"));
    /* A standby is still not Ready, and the recorder can take that for an outage. */
    bool is_degraded = strstr(headline, "degraded for ") && !check->day->settings.has_standbys;
    if (strstr(headline, "down for ") || is_degraded || strstr(check->reports->page, "**First"))
        check_fail(check, "headline: \"%s\" concludes from a time that nobody recorded", headline);
    if (check->reports->incidents->child &&
        !(strstr(check->reports->page, EVIDENCE_HEADING) && strstr(headline, "(recorded since ")))
        check_fail(check, "evidence: the exports have an incident, but the page has no evidence");
}

int check_past(const struct day *day, const struct reports *reports, FILE *out)
{
    struct check check = {.day = day, .reports = reports, .out = out};
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, reports->outages)
        check_outage(&check, row);
    cJSON_ArrayForEach (row, reports->operations)
        check_release(&check, row);
    cJSON_ArrayForEach (row, reports->incidents) {
        const struct period time = proven_period(day, row, "begun");
        check_downtime(&check, row, time);

        if (!check_may_be_incident(day, row, time))
            check_fail(&check, "invented: the incident at %s", day_clock(time.since_us).text);
    }
    check_downtime(&check, reports->downtime, day->time);
    check_headline(&check);
    check_evidence(&check);
    return check.faults;
}
