/* SPDX-License-Identifier: Apache-2.0
 *
 * The line of --version that describes SQLite, which the journal depends on. */
#pragma once

/* "SQLite 3.40.1"; static storage. */
const char *library_text(void);
