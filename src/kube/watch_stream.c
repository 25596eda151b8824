/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/watch_parts.h"

#include "kube/event.h"

#include <ctype.h>
#include <stdio.h>

/* The API server accepts a watch at once, or after 3 s if its cache is behind. A credential plugin may take
 * 30 s before that. */
#define STATUS_TIMEOUT_US (40 * US_PER_S)
/* timeoutSeconds is random in this range, as in client-go. That limits a hung stream and spreads out
 * reconnects. */
#define STREAM_MIN_S 300
#define STREAM_MAX_S 600
/* A healthy server has ended the stream this long after timeoutSeconds. */
#define STREAM_GRACE_US (30 * US_PER_S)
/* Most servers send a bookmark every minute, but bookmarks are optional: with etcd 3.4 an idle collection
 * gets none. So after this time the server is checked, and only a failed check is reported. */
#define IDLE_US (90 * US_PER_S)
#define CHECK_TIMEOUT_US (10 * US_PER_S)

enum { LINE_ROOM_KEPT = 64 * 1024, VERSION_ROOM = 32 };

static char *stream_path(const struct kube_watch *watch, unsigned seconds)
{
    char timeout[16];
    snprintf(timeout, sizeof(timeout), "%u", seconds);
    char *path = kube_path(watch->resource, watch->namespace, NULL, NULL);
    watch_add_selectors(watch, &path);
    kube_path_add_query(&path, "watch", "true");
    kube_path_add_query(&path, "allowWatchBookmarks", "true");
    kube_path_add_query(&path, "resourceVersion", watch->version);
    kube_path_add_query(&path, "timeoutSeconds", timeout);
    return path;
}

/* The watch repeats the objects that our own writes returned. This detects them without parsing the whole
 * line. */
static bool is_repeated(struct kube_watch *watch, const char *line, size_t length)
{
    char guess[VERSION_ROOM];
    const struct kube_watch_callbacks *callbacks = &watch->callbacks;
    if (!callbacks->may_know || !kube_event_guess_version(line, length, guess, sizeof(guess)) ||
        !callbacks->may_know(watch->context, guess))
        return false;
    CLEANUP_JSON cJSON *object = kube_event_peek(line, length);
    const char *version = kube_object_version(object);
    if (!version || !callbacks->knows(watch->context, object))
        return false;
    str_replace(&watch->version, version);
    return true;
}

/* Handles one event. False ends the stream; watch->broken or watch->last says why, unless the watch was
 * stopped. */
static bool on_line(struct kube_watch *watch, const char *line, size_t length)
{
    struct kube_event event;
    CLEANUP_ERROR struct error *problem = NULL;
    if (is_repeated(watch, line, length))
        return !watch->stopped;
    if (kube_event_parse(line, length, watch->keeps_managed_fields, &event, &problem) < 0) {
        CLEANUP_FREE char *sentence = xasprintf("malformed watch line: %s", error_text(problem));
        watch_give_up_object(watch, "watch", sentence, line, length, false);
        return false;
    }
    switch (event.type) {
    case KUBE_EVENT_ADDED:
    case KUBE_EVENT_MODIFIED:
        watch_deliver(watch, watch->callbacks.object, event.object);
        break;
    case KUBE_EVENT_DELETED:
        watch_deliver(watch, watch->callbacks.deleted, event.object);
        break;
    case KUBE_EVENT_BOOKMARK:
        break;
    case KUBE_EVENT_ERROR:
        kube_decoded_done(&watch->last);
        kube_decode_status(json_copy(event.object), &watch->last);
        break;
    }
    bool more = event.type != KUBE_EVENT_ERROR && !watch->stopped;
    if (event.version)
        str_replace(&watch->version, event.version);
    kube_event_done(&event);
    return more;
}

/* Frees a large buffer, so that one large object does not hold memory forever. */
static void clear_line(struct kube_watch *watch)
{
    if (watch->line.room > LINE_ROOM_KEPT)
        buf_done(&watch->line);
    else
        buf_clear(&watch->line);
}

