/* SPDX-License-Identifier: Apache-2.0
 *
 * The informer cache of NeoSets, pods, PVCs and ControllerRevisions, grouped by NeoSet. The newest
 * resourceVersion wins, whether it comes from a watch, a list or the response to a write. No I/O.
 *
 * Each full list of a resource has a number, its mark. Cached objects that lack the mark when the list ends
 * were deleted, and are swept. */
#pragma once

#include "neoset/model/cache/object.h"
#include "neoset/model/observed/observations.h"

#include <uthash.h>

struct pod_slot {
    struct cached_pod *cached;
    uint32_t mark;   /* of the last list or watch that had the pod; 0: known only from a response */
    uint8_t outages; /* since the pod last recovered; see outage.h */
};

/* How many deleted pods and revisions a group remembers. A late response about such a pod is ignored. */
enum { GONE_UIDS = 8, LOST_REVISIONS = 4 };

/* A NeoSet, if it exists, and the pods that are named after it, whoever owns them. */
struct set_group {
    UT_hash_handle hh;
    char *key; /* "<namespace>/<name>" */
    char *namespace;
    char *name;
    struct cached_set *set; /* NULL: no NeoSet has this name */
    uint32_t set_mark;
    struct observations *observed; /* NULL while there is no set */
    struct pod_slot *pods;         /* sorted by ordinal */
    size_t pod_count;
    size_t pod_room;
    struct pod_slot *helpers; /* prefetch and hook pods; few, in any order */
    size_t helper_count;
    char *gone_uids[GONE_UIDS];
    unsigned next_gone;
    /* The most recently deleted revisions, so that one that is still in use can be recreated. Unused slots
     * are NULL. */
    struct cached_revision *lost[LOST_REVISIONS];
    unsigned next_lost;
    int64_t next_plan_boot_us; /* a large set is not planned before this time */
    void *state;               /* the controller's struct set_state */
};

struct claim_slot {
    UT_hash_handle hh;
    char *key;
    struct cached_claim *cached;
    uint32_t mark;
};
/* The PVCs whose names match a NeoSet of this name, whether or not it exists. */
struct claimant_slot {
    UT_hash_handle hh;
    char *key; /* "<namespace>/<set>" */
    struct claim_slot **items;
    size_t count;
};
struct revision_slot {
    UT_hash_handle hh;
    char *key;
    struct cached_revision *cached;
    char *set_name; /* its controller's name; for an orphan, guessed from its own name, or NULL */
    uint32_t mark;
};
/* The revisions that one uid controls, or the orphaned revisions of one namespace. */
struct owner_slot {
    UT_hash_handle hh;
    char *uid; /* of orphans: "/<namespace>" */
    struct revision_slot **items;
    size_t count;
};

/* The sets of one namespace that have one selector. */
struct selector_slot {
    UT_hash_handle hh;
    char *key; /* "<namespace>/<selector as text>" */
    struct set_group **items;
    size_t count;
};

/* The size of the table of resourceVersions seen in responses. A power of two. */
enum { ANSWERED_PLACES = 512 };

struct neoset_cache {
    enum kube_resource kind; /* of its sets: KUBE_NEOSET, unless the recorder has set KUBE_STATEFULSET */
    struct intern *pool;
    uint64_t answered[ANSWERED_PLACES]; /* hashes of resourceVersions from responses */
    struct selector_slot *selectors;
    struct set_group *groups;
    struct claim_slot *claims;
    struct claimant_slot *claimants;
    struct user_slot *mounts, *statefulsets; /* see cache_users.c */
    struct revision_slot *revisions;
    struct owner_slot *owners;
    size_t set_count;
    size_t pod_count;
    /* A group changed. */
    void (*changed)(void *context, struct set_group *group);
    /* Optional. slot->cached (NULL for a new pod) is about to become after (NULL for a deleted pod). */
    void (*pod_changing)(void *context, const struct set_group *group, struct pod_slot *slot,
                         const struct cached_pod *after);
    /* A group is about to be freed. */
    void (*dropped)(void *context, struct set_group *group);
    void *context;
};

