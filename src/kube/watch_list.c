/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/watch_parts.h"

#include <stdio.h>

/* The API server ends a read after 60 s (--request-timeout), so a slower page never arrives. */
#define PAGE_TIMEOUT_US (90 * US_PER_S)
#define PAGE_IDLE_US (30 * US_PER_S)
#define MISSING_RETRY_US (5 * US_PER_S)

enum { PAGES_MAX = 100000 };

/* resourceVersion is omitted, because a list from the API server's cache could be older than what was already
 * seen. */
static char *page_path(const struct kube_watch *watch)
{
    char limit[16];
    snprintf(limit, sizeof(limit), "%u", watch->page_limit);
    char *path = kube_path(watch->resource, watch->namespace, NULL, NULL);
    watch_add_selectors(watch, &path);
    kube_path_add_query(&path, "limit", limit);
    if (watch->continue_token)
        kube_path_add_query(&path, "continue", watch->continue_token);
    return path;
}

static bool on_item(void *context, const char *text, size_t length)
{
    struct kube_watch *watch = context;
    CLEANUP_JSON cJSON *object = NULL;
    CLEANUP_ERROR struct error *problem = NULL;
    int result = watch->keeps_managed_fields
                     ? kube_object_parse(text, length, &object, &problem)
                     : kube_object_parse_unmanaged(text, length, 1, &object, &problem);
    if (result < 0) {
        CLEANUP_FREE char *sentence = xasprintf("an object is %s", error_text(problem));
        watch_give_up_object(watch, "list", sentence, text, length, false);
        return false;
    }
    watch_deliver(watch, watch->callbacks.object, object);
    return !watch->stopped;
}

static void on_page_status(void *context)
{
    struct kube_watch *watch = context;
    watch_enter(watch);
    list_split_done(&watch->page);
    list_split_begin(&watch->page, on_item, watch);
    if (!watch->continue_token) {
        watch->pages = 0;
        str_replace(&watch->list_version, NULL);
        watch->callbacks.list_begin(watch->context);
    }
    watch_leave(watch);
}

/* Says why the page is not a List. bytes is the chunk that was refused, or NULL if the page has ended. */
static const char *no_list(const struct kube_watch *watch, const char *bytes, size_t length)
{
    const struct buf *kept = &watch->page.envelope;
    const char *stranger = kept->length > 0 || !bytes ? kube_stranger_of_body(buf_text(kept), kept->length)
                                                      : kube_stranger_of_body(bytes, length);
    return stranger ?: "the response is not a List";
}

static bool on_page_data(void *context, const char *bytes, size_t length)
{
    struct kube_watch *watch = context;
    watch_enter(watch);
    int result = list_split_feed(&watch->page, bytes, length);
    if (result == -ERROR_TOO_LARGE)
        watch_give_up_object(watch, "list", WATCH_TOO_LARGE, buf_text(&watch->page.element),
                             watch->page.element.length, true);
    else if (result == -ERROR_INVALID)
        watch_give_up(watch, "list", no_list(watch, bytes, length));
    watch_leave(watch);
    return result == 0;
}

/* Reads the page's resourceVersion and continue token. */
static int read_envelope(struct kube_watch *watch, char **ret_version, char **ret_continue)
{
    CLEANUP_JSON cJSON *envelope = NULL;
    size_t length;
    if (!watch->page.complete)
        return -ERROR_INVALID;
    const char *text = list_split_envelope(&watch->page, &length);
    if (kube_object_parse(text, length, &envelope, NULL) < 0)
        return -ERROR_INVALID;
    const char *version = json_str(envelope, "metadata", "resourceVersion");
    const char *more = json_str(envelope, "metadata", "continue");
    if (!version || !*version)
        return -ERROR_INVALID;
    *ret_version = xstrdup(version);
    *ret_continue = more && *more ? xstrdup(more) : NULL;
    return 0;
}

static void end_list(struct kube_watch *watch)
{
    /* A list without a resourceVersion returns the most recent state, so an older one means that etcd was
     * restored. */
    bool is_older = watch->version && kube_version_compare(watch->list_version, watch->version) < 0;
    if (is_older && watch->callbacks.went_back) {
        str_replace(&watch->version, NULL);
        watch->callbacks.went_back(watch->context);
        return;
    }
    watch->relist = false;
    free(watch->version);
    watch->version = STEAL(watch->list_version);
    watch->callbacks.list_end(watch->context);
}

static void next_page(struct kube_watch *watch)
{
    CLEANUP_FREE char *version = NULL;
    CLEANUP_FREE char *more = NULL;
    if (read_envelope(watch, &version, &more) < 0 || ++watch->pages > PAGES_MAX) {
        watch_give_up(watch, "list",
                      watch->pages > PAGES_MAX ? "the list has too many pages" : no_list(watch, NULL, 0));
        watch_start_over(watch);
        return;
    }
    /* All pages are a snapshot at the first page's resourceVersion. */
    if (!watch->list_version)
        watch->list_version = STEAL(version);
    str_replace(&watch->continue_token, more);
    if (!watch->continue_token)
        end_list(watch);
    watch_schedule(watch, 0);
}

/* The retry requests the same page again, unless the server may be refusing the continue token. */
static void after_bad_page(struct kube_watch *watch, const struct kube_answer *answer)
{
    /* An expired continue token is normal, so it does not make the watch STALE. */
    if (answer->code != ERROR_GONE || !watch->continue_token)
        watch_set_stale(watch, "list", answer);
    if (answer->http >= 400 && answer->http != 429 &&
        (answer->http < 500 || watch->failures >= WATCH_REFUSALS_MAX))
        watch_want_list(watch);
    if (answer->http == 404)
        watch_schedule(watch, MISSING_RETRY_US);
    else
        watch_try_later(watch, answer->retry_after_us);
}

static void on_page_done(void *context, const struct kube_answer *answer)
{
    struct kube_watch *watch = context;
    watch_enter(watch);
    watch->call = NULL;
    if (watch->broken)
        watch_start_over(watch);
    else if (answer->outcome == KUBE_OK && !answer->body_cut)
        next_page(watch);
    else
        after_bad_page(watch, answer);
    list_split_done(&watch->page);
    watch_leave(watch);
}

void watch_start_page(struct kube_watch *watch)
{
    CLEANUP_FREE char *path = page_path(watch);
    struct kube_request request = {
        .method = "GET",
        .path = path,
        .accept = watch_accept(watch, true),
        .pool = HTTP_POOL_REQUEST,
        .timeout_us = PAGE_TIMEOUT_US,
        .idle_timeout_us = PAGE_IDLE_US,
        .on_status = on_page_status,
        .on_data = on_page_data,
    };
    watch->call = kube_call_start(watch->client, &request, on_page_done, watch);
}
