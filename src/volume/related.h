/* SPDX-License-Identifier: Apache-2.0
 *
 * Which pods and PVCs of a namespace can matter for one workload's volumes, so that a command keeps only
 * those in memory. A label selector cannot choose them: the pod of another workload that mounts one of the
 * PVCs is what stops an expansion or a deletion. The tests go by names alone, and may keep too much. Both are
 * a kube_list_keeps (kube/list.h). */
#pragma once

#include "base/json.h"

/* The pod or PVC has a name that the StatefulSet or NeoSet of this name could have given it, or the pod
 * mounts a PVC with such a name. */
bool volume_is_related_to_set(const cJSON *object, const void *set_name);
/* The PVC, or one that the pod mounts, has one of the names in this text, or differs from it only in its
 * ordinal. */
bool volume_is_related_to_claims(const cJSON *object, const void *names);
