/* SPDX-License-Identifier: Apache-2.0
 *
 * When a user may run a hook by hand, and the pod that runs it. No I/O. */
#pragma once

#include "neoset/client/view.h"
#include "neoset/model/cache/object.h"

struct manual_hook {
    enum hook_kind kind;
    const char *target; /* the pod that it is for */
    /* Set by manual_hook_build(). */
    cJSON *pods; /* its pod in each size, to be tried in order; the caller frees the array */
    const char *pod_name;
    int64_t timeout_seconds;
    bool needs_after_update;
};

/* Refuses while the controller or another user may run a hook. hook_pods have the NeoSet's hook label. */
int manual_hook_check(const struct set_view *set, const cJSON *hook_pods, struct error **err);
/* object is the NeoSet, with the user's patches. Refuses a hook that the controller would not run. */
int manual_hook_build(struct manual_hook *hook, const cJSON *object, const cJSON *pods, struct error **err);
/* hook_pod_has_stopped() of a pod's JSON. */
bool manual_hook_has_stopped(const cJSON *pod);
