/* SPDX-License-Identifier: Apache-2.0
 *
 * Evidence that another workload uses a PVC, from objects that are not cached themselves: a pod that mounts
 * it, or a ControllerRevision of the StatefulSet that it is named after. A StatefulSet has revisions also
 * while it has no pod. Only UIDs are kept. */
#include "neoset/model/cache/cache_internal.h"

#include "kube/object.h"

struct user {
    char *uid;
    char *controller_uid; /* or NULL */
    uint32_t mark;
};

struct user_slot {
    UT_hash_handle hh;
    char *key; /* "<namespace>/<PVC>" for pods, "<namespace>/<StatefulSet>" for revisions */
    struct user *items;
    size_t count;
};

static struct user_slot **index_of(struct neoset_cache *cache, enum kube_resource resource)
{
    return resource == KUBE_POD ? &cache->mounts : &cache->statefulsets;
}

static struct user_slot *find_slot(struct user_slot *index, const char *key)
{
    struct user_slot *slot = NULL;
    HASH_FIND_STR(index, key, slot);
    return slot;
}

bool cache_claim_has_other_user(const struct neoset_cache *cache, const struct set_group *group,
                                const char *name)
{
    if (find_slot(cache->statefulsets, group->key))
        return true;
    CLEANUP_FREE char *key = cache_group_key(group->namespace, name);
    const struct user_slot *slot = find_slot(cache->mounts, key);
    return slot && ANY(user, slot->items, slot->count, !str_equal(user->controller_uid, group->set->uid));
}

static void user_done(struct user *user)
{
    free(user->uid);
    free(user->controller_uid);
}

static void slot_free(struct user_slot *slot)
{
    EACH_MUTABLE (user, slot->items, slot->count)
        user_done(user);
    free(slot->items);
    free(slot->key);
    free(slot);
}

static void notify(struct neoset_cache *cache, enum kube_resource resource, const char *key)
{
    size_t length = strcspn(key, "/");
    CLEANUP_FREE char *namespace = xstrndup(key, length);
    struct set_group *group = cache_find_key(cache, key);
    if (resource == KUBE_POD)
        cache_notify_claim_changed(cache, namespace, key + length + 1);
    else if (group && group->set)
        cache_notify_changed(cache, group);
}

/* Frees the slot with its last user. */
static void remove_user(struct neoset_cache *cache, enum kube_resource resource, struct user_slot *slot,
                        size_t at)
{
    struct user_slot **index = index_of(cache, resource);
    user_done(&slot->items[at]);
    slot->items[at] = slot->items[--slot->count];
    notify(cache, resource, slot->key);
    if (slot->count > 0)
        return;
    HASH_DEL(*index, slot); /* NOLINT(clang-analyzer-unix.Malloc): does not follow uthash */
    slot_free(slot);
}

/* Notes whether the object is a user of what `name` names. */
static void set_user(struct neoset_cache *cache, enum kube_resource resource, const cJSON *object,
                     const char *name, bool is_user, uint32_t mark)
{
    struct user_slot **index = index_of(cache, resource);
    const char *uid = kube_object_uid(object), *controller_uid = kube_object_controller_uid(object);
    if (!uid || (!is_user && !*index))
        return;
    CLEANUP_FREE char *key = cache_group_key(kube_object_namespace(object), name);
    struct user_slot *slot = find_slot(*index, key);
    for (size_t i = 0; slot && i < slot->count; i++) {
        if (!str_equal(slot->items[i].uid, uid))
            continue;
        str_replace(&slot->items[i].controller_uid, controller_uid);
        slot->items[i].mark = mark ?: slot->items[i].mark;
        if (!is_user)
            remove_user(cache, resource, slot, i);
        return;
    }
    if (!is_user)
        return;
    if (!slot) {
        slot = xcalloc(1, sizeof(*slot));
        slot->key = STEAL(key);
        HASH_ADD_KEYPTR(hh, *index, slot->key, strlen(slot->key), slot);
    }
    APPEND(slot->items, slot->count, (struct user){xstrdup(uid), xstrdup_or_null(controller_uid), mark});
}

static bool is_controlled_by(const cJSON *object, const char *kind)
{
    return str_equal(json_str(kube_object_controller(object), "kind"), kind);
}

/* Notes which PVCs with an ordinal in their name the pod mounts. A NeoSet's pod that mounts its own PVC, as
 * db-0 does data-db-0, is left out. Most mounts are of that kind, and the planner finds out by itself if two
 * NeoSets use the same PVC names. */
void cache_note_mounts(struct neoset_cache *cache, const cJSON *pod, bool exists, uint32_t mark)
{
    const char *phase = json_str(pod, "status", "phase");
    bool may_run = exists && !IS_ONE_OF(phase, "Succeeded", "Failed");
    bool is_of_set = is_controlled_by(pod, kube_resource_id(cache->kind));
    JSON_EACH (volume, json_get(pod, "spec", "volumes")) {
        const char *claim = json_str(volume, "persistentVolumeClaim", "claimName");
        if (!claim || neoset_pod_ordinal(claim) < 0)
            continue;
        bool is_other_user = may_run && !(is_of_set && str_ends_with(claim, kube_object_name(pod)));
        set_user(cache, KUBE_POD, pod, claim, is_other_user, mark);
    }
}

void cache_note_statefulset(struct neoset_cache *cache, const cJSON *revision, bool exists, uint32_t mark)
{
    /* An orphaned revision no longer names its StatefulSet, except in its own name. */
    const char *name = kube_object_name(revision), *dash = strrchr(name, '-');
    CLEANUP_FREE char *owner = dash ? xstrndup(name, (size_t)(dash - name)) : NULL;
    if (owner)
        set_user(cache, KUBE_REVISION, revision, owner, exists && is_controlled_by(revision, "StatefulSet"),
                 mark);
}

void cache_sweep_users(struct neoset_cache *cache, enum kube_resource resource, uint32_t mark)
{
    struct user_slot *slot = NULL, *next = NULL;
    HASH_ITER (hh, *index_of(cache, resource), slot, next) {
        for (size_t i = slot->count; i-- > 0;)
            if (slot->items[i].mark != mark) /* NOLINT(clang-analyzer-unix.Malloc): freed only at index 0 */
                remove_user(cache, resource, slot, i);
    }
}

void cache_free_users(struct user_slot **index)
{
    FREE_TABLE(*index, slot_free);
}
