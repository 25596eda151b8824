/* SPDX-License-Identifier: Apache-2.0 */
#include "observer/warnings.h"

#include "base/time_text.h"
#include "kube/resource.h"

enum { NAME_BYTES_MAX = 253 };
/* Each new warning is compared with these, and a message can name any number of objects. */
enum { CANDIDATES_MAX = 4 * POD_WARNINGS_MAX };

char *pod_warnings_path(const char *namespace, const char *uid)
{
    char *path = kube_path(KUBE_EVENT, namespace, NULL, NULL);
    CLEANUP_FREE char *selector = xasprintf("involvedObject.uid=%s,type=Warning", uid);
    kube_path_add_query(&path, "fieldSelector", selector);
    return path;
}

/* The name in text, if text begins with prefix, a name and suffix. The caller frees it. */
static char *name_between(const char *text, const char *prefix, const char *suffix)
{
    if (!text || !str_starts_with(text, prefix))
        return NULL;
    const char *name = text + strlen(prefix);
    size_t length = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789.-");
    bool is_name = length > 0 && length <= NAME_BYTES_MAX && str_starts_with(name + length, suffix);
    return is_name ? xstrndup(name, length) : NULL;
}

/* The kubelet's watch cache names the kind in the singular. With another
 * configMapAndSecretChangeDetectionStrategy, the kubelet quotes the API server, which uses the plural.
 * "not registered" and "failed to sync" are about the kubelet's cache, and also appear for an object that
 * exists. */
char *pod_warnings_next_missing(const char **message)
{
    static const struct {
        const char *prefix, *kind;
    } kinds[] = {
        {"configmap \"", "ConfigMap"},
        {"configmaps \"", "ConfigMap"},
        {"secret \"", "Secret"},
        {"secrets \"", "Secret"},
        {"persistentvolumeclaim \"", "PersistentVolumeClaim"},
        {"persistentvolumeclaims \"", "PersistentVolumeClaim"},
        {"serviceaccounts \"", "ServiceAccount"},
    };
    while (*message && **message) {
        const char *text = (*message)++;
        for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
            CLEANUP_FREE char *name = name_between(text, kinds[i].prefix, "\" not found");
            if (name)
                return xasprintf("%s/%s", kinds[i].kind, name);
        }
    }
    return NULL;
}

static const char *known_reason(const char *reason)
{
    static const char *const known[] = {
        "BackOff",
        "DNSConfigForming",
        "ErrImageNeverPull",
        "Evicted",
        "ExceededGracePeriod",
        "Failed",
        "FailedAttachVolume",
        "FailedCreatePodContainer",
        "FailedCreatePodSandBox",
        "FailedKillPod",
        "FailedMapVolume",
        "FailedMount",
        "FailedPostStartHook",
        "FailedPreStopHook",
        "FailedScheduling",
        "FailedSync",
        "FailedToRetrieveImagePullSecret",
        "FileSystemResizeFailed",
        "InspectFailed",
        "MissingClusterDNS",
        "NetworkNotReady",
        "NodeNotReady",
        "Preempting",
        "ProbeWarning",
        "Unhealthy",
    };
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        if (str_equal(reason, known[i]))
            return known[i];
    return "Unknown";
}

static const char *probe_of(const char *message)
{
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
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        if (strstr(message, known[i]))
            return known[i];
    return NULL;
}

static const char *pull_phrase(const char *message)
{
    static const char *const known[] = {"connection refused",    "no such host",
                                        "i/o timeout",           "failed to verify certificate",
                                        "pull access denied",    "401 Unauthorized",
                                        "403 Forbidden",         "429 Too Many Requests",
                                        "no match for platform", "no space left on device",
                                        "manifest unknown",      "not found"};
    for (size_t i = 0; str_starts_with(message, "Failed to pull image ") && i < ARRAY_SIZE(known); i++)
        if (strstr(message, known[i]))
            return known[i];
    return NULL;
}

static int64_t time_or(const cJSON *object, const char *key, int64_t fallback_us)
{
    const char *text = json_str(object, key);
    int64_t at_us = 0;
    return text && time_parse_rfc3339(text, &at_us, NULL) == 0 ? at_us : fallback_us;
}

