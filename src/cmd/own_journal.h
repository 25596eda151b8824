/* SPDX-License-Identifier: Apache-2.0
 *
 * How a program gets at the journal that it writes: the folders, and the wait for whoever still holds it.
 * Never takes a lock away, and never prints. */
#pragma once

#include "journal/journal.h"

/* kill(2) returns before the process is gone: one that is inside a sync keeps its lock until the disk has
 * answered. Whoever is started in its place waits so long. */
enum { OWN_JOURNAL_WAIT_S = 5 };

/* Makes the folders that the file at path lies in, for this user alone. An error names the folder, and then
 * what it is for: purpose, e.g. "your journal". */
int own_journal_make_folders(const char *path, const char *purpose, struct error **err);

/* Lets delay_us pass. False: the program does not want to wait any longer. */
typedef bool own_journal_pause(void *context, int64_t delay_us);
/* journal_open(), with its errors; tried again for OWN_JOURNAL_WAIT_S while it says -ERROR_LOCKED. */
int own_journal_open(struct env *env, const struct journal_options *options, own_journal_pause *pause,
                     void *context, struct journal **ret, struct error **err);
