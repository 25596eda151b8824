/* SPDX-License-Identifier: Apache-2.0
 *
 * Carries declared sizes (volume/deploy/sizes.h) from a StatefulSet to its NeoSet, and back. The user's
 * manifest must deploy after each move, so the claim templates keep the sizes that it has. No I/O. */
#pragma once

#include "base/json.h"

/* On a converted manifest whose sizes were raised: those of the StatefulSet's claim templates. */
#define MIGRATION_CONVERTED_SIZES "apps.neo.io/converted-volume-sizes"

/* Raises the claim templates of a live StatefulSet to the declared sizes that came from its manifest's. */
void migration_sizes_take_deployed(cJSON *statefulset);
/* The value of EARLIER_ADOPTED_ANNOTATION, or NULL if there was no resize. The caller frees it. */
char *migration_sizes_adopted(const cJSON *statefulset);
/* Raises the claim templates of a manifest to its declared sizes. Errors: those of sizes_read(). */
int migration_sizes_convert(cJSON *manifest, struct error **err);
/* statefulset has the NeoSet's claim templates, and the annotations that it had before the adoption. */
void migration_sizes_return(const cJSON *neoset, cJSON *statefulset);