static int newest_first(const void *a, const void *b)
{
    const struct pod_warning *left = a, *right = b;
    return (left->last_us < right->last_us) - (left->last_us > right->last_us);
}

static void truncate_to(struct pod_warnings *warnings, size_t count)
{
    for (; warnings->count > count; warnings->count--) {
        free(warnings->items[warnings->count - 1].container);
        free(warnings->items[warnings->count - 1].missing);
    }
}

static void keep_newest(struct pod_warnings *warnings)
{
    if (warnings->count > 1)
        qsort(warnings->items, warnings->count, sizeof(*warnings->items), newest_first);
    truncate_to(warnings, POD_WARNINGS_MAX);
}

static void add(struct pod_warnings *warnings, struct pod_warning warning)
{
    for (size_t i = 0; i < warnings->count; i++) {
        struct pod_warning *sum = &warnings->items[i];
        if (!str_equal(sum->reason, warning.reason) || !str_equal(sum->probe, warning.probe) ||
            !str_equal(sum->container, warning.container) || !str_equal(sum->missing, warning.missing))
            continue;
        sum->count += warning.count;
        if (warning.phrase && (!sum->phrase || warning.last_us >= sum->last_us))
            sum->phrase = warning.phrase;
        sum->first_us = MIN(sum->first_us, warning.first_us);
        sum->last_us = MAX(sum->last_us, warning.last_us);
        return;
    }
    if (warnings->count == CANDIDATES_MAX)
        keep_newest(warnings);
    warning.container = xstrdup_or_null(warning.container);
    warning.missing = xstrdup_or_null(warning.missing);
    APPEND(warnings->items, warnings->count, warning);
}

/* The kubelet writes count and two timestamps. The scheduler writes eventTime and a series. */
static void add_event(struct pod_warnings *warnings, const cJSON *event)
{
    const char *message = json_str(event, "message") ?: "";
    const char *field = json_path_str(event, "involvedObject", "fieldPath", NULL);
    const cJSON *series = json_get(event, "series");
    int64_t count = json_int64_or(series ? series : event, "count", 1);
    int64_t first_us = time_or(event, "firstTimestamp", time_or(event, "eventTime", 0));
    CLEANUP_FREE char *container = name_between(field ? strchr(field, '{') : NULL, "{", "}");
    struct pod_warning warning = {
        .reason = known_reason(json_str(event, "reason")),
        .probe = probe_of(message),
        .container = container,
        .count = MAX(1, MIN(count, INT32_MAX)),
        .first_us = first_us,
        .last_us = time_or(series, "lastObservedTime", time_or(event, "lastTimestamp", first_us)),
    };
    warning.first_us = first_us ? first_us : warning.last_us;
    warning.phrase =
        str_equal(warning.reason, "FailedScheduling") ? scheduler_phrase(message) : pull_phrase(message);
    /* Other messages can be a command's output. */
    bool names_objects = str_equal(warning.reason, "FailedMount") || str_equal(warning.reason, "Failed") ||
                         str_equal(warning.reason, "FailedScheduling");
    warning.missing = names_objects ? pod_warnings_next_missing(&message) : NULL;
    if (!warning.missing)
        add(warnings, warning);
    for (; warning.missing; warning.missing = pod_warnings_next_missing(&message)) {
        add(warnings, warning);
        free(warning.missing);
    }
}

void pod_warnings_parse(const cJSON *list, const char *uid, struct pod_warnings *ret)
{
    *ret = (struct pod_warnings){.status = WARNINGS_READ};
    const cJSON *events = json_get(list, "items"), *event = NULL;
    cJSON_ArrayForEach (event, events)
        if (str_equal(json_str(event, "type"), "Warning") &&
            str_equal(json_path_str(event, "involvedObject", "uid", NULL), uid))
            add_event(ret, event);
    keep_newest(ret);
}

void pod_warnings_done(struct pod_warnings *warnings)
{
    truncate_to(warnings, 0);
    free(warnings->items);
    *warnings = (struct pod_warnings){0};
}
