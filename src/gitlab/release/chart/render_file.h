/* SPDX-License-Identifier: Apache-2.0
 *
 * A render on disk. Charts generate random passwords, so a restart must find the same render again.
 *
 * Line 1 is the SHA-256 of all that follows. Line 2 is a JSON object with "inputs", "setup", "appVersion"
 * and "unstable", which has one digit (enum chart_stability) for each object. It can also have "warnings",
 * and "generatedKeys" by the index of a Secret. The rest is Helm's output. No I/O. */
#pragma once

#include "gitlab/release/chart/render.h"

/* A render and what it was made from. */
struct stored_render {
    char *inputs; /* a digest of what the user asked for */
    char *setup;  /* the archive's digest, Helm's version and the cluster's capabilities */
    struct chart_render *render;
    char *unmarked_output; /* Helm's output, if the file is an older one that lacks "unstable" */
};

/* marked: the parsed output, or NULL when every object is stable. warnings may be NULL. */
void render_file_format(const char *inputs, const char *setup, const char *app_version, const char *output,
                        const char *warnings, const struct chart_render *marked, struct buf *ret);
/* -ERROR_CORRUPT: the file is damaged. Other errors are those of chart_render_parse. */
int render_file_parse(const struct buf *file, const char *namespace, const char *version,
                      struct stored_render *ret, struct error **err);
void stored_render_done(struct stored_render *stored);
