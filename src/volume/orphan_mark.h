/* SPDX-License-Identifier: Apache-2.0
 *
 * The mark on the pods that a resize orphans. While such a pod has no owner, the admission policy in
 * deploy/admission-policy.yaml refuses a StatefulSet that would delete it. No I/O. The caller frees the
 * results. */
#pragma once

#include "base/json.h"

/* On a pod. Its value is the StatefulSet's name. */
#define ORPHAN_MARK_ANNOTATION "apps.neo.io/orphaned-for-resize"
#define ORPHAN_MARK_POLICY "neoset-keep-pods"

/* The merge patch for a pod that a delete of `set` would orphan: the mark, and the annotations of
 * claim_protection.h. NULL if it needs none. */
cJSON *orphan_mark_begin_patch(const cJSON *pod, const cJSON *set);
/* The merge patch that removes the mark once `set` has adopted the pod, or NULL. A mark that stayed would
 * also bind a user who orphans the pod on purpose. */
cJSON *orphan_mark_end_patch(const cJSON *pod, const cJSON *set);
/* Makes this new StatefulSet one whose dry run the policy always denies. That shows the policy to a user who
 * may not read it. */
void orphan_mark_add_policy_check(cJSON *set);
