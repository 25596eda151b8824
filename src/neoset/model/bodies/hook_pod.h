/* SPDX-License-Identifier: Apache-2.0
 *
 * The pod that runs one attempt of a hook. It inherits nothing from the workload's template. No I/O. */
#pragma once

#include "neoset/model/cache/object.h"

/* "<set>-hook-<hash>". The hash covers the NeoSet's resourceVersion, which guards the write that stores the
 * name, so no two attempts share one. The caller frees it. */
char *hook_pod_name(const struct cached_set *set, const struct hook_run *run);
/* target is the pod that the hook is for, or NULL if it is missing. The caller frees the result. */
cJSON *hook_pod(const struct cached_set *set, const struct hook_run *run, const struct cached_pod *target);
/* The container whose exit code is the result. Admission may add others in front of it. NULL if it is gone.
 */
const struct cached_container *hook_pod_container(const struct cached_pod *pod);
/* That container does not run, and never will. */
bool hook_pod_has_stopped(const struct cached_pod *pod);
