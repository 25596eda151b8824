/* SPDX-License-Identifier: Apache-2.0
 *
 * Under whenScaled: Delete, Kubernetes deletes a PVC by making its pod the owner. The garbage collector
 * spares a PVC with another owner. So the Namespace owns each PVC while a tool could create the StatefulSet
 * with too few replicas. No I/O. The caller frees the merge patches, and sends them with a resourceVersion.
 */
#pragma once

#include "base/json.h"

/* The StatefulSet's name. It tells our owner reference from a user's. */
#define RETENTION_ANNOTATION "apps.neo.io/retained-for-resize"

bool retention_is_needed(const cJSON *set);
/* NULL if the PVC needs no change, or a scale-down has already given it up. declared: the sizes, if the
 * controller resizes for declared ones; else NULL. */
cJSON *retention_begin_patch(const cJSON *claim, const cJSON *set, const char *namespace_uid,
                             const char *declared);
/* Those sizes, from which a new leader knows that the retention is not that of a running command. Or NULL. */
const char *retention_declared_sizes(const cJSON *claim);
bool retention_holds(const cJSON *claim, const char *set_name);
bool retention_holds_any(const cJSON *claims, const char *set_name);
/* NULL while the PVC could be deleted without that owner. set may be NULL. */
cJSON *retention_end_patch(const cJSON *claim, const cJSON *set, const cJSON *pods);
