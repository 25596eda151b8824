/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/lock.h"
#include "journal/write/internal.h"

enum journal_health journal_health(const struct journal *journal)
{
    if (journal->is_dead)
        return JOURNAL_DEAD;
    if (journal->is_full)
        return JOURNAL_FULL;
    return journal->is_slow ? JOURNAL_SLOW : JOURNAL_WELL;
}

const char *journal_problem(const struct journal *journal)
{
    if (journal->problem && (journal->is_dead || journal->is_full))
        return journal->problem;
    if (journal->is_slow && journal->lock_problem)
        return journal->lock_problem;
    if (journal->is_slow)
        return "the disk of the journal is slow: a commit takes longer than a third of the Lease renew "
               "deadline; cluster writes are paused until it finishes";
    return "";
}

static void tell_kept_warnings(struct journal *journal)
{
    for (size_t i = 0; i < KEPT_WARNINGS_MAX && journal->on_warning; i++) {
        CLEANUP_FREE char *sentence = STEAL(journal->kept_warnings[i]);
        if (sentence)
            journal->on_warning(journal->on_warning_context, sentence);
    }
}

static void keep_warning(struct journal *journal, const char *sentence)
{
    size_t i = 0;
    while (i < KEPT_WARNINGS_MAX - 1 && journal->kept_warnings[i])
        i++;
    str_replace(&journal->kept_warnings[i], sentence);
}

static void tell(void *context)
{
    struct journal *journal = context;
    journal->health_timer = NULL;
    tell_kept_warnings(journal);
    enum journal_health health = journal_health(journal);
    if (health == journal->told)
        return;
    journal->told = health;
    if (journal->on_health)
        journal->on_health(journal->on_health_context);
}

void health_changed(struct journal *journal)
{
    if (journal_health(journal) != journal->told && !journal->health_timer)
        journal->health_timer = env_timer_start(journal->env, 0, tell, journal);
}

void health_set_dead(struct journal *journal, const char *format, ...)
{
    if (journal->is_dead)
        return;
    char *text = FORMAT_ARGUMENTS(format);
    free(journal->problem);
    journal->problem = text;
    journal->is_dead = true;
    health_changed(journal);
}

void journal_on_health(struct journal *journal, env_callback *changed, void *context)
{
    journal->on_health = changed;
    journal->on_health_context = context;
}

void journal_on_warning(struct journal *journal, journal_warning *warning, void *context)
{
    journal->on_warning = warning;
    journal->on_warning_context = context;
    if (warning && journal->kept_warnings[0] && !journal->health_timer)
        journal->health_timer = env_timer_start(journal->env, 0, tell, journal);
}

void health_warn(struct journal *journal, const char *format, ...)
{
    CLEANUP_FREE char *sentence = FORMAT_ARGUMENTS(format);
    if (journal->on_warning)
        journal->on_warning(journal->on_warning_context, sentence);
    else
        keep_warning(journal, sentence);
}

void health_note_locked(struct journal *journal)
{
    if (journal->locked_by)
        return;
    journal->locked_by = lock_writer_text(journal->place.shm_path);
    journal->lock_problem = xasprintf(
        "journal %s is locked for writing by %s (a sqlite3 shell without -readonly?): cluster writes are "
        "paused; stop that process, and read the journal with neoset-audit or sqlite3 -readonly",
        journal->place.path, journal->locked_by);
}

void health_note_unlocked(struct journal *journal)
{
    free(STEAL(journal->locked_by));
    free(STEAL(journal->lock_problem));
}

/* The WAL grows for as long as a reader holds an old snapshot. Warns once each time its size doubles, and
 * starts over once it has shrunk. */
void health_note_wal(struct journal *journal, int64_t bytes)
{
    if (bytes < journal->options.wal_warn_bytes / 2)
        journal->wal_warn_bytes = journal->options.wal_warn_bytes;
    if (bytes < journal->wal_warn_bytes)
        return;
    while (journal->wal_warn_bytes <= bytes)
        journal->wal_warn_bytes *= 2;
    health_warn(journal,
                "%s has grown to %lld MiB because a long read transaction blocks checkpoints; find and stop "
                "the reader (fuser %s)",
                journal->place.wal_path, (long long)(bytes >> 20), journal->place.shm_path);
}
