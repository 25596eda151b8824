/* SPDX-License-Identifier: Apache-2.0
 *
 * What the parts behind charts.h have in common. Only this folder includes it.
 *
 * Each part is polled. A poll returns what is known, or starts the work and returns CHART_PENDING. Work that
 * ends calls chart_changed, and every waiting call polls again. */
#pragma once

#include "base/time_text.h"
#include "gitlab/release/chart/settings.h"

/* A poll returns 0, this, or a negative code with an error. */
enum { CHART_PENDING = 1 };

/* How long a failure is remembered while its inputs stay the same. */
#define CHART_RETRY_SOON_US (20 * US_PER_S)  /* a local cause, cheap to check: on the next pass */
#define CHART_RETRY_LATE_US (600 * US_PER_S) /* the same input would fail in the same way */

struct chart_shared {
    struct env *env;
    struct chart_settings settings;
    env_callback *changed;
    env_callback *destroy;
    void *context;              /* of both */
    unsigned jobs;              /* in the background */
    struct download *downloads; /* under way */
    bool closed;
};

void chart_changed(struct chart_shared *shared);
/* env_background. After chart_close, done is not called. */
void chart_background(struct chart_shared *shared, env_callback *job, env_callback *done, void *context);
/* Calls destroy as soon as no background job can touch the parts. */
void chart_close(struct chart_shared *shared);

/* Writes directory/name, mode 0600, creating the directory. ret_path (optional) is absolute and the caller's.
 */
int chart_write_file(struct env *env, const char *directory, const char *name, const struct buf *content,
                     char **ret_path, struct error **err);
void chart_remove_file(struct env *env, const char *directory, const char *name);
/* SHA-256 in hexadecimal, the caller's. */
char *chart_digest(const char *bytes, size_t length);
/* Reports a remembered failure again. */
int chart_repeat_error(const struct error *failure, struct error **err);
