/* SPDX-License-Identifier: Apache-2.0 */
#include "base/redact.h"

static bool is_digest(const char *at)
{
    return str_starts_with(at, "@sha256:") || str_starts_with(at, "@sha384:") ||
           str_starts_with(at, "@sha512:");
}

char *redact_image(const char *image)
{
    if (!image)
        return NULL;
    size_t host = strlen(image);
    while (host > 0 && (image[host - 1] != '@' || is_digest(image + host - 1)))
        host--;
    return xasprintf("%s%s", host ? "[redacted]@" : "", image + host);
}
