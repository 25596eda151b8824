/* SPDX-License-Identifier: Apache-2.0 */
#include "base/concat.h"
#include "neoset/model/cache/cache_internal.h"

#include "kube/object.h"

char *cache_group_key(const char *namespace, const char *name)
{
    return CONCAT(namespace, "/", name);
}

void cache_notify_changed(struct neoset_cache *cache, struct set_group *group)
{
    cache->changed(cache->context, group);
}

/* A mark that no cached object has. */
#define NO_LIST UINT32_MAX

bool cache_is_older(const char *version, const char *than)
{
    return kube_version_compare(version, than) < 0;
}

bool cache_is_known(const cJSON *object, const char *known_uid, const char *known_version)
{
    const char *version = kube_object_version(object);
    bool is_same =
        version && str_equal(version, known_version) && str_equal(kube_object_uid(object), known_uid);
    return is_same || cache_is_older(version, known_version);
}

/* --- groups --------------------------------------------------------------------------------------------- */

struct set_group *cache_find_key(const struct neoset_cache *cache, const char *key)
{
    struct set_group *group = NULL;
    HASH_FIND_STR(cache->groups, key, group);
    return group;
}

struct set_group *cache_find_group(const struct neoset_cache *cache, const char *namespace, const char *name)
{
    CLEANUP_FREE char *key = cache_group_key(namespace, name);
    return cache_find_key(cache, key);
}

struct set_group *cache_need_group(struct neoset_cache *cache, const char *namespace, const char *name)
{
    struct set_group *group = cache_find_group(cache, namespace, name);
    if (group)
        return group;
    group = xcalloc(1, sizeof(*group));
    group->key = cache_group_key(namespace, name);
    group->namespace = xstrdup(namespace ?: "");
    group->name = xstrdup(name);
    HASH_ADD_KEYPTR(hh, cache->groups, group->key, strlen(group->key), group);
    return group;
}

static void group_free(struct neoset_cache *cache, struct set_group *group)
{
    cache->dropped(cache->context, group);
    EACH (pod, group->pods, group->pod_count)
        cached_pod_free(pod->cached);
    free(group->pods);
    EACH (helper, group->helpers, group->helper_count)
        cached_pod_free(helper->cached);
    free(group->helpers);
    cached_set_free(group->set);
    observations_free(group->observed);
    for (size_t i = 0; i < GONE_UIDS; i++)
        free(group->gone_uids[i]);
    for (size_t i = 0; i < LOST_REVISIONS; i++)
        cached_revision_free(group->lost[i]);
    free(group->key);
    free(group->namespace);
    free(group->name);
    free(group);
}

void cache_drop_if_empty(struct neoset_cache *cache, struct set_group *group)
{
    if (group->set || group->pod_count > 0 || group->helper_count > 0 || group->state)
        return;
    HASH_DEL(cache->groups, group);
    group_free(cache, group);
}

/* --- selectors ------------------------------------------------------------------------------------------ */

static struct selector_slot *find_selector(const struct neoset_cache *cache, const struct set_group *group)
{
    if (!group->set || !group->set->selector_text)
        return NULL;
    CLEANUP_FREE char *key = cache_group_key(group->namespace, group->set->selector_text);
    struct selector_slot *slot = NULL;
    HASH_FIND_STR(cache->selectors, key, slot);
    return slot;
}

const char *cache_find_same_selector(const struct neoset_cache *cache, const struct set_group *group)
{
    const struct selector_slot *slot = find_selector(cache, group);
    for (size_t i = 0; slot && i < slot->count; i++)
        if (slot->items[i] != group)
            return slot->items[i]->name;
    return NULL;
}

static void notify_selector(struct neoset_cache *cache, const struct selector_slot *slot)
{
    for (size_t i = 0; slot->count > 1 && i < slot->count; i++)
        cache_notify_changed(cache, slot->items[i]);
}

