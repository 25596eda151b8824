/* SPDX-License-Identifier: Apache-2.0
 *
 * The patches of `convert`: JSON merge patches (RFC 7386) that cannot replace a list. A replaced list of
 * containers would lose their volume mounts. Their types are checked against the CRD. */
#pragma once

#include "base/json.h"
#include "cli/option.h"

/* Appends those of --preset, --patch-file and --patch, in that order, to the array `patches`. */
int convert_patches_read(const struct options *options, cJSON *patches, struct error **err);
/* After an error, object may be partly patched. */
int convert_patches_apply(cJSON *object, const cJSON *patches, struct error **err);
/* The same for a copy that is never deployed: lists are replaced. */
int convert_patches_try(cJSON *object, const cJSON *patches, struct error **err);
