/* SPDX-License-Identifier: Apache-2.0
 *
 * Field readers for the files that build cached objects. */
#pragma once

#include "neoset/model/cache/object.h"

/* Parses an RFC 3339 time. 0 if it is absent or malformed. */
int64_t object_read_time(const char *text);
/* NULL for NULL or invalid JSON. The caller frees it. */
cJSON *object_parse(const char *text);
/* Returns fallback unless the member is an integer from minimum to INT_MAX. */
int object_read_int(const cJSON *object, const char *key, int minimum, int fallback);
/* Whether the member exists and is not null. */
bool object_is_set(const cJSON *object, const char *key);
/* The first item of an array whose member key is value, or NULL. */
const cJSON *object_find_item(const cJSON *array, const char *key, const char *value);
/* Whether an init container is restartable. */
bool object_is_sidecar(const cJSON *init_container);
/* Sets primary, budget and hooks, once the NeoSet's name and spec are read. */
void object_read_database(struct cached_set *cached, const cJSON *spec);
/* Sets trouble, was_ready and deletion_grace_seconds of an otherwise complete pod. */
void object_read_pod_trouble(struct cached_pod *pod, const cJSON *object);
