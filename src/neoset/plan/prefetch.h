/* SPDX-License-Identifier: Apache-2.0
 *
 * The name of a prefetch pod. act/prefetch.c has the part of the planner that runs these pods. */
#pragma once

#include "neoset/model/bodies/prefetch_pod.h"
#include "neoset/model/rules/prefetch_state.h"

/* "<set>-prefetch-<hash>", from the NeoSet's UID, the node and the images. The caller frees it. */
char *prefetch_name(const struct cached_set *set, const char *node, const struct prefetch_image *images,
                    size_t count);
