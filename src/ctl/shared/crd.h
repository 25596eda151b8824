/* SPDX-License-Identifier: Apache-2.0
 *
 * What the CRDs in deploy/ say. They are built into neosetctl, so nothing here contacts a cluster. */
#pragma once

#include "base/json.h"

/* Checks the types in a merge patch for a NeoSet; a null passes. Of a pod's spec, the CRD types only a few
 * fields. The error is -ERROR_INVALID, and begins with the field's path. */
int ctl_crd_check_patch(const cJSON *patch, struct error **err);

/* The messages of our validation rules that a Status quotes, each after "; ", or "". The rest of a Status may
 * quote a value of the object. The caller frees the text. */
char *ctl_crd_rule_messages(const cJSON *status);
