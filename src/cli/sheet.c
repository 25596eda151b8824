/* SPDX-License-Identifier: Apache-2.0 */
#include "base/hex.h"
#include "base/time_text.h"
#include "cli/escape.h"
#include "cli/sheet_parts.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

enum { DAY_S = 86400 };

enum sheet_format sheet_format_of_text(const char *text)
{
    static const char *const names[] = {
        [SHEET_TABLE] = "table", [SHEET_WIDE] = "wide", [SHEET_JSON] = "json", [SHEET_JSONL] = "jsonl",
        [SHEET_CSV] = "csv",     [SHEET_YAML] = "yaml", [SHEET_NAME] = "name", [SHEET_SHORT] = "short",
    };
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (str_equal(text, names[i]))
            return (enum sheet_format)i;
    UNREACHABLE();
}

struct sheet_cell cell_text(const char *text)
{
    return (struct sheet_cell){.is_set = text != NULL, .text = text};
}

struct sheet_cell cell_number(int64_t number)
{
    return (struct sheet_cell){.is_set = true, .number = number};
}

struct sheet_cell cell_number_or_null(int64_t number)
{
    return (struct sheet_cell){.is_set = number != 0, .number = number};
}

struct sheet_cell cell_bytes(const uint8_t *bytes, size_t length)
{
    return (struct sheet_cell){.is_set = bytes != NULL, .bytes = bytes, .length = length};
}

struct sheet_cell cell_null(void)
{
    return (struct sheet_cell){0};
}

/* --- values ----------------------------------------------------------------------------------------- */

static int64_t floor_to(int64_t number, int64_t unit)
{
    int64_t rest = number % unit;
    return number - (rest < 0 ? rest + unit : rest);
}

void sheet_format_time(const struct sheet_look *look, int64_t at_us, char text[static 40])
{
    char utc[TIME_TEXT_SIZE];
    int64_t offset_s = look->local_offset_s ? look->local_offset_s(floor_to(at_us, US_PER_S) / US_PER_S) : 0;
    (look->format == SHEET_SHORT ? time_format_seconds : time_format_micros)(at_us + offset_s * US_PER_S,
                                                                             utc);
    if (!look->local_offset_s) {
        memcpy(text, utc, sizeof utc);
        return;
    }
    utc[strlen(utc) - 1] = '\0';
    int minutes = (int)(offset_s / 60);
    snprintf(text, 40, "%s%c%02d:%02d", utc, minutes < 0 ? '-' : '+', abs(minutes) / 60 % 100,
             abs(minutes) % 60);
}

static void add_time(struct buf *out, const struct sheet *sheet, int64_t at_us)
{
    char text[40];
    sheet_format_time(&sheet->look, at_us, text);
    if (sheet->look.format == SHEET_SHORT)
        buf_addf(out, "%.8s", text + strlen("2026-11-30T"));
    else
        buf_add_text(out, text);
}

/* Seconds as a decimal number: exact, and a number for every reader. */
static void add_seconds(struct buf *out, int64_t duration_us)
{
    buf_addf(out, "%s%lld.%06lld", duration_us < 0 ? "-" : "", llabs(duration_us / US_PER_S),
             llabs(duration_us % US_PER_S));
}

static void add_hex(struct buf *out, const uint8_t *bytes, size_t length)
{
    CLEANUP_FREE char *text = hex_encode(bytes, length);
    buf_add_text(out, text);
}

/* In the largest unit of which there are at least two: "90s", "7m", "36h", "3d". */
static void format_age(int64_t age_s, char text[static TIME_TEXT_SIZE])
{
    static const int64_t units_s[] = {DAY_S, 3600, 60, 1};
    size_t unit = 0;
    while (unit + 1 < ARRAY_SIZE(units_s) && age_s < 2 * units_s[unit])
        unit++;
    snprintf(text, TIME_TEXT_SIZE, "%" PRId64 "%c", age_s / units_s[unit], "dhms"[unit]);
}

