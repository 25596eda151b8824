/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/cache_internal.h"

#include "kube/object.h"

void cache_notify_claim_changed(struct neoset_cache *cache, const char *namespace, const char *claim_name)
{
    size_t position = 0;
    char *set_name = NULL;
    while ((set_name = neoset_claim_next_set(claim_name, &position)) != NULL) {
        struct set_group *group = cache_find_group(cache, namespace, set_name);
        if (group && group->set)
            cache_notify_changed(cache, group);
        free(set_name);
    }
}

static struct claimant_slot *find_claimant(const struct neoset_cache *cache, const char *namespace,
                                           const char *set_name)
{
    CLEANUP_FREE char *key = cache_group_key(namespace, set_name);
    struct claimant_slot *claimant = NULL;
    HASH_FIND_STR(cache->claimants, key, claimant);
    return claimant;
}

const struct claimant_slot *cache_find_claims(const struct neoset_cache *cache, const char *namespace,
                                              const char *set_name)
{
    return find_claimant(cache, namespace, set_name);
}

static void link_claimant(struct neoset_cache *cache, const char *set_name, struct claim_slot *slot)
{
    struct claimant_slot *claimant = find_claimant(cache, slot->cached->namespace, set_name);
    if (!claimant) {
        claimant = xcalloc(1, sizeof(*claimant));
        claimant->key = cache_group_key(slot->cached->namespace, set_name);
        HASH_ADD_KEYPTR(hh, cache->claimants, claimant->key, strlen(claimant->key), claimant);
    }
    APPEND(claimant->items, claimant->count, slot);
}

static void claimant_free(struct claimant_slot *claimant)
{
    free(claimant->items);
    free(claimant->key);
    free(claimant);
}

static void unlink_claimant(struct neoset_cache *cache, const char *set_name, const struct claim_slot *slot)
{
    struct claimant_slot *claimant = find_claimant(cache, slot->cached->namespace, set_name);
    ENSURE(claimant != NULL);
    for (size_t i = 0; i < claimant->count; i++)
        if (claimant->items[i] == slot)
            claimant->items[i] = claimant->items[--claimant->count];
    if (claimant->count > 0)
        return;
    HASH_DEL(cache->claimants, claimant);
    claimant_free(claimant);
}

/* Adds the PVC to, or removes it from, the index of each NeoSet name that its name matches. */
static void index_claim(struct neoset_cache *cache, struct claim_slot *slot, bool is_there)
{
    size_t position = 0;
    char *set_name = NULL;
    while ((set_name = neoset_claim_next_set(slot->cached->name, &position)) != NULL) {
        if (is_there)
            link_claimant(cache, set_name, slot);
        else
            unlink_claimant(cache, set_name, slot);
        free(set_name);
    }
}

struct claim_slot *cache_find_claim_slot(const struct neoset_cache *cache, const char *namespace,
                                         const char *name)
{
    CLEANUP_FREE char *key = cache_group_key(namespace, name);
    struct claim_slot *slot = NULL;
    HASH_FIND_STR(cache->claims, key, slot);
    return slot;
}

const struct cached_claim *cache_find_claim(const struct neoset_cache *cache, const char *namespace,
                                            const char *name)
{
    const struct claim_slot *slot = cache_find_claim_slot(cache, namespace, name);
    return slot ? slot->cached : NULL;
}

void cache_take_claim(struct neoset_cache *cache, const cJSON *object, uint32_t mark)
{
    const char *name = kube_object_name(object);
    if (!name)
        return;
    struct claim_slot *slot = cache_find_claim_slot(cache, kube_object_namespace(object), name);
    if (slot && mark)
        slot->mark = mark;
    if (slot && cache_is_known(object, slot->cached->uid, slot->cached->version))
        return;
    struct cached_claim *cached = cached_claim_make(cache->pool, object);
    ENSURE(cached != NULL);
    if (slot) {
        cached_claim_free(slot->cached); /* the new one has the same name */
    } else {
        slot = xcalloc(1, sizeof(*slot));
        slot->key = cache_group_key(cached->namespace, cached->name);
        slot->mark = mark;
        HASH_ADD_KEYPTR(hh, cache->claims, slot->key, strlen(slot->key), slot);
    }
    bool is_new = !slot->cached;
    slot->cached = cached;
    if (is_new)
        index_claim(cache, slot, true);
    cache_notify_claim_changed(cache, cached->namespace, cached->name);
}

static void claim_slot_free(struct claim_slot *slot)
{
    cached_claim_free(slot->cached);
    free(slot->key);
    free(slot);
}

void cache_remove_claim(struct neoset_cache *cache, struct claim_slot *slot)
{
    index_claim(cache, slot, false);
    HASH_DEL(cache->claims, slot); /* NOLINT(clang-analyzer-unix.Malloc): does not follow uthash */
    cache_notify_claim_changed(cache, slot->cached->namespace, slot->cached->name);
    claim_slot_free(slot);
}

void cache_free_claims(struct neoset_cache *cache)
{
    FREE_TABLE(cache->claimants, claimant_free);
    FREE_TABLE(cache->claims, claim_slot_free);
}

static struct owner_slot *find_owner(const struct neoset_cache *cache, const char *uid)
{
    struct owner_slot *owner = NULL;
    HASH_FIND_STR(cache->owners, uid, owner);
    return owner;
}

const struct owner_slot *cache_find_revisions(const struct neoset_cache *cache, const char *uid)
{
    return find_owner(cache, uid);
}

