/* SPDX-License-Identifier: Apache-2.0
 *
 * All that a journal says of one operation, put in order: its steps and waits with their entries, and the
 * runs of the controller that worked on it. Positions in time are made of the boot clock inside a run, so
 * that a wall clock that was set does not bend the picture. */
#pragma once

#include "audit/join/operation.h"
#include "audit/judge/releases.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"

/* A step or a wait. */
struct story_part {
    int64_t seq;
    const struct journal_entry *begin; /* its intent or wait_begin */
    struct journal_step_record *step;  /* one of the two */
    struct journal_wait_record *wait;
    int64_t begin_us; /* positions, see story_position_us */
    int64_t end_us;   /* of an open one: the end of the story */
    bool is_open;
    bool is_handed_over;                  /* a wait that was open when the next leader took over */
    const struct journal_entry **entries; /* in order of seq; the story owns them */
    size_t entry_count;
};

struct story {
    struct audit *audit;
    const struct audit_journal *journal;
    struct journal_operation_record *operation;
    struct journal_entry **entries; /* in order of seq */
    size_t entry_count;
    const struct journal_entry **loose; /* those that belong to no part: begin, end, notes */
    size_t loose_count;
    struct journal_run_record **runs; /* that wrote of the operation, and those in between; oldest first */
    size_t run_count;
    int64_t *run_base_us;     /* position at which each run began */
    struct story_part *parts; /* in order of seq */
    size_t part_count;
    int64_t begin_us; /* position of its first entry */
    int64_t end_us;   /* of its end; of an open one: now, or its newest entry */
};

/* -ERROR_NOT_FOUND when the journal has no such operation. ret is undone by story_done in any case. */
int story_read(struct audit *audit, const struct audit_journal *journal, int64_t operation, struct story *ret,
               struct error **err);
void story_done(struct story *story);
/* Wall time, corrected by the boot clock; never before an earlier run's entries. */
int64_t story_position_us(const struct story *story, const struct journal_entry *entry);
/* "applied", "done", "in doubt" ... */
const char *story_part_outcome(const struct story_part *part);
/* The same for people: a delete whose object is gone as intended has not failed. */
const char *story_part_verdict(const struct story_part *part);

/* An operation with the story of each of its parts, all on one time axis. */
struct stories {
    struct whole_operation operation;
    struct story *items; /* one for each part */
    size_t count;
    struct whole_operation *edits; /* of the same object while the operation was under way */
    size_t edit_count;
};
/* Call stories_done() in any case. */
int stories_read(struct audit *audit, const struct releases *releases, struct part_ref part,
                 struct stories *ret, struct error **err);
void stories_done(struct stories *stories);
/* Adds escaped lines on who changed what and why it failed. Leaves out what the journals do not say. */
void stories_add_summary(const struct stories *stories);
/* Adds "  name      text" as a line; the text is escaped. */
void story_add_field(struct buf *out, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* "pause by kubectl-patch: ..." and "Pod/db-1: Error, container db, exit code 3". Not escaped; the caller
 * frees. */
char *story_edit_text(const struct whole_operation *edit);
char *story_trouble_text(const struct noted_trouble *trouble);
