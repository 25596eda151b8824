/* SPDX-License-Identifier: Apache-2.0
 *
 * The strict reading of JSON text into a cJSON tree, in one pass: grammar, UTF-8, depth, keys that are there
 * twice, numbers. Only src/base includes this. */
#pragma once

#include "base/json.h"

/* See json_parse_without(); omission may be NULL. */
int json_read(const char *text, size_t length, const struct json_omission *omission, cJSON **ret_tree,
              struct error **err);
struct json_prefix {
    cJSON *tree;
    size_t length;       /* bytes read, also on failure */
    char *duplicate_key; /* the first one, or NULL; the caller's, also on failure */
};
/* Reads one value and stops. */
int json_read_prefix(const char *text, size_t length, struct json_prefix *ret, struct error **err);
/* See json_parse_part(); omission may be NULL. */
int json_read_part(const char *text, size_t length, const char *const *path,
                   const struct json_omission *omission, cJSON **ret_tree, struct error **err);
