/* SPDX-License-Identifier: Apache-2.0
 *
 * The names of neosetctl's journals. A command that cannot use the first one, as while another command holds
 * its lock, writes to a further one in the same directory. So whoever reads the first must read them all. */
#pragma once

#include "base/buf.h"

#define JOURNAL_NEOSETCTL_FILE "neosetctl.db"
enum { JOURNAL_NEOSETCTL_FILES_MAX = 100 };

/* "neosetctl.db" for 1, "neosetctl-2.db" for 2, and so on. The caller frees it. */
static inline char *journal_neosetctl_file(int number)
{
    return number == 1 ? xstrdup(JOURNAL_NEOSETCTL_FILE) : xasprintf("neosetctl-%d.db", number);
}
