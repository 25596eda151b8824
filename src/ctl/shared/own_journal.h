/* SPDX-License-Identifier: Apache-2.0
 *
 * Opens the journal that a program writes: creates its directories, and waits for a previous process to
 * release the lock. Never breaks a lock, and never prints. */
#pragma once

#include "journal/journal.h"

/* How long a new process waits for the lock. kill(2) returns before the old process has exited, and a process
 * that is inside a sync keeps its lock until the sync completes. */
enum { OWN_JOURNAL_WAIT_S = 5 };

/* Creates the parent directories of path with mode 0700. An error names the directory and its purpose, such
 * as "your journal". */
int own_journal_make_folders(const char *path, const char *purpose, struct error **err);

/* Waits for delay_us. Returns false to stop waiting for the lock. */
typedef bool own_journal_pause(void *context, int64_t delay_us);
/* Calls journal_open() and returns its errors. Retries -ERROR_LOCKED for up to OWN_JOURNAL_WAIT_S. */
int own_journal_open(struct env *env, const struct journal_options *options, own_journal_pause *pause,
                     void *context, struct journal **ret, struct error **err);
