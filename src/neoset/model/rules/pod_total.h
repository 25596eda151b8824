/* SPDX-License-Identifier: Apache-2.0
 *
 * The CPU and memory of a whole pod, which the kubelet gives to the pod's cgroup. No I/O.
 *
 * A total is the sum over the containers and sidecars, or what an init container needs together with the
 * sidecars before it, whichever is larger. The RuntimeClass's overhead is added. If any container lacks a
 * limit, even an init container that has finished, the pod has none. */
#pragma once

#include "neoset/model/cache/object.h"

#define POD_UNLIMITED INT64_MAX

/* Which values of a struct container_resize count. */
enum resize_stage { STAGE_ORIGINAL, STAGE_FROM, STAGE_TO };

/* The total of the pod's spec, with the values of these resizes. It includes injected containers and the
 * defaults of a LimitRange. If pod is NULL, the template stands in for it. */
struct resources pod_total(const struct cached_pod *pod, const cJSON *template,
                           const struct container_resize *resizes, size_t count, enum resize_stage stage);
/* The limit of the pod's cgroup, from the pod's status. RESOURCE_ABSENT if the kubelet does not report it. */
int64_t pod_reported_limit(const struct cached_pod *pod, enum resource_key key);
