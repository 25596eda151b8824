/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/helm_folded.h"

#include <yaml.h>

/* Positions are libyaml's: they begin at 0, and a column counts characters. */
struct folded_value {
    size_t line, column; /* of the > */
    size_t end_line;     /* the first line that is not the value's */
    bool begins_indented;
};

struct folded_values {
    struct folded_value *items;
    size_t count;
};

/* The length of the line break at this position, or 0. YAML 1.1 has three beyond ASCII. */
static size_t break_length(const char *at)
{
    static const char *const breaks[] = {"\n", "\r\n", "\r", "\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9"};
    for (size_t i = 0; i < ARRAY_SIZE(breaks); i++)
        if (*at == breaks[i][0] && str_starts_with(at, breaks[i]))
            return strlen(breaks[i]);
    return 0;
}

static const char *skip_lines(const char *at, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        while (*at && break_length(at) == 0)
            at++;
        at += break_length(at);
    }
    return at;
}

static const char *skip_empty_lines(const char *at)
{
    while (break_length(at) > 0)
        at += break_length(at);
    return at;
}

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\t';
}

/* --- finding the values --------------------------------------------------------------------------------- */

static void add_if_folded(struct folded_values *values, const yaml_token_t *token)
{
    if (token->data.scalar.style != YAML_FOLDED_SCALAR_STYLE)
        return;
    struct folded_value value = {
        .line = token->start_mark.line,
        .column = token->start_mark.column,
        .end_line = token->end_mark.line,
        .begins_indented = is_blank(*skip_empty_lines((const char *)token->data.scalar.value)),
    };
    APPEND(values->items, values->count, value);
}

/* A document counts once it has ended, because Helm's annotation may come after its values. */
static struct folded_values find_helms_values(const char *text)
{
    yaml_parser_t parser;
    ENSURE(yaml_parser_initialize(&parser));
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, strlen(text));
    struct folded_values values = {0};
    size_t confirmed = 0;
    bool is_helms = false;
    yaml_token_type_t previous = YAML_NO_TOKEN;
    for (yaml_token_t token; previous != YAML_STREAM_END_TOKEN && yaml_parser_scan(&parser, &token);) {
        if (token.type == YAML_SCALAR_TOKEN) {
            const char *scalar = (const char *)token.data.scalar.value;
            is_helms |= previous == YAML_KEY_TOKEN && str_equal(scalar, HELM_FILENAME_ANNOTATION);
            add_if_folded(&values, &token);
        } else if (token.type == YAML_DOCUMENT_START_TOKEN || token.type == YAML_STREAM_END_TOKEN) {
            confirmed = is_helms ? values.count : confirmed;
            values.count = confirmed;
            is_helms = false;
        }
        previous = token.type;
        yaml_token_delete(&token);
    }
    yaml_parser_delete(&parser);
    if (previous != YAML_STREAM_END_TOKEN)
        values.count = 0;
    return values;
}

/* --- rewriting them ------------------------------------------------------------------------------------- */

/* Adds the lines from `at` to `end`, without the blank line that Helm has put after each unindented one.
 * Returns false if such a line is missing: another program has then written the value, and may have wrapped
 * it. */
static bool add_without_helms_lines(struct buf *out, const char *at, const char *end)
{
    size_t indent = strspn(skip_empty_lines(at), " ");
    while (at < end) {
        const char *next = skip_lines(at, 1);
        bool is_unindented =
            strspn(at, " ") == indent && at[indent] != '\t' && break_length(at + indent) == 0;
        buf_add(out, at, (size_t)(next - at));
        if (is_unindented && next[-1] == '\n' && next < end) {
            if (*next != '\n')
                return false;
            next++;
        }
        at = next;
    }
    return true;
}

/* Adds the lines from `header`, which has the value's >, to `end`. */
static void add_as_literal(struct buf *out, const struct folded_value *value, const char *header,
                           const char *end)
{
    const char *sign = header, *body = skip_lines(header, 1);
    for (size_t column = 0; column < value->column; column += (*sign & 0xC0) != 0x80)
        sign++;
    size_t start = out->length;
    buf_addf(out, "%.*s|%.*s", (int)(sign - header), header, (int)(body - sign - 1), sign + 1);
    if (value->begins_indented) {
        buf_add(out, body, (size_t)(end - body));
    } else if (!add_without_helms_lines(out, body, end)) {
        buf_cut(out, start);
        buf_add(out, header, (size_t)(end - header));
    }
}

void helm_folded_repair(struct buf *text)
{
    const char *at = buf_text(text);
    /* Helm writes neither a zero byte nor a byte order mark, which no column would count. */
    bool may_be_helms = strstr(at, HELM_FILENAME_ANNOTATION) && strlen(at) == text->length &&
                        !str_starts_with(at, "\xef\xbb\xbf");
    if (!may_be_helms)
        return;
    struct folded_values values = find_helms_values(at);
    struct buf repaired = BUF_INIT(text->max);
    size_t line = 0;
    EACH (value, values.items, values.count) {
        if (value->end_line == value->line) /* the text ends after the > */
            break;
        const char *header = skip_lines(at, value->line - line);
        buf_add(&repaired, at, (size_t)(header - at));
        line = value->end_line;
        at = skip_lines(header, value->end_line - value->line);
        add_as_literal(&repaired, value, header, at);
    }
    buf_add_text(&repaired, at);
    free(values.items);
    buf_done(text);
    *text = repaired;
}
