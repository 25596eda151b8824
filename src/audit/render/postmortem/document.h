/* SPDX-License-Identifier: Apache-2.0
 *
 * Writes headings, lists and tables as HTML, Markdown or text for a terminal. Every text argument is escaped,
 * so callers cannot produce markup by accident. Long texts are cut, and marked as cut. */
#pragma once

#include "audit/audit.h"
#include "cli/sheet.h"

struct document {
    struct buf *out;
    bool is_markdown;
    bool is_terminal; /* with is_markdown. It has no markup and no tables, but fields */
    size_t columns;   /* of the terminal; 0 if they are not known */

    const char *const *titles; /* of the open table */
    size_t column;
};

#define DOCUMENT_FORMAT(at) __attribute__((format(printf, at, (at) + 1)))

/* A headline is optional, and stands below the title. */
void document_begin(struct document *document, const char *title, const char *headline);
void document_end(struct document *document);

/* Literal markup, which is not escaped. */
void document_markup(struct document *document, const char *html, const char *markdown);
void document_markup_terminal(struct document *document, const char *text);
/* On a terminal, begins a line with this label. Its text is wrapped beside the label. */
void document_field(struct document *document, const char *label);
/* In HTML, what is between backticks becomes code. */
void document_text(struct document *document, const char *format, ...) DOCUMENT_FORMAT(2);
/* It makes no element, so it is safe inside SVG and quoted attributes. */
void document_literal(struct document *document, const char *text);
/* A word with the sign and color of its tone. */
void document_badge(struct document *document, enum sheet_tone tone, const char *text);
void document_heading(struct document *document, const char *text);
void document_note(struct document *document, const char *format, ...) DOCUMENT_FORMAT(2);

/* Lines of text, as they are. */
void document_quote(struct document *document, const char *lines);

/* titles ends with NULL and must outlive the table. A row ends after its last cell. */
void document_table(struct document *document, const char *const *titles);
void document_cell(struct document *document, const char *format, ...) DOCUMENT_FORMAT(2);
void document_badge_cell(struct document *document, enum sheet_tone tone, const char *text);
/* Around a cell that has markup. */
void document_cell_begin(struct document *document);
void document_cell_end(struct document *document);
void document_table_end(struct document *document);

/* The style sheet's class for a tone, and the sign that stands for it without color. */
const char *document_tone_class(enum sheet_tone tone);
const char *document_tone_sign(enum sheet_tone tone);
