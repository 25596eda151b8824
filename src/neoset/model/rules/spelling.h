/* SPDX-License-Identifier: Apache-2.0
 *
 * The API server reads several spellings of a pod field as one value. It does not do so inside a custom
 * resource, so templates are brought to one spelling before they are compared. */
#pragma once

#include "base/json.h"

/* Rewrites zero values, quantities, aliases and pull policies. The template must hold no null members.
 * Unknown fields and values of the wrong type stay: a rejected template must differ from its correction. */
void spelling_unify(cJSON *template);
/* The imagePullPolicy that the API server gives a container with this image. NULL without an image. */
const char *spelling_default_pull_policy(const char *image);
/* The container's imagePullPolicy, or the default for its image. NULL if it has neither. */
const char *spelling_pull_policy(const cJSON *container);
