/* SPDX-License-Identifier: Apache-2.0
 *
 * RFC 3629. libc's conversions depend on the locale, and these must not. */
#include "base/utf8.h"

constexpr size_t SEQUENCE_BYTES_MAX = 4;
constexpr unsigned CODE_MAX = 0x10FFFF;
/* Every byte after the first is 10xxxxxx. */
constexpr unsigned NEXT_MARK = 0x80;
constexpr unsigned NEXT_BITS = 6;
constexpr unsigned NEXT_MASK = 0x3F;

/* By the length of a sequence: the high bits of its first byte, and the least code point that needs it. */
static const struct {
    unsigned mark, least;
} forms[SEQUENCE_BYTES_MAX + 1] = {
    [1] = {0x00, 0}, [2] = {0xC0, 0x80}, [3] = {0xE0, 0x800}, [4] = {0xF0, 0x10000}};

static bool is_character(unsigned code)
{
    bool is_surrogate = code >= 0xD800 && code <= 0xDFFF;
    return code <= CODE_MAX && !is_surrogate;
}

/* 0 if no sequence begins with this byte. */
static size_t announced_length(uint8_t first)
{
    if (first < 0x80)
        return 1;
    if (first < 0xC0 || first >= 0xF8)
        return 0;
    return first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
}

size_t utf8_decode(const void *text, size_t available, unsigned *ret_code)
{
    const uint8_t *bytes = text;
    size_t length = available > 0 ? announced_length(bytes[0]) : 0;
    if (length == 0 || length > available)
        return 0;
    unsigned code = bytes[0] - forms[length].mark;
    for (size_t i = 1; i < length; i++) {
        if ((bytes[i] & ~NEXT_MASK) != NEXT_MARK)
            return 0;
        code = code << NEXT_BITS | (bytes[i] & NEXT_MASK);
    }
    if (code < forms[length].least || !is_character(code))
        return 0;
    *ret_code = code;
    return length;
}

size_t utf8_sequence_length(const void *text, size_t available)
{
    unsigned code;
    return available > 0 && *(const uint8_t *)text < 0x80 ? 1 : utf8_decode(text, available, &code);
}

char *utf8_put(char *to, unsigned code)
{
    PRE(is_character(code));
    size_t length = SEQUENCE_BYTES_MAX;
    while (code < forms[length].least)
        length--;
    for (size_t i = length - 1; i > 0; i--) {
        to[i] = (char)(NEXT_MARK | (code & NEXT_MASK));
        code >>= NEXT_BITS;
    }
    to[0] = (char)(forms[length].mark | code);
    return to + length;
}

char *utf8_cut(const char *text, size_t max)
{
    size_t length = strlen(text), kept = 0;
    while (kept < length) {
        size_t step = utf8_sequence_length((const uint8_t *)text + kept, length - kept);
        if (kept + MAX(step, 1) > max)
            break;
        kept += MAX(step, 1);
    }
    return xstrndup(text, kept);
}
