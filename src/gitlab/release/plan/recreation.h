/* SPDX-License-Identifier: Apache-2.0
 *
 * The objects that a user must delete before an upgrade, because its chart changes their immutable fields,
 * and the steps for several of them. A list of recreations is a JSON object by the keys of those objects. No
 * I/O. The caller frees the texts. */
#pragma once

#include "gitlab/release/plan/objects.h"

/* fields: those that change. refusal: what to report if this is the chart's only refusal. */
void recreations_add_statefulset(cJSON *recreations, const struct release_object *object, const cJSON *live,
                                 const char *fields, const char *refusal);
void recreations_add(cJSON *recreations, const struct release_object *object, const char *refusal);
/* What the chart changes, and the steps after which the upgrade begins. The list is not empty. */
char *recreations_describe(const cJSON *recreations, const cJSON *core);
/* The same without the steps, because another refusal would still hold the upgrade back after them. */
char *recreations_describe_postponed(const cJSON *recreations);
