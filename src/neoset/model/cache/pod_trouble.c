/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds why a pod is not Ready. Starting, terminating and stopping for an update are not trouble. */
#include "neoset/model/cache/object_read.h"

#include "base/time_text.h"
#include "kube/container_status.h"
#include "kube/kubelet_reason.h"
#include "kube/pod.h"
#include "kube/spec_lists.h"
#include "neoset/model/rules/completion.h"

/* The kubelet turns Ready False at most this long after a container has exited. */
#define EXIT_TO_NOT_READY_US (5 * US_PER_S)

static void set_trouble(struct cached_pod *pod, const char *reason, const cJSON *status, const cJSON *ended)
{
    pod->trouble = xcalloc(1, sizeof(*pod->trouble));
    const char *exit_reason = kubelet_reason_known(json_str(ended, "reason"));
    reason = kubelet_reason_known(reason && *reason ? reason : "Error");
    *pod->trouble = (struct pod_trouble){.reason = reason,
                                         .cause = exit_reason ?: reason,
                                         .container = intern_get(pod->pool, json_str(status, "name")),
                                         .has_exit_code = ended != NULL,
                                         .exit_code = object_read_int(ended, "exitCode", INT32_MIN, 0)};
}

/* Whether the container's last exit is what made the pod not Ready. The kubelet may restart a container
 * without ever reporting it as terminated, so only the time of that exit shows the link. */
static bool has_just_exited(const struct cached_pod *pod, const cJSON *last)
{
    /* An in-place update accounts for one restart of each changed container. */
    if (pod->state && cached_pod_restarts(pod) - pod->state->restarts <= pod->state->container_count)
        return false;
    return object_read_time(json_str(last, "finishedAt")) >= pod->ready_changed_us - EXIT_TO_NOT_READY_US;
}

/* After a second patch, the kubelet repeats the pull error of the first until it has tried the new image. */
static bool is_old_pull_error(const struct cached_pod *pod, const struct cached_container *container,
                              const char *message)
{
    const struct container_baseline *baseline = in_place_state_container(pod->state, container->name);
    if (!baseline || !kubelet_reason_is_pull(container->reason) || !container->spec_image)
        return false;
    bool had_failed = baseline->attempt_count > 0 || !baseline->settled;
    CLEANUP_FREE char *quoted = xasprintf("%s\"", container->spec_image);
    return had_failed && !(message && strstr(message, quoted));
}

static void read_container(struct cached_pod *pod, const cJSON *status)
{
    const char *name = json_str(status, "name");
    if (pod->trouble || !name || json_bool_or(status, "ready", false))
        return;
    const char *waiting = kube_container_waiting_reason(status);
    const cJSON *ended = kube_container_terminated(status);
    const cJSON *last = kube_container_previous_exit(status);
    const struct cached_container *container = cached_pod_container(pod, name); /* NULL: an init container */
    if (container && is_old_pull_error(pod, container, json_str(kube_container_waiting(status), "message")))
        return;
    bool is_looping = str_equal(waiting, "CrashLoopBackOff");
    if (!is_looping && kubelet_reason_is_error(waiting)) {
        set_trouble(pod, waiting, status, NULL);
        return;
    }
    /* The container from before an in-place update is meant to exit, so its exit is no trouble. */
    if (container && completion_is_previous(pod, container))
        return;
    if (is_looping)
        set_trouble(pod, waiting, status, last);
    else if (ended && (container || json_int64_or(ended, "exitCode", 0) != 0))
        set_trouble(pod, json_str(ended, "reason"), status, ended);
    else if (json_int64_or(last, "exitCode", 0) != 0 && has_just_exited(pod, last))
        set_trouble(pod, json_str(last, "reason"), status, last);
}

static void read_containers(struct cached_pod *pod, const cJSON *object)
{
    /* Until the kubelet has seen a patch, the status describes the previous images. */
    if (pod->deleting || (pod->observed_generation && pod->observed_generation < pod->generation))
        return;
    EACH_CONTAINER_STATUS (status, object)
        read_container(pod, status);
}

void object_read_pod_trouble(struct cached_pod *pod, const cJSON *object)
{
    if (pod->ready == IS_TRUE && !pod->deleting)
        return;
    int64_t started_us = object_read_time(json_str(object, "status", "startTime"));
    /* No field says that a pod was once Ready. But a pod starts with Ready False, so a later transition to
     * False shows that it was True in between. */
    pod->was_ready = pod->ready == IS_TRUE || (started_us && pod->ready_changed_us > started_us + US_PER_S);
    pod->deletion_grace_seconds =
        object_read_int(json_get(object, "metadata"), "deletionGracePeriodSeconds", 0, 0);

    const char *reason = kube_pod_reason(object);
    if (reason)
        set_trouble(pod, reason, NULL, NULL);
    else
        read_containers(pod, object);
}
