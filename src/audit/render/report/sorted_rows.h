/* SPDX-License-Identifier: Apache-2.0
 *
 * Keeps the rows of one sheet, to print them oldest first. A row takes far less memory than the history that
 * it was judged from, so each batch of workloads can add its rows and be freed. */
#pragma once

#include "audit/render/report/rows.h"

/* The names break a tie of the times. Rows that still tie stay in the order in which they were added. */
struct row_order {
    int64_t at_us;
    const char *names[2];
};

/* Set only `sheet` at first. */
struct sorted_rows {
    const struct audit_sheet *sheet;
    struct kept_row *items;
    size_t count;
    struct arena arena;
};

/* Copies the cells, which must be numbers, texts or null, and have no tone. */
void sorted_rows_add(struct sorted_rows *rows, struct row_order order, const struct sheet_cell *cells);
/* Prints at most `limit` rows, or all for 0. */
void sorted_rows_print(struct sorted_rows *rows, struct sheet *sheet, int64_t limit);
void sorted_rows_done(struct sorted_rows *rows);
