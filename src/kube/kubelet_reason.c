/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/kubelet_reason.h"

#include "base/lists.h"
#include "kube/container_error.h"

enum { NAME_MAX_BYTES = 253 };

static const char *const disruptions[] = {"Evicted",
                                          "EvictionByEvictionAPI",
                                          "PreemptionByScheduler",
                                          "Preempting",
                                          "DeletionByTaintManager",
                                          "DeletionByDeviceTaintManager",
                                          "DeletionByPodGC",
                                          "TerminationByKubelet",
                                          "Terminated",
                                          "NodeShutdown",
                                          "NodeLost",
                                          NULL};

/* The known reasons that are neither disruptions nor in container_error.c. */
static const char *const others[] = {"ContainerCreating",
                                     "PodInitializing",
                                     "Unschedulable",
                                     "Completed",
                                     "Error",
                                     "OOMKilled",
                                     "ContainerStatusUnknown",
                                     "PreCreateHookError",
                                     "DeadlineExceeded",
                                     "NodeAffinity",
                                     "NodeName",
                                     "NodePorts",
                                     "OutOfcpu",
                                     "OutOfmemory",
                                     "OutOfpods",
                                     "OutOfephemeral-storage",
                                     "UnexpectedAdmissionError",
                                     "TopologyAffinityError",
                                     "SMTAlignmentError",
                                     "SysctlForbidden",
                                     "AppArmor",
                                     "PodOSNotSupported",
                                     "InvalidNodeInfo",
                                     "VolumeAttachmentLimitExceeded",
                                     NULL};

bool kubelet_reason_is_pull(const char *reason)
{
    return kube_pull_error(reason) != NULL;
}

bool kubelet_reason_is_error(const char *reason)
{
    return kube_container_error(reason) != NULL;
}

bool kubelet_reason_is_disruption(const char *reason)
{
    return reason && str_is_listed(reason, disruptions);
}

const char *kubelet_reason_known(const char *reason)
{
    if (!reason || !*reason)
        return NULL;
    const char *known = kube_container_error(reason) ?: kube_find_reason(disruptions, reason);
    return known ?: kube_find_reason(others, reason) ?: "Unknown";
}

/* A * in pattern stands for the name of an object or of a key. */
static bool matches(const char *pattern, const char *text)
{
    for (; *pattern; pattern++) {
        size_t length =
            *pattern == '*'
                ? strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-")
                : *pattern == *text;
        if (length == 0 || length > NAME_MAX_BYTES)
            return false;
        text += length;
    }
    return !*text;
}

const char *kubelet_reason_pull_phrase(const char *message)
{
    /* The first match counts, so the general phrases come last. */
    static const char *const known[] = {"connection refused",
                                        "no such host",
                                        "i/o timeout",
                                        "failed to verify certificate",
                                        "pull access denied",
                                        "401 Unauthorized",
                                        "403 Forbidden",
                                        "429 Too Many Requests",
                                        "no match for platform",
                                        "no space left on device",
                                        "manifest unknown",
                                        "not found",
                                        "no basic auth credentials",
                                        "authentication required",
                                        "access to the resource is denied",
                                        "toomanyrequests",
                                        "pull QPS exceeded",
                                        "invalid reference format",
                                        "not present with pull policy of Never",
                                        "server gave HTTP response to HTTPS client",
                                        "certificate signed by unknown authority",
                                        "TLS handshake timeout",
                                        "network is unreachable",
                                        "no route to host",
                                        "connection reset by peer",
                                        "server misbehaving",
                                        "500 Internal Server Error",
                                        "502 Bad Gateway",
                                        "503 Service Unavailable",
                                        "unexpected EOF",
                                        "context deadline exceeded",
                                        "context canceled"};
    for (size_t i = 0; message && i < ARRAY_SIZE(known); i++)
        if (strstr(message, known[i]))
            return known[i];
    return NULL;
}

char *kubelet_reason_kept_message(const char *reason, const char *message)
{
    static const char *const patterns[] = {"secret \"*\" not found", "configmap \"*\" not found",
                                           "couldn't find key * in Secret */*",
                                           "couldn't find key * in ConfigMap */*"};
    static const char *const phrases[] = {"executable file not found",
                                          "no such file or directory",
                                          "permission denied",
                                          "exec format error",
                                          "read-only file system",
                                          "no space left on device",
                                          "container has runAsNonRoot and image will run as root",
                                          "container has runAsNonRoot and image has non-numeric user",
                                          "runAsUser breaks non-root policy",
                                          "no command specified"};
    static const char backoff[] = "back-off ";
    if (!message || !*message)
        return NULL;
    if (kubelet_reason_is_pull(reason))
        return xstrdup_or_null(kubelet_reason_pull_phrase(message));
    if (str_equal(reason, "CrashLoopBackOff") && str_starts_with(message, backoff))
        return xstrndup(message, strlen(backoff) + strspn(message + strlen(backoff), "0123456789ms"));
    if (ANY(pattern, patterns, ARRAY_SIZE(patterns), matches(*pattern, message)))
        return xstrdup(message);
    for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
        if (strstr(message, phrases[i]))
            return xstrdup(phrases[i]);
    return NULL;
}