static bool has_content(const char *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if (!isspace((unsigned char)bytes[i]))
            return true;
    return false;
}

/* Handles each complete line in bytes. The first continues the incomplete line in watch->line. */
static bool take_lines(struct kube_watch *watch, const char *bytes, size_t length)
{
    const char *end = bytes + length;
    for (const char *at = bytes; at < end;) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        const char *stop = newline ?: end;
        const char *line = at;
        size_t line_length = (size_t)(stop - at);
        if (!newline || watch->line.length) {
            if (buf_add(&watch->line, at, line_length) < 0) {
                watch_give_up_object(watch, "watch", WATCH_TOO_LARGE, buf_text(&watch->line),
                                     watch->line.length, true);
                return false;
            }
            line = buf_text(&watch->line);
            line_length = watch->line.length;
        }
        if (!newline)
            return true;
        if (has_content(line, line_length) && !on_line(watch, line, line_length))
            return false;
        clear_line(watch);
        at = newline + 1;
    }
    return true;
}

static bool on_stream_data(void *context, const char *bytes, size_t length)
{
    struct kube_watch *watch = context;
    watch_enter(watch);
    if (has_content(bytes, length))
        watch->heard_us = env_boot_us(watch->env);
    bool more = take_lines(watch, bytes, length);
    watch_leave(watch);
    return more;
}

static void on_stream_status(void *context)
{
    struct kube_watch *watch = context;
    watch_enter(watch);
    watch->stream_began_us = env_boot_us(watch->env);
    watch->heard_us = watch->stream_began_us;
    watch->fresh_connection = false;
    watch_set_fresh(watch);
    watch_leave(watch);
}

/* Resumes at the last resourceVersion: at once if the stream lasted 5 s, otherwise after a back-off. */
static void resume(struct kube_watch *watch, bool lived)
{
    if (lived)
        watch_schedule(watch, 0);
    else
        watch_try_later(watch, -1);
}

static void after_error_line(struct kube_watch *watch)
{
    const struct kube_answer *answer = &watch->last.answer;
    /* "Too old resource version" is normal. The relist reports LISTING instead of STALE. */
    if (answer->code != ERROR_GONE)
        watch_set_stale(watch, "watch", answer);
    if (answer->http != 429)
        watch_want_list(watch);
    watch_try_later(watch, answer->retry_after_us);
}

/* The connection broke during the stream. */
static void after_loss(struct kube_watch *watch, const struct kube_answer *answer, bool lived)
{
    watch_set_stale(watch, "watch", answer);
    resume(watch, lived);
}

static void after_refusal(struct kube_watch *watch, const struct kube_answer *answer)
{
    if (answer->code != ERROR_GONE)
        watch_set_stale(watch, "watch", answer);
    /* Relist if the resourceVersion is too old, the CRD was deleted, or the server does not understand the
     * resourceVersion (400, 422 or repeated 5xx). */
    if (answer->code == ERROR_GONE || answer->code == ERROR_NOT_FOUND || answer->code == ERROR_INVALID ||
        (answer->http >= 500 && watch->failures >= WATCH_REFUSALS_MAX))
        watch_want_list(watch);
    watch_try_later(watch, answer->retry_after_us);
}

static void on_stream_done(void *context, const struct kube_answer *answer)
{
    struct kube_watch *watch = context;
    watch_enter(watch);
    watch->call = NULL;
    env_timer_cancel(watch->env, &watch->timer);
    env_timer_cancel(watch->env, &watch->proves);
    bool answered = watch->stream_began_us > 0;
    bool lived = answered && env_boot_us(watch->env) - watch->stream_began_us >= WATCH_GOOD_STREAM_US;
    if (lived)
        watch->failures = 0;
    if (watch->broken)
        watch_start_over(watch);
    else if (watch->last.tree)
        after_error_line(watch);
    else if (answered && answer->outcome == KUBE_OK && !answer->body_cut)
        resume(watch, lived);
    else if (answered)
        after_loss(watch, answer, lived);
    else
        after_refusal(watch, answer);
    watch_leave(watch);
}

