/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/list.h"

#include "kube/call.h"

/* A continue token expires if the next page is requested too late or etcd was compacted. The list then
 * restarts, up to ANEW_MAX times. The last attempt is not paginated, so it cannot expire. */
enum { CHUNKS_MAX = 10000, ANEW_MAX = 3 };

/* Objects in a page. A filtered list keeps little, so one page is most of its memory. */
#define PAGE "500"
#define FILTERED_PAGE "50"

struct kube_list {
    struct kube_client *client;
    enum kube_resource resource;
    char *namespace, *selector;
    const char *accept; /* NULL: whole objects */
    struct kube_list_filter filter;
    int64_t timeout_us;
    struct kube_call *call;
    cJSON *items;
    int chunks, anew;
    kube_list_done *done;
    void *context;
};

static void list_free(struct kube_list *list)
{
    json_delete(list->items);
    free(list->namespace);
    free(list->selector);
    free(list);
}

/* Moves the items, because a copy would double the memory of a large list. */
static void take_items(struct kube_list *list, cJSON *items)
{
    while (items->child) {
        cJSON *item = cJSON_DetachItemViaPointer(items, items->child);
        if (!list->filter.keeps || list->filter.keeps(item, list->filter.context))
            json_append_item(list->items, item);
        else
            json_delete(item);
    }
}

static void ask(struct kube_list *list, const char *next);

static void begin_anew(struct kube_list *list)
{
    list->anew++;
    list->chunks = 0;
    json_delete(list->items);
    list->items = json_new_array();
    ask(list, NULL);
}

static void answered(void *context, const struct kube_answer *answer)
{
    struct kube_list *list = context;
    list->call = NULL;
    cJSON *items = json_get(answer->body, "items");
    /* An empty metadata-only list has "items": null. */
    bool is_list = answer->outcome == KUBE_OK && (cJSON_IsArray(items) || cJSON_IsNull(items));
    if (is_list)
        take_items(list, items);
    const char *next = is_list ? json_str(answer->body, "metadata", "continue") : NULL;
    bool has_more = next && *next;
    if (answer->http == 410 && list->chunks > 0 && list->anew < ANEW_MAX) {
        begin_anew(list);
        return;
    }
    if (has_more && ++list->chunks < CHUNKS_MAX) {
        ask(list, next);
        return;
    }
    struct kube_decoded endless = {0};
    if (has_more)
        kube_decode_none(KUBE_NO_ANSWER, ERROR_TOO_LARGE, "the list has too many pages", &endless);
    list->done(list->context, is_list && !has_more ? STEAL(list->items) : NULL,
               has_more ? &endless.answer : answer);
    kube_decoded_done(&endless);
    list_free(list);
}

static void ask(struct kube_list *list, const char *next)
{
    CLEANUP_FREE char *path = kube_path(list->resource, list->namespace, NULL, NULL);
    if (list->anew < ANEW_MAX)
        kube_path_add_query(&path, "limit", list->filter.keeps ? FILTERED_PAGE : PAGE);
    if (list->selector)
        kube_path_add_query(&path, "labelSelector", list->selector);
    if (next)
        kube_path_add_query(&path, "continue", next);
    struct kube_request request = {.method = "GET",
                                   .path = path,
                                   .accept = list->accept,
                                   .pool = HTTP_POOL_REQUEST,
                                   .timeout_us = list->timeout_us};
    list->call = kube_call_start(list->client, &request, answered, list);
}

static struct kube_list *start(struct kube_client *client, enum kube_resource resource, const char *accept,
                               const char *namespace, const char *selector, struct kube_list_filter filter,
                               int64_t timeout_us, kube_list_done *done, void *context)
{
    struct kube_list *list = xcalloc(1, sizeof(*list));
    *list = (struct kube_list){.client = client,
                               .resource = resource,
                               .namespace = xstrdup_or_null(namespace),
                               .selector = xstrdup_or_null(selector),
                               .accept = accept,
                               .filter = filter,
                               .timeout_us = timeout_us,
                               .items = json_new_array(),
                               .done = done,
                               .context = context};
    ask(list, NULL);
    return list;
}

struct kube_list *kube_list_start(struct kube_client *client, enum kube_resource resource,
                                  const char *namespace, const char *selector, int64_t timeout_us,
                                  kube_list_done *done, void *context)
{
    return start(client, resource, NULL, namespace, selector, (struct kube_list_filter){0}, timeout_us, done,
                 context);
}

struct kube_list *kube_list_metadata_start(struct kube_client *client, enum kube_resource resource,
                                           const char *namespace, const char *selector, int64_t timeout_us,
                                           kube_list_done *done, void *context)
{
    return start(client, resource, KUBE_ACCEPT_METADATA_LIST, namespace, selector,
                 (struct kube_list_filter){0}, timeout_us, done, context);
}

struct kube_list *kube_list_filtered_start(struct kube_client *client, enum kube_resource resource,
                                           const char *namespace, struct kube_list_filter filter,
                                           int64_t timeout_us, kube_list_done *done, void *context)
{
    return start(client, resource, NULL, namespace, NULL, filter, timeout_us, done, context);
}

void kube_list_cancel(struct kube_list **list)
{
    if (!*list)
        return;
    kube_call_cancel((*list)->client, &(*list)->call);
    list_free(STEAL(*list));
}
