/* SPDX-License-Identifier: Apache-2.0
 *
 * A reference-counted pool of the strings that many pods share, such as images, nodes and revision names. */
#pragma once

#include "base/alloc.h"

struct intern;

struct intern *intern_make(void);
/* Every string must have been released with intern_put(). */
void intern_free(struct intern *pool);
DEFINE_CLEANUP(cleanup_intern, struct intern, intern_free);
#define CLEANUP_INTERN __attribute__((cleanup(cleanup_intern)))
/* Returns the pool's copy and takes a reference; NULL for NULL. Equal strings get equal pointers. */
const char *intern_get(struct intern *pool, const char *text);
/* Releases one reference. Accepts NULL. */
void intern_put(struct intern *pool, const char *text);
size_t intern_count(const struct intern *pool);