/* The stream was silent, and the server has now told its resourceVersion. After etcd was restored from a
 * backup, a server accepts a watch from a version that it has not reached, and then sends nothing. So an
 * older version than ours means a new list. */
static void on_checked(void *context, const struct kube_answer *answer)
{
    struct kube_watch *watch = context;
    const char *newest = json_str(answer->body, "metadata", "resourceVersion");
    watch_enter(watch);
    watch->call = NULL;
    if (answer->outcome == KUBE_OK) {
        watch->fresh_connection = false;
        if (!newest || !*newest || kube_version_compare(newest, watch->version) < 0)
            watch_want_list(watch);
        watch_schedule(watch, 0);
    } else {
        after_refusal(watch, answer);
    }
    watch_leave(watch);
}

/* Lists one object to learn the server's resourceVersion. With the label selector, the server might read the
 * whole collection to find one. The field selector stays, since an RBAC rule with resourceNames needs it. */
static void check_server(struct kube_watch *watch)
{
    CLEANUP_FREE char *path = kube_path(watch->resource, watch->namespace, NULL, NULL);
    if (watch->field_selector)
        kube_path_add_query(&path, "fieldSelector", watch->field_selector);
    kube_path_add_query(&path, "limit", "1");
    struct kube_request request = {
        .method = "GET",
        .path = path,
        .accept = KUBE_ACCEPT_METADATA_LIST,
        .pool = HTTP_POOL_WATCH,
        .timeout_us = CHECK_TIMEOUT_US,
        .fresh_connection = true,
    };
    watch->call = kube_call_start(watch->client, &request, on_checked, watch);
}

/* The connection may be dead, and libcurl would reuse it, so the next request asks for a new one. */
static void abandon_stream(struct kube_watch *watch)
{
    kube_call_cancel(watch->client, &watch->call);
    env_timer_cancel(watch->env, &watch->proves);
    watch->fresh_connection = true;
    if (watch->stream_began_us > 0) {
        watch->failures = 0;
        check_server(watch);
        return;
    }
    watch_give_up(watch, "watch", "the server does not respond");
    watch_set_state(watch, KUBE_WATCH_STALE, watch->broken);
    watch_try_later(watch, -1);
}

static void be_patient(struct kube_watch *watch, int64_t wait_us);

/* No HTTP status has arrived in time, or the stream may be idle. */
static void on_patience_end(void *context)
{
    struct kube_watch *watch = context;
    int64_t left_us = watch->heard_us + IDLE_US - env_boot_us(watch->env);
    watch->timer = NULL;
    watch_enter(watch);
    if (watch->stream_began_us > 0 && left_us > 0)
        be_patient(watch, left_us);
    else
        abandon_stream(watch);
    watch_leave(watch);
}

/* Restarts the stream's timeout. */
static void be_patient(struct kube_watch *watch, int64_t wait_us)
{
    env_timer_cancel(watch->env, &watch->timer);
    watch->timer = env_timer_start(watch->env, wait_us, on_patience_end, watch);
}

static unsigned stream_seconds(struct kube_watch *watch)
{
    uint32_t random;
    env_random(watch->env, &random, sizeof(random));
    return STREAM_MIN_S + random % (STREAM_MAX_S - STREAM_MIN_S + 1);
}

void watch_start_stream(struct kube_watch *watch)
{
    unsigned seconds = stream_seconds(watch);
    CLEANUP_FREE char *path = stream_path(watch, seconds);
    struct kube_request request = {
        .method = "GET",
        .path = path,
        .accept = watch_accept(watch, false),
        .pool = HTTP_POOL_WATCH,
        .timeout_us = seconds * US_PER_S + STREAM_GRACE_US,
        .fresh_connection = watch->fresh_connection,
        .on_status = on_stream_status,
        .on_data = on_stream_data,
    };
    clear_line(watch);
    kube_decoded_done(&watch->last);
    watch->stream_began_us = 0;
    watch->call = kube_call_start(watch->client, &request, on_stream_done, watch);
    be_patient(watch, STATUS_TIMEOUT_US);
}
