/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/cache_internal.h"

#include "kube/object.h"

/* The index of the first pod with this ordinal or a higher one. */
static size_t pod_index(const struct set_group *group, int ordinal)
{
    return COUNT_LEADING(group->pods, group->pod_count, slot, slot->cached->ordinal < ordinal);
}

static struct pod_slot *pod_slot(const struct set_group *group, int ordinal)
{
    size_t place = pod_index(group, ordinal);
    return place < group->pod_count && group->pods[place].cached->ordinal == ordinal ? &group->pods[place]
                                                                                     : NULL;
}

const struct cached_pod *cache_find_pod(const struct set_group *group, int ordinal)
{
    const struct pod_slot *slot = pod_slot(group, ordinal);
    return slot ? slot->cached : NULL;
}

static struct pod_slot *insert_pod(struct neoset_cache *cache, struct set_group *group, int ordinal)
{
    size_t place = pod_index(group, ordinal);
    if (group->pod_count == group->pod_room) {
        group->pod_room = MAX(group->pod_room + group->pod_room / 2, (size_t)4);
        group->pods = xreallocarray(group->pods, group->pod_room, sizeof(*group->pods));
    }
    memmove(group->pods + place + 1, group->pods + place, (group->pod_count - place) * sizeof(*group->pods));
    group->pod_count++;
    cache->pod_count++;
    group->pods[place] = (struct pod_slot){0};
    return &group->pods[place];
}

static void remove_pod(struct neoset_cache *cache, struct set_group *group, struct pod_slot *slot)
{
    if (cache->pod_changing)
        cache->pod_changing(cache->context, group, slot, NULL);
    if (group->observed)
        neoset_forget_pod(group->observed, slot->cached->ordinal);
    cached_pod_free(slot->cached);
    size_t place = (size_t)(slot - group->pods);
    memmove(slot, slot + 1, (group->pod_count - place - 1) * sizeof(*slot));
    group->pod_count--;
    cache->pod_count--;
    cache_notify_changed(cache, group);
    cache_drop_if_empty(cache, group);
}

static bool is_known_gone(const struct set_group *group, const char *uid)
{
    return ANY(gone, group->gone_uids, GONE_UIDS, *gone && str_equal(*gone, uid));
}

static void note_gone(struct set_group *group, const char *uid)
{
    if (!uid || is_known_gone(group, uid))
        return;
    str_replace(&group->gone_uids[group->next_gone], uid);
    group->next_gone = (group->next_gone + 1) % GONE_UIDS;
}

/* Whether object is newer than the cached pod (slot may be NULL) and not known to be deleted. Also records a
 * nonzero mark in the slot. */
static bool is_newer_version(const struct set_group *group, struct pod_slot *slot, const cJSON *object,
                             uint32_t mark)
{
    if (slot && mark)
        slot->mark = mark;
    bool is_known = slot && cache_is_known(object, slot->cached->uid, slot->cached->version);
    return !is_known && !is_known_gone(group, kube_object_uid(object));
}

/* The group for a helper pod's name. NULL for another name, or if the group does not exist. */
static struct set_group *group_of_helper(const struct neoset_cache *cache, const char *namespace,
                                         const char *name)
{
    size_t length = 0;
    if (!name || !neoset_split_helper_name(name, &length))
        return NULL;
    CLEANUP_FREE char *set_name = xstrndup(name, length);
    return cache_find_group(cache, namespace, set_name);
}

static struct pod_slot *helper_slot(const struct set_group *group, const char *name)
{
    EACH_MUTABLE (helper, group->helpers, group->helper_count)
        if (str_equal(helper->cached->name, name))
            return helper;
    return NULL;
}

static void remove_helper(struct neoset_cache *cache, struct set_group *group, struct pod_slot *slot)
{
    cached_pod_free(slot->cached);
    *slot = group->helpers[--group->helper_count];
    cache_notify_changed(cache, group);
    cache_drop_if_empty(cache, group);
}

/* A pod without its label is not a helper pod, whatever its name. */
static bool is_labelled(const cJSON *object)
{
    size_t length = 0;
    bool is_hook = neoset_split_hook_name(kube_object_name(object), &length);
    return kube_object_label(object, is_hook ? NEOSET_HOOK_LABEL : NEOSET_PREFETCH_LABEL) != NULL;
}

static void take_helper(struct neoset_cache *cache, const cJSON *object, uint32_t mark, int64_t boot_us)
{
    const char *name = kube_object_name(object);
    size_t length = 0;
    ENSURE(neoset_split_helper_name(name, &length));
    CLEANUP_FREE char *set_name = xstrndup(name, length);
    if (!is_labelled(object)) {
        struct set_group *known = cache_find_group(cache, kube_object_namespace(object), set_name);
        struct pod_slot *lost = known ? helper_slot(known, name) : NULL;
        if (lost)
            remove_helper(cache, known, lost);
        return;
    }
    struct set_group *group = cache_need_group(cache, kube_object_namespace(object), set_name);
    struct pod_slot *slot = helper_slot(group, name);
    if (!is_newer_version(group, slot, object, mark))
        return;
    struct cached_pod *cached = cached_pod_make(cache->pool, object);
    ENSURE(cached != NULL);
    if (slot)
        cached_pod_free(slot->cached);
    else
        slot = APPEND(group->helpers, group->helper_count, (struct pod_slot){.mark = mark});
    slot->cached = cached;
    if (group->observed)
        neoset_observe_prefetch(group->observed, cached, boot_us);
    cache_notify_changed(cache, group);
}

