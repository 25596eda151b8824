/* SPDX-License-Identifier: Apache-2.0
 *
 * `continue`: finishes or cancels interrupted requests, and lists what it cannot finish with the command that
 * can. It reads the user's own journal and the cluster, so it also finds operations that other users started.
 */
#pragma once

#include "cli/sheet.h"
#include "ctl/shared/server.h"

struct ctl_continue {
    struct ctl_server *server;
    const struct options *options;
    struct out *out;
    const struct sheet_look *look;
    /* Prints a message on stderr. */
    void (*say)(void *context, const char *sentence);
    void *context;
};

/* Fails if an adoption is unfinished, unless it only lists. */
int ctl_continue(const struct ctl_continue *run, struct error **err);
