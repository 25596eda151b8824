/* SPDX-License-Identifier: Apache-2.0
 *
 * A snapshot holds the objects that differ on every render, so that every replica applies the same ones:
 * {"origin": chart_render.origin, "objects": {ID: manifest}}. It holds passwords. No I/O. */
#pragma once

#include "gitlab/release/chart/render.h"

/* Takes each object from the first of the earlier snapshots that has it for the same values and archive, or
 * else from the render. Earlier snapshots may be NULL or damaged. The caller frees the result. */
cJSON *unstable_snapshot(const struct chart_render *render, const cJSON *const *earlier, size_t count);
/* The keys of a live Secret that the object's manifest in the snapshot would give newly generated values. The
 * caller frees the array. */
cJSON *unstable_replaced_keys(const struct chart_render *render, const struct chart_object *secret,
                              const cJSON *snapshot, const cJSON *live);
/* A copy of the render with the objects of its unstable_snapshot(), under a new key. */
struct chart_render *unstable_restore(const struct chart_render *render, const cJSON *snapshot,
                                      const char *key);
