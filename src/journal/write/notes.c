/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/write/notes.h"

#include "base/time_text.h"
#include "journal/history.h"
#include "journal/row.h"
#include "journal/write/internal.h"

static void commit_notes(void *context)
{
    struct journal *journal = context;
    journal->notes_timer = NULL;
    journal_commit(journal);
}

static void commit_within(struct journal *journal, int64_t delay_us)
{
    int64_t due_us = env_boot_us(journal->env) + delay_us;
    if (journal->notes_timer && journal->notes_due_us <= due_us)
        return;
    env_timer_cancel(journal->env, &journal->notes_timer);
    journal->notes_timer = env_timer_start(journal->env, delay_us, commit_notes, journal);
    journal->notes_due_us = due_us;
}

int64_t journal_note(struct journal *journal, struct journal_entry entry, const cJSON *detail)
{
    CLEANUP_FREE char *text = json_print(detail);
    entry.kind = JOURNAL_NOTE;
    entry.detail = text;
    int64_t seq = journal_append(journal, &entry);
    journal->pending_notes++;
    commit_within(journal, JOURNAL_NOTE_DELAY_S * US_PER_S);
    return seq;
}

void journal_hasten_notes(struct journal *journal)
{
    commit_within(journal, US_PER_S / 2);
}

void journal_commit_unless_notes(struct journal *journal)
{
    if (batch_count(journal->pending) > journal->pending_notes)
        journal_commit(journal);
}

#define EARLIER_ENTRIES "SELECT " ROW_COLUMNS("") " FROM entry WHERE seq >= ?1 AND seq < ?2"

static void each_earlier(struct journal *journal, const char *sql, int64_t count,
                         void (*each)(void *context, const struct journal_entry *entry), void *context)
{
    sqlite3_stmt *statement = NULL;
    hand_hold(journal->hand);
    if (sqlite3_prepare_v2(journal->store->db, sql, -1, &statement, NULL) == SQLITE_OK) {
        sqlite3_bind_int64(statement, 1, journal->run - count);
        sqlite3_bind_int64(statement, 2, journal->run);
        struct journal_entry entry = {0};
        while (sqlite3_step(statement) == SQLITE_ROW)
            if (row_read(statement, 0, &entry))
                each(context, &entry);
    }
    sqlite3_finalize(statement);
    hand_release(journal->hand);
}

void journal_recent_notes_each(struct journal *journal,
                               void (*each)(void *context, const struct journal_entry *note), void *context)
{
    each_earlier(journal,
                 EARLIER_ENTRIES " AND kind = 'note' AND (action = '" HISTORY_NOTE_STANDBY "'"
                                 " OR object NOTNULL AND name NOTNULL AND detail NOTNULL) ORDER BY seq",
                 JOURNAL_RECENT_ENTRIES, each, context);
}

static void take_detail(void *context, const struct journal_entry *note)
{
    (void)json_parse(note->detail, strlen(note->detail), context, NULL);
}

cJSON *journal_last_recording(struct journal *journal, int64_t entries)
{
    cJSON *detail = NULL;
    each_earlier(journal,
                 EARLIER_ENTRIES " AND action = '" HISTORY_NOTE_RECORDING
                                 "' AND detail NOTNULL ORDER BY seq DESC LIMIT 1",
                 entries, take_detail, (void *)&detail);
    return detail;
}

static void take_time(void *context, const struct journal_entry *entry)
{
    *(int64_t *)context = entry->at_us;
}

int64_t journal_previous_run_end_us(struct journal *journal)
{
    int64_t at_us = 0;
    each_earlier(journal, EARLIER_ENTRIES, 1, take_time, &at_us);
    return at_us;
}
