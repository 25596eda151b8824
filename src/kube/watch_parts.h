/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by watch*.c only. watch.c keeps the state and decides what to try next. watch_list.c lists page by
 * page, and watch_stream.c reads the stream line by line. */
#pragma once

#include "base/time_text.h"
#include "kube/call.h"
#include "kube/list_split.h"
#include "kube/object.h"
#include "kube/watch_filter.h"

/* After this many failures in a row, a 5xx restarts the list: the continue token or resourceVersion may be
 * the cause. */
enum { WATCH_REFUSALS_MAX = 3 };

#define WATCH_TOO_LARGE "an object is larger than 8 MiB"

struct kube_watch {
    struct kube_client *client;
    struct env *env;
    enum kube_resource resource;
    char *namespace;
    char *label_selector;
    char *field_selector;
    unsigned page_limit;
    bool keeps_managed_fields;
    bool metadata_only;
    struct kube_watch_callbacks callbacks;
    void *context;

    enum kube_watch_state state;
    char *reason; /* as last reported, or NULL */
    bool reported;
    int stale_status;         /* see kube_watch_stale_status */
    char *trouble;            /* the last failure, until a stream has lasted 5 s; or NULL */
    struct env_timer *proves; /* clears `trouble` after that time */
    struct kube_call *call;
    struct env_timer *timer; /* the next attempt, or the stream's timeout */
    bool relist;             /* the next attempt is a list */
    unsigned failures;       /* in a row */
    char *version;           /* the stream resumes here; NULL: list first */
    bool fresh_connection;   /* the next stream needs a new connection */

    char *list_version;   /* of the list in progress, from its first page */
    char *continue_token; /* for the next page; NULL: the first page */
    unsigned pages;
    struct list_split page;

    struct buf line;          /* an incomplete line */
    int64_t stream_began_us;  /* boot clock; 0: no HTTP status yet */
    int64_t heard_us;         /* boot clock: the stream's last byte other than white space */
    struct kube_decoded last; /* the ERROR event that ended the stream */
    char *broken;             /* why the client aborted the page or stream, or NULL */

    bool is_incomplete; /* it is in the list of kube_watch_filter */
    struct kube_watch *next;

    unsigned entered; /* depth of watch_enter() calls */
    bool stopped;     /* the outermost watch_leave() frees the watch */
};

/* --- watch.c --- */

/* Every HTTP or timer callback runs between these two, because the owner may stop the watch from its own
 * callbacks. A stopped watch reports and starts nothing, and the last watch_leave() frees it. */
void watch_enter(struct kube_watch *watch);
void watch_leave(struct kube_watch *watch);

/* Passes the object to the owner, unless the client's filter hides it. */
void watch_deliver(struct kube_watch *watch, kube_watch_deliver *deliver, const cJSON *object);

void watch_set_state(struct kube_watch *watch, enum kube_watch_state state, const char *reason);
/* Call when the server accepts the stream. The last failure stays as the reason for 5 s, so that a stream
 * that keeps breaking is not reported as recovered each time. */
void watch_set_fresh(struct kube_watch *watch);
/* Reports STALE because of this response. verb is "list" or "watch". */
void watch_set_stale(struct kube_watch *watch, const char *verb, const struct kube_answer *answer);
/* Records in watch->broken why the client aborts the page or stream. */
void watch_give_up(struct kube_watch *watch, const char *verb, const char *problem);
/* The same for an object that is too large or cannot be parsed. The message names it, if its bytes show a
 * name, and gives the remedy. */
void watch_give_up_object(struct kube_watch *watch, const char *verb, const char *problem, const char *bytes,
                          size_t length, bool is_too_large);

/* Makes the next attempt a list from the first page. */
void watch_want_list(struct kube_watch *watch);
void watch_schedule(struct kube_watch *watch, int64_t delay_us);
/* Schedules the next attempt after a back-off of at least retry_after_us (-1: no Retry-After). */
void watch_try_later(struct kube_watch *watch, int64_t retry_after_us);
/* Reports watch->broken, and lists again after a back-off. */
void watch_start_over(struct kube_watch *watch);
/* A stream that lasts this long shows that the server is healthy, and resets the back-off. */
#define WATCH_GOOD_STREAM_US (5 * US_PER_S)

/* The selectors and the Accept header, for both list and watch requests. */
void watch_add_selectors(const struct kube_watch *watch, char **path);
const char *watch_accept(const struct kube_watch *watch, bool list);

/* --- watch_list.c and watch_stream.c --- */

/* Requests the next page. Its response schedules the next attempt. */
void watch_start_page(struct kube_watch *watch);
/* Watches from watch->version. The end of the stream schedules the next attempt. */
void watch_start_stream(struct kube_watch *watch);
