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
    enum helper_form form;
};

/* "<set>-hook-<hash>". The hash covers the NeoSet's resourceVersion, which guards the write that stores the
 * name, so no two attempts share one. The caller frees it. */
char *hook_pod_name(const struct cached_set *set, const struct hook_run *run);
/* The caller frees it. */
cJSON *hook_pod(const struct cached_set *set, const struct hook_run *run, const struct hook_target *target);
/* A hook with resources of its own, or with a template, keeps its size. */
static inline enum helper_form hook_last_form(const struct cached_set *set, enum hook_kind kind)
{
    return set->hooks[kind].needs_size ? HELPER_FULL : HELPER_PROBES;
}
/* An array of the pod in each of its forms, in the order to try them. The caller frees it. */
cJSON *hook_pod_forms(const struct cached_set *set, const struct hook_run *run, struct hook_target target);
/* The container whose exit code is the result. Admission may add others in front of it. NULL if it is gone.
 */
const struct cached_container *hook_pod_container(const struct cached_pod *pod);
/* That container does not run, and never will. */
bool hook_pod_has_stopped(const struct cached_pod *pod);
