/* SPDX-License-Identifier: Apache-2.0
 *
 * Lists and watches one collection until it is stopped, like client-go's reflector. It lists in pages (limit,
 * continue), watches with bookmarks, resumes at the last resourceVersion, relists on 410 and backs off with
 * jitter. It replaces a silent stream on a new connection. It stores no objects: each is passed to the owner,
 * which keeps the cache. Never writes.
 *
 *            +------ 410, ERROR line, malformed line ------+
 *            v                                             |
 *   start -> LISTING --last page, stream answered--> FRESH -+-> (ends: resumed)
 *            ^  |                                      |
 *            |  +--refused, cut, no answer--> STALE <--+ lost, frozen, refused
 *            +------------ after a back-off ----+--------> FRESH (resumed)
 */
#pragma once

#include "kube/client.h"

struct kube_watch;

struct kube_watch_spec {
    enum kube_resource resource;
    const char *namespace;      /* NULL: all */
    const char *label_selector; /* NULL: none */
    const char *field_selector; /* NULL: none */
    unsigned page_limit;        /* objects per list page; 0: 500 */
    bool keeps_managed_fields;  /* otherwise the parser skips them */
    bool metadata_only;         /* objects come as PartialObjectMetadata: without spec and status */
};

enum kube_watch_state {
    KUBE_WATCH_LISTING,
    KUBE_WATCH_FRESH, /* listed and streaming */
    KUBE_WATCH_STALE, /* the list failed, or the stream broke or timed out; reason says why */
};

/* Each is called from the event loop, never inside kube_watch_start(). It may stop the watch, but must not
 * free the client. */
struct kube_watch_callbacks {
    /* A full list begins. An object that is not reported between list_begin and list_end was deleted. If a
     * list fails halfway, list_begin is called again without a list_end, and the owner starts over. */
    void (*list_begin)(void *context);
    void (*list_end)(void *context);
    /* One object from a list page or an ADDED or MODIFIED event, borrowed for the call. The server omits kind
     * and apiVersion from the list items of built-in kinds. The same version may be reported again. */
    void (*object)(void *context, const cJSON *object);
    /* These skip the full parse of an event that the owner has already cached. may_know gets a guess at the
     * resourceVersion. If it returns true, knows gets the object with only its metadata, without
     * managedFields and borrowed for the call. If that returns true too, the event is skipped. Neither may
     * stop the watch. Set both or neither. */
    bool (*may_know)(void *context, const char *version);
    bool (*knows)(void *context, const cJSON *object);
    void (*deleted)(void *context, const cJSON *last_state);
    /* Called instead of list_end if the list is older than a resourceVersion seen earlier, which means that
     * etcd was restored from a backup. The owner must drop its cache, even objects that look newer. The list
     * then restarts. Optional: without it, the older list is accepted. */
    void (*went_back)(void *context);
    /* reason is NULL or a message that is safe to store or log, such as which CRD or RBAC permission is
     * missing. FRESH keeps the reason of the previous failure until the stream has lasted 5 s, and is then
     * reported again without one. Optional. */
    void (*state)(void *context, enum kube_watch_state state, const char *reason);
};

/* spec and callbacks are copied. The client must outlive the watch. */
struct kube_watch *kube_watch_start(struct kube_client *client, const struct kube_watch_spec *spec,
                                    const struct kube_watch_callbacks *callbacks, void *context);
/* No callback is called afterwards. Accepts NULL. */
void kube_watch_stop(struct kube_watch *watch);
/* The last resourceVersion from a complete list or the stream. NULL until the first list is complete, and
 * again after went_back. */
const char *kube_watch_version(const struct kube_watch *watch);
bool kube_watch_is_fresh(const struct kube_watch *watch);
/* Boot clock: when the server last accepted the stream, or sent an event or a bookmark. A healthy watch hears
 * from it about every 90 s, or more often. */
int64_t kube_watch_heard_boot_us(const struct kube_watch *watch);
/* During the state callback: the API server's HTTP status that made the watch STALE, or 0. */
int kube_watch_stale_status(const struct kube_watch *watch);
/* Drops the stream or list in progress and lists again. Not to be called from the watch's own callbacks. */
void kube_watch_relist(struct kube_watch *watch);
