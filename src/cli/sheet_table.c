/* SPDX-License-Identifier: Apache-2.0
 *
 * Tables for people. Rows are held back until their widths are known: all of a usual listing, the first
 * ROWS_HELD_MAX of a very long one; later rows use those widths. */
#include "cli/escape.h"
#include "cli/sheet_parts.h"

#include <stdio.h>

enum {
    ROWS_HELD_MAX = 10000,
    HELD_BYTES_MAX = 32 * 1024 * 1024,
    GAP = 2,
    INDENT = 4,
    WRAPPED_WIDTH_MIN = 16,
    WORD_WIDTH_MAX = 24, /* a longer word with dots, such as a field path, may be split after a dot */
    RULE = 0x40,
    CELL_BYTES_MAX = 16 * 1024, /* of a text in a table; other formats show all of it */
};

struct shown_column {
    const struct sheet_column *column;
    size_t index; /* in the sheet's columns */
    int place;
    size_t width; /* 0: it is left out */
    char *first;  /* the first value; NULL if no row has one */
    bool varies;
    bool has_spaces;
    size_t longest_word;
    size_t wrap_width; /* 0: its text is not wrapped */
    int line;          /* of a row; those after the first are indented */
};

struct sheet_table {
    struct shown_column shown[SHEET_COLUMNS_MAX];
    size_t count;
    bool is_short;    /* the columns were chosen by their short_place */
    struct buf held;  /* cell texts, each ended by NUL; rows behind each other */
    struct buf tones; /* a byte a cell; RULE and the tone for a row that is one text */
    size_t rows_held;
    char day[40];      /* of the last row of a short table: "2026-11-30 UTC" */
    bool is_streaming; /* widths are fixed, the header is out */
};

static int compare_places(const void *a, const void *b)
{
    const struct shown_column *left = a, *right = b;
    return COMPARE(left->place, right->place) ?: COMPARE(left->index, right->index);
}

struct sheet_table *sheet_table_make(const struct sheet *sheet)
{
    struct sheet_table *table = xcalloc(1, sizeof *table);
    table->held = BUF_INIT(HELD_BYTES_MAX);
    table->tones = BUF_INIT(HELD_BYTES_MAX);
    if (sheet->look.format == SHEET_SHORT)
        table->is_short = ANY(column, sheet->columns, sheet->count, column->short_place > 0);
    unsigned bit = sheet->look.format == SHEET_WIDE ? IN_WIDE : IN_TABLE;
    for (size_t i = 0; i < sheet->count; i++) {
        const struct sheet_column *column = &sheet->columns[i];
        if (table->is_short ? column->short_place == 0 : !(column->where & bit))
            continue;
        ENSURE(table->count < SHEET_COLUMNS_MAX);
        table->shown[table->count++] =
            (struct shown_column){.column = column,
                                  .index = i,
                                  .place = table->is_short ? column->short_place : column->place,
                                  .width = text_width(column->title)};
    }
    qsort(table->shown, table->count, sizeof *table->shown, compare_places);
    return table;
}

static void measure(struct shown_column *shown, const char *text)
{
    shown->width = MAX(shown->width, text_width(text));
    if (str_equal(text, "-"))
        return;
    if (!shown->first)
        shown->first = xstrdup(text);
    shown->varies = shown->varies || !str_equal(shown->first, text);
    shown->has_spaces = shown->has_spaces || strchr(text, ' ');
    for (size_t length; *text; text += length + (text[length] != '\0')) {
        length = strcspn(text, " ");
        length = length > WORD_WIDTH_MAX ? strcspn(text, " .") : length;
        shown->longest_word = MAX(shown->longest_word, length + (text[length] == '.'));
    }
}

/* Call this only when all rows are known. */
static void leave_out_constant_columns(struct sheet_table *table)
{
    for (struct shown_column *shown = table->shown; shown < table->shown + table->count; shown++)
        if (!shown->first || (!shown->varies && (shown->column->where & IF_VARIED)))
            shown->width = 0;
}

static void wrap(struct shown_column *shown, size_t width)
{
    shown->wrap_width = width;
    shown->width = MIN(shown->width, width);
}

/* Returns whether the columns fit into room. The widest one with several words gets what the others leave. */
static bool fit_on_one_line(struct shown_column *first, const struct shown_column *end, size_t room)
{
    struct shown_column *widest = NULL;
    size_t total = 0;
    for (struct shown_column *shown = first; shown < end; shown++) {
        total += shown->width > 0 ? shown->width + GAP : 0;
        if (shown->has_spaces && shown->width > (widest ? widest->width : 0))
            widest = shown;
    }
    size_t others = widest ? total - GAP - widest->width : 0;
    if (!widest || room < others + MAX((size_t)WRAPPED_WIDTH_MIN, widest->longest_word))
        return total <= room + GAP;
    wrap(widest, room - others);
    return true;
}

