/* SPDX-License-Identifier: Apache-2.0
 *
 * The lists of ordinals in a NeoSet's status. No I/O. */
#pragma once

#include "base/json.h"

/* A sorted set of ordinals. */
struct ordinals {
    int *items;
    size_t count;
};
bool ordinals_has(const struct ordinals *list, int ordinal);
void ordinals_add(struct ordinals *list, int ordinal);
void ordinals_remove(struct ordinals *list, int ordinal);
/* How many are at least first and below end. */
size_t ordinals_count(const struct ordinals *list, int first, int end);
void ordinals_copy(struct ordinals *to, const struct ordinals *from);
bool ordinals_equal(const struct ordinals *a, const struct ordinals *b);
void ordinals_read(struct ordinals *list, const cJSON *array);
/* With `among`, only those that it has too. */
void ordinals_write(cJSON *array, const struct ordinals *list, const struct ordinals *among);
void ordinals_done(struct ordinals *list);

/* A revision for each of some ordinals. */
struct own_revisions {
    struct own_revision {
        char *name;
        struct ordinals ordinals; /* may be empty */
    } *items;
    size_t count;
};
/* NULL if the ordinal has none. */
const char *own_revision_of(const struct own_revisions *own, int ordinal);
/* A NULL name removes the ordinal. */
void own_revision_set(struct own_revisions *own, int ordinal, const char *name);
bool own_revisions_name(const struct own_revisions *own, const char *name);
void own_revisions_read(struct own_revisions *own, const cJSON *array);
/* Adds nothing if no ordinal has a revision. */
void own_revisions_write(cJSON *status, const char *key, const struct own_revisions *own);
void own_revisions_copy(struct own_revisions *to, const struct own_revisions *from);
/* Each ordinal of a has the same revision in b. */
bool own_revisions_within(const struct own_revisions *a, const struct own_revisions *b);
void own_revisions_done(struct own_revisions *own);