static void link_selector(struct neoset_cache *cache, struct set_group *group)
{
    if (!group->set->selector_text)
        return;
    struct selector_slot *slot = find_selector(cache, group);
    if (!slot) {
        slot = xcalloc(1, sizeof(*slot));
        slot->key = cache_group_key(group->namespace, group->set->selector_text);
        HASH_ADD_KEYPTR(hh, cache->selectors, slot->key, strlen(slot->key), slot);
    }
    APPEND(slot->items, slot->count, group);
    notify_selector(cache, slot);
}

static void selector_free(struct selector_slot *slot)
{
    free(slot->items);
    free(slot->key);
    free(slot);
}

static void unlink_selector(struct neoset_cache *cache, const struct set_group *group)
{
    struct selector_slot *slot = find_selector(cache, group);
    if (!slot)
        return;
    notify_selector(cache, slot);
    for (size_t i = 0; i < slot->count; i++)
        if (slot->items[i] == group)
            slot->items[i] = slot->items[--slot->count];
    if (slot->count > 0)
        return;
    HASH_DEL(cache->selectors, slot);
    selector_free(slot);
}

/* --- sets ----------------------------------------------------------------------------------------------- */

/* The NeoSet has a new version, or was recreated under the same name. */
static void replace_set(struct neoset_cache *cache, struct set_group *group, struct cached_set *cached,
                        int64_t wall_us, int64_t boot_us)
{
    bool is_new = !group->set || !str_equal(group->set->uid, cached->uid);
    cache->set_count += group->set == NULL;
    bool same_selector = group->set && str_equal(group->set->selector_text, cached->selector_text);
    if (!same_selector)
        unlink_selector(cache, group);
    cached_set_free(group->set);
    group->set = cached;
    if (!same_selector)
        link_selector(cache, group);
    if (!is_new || cache->kind != KUBE_NEOSET) /* only the planner reads observations */
        return;
    observations_free(group->observed);
    group->observed = observations_make();
    EACH (pod, group->pods, group->pod_count)
        neoset_observe_pod(group->observed, pod->cached, wall_us, boot_us);
    EACH (helper, group->helpers, group->helper_count)
        neoset_observe_prefetch(group->observed, helper->cached, boot_us);
}

static void take_set(struct neoset_cache *cache, const cJSON *object, uint32_t mark, int64_t wall_us,
                     int64_t boot_us)
{
    const char *name = kube_object_name(object), *namespace = kube_object_namespace(object);
    if (!name || !namespace)
        return;
    struct set_group *group = cache_need_group(cache, namespace, name);
    if (mark || !group->set)
        group->set_mark = mark;
    if (group->set && cache_is_known(object, group->set->uid, group->set->version))
        return;
    if (!group->set || !cached_set_renew(group->set, object))
        replace_set(cache, group, cached_set_make(cache->pool, object), wall_us, boot_us);
    cache_notify_changed(cache, group);
}

static void remove_set(struct neoset_cache *cache, struct set_group *group)
{
    if (!group->set)
        return;
    unlink_selector(cache, group);
    cached_set_free(STEAL(group->set));
    cache->set_count--;
    cache_notify_changed(cache, group);
    cache_drop_if_empty(cache, group);
}

/* --- all kinds ------------------------------------------------------------------------------------------ */

bool cache_may_know(const struct neoset_cache *cache, const char *version)
{
    uint64_t hash = text_hash64(version);
    return cache->answered[hash % ANSWERED_PLACES] == hash;
}

static void remember_response(struct neoset_cache *cache, const char *version)
{
    uint64_t hash = text_hash64(version);
    cache->answered[hash % ANSWERED_PLACES] = hash;
}

bool cache_knows(const struct neoset_cache *cache, enum kube_resource resource, const cJSON *object)
{
    if (resource == KUBE_POD)
        return cache_knows_pod_state(cache, object);
    const char *namespace = kube_object_namespace(object), *name = kube_object_name(object);
    const struct set_group *group =
        resource == cache->kind && namespace && name ? cache_find_group(cache, namespace, name) : NULL;
    return group && group->set && cache_is_known(object, group->set->uid, group->set->version);
}

