/* SPDX-License-Identifier: Apache-2.0
 *
 * What SQLite's result codes mean for us, as errors with a sentence. Only src/journal includes this. */
#pragma once

#include "base/error.h"

#include <sqlite3.h>

/* NO_SPACE: full, also a -shm that cannot be made. LOCKED: another connection is in the way for now. CORRUPT,
 * FORBIDDEN, FAILED (anything else: of a write it means "unknown"). */
enum error_code failure_code(int sqlite_code);
/* The errno of a read that the disk failed, if that is why SQLite reports corruption; else 0. failure_set()
 * then returns UNREACHABLE. */
int failure_read_errno(sqlite3 *db, int sqlite_code);
/* For what only reads old entries, and so need not stop other work. */
static inline bool failure_is_bad_page(int result)
{
    return result == -ERROR_CORRUPT || result == -ERROR_UNREACHABLE;
}
/* Makes *err of the newest failure of db (may be NULL) with the code given; what: "journal FILE: append".
 * Call it before anything else can change errno, which tells an exceeded quota from a broken disk. */
int failure_set(struct error **err, sqlite3 *db, int sqlite_code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
