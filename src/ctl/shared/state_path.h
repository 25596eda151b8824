/* SPDX-License-Identifier: Apache-2.0
 *
 * The default paths of the journals. Never touches the file system. */
#pragma once

#include "cli/option.h"

/* The controller's journal: $STATE_DIRECTORY/journal.db, else /var/lib/neoset/journal.db as root, else in the
 * user's state directory. If variable is NULL, the process environment is used. The caller frees the result,
 * which is NULL if the path needs HOME and HOME is unset. */
char *state_path_controller(option_variable *variable, bool is_root);
/* $XDG_STATE_HOME/neoset/FILE, else ~/.local/state/neoset/FILE. */
char *state_path_user(option_variable *variable, const char *file);
/* One of neosetctl's journals in that directory. Numbers start at 1. NULL without a home directory. */
char *state_path_neosetctl(int number);
/* The default journals, for the man pages. */
extern const struct option_term state_path_files[];
