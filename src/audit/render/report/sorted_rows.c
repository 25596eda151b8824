/* SPDX-License-Identifier: Apache-2.0
 *
 * Sorts more rows than fit into memory, by a merge sort.
 *
 * Each row is packed into bytes. When those reach the limit, they are sorted and written to a temporary
 * file, which is called a run. Printing then takes the earliest row among the runs and the memory, again
 * and again. For example, 35 MB of rows with a limit of 10 MB make three runs, and 5 MB stay in memory. */
#include "audit/render/report/sorted_rows.h"

#include "env/scratch.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

enum cell_type { CELL_NULL, CELL_NUMBER, CELL_TEXT, CELL_TYPES };

struct kept_row {
    int64_t at_us;
    int64_t number;
    size_t length;
    const char *bytes; /* the two names of its order; then each cell's type and tone, followed by its value */
};

/* Rows that were sorted and written to a file. */
struct sorted_run {
    FILE *file;
    size_t left;          /* that were not printed yet */
    struct kept_row next; /* the first of those */
    char *memory;
};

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

static FILE *open_unlinked(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/neoset-audit-XXXXXX", scratch_parent());
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return NULL;
    unlink(path);
    FILE *file = fdopen(fd, "w+");
    if (!file)
        close(fd);
    return file;
}

/* If no file can be written, all rows stay in memory. */
static void move_to_file(struct sorted_rows *rows)
{
    SORT(rows->items, rows->count, compare_rows);
    FILE *file = open_unlinked();
    bool is_written = file != NULL;
    for (const struct kept_row *row = rows->items; is_written && row < rows->items + rows->count; row++)
        is_written = fwrite(row, offsetof(struct kept_row, bytes), 1, file) == 1 &&
                     fwrite(row->bytes, row->length, 1, file) == 1;
    if (is_written && fseek(file, 0, SEEK_SET) == 0) {
        APPEND(rows->runs, rows->run_count, (struct sorted_run){.file = file, .left = rows->count});
        free(STEAL(rows->items));
        rows->count = 0;
        arena_clear(&rows->arena);
        return;
    }
    if (file)
        (void)fclose(file);
    rows->memory_bytes = 0;
}

static enum cell_type type_of(const struct sheet_cell *cell)
{
    if (!cell->is_set)
        return CELL_NULL;
    return cell->text ? CELL_TEXT : CELL_NUMBER;
}

void sorted_rows_add(struct sorted_rows *rows, struct row_order order, const struct sheet_cell *cells)
{
    if (rows->until_us && order.at_us >= rows->until_us)
        return;
    CLEANUP_BUF struct buf bytes = BUF_INIT(SIZE_MAX);
    for (size_t i = 0; i < ARRAY_SIZE(order.names); i++)
        buf_add(&bytes, order.names[i], strlen(order.names[i]) + 1);
    EACH (cell, cells, rows->sheet->count) {
        PRE(!cell->bytes);
        enum cell_type type = type_of(cell);
        buf_add_char(&bytes, (char)((int)type + CELL_TYPES * (int)cell->tone));
        if (type == CELL_TEXT)
            buf_add(&bytes, cell->text, strlen(cell->text) + 1);
        else if (type == CELL_NUMBER)
            buf_add(&bytes, &cell->number, sizeof cell->number);
    }
    const char *copy = arena_copy(&rows->arena, buf_text(&bytes), bytes.length);
    APPEND(rows->items, rows->count, (struct kept_row){order.at_us, rows->added++, bytes.length, copy});
    rows->has_open |= order.is_open;
    if (rows->memory_bytes && rows->arena.bytes >= rows->memory_bytes)
        move_to_file(rows);
}

static void read_cells(const struct kept_row *row, struct sheet_cell *cells, size_t count)
{
    const char *next = after_text(after_text(row->bytes));
    EACH_MUTABLE (cell, cells, count) {
        unsigned type_and_tone = (unsigned char)*next++;
        enum cell_type type = type_and_tone % CELL_TYPES;
        *cell = (struct sheet_cell){.is_set = type != CELL_NULL, .tone = type_and_tone / CELL_TYPES};
        if (type == CELL_TEXT) {
            cell->text = next;
            next = after_text(next);
        } else if (type == CELL_NUMBER) {
            memcpy(&cell->number, next, sizeof cell->number);
            next += sizeof cell->number;
        }
    }
}

static bool read_next(struct sorted_run *run)
{
    if (run->left == 0)
        return true;
    if (fread(&run->next, offsetof(struct kept_row, bytes), 1, run->file) != 1)
        return false;
    free(run->memory);
    run->next.bytes = run->memory = xmalloc(run->next.length);
    return fread(run->memory, run->next.length, 1, run->file) == 1;
}

/* The run whose next row comes before all others and before `kept`, or NULL. kept may be NULL. */
static struct sorted_run *find_first_run(const struct sorted_rows *rows, const struct kept_row *kept)
{
    struct sorted_run *first = NULL;
    EACH_MUTABLE (run, rows->runs, rows->run_count) {
        if (run->left > 0 && (!kept || compare_rows(&run->next, kept) < 0)) {
            first = run;
            kept = &run->next;
        }
    }
    return first;
}

int sorted_rows_print(struct sorted_rows *rows, struct sheet *sheet, int64_t limit, struct error **err)
{
    SORT(rows->items, rows->count, compare_rows);
    bool is_read = true;
    for (size_t i = 0; is_read && i < rows->run_count; i++)
        is_read = read_next(&rows->runs[i]);
    struct sheet_cell cells[AUDIT_COLUMNS_MAX];
    size_t next = 0;
    for (int64_t left = MIN(rows->added, limit ?: INT64_MAX); is_read && left > 0; left--) {
        struct sorted_run *run = find_first_run(rows, next < rows->count ? &rows->items[next] : NULL);
        read_cells(run ? &run->next : &rows->items[next++], cells, rows->sheet->count);
        if (!sheet_row(sheet, cells))
            break;
        if (run) {
            run->left--;
            is_read = read_next(run);
        }
    }
    return is_read ? 0
                   : error_set(err, ERROR_FAILED,
                               "cannot read the sorted rows again: set TMPDIR to another directory");
}

void sorted_rows_done(struct sorted_rows *rows)
{
    EACH (run, rows->runs, rows->run_count) {
        (void)fclose(run->file);
        free(run->memory);
    }
    free(rows->runs);
    free(rows->items);
    arena_done(&rows->arena);
}
