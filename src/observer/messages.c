/* SPDX-License-Identifier: Apache-2.0 */
#include "observer/messages.h"

#include "base/lists.h"
#include "kube/kubelet_reason.h"

#define UNTOLERATED "node(s) had untolerated taint"

/* search is strstr or strcasestr. */
static const char *first_in(const char *message, const char *const *known, size_t count,
                            typeof(strstr) *search)
{
    EACH (phrase, known, count)
        if (search(message, *phrase))
            return *phrase;
    return NULL;
}

const char *message_exit_phrase(const char *message)
{
    static const char *const known[] = {
        "no space left on device", "disk quota exceeded", "read-only file system", "input/output error",
        "too many open files",     "exec format error",   "permission denied"};
    return message ? first_in(message, known, ARRAY_SIZE(known), strcasestr) : NULL;
}

const char *message_failed_probe(const char *message)
{
    /* "Liveness probe warning: ..." is about a probe that has succeeded. */
    if (str_starts_with(message + strcspn(message, " "), " probe warning"))
        return NULL;
    if (str_starts_with(message, "Startup probe "))
        return "startup";
    if (str_starts_with(message, "Liveness probe "))
        return "liveness";
    return str_starts_with(message, "Readiness probe ") ? "readiness" : NULL;
}

/* The message has a cause for each node. Most clusters have some tainted nodes, so that comes last. */
static const char *scheduler_phrase(const char *message)
{
    static const char *const known[] = {"Insufficient cpu",
                                        "Insufficient memory",
                                        "Insufficient ephemeral-storage",
                                        "Too many pods",
                                        "unbound immediate PersistentVolumeClaims",
                                        "node(s) were unschedulable",
                                        "pod anti-affinity",
                                        "topology spread constraints",
                                        "node affinity",
                                        "untolerated taint"};
    return first_in(message, known, ARRAY_SIZE(known), strstr);
}

static const char *pull_phrase(const char *message)
{
    return str_starts_with(message, "Failed to pull image ") ? kubelet_reason_pull_phrase(message) : NULL;
}

const char *message_phrase(const char *reason, const char *message)
{
    return str_equal(reason, "FailedScheduling") ? scheduler_phrase(message) : pull_phrase(message);
}

const char *message_killing_probe(const char *message)
{
    if (strstr(message, " failed liveness probe"))
        return "liveness";
    return strstr(message, " failed startup probe") ? "startup" : NULL;
}

const char *message_evictor(const char *reason, const char *message)
{
    static const struct {
        const char *reason, *prefix, *component;
    } known[] = {
        {"Preempted", "Preempted by ", "scheduler"},
        {"TaintManagerEviction", "Marking for deletion ", "taint manager"},
        {"ScaleDown", "deleting pod for node scale down", "cluster-autoscaler"},
        {"Evicted", "Evicted pod", "Karpenter"},
        {"Disrupted", "Deleting the pod to accommodate the terminationTime ", "Karpenter"},
        {"EvictedByVPA", "Pod was evicted by VPA ", "Vertical Pod Autoscaler"},
    };
    EACH (evictor, known, ARRAY_SIZE(known))
        if (str_equal(reason, evictor->reason) && str_starts_with(message, evictor->prefix))
            return evictor->component;
    /* Its reason is the name of a plugin. */
    return str_ends_with(message, " node by sigs.k8s.io/descheduler") ? "descheduler" : NULL;
}

const char *message_driver_socket(const char *message)
{
    const char *dial = strstr(message, "dial unix /");
    if (!dial)
        return NULL;
    /* A driver can quote its own failure to reach another socket, which is not among the kubelet's plugins.
     */
    const char *directory = strstr(dial, "plugins/");
    return directory && directory < dial + strcspn(dial, ":") ? directory + strlen("plugins/") : NULL;
}

/* A driver that has crashed refuses the kubelet. "connection refused" alone reads as the storage server. */
static const char *socket_cause(const char *message)
{
    const char *path = message_driver_socket(message) ?: "";
    const char *error = path + strcspn(path, ":");
    if (str_starts_with(error, ": connect: connection refused"))
        return "CSI driver's socket: connection refused";
    if (str_starts_with(error, ": connect: no such file or directory"))
        return "CSI driver's socket: no such file or directory";
    return NULL;
}

/* A driver's error is wrapped in more general ones, so those come last. */
static const char *volume_cause(const char *message)
{
    static const char *const known[] = {"Multi-Attach error",
                                        "Waiting for detach",
                                        "not found in the list of registered CSI drivers",
                                        "does not contain driver",
                                        "volume attachment is being deleted",
                                        "hostPath type check failed",
                                        "references non-existent config key",
                                        "references non-existent secret key",
                                        "failed to sync configmap cache",
                                        "failed to sync secret cache",
                                        "UNEXPECTED INCONSISTENCY",
                                        "wrong fs type",
                                        "already mounted",
                                        "access denied by server",
                                        "no space left on device",
                                        "read-only file system",
                                        "input/output error",
                                        "permission denied",
                                        "connection refused",
                                        "no such file or directory",
                                        "code = NotFound",
                                        "code = PermissionDenied",
                                        "code = ResourceExhausted",
                                        "code = DeadlineExceeded",
                                        "timed out waiting for external-attacher",
                                        "timed out waiting for the condition",
                                        "context deadline exceeded"};
    return first_in(message, known, ARRAY_SIZE(known), strcasestr);
}

