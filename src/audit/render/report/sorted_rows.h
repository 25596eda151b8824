/* SPDX-License-Identifier: Apache-2.0
 *
 * Keeps the rows of one sheet, to print them oldest first. A row takes far less memory than the history that
 * it was judged from, so each batch of workloads can add its rows and be freed. Many rows go to unlinked
 * files in TMPDIR, or stay in memory if that has no room. */
#pragma once

#include "audit/render/report/rows.h"

/* The names break a tie of the times. Rows that still tie stay in the order in which they were added. */
struct row_order {
    int64_t at_us;
    const char *names[2];
    bool is_open; /* a later note can change the row */
};

/* Set only the first three at first. */
struct sorted_rows {
    const struct audit_sheet *sheet;
    size_t memory_bytes; /* beyond this, rows go to files; 0: never */
    int64_t until_us;    /* later rows are dropped; 0: none */

    int64_t added;
    bool has_open;
    struct kept_row *items;
    struct sorted_run *runs;
    size_t count, run_count;
    struct arena arena;
};

/* Copies the cells, which must be numbers, texts or null. */
void sorted_rows_add(struct sorted_rows *rows, struct row_order order, const struct sheet_cell *cells);
/* Prints at most `limit` rows, or all for 0. It fails only if a file cannot be read again. */
int sorted_rows_print(struct sorted_rows *rows, struct sheet *sheet, int64_t limit, struct error **err);
void sorted_rows_done(struct sorted_rows *rows);
