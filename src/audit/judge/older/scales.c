/* SPDX-License-Identifier: Apache-2.0
 *
 * A new replica has no outage, because it has never served. Without states, only the scale's own troubles and
 * waits show that it failed. This makes an outage without a pod from them.
 *
 * Example: a scale from 2 to 3 lasts ten minutes, because db-2 cannot pull its image. The workload then
 * counts as 2 of 3 Ready for that time. */
#include "audit/judge/older/older.h"

#include "audit/join/activities.h"
#include "audit/judge/trouble.h"
#include "journal/history.h"

/* What the scale's waits say about its new pods. */
struct starts {
    bool has_started, has_unstarted; /* any of them */
};

/* A wait for a pod that never started can outlast its scale, and extends the time. */
static struct starts take_waits(struct incidents *incidents, const struct whole_operation *scale,
                                struct pod_outage *time)
{
    /* The waits under an earlier leader are not known to have failed. */
    struct starts starts = {.has_started = scale->part_count > 1};
    struct activities waits;
    (void)activities_read(incidents->audit, scale, NULL, &waits, NULL);
    EACH (each, waits.items, waits.count) {
        if (!each->wait)
            continue;
        if (str_equal(each->begin->action, "ready") && str_equal(each->wait->outcome, "done"))
            starts.has_started = true;
        if (!wait_never_started(each->wait))
            continue;
        starts.has_unstarted = true;
        time->reason = time->reason ?: HISTORY_REASON_NOT_READY;
        if (each->end_us > time->up_us) {
            time->up_us = each->end_us;
            time->bound = each->bound;
        }
    }
    activities_done(&waits);
    return starts;
}

/* The first replica counts as Ready, unless it is the only one, or a trouble or the waits say otherwise. */
static bool lacks_first_pod(const struct whole_operation *scale, struct starts starts)
{
    if (scale->replicas == 1 || (starts.has_unstarted && !starts.has_started))
        return true;
    return ANY(trouble, scale->notes.troubles, scale->notes.trouble_count,
               str_equal(trouble->object, "Pod") && str_ends_with(trouble->name, "-0"));
}

void older_add_failed_scale(struct incidents *incidents, const struct whole_operation *scale)
{
    if (!operation_is_failed_scale_up(scale))
        return;
    const struct journal_operation_record *record = &scale->record;
    struct arena *arena = &incidents->notes.arena;
    const char *reason = scale->notes.trouble_count > 0 ? scale->notes.troubles->reason : NULL;
    struct pod_outage time = {.namespace = arena_copy_text(arena, record->namespace),
                              .owner = arena_copy_text(arena, scale->owner),
                              .down_us = record->begun_us,
                              .up_us = operation_known_until_us(incidents->audit, scale),
                              .bound = record->ended_us ? BOUND_EXACT : BOUND_AT_LEAST,
                              .tracks_primary = json_bool_or(scale->detail, HISTORY_TRACKS_PRIMARY, false),
                              .is_open = !str_equal(record->outcome, "completed"),
                              .ready_up = NOT_KNOWN,
                              .reason = arena_copy_text(arena, reason)};
    struct starts starts = take_waits(incidents, scale, &time);
    int replicas_before = (int)strtol(record->come_from, NULL, 10);
    time.ready_down = MAX(replicas_before, lacks_first_pod(scale, starts) ? 0 : 1);
    /* A new leader dates a StatefulSet's scale by its edit, which can precede the states that it has. */
    int64_t seen_us = scale->observed.is_set ? time.up_us : time.down_us;
    if (!members_have_states(&incidents->members, time.namespace, time.owner, seen_us))
        APPEND(incidents->failed_scales, incidents->failed_scale_count, time);
}
