/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks whether the API server serves a resource. Sends one GET and caches nothing. */
#pragma once

#include "kube/client.h"

/* Where an API version lists its resources: "/apis/apps/v1" for "apps/v1". The caller frees it. */
char *kube_discovery_path(const char *api_version);
/* Finds a kind in the response from that path. Errors: NOT_FOUND; TOO_LARGE as for kube_resource_intern(). */
int kube_discovery_find(const cJSON *list, const char *api_version, const char *kind,
                        enum kube_resource *ret);
/* From the response of /version: 37 for Kubernetes 1.37, or 0 if it does not say. */
int kube_version_minor(const cJSON *version);

enum kube_served {
    KUBE_SERVED,
    KUBE_NOT_SERVED,     /* the CRD is missing, or this version is not served */
    KUBE_SERVED_UNKNOWN, /* discovery failed */
};

/* Unless served is KUBE_SERVED, sentence says what is wrong and what to do; otherwise it is NULL. It is valid
 * only during the callback. */
typedef void kube_discover_done(void *context, enum kube_served served, const char *sentence);
void kube_discover(struct kube_client *client, enum kube_resource resource, int64_t timeout_us,
                   kube_discover_done *done, void *context);
