/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/pod.h"

#include "kube/kubelet_reason.h"
#include "kube/object.h"

bool kube_split_ordinal(const char *pod_name, size_t *ret_set_length, int *ret_ordinal)
{
    const char *dash = strrchr(pod_name, '-');
    if (!dash || dash == pod_name)
        return false;
    const char *digits = dash + 1;
    size_t count = strlen(digits);
    /* Rejects leading zeros: "mysql-03" is not ordinal 3. */
    if (count == 0 || count > 10 || strspn(digits, "0123456789") != count || (digits[0] == '0' && count > 1))
        return false;
    long long ordinal = strtoll(digits, NULL, 10);
    if (ordinal > INT32_MAX)
        return false;
    *ret_set_length = (size_t)(dash - pod_name);
    *ret_ordinal = (int)ordinal;
    return true;
}

int64_t kube_refine_time(int64_t stamp_us, int64_t now_us)
{
    if (stamp_us <= 0)
        return now_us;
    return now_us - stamp_us < KUBE_TIME_TOLERANCE_US ? MIN(now_us, stamp_us + US_PER_S) : stamp_us;
}

/* When a node stops responding, the node controller sets Ready to False without a reason, and leaves the
 * containers ready. A kubelet always gives a reason with False. */
bool kube_pod_node_is_lost(const cJSON *pod)
{
    const cJSON *ready = kube_object_condition(pod, "Ready");
    const char *reason = json_str(ready, "reason"), *node = json_str(pod, "spec", "nodeName");
    if (!node || !*node || !str_equal(json_str(ready, "status"), "False") || (reason && *reason))
        return false;
    const cJSON *statuses = json_get(pod, "status", "containerStatuses");
    JSON_EACH (status, statuses)
        if (!json_bool_or(status, "ready", false))
            return false;
    return statuses && statuses->child;
}

const char *kube_pod_reason(const cJSON *pod)
{
    const char *reason = kubelet_reason_known(json_str(pod, "status", "reason"));
    if (reason)
        return reason;
    if (kube_object_condition_is_true(pod, "DisruptionTarget"))
        return kubelet_reason_known(json_str(kube_object_condition(pod, "DisruptionTarget"), "reason"))
                   ?: "Error";
    if (kube_pod_node_is_lost(pod))
        return "NodeLost";
    reason = json_str(kube_object_condition(pod, "PodScheduled"), "reason");
    return str_equal(reason, "Unschedulable") ? "Unschedulable" : NULL;
}