/* The group for a workload pod's name, and its ordinal. NULL for another name, or if the group does not
 * exist. */
static struct set_group *group_of_pod(const struct neoset_cache *cache, const char *namespace,
                                      const char *name, int *ret_ordinal)
{
    size_t length = 0;
    if (!name || !neoset_split_pod_name(name, &length, ret_ordinal))
        return NULL;
    CLEANUP_FREE char *set_name = xstrndup(name, length);
    return cache_find_group(cache, namespace, set_name);
}

void cache_take_pod(struct neoset_cache *cache, const cJSON *object, uint32_t mark, int64_t wall_us,
                    int64_t boot_us)
{
    const char *name = kube_object_name(object), *namespace = kube_object_namespace(object);
    if (!name)
        return;
    if (!cache_is_older(kube_object_version(object), cache_pod_version(cache, namespace, name)))
        cache_note_mounts(cache, object, true, mark);
    size_t length = 0;
    if (neoset_split_helper_name(name, &length)) {
        take_helper(cache, object, mark, boot_us);
        return;
    }
    int ordinal = -1;
    if (!neoset_split_pod_name(name, &length, &ordinal))
        return;
    CLEANUP_FREE char *set_name = xstrndup(name, length);
    struct set_group *group = cache_need_group(cache, namespace, set_name);
    struct pod_slot *slot = pod_slot(group, ordinal);
    if (!is_newer_version(group, slot, object, mark))
        return;
    struct cached_pod *cached = cached_pod_make(cache->pool, object);
    ENSURE(cached && cached->ordinal == ordinal);
    if (cache->pod_changing)
        cache->pod_changing(cache->context, group, slot ?: &(struct pod_slot){0}, cached);
    if (slot) {
        if (group->observed && !str_equal(slot->cached->uid, cached->uid))
            neoset_forget_pod(group->observed, cached->ordinal);
        else if (group->observed)
            neoset_observe_pod_change(group->observed, slot->cached, cached, boot_us);
        cached_pod_free(slot->cached);
    } else {
        slot = insert_pod(cache, group, ordinal);
        slot->mark = mark;
    }
    slot->cached = cached;
    if (group->observed)
        neoset_observe_pod(group->observed, cached, wall_us, boot_us);
    cache_notify_changed(cache, group);
}

/* Finds a workload pod, never a helper pod. */
static const struct pod_slot *find_pod(const struct neoset_cache *cache, const char *namespace,
                                       const char *name)
{
    int ordinal = -1;
    const struct set_group *group = group_of_pod(cache, namespace, name, &ordinal);
    return group ? pod_slot(group, ordinal) : NULL;
}

/* Skips helper pods: there are too few for this shortcut to matter. */
bool cache_knows_pod_state(const struct neoset_cache *cache, const cJSON *object)
{
    const struct pod_slot *slot = find_pod(cache, kube_object_namespace(object), kube_object_name(object));
    return slot && cache_is_known(object, slot->cached->uid, slot->cached->version);
}

const char *cache_pod_version(const struct neoset_cache *cache, const char *namespace, const char *name)
{
    const struct set_group *group = group_of_helper(cache, namespace, name);
    const struct pod_slot *slot = group ? helper_slot(group, name) : find_pod(cache, namespace, name);
    return slot ? slot->cached->version : NULL;
}

/* If uid is NULL, drops any pod of this name. */
void cache_drop_pod(struct neoset_cache *cache, const char *namespace, const char *name, const char *uid)
{
    int ordinal = -1;
    struct set_group *helping = group_of_helper(cache, namespace, name);
    struct set_group *group = helping ?: group_of_pod(cache, namespace, name, &ordinal);
    if (!group)
        return;
    struct pod_slot *slot = helping ? helper_slot(group, name) : pod_slot(group, ordinal);
    note_gone(group, uid ?: (slot ? slot->cached->uid : NULL));
    if (!slot || (uid && !str_equal(slot->cached->uid, uid)))
        return;
    if (helping)
        remove_helper(cache, group, slot);
    else
        remove_pod(cache, group, slot);
}

void cache_sweep_pods(struct neoset_cache *cache, uint32_t mark, const char *list_version)
{
    struct set_group *group = NULL, *next = NULL;
    HASH_ITER (hh, cache->groups, group, next) {
        /* Iterates backwards, because a group without a NeoSet is freed with its last pod. */
        size_t pods = group->pod_count;
        for (size_t i = group->helper_count; i > 0; i--) {
            bool is_last = pods == 0 && group->helper_count == 1;
            if (cache_is_swept(group->helpers[i - 1].mark, mark, group->helpers[i - 1].cached->version,
                               list_version))
                remove_helper(cache, group, &group->helpers[i - 1]);
            if (is_last)
                break;
        }
        for (size_t i = pods; i > 0; i--)
            if (cache_is_swept(group->pods[i - 1].mark, mark, group->pods[i - 1].cached->version,
                               list_version))
                remove_pod(cache, group, &group->pods[i - 1]);
    }
}
