/* SPDX-License-Identifier: Apache-2.0
 *
 * Which PVCs are a StatefulSet's, or a NeoSet's. A matching name is no proof: another workload of the same
 * name has the same PVC names, and an expansion cannot be undone. */
#pragma once

#include "volume/decide/decide.h"

/* Of the PVCs named after the set's templates, those that its own pod mounts, and those that have its
 * selector's matchLabels and no other user. Adds the others to `skipped`, which may be NULL. The caller frees
 * the array; its items are references into `claims`. Of volume_named_claims(), every PVC counts. */
cJSON *volume_own_claims(const cJSON *set, const cJSON *claims, const cJSON *pods,
                         struct volume_items *skipped);
/* A pod that mounts the PVC and has not ended, or NULL. */
const cJSON *volume_find_user(const cJSON *claim, const cJSON *pods);
/* Whether the PVCs named after the set's templates are exactly those that its own pods mount. No other pod
 * then changes the result of volume_own_claims(). */
bool volume_mounts_its_claims(const cJSON *set, const cJSON *claims, const cJSON *pods);

/* Adds the PVCs that need the annotations of volume/claim_protection.h before the set is deleted. That
 * includes a PVC with the set's labels that another pod uses: Argo CD spares it only while the set exists. */
void volume_find_unprotected(const cJSON *set, const cJSON *claims, const cJSON *own_claims,
                             struct volume_items *unprotected);
