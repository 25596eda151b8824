/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks ResourceQuotas against the sum of all expansions (../README.md, Converge 3). Each PVC's dry run can
 * pass although the sum exceeds a quota. No I/O. */
#pragma once

#include "volume/decide/decide.h"

/* Describes each exceeded quota: "ResourceQuota q has N bytes of requests.storage left, but the PVCs need M
 * more". The caller frees the text. NULL if none is exceeded or quotas is NULL. A quota with scopes counts
 * only the PVCs that its VolumeAttributesClass scope selects. */
char *quota_shortage(const cJSON *quotas, const struct volume_items *claims);
