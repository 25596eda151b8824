/* SPDX-License-Identifier: Apache-2.0
 *
 * What a release may write and delete. No I/O. */
#pragma once

#include "kube/object.h"

/* What the administrator allows outside a release's namespace. Arrays of strings, or NULL. */
struct release_policy {
    cJSON *namespaces;
    cJSON *cluster_kinds; /* "GatewayClass.gateway.networking.k8s.io"; a core kind has no suffix */
};

/* "Kind.group", or "Kind" in the core group. The caller frees it. */
char *policy_kind_name(const struct kube_resource_info *info);
/* CRDs and RBAC. */
bool policy_never_applies(const char *api_version, const char *kind);
/* namespace is ignored for a cluster-scoped kind. */
bool policy_allows(const struct release_policy *policy, const cJSON *core,
                   const struct kube_resource_info *info, const char *namespace);
/* The object holds data, records its version, or opts out: it gets no owner reference and is never deleted.
 */
bool policy_keeps(enum kube_resource resource, const cJSON *object);
bool policy_has_release_label(const cJSON *core, const cJSON *live);
/* The controlling owner reference, unless it is core; else NULL. */
const cJSON *policy_other_controller(const cJSON *core, const cJSON *live);
/* The name of the Helm release that the object belongs to, unless core takes that over; else NULL. */
const char *policy_other_helm_release(const cJSON *core, const cJSON *live);
/* This release applied the object and may delete it. */
bool policy_may_prune(const cJSON *core, enum kube_resource resource, const cJSON *live);
