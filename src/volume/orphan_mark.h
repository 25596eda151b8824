/* SPDX-License-Identifier: Apache-2.0
 *
 * The mark on the pods that a resize or `adopt --undo` orphans: an annotation and a label. While such a pod
 * has no owner, the admission policy neoset-keep-pods in deploy/admission-policy.yaml refuses a StatefulSet
 * or NeoSet that would delete it. No I/O. The caller frees the results. */
#pragma once

#include "base/json.h"

/* Its value is the name of the pod's workload. */
#define ORPHAN_MARK_ANNOTATION "apps.neo.io/orphaned-for-resize"
/* The policy selects its pods by this label, because it runs once for each of them. Its value is the purpose,
 * by which the refusal names the command to resume. */
#define ORPHAN_MARK_LABEL "apps.neo.io/orphaned-for"
#define ORPHAN_MARK_RESIZE "resize"
#define ORPHAN_MARK_UNDO "undo"

#define ORPHAN_MARK_POLICY "neoset-keep-pods"
/* The policy that answers orphan_mark_add_policy_check(). */
#define ORPHAN_MARK_CHECK_POLICY "neoset-keep-pods-check"

/* The merge patch for a pod that a delete of `set` would orphan: the mark, and the annotations of
 * claim_protection.h. NULL if it needs none. purpose is ORPHAN_MARK_RESIZE or ORPHAN_MARK_UNDO. */
cJSON *orphan_mark_begin_patch(const cJSON *pod, const cJSON *set, const char *purpose);
/* Whether `set` owns the pod, and that still has the mark or a part of it. A mark that stayed would also bind
 * a user who orphans the pod on purpose. */
bool orphan_mark_remains(const cJSON *pod, const cJSON *set);
/* The merge patch that removes such a mark, or NULL. */
cJSON *orphan_mark_end_patch(const cJSON *pod, const cJSON *set);
/* Makes this new StatefulSet one whose dry run ORPHAN_MARK_CHECK_POLICY always denies. That shows the
 * policies to a user who may not read them. */
void orphan_mark_add_policy_check(cJSON *set);
