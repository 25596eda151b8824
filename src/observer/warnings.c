/* SPDX-License-Identifier: Apache-2.0 */
#include "observer/warnings.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "journal/members.h"
#include "kube/pod.h"
#include "kube/resource.h"
#include "observer/messages.h"

/* From the tenth Event that differs only in its message on, the sender puts this before the latest one. */
#define COMBINED "(combined from similar events): "

enum { NAME_BYTES_MAX = 253 };
/* Each new warning is compared with these, and a message can name any number of objects. */
enum { CANDIDATES_MAX = 4 * POD_WARNINGS_MAX };

static char *list_path(const char *namespace, const char *uid, const char *filter)
{
    char *path = kube_path(KUBE_EVENT, namespace, NULL, NULL);
    CLEANUP_FREE char *selector = xasprintf("involvedObject.uid=%s%s", uid, filter);
    kube_path_add_query(&path, "fieldSelector", selector);
    return path;
}

char *pod_warnings_path(const char *namespace, const char *uid)
{
    return list_path(namespace, uid, ",type=Warning");
}

char *pod_events_path(const char *namespace, const char *uid)
{
    return list_path(namespace, uid, "");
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
        EACH (row, kinds, ARRAY_SIZE(kinds)) {
            CLEANUP_FREE char *name = name_between(text, row->prefix, "\" not found");
            if (name)
                return xasprintf("%s/%s", row->kind, name);
        }
    }
    return NULL;
}

/* The CSI driver that one of Kubernetes' own errors names, or NULL. The caller frees it. */
static char *find_driver(const char *message)
{
    static const struct {
        const char *prefix, *suffix;
    } patterns[] = {
        {"driver name ", " not found in the list of registered CSI drivers"},
        {" does not contain driver ", ""},
        {"timed out waiting for external-attacher of ", " CSI driver"},
    };
    char *name = name_between(message_driver_socket(message), "", "/");
    EACH (pattern, patterns, ARRAY_SIZE(patterns))
        name = name ?: name_between(strstr(message, pattern->prefix), pattern->prefix, pattern->suffix);
    return name;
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
    const char *const *found = FIND(each, known, ARRAY_SIZE(known), str_equal(reason, *each));
    return found ? *found : "Unknown";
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
    return COMPARE(right->last_us, left->last_us);
}

static void truncate_to(struct pod_warnings *warnings, size_t count)
{
    for (; warnings->count > count; warnings->count--) {
        free(warnings->items[warnings->count - 1].container);
        free(warnings->items[warnings->count - 1].missing);
        free(warnings->items[warnings->count - 1].driver);
    }
}

static void keep_newest(struct pod_warnings *warnings)
{
    SORT(warnings->items, warnings->count, newest_first);
    truncate_to(warnings, POD_WARNINGS_MAX);
}

static void merge_cause(struct pod_warning *warning, struct warning_cause cause)
{
    struct warning_cause *oldest = warning->causes;
    EACH_MUTABLE (sum, warning->causes, warning->cause_count) {
        if (str_equal(sum->phrase, cause.phrase)) {
            sum->nodes = cause.last_us >= sum->last_us ? cause.nodes : sum->nodes;
            sum->first_us = MIN(sum->first_us, cause.first_us);
            sum->last_us = MAX(sum->last_us, cause.last_us);
            return;
        }
        if (sum->last_us < oldest->last_us)
            oldest = sum;
    }
    if (warning->cause_count < WARNING_CAUSES_MAX)
        warning->causes[warning->cause_count++] = cause;
    else if (cause.last_us > oldest->last_us)
        *oldest = cause;
}

static void add_cause(void *context, const char *phrase, int64_t nodes)
{
    struct pod_warning *warning = context;
    if (phrase)
        merge_cause(warning, (struct warning_cause){phrase, nodes, warning->first_us, warning->last_us});
}

