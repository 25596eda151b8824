/* SPDX-License-Identifier: Apache-2.0
 *
 * Every kind that the API server serves, from aggregated discovery. A refresh makes two conditional requests
 * and reads the server version. To look up a single API version, use discovery.h. */
#pragma once

#include "kube/client.h"

struct kube_catalog;

struct kube_catalog_kind {
    struct kube_resource_info info;
    const char *api_version; /* "apps/v1" */
    bool is_preferred;       /* the most preferred version of its group that has this kind */
    bool can_list, can_delete;
};

struct kube_catalog *kube_catalog_make(struct kube_client *client);
/* Cancels a refresh. Accepts NULL. */
void kube_catalog_free(struct kube_catalog *catalog);

/* problem is NULL on success. After a failure the catalog keeps what it had. */
typedef void kube_catalog_done(void *context, const char *problem);
/* Callers that overlap share one refresh. done must not free the catalog. */
void kube_catalog_refresh(struct kube_catalog *catalog, kube_catalog_done *done, void *context);
/* Drops the pending callbacks that have this context. */
void kube_catalog_forget(struct kube_catalog *catalog, const void *context);

/* Errors: NOT_FOUND when the kind is not served; TOO_LARGE as for kube_resource_intern(). */
int kube_catalog_find(const struct kube_catalog *catalog, const char *api_version, const char *kind,
                      enum kube_resource *ret);
/* The same at the preferred version. group is "" for the core group. */
int kube_catalog_find_kind(const struct kube_catalog *catalog, const char *group, const char *kind,
                           enum kube_resource *ret);
/* "1.34.2", without a vendor's suffix; NULL before the first successful refresh. */
const char *kube_catalog_server_version(const struct kube_catalog *catalog);
/* The array is valid until the event loop runs again. */
const struct kube_catalog_kind *kube_catalog_kinds(const struct kube_catalog *catalog, size_t *ret_count);
/* An API version whose aggregated server does not respond, or NULL. It keeps its last known kinds. */
const char *kube_catalog_stale(const struct kube_catalog *catalog);
/* "apps/v1,apps/v1/Deployment,...", sorted, as Helm's --api-versions takes it. The caller frees it. */
char *kube_catalog_api_versions(const struct kube_catalog *catalog);
