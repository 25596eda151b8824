/* SPDX-License-Identifier: Apache-2.0
 *
 * The patches of `convert`: JSON merge patches (RFC 7386) that cannot replace a list. A replaced list of
 * containers would lose their volume mounts. Their types are checked against the CRD. */
#pragma once

#include "base/json.h"
#include "cli/option.h"

/* Appends those of --patch-file, then those of --patch, to the array `patches`. */
int convert_patches_read(const struct options *options, cJSON *patches, struct error **err);
/* After an error, object may be partly patched. */
int convert_patch_apply(cJSON *object, const cJSON *patch, struct error **err);
/* The same for a copy that is never deployed: lists are replaced. */
int convert_patch_try(cJSON *object, const cJSON *patch, struct error **err);
