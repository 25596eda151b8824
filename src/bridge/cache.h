/* SPDX-License-Identifier: Apache-2.0
 *
 * The objects of one resource, kept current by a watch. */
#pragma once

#include "kube/watch.h"

struct bridge_cache {
    enum kube_resource resource;
    struct kube_watch *watch;
    /* {GROUP: {NAME: object}}. GROUP is the namespace; for pods, "NAMESPACE/NAME" without the ordinal. */
    cJSON *groups;
    cJSON *listing;    /* replaces groups when the list in progress ends */
    const char *state; /* "loading", "live", "forbidden", "missing" (no CRD) or "disconnected" */
    char *problem;     /* NULL while loading or live */
    uint64_t changes;
};

/* The cache must not move until it is stopped. */
void bridge_cache_start(struct bridge_cache *cache, struct kube_client *client,
                        const struct kube_watch_spec *spec);
/* The server has failed another request. A live cache is out of date until it has listed again. */
void bridge_cache_doubt(struct bridge_cache *cache, const char *problem);
void bridge_cache_stop(struct bridge_cache *cache);
