/* SPDX-License-Identifier: Apache-2.0
 *
 * Some platforms write defaults into every StatefulSet and pod, but not into a NeoSet. An adopted NeoSet has
 * them in its template, and the user's manifest does not. Deploying that manifest changes the template, yet a
 * new pod would be the same. These rules find such a difference, so that the pod is kept. No I/O. */
#pragma once

#include "neoset/model/rules/template.h"

/* Whether admission may explain how the specs differ: the new one adds no field, and lacks one. If the old
 * one may be a StatefulSet's, other values are enough, because admission also raises requests. */
bool admitted_may_explain(const struct template_diff *diff, bool may_be_adopted);
/* Gives the pod `before` the metadata and images of `after`, so that only the rest of the specs is compared.
 */
void admitted_level_pod(cJSON *before, const cJSON *after);
/* Whether the admitted pod has every value of the other's spec. Admission may have changed since a live pod
 * was created, so two equal dry runs do not show that the live pod is like them. */
bool admitted_covers(const cJSON *admitted, const cJSON *other);
/* Removes from diff what admission would undo in a new pod. is_same_pod is the result of ADMISSION_SAME_POD.
 * images are those of a new pod by container name, or NULL. */
void admitted_level_diff(struct template_diff *diff, bool is_same_pod, const cJSON *images);
