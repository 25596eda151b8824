/* SPDX-License-Identifier: Apache-2.0
 *
 * Opens journals, and names their operations. */
#pragma once

#include "audit/audit.h"
#include "journal/write/notes.h"

/* These do the work of audit_open(), audit_add_own_journal() and audit_close(). */
int journals_open(struct audit *audit, const char *const *paths, size_t count, struct error **err);
int journals_add_own(struct audit *audit, const char *path, struct error **err);
void journals_close(struct audit *audit);

/* Keeps one state of all journals until journals_release(), which must follow also after an error. */
int journals_hold(const struct audit *audit, struct error **err);
void journals_release(const struct audit *audit);

/* Whether the term that began with this `epoch` entry opens with such a note. Unless ret_detail is NULL, it
 * then gets the note's detail, which the caller frees. */
bool term_has_note(const struct audit_journal *journal, int64_t seq, const char *action, cJSON **ret_detail);

/* An operation as one journal holds it. id 0: none. */
struct part_ref {
    const struct audit_journal *journal;
    int64_t id;
};

/* One run of a controller. */
struct run_ref {
    const struct audit_journal *journal;
    int64_t id;
};

/* Its last sign of life. If it is in use, it lacks only the notes that wait for a commit. */
static inline int64_t audit_known_until_us(const struct audit *audit, const struct audit_journal *journal)
{
    return MAX(journal->meta->head_at_us,
               journal->meta->lives ? audit->now_us - JOURNAL_NOTE_DELAY_S * US_PER_S : journal->watched_us);
}

static inline bool run_ref_equals(struct run_ref a, struct run_ref b)
{
    return a.journal == b.journal && a.id == b.id;
}

static inline bool part_ref_equals(struct part_ref a, struct part_ref b)
{
    return a.journal == b.journal && a.id == b.id;
}