static const char *eviction_cause(const char *message)
{
    static const char *const known[] = {"low on resource: memory",
                                        "low on resource: ephemeral-storage",
                                        "low on resource: inodes",
                                        "low on resource: pids",
                                        "DiskPressure",
                                        "MemoryPressure",
                                        "PIDPressure",
                                        "exceeded its local ephemeral storage limit",
                                        "ephemeral local storage usage exceeds the total limit"};
    if (str_starts_with(message, "Usage of EmptyDir volume "))
        return "emptyDir usage exceeds its limit";
    return first_in(message, known, ARRAY_SIZE(known), strstr);
}

bool message_is_of_volume(const char *reason)
{
    return IS_ONE_OF(reason, "FailedAttachVolume", "FailedMount", "FailedMapVolume");
}

const char *message_cause(const char *reason, const char *message)
{
    if (message_is_of_volume(reason))
        return socket_cause(message) ?: volume_cause(message);
    return str_equal(reason, "Evicted") ? eviction_cause(message) : NULL;
}

/* The last one stands for all others. */
static const char *const scheduler_causes[] = {
    "Insufficient cpu",
    "Insufficient memory",
    "Insufficient ephemeral-storage",
    "Insufficient hugepages",
    "Insufficient nvidia.com/gpu",
    "Too many pods",
    "cannot allocate all claims",
    "no nodes available to schedule pods",
    "pod has unbound immediate PersistentVolumeClaims",
    "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode",
    "node(s) did not have enough free storage",
    "node(s) didn't find available persistent volumes to bind",
    "node(s) didn't have free ports",
    "node(s) didn't match PersistentVolume's node affinity",
    "node(s) didn't match Pod's node affinity/selector",
    "node(s) didn't match Pod's required features",
    "node(s) didn't match pod affinity rules",
    "node(s) didn't match pod anti-affinity rules",
    "node(s) didn't match pod topology spread constraints",
    "node(s) didn't match scheduler-enforced node affinity",
    "node(s) didn't satisfy existing pods anti-affinity rules",
    "node(s) didn't satisfy plugin(s)",
    "node(s) exceed max volume count",
    "node(s) had no available disk",
    "node(s) had no available volume zone",
    (UNTOLERATED " node.kubernetes.io/not-ready"),
    (UNTOLERATED " node.kubernetes.io/unreachable"),
    (UNTOLERATED " node.kubernetes.io/unschedulable"),
    (UNTOLERATED " node.kubernetes.io/disk-pressure"),
    (UNTOLERATED " node.kubernetes.io/memory-pressure"),
    (UNTOLERATED " node.kubernetes.io/pid-pressure"),
    (UNTOLERATED " node.kubernetes.io/network-unavailable"),
    (UNTOLERATED " node.kubernetes.io/out-of-service"),
    (UNTOLERATED " node.cloudprovider.kubernetes.io/uninitialized"),
    (UNTOLERATED " node.cloudprovider.kubernetes.io/shutdown"),
    (UNTOLERATED " node-role.kubernetes.io/control-plane"),
    UNTOLERATED, /* any other key is a user's text, and newer schedulers name none */
    "node(s) had volume node affinity conflict",
    "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode",
    "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)",
    "node(s) were unschedulable",
    "node(s) had another reason",
};

/* The scheduler writes a taint as "{KEY: VALUE}", of which a phrase has only the key. */
static bool starts_with_cause(const char *part, const char *phrase)
{
    if (!str_starts_with(phrase, UNTOLERATED " "))
        return str_starts_with(part, phrase);
    if (!str_starts_with(part, UNTOLERATED " {"))
        return false;
    const char *taint = part + strlen(UNTOLERATED " {"), *key = strrchr(phrase, ' ') + 1;
    return str_starts_with(taint, key) && taint[strlen(key)] == ':';
}

/* These name the PVC in their middle. */
static const char *claim_cause(const char *part)
{
    if (!str_starts_with(part, "persistentvolumeclaim \""))
        return NULL;
    if (strstr(part, "\" is being deleted"))
        return "persistentvolumeclaim is being deleted";
    return strstr(part, "\" bound to non-existent persistentvolume")
               ? "persistentvolumeclaim bound to non-existent persistentvolume"
               : NULL;
}

/* "0/3 nodes are available: 1 Too many pods, 2 Insufficient cpu. preemption: 0/3 nodes are available: ..."
 * Only the first sentence says why the pod does not fit. Older schedulers count each taint separately. */
void message_scheduler_causes(const char *message, message_on_cause *on_cause, void *context)
{
    enum { OTHER = ARRAY_SIZE(scheduler_causes) - 1 };
    int64_t sums[OTHER + 1] = {0};
    bool has_counts = str_starts_with(message, "0/");
    const char *end = strstr(message, ". ") ?: message + strlen(message);
    const char *part = has_counts ? strchr(message, ':') : message;
    for (; part && part < end; part = has_counts ? strchr(part, ',') : NULL) {
        part += strspn(part, ":, ");
        int64_t nodes = has_counts ? strtoll(part, NULL, 10) : 0;
        part += strspn(part, "0123456789 ");
        size_t i = 0;
        while (i < OTHER && !starts_with_cause(part, scheduler_causes[i]))
            i++;
        const char *phrase = i == OTHER ? claim_cause(part) : scheduler_causes[i];
        if (nodes > 0)
            sums[i] += MIN(nodes, INT32_MAX);
        else if (phrase)
            on_cause(context, phrase, 0);
    }
    for (size_t i = 0; i <= OTHER; i++)
        if (sums[i])
            on_cause(context, scheduler_causes[i], sums[i]);
}
