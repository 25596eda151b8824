/* SPDX-License-Identifier: Apache-2.0
 *
 * HTTP and HTTPS URLs, split by libcurl's parser into what struct http_request takes. No I/O. */
#pragma once

#include "base/alloc.h"

/* No part is NULL. Joined in order, they are the URL. Only scheme, host and path are safe to show. */
struct url {
    char *scheme;      /* "https://" or "http://" */
    char *credentials; /* "user:password@" or "" */
    char *host;        /* with the port, unless that is the default */
    char *path;        /* begins with "/" */
    char *query;       /* "?a=b" or "" */
};

/* Resolves reference against base, which may be NULL. False: the result is not an HTTP or HTTPS URL. */
bool url_resolve(const struct url *base, const char *reference, struct url *ret);
/* Percent-encodes every byte except letters, digits and "-._~". The caller frees the result. */
char *url_escape(const char *text);
void url_done(struct url *url);
#define CLEANUP_URL __attribute__((cleanup(url_done)))
