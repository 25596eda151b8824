/* SPDX-License-Identifier: Apache-2.0
 *
 * Splits an edit of a NeoSet's spec by the kind of operation that each part belongs to. No I/O. */
#pragma once

#include "control/change.h"

/* An annotation on a StatefulSet that `adopt --undo` keeps under OnDelete until its pods have their new
 * label. The value is the UID of the set that it replaces. */
#define MIGRATION_RETURNING "apps.neo.io/returning"

/* The settings and claim template sizes of a spec, in the spec's shape. The caller frees it. */
cJSON *edit_settings(const cJSON *spec);
/* Both are results of edit_settings(). Returns operation details by kind: scale, resize, pause, resume,
 * partition and edit. The caller frees it. */
cJSON *edit_describe_settings(const struct change *change, const cJSON *before, const cJSON *after);
/* A spec with only this template, without the API server's defaults. The caller frees it. */
cJSON *edit_comparable_spec(const cJSON *template);
/* The detail of a rollout from the template `before`, which is NULL if unknown. The caller frees it. */
cJSON *edit_describe_template(const struct change *change, const cJSON *before);
/* Sets "to" to the first changed path, which is all that a list has room for. */
void edit_set_summary(cJSON *detail);
