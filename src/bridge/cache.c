/* SPDX-License-Identifier: Apache-2.0 */
#include "bridge/cache.h"

#include "kube/object.h"

/* The caller's. NULL for an object without a name or namespace. */
static char *group_of(const struct bridge_cache *cache, const cJSON *object)
{
    const char *namespace = kube_object_namespace(object), *name = kube_object_name(object);
    if (!namespace || !name)
        return NULL;
    const char *dash = cache->resource == KUBE_POD ? strrchr(name, '-') : NULL;
    return dash ? xasprintf("%s/%.*s", namespace, (int)(dash - name), name) : xstrdup(namespace);
}

static void on_list_begin(void *context)
{
    struct bridge_cache *cache = context;
    json_delete(cache->listing);
    cache->listing = json_new_object();
}

static void on_list_end(void *context)
{
    struct bridge_cache *cache = context;
    json_delete(cache->groups);
    cache->groups = STEAL(cache->listing);
    cache->changes++;
}

static void on_object(void *context, const cJSON *object)
{
    struct bridge_cache *cache = context;
    CLEANUP_FREE char *key = group_of(cache, object);
    if (!key)
        return;
    cJSON *group = json_ensure_object(cache->listing ? cache->listing : cache->groups, key);
    json_set_item(group, kube_object_name(object), json_copy(object));
    cache->changes++;
}

static void on_deleted(void *context, const cJSON *object)
{
    struct bridge_cache *cache = context;
    CLEANUP_FREE char *key = group_of(cache, object);
    cJSON *group = json_get(cache->groups, key);
    if (!group)
        return;
    json_remove(group, kube_object_name(object));
    if (!group->child)
        json_remove(cache->groups, key);
    cache->changes++;
}

static void on_state(void *context, enum kube_watch_state state, const char *reason)
{
    struct bridge_cache *cache = context;
    /* A new list is only a retry, so the page keeps showing the last problem until the watch is fresh. */
    if (state == KUBE_WATCH_LISTING)
        return;
    int status = kube_watch_stale_status(cache->watch);
    if (state == KUBE_WATCH_FRESH)
        cache->state = "live";
    else if (status == 401 || status == 403)
        cache->state = "forbidden";
    else
        cache->state = status == 404 ? "missing" : "disconnected";
    str_replace(&cache->problem, state == KUBE_WATCH_FRESH ? NULL : reason);
    cache->changes++;
}

void bridge_cache_start(struct bridge_cache *cache, struct kube_client *client,
                        const struct kube_watch_spec *spec)
{
    static const struct kube_watch_callbacks callbacks = {.list_begin = on_list_begin,
                                                          .list_end = on_list_end,
                                                          .object = on_object,
                                                          .deleted = on_deleted,
                                                          .state = on_state};
    *cache =
        (struct bridge_cache){.resource = spec->resource, .groups = json_new_object(), .state = "loading"};
    cache->watch = kube_watch_start(client, spec, &callbacks, cache);
}

void bridge_cache_doubt(struct bridge_cache *cache, const char *problem)
{
    if (!str_equal(cache->state, "live"))
        return;
    cache->state = "disconnected";
    str_replace(&cache->problem, problem);
    cache->changes++;
    kube_watch_relist(cache->watch);
}

void bridge_cache_stop(struct bridge_cache *cache)
{
    kube_watch_stop(cache->watch);
    json_delete(cache->groups);
    json_delete(cache->listing);
    free(cache->problem);
}