const struct cached_revision **cache_copy_revisions(const struct neoset_cache *cache, const char *uid,
                                                    size_t *ret_count)
{
    const struct owner_slot *owner = cache_find_revisions(cache, uid);
    size_t count = owner ? owner->count : 0;
    const struct cached_revision **revisions = xcalloc(count + 1, sizeof(*revisions));
    for (size_t i = 0; i < count; i++)
        revisions[i] = owner->items[i]->cached;
    *ret_count = count;
    return revisions;
}

const struct owner_slot *cache_find_orphans(const struct neoset_cache *cache, const char *namespace)
{
    CLEANUP_FREE char *key = xasprintf("/%s", namespace);
    return find_owner(cache, key);
}

/* The key for orphans cannot collide with a uid, because no uid begins with a slash. */
static char *owner_key(const struct cached_revision *cached)
{
    return cached->owner_uid ? xstrdup(cached->owner_uid) : xasprintf("/%s", cached->namespace ?: "");
}

static void link_owner(struct neoset_cache *cache, struct revision_slot *slot)
{
    CLEANUP_FREE char *key = owner_key(slot->cached);
    struct owner_slot *owner = find_owner(cache, key);
    if (!owner) {
        owner = xcalloc(1, sizeof(*owner));
        owner->uid = STEAL(key);
        HASH_ADD_KEYPTR(hh, cache->owners, owner->uid, strlen(owner->uid), owner);
    }
    APPEND(owner->items, owner->count, slot);
}

static void owner_free(struct owner_slot *owner)
{
    free(owner->items);
    free(owner->uid);
    free(owner);
}

static void unlink_owner(struct neoset_cache *cache, const struct revision_slot *slot)
{
    CLEANUP_FREE char *key = owner_key(slot->cached);
    struct owner_slot *owner = find_owner(cache, key);
    ENSURE(owner != NULL);
    for (size_t i = 0; i < owner->count; i++)
        if (owner->items[i] == slot)
            owner->items[i] = owner->items[--owner->count];
    if (owner->count > 0)
        return;
    HASH_DEL(cache->owners, owner);
    owner_free(owner);
}

struct revision_slot *cache_find_revision_slot(const struct neoset_cache *cache, const char *namespace,
                                               const char *name)
{
    CLEANUP_FREE char *key = cache_group_key(namespace, name);
    struct revision_slot *slot = NULL;
    HASH_FIND_STR(cache->revisions, key, slot);
    return slot;
}

static void notify_revision_changed(struct neoset_cache *cache, const struct revision_slot *slot)
{
    struct set_group *group =
        slot->set_name ? cache_find_group(cache, slot->cached->namespace, slot->set_name) : NULL;
    if (group && group->set)
        cache_notify_changed(cache, group);
}

/* "db-5f6d8c" -> "db", the NeoSet that an orphan may have belonged to, or NULL. The caller frees it. */
static char *set_of_revision(const char *name)
{
    const char *dash = strrchr(name, '-');
    return dash && dash > name ? xstrndup(name, (size_t)(dash - name)) : NULL;
}

static void revision_slot_free(struct revision_slot *slot)
{
    cached_revision_free(slot->cached);
    free(slot->set_name);
    free(slot->key);
    free(slot);
}

static void remove_revision(struct neoset_cache *cache, struct revision_slot *slot)
{
    HASH_DEL(cache->revisions, slot);
    unlink_owner(cache, slot);
    notify_revision_changed(cache, slot);
    revision_slot_free(slot);
}

void cache_lose_revision(struct neoset_cache *cache, struct revision_slot *slot)
{
    struct set_group *group =
        slot->set_name ? cache_find_group(cache, slot->cached->namespace, slot->set_name) : NULL;
    HASH_DEL(cache->revisions, slot);
    unlink_owner(cache, slot);
    if (group && group->set && str_equal(slot->cached->owner_uid, group->set->uid)) {
        struct cached_revision **place = &group->lost[group->next_lost++ % LOST_REVISIONS];
        cached_revision_free(*place);
        *place = STEAL(slot->cached);
        cache_notify_changed(cache, group);
    }
    revision_slot_free(slot);
}

static bool names_set(const struct neoset_cache *cache, const cJSON *owner)
{
    return str_equal(json_str(owner, "kind"), kube_resource_id(cache->kind)) && json_str(owner, "uid") &&
           json_str(owner, "name");
}

/* Only orphans and the revisions of the cache's own sets are kept. Other workloads, such as DaemonSets, can
 * have thousands more. */
void cache_take_revision(struct neoset_cache *cache, const cJSON *object, uint32_t mark)
{
    const cJSON *controller = kube_object_controller(object);
    bool is_ours = !controller || names_set(cache, controller);
    const char *name = kube_object_name(object);
    if (!name)
        return;
    struct revision_slot *slot = cache_find_revision_slot(cache, kube_object_namespace(object), name);
    if (slot && mark)
        slot->mark = mark;
    if (slot && cache_is_known(object, slot->cached->uid, slot->cached->version))
        return;
    cache_note_statefulset(cache, object, true, mark);
    if (slot)
        remove_revision(cache, slot);
    if (!is_ours)
        return;
    struct cached_revision *cached = cached_revision_make(cache->pool, object);
    ENSURE(cached && (cached->owner_uid || !controller));
    slot = xcalloc(1, sizeof(*slot));
    slot->key = cache_group_key(cached->namespace, cached->name);
    slot->cached = cached;
    slot->set_name = controller ? xstrdup(json_str(controller, "name")) : set_of_revision(name);
    slot->mark = mark;
    HASH_ADD_KEYPTR(hh, cache->revisions, slot->key, strlen(slot->key), slot);
    link_owner(cache, slot);
    notify_revision_changed(cache, slot);
}

void cache_free_revisions(struct neoset_cache *cache)
{
    FREE_TABLE(cache->owners, owner_free);
    FREE_TABLE(cache->revisions, revision_slot_free);
}
