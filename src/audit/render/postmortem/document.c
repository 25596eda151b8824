/* SPDX-License-Identifier: Apache-2.0
 *
 * Writes one document as HTML, as Markdown, or as text for a terminal. A caller gives the markup for each
 * form, and its texts only once. All texts are escaped here, because they come from the cluster.
 *
 * Example: document_heading() with "Errors" writes <h2>Errors</h2> or "## Errors". The text a|b becomes
 * a\|b in Markdown. */
#include "audit/render/postmortem/document.h"

#include "audit/render/postmortem/postmortem.h"
#include "base/utf8.h"
#include "cli/escape.h"

#include <ctype.h>

enum { TEXT_BYTES_MAX = 1000, SHORT_CELL_BYTES = 22, VALUE_COLUMNS_MIN = 12 };

static const char style[] = {
#embed "style.css" suffix(, 0)
};

/* --- escaping ------------------------------------------------------------------------------------------- */

static void escape_html(struct buf *out, const char *text)
{
    for (; *text; text++) {
        if (strchr("&<>\"'", *text))
            buf_addf(out, "&#%d;", *text);
        else
            buf_add_char(out, *text);
    }
}

/* Messages quote commands in backticks. */
static void escape_html_prose(struct buf *out, const char *text)
{
    CLEANUP_FREE char *copy = xstrdup(text);
    char *rest = copy;
    while (strchr(rest, '`') != strrchr(rest, '`')) {
        escape_html(out, strsep(&rest, "`"));
        buf_add_text(out, "<code>");
        escape_html(out, strsep(&rest, "`"));
        buf_add_text(out, "</code>");
    }
    escape_html(out, rest);
}

/* GitHub and GitLab turn URLs, mentions, references and :emoji: into links or pictures even if their
 * punctuation has backslashes. Only a code span prevents that. */
static bool needs_code_span(const char *word)
{
    bool has_markup = strpbrk(word, "\\`*_[]<>&~$@#!%{}") != NULL;
    bool is_url = strstr(word, "://") || strcasestr(word, "www.");
    bool has_two_colons = strchr(word, ':') != strrchr(word, ':');
    bool is_time = word[strspn(word, "0123456789:.,;()+-TZ")] == '\0';
    return has_markup || is_url || (has_two_colons && !is_time);
}

static void add_markdown_word(struct buf *out, const char *word, bool is_code)
{
    /* A code span needs more backticks around it than it has in a row. */
    size_t fence = is_code ? 1 : 0;
    for (const char *at = word; *at; at++)
        if (*at == '`')
            fence = MAX(fence, strspn(at, "`") + 1);
    const char *padding = fence > 1 ? " " : "";
    for (size_t i = 0; i < fence; i++)
        buf_add_char(out, '`');
    buf_addf(out, "%s%s%s", padding, word, padding);
    for (size_t i = 0; i < fence; i++)
        buf_add_char(out, '`');
}

/* The length of a command such as `kubectl logs x` at the start of text, or 0. It is a code span already. */
static size_t command_length(const char *text)
{
    if (*text != '`')
        return 0;
    size_t end = 1 + strspn(text + 1, "abcdefghijklmnopqrstuvwxyz0123456789 ./=-");
    if (text[end] != '`' || !memchr(text, ' ', end))
        return 0;
    end += 1 + strspn(text + end + 1, ".,;");
    return text[end] == ' ' || text[end] == '\0' ? end : 0;
}

static void escape_markdown(struct buf *out, const char *text)
{
    while (*text) {
        size_t command = command_length(text);
        buf_addf(out, "%.*s", (int)command, text);
        text += command;
        if (*text == '(' && text[strcspn(text, " |)")] == ' ')
            buf_add_char(out, *text++);
        size_t length = strcspn(text, " |");
        /* Punctuation stays outside a code span, so that the word can be copied. */
        bool ends_clause =
            length > 1 && strchr(".,;:", text[length - 1]) && strncasecmp(text, "www.", 4) != 0;
        size_t punctuation = ends_clause ? 1 : 0;
        CLEANUP_FREE char *whole = xstrndup(text, length), *word = xstrndup(text, length - punctuation);
        add_markdown_word(out, word, needs_code_span(whole));
        buf_add(out, text + length - punctuation, punctuation);
        text += length;
        /* A bar would end a table cell even inside a code span. */
        if (*text)
            buf_add_text(out, *text++ == '|' ? "\\|" : " ");
    }
}