void sheet_add_shown(struct buf *out, struct sheet *sheet, const struct sheet_column *column,
                     const struct sheet_cell *cell)
{
    if (!cell->is_set) {
        buf_add_char(out, '-');
        return;
    }
    char text[TIME_TEXT_SIZE];
    switch (column->type) {
    case SHEET_NUMBER:
        buf_add_int64(out, cell->number);
        break;
    case SHEET_TIME:
        add_time(out, sheet, cell->number);
        break;
    case SHEET_AGE:
    case SHEET_DURATION:
        duration_format(MAX(cell->number, 0), text);
        if (column->type == SHEET_AGE && sheet->look.format == SHEET_SHORT)
            format_age(MAX(cell->number, 0) / US_PER_S, text);
        buf_add_text(out, text);
        break;
    case SHEET_BYTES:
        add_hex(out, cell->bytes, cell->length);
        break;
    case SHEET_BOOL:
        buf_add_text(out, cell->number ? "yes" : "no");
        break;
    case SHEET_ID:
        if (!cell->text) {
            buf_add_int64(out, cell->number);
            break;
        }
        [[fallthrough]];
    case SHEET_TEXT:
    case SHEET_DECIMAL:
    case SHEET_DETAIL:
        escape_plain(out, *cell->text ? cell->text : "-");
        break;
    }
}

/* What JSON, YAML and CSV write alike: all but texts and what is not set. */
static void add_value(struct buf *out, struct sheet *sheet, enum sheet_type type,
                      const struct sheet_cell *cell)
{
    switch (type) {
    case SHEET_ID:
    case SHEET_NUMBER:
        buf_add_int64(out, cell->number);
        break;
    case SHEET_DECIMAL:
        buf_add_text(out, cell->text);
        break;
    case SHEET_AGE:
    case SHEET_DURATION:
        add_seconds(out, cell->number);
        break;
    case SHEET_BOOL:
        buf_add_text(out, cell->number ? "true" : "false");
        break;
    case SHEET_TIME:
        buf_add_char(out, '"');
        add_time(out, sheet, cell->number);
        buf_add_char(out, '"');
        break;
    case SHEET_BYTES:
        buf_add_char(out, '"');
        add_hex(out, cell->bytes, cell->length);
        buf_add_char(out, '"');
        break;
    case SHEET_TEXT:
    case SHEET_DETAIL:
        UNREACHABLE();
    }
}

static bool is_text(enum sheet_type type, const struct sheet_cell *cell)
{
    return type == SHEET_TEXT || type == SHEET_DETAIL || (type == SHEET_ID && cell->text);
}

const char *sheet_cell_text(struct sheet *sheet, enum sheet_type type, const struct sheet_cell *cell,
                            struct buf *memory)
{
    if (!cell->is_set || (type != SHEET_TIME && type != SHEET_BYTES))
        return cell->text;
    buf_clear(memory);
    if (type == SHEET_TIME)
        add_time(memory, sheet, cell->number);
    else
        add_hex(memory, cell->bytes, cell->length);
    return buf_text(memory);
}

/* --- JSON and YAML ---------------------------------------------------------------------------------- */

static void add_json(struct buf *out, struct sheet *sheet, enum sheet_type type,
                     const struct sheet_cell *cell)
{
    if (!cell->is_set)
        buf_add_text(out, "null");
    else if (!is_text(type, cell))
        add_value(out, sheet, type, cell);
    else if (type == SHEET_DETAIL)
        escape_json_text(out, cell->text);
    else
        escape_json(out, cell->text);
}

static void add_json_row(struct buf *out, struct sheet *sheet, const struct sheet_cell *cells)
{
    const char *separator = "{";
    for (size_t i = 0; i < sheet->count; i++) {
        const struct sheet_column *column = &sheet->columns[i];
        if (!(column->where & IN_DATA))
            continue;
        buf_add_text(out, separator);
        buf_add_char(out, '"');
        buf_add_text(out, column->name);
        buf_add(out, "\":", 2);
        add_json(out, sheet, column->type, &cells[i]);
        separator = ",";
    }
    buf_add_char(out, '}');
}

void sheet_add_json_row(struct buf *out, const struct sheet_look *look, const struct sheet_column *columns,
                        size_t count, const struct sheet_cell *cells)
{
    struct sheet sheet = {.look = *look, .columns = columns, .count = count};
    add_json_row(out, &sheet, cells);
}

