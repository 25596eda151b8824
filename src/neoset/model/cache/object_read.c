/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/object_read.h"

#include "base/time_text.h"

int64_t object_read_time(const char *text)
{
    int64_t at_us = 0;
    if (!text || time_parse_rfc3339(text, &at_us, NULL) < 0)
        return 0;
    return at_us;
}

cJSON *object_parse(const char *text)
{
    cJSON *tree = NULL;
    return text && json_parse(text, strlen(text), &tree, NULL) == 0 ? tree : NULL;
}

int object_read_int(const cJSON *object, const char *key, int minimum, int fallback)
{
    int64_t number = 0;
    if (!json_int64(object, key, &number) || number < minimum || number > INT32_MAX)
        return fallback;
    return (int)number;
}

bool object_is_set(const cJSON *object, const char *key)
{
    const cJSON *node = json_get(object, key);
    return node && !cJSON_IsNull(node);
}

const cJSON *object_find_item(const cJSON *array, const char *key, const char *value)
{
    if (!cJSON_IsArray(array))
        return NULL;
    return JSON_FIND(item, array, str_equal(json_str(item, key), value));
}

uint64_t text_hash64(const char *text)
{
    uint64_t hash = 14695981039346656037U; /* FNV-1a */
    for (const unsigned char *at = (const unsigned char *)text; *at; at++)
        hash = (hash ^ *at) * 1099511628211U;
    return hash ?: 1;
}
