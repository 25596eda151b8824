/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/warnings.h"

#include "cli/escape.h"

#include <stdio.h>

enum { SHOWN_MAX = 100, MESSAGE_MAX = 4096 };

void warnings_print(void *context, const char *message)
{
    struct warnings *warnings = context;
    if (!warnings->shown)
        warnings->shown = json_new_array();
    int count = cJSON_GetArraySize(warnings->shown);
    CLEANUP_FREE char *cut = xstrndup(message, MESSAGE_MAX);
    if (count > SHOWN_MAX || json_has_str(warnings->shown, cut))
        return;
    json_append_str(warnings->shown, cut);
    CLEANUP_BUF struct buf text = BUF_INIT((size_t)8 * MESSAGE_MAX);
    escape_plain(&text, count < SHOWN_MAX ? cut : "further warnings are not shown");
    fprintf(stderr, "Warning: %s\n", buf_text(&text));
}

void warnings_printf(struct warnings *warnings, const char *format, ...)
{
    CLEANUP_FREE char *message = FORMAT_ARGUMENTS(format);
    warnings_print(warnings, message);
}

void warnings_done(struct warnings *warnings)
{
    json_delete(STEAL(warnings->shown));
}
