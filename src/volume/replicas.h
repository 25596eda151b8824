/* SPDX-License-Identifier: Apache-2.0
 *
 * While a resize has deleted a StatefulSet, a tool such as Argo CD may create it from its manifest. If that
 * has fewer replicas, Kubernetes deletes the other pods, and with whenScaled: Delete their PVCs. No I/O. The
 * caller frees the results. */
#pragma once

#include "base/json.h"

int64_t replicas_of(const cJSON *set);
/* spec.ordinals.start */
int64_t replicas_first_ordinal(const cJSON *set);
bool replicas_include(const cJSON *set, int64_t ordinal);

/* Describes that risk. NULL if the manifest provably has the live replicas. `set` needs its managedFields.
 * manifest may be NULL. */
char *replicas_risk(const cJSON *set, const cJSON *manifest);
/* Whether Argo CD, Flux or an autoscaler manages the StatefulSet. */
bool replicas_are_automated(const cJSON *set);