/* Without control characters, and cut at the limit. */
static void add_plain(struct buf *out, const char *text)
{
    CLEANUP_FREE char *start = utf8_cut(text, TEXT_BYTES_MAX);
    escape_plain(out, start);
    if (text[strlen(start)])
        buf_add_text(out, " … (cut)");
}

static void add_escaped(struct document *document, const char *text,
                        void (*as_html)(struct buf *out, const char *text))
{
    CLEANUP_BUF struct buf plain = BUF_INIT((size_t)TEXT_BYTES_MAX * 8);
    add_plain(&plain, text);
    if (document->is_terminal)
        buf_add_text(document->out, buf_text(&plain));
    else
        (document->is_markdown ? escape_markdown : as_html)(document->out, buf_text(&plain));
}

static void add_text(struct document *document, const char *text)
{
    add_escaped(document, text, escape_html_prose);
}

void document_literal(struct document *document, const char *text)
{
    add_escaped(document, text, escape_html);
}

void document_markup(struct document *document, const char *html, const char *markdown)
{
    if (!document->is_terminal)
        buf_add_text(document->out, document->is_markdown ? markdown : html);
}

void document_markup_terminal(struct document *document, const char *text)
{
    if (document->is_terminal)
        buf_add_text(document->out, text);
}

/* The tab tells wrap_line() where the value begins. No text has one, because it is escaped. */
void document_field(struct document *document, const char *label)
{
    if (!document->is_terminal)
        return;
    /* Labels are in lower case, as in `neosetctl why`. */
    if (*label)
        buf_addf(document->out, "\n  %c%-9s \t", tolower((unsigned char)*label), label + 1);
    else
        buf_addf(document->out, "\n  %-10s \t", "");
}

/* --- wrapping for a terminal ---------------------------------------------------------------------------- */

/* Like text_take_line(), but it ends only at a space outside quotes, so a long word exceeds the width. */
static char *take_command_line(const char **text, size_t width)
{
    const char *start = *text, *end = NULL;
    bool is_quoted = false;
    for (const char *at = start;; at++) {
        if (*at == '\\' && !is_quoted && at[1]) {
            at++;
            continue;
        }
        is_quoted ^= *at == '\'';
        if (*at && (*at != ' ' || is_quoted))
            continue;
        if (end && (size_t)(at - start) > width)
            break;
        end = at;
        if (!*at)
            break;
    }
    *text = *end == ' ' ? end + 1 : end;
    return xstrndup(start, (size_t)(end - start));
}

/* A line without a label, such as one of the picture, is wrapped under its own start. */
static void wrap_line(struct buf *out, const char *line, size_t columns)
{
    const char *tab = strchr(line, '\t'), *rest = tab ? tab + 1 : line + strspn(line, " ");
    size_t indent = (size_t)((tab ?: rest) - line);
    buf_add(out, line, indent);
    size_t width = MAX(columns - MIN(indent, columns), VALUE_COLUMNS_MIN);
    /* A command must still run when it is copied. */
    bool is_command = str_starts_with(rest, "neoset-audit ");
    const char *line_end = is_command ? " \\\n" : "\n";
    while (text_width(rest) > width) {
        CLEANUP_FREE char *part =
            is_command ? take_command_line(&rest, width - strlen(" \\")) : text_take_line(&rest, width);
        buf_addf(out, "%s%s%*s", part, *rest ? line_end : "", *rest ? (int)indent : 0, "");
    }
    buf_addf(out, "%s\n", rest);
}

static void wrap_lines(struct document *document)
{
    CLEANUP_FREE char *text = xstrdup(buf_text(document->out));
    buf_clear(document->out);
    for (char *rest = text; rest;)
        wrap_line(document->out, strsep(&rest, "\n"), document->columns ?: SIZE_MAX);
}

/* --- the parts of a document ---------------------------------------------------------------------------- */

void document_text(struct document *document, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    add_text(document, text);
}

void document_begin(struct document *document, const char *title, const char *headline)
{
    if (document->is_terminal) {
        add_text(document, headline ?: title);
        if (headline) {
            document_field(document, "subject");
            add_text(document, title);
        }
        return;
    }
    document_markup(document,
                    "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
                    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
                    "<meta http-equiv=\"Content-Security-Policy\" content=\"" POSTMORTEM_CONTENT_POLICY
                    "\">\n<title>Postmortem: ",
                    "# Postmortem: ");
    document_literal(document, title);
    if (!document->is_markdown) {
        buf_addf(document->out, "</title>\n<style>\n%s</style>\n<main>\n<h1><small>Postmortem%s ", style,
                 headline ? ":" : "</small>");
        add_text(document, title);
    }
    if (headline) {
        document_markup(document, "</small> ", "\n\n## ");
        add_text(document, headline);
    }
    document_markup(document, "</h1>\n", "\n");
}

