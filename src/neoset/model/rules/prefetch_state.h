/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads from the status of a prefetch pod whether its images are on the node. Pure. */
#pragma once

#include "neoset/model/cache/object.h"

enum prefetch_state {
    PREFETCH_UNSEEN,       /* no kubelet has reported on the pod */
    PREFETCH_INITIALIZING, /* an injected init container or sidecar must start before the pull */
    PREFETCH_NO_SANDBOX,   /* it has no network; but some kubelets also report that during the first pull */
    PREFETCH_UNDER_WAY,
    PREFETCH_FOUND, /* every image is on the node */
    PREFETCH_ENDED, /* the pod ended without a result, such as by eviction */
};
/* As recorded from kubelet 1.36: a container whose image was pulled is terminated with StartError and has an
 * imageID. Otherwise it waits with ErrImagePull or ImagePullBackOff. */
enum prefetch_state prefetch_state_of(const struct cached_pod *pod);
