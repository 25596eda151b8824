/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/extract.h"

#include "base/buf.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

static const char name_characters[] = "abcdefghijklmnopqrstuvwxyz0123456789-";

static struct extract_range *find_range(struct extract_scope *scope, const char *namespace)
{
    EACH_MUTABLE (range, scope->ranges, scope->count)
        if (str_equal(range->namespace, namespace))
            return range;
    return NULL;
}

void extract_scope_add(struct extract_scope *scope, const char *namespace, int64_t since_us, int64_t until_us)
{
    bool is_name = namespace && strlen(namespace) < EXTRACT_NAMESPACE_SIZE &&
                   namespace[strspn(namespace, name_characters)] == '\0';
    /* A namespace that is no valid name, or for which no range is left, is covered by the range of all
     * namespaces. So the last range is reserved for that one. */
    if (!is_name || (scope->count >= EXTRACT_RANGES_MAX - 1 && !find_range(scope, namespace)))
        namespace = "";
    struct extract_range *range = find_range(scope, namespace);
    if (!range) {
        range = &scope->ranges[scope->count++];
        *range = (struct extract_range){.since_us = INT64_MAX};
        snprintf(range->namespace, sizeof range->namespace, "%s", namespace);
    }
    range->since_us = MIN(range->since_us, since_us);
    range->until_us = MAX(range->until_us, until_us);
}

bool extract_scope_covers(const struct extract_scope *scope, const char *namespace, int64_t since_us,
                          int64_t until_us)
{
    EACH (range, scope->ranges, scope->count)
        if (range->since_us <= since_us && until_us <= range->until_us &&
            (!*range->namespace || str_equal(range->namespace, namespace)))
            return true;
    return false;
}

char *extract_scope_text(const struct extract_scope *scope)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "entry=%" PRId64, scope->entry);
    EACH (range, scope->ranges, scope->count)
        buf_addf(&text, "&range=%s,%" PRId64 ",%" PRId64, range->namespace, range->since_us, range->until_us);
    return buf_take(&text);
}

static bool take_number(const char **text, const char *prefix, int64_t *ret)
{
    if (!str_starts_with(*text, prefix) || !isdigit((unsigned char)(*text)[strlen(prefix)]))
        return false;
    char *end = NULL;
    *ret = strtoll(*text + strlen(prefix), &end, 10);
    *text = end;
    return true;
}

int extract_scope_parse(const char *text, struct extract_scope *ret, struct error **err)
{
    struct extract_scope scope = {0};
    bool is_valid = take_number(&text, "entry=", &scope.entry);
    while (is_valid && str_starts_with(text, "&range=")) {
        text += strlen("&range=");
        CLEANUP_FREE char *namespace = xstrndup(text, strspn(text, name_characters));
        text += strlen(namespace);
        int64_t since_us = 0, until_us = 0;
        is_valid = take_number(&text, ",", &since_us) && take_number(&text, ",", &until_us);
        extract_scope_add(&scope, namespace, since_us, until_us);
    }
    if (!is_valid || *text)
        return error_set(err, ERROR_USAGE,
                         "select an extract with entry=SEQ&range=NAMESPACE,SINCE_US,UNTIL_US");
    *ret = scope;
    return 0;
}