static void add_yaml_row(struct buf *out, struct sheet *sheet, const struct sheet_cell *cells)
{
    const char *lead = "- ";
    for (size_t i = 0; i < sheet->count; i++) {
        const struct sheet_column *column = &sheet->columns[i];
        if (!(column->where & IN_DATA))
            continue;
        buf_addf(out, "%s%s: ", lead, column->name);
        add_json(out, sheet, column->type, &cells[i]);
        buf_add_char(out, '\n');
        lead = "  ";
    }
}

/* --- CSV -------------------------------------------------------------------------------------------- */

/* A spreadsheet reads an ID such as 0319:25 as hours and minutes, so such a text needs a leading '. */
static bool looks_like_time(const char *text)
{
    size_t hours = strspn(text, "0123456789");
    return hours > 2 && text[hours] == ':' && text[strspn(text, "0123456789:")] == '\0';
}

/* A spreadsheet would make a number or a date of it. Examples: the namespace 007 or 1e5, a user whose name is
 * a long number, and the pod dec-1. */
static bool reads_as_value(const char *text)
{
    static const char *const months[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                         "jul", "aug", "sep", "oct", "nov", "dec"};
    if (isdigit((unsigned char)*text))
        return text[strspn(text, "0123456789eE+-.,:/% ")] == '\0';
    const char *dash = strchr(text, '-');
    bool ends_with_day = dash && dash[1 + strspn(dash + 1, "0123456789")] == '\0';
    for (size_t i = 0; ends_with_day && i < ARRAY_SIZE(months); i++)
        if (dash == text + strlen(months[i]) && strncasecmp(text, months[i], strlen(months[i])) == 0)
            return true;
    return strcasecmp(text, "true") == 0 || strcasecmp(text, "false") == 0;
}

static char csv_delimiter(const struct sheet *sheet)
{
    return sheet->look.csv_delimiter ? sheet->look.csv_delimiter : ',';
}

static bool has_fraction(enum sheet_type type)
{
    return type == SHEET_DURATION || type == SHEET_AGE || type == SHEET_DECIMAL;
}

/* A spreadsheet separates cells by semicolons because its language has a decimal comma. It would read the
 * point in 8.267128 as a separator of thousands. */
static void add_with_decimal_comma(struct buf *out, struct sheet *sheet, enum sheet_type type,
                                   const struct sheet_cell *cell)
{
    CLEANUP_BUF struct buf number = BUF_INIT(SIZE_MAX);
    add_value(&number, sheet, type, cell);
    for (const char *at = buf_text(&number); *at; at++)
        buf_add_char(out, *at == '.' ? ',' : *at);
}

/* Null is an empty cell, and an empty text is "". Numbers are not escaped as text, or a negative one would be
 * taken for a formula and get a leading '. */
static void add_csv(struct buf *out, struct sheet *sheet, enum sheet_type type, const struct sheet_cell *cell)
{
    if (!cell->is_set)
        return;
    bool may_be_converted = sheet->look.csv_for_spreadsheet && is_text(type, cell);
    if (may_be_converted && (sheet->look.csv_keeps_text ? reads_as_value : looks_like_time)(cell->text)) {
        buf_addf(out, "\"'%s\"", cell->text);
    } else if (may_be_converted && !sheet->look.csv_raw) {
        escape_csv_for_spreadsheet(out, cell->text, csv_delimiter(sheet));
    } else if (is_text(type, cell)) {
        escape_csv(out, cell->text, sheet->look.csv_raw);
    } else if (type == SHEET_TIME && sheet->look.csv_for_spreadsheet) {
        char text[40] = "";
        sheet_format_time(&sheet->look, cell->number, text);
        buf_addf(out, "%.10s %.8s", text, text + strlen("2026-11-30T"));
    } else if (csv_delimiter(sheet) == ';' && has_fraction(type)) {
        add_with_decimal_comma(out, sheet, type, cell);
    } else {
        add_value(out, sheet, type, cell);
    }
}

