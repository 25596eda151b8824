/* SPDX-License-Identifier: Apache-2.0
 *
 * Each entry has a time by the wall clock and one by the boot clock. If the wall clock jumps, a `note`
 * records that. Waits and Leases count by the boot clock. The wall clock serves only for display, for
 * retention by age, and for the time between two runs. */
#include "journal/write/internal.h"

#include "base/time_text.h"
#include "journal/history.h"

/* Slewing changes the wall clock by at most a thousandth of the elapsed time. Only a difference of more than
 * that plus JUMP_US counts as a jump. */
#define JUMP_US (2 * US_PER_S)
enum { SLEW_DIVISOR = 1000 };
/* A clock that keeps jumping must not fill the journal with notes. The jumps within this time are noted as
 * one. */
#define NOTE_EVERY_US (10 * US_PER_S)
/* The API server's time has whole seconds, and takes time to arrive. */
#define SERVER_TOLERANCE_US (5 * US_PER_S)

static void note_jump(struct journal *journal, int64_t jump_us, const char *since)
{
    CLEANUP_FREE char *detail = xasprintf("{\"jump_us\":%lld}", (long long)jump_us);
    CLEANUP_FREE char *reason = xasprintf(
        "the wall clock jumped %s by %.1f s %s: timestamps before and after are not comparable",
        jump_us < 0 ? "back" : "forward", (double)(jump_us < 0 ? -jump_us : jump_us) / US_PER_S, since);
    journal_append_row(journal, &(struct journal_entry){.kind = JOURNAL_NOTE,
                                                        .action = JOURNAL_NOTE_CLOCK_JUMP,
                                                        .reason = reason,
                                                        .detail = detail});
    health_warn(journal, "%s; check time synchronization on this machine (timedatectl)", reason);
}

static void take_bearings(struct journal *journal, int64_t wall_us, int64_t mono_us)
{
    journal->clock_ahead_us = wall_us - mono_us;
    journal->clock_seen_us = mono_us;
}

void clock_begin(struct journal *journal, const struct loaded *last)
{
    take_bearings(journal, journal->start_at_us, 0);
    journal->clock_noted_us = -NOTE_EVERY_US;
    /* Between two runs, a jump forward cannot be told from downtime. So only a jump back is noted. */
    int64_t jump_us = journal->start_at_us - last->at_us;
    if (last->has_last && jump_us < -JUMP_US)
        note_jump(journal, jump_us, "since the previous run");
}

/* A run that starts with its clock a day behind seems to begin before the previous one ended. Without the
 * true time, a reader would miss the gap between them. */
static void note_server_time(struct journal *journal)
{
    const struct journal_options *options = &journal->options;
    int64_t server_us = options->server_us ? options->server_us(options->server_context) : 0;
    if (!server_us)
        return;
    journal->has_server_time = true;
    int64_t started_us = server_us - journal_mono_us(journal);
    int64_t behind_us = started_us - journal->start_at_us;
    if (llabs(behind_us) <= SERVER_TOLERANCE_US)
        return;
    CLEANUP_FREE char *detail = xasprintf("{\"" HISTORY_STARTED_US "\":%lld}", (long long)started_us);
    CLEANUP_FREE char *reason = xasprintf("this run started with its clock %lld s %s the API server's",
                                          llabs(behind_us) / US_PER_S, behind_us > 0 ? "behind" : "ahead of");
    journal_append_row(journal, &(struct journal_entry){.kind = JOURNAL_NOTE,
                                                        .action = HISTORY_NOTE_SERVER_TIME,
                                                        .reason = reason,
                                                        .detail = detail});
}

void clock_look(struct journal *journal)
{
    if (!journal->has_server_time)
        note_server_time(journal);
    int64_t wall_us = env_wall_us(journal->env);
    int64_t mono_us = journal_mono_us(journal);
    int64_t jump_us = wall_us - mono_us - journal->clock_ahead_us;
    int64_t allowed_us = JUMP_US + (mono_us - journal->clock_seen_us) / SLEW_DIVISOR;
    if (jump_us >= -allowed_us && jump_us <= allowed_us) {
        take_bearings(journal, wall_us, mono_us);
    } else if (mono_us - journal->clock_noted_us >= NOTE_EVERY_US) {
        take_bearings(journal, wall_us, mono_us);
        journal->clock_noted_us = mono_us;
        note_jump(journal, jump_us, "during this run");
    }
}