void cache_take(struct neoset_cache *cache, enum kube_resource resource, const cJSON *object, uint32_t mark,
                int64_t wall_us, int64_t boot_us)
{
    if (resource == cache->kind)
        take_set(cache, object, mark, wall_us, boot_us);
    else if (resource == KUBE_POD)
        cache_take_pod(cache, object, mark, wall_us, boot_us);
    else if (resource == KUBE_CLAIM)
        cache_take_claim(cache, object, mark);
    else if (resource == KUBE_REVISION)
        cache_take_revision(cache, object, mark);
}

const char *cache_version(const struct neoset_cache *cache, enum kube_resource resource,
                          const char *namespace, const char *name)
{
    const struct set_group *group = NULL;
    const struct claim_slot *claim = NULL;
    const struct revision_slot *revision = NULL;
    switch (resource) {
    case KUBE_NEOSET:
    case KUBE_STATEFULSET:
        group = cache_find_group(cache, namespace, name);
        return resource == cache->kind && group && group->set ? group->set->version : NULL;
    case KUBE_CLAIM:
        claim = cache_find_claim_slot(cache, namespace, name);
        return claim ? claim->cached->version : NULL;
    case KUBE_REVISION:
        revision = cache_find_revision_slot(cache, namespace, name);
        return revision ? revision->cached->version : NULL;
    case KUBE_POD:
        return cache_pod_version(cache, namespace, name);
    default:
        return NULL;
    }
}

static bool watch_has_passed(const char *watch_version, const char *version)
{
    if (!version || !watch_version)
        return false;
    return str_equal(version, watch_version) || cache_is_older(version, watch_version);
}

void cache_take_response(struct neoset_cache *cache, enum kube_resource resource, const cJSON *object,
                         const char *watch_version, int64_t wall_us, int64_t boot_us)
{
    const char *version = kube_object_version(object);
    if (!kube_object_name(object))
        return;
    bool is_passed = watch_has_passed(watch_version, version);
    if (is_passed && !cache_version(cache, resource, kube_object_namespace(object), kube_object_name(object)))
        return;
    if (version)
        remember_response(cache, version);
    cache_take(cache, resource, object, 0, wall_us, boot_us);
}

void cache_drop(struct neoset_cache *cache, enum kube_resource resource, const cJSON *last_state)
{
    const char *namespace = kube_object_namespace(last_state);
    const char *name = kube_object_name(last_state);
    const char *uid = kube_object_uid(last_state);
    if (!name)
        return;
    if (resource == cache->kind) {
        struct set_group *group = cache_find_group(cache, namespace, name);
        if (group && group->set && str_equal(group->set->uid, uid))
            remove_set(cache, group);
    } else if (resource == KUBE_POD) {
        cache_note_mounts(cache, last_state, false, 0);
        cache_drop_pod(cache, namespace, name, uid);
    } else if (resource == KUBE_CLAIM) {
        struct claim_slot *slot = cache_find_claim_slot(cache, namespace, name);
        if (slot && str_equal(slot->cached->uid, uid))
            cache_remove_claim(cache, slot);
    } else if (resource == KUBE_REVISION) {
        cache_note_statefulset(cache, last_state, false, 0);
        struct revision_slot *slot = cache_find_revision_slot(cache, namespace, name);
        if (slot && str_equal(slot->cached->uid, uid))
            cache_lose_revision(cache, slot);
    }
}