static void add_csv_header(struct buf *out, const struct sheet *sheet)
{
    /* Excel reads a file as UTF-8 only if it begins with a byte order mark. */
    const char delimiter[] = {csv_delimiter(sheet), '\0'};
    const char *separator = sheet->look.csv_for_spreadsheet ? "\xef\xbb\xbf" : "";
    EACH (column, sheet->columns, sheet->count) {
        if (!(column->where & IN_DATA))
            continue;
        buf_addf(out, "%s\"%s\"", separator, column->name);
        separator = delimiter;
    }
    buf_add_text(out, "\r\n");
}

static void add_csv_row(struct buf *out, struct sheet *sheet, const struct sheet_cell *cells)
{
    bool is_first = true;
    for (size_t i = 0; i < sheet->count; i++) {
        if (!(sheet->columns[i].where & IN_DATA))
            continue;
        if (!is_first)
            buf_add_char(out, csv_delimiter(sheet));
        is_first = false;
        add_csv(out, sheet, sheet->columns[i].type, &cells[i]);
    }
    buf_add(out, "\r\n", 2);
}

/* --- the sheet -------------------------------------------------------------------------------------- */

struct sheet *sheet_begin(struct out *out, const struct sheet_look *look, const struct sheet_column *columns,
                          size_t count)
{
    PRE(count > 0);
    struct sheet *sheet = xcalloc(1, sizeof *sheet);
    *sheet = (struct sheet){.out = out, .look = *look, .columns = columns, .count = count};
    if (sheet_is_table(look))
        sheet->table = sheet_table_make(sheet);
    else if (look->format == SHEET_CSV)
        add_csv_header(&out->text, sheet);
    return sheet;
}

void sheet_set_name_prefix(struct sheet *sheet, const char *prefix)
{
    sheet->name_prefix = prefix;
}

bool sheet_row(struct sheet *sheet, const struct sheet_cell *cells)
{
    struct buf *text = &sheet->out->text;
    switch (sheet->look.format) {
    case SHEET_TABLE:
    case SHEET_WIDE:
    case SHEET_SHORT:
        sheet_table_row(sheet, cells);
        break;
    case SHEET_JSON:
        buf_add_text(text, sheet->rows == 0 ? "[\n" : ",\n");
        add_json_row(text, sheet, cells);
        break;
    case SHEET_JSONL:
        add_json_row(text, sheet, cells);
        buf_add_char(text, '\n');
        break;
    case SHEET_CSV:
        add_csv_row(text, sheet, cells);
        break;
    case SHEET_YAML:
        add_yaml_row(text, sheet, cells);
        break;
    case SHEET_CALLBACK:
        sheet->rows++;
        return sheet->look.take_row(sheet->look.context, sheet, cells);
    case SHEET_NAME:
        buf_add_text(text, sheet->name_prefix ? sheet->name_prefix : "");
        sheet_add_shown(text, sheet, &sheet->columns[0], &cells[0]);
        buf_add_char(text, '\n');
        break;
    }
    sheet->rows++;
    return out_row(sheet->out);
}

void sheet_rule(struct sheet *sheet, const char *text, enum sheet_tone tone)
{
    if (sheet->table)
        sheet_table_rule(sheet, text, tone);
}

void sheet_release(struct sheet *sheet)
{
    if (sheet->table)
        sheet_table_release(sheet);
}

int64_t sheet_end(struct sheet *sheet)
{
    struct buf *text = &sheet->out->text;
    if (sheet->table)
        sheet_table_end(sheet);
    else if (sheet->look.format == SHEET_JSON)
        buf_add_text(text, sheet->rows == 0 ? "[]\n" : "\n]\n");
    else if (sheet->look.format == SHEET_YAML && sheet->rows == 0)
        buf_add_text(text, "[]\n");
    int64_t rows = sheet->rows;
    free(sheet);
    return rows;
}

const char *sheet_tone_on(const struct sheet_look *look, enum sheet_tone tone)
{
    static const char *const on[] = {
        [TONE_NONE] = "",         [TONE_GOOD] = "\x1b[32m", [TONE_BAD] = "\x1b[31m",
        [TONE_WARN] = "\x1b[33m", [TONE_DIM] = "\x1b[2m",
    };
    return look->has_color ? on[tone] : "";
}

const char *sheet_tone_off(const struct sheet_look *look, enum sheet_tone tone)
{
    return look->has_color && tone != TONE_NONE ? "\x1b[0m" : "";
}
