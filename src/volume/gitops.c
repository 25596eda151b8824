/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/gitops.h"

#include "kube/object.h"

static bool has_manager(const cJSON *object, const char *prefix)
{
    const cJSON *entry = NULL;
    cJSON_ArrayForEach (entry, json_path(object, "metadata", "managedFields", NULL))
        if (str_starts_with(json_str(entry, "manager") ?: "", prefix))
            return true;
    return false;
}

bool gitops_is_argo_cd(const cJSON *object)
{
    return has_manager(object, "argocd") || kube_object_label(object, "argocd.argoproj.io/instance") ||
           kube_object_annotation(object, "argocd.argoproj.io/tracking-id");
}

bool gitops_is_flux(const cJSON *object)
{
    return has_manager(object, "kustomize-controller") || has_manager(object, "helm-controller") ||
           kube_object_label(object, "kustomize.toolkit.fluxcd.io/name") ||
           kube_object_label(object, "helm.toolkit.fluxcd.io/name");
}
