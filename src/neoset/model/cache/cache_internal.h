/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by cache.c (groups, NeoSets and selectors) and the other cache_*.c. */
#pragma once

#include "neoset/model/cache/cache.h"

char *cache_group_key(const char *namespace, const char *name);
void cache_notify_changed(struct neoset_cache *cache, struct set_group *group);
/* Whether object is the cached version or an older one. The watch repeats what the responses to writes have
 * already delivered. */
bool cache_is_known(const cJSON *object, const char *known_uid, const char *known_version);
bool cache_is_older(const char *version, const char *than);
bool cache_is_swept(uint32_t seen, uint32_t mark, const char *version, const char *list_version);
void cache_take_pod(struct neoset_cache *cache, const cJSON *object, uint32_t mark, int64_t wall_us,
                    int64_t boot_us);
/* The same check against the cached pod. Reads only metadata. */
bool cache_knows_pod_state(const struct neoset_cache *cache, const cJSON *object);
/* NULL if no workload pod or prefetch pod of this name is cached. */
const char *cache_pod_version(const struct neoset_cache *cache, const char *namespace, const char *name);
void cache_drop_pod(struct neoset_cache *cache, const char *namespace, const char *name, const char *uid);
void cache_sweep_pods(struct neoset_cache *cache, uint32_t mark, const char *list_version);
/* exists is false for a deleted object. */
void cache_note_mounts(struct neoset_cache *cache, const cJSON *pod, bool exists, uint32_t mark);
void cache_note_statefulset(struct neoset_cache *cache, const cJSON *revision, bool exists, uint32_t mark);
void cache_sweep_users(struct neoset_cache *cache, enum kube_resource resource, uint32_t mark);
void cache_free_users(struct user_slot **index);
void cache_notify_claim_changed(struct neoset_cache *cache, const char *namespace, const char *claim_name);
void cache_take_claim(struct neoset_cache *cache, const cJSON *object, uint32_t mark);
struct claim_slot *cache_find_claim_slot(const struct neoset_cache *cache, const char *namespace,
                                         const char *name);
void cache_remove_claim(struct neoset_cache *cache, struct claim_slot *slot);
void cache_take_revision(struct neoset_cache *cache, const cJSON *object, uint32_t mark);
struct revision_slot *cache_find_revision_slot(const struct neoset_cache *cache, const char *namespace,
                                               const char *name);
/* Removes a deleted revision, which moves to its group's `lost`. */
void cache_lose_revision(struct neoset_cache *cache, struct revision_slot *slot);
void cache_free_claims(struct neoset_cache *cache);
void cache_free_revisions(struct neoset_cache *cache);
