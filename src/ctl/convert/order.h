/* SPDX-License-Identifier: Apache-2.0
 *
 * updateStrategy.order in the manifests that `convert` outputs. is_changed has an entry for each manifest,
 * and is true for the sets that are being converted. */
#pragma once

#include "ctl/shared/manifest.h"

/* Returns -ERROR_INVALID for an order under which the controller could never start a rollout. */
int convert_check_orders(const struct manifests *manifests, const bool *is_changed, struct error **err);
/* Gives the NeoSets of each complete group one NEOSET_RELEASE_ANNOTATION, and marks them as changed. */
void convert_name_releases(struct manifests *manifests, bool *is_changed);
