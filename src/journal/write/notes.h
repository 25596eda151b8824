/* SPDX-License-Identifier: Apache-2.0
 *
 * Notes about cluster objects. No write waits for a note, so notes share the commits of other entries. */
#pragma once

#include "journal/journal.h"

enum { JOURNAL_NOTE_DELAY_S = 5, JOURNAL_RECENT_ENTRIES = 100000 };

/* Appends entry as a note with this detail. It is committed within JOURNAL_NOTE_DELAY_S. Returns its seq. */
int64_t journal_note(struct journal *journal, struct journal_entry entry, const cJSON *detail);
/* Commits the notes within half a second, which leaves time for others about the same change. */
void journal_hasten_notes(struct journal *journal);
/* journal_commit(), unless everything that is pending came from journal_note(). */
void journal_commit_unless_notes(struct journal *journal);
/* Visits the notes about objects, and those of becoming a standby, among the last JOURNAL_RECENT_ENTRIES
 * entries of earlier runs, oldest first. It blocks, so call it at startup. A read error ends the visit early.
 */
void journal_recent_notes_each(struct journal *journal,
                               void (*each)(void *context, const struct journal_entry *note), void *context);
/* The detail of the newest `recording` note among so many last entries of earlier runs, or NULL. It blocks
 * too. The caller frees it. */
cJSON *journal_last_recording(struct journal *journal, int64_t entries);
/* The wall time of the previous run's last entry, or 0. It blocks too. */
int64_t journal_previous_run_end_us(struct journal *journal);
