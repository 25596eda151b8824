/* SPDX-License-Identifier: Apache-2.0
 *
 * A hint is a command that a message suggests. Pasted without the user's --kubeconfig and --context, it would
 * act on another cluster. The controller writes hints too, so the flags are added when a message is printed.
 */
#pragma once

#include "base/buf.h"

/* The flags on the command line. NULL means not given. */
struct hint_flags {
    const char *kubeconfig;
    const char *context;
    const char *controller_namespace;
};

/* For main(). Borrows the texts. */
void hint_set_flags(struct hint_flags flags);
/* A copy with the flags in each hint. Not for logs or other quoted text. The caller frees it. */
char *hint_with_flags(const char *message);
/* Adds that copy with escape_plain(). */
void hint_add_message(struct buf *out, const char *message);
/* The same for a formatted line, which gets a newline. */
__attribute__((format(printf, 2, 3))) void hint_add_line(struct buf *out, const char *format, ...);
/* Prints "PREFIX: MESSAGE" on stderr in the same way. */
void hint_print_message(const char *prefix, const char *message);
