/* SPDX-License-Identifier: Apache-2.0
 *
 * Downloads files of the chart repository: bounded in size and time, following redirects, never from HTTPS to
 * HTTP. The repository's credentials go to its own host only, and into no message. */
#pragma once

#include "gitlab/release/chart/shared.h"

struct download_request {
    const char *url;    /* absolute, or relative to the repository */
    const char *suffix; /* added to the URL's path; may be NULL */
    const char *etag;   /* for If-None-Match; may be NULL */
    size_t size_max;
};

struct download_result {
    struct error *failure; /* ERROR_UNREACHABLE may pass by itself; any other code will not */
    bool not_modified;
    struct buf body;
    char *etag;
};
void download_result_done(struct download_result *result);

/* No callback comes any more. */
void downloads_cancel(struct chart_shared *shared);
/* Replaces *result, then calls done from the loop. */
void download_start(struct chart_shared *shared, const struct download_request *request,
                    struct download_result *result, env_callback *done, void *context);
