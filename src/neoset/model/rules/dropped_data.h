/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a new pod template would leave a database without its data. A merge patch or a Kustomize overlay
 * replaces whole lists, such as containers, volumes or volumeMounts, and the new pods would be Ready and
 * empty. No I/O. */
#pragma once

#include "neoset/model/cache/object.h"

/* The database is taken to be the first container of `from` that mounts a PVC, that mounts a claim template,
 * or that can write to a PVC. If one of these keeps none of those mounts in `to`, returns a sentence without
 * a full stop that says so, which the caller frees. Otherwise returns NULL. Both templates are the set's, as
 * compact JSON. */
char *dropped_data_describe(const struct cached_set *set, const char *from, const char *to);
