/* SPDX-License-Identifier: Apache-2.0
 *
 * The CPU and memory requests and limits of a container, as numbers. No I/O. */
#pragma once

#include "base/json.h"

enum resource_key { REQUESTS_CPU, REQUESTS_MEMORY, LIMITS_CPU, LIMITS_MEMORY, RESOURCE_KEY_COUNT };
enum { RESOURCE_ABSENT = -1, RESOURCE_INVALID = -2 };

struct resources {
    int64_t milli[RESOURCE_KEY_COUNT]; /* thousandths of a CPU or a byte, rounded up as by the API server */
};

const char *resource_side(enum resource_key key); /* "requests" or "limits" */
const char *resource_name(enum resource_key key); /* "cpu" or "memory" */
static inline bool resource_is_memory(enum resource_key key)
{
    return key == REQUESTS_MEMORY || key == LIMITS_MEMORY;
}

/* Reads one quantity. RESOURCE_INVALID also stands for a value that is too large. */
int64_t resource_read(const cJSON *node);
/* The API server's spelling, such as "250m" or "2Gi". The caller frees it. */
char *resource_text(enum resource_key key, int64_t milli);

/* Reads a `resources` field. A missing request equals the limit, as in a pod. */
struct resources resources_read(const cJSON *field);
bool resources_equal(const struct resources *a, const struct resources *b);
/* A `resources` field with the values that differ from `except`, which may be NULL. The caller frees it. */
cJSON *resources_json(const struct resources *values, const struct resources *except);
/* Removes CPU and memory from a container's `resources`, and whatever that leaves empty. */
void resources_remove(cJSON *container);

enum resources_source { RESOURCES_SPEC, RESOURCES_STATUS };
/* A cached pod keeps the resources of all its containers as one text, which equal pods share. The quantities
 * are parsed only for a resize. Appends a line. field may be NULL. */
void resources_list_add(struct buf *list, enum resources_source source, const char *container,
                        const cJSON *field);
/* False, with every value absent, if the list lacks the container. list may be NULL. */
bool resources_list_find(const char *list, enum resources_source source, const char *container,
                         struct resources *ret);
/* The name of the spec's next container or init container, or NULL after the last. *rest starts as the list,
 * and is advanced. The caller frees the name. */
char *resources_list_next_container(const char **rest);
/* The names under which a list has the pod's status.resources and spec.overhead. */
#define RESOURCES_OF_POD "*"
#define RESOURCES_OVERHEAD "+"
