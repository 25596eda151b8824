/* SPDX-License-Identifier: Apache-2.0
 *
 * The Events that the scheduler, a kubelet and the StatefulSet controller would write, which kubesim lacks.
 * They are counted, muted and expired as client-go and the API server do it. */
#include "../../unit/neoset/controller_scene.h"
#include "day.h"

#include "base/json_make.h"
#include "kube/object.h"

#define EVENTS_PATH "/api/v1/namespaces/default/events"
#define TTL_US (3600 * US_PER_S)
#define TOKEN_US (300 * US_PER_S)
enum { BURST = 25, SYNC_S = 15 };

struct sent_event {
    char *key;
    cJSON *object;
    int64_t count;
    int64_t debt_us;    /* of its object, as a time: the Event is dropped while that is BURST tokens ahead */
    int64_t written_us; /* 0: the API server does not have it */
    bool is_due;
};

struct text {
    char text[200];
};

static __attribute__((format(printf, 1, 2))) struct text make_text(const char *format, ...)
{
    struct text made;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(made.text, sizeof(made.text), format, arguments);
    va_end(arguments);
    return made;
}
#define TEXT(...) make_text(__VA_ARGS__).text

static struct sent_event *find(struct day *day, const char *key)
{
    for (size_t i = 0; i < day->event_count; i++)
        if (str_equal(day->events[i].key, key))
            return &day->events[i];
    return APPEND(day->events, day->event_count, (struct sent_event){.key = xstrdup(key)});
}

static bool take_token(struct day *day, const char *uid, const char *type)
{
    int64_t now_us = cluster_now_us(day);
    /* Up to Kubernetes 1.31, both types share one limit. */
    struct sent_event *limit = find(day, TEXT("%s %s", uid, day->seed % 2 ? type : ""));
    limit->debt_us = MAX(limit->debt_us, now_us);
    if (limit->debt_us + TOKEN_US > now_us + BURST * TOKEN_US)
        return false;
    limit->debt_us += TOKEN_US;
    return true;
}

static void send(struct day *day, const char *kind, const char *name, const char *uid, const char *type,
                 const char *reason, const char *message)
{
    char now[TIME_TEXT_SIZE];
    time_format_seconds(cluster_now_us(day), now);
    bool is_of_container = str_equal(kind, "Pod") && !str_equal(reason, "Scheduled");
    bool is_sent = str_equal(reason, "Scheduled") || take_token(day, uid, type);
    struct sent_event *event = find(day, TEXT("%s %s %s", uid, reason, message));
    if (!event->object)
        event->object =
            json_make("{apiVersion: v1, kind: Event, metadata: {name: %s}, type: %s, reason: %s, message: %s,"
                      " firstTimestamp: %s, involvedObject: {kind: %s, namespace: default, name: %s, uid: "
                      "%s, fieldPath: %p}}",
                      TEXT("event-%zu", day->event_count), type, reason, message, now, kind, name, uid,
                      json_optional_str(is_of_container ? "spec.containers{db}" : NULL));
    event->count++;
    if (!is_sent)
        return;
    json_set_str(event->object, "lastTimestamp", now);
    json_set_item(event->object, "count", json_new_int64(event->count));
    event->is_due = true;
}

static void tell(struct day *day, const cJSON *pod, const char *type, const char *reason, const char *message)
{
    send(day, "Pod", kube_object_name(pod), kube_object_uid(pod), type, reason, message);
}

static const cJSON *status_of(const cJSON *pod, const char *state)
{
    return json_path(cJSON_GetArrayItem(json_path(pod, "status", "containerStatuses", NULL), 0), "state",
                     state, NULL);
}

static void tell_waiting(struct day *day, const cJSON *pod)
{
    const char *reason = json_str(status_of(pod, "waiting"), "reason") ?: "";
    if (kube_object_is_deleting(pod))
        return;
    if (str_equal(reason, "CrashLoopBackOff"))
        tell(day, pod, "Warning", "BackOff", "Back-off restarting failed container db");
    if (!strstr(reason, "Pull"))
        return;
    const char *image = json_str(json_path(pod, "spec", "containers", NULL)->child, "image");
    tell(day, pod, "Normal", "Pulling", TEXT("Pulling image \"%s\"", image));
    tell(day, pod, "Warning", "Failed", TEXT("Error: %s", reason));
}