/* Leaves out as few of the columns with IF_ROOM as it must, from the left. If that is not enough, all stay.
 */
static bool fit_without_optional_columns(struct sheet_table *table, size_t room)
{
    struct shown_column fewer[SHEET_COLUMNS_MAX];
    memcpy(fewer, table->shown, sizeof fewer);
    size_t next = 0;
    while (!fit_on_one_line(fewer, fewer + table->count, room)) {
        while (next < table->count && !(fewer[next].column->where & IF_ROOM))
            next++;
        if (next == table->count)
            return false;
        fewer[next++].width = 0;
    }
    memcpy(table->shown, fewer, sizeof fewer);
    return true;
}

/* If wrapping one column is not enough, a line takes the columns that fit as they are. The others move to an
 * indented line, in the header and in each row, where the same rule applies. */
static void fit_columns(struct sheet_table *table, size_t room)
{
    if (fit_without_optional_columns(table, room))
        return;
    struct shown_column *shown = table->shown, *end = shown + table->count;
    size_t indented_room = MAX(room, (size_t)INDENT + 2) - INDENT;
    for (; !fit_on_one_line(shown, end, room); room = indented_room) {
        for (size_t used = 0; shown < end && (used == 0 || used + shown->width <= room); shown++) {
            if (shown->width > room)
                wrap(shown, MAX(room, (size_t)2));
            used += shown->width > 0 ? shown->width + GAP : 0;
        }
        for (struct shown_column *moved = shown; moved < end; moved++)
            moved->line++;
    }
}

static void add_spaces(struct buf *out, size_t count)
{
    char *spaces = buf_extend(out, count);
    if (spaces)
        memset(spaces, ' ', count);
}

/* A line that is being written. */
struct line {
    size_t width;
    size_t spaces; /* are written only if a text follows */
};

static void add_text(const struct sheet *sheet, struct line *line, const char *text, size_t width, char tone)
{
    const struct sheet_look *look = &sheet->look;
    struct buf *out = &sheet->out->text;
    size_t limit = look->is_bounded ? look->columns : SIZE_MAX;
    if (!*text || line->width >= limit)
        return;
    size_t start = MIN(line->width + line->spaces, limit - 1);
    size_t end = line->width + line->spaces + width;
    add_spaces(out, start - line->width);
    buf_add_text(out, sheet_tone_on(look, (enum sheet_tone)tone));
    buf_add(out, text, end > limit ? text_fit(text, limit - 1 - start) : strlen(text));
    if (end > limit)
        buf_add_text(out, look->has_utf8 ? "\xe2\x80\xa6" : "~");
    buf_add_text(out, sheet_tone_off(look, (enum sheet_tone)tone));
    *line = (struct line){.width = end};
}

/* Writes one line of a row, without a newline, and advances texts. Returns true if text is left. */
static bool add_line(const struct sheet *sheet, const char **texts, const char *tones, size_t count)
{
    const struct sheet_table *table = sheet->table;
    struct line line = {0};
    bool continues = false;
    int line_number = 0;
    for (size_t i = 0; i < count; i++) {
        const struct shown_column *shown = &table->shown[i];
        if (shown->width == 0)
            continue;
        if (shown->line > 0 && str_equal(texts[i], "-"))
            texts[i] = ""; /* a missing value is not worth a line */
        if (shown->line != line_number && line.width > 0) {
            continues |= *texts[i] != '\0';
            continue;
        }
        if (shown->line != line_number)
            line.spaces = INDENT;
        line_number = shown->line;
        CLEANUP_FREE char *part = shown->wrap_width ? text_take_line(&texts[i], shown->wrap_width) : NULL;
        const char *text = part ? part : texts[i];
        if (!part)
            texts[i] = "";
        continues |= *texts[i] != '\0';
        enum sheet_type type = shown->column->type;
        bool is_right = !table->is_short && (type == SHEET_NUMBER || type == SHEET_DURATION ||
                                             type == SHEET_AGE || type == SHEET_DECIMAL);
        size_t width = text_width(text);
        size_t pad = shown->width - MIN(width, shown->width);
        line.spaces += is_right ? pad : 0;
        add_text(sheet, &line, text, width, tones[i]);
        line.spaces += GAP + (is_right ? 0 : pad);
    }
    return continues;
}

static void add_header(const struct sheet *sheet)
{
    static const char no_tones[SHEET_COLUMNS_MAX];
    struct buf *out = &sheet->out->text;
    const char *titles[SHEET_COLUMNS_MAX];
    size_t count = sheet->table->count;
    for (size_t i = 0; i < count; i++)
        titles[i] = sheet->table->shown[i].column->title;
    buf_add_text(out, sheet->look.has_color ? "\x1b[1m" : "");
    while (add_line(sheet, titles, no_tones, count))
        buf_add_char(out, '\n');
    buf_add_text(out, sheet->look.has_color ? "\x1b[0m" : "");
    buf_add_char(out, '\n');
}

