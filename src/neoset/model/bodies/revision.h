/* SPDX-License-Identifier: Apache-2.0
 *
 * A NeoSet's pod templates, stored as ControllerRevisions whose data holds only the template. Semantically
 * equal templates share a revision. A rollback gives the old revision a higher number. No I/O. */
#pragma once

#include "neoset/model/cache/object.h"

/* A revision's name must fit in a label value. */
enum { REVISION_NAME_MAX = 63, REVISION_HASH_LENGTH = 10 };

/* "<set>-<hash>", with the NeoSet's name truncated to fit. The hash covers the template's digest and the
 * collision count. The caller frees the name. */
char *revision_name(const char *set_name, const char *template_digest, int collision_count);
/* The ControllerRevision for the NeoSet's template. The caller frees it. */
cJSON *revision_object(const struct cached_set *set, const char *name, int64_t number);
/* Gives that object the NeoSet's release name, unless a revision has it: an edit by hand is no part of the
 * last deployment. */
void revision_name_release(cJSON *object, const struct cached_set *set,
                           const struct cached_revision *const *revisions, size_t count);
/* The same for another template, given as compact JSON. */
cJSON *revision_object_of(const struct cached_set *set, const char *template_text, const char *name,
                          int64_t number);

const struct cached_revision *revision_find(const struct cached_revision *const *revisions, size_t count,
                                            const char *name);
/* Whether the revision (which may be NULL) holds the set's template. A revision of the first release also
 * matches by that release's rules, so that upgrading the controller starts no rollout. */
bool revision_matches(const struct cached_revision *revision, const struct cached_set *set);
/* The newest revision with this digest that is not terminating, or NULL. */
const struct cached_revision *revision_find_equal(const struct cached_revision *const *revisions,
                                                  size_t count, const char *template_digest);
int64_t revision_highest(const struct cached_revision *const *revisions, size_t count);
/* The oldest unused revision if more than `limit` are unused, else NULL. */
const struct cached_revision *revision_to_cut(const struct cached_revision *const *revisions, size_t count,
                                              int limit, bool (*is_used)(void *context, const char *name),
                                              void *context);
