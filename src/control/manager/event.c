/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/event.h"

#include "base/json_make.h"
#include "base/sha256.h"
#include "base/time_text.h"
#include "base/utf8.h"
#include "control/step.h"
#include "env/blame.h"
#include "kube/manifest.h"

#include <uthash.h>

/* EVENTS_MAX distinct Events are remembered. The oldest is evicted first. */
enum { EVENTS_MAX = 512, UNDER_WAY_MAX = 4, NOTE_MAX = 1000 };
#define AGAIN_US (10 * US_PER_S)
/* A repeat after this long creates a new Event, because the API server deletes Events after an hour. */
#define FRESH_US (600 * US_PER_S)

struct event {
    struct event_recorder *recorder;
    UT_hash_handle hh; /* by identity, in order of insertion */
    char *identity;    /* object, reason, note */
    enum kube_resource resource;
    char *namespace;
    char *name;
    char *uid;
    bool warning;
    char *reason;
    char *note;
    char *event_name;
    int64_t first_wall_us;
    int64_t last_wall_us;
    int64_t sent_boot_us; /* of the last write */
    int count;
    int count_sent; /* 0: the Event has not been created yet */
    bool has_fixed_name;
    bool under_way;
    bool creating; /* the in-flight request is the create */
};

struct event_recorder {
    struct env *env;
    struct unjournaled *unjournaled;
    char *component;
    char *instance;
    struct event *events;
    struct env_timer *timer;
    unsigned under_way;
};

static void pump(void *context);

static void event_free(struct event *event)
{
    char *const texts[] = {event->identity, event->namespace, event->name,      event->uid,
                           event->reason,   event->note,      event->event_name};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    free(event);
}

struct event_recorder *event_recorder_make(struct env *env, struct unjournaled *unjournaled,
                                           const char *component, const char *instance)
{
    struct event_recorder *recorder = xcalloc(1, sizeof(*recorder));
    recorder->env = env;
    recorder->unjournaled = unjournaled;
    recorder->component = xstrdup(component);
    recorder->instance = xstrdup(instance);
    return recorder;
}

void event_recorder_free(struct event_recorder *recorder)
{
    if (!recorder)
        return;
    env_timer_cancel(recorder->env, &recorder->timer);
    FREE_TABLE(recorder->events, event_free);
    free(recorder->component);
    free(recorder->instance);
    free(recorder);
}

/* --- request bodies ------------------------------------------------------------------------------------- */

static cJSON *event_body(const struct event_recorder *recorder, const struct event *event)
{
    char first[TIME_TEXT_SIZE], last[TIME_TEXT_SIZE];
    time_format_seconds(event->first_wall_us, first);
    time_format_seconds(event->last_wall_us, last);
    cJSON *body = kube_manifest(KUBE_EVENT, event->namespace ?: "default", event->event_name);
    cJSON *about = json_add_object(body, "involvedObject");
    kube_add_type(about, event->resource);
    json_add_str(about, "name", event->name);
    if (event->namespace)
        json_add_str(about, "namespace", event->namespace);
    if (event->uid)
        json_add_str(about, "uid", event->uid);
    json_add_str(body, "type", event->warning ? "Warning" : "Normal");
    json_add_str(body, "reason", event->reason);
    json_add_str(body, "message", event->note);
    json_add_str(body, "firstTimestamp", first);
    json_add_str(body, "lastTimestamp", last);
    json_add_int64(body, "count", event->count);
    json_add_str(json_add_object(body, "source"), "component", recorder->component);
    json_add_str(body, "reportingComponent", recorder->component);
    json_add_str(body, "reportingInstance", recorder->instance);
    return body;
}

static cJSON *count_body(const struct event *event)
{
    char last[TIME_TEXT_SIZE];
    time_format_seconds(event->last_wall_us, last);
    return json_make("{count: %d, lastTimestamp: %s}", event->count, last);
}

/* --- sending -------------------------------------------------------------------------------------------- */

static void wake(struct event_recorder *recorder, int64_t delay_us)
{
    BLAME_SCOPE(NULL);
    env_timer_cancel(recorder->env, &recorder->timer);
    recorder->timer = env_timer_start(recorder->env, delay_us, pump, recorder);
}

static void sent(void *context, const struct kube_answer *answer)
{
    struct event *event = context;
    struct event_recorder *recorder = event->recorder;
    event->under_way = false;
    recorder->under_way--;
    if (answer->http == 404 && !event->creating)
        event->count_sent = 0; /* the Event has expired, so create it again */
    wake(recorder, 0);
}

