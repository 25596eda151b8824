/* SPDX-License-Identifier: Apache-2.0
 *
 * Dispatches the subcommands of `neosetctl resize` by name, and says which of them need a cluster. */
#pragma once

#include "cli/sheet.h"
#include "ctl/shared/server.h"

/* One run of a subcommand. */
struct ctl_resize {
    const struct options *options;
    struct ctl_server *server; /* not open for a command that needs none */
    struct out *out;
    const struct sheet_look *look;
    /* Prints a message on stderr. */
    void (*say)(void *context, const char *sentence);
    void *context;
};

/* command is both words, as in the option table: "resize job". */
bool ctl_resize_has(const char *command);
bool ctl_resize_needs_server(const char *command);
/* Errors: those of the command. */
int ctl_resize(const struct ctl_resize *run, struct error **err);
