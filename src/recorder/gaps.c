/* SPDX-License-Identifier: Apache-2.0
 *
 * Notes the times in which StatefulSets were not watched. A watch that resumed after one would deliver old
 * events as if they were new, so everything is listed again.
 *
 * Example: a laptop sleeps from 22:00 to 08:00. At the next tick the clock has jumped, so a gap from 22:00
 * is noted. Once the new lists are complete, a second note gives it its end. */
#include "recorder/internal.h"

#include "journal/write/notes.h"

#define GAP_US (15 * US_PER_S)

/* The boot clock of a virtual machine can stand still while its host sleeps. */
bool gaps_was_suspended(const struct controller *controller)
{
    const struct recorder *recorder = (const struct recorder *)controller;
    return env_boot_us(controller->env) - recorder->tick_boot_us > GAP_US ||
           env_wall_us(controller->env) - recorder->tick_us > GAP_US;
}

static void note_gap(const struct recorder *recorder, int64_t until_us)
{
    CLEANUP_JSON cJSON *detail = json_make("{%s: %jd, %s: %s}", HISTORY_SINCE_US, recorder->gap_since_us,
                                           HISTORY_REASON, recorder->gap_reason);
    if (until_us)
        json_add_int64(detail, HISTORY_UNTIL_US, until_us);
    journal_note(recorder->controller.journal, (struct journal_entry){.action = HISTORY_NOTE_GAP}, detail);
    journal_commit_soon(recorder->controller.journal);
    if (!recorder->is_started) /* permission.c has warned */
        return;
    char since[TIME_TEXT_SIZE];
    time_format_seconds(recorder->gap_since_us, since);
    bool was_suspended = str_equal(recorder->gap_reason, HISTORY_REASON_SUSPENDED);
    const char *cause = was_suspended ? "this process was suspended" : "StatefulSets cannot be watched";
    manager_report(recorder->controller.manager, until_us ? REPORT_INFO : REPORT_WARNING, NULL,
                   "%s; the history has a gap from %s", until_us ? "recording again" : cause, since);
}

static void begin_gap(struct recorder *recorder, bool was_suspended)
{
    struct controller *controller = &recorder->controller;
    /* A connection that goes silent fails only minutes later. */
    if (!was_suspended)
        recorder->watched_us = recorder->heard_us;
    if (!recorder->gap_reason)
        recorder->gap_reason = was_suspended ? HISTORY_REASON_SUSPENDED : HISTORY_REASON_DISCONNECTED;
    for (struct tracked_set *tracked = controller->tracked; tracked; tracked = tracked->hh.next)
        tracked->unseen_us = tracked->unseen_us ?: recorder->watched_us;
    if (recorder->is_started && (was_suspended || controller_has_listed(controller)))
        controller_relist(controller);
}

/* It does nothing if there is no gap. */
static void end_gap(struct recorder *recorder)
{
    if (recorder->gap_since_us)
        note_gap(recorder, MAX(recorder->fresh_us, recorder->gap_since_us));
    recorder->gap_reason = NULL;
    recorder->gap_since_us = 0;
}

void gaps_check(struct recorder *recorder)
{
    struct controller *controller = &recorder->controller;
    int64_t now_us = env_wall_us(controller->env);
    bool was_suspended = gaps_was_suspended(controller);
    recorder->tick_boot_us = env_boot_us(controller->env);
    recorder->tick_us = now_us;
    bool has_lost_watches = !recorder->gap_reason && now_us - recorder->watched_us > GAP_US;
    if (was_suspended || has_lost_watches)
        begin_gap(recorder, was_suspended);
    /* A standby notes it only once it leads. */
    if (recorder->gap_reason && !recorder->gap_since_us && tracking_may_record(controller)) {
        recorder->gap_since_us = MAX(recorder->watched_us, manager_last_leader_us(controller->manager));
        note_gap(recorder, 0);
    }
    const char *why = NULL;
    if (!controller_is_fresh(controller, &why)) {
        recorder->fresh_us = 0;
        return;
    }
    recorder->fresh_us = recorder->fresh_us ?: now_us;
    if (controller_watch_trouble(controller))
        return;
    end_gap(recorder);
    recorder->watched_us = now_us;
    recorder->heard_us = now_us - (recorder->tick_boot_us - controller_heard_boot_us(controller));
}
