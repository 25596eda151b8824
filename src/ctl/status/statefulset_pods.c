/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/status/statefulset_pods.h"

#include "kube/container_status.h"
#include "kube/kubelet_reason.h"
#include "kube/object.h"
#include "kube/pod.h"
#include "kube/spec_lists.h"
#include "kube/status.h"

#define JUST_STARTED_US (120 * US_PER_S)
enum { PODS_NAMED_MAX = 8 };

/* The status of the first container that is down with an error, or NULL. */
static const cJSON *failing_container(const cJSON *pod)
{
    EACH_CONTAINER_STATUS (status, pod)
        if (kubelet_reason_is_error(kube_container_waiting_reason(status)) ||
            kube_container_has_failed(status))
            return status;
    return NULL;
}

static char *describe(const char *name, const cJSON *pod)
{
    if (!pod || kube_object_is_deleting(pod))
        return xasprintf("%s %s", name, pod ? "is terminating" : "does not exist");
    const char *reason = kube_pod_reason(pod);
    const cJSON *status = failing_container(pod);
    if (reason || !status)
        return xasprintf("%s is not Ready%s%s", name, reason ? ": " : "", reason ?: "");
    const cJSON *ended = kube_container_latest_exit(status);
    CLEANUP_FREE char *code = xasprintf(" (last exit code %jd)", json_int64_or(ended, "exitCode", 0));
    reason = kube_container_waiting_reason(status) ?: json_str(ended, "reason");
    return xasprintf("%s is not Ready: %s in container %s%s", name, reason ?: "Error",
                     json_str(status, "name") ?: "", ended ? code : "");
}

/* Whether to advise deleting a pod that is down. That needs a deletion to give it another revision, and its
 * own to look like the cause: it fails, or a rollout to it was given up. A pod of the current revision that
 * is merely not Ready may be recovering its data. */
static bool has_bad_revision(const cJSON *set, const cJSON *pod, int64_t index)
{
    const cJSON *status = json_get(set, "status");
    const cJSON *strategy = json_get(set, "spec", "updateStrategy");
    const cJSON *rolling = json_get(strategy, "rollingUpdate");
    const char *own = kube_object_label(pod, KUBE_REVISION_LABEL);
    if (!own || !kube_object_is_controlled_by(pod, kube_object_uid(set)))
        return false;
    /* Such a pod is down for another reason than its revision. */
    if (kube_object_is_deleting(pod) || kube_pod_node_is_lost(pod))
        return false;
    /* The revisions in the status may be those of an earlier template. */
    if (json_int64_or(status, "observedGeneration", 0) != kube_object_generation(set))
        return false;
    bool would_be_updated = index >= json_int64_or(rolling, "partition", 0) &&
                            !str_equal(own, json_str(status, "updateRevision"));
    if (!would_be_updated)
        return false;
    /* Under OnDelete, currentRevision can be older than every pod, so it proves nothing. */
    if (str_equal(json_str(strategy, "type"), "OnDelete"))
        return failing_container(pod) != NULL;
    if (!str_equal(own, json_str(status, "currentRevision")))
        return true;
    /* If the strategy has no rollingUpdate field, Kubernetes recreates a pod below status.currentReplicas
     * with the current revision, so deleting it would change nothing. That count drops by one when the pod is
     * deleted. */
    return failing_container(pod) && (rolling || index >= json_int64_or(status, "currentReplicas", 0) - 1);
}

/* The status of a container or sidecar that has just restarted, or NULL. */
static const cJSON *restarted_container(const cJSON *pod, int64_t now_us)
{
    EACH_CONTAINER_STATUS (status, pod) {
        int64_t started_us = 0;
        if (json_int64_or(status, "restartCount", 0) > 0 &&
            kube_read_time(kube_container_running(status), "startedAt", &started_us) &&
            now_us - started_us <= JUST_STARTED_US)
            return status;
    }
    return NULL;
}

/* A pod can be Ready between two crashes, above all without a readiness probe. */
static char *find_crash_loop(const cJSON *set, const cJSON *pods, int64_t now_us, char **ret_next)
{
    JSON_EACH (pod, pods) {
        const cJSON *status = restarted_container(pod, now_us);
        if (!status || !kube_object_is_controlled_by(pod, kube_object_uid(set)) ||
            !kube_object_condition_is_true(pod, "Ready"))
            continue;
        int64_t restarts = json_int64_or(status, "restartCount", 0);
        *ret_next =
            xasprintf("kubectl describe pod/%s -n %s", kube_object_name(pod), kube_object_namespace(set));
        return xasprintf("%s is Ready, but its container %s has just restarted (%jd restart%s so far)",
                         kube_object_name(pod), json_str(status, "name") ?: "", restarts,
                         restarts == 1 ? "" : "s");
    }
    return NULL;
}

char *ctl_find_down_pods(const cJSON *set, const cJSON *pods, int64_t now_us, struct findings *findings,
                         char **ret_next)
{
    const cJSON *spec = json_get(set, "spec"), *first = NULL;
    const char *update = json_str(set, "status", "updateRevision");
    int64_t replicas = json_int64_or(spec, "replicas", 1);
    int64_t start = json_int64_or(json_get(spec, "ordinals"), "start", 0);
    /* A mistyped number of replicas can be a billion, so only a bounded number of ordinals is examined, and
     * the rest count as down. */
    int64_t examined = MIN(replicas, cJSON_GetArraySize(pods) + 1000), down = 0;
    CLEANUP_FREE char *first_text = NULL;
    bool must_delete = false;
    for (int64_t i = 0; i < examined; i++) {
        CLEANUP_FREE char *name = xasprintf("%s-%jd", kube_object_name(set), start + i);
        const cJSON *pod = kube_object_find(pods, name);
        if (kube_object_condition_is_true(pod, "Ready") && !kube_object_is_deleting(pod))
            continue;
        CLEANUP_FREE char *text = describe(name, pod);
        if (++down <= PODS_NAMED_MAX)
            findings_add(findings, "pod", "%s", text);
        /* With OrderedReady, only the lowest pod that is down would be recreated. */
        if (down == 1) {
            first = pod;
            first_text = STEAL(text);
            must_delete = has_bad_revision(set, pod, i);
        } else if (str_equal(kube_object_label(pod, KUBE_REVISION_LABEL), update)) {
            must_delete = false; /* the update revision may be no better */
        }
    }
    if (!first_text)
        return find_crash_loop(set, pods, now_us, ret_next);
    down += replicas - examined;
    if (down > PODS_NAMED_MAX)
        findings_add(findings, "pod", "... and %jd more", down - PODS_NAMED_MAX);
    if (must_delete)
        findings_add(findings, "rollout",
                     "%s still has revision %s, and the StatefulSet controller has not replaced it. If it "
                     "cannot become Ready, delete it, so that the rollback or update to %s can go on",
                     kube_object_name(first), kube_object_label(first, KUBE_REVISION_LABEL), update ?: "");
    *ret_next = xasprintf("kubectl %s %s/%s -n %s", must_delete ? "delete" : "describe",
                          first ? "pod" : "sts", kube_object_name(first ?: set), kube_object_namespace(set));
    return xasprintf("%jd of %jd pods down: %s", down, replicas, first_text);
}
