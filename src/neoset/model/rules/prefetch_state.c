/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/prefetch_state.h"

/* The kubelet reports these reasons only after it has pulled the image. */
static bool is_after_pull(const char *reason)
{
    return IS_ONE_OF(reason, "CreateContainerConfigError", "CreateContainerError", "RunContainerError",
                     "PreCreateHookError", "PreStartHookError", "PostStartHookError", "CrashLoopBackOff");
}

/* Whether the container's image is on the node. The kubelet also reports a container that it cannot find as
 * terminated, with ContainerStatusUnknown, which says nothing about the pull. */
static bool has_image(const struct cached_container *container)
{
    switch ((enum container_state)container->state) {
    case CONTAINER_RUNNING: /* the image happens to contain the dummy command */
        return true;
    case CONTAINER_TERMINATED:
        return container->image_id && !str_equal(container->reason, "ContainerStatusUnknown");
    case CONTAINER_WAITING:
        return is_after_pull(container->reason);
    case CONTAINER_UNKNOWN:
        return false;
    }
    UNREACHABLE();
}

enum prefetch_state prefetch_state_of(const struct cached_pod *pod)
{
    bool found = pod->container_count > 0, seen = false, awaits_init = false, is_creating = true;
    EACH (container, pod->containers, pod->container_count) {
        found = found && has_image(container);
        seen = seen || container->state != CONTAINER_UNKNOWN;
        awaits_init |= str_equal(container->reason, "PodInitializing");
        is_creating &= str_equal(container->reason, "ContainerCreating");
    }
    if (found)
        return PREFETCH_FOUND;
    if (pod->phase == POD_FAILED || pod->phase == POD_SUCCEEDED)
        return PREFETCH_ENDED;
    if (awaits_init && !pod->initialized)
        return PREFETCH_INITIALIZING;
    if (seen && is_creating && pod->lacks_sandbox)
        return PREFETCH_NO_SANDBOX;
    return seen ? PREFETCH_UNDER_WAY : PREFETCH_UNSEEN;
}
