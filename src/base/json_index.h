/* SPDX-License-Identifier: Apache-2.0
 *
 * A hash table from text keys to JSON nodes, for loops in which json_get() or a search of an array would take
 * quadratic time. It never owns a node. A zeroed struct is empty. */
#pragma once

#include "base/json.h"

struct json_index {
    struct json_index_entry *entries;
};

struct json_nodes {
    cJSON **items;
    size_t count;
};

/* The format gives the key, which may have several nodes. */
void json_index_add(struct json_index *index, const cJSON *node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The nodes of a key, in the order in which they were added. Valid until that key gets another. */
struct json_nodes json_index_find(const struct json_index *index, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void json_index_done(struct json_index *index);
#define CLEANUP_JSON_INDEX __attribute__((cleanup(json_index_done)))
