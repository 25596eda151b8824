/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/gitops.h"

#include "kube/fields.h"
#include "kube/object.h"

static bool has_manager(const cJSON *object, const char *prefix)
{
    return JSON_ANY(entry, json_get(object, "metadata", "managedFields"),
                    str_starts_with(json_str(entry, "manager"), prefix));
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

/* The label app.kubernetes.io/managed-by proves nothing: a PVC inherits labels from its claim template. */
char *gitops_source(const cJSON *object)
{
    const char *release = kube_object_annotation(object, "meta.helm.sh/release-name");
    if (release)
        return xasprintf("the chart or values of Helm release %.60s", release);
    if (gitops_is_argo_cd(object))
        return xstrdup("the manifest that Argo CD deploys");
    if (gitops_is_flux(object))
        return xstrdup("the manifest that Flux deploys");
    bool is_applied = kube_object_annotation(object, "kubectl.kubernetes.io/last-applied-configuration") ||
                      kube_fields_entry(json_get(object, "metadata", "managedFields"), "kubectl", "Apply");
    return is_applied ? xstrdup("the manifest that kubectl applies") : NULL;
}
