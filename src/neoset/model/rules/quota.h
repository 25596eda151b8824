/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a pod's replacement fits a ResourceQuota. The numbers come from the API server's rejection of a dry
 * run, so the controller needs no permission to read quotas. */
#pragma once

#include "base/json.h"

#define QUOTA_EXCEEDED "exceeded quota: "

/* What a quota charges for a pod, as "requests.cpu=0.5,limits.memory=1024". NULL if the spec names no
 * resources. The caller frees it. */
char *quota_usage(const cJSON *pod_spec);
/* Whether the pod that got this message fits once a pod with this usage is gone. True if the message (which
 * may be NULL) reports no exceeded quota. */
bool quota_fits_after_delete(const char *message, const char *usage);
