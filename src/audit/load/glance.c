/* SPDX-License-Identifier: Apache-2.0
 *
 * Walks a JSON text, and skips its strings and its nested values. So only a member of the outer object
 * matches.
 *
 * Example: in {"exit":{"ready":true},"owner":"NeoSet/db"}, `ready` is absent, and `owner` is NeoSet/db. */
#include "audit/load/glance.h"

#include "base/buf.h"

/* The text follows an opening quote. Returns its length up to the closing one, or to the end of the detail.
 */
static size_t string_length(const char *text)
{
    size_t length = 0;
    while (text[length] && text[length] != '"') {
        bool is_escape = text[length] == '\\' && text[length + 1];
        length += is_escape ? 2 : 1;
    }
    return length;
}

/* The start of the member's value, or NULL. */
static const char *find_value(const char *detail, const char *key)
{
    size_t key_length = strlen(key);
    int depth = 0;
    for (const char *at = detail; at && *at; at++) {
        if (*at == '{' || *at == '[') {
            depth++;
        } else if (*at == '}' || *at == ']') {
            depth--;
        } else if (*at == '"') {
            const char *text = at + 1;
            size_t length = string_length(text);
            at = text + length;
            if (!*at) /* the detail is cut off */
                return NULL;
            bool is_outer_key = depth == 1 && at[1] == ':';
            if (is_outer_key && length == key_length && memcmp(text, key, length) == 0)
                return at + strlen("\":");
        }
    }
    return NULL;
}

bool glance_has(const char *detail, const char *key)
{
    return find_value(detail, key) != NULL;
}

bool glance_is_true(const char *detail, const char *key)
{
    const char *value = find_value(detail, key);
    return value && str_starts_with(value, "true");
}

const char *glance_string(const char *detail, const char *key, size_t *ret_length)
{
    const char *value = find_value(detail, key);
    if (!value || *value != '"')
        return NULL;
    *ret_length = string_length(value + 1);
    return value + 1;
}
