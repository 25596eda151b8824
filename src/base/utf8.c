/* SPDX-License-Identifier: Apache-2.0 */
#include "base/utf8.h"

#include <openssl/asn1.h>

enum { SEQUENCE_BYTES_MAX = 4, CODE_MAX = 0x10FFFF };

size_t utf8_decode(const void *text, size_t available, unsigned *ret_code)
{
    unsigned long code = 0;
    int length = UTF8_getc(text, (int)MIN(available, (size_t)SEQUENCE_BYTES_MAX), &code);
    *ret_code = (unsigned)code;
    return length < 0 || code > CODE_MAX ? 0 : (size_t)length;
}

size_t utf8_sequence_length(const void *text, size_t available)
{
    unsigned code;
    return available > 0 && *(const uint8_t *)text < 0x80 ? 1 : utf8_decode(text, available, &code);
}

char *utf8_put(char *to, unsigned code)
{
    int length = UTF8_putc((unsigned char *)to, SEQUENCE_BYTES_MAX, code);
    ENSURE(length > 0);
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