struct neoset_cache *cache_make(void (*changed)(void *context, struct set_group *group),
                                void (*dropped)(void *context, struct set_group *group), void *context);
void cache_free(struct neoset_cache *cache);

/* NULL if the cache has nothing under this name. */
struct set_group *cache_find_group(const struct neoset_cache *cache, const char *namespace, const char *name);
struct set_group *cache_find_key(const struct neoset_cache *cache, const char *key);
/* Creates the group if it does not exist. */
struct set_group *cache_need_group(struct neoset_cache *cache, const char *namespace, const char *name);
/* The workload pod with this ordinal, or NULL. */
const struct cached_pod *cache_find_pod(const struct set_group *group, int ordinal);
/* Frees the group if it has no NeoSet, pod or controller state. */
void cache_drop_if_empty(struct neoset_cache *cache, struct set_group *group);
const struct cached_claim *cache_find_claim(const struct neoset_cache *cache, const char *namespace,
                                            const char *name);
/* The PVCs that may belong to this NeoSet, including those of scaled-down ordinals, or NULL. */
const struct claimant_slot *cache_find_claims(const struct neoset_cache *cache, const char *namespace,
                                              const char *set_name);
/* A pod that the group's NeoSet does not control mounts the PVC, or a StatefulSet has the NeoSet's name. */
bool cache_claim_has_other_user(const struct neoset_cache *cache, const struct set_group *group,
                                const char *name);
/* The revisions that uid controls; NULL: none. */
const struct owner_slot *cache_find_revisions(const struct neoset_cache *cache, const char *uid);
/* The same as an array. The caller frees it, but the revisions are borrowed. */
const struct cached_revision **cache_copy_revisions(const struct neoset_cache *cache, const char *uid,
                                                    size_t *ret_count);
/* The namespace's revisions that have no controller, or NULL. */
const struct owner_slot *cache_find_orphans(const struct neoset_cache *cache, const char *namespace);

/* The name of another NeoSet with the same selector, or NULL. Valid until the cache changes. */
const char *cache_find_same_selector(const struct neoset_cache *cache, const struct set_group *group);

/* Whether a recent response had this resourceVersion. May give false negatives. */
bool cache_may_know(const struct neoset_cache *cache, const char *version);
/* Whether the cache has this version of the NeoSet or pod, or a newer one. Reads only metadata. May give
 * false negatives. */
bool cache_knows(const struct neoset_cache *cache, enum kube_resource resource, const cJSON *object);
/* Caches an object from a list or watch, unless a newer version is cached. Ignores other resources. */
void cache_take(struct neoset_cache *cache, enum kube_resource resource, const cJSON *object, uint32_t mark,
                int64_t wall_us, int64_t boot_us);
/* Caches the object from the response to a write or GET, which may be older than the watch. If the object is
 * not cached although the watch has passed its version, it was deleted and is ignored. watch_version is NULL
 * during a list. */
void cache_take_response(struct neoset_cache *cache, enum kube_resource resource, const cJSON *object,
                         const char *watch_version, int64_t wall_us, int64_t boot_us);
/* Handles a DELETED watch event. */
void cache_drop(struct neoset_cache *cache, enum kube_resource resource, const cJSON *last_state);
/* The cached resourceVersion, or NULL. Valid until the cache changes. */
const char *cache_version(const struct neoset_cache *cache, enum kube_resource resource,
                          const char *namespace, const char *name);
/* Handles a 404 from a GET. version is cache_version() at the time of the request: anything cached since then
 * is newer than the 404, and stays. */
void cache_drop_name(struct neoset_cache *cache, enum kube_resource resource, const char *namespace,
                     const char *name, const char *version);
/* Forgets all about a resource, including deletions. For when resourceVersions go back, as after an etcd
 * restore. */
void cache_forget(struct neoset_cache *cache, enum kube_resource resource);
/* Call when a full list ends. Removes the objects without its mark, unless they are newer than
 * list_version. */
void cache_sweep(struct neoset_cache *cache, enum kube_resource resource, uint32_t mark,
                 const char *list_version);
