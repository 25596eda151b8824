/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks what the reports claim beyond their figures: verdicts, causes, actors, and that nothing was down. */
#include "checks.h"

/* The deployment that this rollout carried out, or NULL. */
static const struct deployment *find_deployment(const struct day *day, const cJSON *rollout)
{
    if (!str_equal(json_str(rollout, "kind"), "rollout") || !json_str(rollout, "begun"))
        return NULL;
    int64_t begun_us = row_period(day, rollout, "begun", "ended").since_us;
    for (size_t i = day->deployment_count; i-- > 0;)
        if (day->deployments[i].at_us <= begun_us + EDGE_US &&
            str_equal(day->deployments[i].image, json_str(rollout, "to")))
            return &day->deployments[i];
    return NULL;
}

static bool is_blamed(const struct check *check, const struct deployment *deployment)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->operations)
        if (find_deployment(check->day, row) == deployment &&
            str_starts_with(json_str(row, "verdict") ?: "", "incident"))
            return true;
    return false;
}

static bool was_episode_recorded(const struct day *day, int64_t at_us)
{
    for (size_t i = 0; i < day->episode_count; i++)
        if (period_has(day->episodes[i].time, at_us))
            return recorders_saw(day, day->episodes[i].time);
    return false;
}

static void check_verdict(struct check *check, const struct deployment *deployment)
{
    bool has_incident = is_blamed(check, deployment);
    if (deployment->quality == RELEASE_GOOD && has_incident)
        check_fail(check, "verdict: the good release %s of %s has an incident", deployment->image,
                   day_clock(deployment->at_us).text);
    if (deployment->quality == RELEASE_BAD && !has_incident &&
        was_episode_recorded(check->day, deployment->at_us))
        check_fail(check, "verdict: the bad release %s of %s has no incident", deployment->image,
                   day_clock(deployment->at_us).text);
}

static void check_causes(struct check *check)
{
    static const struct {
        const char *claim;
        const char *proofs[2]; /* the day's log must have one of them */
    } causes[] = {
        {"stopped responding", {"is lost"}},
        {"NodeLost", {"is lost"}},
        {"NotReady node", {"is lost"}},
        {"became NotReady", {"is lost"}},
        {"evicted from", {"evict db"}},
        {"could not pull", {"db:none"}},
        {"by the kubelet", {NULL}},
        {"another IP", {NULL}},
        {"was evicted", {"evict db"}},
        {"EvictionBy", {"evict db"}},
        {"ImagePull", {"db:none"}},
        {"CrashLoopBackOff", {"db:crash", "kill the container"}},
        {"Unschedulable", {"are full"}},
        {"ExceededQuota", {"is used up"}},
        {"another volume", {"delete the PVC"}},
        {"had no primary", {"gets the role"}},
        {"deleted with its pods", {"(Background)"}},
        {"was no longer desired", {"scale to"}},
        {"OOMKilled", {NULL}},
        {"by force", {NULL}},
        {"autoscaler", {NULL}},
        {"Preempt", {NULL}},
        /* Helm makes each edit, and kubectl only creates and deletes. */
        {"kubectl deployed", {"delete the workload"}},
        {"kubectl scaled", {NULL}},
        {"kubectl rolled back", {NULL}},
        {"helm deleted", {NULL}},
        {"helm created", {NULL}},
    };
    for (size_t i = 0; i < ARRAY_SIZE(causes); i++) {
        bool has_happened = false;
        for (size_t k = 0; k < ARRAY_SIZE(causes[i].proofs) && causes[i].proofs[k]; k++)
            has_happened |= strstr(buf_text(&check->day->log), causes[i].proofs[k]) != NULL;
        if (!has_happened && strstr(check->reports->page, causes[i].claim))
            check_fail(check, "cause: the page says \"%s\"", causes[i].claim);
    }
}

static void check_denial(struct check *check)
{
    const struct day *day = check->day;
    if (!strstr(check->reports->page, "## db had no outage") &&
        !strstr(check->reports->page, "## db was Ready throughout"))
        return;
    for (size_t i = 1; i < day->truth.count; i++) {
        const struct level *level = &day->truth.levels[i];
        struct period time = {MAX(level->time.since_us, day->gaps[0].until_us),
                              MIN(level->time.until_us, day->time.until_us)};
        bool has_fallen = pods_count(level->serving) < MAX(level->desired, 1);
        if (has_fallen && time.until_us - time.since_us > EDGE_US && recorders_saw(day, time)) {
            check_fail(check, "denial: %d of %d pods served at %s", pods_count(level->serving),
                       level->desired, day_clock(time.since_us).text);
            return;
        }
    }
}

static bool was_lost(const struct day *day, int64_t at_us)
{
    for (size_t i = 0; i < day->pruned_count; i++)
        if (period_has(day->pruned[i], at_us))
            return true;
    return period_has(day->lost, at_us);
}

/* The release that a journal has last is not the last before an incident, if a later one was lost with it. */
static void check_blame(struct check *check, const cJSON *incident)
{
    const struct day *day = check->day;
    if (!json_str(incident, "changed"))
        return;
    struct period between = period_widen(row_period(day, incident, "changed", "begun"), -EDGE_US);
    for (const struct deployment *each = day->deployments; each < day->deployments + day->deployment_count;
         each++)
        if (was_lost(day, each->at_us) && period_has(between, each->at_us))
            check_fail(check,
                       "blame: the incident of %s follows the lost release %s, but names an earlier change",
                       day_clock(between.until_us).text, each->image);
}

/* `whole` is an incident of the same day without pruning. If its change is left, that is still named. */
static void check_kept_blame(struct check *check, const cJSON *whole)
{
    const struct day *day = check->day;
    if (!json_str(whole, "changed"))
        return;
    struct period between = row_period(day, whole, "changed", "begun");
    for (size_t i = 0; i < day->pruned_count; i++)
        if (period_overlaps(day->pruned[i], period_widen(between, EDGE_US)))
            return;
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, check->reports->incidents)
        if (llabs(row_period(day, row, "changed", "begun").since_us - between.since_us) < EDGE_US)
            return;
    check_fail(check, "blame: the incident of %s no longer names the change of %s",
               day_clock(between.until_us).text, day_clock(between.since_us).text);
}

void check_claims(struct check *check)
{
    for (size_t i = 0; i < check->day->deployment_count; i++)
        check_verdict(check, &check->day->deployments[i]);
    const cJSON *incident = NULL;
    cJSON_ArrayForEach (incident, check->reports->incidents)
        check_blame(check, incident);
    const cJSON *unpruned = check->reports->unpruned ? check->reports->unpruned->incidents : NULL;
    cJSON_ArrayForEach (incident, unpruned)
        check_kept_blame(check, incident);
    check_causes(check);
    check_denial(check);
}