void cache_drop_name(struct neoset_cache *cache, enum kube_resource resource, const char *namespace,
                     const char *name, const char *version)
{
    if (!str_equal(cache_version(cache, resource, namespace, name), version))
        return;
    if (resource == KUBE_POD) {
        cache_drop_pod(cache, namespace, name, NULL);
    } else if (resource == cache->kind) {
        struct set_group *group = cache_find_group(cache, namespace, name);
        if (group)
            remove_set(cache, group);
    } else if (resource == KUBE_CLAIM) {
        struct claim_slot *slot = cache_find_claim_slot(cache, namespace, name);
        if (slot)
            cache_remove_claim(cache, slot);
    } else if (resource == KUBE_REVISION) {
        struct revision_slot *slot = cache_find_revision_slot(cache, namespace, name);
        if (slot)
            cache_lose_revision(cache, slot);
    }
}

/* An object that a full list lacks was deleted. The exception is an object that is newer than the list, such
 * as a pod that the controller created while the list was being read. */
bool cache_is_swept(uint32_t seen, uint32_t mark, const char *version, const char *list_version)
{
    return seen != mark && !(list_version && cache_is_older(list_version, version));
}

static void sweep_sets(struct neoset_cache *cache, uint32_t mark, const char *list_version)
{
    struct set_group *group = NULL, *next = NULL;
    HASH_ITER (hh, cache->groups, group, next)
        if (group->set && cache_is_swept(group->set_mark, mark, group->set->version, list_version))
            remove_set(cache, group);
}

void cache_sweep(struct neoset_cache *cache, enum kube_resource resource, uint32_t mark,
                 const char *list_version)
{
    if (resource == cache->kind) {
        sweep_sets(cache, mark, list_version);
    } else if (resource == KUBE_POD) {
        cache_sweep_pods(cache, mark, list_version);
        cache_sweep_users(cache, resource, mark);
    } else if (resource == KUBE_CLAIM) {
        struct claim_slot *slot = NULL, *next = NULL;
        HASH_ITER (hh, cache->claims, slot, next)
            if (cache_is_swept(slot->mark, mark, slot->cached->version, list_version))
                cache_remove_claim(cache, slot);
    } else if (resource == KUBE_REVISION) {
        cache_sweep_users(cache, resource, mark);
        struct revision_slot *slot = NULL, *next = NULL;
        HASH_ITER (hh, cache->revisions, slot, next)
            if (cache_is_swept(slot->mark, mark, slot->cached->version, list_version))
                cache_lose_revision(cache, slot);
    }
}

/* Forgets the deleted objects that a group remembers. */
static void forget_deleted(struct set_group *group, enum kube_resource resource)
{
    for (size_t i = 0; resource == KUBE_POD && i < GONE_UIDS; i++)
        str_replace(&group->gone_uids[i], NULL);
    for (size_t i = 0; resource == KUBE_REVISION && i < LOST_REVISIONS; i++)
        cached_revision_free(STEAL(group->lost[i]));
}

void cache_forget(struct neoset_cache *cache, enum kube_resource resource)
{
    cache_sweep(cache, resource, NO_LIST, NULL);
    for (struct set_group *group = cache->groups; group; group = group->hh.next)
        forget_deleted(group, resource);
}

struct neoset_cache *cache_make(void (*changed)(void *context, struct set_group *group),
                                void (*dropped)(void *context, struct set_group *group), void *context)
{
    struct neoset_cache *cache = xcalloc(1, sizeof(*cache));
    cache->kind = KUBE_NEOSET;
    cache->pool = intern_make();
    cache->changed = changed;
    cache->dropped = dropped;
    cache->context = context;
    return cache;
}

static void free_groups(struct neoset_cache *cache)
{
    struct set_group *group = cache->groups, *next = NULL;
    HASH_CLEAR(hh, cache->groups);
    for (; group; group = next) {
        next = group->hh.next;
        group_free(cache, group);
    }
}

void cache_free(struct neoset_cache *cache)
{
    if (!cache)
        return;
    FREE_TABLE(cache->selectors, selector_free);
    free_groups(cache);
    cache_free_claims(cache);
    cache_free_users(&cache->mounts);
    cache_free_users(&cache->statefulsets);
    cache_free_revisions(cache);
    intern_free(cache->pool);
    free(cache);
}
