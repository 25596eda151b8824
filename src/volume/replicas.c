/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/replicas.h"

#include "kube/fields.h"
#include "kube/object.h"
#include "volume/deploy/sizes.h"
#include "volume/gitops.h"
#include "volume/retention.h"

#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"
#define HELM_RELEASE "meta.helm.sh/release-name"

int64_t replicas_of(const cJSON *set)
{
    return json_int64_or(json_get(set, "spec"), "replicas", 1);
}

int64_t replicas_first_ordinal(const cJSON *set)
{
    return json_int64_or(json_get(set, "spec", "ordinals"), "start", 0);
}

bool replicas_include(const cJSON *set, int64_t ordinal)
{
    int64_t start = replicas_first_ordinal(set);
    return ordinal >= start && ordinal - start < replicas_of(set);
}

static const cJSON *managers_of(const cJSON *set)
{
    return json_get(set, "metadata", "managedFields");
}

static bool owns(const cJSON *entry, const char *field)
{
    return json_get(entry, "fieldsV1", "f:spec", field) != NULL;
}

static bool owns_last_applied(const cJSON *entry)
{
    return json_get(entry, "fieldsV1", "f:metadata", "f:annotations", "f:" LAST_APPLIED) != NULL;
}

/* Whether this entry of managedFields comes from deploying a whole manifest, which alone includes the
 * selector. The manager's name cannot tell: `kubectl scale` has the same one as a server-side apply. */
static bool is_from_manifest(const cJSON *set, const cJSON *entry)
{
    const char *manager = json_str(entry, "manager");
    return !json_str(entry, "subresource") &&
           (owns(kube_fields_entry(managers_of(set), manager, "Apply"), "f:selector") ||
            owns(kube_fields_entry(managers_of(set), manager, "Update"), "f:selector"));
}

/* The replicas in the manifest that this field manager has applied, or -1 if the StatefulSet does not show
 * them. */
static int64_t applied_replicas(const cJSON *set, const char *manager)
{
    const cJSON *apply = kube_fields_entry(managers_of(set), manager, "Apply");
    const cJSON *update = kube_fields_entry(managers_of(set), manager, "Update");
    const char *text = kube_object_annotation(set, LAST_APPLIED);
    CLEANUP_JSON cJSON *manifest = NULL;
    if (owns(apply, "f:selector") && !owns(update, "f:replicas"))
        return owns(apply, "f:replicas") ? replicas_of(set) : 1;
    if (text && owns_last_applied(update) && json_parse(text, strlen(text), &manifest, NULL) == 0)
        return replicas_of(manifest);
    return -1;
}

/* Who owns `replicas`. */
struct owners {
    int count;
    bool have_manifests; /* the field has an owner, and every owner has deployed a whole manifest */
    bool has_autoscaler;
    bool has_kubectl;
};

static struct owners owners_of(const cJSON *set)
{
    struct owners owners = {0};
    int manifests = 0;
    JSON_EACH (entry, managers_of(set)) {
        if (!owns(entry, "f:replicas"))
            continue;
        const char *manager = json_str(entry, "manager") ?: "";
        owners.count++;
        manifests += is_from_manifest(set, entry);
        owners.has_autoscaler |= json_str(entry, "subresource") && !str_equal(manager, "kubectl");
        owners.has_kubectl |= str_starts_with(manager, "kubectl");
    }
    owners.have_manifests = owners.count > 0 && manifests == owners.count;
    return owners;
}

/* Whether this field manager's manifest has at least the live replicas. Each manager is judged alone, because
 * another's manifest may be outdated, or a copy of the live object. */
static bool deploys_replicas(const cJSON *set, const char *manager, const struct owners *owners)
{
    int own = owns(kube_fields_entry(managers_of(set), manager, "Apply"), "f:replicas") +
              owns(kube_fields_entry(managers_of(set), manager, "Update"), "f:replicas");
    int64_t applied = applied_replicas(set, manager);
    if (applied < 0)
        return own > 0 && owners->have_manifests;
    /* With RespectIgnoreDifferences, Argo CD applies the live replicas, but creates the StatefulSet with
     * those in Git. If another manager owns the field, or Argo CD does not, the applied number may be such a
     * copy. So it counts only if Argo CD is the only owner. */
    bool may_be_copied = str_equal(manager, "argocd-controller") && (own == 0 || own < owners->count);
    return applied >= replicas_of(set) && !may_be_copied;
}

/* These field managers only change an existing StatefulSet. If one of them declared the sizes, it is unknown
 * which manager deploys the StatefulSet, so all are checked. */
static bool is_editor(const char *manager)
{
    return IS_ONE_OF(manager, "kubectl-edit", "kubectl-patch", "kubectl-replace", SIZES_PLAN_MANAGER);
}

static bool all_deploy_replicas(const cJSON *set, const struct owners *owners)
{
    JSON_EACH (entry, managers_of(set))
        if ((owns(entry, "f:selector") || owns_last_applied(entry)) &&
            !deploys_replicas(set, json_str(entry, "manager") ?: "", owners))
            return false;
    /* If a Helm release's StatefulSet was once recreated with kubectl, Helm 3 owns only the fields that it
     * has changed since. The replicas in its chart are then unknown. */
    return owners->have_manifests && !(owners->has_kubectl && kube_object_annotation(set, HELM_RELEASE));
}

static bool has_all_replicas(const cJSON *set, const cJSON *manifest)
{
    const char *deployer = kube_object_annotation(set, SIZES_BY_ANNOTATION);
    struct owners owners = owners_of(set);
    /* An autoscaler changes the replicas at any time, so a manifest has the live number only by chance. */
    if (owners.has_autoscaler)
        return false;
    /* A manifest with fewer replicas is no risk if it sets them, and only manifests have set them so far. It
     * then scales down on purpose. */
    if (manifest)
        return replicas_of(manifest) >= replicas_of(set) ||
               (owners.have_manifests && json_get(manifest, "spec", "replicas"));
    return deployer && !is_editor(deployer) ? deploys_replicas(set, deployer, &owners)
                                            : all_deploy_replicas(set, &owners);
}

char *replicas_risk(const cJSON *set, const cJSON *manifest)
{
    if (replicas_of(set) <= 1 || has_all_replicas(set, manifest))
        return NULL;
    return xasprintf(
        "StatefulSet %s may be scaled outside its manifest, so a tool that deploys it during its "
        "recreation could delete pods%s",
        kube_object_name(set), retention_is_needed(set) ? " and their PVCs" : "");
}

bool replicas_are_automated(const cJSON *set)
{
    return gitops_is_argo_cd(set) || gitops_is_flux(set) || owners_of(set).has_autoscaler;
}
