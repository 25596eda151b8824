/* SPDX-License-Identifier: Apache-2.0 */
#include "base/hex.h"

#include <openssl/crypto.h>
#include <openssl/err.h>

char *hex_encode(const uint8_t *bytes, size_t length)
{
    static const char digits[] = "0123456789abcdef";
    char *text = xmalloc(2 * length + 1);
    for (size_t i = 0; i < length; i++) {
        text[2 * i] = digits[bytes[i] >> 4];
        text[2 * i + 1] = digits[bytes[i] & 15];
    }
    text[2 * length] = '\0';
    return text;
}

bool hex_decode(const char *text, uint8_t *bytes, size_t length)
{
    bool is_valid = strlen(text) == 2 * length && OPENSSL_hexstr2buf_ex(bytes, length, NULL, text, '\0') == 1;
    ERR_clear_error();
    return is_valid;
}
