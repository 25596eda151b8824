/* SPDX-License-Identifier: Apache-2.0
 *
 * Matches and prints a metav1.LabelSelector. An invalid selector matches nothing. */
#pragma once

#include "base/json.h"

/* labels may be NULL. Unlike in Kubernetes, an empty selector matches nothing, so that a NeoSet cannot adopt
 * every pod. */
bool selector_matches(const cJSON *selector, const cJSON *labels);
/* One "key=value" line for each label. Omits the revision, index and pod name labels, so that the pods of a
 * NeoSet share one string. The caller frees it. */
char *labels_print(const cJSON *labels);
/* selector_matches() for a selector as JSON text and labels from labels_print(). labels may be NULL. */
bool selector_matches_text(const char *selector, const char *labels);
/* "app=mysql,tier in (a,b),!old", as in status.labelSelector. NULL if the selector is invalid. The caller
 * frees it. */
char *selector_print(const cJSON *selector);
