/* SPDX-License-Identifier: Apache-2.0
 *
 * The API resources that neoset uses, and their URL paths. Paths are percent-encoded and have no length
 * limit. */
#pragma once

#include "base/error.h"

/* X(name, kind, group, version, plural, namespaced) */
#define KUBE_RESOURCES(X)                                                                                    \
    X(NEOSET, "NeoSet", "apps.neo.io", "v1alpha1", "neosets", true)                                          \
    X(POD, "Pod", "", "v1", "pods", true)                                                                    \
    X(CLAIM, "PersistentVolumeClaim", "", "v1", "persistentvolumeclaims", true)                              \
    X(EVENT, "Event", "", "v1", "events", true)                                                              \
    X(REVISION, "ControllerRevision", "apps", "v1", "controllerrevisions", true)                             \
    X(STATEFULSET, "StatefulSet", "apps", "v1", "statefulsets", true)                                        \
    X(CLASS, "StorageClass", "storage.k8s.io", "v1", "storageclasses", false)                                \
    X(QUOTA, "ResourceQuota", "", "v1", "resourcequotas", true)                                              \
    X(LEASE, "Lease", "coordination.k8s.io", "v1", "leases", true)                                           \
    X(DEFINITION, "CustomResourceDefinition", "apiextensions.k8s.io", "v1", "customresourcedefinitions",     \
      false)                                                                                                 \
    X(SECRET, "Secret", "", "v1", "secrets", true)                                                           \
    X(CONFIGMAP, "ConfigMap", "", "v1", "configmaps", true)                                                  \
    X(JOB, "Job", "batch", "v1", "jobs", true)                                                               \
    X(GITLABCORE, "GitLabCore", "apps.gitlab.com", "v2alpha1", "gitlabcores", true)                          \
    X(GITLABSECRETS, "GitLabSecrets", "apps.gitlab.com", "v2alpha1", "gitlabsecrets", true)                  \
    X(BUDGET, "PodDisruptionBudget", "policy", "v1", "poddisruptionbudgets", true)                           \
    X(USER_REVIEW, "SelfSubjectReview", "authentication.k8s.io", "v1", "selfsubjectreviews", false)          \
    X(RULES_REVIEW, "SelfSubjectRulesReview", "authorization.k8s.io", "v1", "selfsubjectrulesreviews",       \
      false)                                                                                                 \
    X(SELF_REVIEW, "SelfSubjectAccessReview", "authorization.k8s.io", "v1", "selfsubjectaccessreviews", false)

enum kube_resource {
#define X(name, kind, group, version, plural, namespaced) KUBE_##name,
    KUBE_RESOURCES(X)
#undef X
        KUBE_RESOURCE_COUNT,
};

struct kube_resource_info {
    const char *kind;
    const char *group; /* "" for the core group */
    const char *version;
    const char *plural;
    bool namespaced;
};

const struct kube_resource_info *kube_resource_info(enum kube_resource resource);
/* The name of a kind in the journal, the same for all its versions: "Gateway.networking.istio.io". The group
 * is left out for the kinds above, and for groups without a dot ("apps"), which no CRD can use. */
const char *kube_resource_id(enum kube_resource resource);
/* Finds a resource by id, kind, plural, singular or kubectl's short name ("neo", "po", "pvc", "sts" ...),
 * ignoring case. Returns -ERROR_NOT_FOUND if there is none. */
int kube_resource_by_name(const char *name, enum kube_resource *ret);
enum { KUBE_OTHERS_MAX = 1024 };
/* Registers a resource from API discovery, because a user's manifest may be of a kind that the table above
 * lacks. The same kind, group and version give the same value until the process exits, and every function
 * here accepts it. The registry only grows, and is this module's only mutable state. Returns -ERROR_TOO_LARGE
 * beyond KUBE_OTHERS_MAX resources. */
int kube_resource_intern(const struct kube_resource_info *info, enum kube_resource *ret);
/* "apps/v1/deployments/namespaced". The caller frees it. From this text and the kind or id,
 * kube_resource_of_text() restores the resource in another process. It returns -ERROR_INVALID for malformed
 * text. */
char *kube_resource_text(enum kube_resource resource);
int kube_resource_of_text(const char *text, const char *kind, enum kube_resource *ret);

/* "apps/v1", or "v1" for the core group. The caller frees it. */
char *kube_resource_api_version(enum kube_resource resource);

/* The discovery path of the resource's API version: "/apis/apps/v1", or "/api/v1" for the core group. The
 * caller frees it. */
char *kube_resource_root(enum kube_resource resource);

/* One object, by name. Strings are borrowed. */
struct kube_ref {
    enum kube_resource resource;
    const char *namespace; /* NULL or "" for cluster-scoped */
    const char *name;
};

/* "/apis/apps/v1/namespaces/NS/controllerrevisions[/NAME[/SUBRESOURCE]]". Without a name, a NULL or ""
 * namespace means all namespaces. A name must not be empty, because that would address the whole collection.
 * The caller frees the path. */
char *kube_path(enum kube_resource resource, const char *namespace, const char *name,
                const char *subresource);
/* Appends ?name=value or &name=value, encoded, to *path. */
void kube_path_add_query(char **path, const char *name, const char *value);
