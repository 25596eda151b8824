/* SPDX-License-Identifier: Apache-2.0
 *
 * On kubelets 1.35 to 1.37, a container that restarts in its pod inherits `started` from the old one
 * (kubernetes#141155). Until its startup probe next runs, it can be called Ready, and its liveness probe can
 * kill it. A new pod has no such gap. No I/O.
 *
 * server_minor is 37 for Kubernetes 1.37. If it is 0, the version is unknown, and the fault is assumed. */
#pragma once

#include "base/json.h"

/* The kubelets of this version have the fault. */
bool startup_is_inherited(int server_minor);
/* A kubelet of this cluster may have it, because a kubelet can be older than its API server. */
bool startup_may_be_inherited(int server_minor);
/* The container's liveness probe can reach its threshold within one period of its startup probe. */
bool startup_is_outrun_by_liveness(const cJSON *container);
