/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base64.h"

#include <limits.h>
#include <openssl/evp.h>

char *base64_decode(const char *text, size_t *ret_length)
{
    size_t length = strlen(text);
    if (length > INT_MAX || strchr(text, '-')) /* OpenSSL would take a '-' for the end */
        return NULL;
    CLEANUP_FREE unsigned char *bytes = xcalloc(length + 1, 1);
    EVP_ENCODE_CTX *context = EVP_ENCODE_CTX_new();
    ENSURE(context);
    EVP_DecodeInit(context);
    int first = 0, last = 0;
    bool is_valid = EVP_DecodeUpdate(context, bytes, &first, (const unsigned char *)text, (int)length) >= 0 &&
                    EVP_DecodeFinal(context, bytes + first, &last) == 1;
    EVP_ENCODE_CTX_free(context);
    if (!is_valid)
        return NULL;
    *ret_length = (size_t)first + (size_t)last;
    bytes[*ret_length] = '\0';
    return (char *)STEAL(bytes);
}
