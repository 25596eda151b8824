/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/controller/outage_log.h"

#include "base/json_make.h"
#include "journal/history.h"
#include "neoset/controller/tracking.h"

static struct loss_count *need_loss_count(struct tracked_set *tracked, int ordinal)
{
    EACH_MUTABLE (count, tracked->loss_counts, tracked->counted_ordinals)
        if (count->ordinal == ordinal)
            return count;
    return APPEND(tracked->loss_counts, tracked->counted_ordinals, (struct loss_count){.ordinal = ordinal});
}

static bool is_flapping(const struct loss_count *count)
{
    return count->losses > OUTAGES_BEFORE_FLAPPING;
}

/* An update or `neosetctl replace` took the pod down, which is not logged. If the pod then fails, as on a bad
 * image, that failure becomes the outage's reason and is logged after all. */
static bool was_asked_for(const struct outage *outage)
{
    return IS_ONE_OF(outage->reason, HISTORY_REASON_UPDATING, HISTORY_REASON_REPLACED);
}

static void write_line(const struct controller *controller, const struct tracked_set *tracked,
                       const char *message, int64_t since_us, cJSON *fields)
{
    char since[TIME_TEXT_SIZE];
    time_format_micros(since_us, since);
    json_add_str(fields, "since", since);
    CLEANUP_FREE char *object = xasprintf("%s/%s", kube_resource_id(controller->kind), tracked->key);
    manager_report_fields(controller->manager, REPORT_INFO, object, message, fields);
}

static void log_loss(const struct controller *controller, const struct tracked_set *tracked,
                     const struct outage *outage, const struct loss_count *count)
{
    const char *workload = tracked->key + strcspn(tracked->key, "/") + 1;
    CLEANUP_FREE char *pod = xasprintf("%s-%d", workload, outage->ordinal);
    /* An outage that an earlier run journaled has no count of its own. */
    int ready = outage->down_recorded ? tracked->outages.ready : outage->ready_at_down;
    CLEANUP_JSON cJSON *fields =
        json_make("{pod: %s, reason: %s, node: %s, ready: %d, replicas: %d}", pod, outage->reason ?: "",
                  outage->node ?: "", ready, tracked->replicas);
    if (outage->is_flapping || is_flapping(count))
        json_add_bool(fields, "flapping", true);
    write_line(controller, tracked, "workload degraded", outage->down_us, fields);
}

static const char *bound_of(const struct degradation *degradation)
{
    if (degradation->may_be_longer)
        return degradation->may_be_shorter ? "mixed" : HISTORY_BOUND_AT_LEAST;
    return degradation->may_be_shorter ? HISTORY_BOUND_AT_MOST : "exact";
}

static void log_if_recovered(const struct controller *controller, struct tracked_set *tracked, int64_t at_us)
{
    struct degradation *degradation = &tracked->degradation;
    if (!degradation->since_us || degradation->lost_pods > 0 || at_us < degradation->steady_us)
        return;
    CLEANUP_JSON cJSON *fields = json_new_object();
    int64_t duration_us = degradation->until_us - degradation->since_us;
    json_add_int64(fields, "duration_s", (duration_us + US_PER_S / 2) / US_PER_S);
    json_add_str(fields, "bound", bound_of(degradation));
    write_line(controller, tracked, "workload recovered", degradation->since_us, fields);
    *degradation = (struct degradation){0};
}

static void begin_loss(const struct controller *controller, struct tracked_set *tracked,
                       struct outage *outage)
{
    struct degradation *degradation = &tracked->degradation;
    /* A new leader journals several past outages at once, and the workload may have recovered between them.
     */
    if (degradation->until_us < outage->down_us)
        log_if_recovered(controller, tracked, outage->down_us);
    struct loss_count *count = need_loss_count(tracked, outage->ordinal);
    if (outage->down_us - count->up_us >= OUTAGE_STEADY_US)
        count->losses = 0;
    bool is_merged = is_flapping(count) && degradation->steady_us != 0;
    degradation->may_be_shorter |= degradation->steady_us != 0; /* it includes Ready periods */
    count->losses++;
    /* An outage that was journaled before a restart, and is over by now, is not announced as a new loss. */
    bool is_stale = outage->down_recorded && outage->has_ended;
    if (!is_stale && !is_merged)
        log_loss(controller, tracked, outage, count);
    outage->is_logged = true;
    degradation->lost_pods++;
    degradation->since_us = MIN(degradation->since_us ?: INT64_MAX, outage->down_us);
}

static void end_loss(struct tracked_set *tracked, const struct outage *outage)
{
    struct degradation *degradation = &tracked->degradation;
    struct loss_count *count = need_loss_count(tracked, outage->ordinal);
    count->up_us = outage->up_us;
    if (is_flapping(count))
        degradation->steady_us = MAX(degradation->steady_us, outage->up_us + OUTAGE_STEADY_US);
    degradation->lost_pods--;
    degradation->until_us = MAX(degradation->until_us, outage->up_us);
    degradation->may_be_longer |= outage->bound == OUTAGE_AT_LEAST;
    degradation->may_be_shorter |= outage->bound == OUTAGE_AT_MOST;
}

void outage_log_take(const struct controller *controller, struct tracked_set *tracked, struct outage *outage)
{
    /* A deletion ends every outage, but that is no recovery. Without a generation, only an earlier run has
     * seen the workload. */
    if (tracked->is_deleting || tracked->generation == 0)
        return;
    if (!outage->is_logged && !was_asked_for(outage))
        begin_loss(controller, tracked, outage);
    if (outage->is_logged && outage->has_ended)
        end_loss(tracked, outage);
}

void outage_log_finish(const struct controller *controller, struct tracked_set *tracked)
{
    /* Two kinds of open outage must be logged although the journal gets no new note: that of an updated pod
     * which has failed since, and one that an earlier run journaled. */
    for (struct outage *outage = tracked->outages.open; outage; outage = outage->hh.next)
        outage_log_take(controller, tracked, outage);
    int64_t now_us = env_wall_us(controller->env);
    log_if_recovered(controller, tracked, now_us);
    int64_t wait_us = tracked->degradation.steady_us - now_us;
    if (wait_us > 0)
        loop_wake_at(controller->loop, tracked->key, env_boot_us(controller->env) + wait_us);
}
