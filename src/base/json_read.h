/* SPDX-License-Identifier: Apache-2.0
 *
 * The reading of JSON text into a cJSON tree, in one pass: grammar, UTF-8, depth, keys that are there
 * twice, numbers. Only src/base includes this. */
#pragma once

#include "base/json.h"

struct json_prefix {
    cJSON *tree;
    size_t length;       /* bytes read, also on failure */
    char *duplicate_key; /* the first one, or NULL; the caller's, also on failure */
};
/* Reads one value and stops. */
int json_read_prefix(const char *text, size_t length, struct json_prefix *ret, struct error **err);
