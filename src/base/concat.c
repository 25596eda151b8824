/* SPDX-License-Identifier: Apache-2.0 */
#include "base/concat.h"

char *concat(const char *const *parts, size_t count)
{
    size_t length = 0;
    for (size_t i = 0; i < count; i++)
        length += strlen(parts[i] ?: "");
    char *text = xmalloc(length + 1), *end = text;
    *end = '\0';
    for (size_t i = 0; i < count; i++)
        end = stpcpy(end, parts[i] ?: "");
    return text;
}
