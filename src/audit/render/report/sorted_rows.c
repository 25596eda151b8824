/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/render/report/sorted_rows.h"

enum cell_type { CELL_NULL, CELL_NUMBER, CELL_TEXT };

struct kept_row {
    int64_t at_us;
    size_t number;
    const char *bytes; /* the two names of its order; then each cell's type, followed by its value */
};

void sorted_rows_add(struct sorted_rows *rows, struct row_order order, const struct sheet_cell *cells)
{
    CLEANUP_BUF struct buf bytes = BUF_INIT(SIZE_MAX);
    for (size_t i = 0; i < ARRAY_SIZE(order.names); i++)
        buf_add(&bytes, order.names[i], strlen(order.names[i]) + 1);
    for (const struct sheet_cell *cell = cells; cell < cells + rows->sheet->count; cell++) {
        PRE(!cell->bytes && cell->tone == TONE_NONE);
        enum cell_type type = !cell->is_set ? CELL_NULL : cell->text ? CELL_TEXT : CELL_NUMBER;
        buf_add_char(&bytes, (char)type);
        if (type == CELL_TEXT)
            buf_add(&bytes, cell->text, strlen(cell->text) + 1);
        else if (type == CELL_NUMBER)
            buf_add(&bytes, &cell->number, sizeof cell->number);
    }
    const char *copy = arena_copy(&rows->arena, buf_text(&bytes), bytes.length);
    APPEND(rows->items, rows->count, (struct kept_row){order.at_us, rows->count, copy});
}

static const char *after_text(const char *text)
{
    return text + strlen(text) + 1;
}

static int compare_rows(const void *a, const void *b)
{
    const struct kept_row *left = a, *right = b;
    int order = COMPARE(left->at_us, right->at_us) ?: strcmp(left->bytes, right->bytes);
    order = order ?: strcmp(after_text(left->bytes), after_text(right->bytes));
    return order ?: COMPARE(left->number, right->number);
}

static void read_cells(const struct kept_row *row, struct sheet_cell *cells, size_t count)
{
    const char *next = after_text(after_text(row->bytes));
    for (struct sheet_cell *cell = cells; cell < cells + count; cell++) {
        enum cell_type type = (unsigned char)*next++;
        *cell = (struct sheet_cell){.is_set = type != CELL_NULL};
        if (type == CELL_TEXT) {
            cell->text = next;
            next = after_text(next);
        } else if (type == CELL_NUMBER) {
            memcpy(&cell->number, next, sizeof cell->number);
            next += sizeof cell->number;
        }
    }
}

void sorted_rows_print(struct sorted_rows *rows, struct sheet *sheet, int64_t limit)
{
    SORT(rows->items, rows->count, compare_rows);
    struct sheet_cell cells[AUDIT_COLUMNS_MAX];
    for (size_t i = 0; i < rows->count; i++) {
        read_cells(&rows->items[i], cells, rows->sheet->count);
        if (!sheet_row(sheet, cells) || (int64_t)i + 1 == limit)
            break;
    }
}

void sorted_rows_done(struct sorted_rows *rows)
{
    free(rows->items);
    arena_done(&rows->arena);
}