static void add(struct pod_warnings *warnings, struct pod_warning warning)
{
    EACH_MUTABLE (sum, warnings->items, warnings->count) {
        if (!str_equal(sum->reason, warning.reason) || !str_equal(sum->probe, warning.probe) ||
            !str_equal(sum->container, warning.container) || !str_equal(sum->missing, warning.missing) ||
            !str_equal(sum->driver, warning.driver) || !str_equal(sum->by, warning.by))
            continue;
        EACH (cause, warning.causes, warning.cause_count)
            merge_cause(sum, *cause);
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
    warning.driver = xstrdup_or_null(warning.driver);
    APPEND(warnings->items, warnings->count, warning);
}

static void add_warning(struct pod_warnings *warnings, struct pod_warning warning, const char *reason,
                        const char *message)
{
    CLEANUP_FREE char *driver = message_is_of_volume(reason) ? find_driver(message) : NULL;
    warning.driver = driver;
    warning.reason = known_reason(reason);
    warning.probe = message_failed_probe(message);
    warning.phrase = message_phrase(reason, message);
    if (str_equal(reason, "FailedScheduling"))
        message_scheduler_causes(message, add_cause, &warning);
    else
        add_cause(&warning, message_cause(reason, message), 0);
    /* Other components use the reason Evicted too. */
    if (str_equal(reason, "Preempting") || (str_equal(reason, "Evicted") && warning.cause_count))
        warning.by = "kubelet";
    /* Other messages can be a command's output. */
    bool names_objects = IS_ONE_OF(warning.reason, "FailedMount", "Failed", "FailedScheduling");
    warning.missing = names_objects ? pod_warnings_next_missing(&message) : NULL;
    if (!warning.missing)
        add(warnings, warning);
    for (; warning.missing; warning.missing = pod_warnings_next_missing(&message)) {
        add(warnings, warning);
        free(warning.missing);
    }
}

/* Most Normal Events say nothing that the pod's state lacks. */
static void add_normal(struct pod_warnings *events, struct pod_warning event, const char *reason,
                       const char *message)
{
    event.probe = str_equal(reason, "Killing") ? message_killing_probe(message) : NULL;
    event.by = message_evictor(reason, message);
    if (event.probe)
        event.reason = "Killing";
    else if (event.by)
        event.reason = str_equal(reason, "Preempted") ? "Preempted" : "Evicted";
    else if (str_equal(reason, "SuccessfulAttachVolume"))
        event.reason = "SuccessfulAttachVolume";
    if (event.reason)
        add(events, event);
}

/* The kubelet writes count and two timestamps. The scheduler writes eventTime and a series. */
struct event_facts event_facts_of(const cJSON *event)
{
    const char *message = json_str(event, "message") ?: "";
    const char *field = json_str(event, "involvedObject", "fieldPath");
    const cJSON *series = json_get(event, "series");
    int64_t count = json_int64_or(series ?: event, "count", 1);
    int64_t first_us = time_or(event, "firstTimestamp", time_or(event, "eventTime", 0));
    int64_t last_us = time_or(series, "lastObservedTime", time_or(event, "lastTimestamp", first_us));
    bool is_combined = str_starts_with(message, COMBINED);
    return (struct event_facts){.container = name_between(field ? strchr(field, '{') : NULL, "{", "}"),
                                .message = message + (is_combined ? strlen(COMBINED) : 0),
                                .is_combined = is_combined,
                                .count = MAX(1, MIN(count, INT32_MAX)),
                                .first_us = first_us ?: last_us,
                                .last_us = last_us};
}

void event_facts_done(struct event_facts *facts)
{
    free(facts->container);
}

/* "delete Pod db-2 in StatefulSet db successful" has no UID, and dates only the first and the last deletion.
 */
bool event_proves_deletion(const cJSON *event, const char *pod, int64_t deleted_us)
{
    CLEANUP_EVENT_FACTS struct event_facts facts = event_facts_of(event);
    CLEANUP_FREE char *mention = xasprintf(" Pod %s in ", pod);
    if (!str_equal(json_str(event, "reason"), "SuccessfulDelete") || !strstr(facts.message, mention))
        return false;
    if (llabs(facts.last_us - deleted_us) <= KUBE_TIME_TOLERANCE_US)
        return true;
    return !facts.is_combined && llabs(facts.first_us - deleted_us) <= KUBE_TIME_TOLERANCE_US;
}

void pod_warnings_add(struct pod_warnings *warnings, const cJSON *event)
{
    CLEANUP_EVENT_FACTS struct event_facts facts = event_facts_of(event);
    struct pod_warning warning = {.container = facts.container,
                                  .count = facts.count,
                                  .first_us = facts.first_us,
                                  .last_us = facts.last_us};
    const char *reason = json_str(event, "reason"), *message = facts.message;
    bool is_warning = str_equal(json_str(event, "type"), "Warning");
    /* Only the last of the combined Events is known to have this message. Others may be of another probe. */
    if (facts.is_combined) {
        warning.count--;
        if (is_warning && warning.count > 0)
            add_warning(warnings, warning, reason, "");
        warning.count = 1;
        warning.first_us = warning.last_us;
    }
    if (is_warning)
        add_warning(warnings, warning, reason, message);
    else
        add_normal(warnings, warning, reason, message);
}

static void parse(const cJSON *list, const char *uid, const char *type, struct pod_warnings *ret)
{
    *ret = (struct pod_warnings){.status = WARNINGS_READ};
    JSON_EACH (event, json_get(list, "items"))
        if (str_equal(json_str(event, "type"), type) &&
            str_equal(json_str(event, "involvedObject", "uid"), uid))
            pod_warnings_add(ret, event);
    keep_newest(ret);
}

void pod_warnings_parse(const cJSON *list, const char *uid, struct pod_warnings *ret)
{
    parse(list, uid, "Warning", ret);
}

static cJSON *describe(const struct pod_warning *warning)
{
    cJSON *item = json_make("{%s: %s, %s: %p, %s: %p, %s: %p, %s: %p, %s: %p}", HISTORY_REASON,
                            warning->reason, HISTORY_CONTAINER, json_optional_str(warning->container),
                            MEMBER_PROBE, json_optional_str(warning->probe), MEMBER_MISSING,
                            json_optional_str(warning->missing), MEMBER_PHRASE,
                            json_optional_str(warning->phrase), MEMBER_BY, json_optional_str(warning->by));
    if (warning->driver)
        json_add_str(item, MEMBER_DRIVER, warning->driver);
    json_add_int64(item, MEMBER_COUNT, warning->count);
    json_add_int64(item, MEMBER_FIRST_US, warning->first_us);
    json_add_int64(item, MEMBER_LAST_US, warning->last_us);
    EACH (cause, warning->causes, warning->cause_count)
        json_append_item(json_get(item, MEMBER_CAUSES) ?: json_add_array(item, MEMBER_CAUSES),
                         json_make("{%s: %s, %s: %p, %s: %jd, %s: %jd}", MEMBER_PHRASE, cause->phrase,
                                   MEMBER_NODES, cause->nodes ? json_new_int64(cause->nodes) : NULL,
                                   MEMBER_FIRST_US, cause->first_us, MEMBER_LAST_US, cause->last_us));
    return item;
}

/* NULL if there are none. */
static cJSON *describe_all(struct pod_warnings *events)
{
    keep_newest(events);
    cJSON *items = events->count ? json_new_array() : NULL;
    EACH (event, events->items, events->count)
        json_append_item(items, describe(event));
    pod_warnings_done(events);
    return items;
}

cJSON *pod_warnings_note(struct pod_warnings *warnings, struct pod_warnings *normal, const char *uid)
{
    return json_make("{%s: %s, %s: %p, %s: %p}", MEMBER_UID, uid, MEMBER_WARNINGS, describe_all(warnings),
                     MEMBER_NORMAL, describe_all(normal));
}

cJSON *pod_events_note(const cJSON *list, const char *uid)
{
    struct pod_warnings warnings, normal;
    parse(list, uid, "Warning", &warnings);
    parse(list, uid, "Normal", &normal);
    return pod_warnings_note(&warnings, &normal, uid);
}

void pod_warnings_done(struct pod_warnings *warnings)
{
    truncate_to(warnings, 0);
    free(warnings->items);
    *warnings = (struct pod_warnings){0};
}
