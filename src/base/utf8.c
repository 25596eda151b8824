/* SPDX-License-Identifier: Apache-2.0 */
#include "base/utf8.h"

size_t utf8_sequence_length(const void *text, size_t available)
{
    const uint8_t *bytes = text;
    if (available == 0)
        return 0;
    uint8_t first = bytes[0];
    if (first < 0x80)
        return 1;
    size_t length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
    if (first < 0xC2 || first > 0xF4 || available < length)
        return 0;
    for (size_t i = 1; i < length; i++)
        if ((bytes[i] & 0xC0) != 0x80)
            return 0;
    bool overlong = (first == 0xE0 && bytes[1] < 0xA0) || (first == 0xF0 && bytes[1] < 0x90);
    bool surrogate = first == 0xED && bytes[1] >= 0xA0;
    bool too_high = first == 0xF4 && bytes[1] >= 0x90;
    return overlong || surrogate || too_high ? 0 : length;
}

char *utf8_put(char *to, unsigned code)
{
    if (code < 0x80) {
        *to++ = (char)code;
        return to;
    }
    int more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    static const unsigned marks[] = {0, 0xC0, 0xE0, 0xF0};
    *to++ = (char)(marks[more] | code >> (6 * more));
    while (more-- > 0)
        *to++ = (char)(0x80 | ((code >> (6 * more)) & 0x3F));
    return to;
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
