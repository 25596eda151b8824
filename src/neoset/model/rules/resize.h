/* SPDX-License-Identifier: Apache-2.0
 *
 * Verifies from one version of a pod that a change of its CPU or memory is in force. No I/O.
 *
 * A pod can be Ready, report its new limit and still be killed at the old one: up to 1.36 the kubelet raises
 * the pod's own cgroup only while it resizes a running container. tests/unit/neoset/replay/resize-traces has
 * the cases. These four conditions must hold:
 *
 * 1. The kubelet has observed the spec.
 * 2. There is no PodResizePending or PodResizeInProgress condition. Their own observedGeneration lags.
 * 3. Each resized container runs, and its status has the resources of its spec. A new container is ready and
 *    has passed its own startup probe.
 * 4. Each is still the container from before the resize. Otherwise the limits in the pod's status.resources
 *    cover its total (pod_total.h). The requests there can be stale. */
#pragma once

#include "neoset/model/observed/observations.h"

enum resize_state {
    RESIZE_NONE,     /* the pod's update annotation lists no resize */
    RESIZE_UNSENT,   /* the spec has the old values */
    RESIZE_PENDING,  /* the kubelet has yet to apply the new ones */
    RESIZE_VERIFIED, /* they are in force */
    RESIZE_FAILED,   /* waiting will not help */
};

struct resize_progress {
    enum resize_state state;
    const char *why;  /* it is pending or has failed; static */
    bool is_starting; /* a restarted container runs, and is not known to be ready yet */
    bool restarts;    /* a resizePolicy restarts one of the containers */
    /* A kubelet with cpuCFSQuota: false enforces no CPU limit, and goes on reporting the old one. Another
     * kubelet looks the same for a moment. PodResizeInProgress may stay until the next periodic sync. */
    bool lacks_only_cpu_limit;
    int64_t again_boot_us; /* when to check again without a pod change; INT64_MAX: never */
};

/* observation may be NULL. */
struct resize_progress resize_check(const struct cached_pod *pod, const struct pod_observation *observation,
                                    int64_t boot_us);
/* Adds the resizes to an announcement, with the containers that an earlier resize has changed already. */
void resize_announce(struct in_place_state *state, const struct cached_pod *pod,
                     const struct container_resize *resizes, size_t count);
/* The pod's annotation lists all these resizes, for this revision. */
bool resize_is_announced(const struct cached_pod *pod, const char *revision,
                         const struct container_resize *resizes, size_t count);
/* "limits.memory of db 1Gi -> 2Gi and others". The caller frees it. */
char *resize_text(const struct container_resize *resizes, size_t count);