static void send_event(struct event_recorder *recorder, struct event *event)
{
    bool is_new = event->count_sent == 0;
    if (is_new && !event->has_fixed_name) {
        uint8_t noise[8];
        env_random(recorder->env, noise, sizeof(noise));
        CLEANUP_FREE char *suffix = hex_encode(noise, sizeof(noise));
        free(event->event_name);
        event->event_name = xasprintf("%.200s.%s", event->name, suffix);
    }
    CLEANUP_JSON cJSON *body = is_new ? event_body(recorder, event) : count_body(event);
    event->count_sent = event->count;
    event->sent_boot_us = env_boot_us(recorder->env);
    event->under_way = true;
    event->creating = is_new;
    recorder->under_way++;
    unjournaled_write(recorder->unjournaled,
                      &(struct unjournaled_request){.kind = UNJOURNALED_EVENT,
                                                    .method = is_new ? "POST" : "PATCH",
                                                    .resource = KUBE_EVENT,
                                                    .namespace = event->namespace ?: "default",
                                                    .name = is_new ? NULL : event->event_name,
                                                    .content_type = is_new ? KUBE_JSON : KUBE_MERGE,
                                                    .body = body,
                                                    .timeout_us = LONG_WRITE_TIMEOUT_US},
                      sent, event);
}

static void pump(void *context)
{
    struct event_recorder *recorder = context;
    recorder->timer = NULL;
    int64_t now_us = env_boot_us(recorder->env);
    int64_t next_us = INT64_MAX;
    struct event *event = NULL, *next = NULL;
    HASH_ITER (hh, recorder->events, event, next) {
        if (recorder->under_way >= UNDER_WAY_MAX)
            return; /* the next response restarts the timer */
        if (event->under_way || event->count == event->count_sent)
            continue;
        int64_t due_us = event->count_sent == 0 ? now_us : event->sent_boot_us + AGAIN_US;
        if (due_us <= now_us)
            send_event(recorder, event);
        else
            next_us = MIN(next_us, due_us);
    }
    if (next_us != INT64_MAX)
        wake(recorder, next_us - now_us);
}

/* --- recording ------------------------------------------------------------------------------------------ */

static void drop_oldest(struct event_recorder *recorder)
{
    for (struct event *event = recorder->events; event; event = event->hh.next) {
        if (event->under_way)
            continue;
        HASH_DEL(recorder->events, event);
        event_free(event);
        return;
    }
}

static struct event *event_of(struct event_recorder *recorder, const struct event_subject *subject,
                              bool warning, const char *reason, const char *note, const char *key)
{
    CLEANUP_FREE char *short_note = utf8_cut(note, NOTE_MAX);
    CLEANUP_FREE char *identity =
        xasprintf("%s/%s/%s/%s/%s/%s", kube_resource_id(subject->resource), subject->namespace ?: "",
                  subject->name, subject->uid ?: "", reason, key ?: short_note);
    struct event *event = NULL;
    HASH_FIND_STR(recorder->events, identity, event);
    if (event)
        return event;
    if (HASH_COUNT(recorder->events) >= EVENTS_MAX)
        drop_oldest(recorder);
    event = xcalloc(1, sizeof(*event));
    event->recorder = recorder;
    event->identity = STEAL(identity);
    event->resource = subject->resource;
    event->namespace = xstrdup_or_null(subject->namespace);
    event->name = xstrdup(subject->name);
    event->uid = xstrdup_or_null(subject->uid);
    event->warning = warning;
    event->reason = xstrdup(reason);
    event->note = STEAL(short_note);
    HASH_ADD_KEYPTR(hh, recorder->events, event->identity, strlen(event->identity), event);
    return event;
}

void event_record(struct event_recorder *recorder, const struct event_subject *subject, bool warning,
                  const char *reason, const char *note)
{
    PRE(reason && note && subject->name);
    struct event *event = event_of(recorder, subject, warning, reason, note, NULL);
    int64_t wall_us = env_wall_us(recorder->env);
    if (!event->under_way && event->count_sent > 0 && wall_us - event->last_wall_us > FRESH_US)
        event->count = event->count_sent = 0;
    if (event->count == 0)
        event->first_wall_us = wall_us;
    event->last_wall_us = wall_us;
    event->count++;
    /* The timer may be set for a later count update. A new Event does not wait for that. */
    if (!recorder->timer || event->count_sent == 0)
        wake(recorder, 0);
}

void event_record_once(struct event_recorder *recorder, const struct event_subject *subject,
                       int64_t generation, const char *reason, const char *note)
{
    CLEANUP_FREE char *key = xasprintf("%lld", (long long)generation);
    struct event *event = event_of(recorder, subject, false, reason, note, key);
    if (event->count > 0)
        return;
    uint8_t digest[SHA256_SIZE];
    sha256_once(event->identity, strlen(event->identity), digest);
    CLEANUP_FREE char *suffix = hex_encode(digest, 8);
    event->event_name = xasprintf("%.200s.%s", event->name, suffix);
    event->has_fixed_name = true;
    event->first_wall_us = event->last_wall_us = env_wall_us(recorder->env);
    event->count = 1;
    wake(recorder, 0);
}