/* Prints the rows held back, in the widths that they have. */
static void release(const struct sheet *sheet)
{
    struct sheet_table *table = sheet->table;
    const char *text = buf_text(&table->held), *tones = buf_text(&table->tones);
    for (size_t row = 0; row < table->rows_held; row++) {
        bool is_rule = *tones & RULE;
        size_t count = is_rule ? 1 : table->count;
        const char *texts[SHEET_COLUMNS_MAX];
        if (is_rule)
            add_text(sheet, &(struct line){0}, text, text_width(text), (char)(*tones & ~RULE));
        for (size_t i = 0; i < count; i++, text += strlen(text) + 1)
            texts[i] = text;
        while (!is_rule && add_line(sheet, texts, tones, count))
            buf_add_char(&sheet->out->text, '\n');
        tones += count;
        buf_add_char(&sheet->out->text, '\n');
        if (!out_row(sheet->out))
            break;
    }
    table->rows_held = 0;
    buf_clear(&table->held);
    buf_clear(&table->tones);
}

static void begin_streaming(const struct sheet *sheet)
{
    sheet->table->is_streaming = true;
    if (sheet->look.format == SHEET_SHORT && (sheet->look.is_terminal || sheet->look.is_bounded))
        fit_columns(sheet->table, sheet->look.columns);
    add_header(sheet);
}

static void hold_cell(struct sheet *sheet, const struct sheet_column *column, const struct sheet_cell *cell)
{
    struct buf *held = &sheet->table->held;
    if (!cell->text || strnlen(cell->text, CELL_BYTES_MAX + 1) <= CELL_BYTES_MAX) {
        sheet_add_shown(held, sheet, column, cell);
        return;
    }
    CLEANUP_FREE char *start = xstrndup(cell->text, CELL_BYTES_MAX);
    struct sheet_cell cut = *cell;
    cut.text = start;
    sheet_add_shown(held, sheet, column, &cut);
    buf_add_text(held, "...");
}

/* One more row is held back: perhaps it is time to print. */
static void row_held(struct sheet *sheet)
{
    struct sheet_table *table = sheet->table;
    table->rows_held++;
    ENSURE(!table->held.overflowed);
    bool is_full = table->rows_held == ROWS_HELD_MAX || table->held.length > HELD_BYTES_MAX / 4;
    if (is_full && !table->is_streaming)
        begin_streaming(sheet);
    if (table->is_streaming)
        release(sheet);
}

/* A short table shows times of day, and a line with the date wherever that changes. */
static void mark_day(struct sheet *sheet, int64_t at_us)
{
    char time[40], day[sizeof sheet->table->day];
    sheet_format_time(&sheet->look, at_us, time);
    const char *zone = time + strlen("2026-11-30T07:38:15");
    snprintf(day, sizeof day, "%.10s %.6s", time, *zone == 'Z' ? "UTC" : zone);
    if (!str_equal(day, sheet->table->day))
        sheet_table_rule(sheet, day, TONE_DIM);
    memcpy(sheet->table->day, day, sizeof day);
}

void sheet_table_row(struct sheet *sheet, const struct sheet_cell *cells)
{
    struct sheet_table *table = sheet->table;
    if (sheet->look.format == SHEET_SHORT)
        EACH (shown, table->shown, table->count)
            if (shown->column->type == SHEET_TIME && cells[shown->index].is_set)
                mark_day(sheet, cells[shown->index].number);
    EACH_MUTABLE (shown, table->shown, table->count) {
        const struct sheet_cell *cell = &cells[shown->index];
        size_t start = table->held.length;
        hold_cell(sheet, shown->column, cell);
        if (!table->is_streaming)
            measure(shown, buf_text(&table->held) + start);
        buf_add_char(&table->held, '\0');
        buf_add_char(&table->tones, (char)cell->tone);
    }
    row_held(sheet);
}

void sheet_table_rule(struct sheet *sheet, const char *text, enum sheet_tone tone)
{
    struct sheet_table *table = sheet->table;
    escape_plain(&table->held, text);
    buf_add_char(&table->held, '\0');
    buf_add_char(&table->tones, (char)(RULE | tone));
    row_held(sheet);
}

void sheet_table_release(struct sheet *sheet)
{
    if (sheet->table->rows_held == 0)
        return;
    if (!sheet->table->is_streaming)
        begin_streaming(sheet);
    release(sheet);
}

void sheet_table_end(struct sheet *sheet)
{
    struct sheet_table *table = sheet->table;
    if (table->is_short && !table->is_streaming)
        leave_out_constant_columns(table);
    sheet_table_release(sheet);
    EACH (shown, table->shown, table->count)
        free(shown->first);
    buf_done(&table->held);
    buf_done(&table->tones);
    free(table);
    sheet->table = NULL;
}
