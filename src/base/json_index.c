/* SPDX-License-Identifier: Apache-2.0 */
#include "base/json_index.h"

#include <uthash.h>

struct json_index_entry {
    char *key;
    struct json_nodes nodes;
    UT_hash_handle hh;
};

static struct json_index_entry *find(const struct json_index *index, const char *key)
{
    struct json_index_entry *entry = NULL;
    HASH_FIND_STR(index->entries, key, entry);
    return entry;
}

void json_index_add(struct json_index *index, const cJSON *node, const char *format, ...)
{
    CLEANUP_FREE char *key = FORMAT_ARGUMENTS(format);
    struct json_index_entry *entry = find(index, key);
    if (!entry) {
        entry = xcalloc(1, sizeof *entry);
        entry->key = STEAL(key);
        HASH_ADD_KEYPTR(hh, index->entries, entry->key, strlen(entry->key), entry);
    }
    APPEND(entry->nodes.items, entry->nodes.count, (cJSON *)node);
}

struct json_nodes json_index_find(const struct json_index *index, const char *format, ...)
{
    CLEANUP_FREE char *key = FORMAT_ARGUMENTS(format);
    const struct json_index_entry *entry = find(index, key);
    return entry ? entry->nodes : (struct json_nodes){0};
}

void json_index_done(struct json_index *index)
{
    struct json_index_entry *entry = index->entries;
    HASH_CLEAR(hh, index->entries);
    while (entry) {
        struct json_index_entry *next = entry->hh.next;
        free(entry->key);
        free(entry->nodes.items);
        free(entry);
        entry = next;
    }
}
