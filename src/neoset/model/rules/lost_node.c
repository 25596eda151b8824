/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/lost_node.h"

#include "base/alloc.h"
#include "base/time_text.h"

/* A working kubelet syncs each pod at least this often. One that ignores a write for longer counts as
 * lost. */
#define SYNC_US (90 * US_PER_S)
/* A working kubelet has killed a deleted pod this long after its grace period. */
#define KILLED_US (60 * US_PER_S)

/* The kubelet has not answered our patch, and still shows the containers as ready. */
static bool ignores_patch(const struct cached_pod *pod)
{
    if (!pod->state || pod->state->is_announcement)
        return false;
    if (pod->observed_generation == 0) /* an old kubelet never answers */
        return false;
    if (pod->observed_generation >= pod->generation)
        return false;
    /* A kubelet that is busy with an earlier patch, as in a slow pull, answers late. */
    EACH (container, pod->state->containers, pod->state->container_count)
        if (!container->settled || container->attempt_count > 0)
            return false;
    return pod->ready != IS_TRUE && cached_pod_probes_ready(pod);
}

/* Whether a patch or a resize may still be in progress. The kubelet posts no status while it stops a
 * container and pulls its image, which can take any time. So its silence is then no sign of a lost node. */
static bool awaits_restart(const struct cached_pod *pod)
{
    if (!pod->state)
        return false;
    EACH (baseline, pod->state->containers, pod->state->container_count) {
        const struct cached_container *container = cached_pod_container(pod, baseline->name);
        if (container && str_equal(container->container_id, baseline->container_id))
            return true;
    }
    return cached_pod_is_resizing(pod);
}

static bool has_stopped(const struct cached_pod *pod)
{
    return !ANY(container, pod->containers, pod->container_count, container->state != CONTAINER_TERMINATED);
}

/* We have set our gate True, and nothing else keeps the pod from being Ready. A working kubelet would say so.
 */
static bool ignores_open_gate(const struct cached_pod *pod)
{
    if (pod->ready != IS_FALSE || pod->kubelet_saw_true)
        return false;
    bool all_gates_are_open = pod->has_gate && pod->gate == IS_TRUE && !pod->foreign_gate_down;
    return all_gates_are_open && cached_pod_probes_ready(pod) && !awaits_restart(pod);
}

/* The node controller marks only pods that were Ready. For the others, the sign is a write that the kubelet
 * does not answer. */
int64_t node_lost_from_us(const struct cached_pod *pod)
{
    if (!pod->node || pod->phase == POD_FAILED || pod->phase == POD_SUCCEEDED)
        return INT64_MAX;
    if (pod->node_lost)
        return 0;
    if (pod->deleting)
        return pod->deletion_us > 0 && !has_stopped(pod) ? pod->deletion_us + KILLED_US : INT64_MAX;
    if (ignores_patch(pod))
        return pod->state->at_us + SYNC_US;
    /* When a probe passes, the kubelet first posts Ready from its cached copy of the gate, however old. So a
     * working kubelet can post Ready False although the gate is open, and the wait starts again from that
     * status. */
    int64_t posted_us = MAX(pod->ready_changed_us, pod->containers_changed_us);
    return ignores_open_gate(pod) ? MAX(pod->gate_changed_us, posted_us) + SYNC_US : INT64_MAX;
}

/* The out-of-service taint releases a pod only once that pod is terminating. A pod that tolerates the taint
 * never gets there by itself, so the user must also delete it. */
char *node_lost_remedy(const struct cached_pod *pod)
{
    CLEANUP_FREE char *node = str_shell_word(pod->node);
    CLEANUP_FREE char *taint = xasprintf("kubectl taint node %s " NEOSET_OUT_OF_SERVICE_TAINT
                                         "=" NEOSET_OUT_OF_SERVICE_VALUE ":NoExecute",
                                         node);
    if (pod->deleting || !pod->tolerates_out_of_service)
        return xasprintf("release its pods and volumes: %s", taint);
    return xasprintf(
        "taint it and delete the pod, which tolerates the taint: %s; kubectl delete pod %s -n %s", taint,
        pod->name, pod->namespace);
}
