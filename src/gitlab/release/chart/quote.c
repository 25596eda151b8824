/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/quote.h"

#include "base/buf.h"
#include "base/utf8.h"

enum { HEAD_MAX = 2000, TAIL_MAX = 1000 };

/* Adds text until line is full. False: something did not fit. */
static bool add_printable(struct buf *line, const char *text)
{
    for (size_t at = 0, length = strlen(text); at < length && !line->overflowed;) {
        size_t size = utf8_sequence_length(text + at, length - at);
        if (size > 0 && (unsigned char)text[at] > ' ' && text[at] != 0x7F)
            buf_add(line, text + at, size);
        else if (line->length > 0 && line->data[line->length - 1] != ' ')
            buf_add_char(line, ' ');
        at += MAX(size, (size_t)1);
    }
    buf_trim_end(line);
    return !line->overflowed;
}

char *chart_quote(const char *head, const char *text)
{
    CLEANUP_BUF struct buf first = BUF_INIT(HEAD_MAX);
    if (add_printable(&first, head ?: text) && !head)
        return buf_take(&first);
    CLEANUP_BUF struct buf last = BUF_INIT(TAIL_MAX);
    size_t length = strlen(text);
    add_printable(&last, text + length - MIN(length, (size_t)TAIL_MAX));
    return xasprintf("%s [...] %s", buf_text(&first), buf_text(&last));
}

char *chart_without_quote(const char *message)
{
    const char *quote = strstr(message, CHART_QUOTE);
    if (!quote)
        return xstrdup(message);
    return xasprintf("%.*s Helm's output is in the GitLabCore's conditions.", (int)(quote - message),
                     message);
}