void events_take_change(struct day *day, const struct kubesim_change *change)
{
    const cJSON *before = change->before, *pod = change->after, *any = pod ?: before;
    if (!day->settings.probe_period_s || !str_equal(change->kind, "Pod"))
        return;
    cJSON **kept = &day->pods[change->name[strlen("db-")] - '0'];
    json_delete(*kept);
    *kept = pod ? json_copy(pod) : NULL;
    if (str_ends_with(change->user ?: "", ":statefulset-controller") &&
        (!before || str_equal(change->verb, "delete")))
        send(day, "StatefulSet", "db", kube_object_controller_uid(any), "Normal",
             before ? "SuccessfulDelete" : "SuccessfulCreate",
             TEXT("%s Pod %s in StatefulSet db successful", before ? "delete" : "create", change->name));
    if (!pod)
        return;
    if (json_path(pod, "spec", "nodeName", NULL) && !json_path(before, "spec", "nodeName", NULL))
        tell(day, pod, "Normal", "Scheduled", "Successfully assigned");
    const char *started = json_str(status_of(pod, "running"), "startedAt");
    if (started && !str_equal(started, json_str(status_of(before, "running"), "startedAt"))) {
        const char *image = json_str(json_path(pod, "spec", "containers", NULL)->child, "image");
        tell(day, pod, "Normal", "Pulled", TEXT("Container image \"%s\" already present on machine", image));
        tell(day, pod, "Normal", "Created", "Created container: db");
        tell(day, pod, "Normal", "Started", "Started container db");
    }
    if (started && kube_object_is_deleting(pod) && !kube_object_is_deleting(before))
        tell(day, pod, "Normal", "Killing", "Stopping container db");
    if (!str_equal(json_str(status_of(pod, "waiting"), "reason"),
                   json_str(status_of(before, "waiting"), "reason")))
        tell_waiting(day, pod);
}

void events_tell_failed_probe(struct day *day, int ordinal, bool is_starting)
{
    /* Many probes fail with the same output at a start and later. */
    tell(day, day->pods[ordinal], "Warning", "Unhealthy",
         is_starting && day->seed % 3 ? "Readiness probe failed: refused" : "Readiness probe failed: busy");
}

void events_run_second(struct day *day)
{
    int64_t now_us = cluster_now_us(day);
    for (int i = 0; i < PODS_MAX && now_us / US_PER_S % SYNC_S == 0; i++)
        if (day->pods[i])
            tell_waiting(day, day->pods[i]);
    for (size_t i = 0; i < day->event_count; i++) {
        struct sent_event *event = &day->events[i];
        if (!event->is_due && !(event->written_us && now_us - event->written_us > TTL_US))
            continue;
        CLEANUP_FREE char *path = xasprintf(EVENTS_PATH "/%s", kube_object_name(event->object));
        CLEANUP_FREE char *body = event->is_due ? json_print(event->object) : NULL;
        const char *method = !body ? "DELETE" : event->written_us ? "PATCH" : "POST";
        bool is_new = !event->written_us;
        event->written_us = body ? now_us : 0;
        event->is_due = false;
        CLEANUP_JSON cJSON *response = NULL;
        ENSURE(sim_server_ask(day->scene->server, method, is_new ? EVENTS_PATH : path,
                              is_new || !body ? KUBE_JSON : KUBE_MERGE, body, &response) < 300);
    }
}

void events_forget(struct day *day)
{
    for (size_t i = 0; i < day->event_count; i++) {
        free(day->events[i].key);
        json_delete(day->events[i].object);
    }
    free(day->events);
    for (int i = 0; i < PODS_MAX; i++)
        json_delete(day->pods[i]);
}
