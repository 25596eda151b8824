/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses the patches of deploy/presets for a set (deploy/docs/reference/presets.md). */
#pragma once

#include "ctl/shared/other_tools/other_tools.h"

/* Appends the preset's patch to the array `patches`. An unknown name is -ERROR_INVALID. */
int preset_add(cJSON *patches, const char *name, struct error **err);
/* The preset that an annotation of the StatefulSet or of its pod template names, or NULL. */
const char *preset_annotation(const cJSON *set);
/* All patches for one set: the name of its PodDisruptionBudget if it has a preset, the preset that its
 * annotation names, and then `given`, from convert_patches_read(). `flag` is the value of --preset, or NULL.
 * Warns unless `tools` has exactly one such budget. The caller frees the array. */
int preset_patches_for(const cJSON *set, const char *flag, const cJSON *given, struct other_tools *tools,
                       cJSON **ret, struct error **err);
/* What the preset `name` would give the set if no patch followed. Empty for NULL. It prints no warning. The
 * caller frees the array. */
cJSON *preset_patches_alone(const cJSON *set, const char *name, struct other_tools *tools);
