/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a GitOps tool deploys an object, judging by its field managers, labels and annotations. */
#pragma once

#include "base/json.h"

bool gitops_is_argo_cd(const cJSON *object);
bool gitops_is_flux(const cJSON *object);
/* Where the object's own manifest is kept, as in "the values of Helm release db". NULL if no tool is known to
 * deploy it. The caller frees the text. */
char *gitops_source(const cJSON *object);
