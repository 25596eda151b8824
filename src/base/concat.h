/* SPDX-License-Identifier: Apache-2.0
 *
 * Joins strings, for the keys and paths that are built for each event or request. xasprintf() takes several
 * times the instructions. */
#pragma once

#include "base/alloc.h"

/* A NULL counts as "". The caller frees the result. */
#define CONCAT(...)                                                                                          \
    concat((const char *const[]){__VA_ARGS__}, ARRAY_SIZE(((const char *const[]){__VA_ARGS__})))
char *concat(const char *const *parts, size_t count);
