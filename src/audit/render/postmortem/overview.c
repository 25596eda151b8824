/* SPDX-License-Identifier: Apache-2.0
 *
 * The picture of several workloads: one bar for each, with its downtime and its releases.
 *
 * Example: the bar of db is green, and red for the 24 seconds in which no pod served. Beside it stands
 * "down 24s, 2 releases". */
#include "audit/render/postmortem/lanes.h"
#include "audit/render/postmortem/phrases.h"

enum { BARS_MAX = 24 };

/* A bar is blank where the count is an estimate or unknown, and where no pod was desired or had started yet:
 * none of these is health, and none is an outage. */
static void add_levels(struct lane *lane, const struct lanes *lanes, const struct incidents *incidents,
                       const struct workload *workload)
{
    for (const struct ready_level *level = levels_from(&workload->levels, lanes->since_us);
         level && level->since_us <= lanes->until_us; level = levels_next(&workload->levels, level)) {
        const struct workload_time time = {workload->namespace, workload->owner, level->since_us,
                                           level->until_us};
        struct mark mark = {MARK_READY, level->since_us, level->until_us, "Ready", NULL};
        if (level->is_estimate || level->ready == NOT_KNOWN)
            continue;
        if (level->is_short || (level->is_unwell && incidents_find(incidents, time))) {
            enum mark_kind harm = level->ready == 0 ? MARK_DOWN : MARK_DEGRADED;
            mark.kind = incidents_find(incidents, time) ? harm : MARK_PLANNED;
            mark.text = level->ready == 0 ? "no Ready pod" : "below the desired count";
        }
        if (level->ready > 0 || mark.kind != MARK_READY)
            APPEND(lane->marks, lane->mark_count, mark);
    }
}

/* downtime is NULL if it had none. */
static void add_bar(struct lanes *lanes, const struct review *review, const struct workload *workload,
                    const struct downtime *downtime)
{
    const struct incidents *incidents = &review->incidents;
    const struct workload_time of = {.namespace = workload->namespace, .owner = workload->owner};
    struct lane lane = {.name = phrase_object(review, owner_is_statefulset(of.owner) ? "sts" : "neo",
                                              of.namespace, owner_name(of.owner))};
    add_levels(&lane, lanes, incidents, workload);
    size_t releases = 0, end = incidents_first_action_after(incidents, of, lanes->until_us);
    for (size_t i = incidents_first_action_after(incidents, of, lanes->since_us - 1); i < end; i++) {
        const struct action *action = &incidents->actions[i];
        if (!action->is_release || action->is_creation)
            continue;
        releases++;
        APPEND(lane.marks, lane.mark_count,
               (struct mark){MARK_EDIT, action->time.since_us, action->time.since_us,
                             action->is_undo ? "rollback" : "release", NULL});
    }
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    if (downtime && downtime->none_ready_us + downtime->below_desired_us > 0)
        buf_addf(
            &text, "%s %s", downtime->none_ready_us ? "down" : "degraded",
            phrase_duration(downtime->none_ready_us ?: downtime->below_desired_us, downtime->bound).text);
    if (releases > 0)
        buf_addf(&text, "%s%s", text.length ? ", " : "", phrase_count(releases, "release").text);
    lane.figures = text.length ? arena_copy_text(&lanes->arena, buf_text(&text)) : NULL;
    lane_sort_marks(&lane);
    APPEND(lanes->items, lanes->count, lane);
}

/* Workloads with downtime come first, worst first, so that the limit cuts only quiet ones. */
void lanes_make_overview(const struct review *review, struct lanes *ret)
{
    const struct members *members = &review->incidents.members;
    const struct workload_time *time = &review->range.time;
    *ret = (struct lanes){.since_us = time->since_us,
                          .until_us = MAX(time->until_us, time->since_us + US_PER_S)};
    CLEANUP_FREE bool *is_drawn = xcalloc(members->workload_count + 1, sizeof *is_drawn);
    for (size_t i = 0; i < review->downtime_count + members->workload_count && ret->count < BARS_MAX; i++) {
        const struct downtime *downtime = i < review->downtime_count ? &review->downtimes[i] : NULL;
        const struct workload *workload =
            downtime ? members_find_workload(members, downtime->namespace, downtime->owner)
                     : &members->workloads[i - review->downtime_count];
        if (!workload || is_drawn[workload - members->workloads] || !review_has_workload(review, workload))
            continue;
        is_drawn[workload - members->workloads] = true;
        add_bar(ret, review, workload, downtime);
    }
    ret->merged = review->workload_count - ret->count;
}
