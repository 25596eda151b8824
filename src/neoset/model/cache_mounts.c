/* SPDX-License-Identifier: Apache-2.0
 *
 * Which PVCs the pods of other workloads mount. Most such pods are not cached, so this keeps only their UIDs,
 * and only for PVCs whose names end in an ordinal. */
#include "neoset/model/cache_internal.h"

#include "kube/object.h"

struct mount {
    char *pod_uid;
    uint32_t mark;
};

struct mount_slot {
    UT_hash_handle hh;
    char *key; /* "<namespace>/<PVC>" */
    struct mount *items;
    size_t count;
};

static struct mount_slot *find_slot(const struct neoset_cache *cache, const char *key)
{
    struct mount_slot *slot = NULL;
    HASH_FIND_STR(cache->mounts, key, slot);
    return slot;
}

bool cache_claim_has_other_user(const struct neoset_cache *cache, const char *namespace, const char *name)
{
    CLEANUP_FREE char *key = cache_group_key(namespace, name);
    return find_slot(cache, key) != NULL;
}

static void slot_free(struct mount_slot *slot)
{
    for (size_t i = 0; i < slot->count; i++)
        free(slot->items[i].pod_uid);
    free(slot->items);
    free(slot->key);
    free(slot);
}

/* Frees the slot with its last mount. */
static void remove_mount(struct neoset_cache *cache, struct mount_slot *slot, size_t index)
{
    free(slot->items[index].pod_uid);
    slot->items[index] = slot->items[--slot->count];
    if (slot->count > 0)
        return;
    HASH_DEL(cache->mounts, slot); /* NOLINT(clang-analyzer-unix.Malloc): does not follow uthash */
    size_t length = strcspn(slot->key, "/");
    CLEANUP_FREE char *namespace = xstrndup(slot->key, length);
    cache_notify_claim_changed(cache, namespace, slot->key + length + 1);
    slot_free(slot);
}

static void set_mount(struct neoset_cache *cache, const char *key, const char *uid, bool is_mounted,
                      uint32_t mark)
{
    struct mount_slot *slot = find_slot(cache, key);
    for (size_t i = 0; slot && i < slot->count; i++) {
        if (!str_equal(slot->items[i].pod_uid, uid))
            continue;
        if (!is_mounted)
            remove_mount(cache, slot, i);
        else if (mark)
            slot->items[i].mark = mark;
        return;
    }
    if (!is_mounted)
        return;
    if (!slot) {
        slot = xcalloc(1, sizeof(*slot));
        slot->key = xstrdup(key);
        HASH_ADD_KEYPTR(hh, cache->mounts, slot->key, strlen(slot->key), slot);
    }
    APPEND(slot->items, slot->count, (struct mount){xstrdup(uid), mark});
}

void cache_note_mounts(struct neoset_cache *cache, const cJSON *pod, bool exists, uint32_t mark)
{
    const char *uid = kube_object_uid(pod), *phase = json_path_str(pod, "status", "phase", NULL);
    bool is_mounted = exists && !str_equal(phase, "Succeeded") && !str_equal(phase, "Failed") &&
                      !str_equal(json_str(kube_object_controller(pod), "kind"), "NeoSet");
    if (!uid || (!is_mounted && !cache->mounts))
        return;
    const cJSON *volume = NULL;
    cJSON_ArrayForEach (volume, json_path(pod, "spec", "volumes", NULL)) {
        const char *claim = json_path_str(volume, "persistentVolumeClaim", "claimName", NULL);
        size_t length = 0;
        int ordinal = 0;
        if (!claim || !neoset_split_pod_name(claim, &length, &ordinal))
            continue;
        CLEANUP_FREE char *key = cache_group_key(kube_object_namespace(pod), claim);
        set_mount(cache, key, uid, is_mounted, mark);
    }
}

void cache_sweep_mounts(struct neoset_cache *cache, uint32_t mark)
{
    struct mount_slot *slot = NULL, *next = NULL;
    HASH_ITER (hh, cache->mounts, slot, next) {
        for (size_t i = slot->count; i-- > 0;)
            if (slot->items[i].mark != mark) /* NOLINT(clang-analyzer-unix.Malloc): freed only at index 0 */
                remove_mount(cache, slot, i);
    }
}

void cache_free_mounts(struct neoset_cache *cache)
{
    struct mount_slot *slot = cache->mounts, *next = NULL;
    HASH_CLEAR(hh, cache->mounts);
    for (; slot; slot = next) {
        next = slot->hh.next;
        slot_free(slot);
    }
}
