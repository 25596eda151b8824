/* SPDX-License-Identifier: Apache-2.0
 *
 * What the commands share: ids, and the sheets of entries, operations, steps, waits and runs. Only src/audit
 * includes this. */
#pragma once

#include "audit/join/operation.h"
#include "audit/load/notes.h"
#include "audit/load/values.h"

/* "a1b2:17" */
struct phrase audit_id_text(const struct audit *audit, const struct audit_journal *journal, int64_t seq);
/* A number with one journal, text in memory with several; null for 0. */
struct sheet_cell audit_id_cell(const struct audit *audit, const struct audit_journal *journal, int64_t seq,
                                struct phrase *memory);

/* The same for the id that `export operations` shows for the operation with this part. */
struct sheet_cell audit_whole_cell(const struct audit *audit, const struct audit_journal *journal,
                                   int64_t operation, struct phrase *memory);

enum { AUDIT_COLUMNS_MAX = 48, AUDIT_ROW_IDS = 5 };

/* One row's cells and the memory that they point into. */
struct audit_row {
    struct sheet_cell cells[AUDIT_COLUMNS_MAX];
    struct phrase ids[AUDIT_ROW_IDS];
    char *object; /* "NeoSet/mysql" */
    char *parts;  /* "a1b2:17 c3d4:5" */
    char *change; /* "16.4 -> 16.6" */
    char *from, *to, *incident, *message, *response, *what_changed;
    struct phrase outage;
};
void audit_row_done(struct audit_row *row);

/* A declared sheet: its columns, and how to make a row of a record. */
struct audit_sheet {
    const struct sheet_column *columns;
    size_t count;
};
/* On the audit's output, in its format. */
struct sheet *audit_sheet_begin(const struct audit *audit, const struct audit_sheet *sheet);
extern const struct audit_sheet audit_entry_sheet;
extern const struct audit_sheet audit_operation_sheet;
extern const struct audit_sheet audit_step_sheet;
/* The same for steps without an outcome: other columns are shown to people. */
struct audit_sheet audit_open_step_sheet(struct sheet_column memory[static AUDIT_COLUMNS_MAX]);
extern const struct audit_sheet audit_wait_sheet;
extern const struct audit_sheet audit_run_sheet;
extern const struct audit_sheet audit_outage_sheet;
extern const struct audit_sheet audit_failover_sheet;
extern const struct audit_sheet audit_overlap_sheet;
extern const struct audit_sheet audit_trouble_sheet;

/* Each fills a row that began as {0}; what it points to must live as long as the row. */
void audit_row_of_entry(const struct audit *audit, const struct audit_journal *journal,
                        const struct journal_entry *entry, struct audit_row *row);
void audit_row_of_operation(const struct audit *audit, const struct whole_operation *whole,
                            struct audit_row *row);
void audit_row_of_step(const struct audit *audit, const struct audit_journal *journal,
                       const struct journal_step_record *step, struct audit_row *row);
void audit_row_of_wait(const struct audit *audit, const struct audit_journal *journal,
                       const struct journal_wait_record *wait, struct audit_row *row);
void audit_row_of_run(const struct audit *audit, const struct audit_journal *journal,
                      const struct journal_run_record *run, struct audit_row *row);
struct incidents;
void audit_row_of_outage(const struct audit *audit, const struct pod_outage *outage,
                         const struct incidents *incidents, struct audit_row *row);
void audit_row_of_overlap(const struct audit *audit, const struct overlap *overlap, struct audit_row *row);
void audit_row_of_failover(const struct audit *audit, const struct failover *failover, struct audit_row *row);
void audit_row_of_trouble(const struct audit *audit, const struct noted_trouble *trouble,
                          struct audit_row *row);

bool audit_is_filtered(const struct audit_filter *filter);

/* "completed", "applied" are good, "failed", "rejected" bad, "open", "overtaken" ... in between. */
enum sheet_tone audit_tone_of(const char *outcome);
