/* SPDX-License-Identifier: Apache-2.0
 *
 * The lists inside a pod, a pod template or a set. Each argument may be NULL. */
#pragma once

#include "base/json.h"

/* One loop over the init containers of a pod's spec, and then its containers. */
#define EACH_CONTAINER(container, spec)                                                                      \
    JSON_EACH_OF_TWO (container, json_get(spec, "initContainers"), json_get(spec, "containers"))
/* The same over their statuses in a pod. */
#define EACH_CONTAINER_STATUS(status, pod)                                                                   \
    JSON_EACH_OF_TWO (status, json_get(pod, "status", "initContainerStatuses"),                              \
                      json_get(pod, "status", "containerStatuses"))
#define JSON_EACH_OF_TWO(item, first, second)                                                                \
    for (const cJSON *item##_rest_ = json_first(second), *item = json_first(first) ?: STEAL(item##_rest_);   \
         item; item = item->next ?: STEAL(item##_rest_))

/* Of a StatefulSet or a NeoSet. */
static inline cJSON *kube_claim_templates(const cJSON *set)
{
    return json_get(set, "spec", "volumeClaimTemplates");
}
