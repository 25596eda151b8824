/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/library_text.h"
#include "journal/journal.h"

#include <stdio.h>

const char *library_text(void)
{
    static char text[64];
    snprintf(text, sizeof text, "SQLite %s", journal_library_version());
    return text;
}
