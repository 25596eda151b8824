/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/out.h"

#include "cli/escape.h"
#include "cli/hint.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

enum { OUT_PIECE_BYTES = 256 * 1024, OUT_TEXT_MAX = 64 * 1024 * 1024 };

void out_init(struct out *out, int fd)
{
    *out = (struct out){.fd = fd, .text = BUF_INIT(OUT_TEXT_MAX)};
}

/* A color takes no room. */
static size_t word_width(const char *word)
{
    size_t width = text_width(word);
    for (const char *color = strchr(word, '\x1b'); color; color = strchr(color + 1, '\x1b'))
        width -= MIN(width, strcspn(color, "m") + 1);
    return width;
}

/* The rest of a line is indented a little more than its start. */
static void wrap_lines(struct out *out)
{
    CLEANUP_FREE char *text = xstrdup(buf_text(&out->text));
    buf_clear(&out->text);
    size_t column = 0, indent = 0;
    for (const char *at = text; *at;) {
        size_t spaces = strspn(at, " "), length = strcspn(at + spaces, " \n");
        CLEANUP_FREE char *word = xstrndup(at + spaces, length);
        size_t width = word_width(word);
        if (column == 0)
            indent = spaces > 0 || strchr("-|", *at) ? spaces + 2 : 0;
        at += spaces + length;
        if (column > 0 && length > 0 && column + spaces + width > out->columns) {
            buf_add_char(&out->text, '\n');
            column = 0;
            spaces = indent + width > out->columns ? 0 : indent;
        }
        buf_addf(&out->text, "%*s%s%s", (int)spaces, "", word, *at == '\n' ? "\n" : "");
        column = *at == '\n' ? 0 : column + spaces + width;
        at += *at == '\n';
    }
}

static void write_all(struct out *out)
{
    if (out->columns > 0)
        wrap_lines(out);
    const char *at = out->text.data;
    size_t left = out->text.length;
    while (left > 0 && !out->closed && out->problem == 0) {
        ssize_t n = write(out->fd, at, left);
        if (n >= 0) {
            at += n;
            left -= (size_t)n;
        } else if (errno == EAGAIN) {
            /* stdout may be a non-blocking pipe. When it is full, this waits for room instead of failing. */
            struct pollfd room = {.fd = out->fd, .events = POLLOUT};
            (void)poll(&room, 1, -1);
        } else if (errno == EPIPE) {
            out->closed = true;
        } else if (errno != EINTR) {
            out->problem = errno;
        }
    }
    buf_clear(&out->text);
}

bool out_row(struct out *out)
{
    if (out->text.length >= OUT_PIECE_BYTES)
        write_all(out);
    return !out->closed && out->problem == 0;
}

bool out_is_read(struct out *out)
{
    struct pollfd reader = {.fd = out->fd};
    if (poll(&reader, 1, 0) > 0 && (reader.revents & (POLLERR | POLLHUP)))
        out->closed = true;
    return !out->closed;
}

int out_flush(struct out *out, struct error **err)
{
    bool overflowed = out->text.overflowed;
    write_all(out);
    if (out->problem != 0)
        return error_set_errno(err, out->problem, "cannot write the output");
    if (overflowed)
        return error_set(err, ERROR_TOO_LARGE, "a row of the output is larger than %d MiB",
                         OUT_TEXT_MAX / (1024 * 1024));
    return 0;
}

void out_say(struct out *out, const char *line)
{
    hint_add_message(&out->text, line);
    buf_add_char(&out->text, '\n');
    (void)out_flush(out, NULL);
}

void out_sayf(struct out *out, const char *format, ...)
{
    CLEANUP_FREE char *line = FORMAT_ARGUMENTS(format);
    out_say(out, line);
}

void out_done(struct out *out)
{
    buf_done(&out->text);
}