void document_end(struct document *document)
{
    document_markup(document, "</main>\n</html>\n", "");
    if (document->is_terminal)
        wrap_lines(document);
}

const char *document_tone_class(enum sheet_tone tone)
{
    static const char *const classes[] = {[TONE_NONE] = "dim",
                                          [TONE_GOOD] = "good",
                                          [TONE_BAD] = "bad",
                                          [TONE_WARN] = "warn",
                                          [TONE_DIM] = "dim"};
    return classes[tone];
}

const char *document_tone_sign(enum sheet_tone tone)
{
    static const char *const signs[] = {
        [TONE_NONE] = "", [TONE_GOOD] = "✓ ", [TONE_BAD] = "✕ ", [TONE_WARN] = "△ ", [TONE_DIM] = ""};
    return signs[tone];
}

void document_badge(struct document *document, enum sheet_tone tone, const char *text)
{
    if (!document->is_markdown)
        buf_addf(document->out, "<b class=\"badge %s\">%s", document_tone_class(tone),
                 document_tone_sign(tone));
    add_text(document, text);
    document_markup(document, "</b>", "");
}

void document_heading(struct document *document, const char *text)
{
    document_markup(document, "<h2>", "\n## ");
    document_markup_terminal(document, "\n\n");
    add_text(document, text);
    document_markup(document, "</h2>\n", "\n");
}

void document_note(struct document *document, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    document_markup(document, "<p class=\"note\">", "\n");
    document_field(document, "note");
    add_text(document, text);
    document_markup(document, "</p>\n", "\n");
}

/* In Markdown, no text can end an indented block. */
void document_quote(struct document *document, const char *lines)
{
    document_markup(document, "<pre>", "\n");
    while (*lines) {
        CLEANUP_FREE char *line = xstrndup(lines, strcspn(lines, "\n"));
        lines += strlen(line);
        if (*lines == '\n')
            lines++;
        document_markup(document, "", "    ");
        document_field(document, "");
        if (document->is_markdown)
            add_plain(document->out, line);
        else
            document_literal(document, line);
        document_markup(document, "\n", "\n");
    }
    document_markup(document, "</pre>\n", "");
}

/* --- tables --------------------------------------------------------------------------------------------- */

void document_table(struct document *document, const char *const *titles)
{
    document->titles = titles;
    if (document->is_terminal) { /* the caller writes each row as a field */
        buf_add_char(document->out, '\n');
        return;
    }
    document_markup(document, "<table>\n<thead><tr>", "\n|");
    for (size_t i = 0; titles[i]; i++) {
        document_markup(document, "<th>", " ");
        add_text(document, titles[i]);
        document_markup(document, "</th>", " |");
    }
    document_markup(document, "</tr></thead>", "\n|");
    for (size_t i = 0; titles[i]; i++)
        document_markup(document, "", " --- |");
    buf_add_char(document->out, '\n');
}

static void begin_tag(struct document *document)
{
    if (document->column == 0)
        document_markup(document, "<tr>", "|");
    document_markup(document, "<td data-title=\"", " ");
    if (!document->is_markdown)
        document_literal(document, document->titles[document->column]);
}

static void begin_cell(struct document *document, const char *text)
{
    begin_tag(document);
    const char *class = strchr(text, ' ') ? "\" class=\"short\">" : "\" class=\"short word\">";
    document_markup(document, strlen(text) <= SHORT_CELL_BYTES ? class : "\">", "");
}

static void end_cell(struct document *document)
{
    document_markup(document, "</td>", " |");
    if (document->titles[++document->column])
        return;
    document_markup(document, "</tr>\n", "\n");
    document->column = 0;
}

void document_cell(struct document *document, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    begin_cell(document, text);
    add_text(document, text);
    end_cell(document);
}

void document_cell_begin(struct document *document)
{
    begin_tag(document);
    document_markup(document, "\"><div>", "");
}

void document_cell_end(struct document *document)
{
    document_markup(document, "</div>", "");
    end_cell(document);
}

void document_badge_cell(struct document *document, enum sheet_tone tone, const char *text)
{
    begin_cell(document, text);
    document_badge(document, tone, text);
    end_cell(document);
}

void document_table_end(struct document *document)
{
    PRE(document->column == 0);
    document_markup(document, "</table>\n", "");
    document_markup_terminal(document, "\n");
}
