/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads one entry of a pod's status.containerStatuses or status.initContainerStatuses. The entry may be NULL.
 * Each result is borrowed from it, and is NULL if the container is not in that state. Any client can write a
 * status, so kubelet_reason.h says which reasons and messages may be stored. */
#pragma once

#include "base/json.h"

/* Has `startedAt`. */
static inline const cJSON *kube_container_running(const cJSON *status)
{
    return json_get(status, "state", "running");
}

/* Has `reason` and `message`. */
static inline const cJSON *kube_container_waiting(const cJSON *status)
{
    return json_get(status, "state", "waiting");
}

static inline const char *kube_container_waiting_reason(const cJSON *status)
{
    return json_str(status, "state", "waiting", "reason");
}

/* Has `exitCode`, `reason` and `finishedAt`, like the next two. */
static inline const cJSON *kube_container_terminated(const cJSON *status)
{
    return json_get(status, "state", "terminated");
}

/* How the container's previous run ended. */
static inline const cJSON *kube_container_previous_exit(const cJSON *status)
{
    return json_get(status, "lastState", "terminated");
}

/* How the container last ended. A crashed container shows as terminated only for a moment: once it waits or
 * runs again, the kubelet has moved that exit to lastState. */
static inline const cJSON *kube_container_latest_exit(const cJSON *status)
{
    return kube_container_terminated(status) ?: kube_container_previous_exit(status);
}

/* The container is terminated now, with an exit code other than 0. */
static inline bool kube_container_has_failed(const cJSON *status)
{
    return json_int64_or(kube_container_terminated(status), "exitCode", 0) != 0;
}
