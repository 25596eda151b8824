/* SPDX-License-Identifier: Apache-2.0
 *
 * The other programs of this installation. */
#pragma once

/* Prefers the program next to this executable, which has the same version. Otherwise returns the name, for a
 * search in PATH. The caller frees it. */
char *program_find(const char *name);
/* Replaces this process with argv, which ends with NULL. Returns errno if it cannot. */
int program_exec(const char *const *argv);

/* In a child's environment, this makes its program_follow_parent() tie its life to ours. The child has to do
 * that itself, because libuv has no hook between fork and exec. */
#define PROGRAM_FOLLOW_VARIABLE "NEOSET_EXIT_WITH_PARENT"
void program_follow_parent(void);
