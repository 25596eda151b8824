/* SPDX-License-Identifier: Apache-2.0
 *
 * Draws lanes as text. Each line of the code block begins with a bar, so no name can end the block.
 *
 * Example:
 *
 *     |12:00:00                12:02:00|
 *     |22221111111111222222222222222222| Ready replicas
 *     |____##########__________________| db-1 */
#include "audit/render/postmortem/chart.h"
#include "audit/render/postmortem/phrases.h"
#include "cli/escape.h"

enum { COLUMNS_MAX = 60, COLUMNS_MIN = 18, VERSIONS_SHOWN = 5 };

struct canvas {
    struct buf *out;
    const struct lanes *lanes;
    int columns; /* of a lane's marks */
    bool is_terminal;
};

/* On a terminal, a name that is too long continues under itself, so that the lanes stay aligned. */
static void add_cells(const struct canvas *canvas, const char *cells)
{
    buf_addf(canvas->out, canvas->is_terminal ? "\n  |%.*s| \t" : "\n|%.*s| ", canvas->columns, cells);
}

static const char signs[MARK_KIND_COUNT] = {
    [MARK_GAP] = '/',     [MARK_OPERATION] = '=',  [MARK_WAIT] = '-',        [MARK_BOUND] = '?',
    [MARK_DOWN] = '#',    [MARK_WRITE] = '.',      [MARK_EDIT] = '*',        [MARK_WARNING] = '!',
    [MARK_ERROR] = 'X',   [MARK_NO_PRIMARY] = '0', [MARK_NEW_PRIMARY] = 'P', [MARK_READY] = '_',
    [MARK_PLANNED] = 'o', [MARK_PROBLEM] = '~',    [MARK_EXIT] = 'x',        [MARK_DEGRADED] = '+',
    [MARK_EVENTS] = '~',  [MARK_BIRTH] = 'C',      [MARK_END] = 'D',
};

static void add_lane(const struct canvas *canvas, const struct lane *lane)
{
    struct buf *out = canvas->out;
    char cells[COLUMNS_MAX];
    memset(cells, ' ', sizeof cells);
    EACH (mark, lane->marks, lane->mark_count) {
        size_t first = lanes_column(canvas->lanes, mark->since_us, (size_t)canvas->columns),
               last = lanes_column(canvas->lanes, mark->until_us, (size_t)canvas->columns);
        /* A column has one sign, and a write is the least telling. */
        for (size_t column = first; column <= last; column++)
            if (signs[mark->kind] && (mark->kind != MARK_WRITE || cells[column] == ' '))
                cells[column] = signs[mark->kind];
        if (mark->kind == MARK_OPERATION) /* or two in a row would look like one */
            cells[first] = '[';
    }
    add_cells(canvas, cells);
    escape_plain(out, lane->name);
    /* A terminal has no room for the versions. */
    for (size_t i = 0, count = 0; !canvas->is_terminal && i < lane->mark_count && count <= VERSIONS_SHOWN;
         i++) {
        if (lane->marks[i].kind != MARK_VERSION)
            continue;
        buf_add_text(out, count++ == 0 ? ": " : " → ");
        escape_plain(out, count <= VERSIONS_SHOWN ? lane->marks[i].text : "…");
    }
    if (lane->figures)
        buf_addf(out, ", %s", lane->figures);
}

/* A column has one digit, so more than nine pods are shown in tenths. */
static void add_ready(const struct canvas *canvas)
{
    struct ready_columns ready;
    lanes_sample_ready(canvas->lanes, (size_t)canvas->columns, &ready);
    if (ready.lowest > ready.highest)
        return;
    bool is_scaled = ready.highest > 9;
    char cells[COLUMNS_MAX];
    memset(cells, ' ', sizeof cells);
    for (int i = 0; i < canvas->columns; i++) {
        int64_t value = ready.values[i];
        if (value != NOT_KNOWN)
            cells[i] = "0123456789+"[is_scaled ? value * 10 / ready.highest : value];
    }
    add_cells(canvas, cells);
    buf_add_text(canvas->out, "Ready replicas");
    if (is_scaled)
        buf_addf(canvas->out, ", in tenths of %d (+ is all)", ready.highest);
}

/* The marks leave room for the longest name, but keep at least half of the terminal. */
static int fit_columns(const struct document *document, const struct lanes *lanes)
{
    if (!document->is_terminal || document->columns == 0)
        return COLUMNS_MAX;
    size_t name = strlen("Ready replicas");
    EACH (lane, lanes->items, lanes->count)
        name = MAX(name, text_width(lane->name) + (lane->figures ? strlen(lane->figures) + 2 : 0));
    int columns = (int)document->columns - (int)strlen("  || ") - (int)MIN(name, document->columns / 2);
    return MIN(MAX(columns, COLUMNS_MIN), COLUMNS_MAX);
}

/* Dates that do not fit are left to the table. */
static void add_axis(const struct canvas *canvas, const struct review *review)
{
    struct phrase since = phrase_time(review, canvas->lanes->since_us),
                  until = phrase_time(review, canvas->lanes->until_us);
    bool fits = (int)(strlen(since.text) + strlen(until.text)) < canvas->columns;
    const char *left = fits ? since.text : since.text + strlen(since.text) - strlen("07:38:15");
    const char *right = fits ? until.text : until.text + strlen(until.text) - strlen("07:38:15");
    buf_addf(canvas->out, "\n%s|%s%*s|", canvas->is_terminal ? "  " : "", left,
             canvas->columns - (int)strlen(left), right);
}

void chart_text(struct document *document, const struct review *review, const struct lanes *lanes)
{
    const struct canvas canvas = {document->out, lanes, fit_columns(document, lanes), document->is_terminal};
    document_markup(document, "", "\n```text");
    document_markup_terminal(document, "\n");
    add_axis(&canvas, review);
    add_ready(&canvas);
    EACH (lane, lanes->items, lanes->count)
        add_lane(&canvas, lane);
    document_markup(document, "", "\n```\n");
    const char *separator = document->is_terminal ? "\n  " : "\n", *quote = document->is_terminal ? "" : "`";
    for (enum mark_kind kind = 0; kind < MARK_KIND_COUNT; kind++) {
        const char *legend = lanes_legend(lanes, kind);
        if (legend) {
            buf_addf(document->out, "%s%s%s%c%s %s", separator, quote, kind == MARK_OPERATION ? "[" : "",
                     signs[kind], quote, legend);
            separator = "; ";
        }
    }
    document_markup(document, "", "\n");
}
