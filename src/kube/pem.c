/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/pem.h"

#include "base/base64.h"

#include <openssl/err.h>
#include <openssl/pem.h>

int kube_base64_decode(const char *text, const char *what, char **ret, struct error **err)
{
    PRE(text && what && ret);
    if (strlen(text) > 2UL * KUBE_PEM_MAX)
        return error_set(err, ERROR_TOO_LARGE, "%s is larger than 1 MiB", what);
    size_t size = 0;
    CLEANUP_FREE char *bytes = base64_decode(text, &size);
    if (!bytes)
        return error_set(err, ERROR_INVALID, "%s is not valid base64", what);
    if (memchr(bytes, '\0', size))
        return error_set(err, ERROR_INVALID, "%s is not text once its base64 is decoded", what);
    *ret = STEAL(bytes);
    return 0;
}

char *kube_base64_encode(const char *text)
{
    return kube_base64_encode_bytes(text, strlen(text));
}

char *kube_base64_encode_bytes(const void *bytes, size_t length)
{
    char *encoded = xmalloc((length + 2) / 3 * 4 + 1);
    EVP_EncodeBlock((unsigned char *)encoded, bytes, (int)length);
    return encoded;
}

int kube_pem_check(const char *text, const char *label, const char *what, struct error **err)
{
    BIO *bio = BIO_new_mem_buf(text, -1);
    ENSURE(bio);
    bool is_found = false;
    while (!is_found && !BIO_eof(bio)) {
        char *name = NULL, *header = NULL;
        unsigned char *bytes = NULL;
        long length = 0;
        is_found = PEM_read_bio(bio, &name, &header, &bytes, &length) == 1 && str_ends_with(name, label);
        OPENSSL_free(name);
        OPENSSL_free(header);
        OPENSSL_free(bytes);
    }
    BIO_free(bio);
    ERR_clear_error();
    if (is_found)
        return 0;
    return error_set(err, ERROR_INVALID, "%s contains no PEM block '-----BEGIN %s-----'", what, label);
}
