/* SPDX-License-Identifier: Apache-2.0
 *
 * Rows in any shape: a table for people, wide, JSON, JSON lines, CSV, YAML, names. Columns are declared once;
 * what a row says does not depend on the shape. Column names and their order in JSON, CSV and YAML are an
 * API: new ones at the end. Knows nothing of journals. */
#pragma once

#include "cli/out.h"

enum sheet_format {
    SHEET_TABLE,
    SHEET_WIDE,
    SHEET_SHORT, /* a few columns for people; its layout is not an API */
    SHEET_JSON,  /* one array */
    SHEET_JSONL,
    SHEET_CSV,
    SHEET_YAML,
    SHEET_NAME,     /* the first column only, one a line */
    SHEET_CALLBACK, /* nothing is printed: the rows go to take_row */
};
#define SHEET_FORMATS "short|table|wide|json|jsonl|csv|yaml|name"
/* text is one of SHEET_FORMATS (an assertion). */
enum sheet_format sheet_format_of_text(const char *text);

enum { SHEET_COLUMNS_MAX = 128 };

struct sheet;
struct sheet_cell;

/* How things are shown, chosen by the program. */
struct sheet_look {
    enum sheet_format format;
    bool is_terminal; /* sentences and short tables are wrapped to columns */
    bool is_bounded;  /* the user gave columns, so a longer line of a table is cut */
    bool has_color;
    bool has_utf8;
    size_t columns;           /* width of the terminal */
    bool csv_raw;             /* no leading ' before what a spreadsheet may take for a formula */
    bool csv_for_spreadsheet; /* a byte order mark, and times without T, fraction and zone */
    bool csv_keeps_text; /* with that, a leading ' also before a text that would become a number or a date */
    char csv_delimiter;  /* between the cells of a row; 0 for a comma */
    /* Seconds east of UTC at a time; NULL: times are shown in UTC. */
    int64_t (*local_offset_s)(int64_t at_s);
    /* Of SHEET_CALLBACK. Returns false to stop. */
    bool (*take_row)(void *context, struct sheet *sheet, const struct sheet_cell *cells);
    void *context;
};

static inline bool sheet_is_table(const struct sheet_look *look)
{
    return look->format == SHEET_TABLE || look->format == SHEET_WIDE || look->format == SHEET_SHORT;
}

enum sheet_type {
    SHEET_TEXT,
    SHEET_ID, /* a number, or text when several journals are read */
    SHEET_NUMBER,
    SHEET_TIME,     /* microseconds since 1970 */
    SHEET_DURATION, /* microseconds: "3m10s" in tables, seconds as a decimal number elsewhere */
    SHEET_AGE,      /* the same, but "3m" in a short table */
    SHEET_BYTES,    /* hexadecimal digits */
    SHEET_DETAIL,   /* JSON text: part of the document in JSON and YAML, text elsewhere */
    SHEET_BOOL,
    SHEET_DECIMAL, /* a JSON number, given as text */
};

/* Where a column is shown. */
#define IN_TABLE 1U
#define IN_WIDE 2U
#define IN_DATA 4U
#define IN_TABLES (IN_TABLE | IN_WIDE)
#define IN_ALL (IN_TABLES | IN_DATA)
#define IF_VARIED 8U /* a short table leaves it out if all rows have the same value */
#define IF_ROOM 16U  /* a short table leaves it out if the other columns then fit on a terminal's line */

struct sheet_column {
    const char *name;  /* in JSON, CSV, YAML: "begun" */
    const char *title; /* in tables: "BEGUN" */
    enum sheet_type type;
    unsigned where;
    int place; /* in tables columns are ordered by place, then as declared */
    /* Its place in a short table, or 0. It is left out there if no row has a value. If no column has such a
     * place, a short table has those that are IN_TABLE. */
    int short_place;
};

/* Colours for people, never information of its own. */
enum sheet_tone { TONE_NONE, TONE_GOOD, TONE_BAD, TONE_WARN, TONE_DIM };

struct sheet_cell {
    bool is_set; /* false: null */
    const char *text;
    int64_t number;
    const uint8_t *bytes;
    size_t length; /* of bytes */
    enum sheet_tone tone;
};
/* Null when the argument says so: text NULL. */
struct sheet_cell cell_text(const char *text);
struct sheet_cell cell_number(int64_t number);
struct sheet_cell cell_bytes(const uint8_t *bytes, size_t length);
struct sheet_cell cell_null(void);
/* Null when number is 0. */
struct sheet_cell cell_number_or_null(int64_t number);

/* columns must outlive the sheet. */
struct sheet *sheet_begin(struct out *out, const struct sheet_look *look, const struct sheet_column *columns,
                          size_t count);
/* What stands before each name of SHEET_NAME, as kubectl shows it: "pod/". It must outlive the sheet. */
void sheet_set_name_prefix(struct sheet *sheet, const char *prefix);
/* cells[count], borrowed for the call. False: stop, nobody reads any more. */
bool sheet_row(struct sheet *sheet, const struct sheet_cell *cells);
/* A line between the rows of a table, in its tone; nothing in the other formats. */
void sheet_rule(struct sheet *sheet, const char *text, enum sheet_tone tone);
/* Hands on what a table still holds back: its widths are fixed from now on. For output that comes as it
 * happens. */
void sheet_release(struct sheet *sheet);
/* Ends the document and frees the sheet; the caller flushes out. Returns the number of rows. */
int64_t sheet_end(struct sheet *sheet);

/* The unescaped text of a cell, which may be in memory. NULL for a number, a duration, a Boolean or null. */
const char *sheet_cell_text(struct sheet *sheet, enum sheet_type type, const struct sheet_cell *cell,
                            struct buf *memory);

/* For texts that are not sheets. */
/* "2026-11-30T07:38:15.123456Z", or with an offset when look asks for local time. Fixed width in UTC.
 * SHEET_SHORT has no fraction. */
void sheet_format_time(const struct sheet_look *look, int64_t at_us, char text[static 40]);
/* The data columns of a row as a JSON object on one line, without a newline. */
void sheet_add_json_row(struct buf *out, const struct sheet_look *look, const struct sheet_column *columns,
                        size_t count, const struct sheet_cell *cells);
/* Terminal sequences of a tone, "" without colour. */
const char *sheet_tone_on(const struct sheet_look *look, enum sheet_tone tone);
const char *sheet_tone_off(const struct sheet_look *look, enum sheet_tone tone);
