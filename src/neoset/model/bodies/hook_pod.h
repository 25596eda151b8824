/* SPDX-License-Identifier: Apache-2.0
 *
 * The pod that runs one attempt of a hook. No I/O. */
#pragma once

#include "neoset/model/bodies/helper_pod.h"
#include "neoset/model/cache/object.h"

/* The pod that a hook is for. */
struct hook_target {
    const struct cached_pod *pod;           /* NULL if it is missing */
    const struct cached_revision *revision; /* that fromContainer inherits from; NULL: spec.template */
    enum helper_size size;                  /* of the hook's container, if hook_spec.needs_size */
};

/* "<set>-hook-<hash>". The hash covers the NeoSet's resourceVersion, which guards the write that stores the
 * name, so no two attempts share one. The caller frees it. */
char *hook_pod_name(const struct cached_set *set, const struct hook_run *run);
/* The caller frees it. */
cJSON *hook_pod(const struct cached_set *set, const struct hook_run *run, const struct hook_target *target);
/* The container whose exit code is the result. Admission may add others in front of it. NULL if it is gone.
 */
const struct cached_container *hook_pod_container(const struct cached_pod *pod);
/* That container does not run, and never will. */
bool hook_pod_has_stopped(const struct cached_pod *pod);
