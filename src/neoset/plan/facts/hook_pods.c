/* SPDX-License-Identifier: Apache-2.0
 *
 * Questions about the pods that run hooks. */
#include "neoset/plan/facts/facts.h"

#include "kube/kubelet_reason.h"
#include "neoset/model/bodies/hook_pod.h"

/* As long as Kubernetes keeps the Event that names the pod. */
#define FAILURE_KEPT_US (3600 * US_PER_S)

const struct cached_pod *plan_find_hook_pod(const struct plan *plan, const char *name)
{
    for (size_t i = 0; i < plan->snapshot->hook_pod_count; i++) {
        const struct cached_pod *pod = plan->snapshot->hook_pods[i];
        if (str_equal(pod->name, name) && str_equal(pod->owner_uid, plan->set->uid))
            return pod;
    }
    return NULL;
}

char *hook_pod_obstacle(const struct cached_pod *pod)
{
    if (pod->unschedulable)
        return xasprintf("cannot be scheduled%s%.*s", *pod->unschedulable ? ": " : "",
                         (int)strlen(pod->unschedulable) - str_ends_with(pod->unschedulable, "."),
                         pod->unschedulable);
    const char *reason = pod->trouble ? pod->trouble->reason : NULL;
    if (kubelet_reason_is_pull(reason))
        return xasprintf("cannot pull its image (%s)", reason);
    return kubelet_reason_is_error(reason) ? xasprintf("cannot be started (%s)", reason) : NULL;
}

const struct hook_run *plan_run_of(const struct plan *plan, const struct cached_pod *pod)
{
    return FIND(run, plan->stored.hooks.items, plan->stored.hooks.count,
                str_equal(run->pod, pod->name) || str_equal(run->failed_pod, pod->name));
}

static bool is_running(const struct hook_run *run, const struct cached_pod *pod)
{
    return run && run->state == HOOK_RUNNING && str_equal(run->pod, pod->name);
}

static bool is_failed_eviction_hook(const struct cached_pod *pod)
{
    if (!pod->labels || !strstr(pod->labels, NEOSET_EVICTION_LABEL "=") || !hook_pod_has_stopped(pod))
        return false;
    const struct cached_container *container = hook_pod_container(pod);
    bool has_exited = container && container->state == CONTAINER_TERMINATED;
    return !has_exited || pod->exit_code != 0 || pod->reason;
}

/* The run of an eviction ends with the evicted pod, seconds after the hook has failed. So the pod of the last
 * such failure outlasts its run. */
int64_t plan_failure_kept_until_us(const struct plan *plan, const struct cached_pod *pod)
{
    if (!is_failed_eviction_hook(pod))
        return 0;
    for (size_t i = 0; i < plan->snapshot->hook_pod_count; i++) {
        const struct cached_pod *other = plan->snapshot->hook_pods[i];
        if (other->created_us > pod->created_us && is_failed_eviction_hook(other))
            return 0;
    }
    return pod->created_us + FAILURE_KEPT_US;
}

/* A pod that has stopped stays for its logs until the hook has done its work. */
static bool is_kept(const struct plan *plan, const struct hook_run *run, const struct cached_pod *pod)
{
    if (is_running(run, pod))
        return true;
    if (!run || !hook_pod_has_stopped(pod))
        return false;
    if (!hook_state_is_final(run->state))
        return true;
    /* A hook that has succeeded still fails if the primary's label does not move. */
    const struct slot *slot = plan_find_slot(plan, run->ordinal);
    return run->kind != HOOK_AFTER_UPDATE && !run->is_eviction && slot && plan_must_switch_over(plan, slot);
}

bool plan_hook_pod_is_unwanted(const struct plan *plan, const struct cached_pod *pod)
{
    return (!pod->owner_uid || str_equal(pod->owner_uid, plan->set->uid)) &&
           !is_kept(plan, plan_run_of(plan, pod), pod);
}

const struct cached_pod *plan_stopping_hook_pod(const struct plan *plan)
{
    for (size_t i = 0; i < plan->snapshot->hook_pod_count; i++) {
        const struct cached_pod *pod = plan->snapshot->hook_pods[i];
        if (!hook_pod_has_stopped(pod) && plan_hook_pod_is_unwanted(plan, pod))
            return pod;
    }
    return NULL;
}
