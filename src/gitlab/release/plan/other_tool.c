/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/other_tool.h"

#include "kube/object.h"
#include "volume/gitops.h"

#define HELM_RELEASE "helm.toolkit.fluxcd.io/"
#define KUSTOMIZATION "kustomize.toolkit.fluxcd.io/"
/* Before version 3, Argo CD tracks its objects by this label, which other tools set too. */
#define INSTANCE_LABEL "app.kubernetes.io/instance"

enum { OBJECTS_NAMED_MAX = 20, NAME_MAX_BYTES = 253 };

/* The HelmRelease, Kustomization or Application that a mark names. */
struct owner {
    const char *name;
    const char *namespace;
    const char *objects; /* the arguments with which kubectl finds its marked objects */
    bool deploys_core;   /* the GitLabCore has the same mark, so the owner must stay */
};

/* Helm deletes what a chart no longer renders, unless the live object has the policy `keep`. The controller
 * honours that policy too, so it must not stay. */
static char *describe_shared_helm_release(struct owner owner)
{
    return xasprintf(
        "Flux's HelmRelease %s in %s. That HelmRelease also deploys this GitLabCore, so keep it. Helm "
        "deletes "
        "each object that its chart no longer renders, also a PVC. To prevent that, run `kubectl annotate "
        "--overwrite %s helm.sh/resource-policy=keep`, and annotate any other object of the release that you "
        "need in the same way. Then remove the instance's manifests from the chart, and let Flux upgrade the "
        "release. Once `helm get manifest` no longer shows them, run `kubectl annotate %s "
        "helm.sh/resource-policy-`.",
        owner.name, owner.namespace, owner.objects, owner.objects);
}

static char *describe_helm_release(const cJSON *core, struct owner owner)
{
    if (owner.deploys_core)
        return describe_shared_helm_release(owner);
    /* The controller hides Helm's record only in its own namespace. Flux keeps it beside the HelmRelease. */
    CLEANUP_FREE char *record =
        str_equal(owner.namespace, kube_object_namespace(core))
            ? NULL
            : xasprintf(" Then hide Helm's record with `kubectl label secret -n %s -l owner=helm,name=%s "
                        "--overwrite owner=neoset`.",
                        owner.namespace, kube_object_name(core));
    return xasprintf(
        "Flux's HelmRelease %s in %s. Removing an active HelmRelease deletes the instance with its PVCs. If "
        "Git has the HelmRelease, set its spec.suspend to true there, and remove it in a later commit, once "
        "the cluster shows it as suspended. Otherwise run `kubectl patch helmrelease %s -n %s --type merge "
        "-p "
        "'{\"spec\":{\"suspend\":true}}'`, and then `kubectl delete helmrelease %s -n %s`. If the "
        "HelmRelease no longer exists, skip those two commands.%s",
        owner.name, owner.namespace, owner.name, owner.namespace, owner.name, owner.namespace, record ?: "");
}

/* A Kustomization may deploy much else, so it stays. */
static char *describe_kustomization(const cJSON *, struct owner owner)
{
    return xasprintf(
        "Flux's Kustomization %s in %s.%s Its pruning can delete the instance with its PVCs. Set "
        "its spec.prune to false. Once the cluster shows that, remove the instance's manifests "
        "from its source, and let Flux apply that commit. From then on, you can set spec.prune back.",
        owner.name, owner.namespace,
        owner.deploys_core ? " That Kustomization also deploys this GitLabCore, whose manifest stays." : "");
}

static char *describe_shared_application(struct owner owner)
{
    return xasprintf(
        "Argo CD's Application %s. That Application also deploys this GitLabCore, so keep it. Its pruning "
        "can "
        "delete the instance with its PVCs. Set its spec.syncPolicy.automated.prune to false, if it syncs "
        "automatically. Once the cluster shows that, remove the instance's manifests from its source, and "
        "sync "
        "without pruning. Do not prune again until Argo CD lists nothing to prune that you need.",
        owner.name);
}

/* Some versions of Argo CD leave the finalizer on an existing Application when preserveResourcesOnDeletion is
 * set, so the user must check that it is gone. */
static char *describe_application(const cJSON *, struct owner owner)
{
    if (owner.deploys_core)
        return describe_shared_application(owner);
    return xasprintf(
        "Argo CD's Application %s. A cascading deletion of the Application deletes the instance "
        "with its PVCs. If Git has the Application, remove its finalizer "
        "resources-finalizer.argocd.argoproj.io there, and remove the Application in a later "
        "commit, once the cluster shows it without that finalizer. If an ApplicationSet generates "
        "the Application, set the ApplicationSet's spec.syncPolicy.preserveResourcesOnDeletion to "
        "true, and remove the Application's entry once the cluster shows the Application without "
        "that finalizer. Otherwise run `argocd app delete %s --cascade=false`. Check that the "
        "Application is not recreated. If it no longer exists, only the last command is needed.",
        owner.name, owner.name);
}

static const struct mark {
    const char *key;
    const char *namespace_label; /* or NULL */
    bool is_annotation;
    /* The owner, the danger, and how to remove the owner while its objects stay. */
    char *(*describe)(const cJSON *core, struct owner owner);
} marks[] = {
    {HELM_RELEASE "name", HELM_RELEASE "namespace", false, describe_helm_release},
    {KUSTOMIZATION "name", KUSTOMIZATION "namespace", false, describe_kustomization},
    {"argocd.argoproj.io/tracking-id", NULL, true, describe_application},
    {"argocd.argoproj.io/instance", NULL, false, describe_application},
    {INSTANCE_LABEL, NULL, false, describe_application},
};

static const char *value_of(const struct mark *mark, const cJSON *object)
{
    return mark->is_annotation ? kube_object_annotation(object, mark->key)
                               : kube_object_label(object, mark->key);
}

static bool has_mark(const struct existing_object *object, const struct mark *mark)
{
    const char *value = value_of(mark, object->live);
    if (!value)
        return false;
    if (str_equal(mark->key, INSTANCE_LABEL) && !gitops_is_argo_cd(object->live))
        return false;
    /* What the chart itself renders says nothing about the tool that applied it. */
    CLEANUP_JSON cJSON *rendered = release_object_tree(object->rendered);
    return !str_equal(value, value_of(mark, rendered));
}

/* An annotation can hold any text, and the name becomes a part of commands. A tracking ID continues with a
 * colon. Argo CD marks an Application in another namespace as NAMESPACE_NAME, which its CLI calls
 * NAMESPACE/NAME. */
static char *owner_name(const char *value)
{
    size_t length = strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789-._");
    char *name = length ? xstrndup(value, MIN(length, (size_t)NAME_MAX_BYTES)) : xstrdup("NAME");
    char *separator = strchr(name, '_');
    if (separator)
        *separator = '/';
    return name;
}

/* No selector finds an annotation. The label `release`, which GitLab's chart sets, stands in for it. */
static const char *selector_key(const struct mark *mark)
{
    return mark->is_annotation ? "release" : mark->key;
}

/* The arguments with which kubectl finds the marked objects in the namespace of objects[0]: a selector if one
 * matches any of them, and otherwise their names. */
static char *select_marked(const cJSON *core, const struct mark *mark, const struct existing_object *objects,
                           size_t count)
{
    const char *key = selector_key(mark);
    const char *value = mark->is_annotation ? kube_object_name(core) : value_of(mark, objects->live);
    CLEANUP_JSON cJSON *kinds = json_new_array();
    CLEANUP_JSON cJSON *names = json_new_array();
    EACH (object, objects, count) {
        if (!str_equal(object->rendered->namespace, objects->rendered->namespace) || !has_mark(object, mark))
            continue;
        const struct kube_resource_info *info = kube_resource_info(object->rendered->ref.resource);
        CLEANUP_FREE char *kind = xasprintf("%s%s%s", info->plural, *info->group ? "." : "", info->group);
        if (str_equal(kube_object_label(object->live, key), value))
            strings_add_once(kinds, "%s", kind);
        else if (cJSON_GetArraySize(names) < OBJECTS_NAMED_MAX)
            strings_add(names, "%s/%s", kind, object->rendered->name);
    }
    if (!kinds->child)
        return strings_join(names, " ", OBJECTS_NAMED_MAX);
    CLEANUP_FREE char *listed = strings_join(kinds, ",", cJSON_GetArraySize(kinds));
    return xasprintf("%s -l %s=%s", listed, key, value);
}

static bool is_same_owner(const struct mark *mark, const cJSON *a, const cJSON *b)
{
    if (!value_of(mark, a) || !value_of(mark, b))
        return false;
    CLEANUP_FREE char *name = owner_name(value_of(mark, a)), *other = owner_name(value_of(mark, b));
    const char *label = mark->namespace_label;
    return str_equal(name, other) &&
           (!label || str_equal(kube_object_label(a, label) ?: "", kube_object_label(b, label) ?: ""));
}

/* objects[0] has the mark. */
static char *describe_wait(const cJSON *core, const struct mark *mark, const struct existing_object *objects,
                           size_t count)
{
    const struct release_object *first = objects->rendered;
    CLEANUP_FREE char *name = owner_name(value_of(mark, objects->live));
    const char *namespace =
        mark->namespace_label ? kube_object_label(objects->live, mark->namespace_label) : NULL;
    CLEANUP_FREE char *selection = select_marked(core, mark, objects, count);
    CLEANUP_FREE char *marked =
        xasprintf("-n %s %s", first->namespace ?: kube_object_namespace(core), selection);
    const struct owner owner = {name, namespace ?: kube_object_namespace(core), marked,
                                is_same_owner(mark, core, objects->live)};
    CLEANUP_FREE char *steps = mark->describe(core, owner);
    CLEANUP_FREE char *keys = mark->namespace_label ? xasprintf("%s- %s-", mark->key, mark->namespace_label)
                                                    : xasprintf("%s-", mark->key);
    return xasprintf(
        "The takeover waits, because %s %s has the %s of %s Only after that, run `kubectl %s %s %s`.",
        ref_kind(&first->ref), first->name, mark->is_annotation ? "annotation" : "label", steps,
        mark->is_annotation ? "annotate" : "label", marked, keys);
}

char *other_tool_describe(const cJSON *core, const struct existing_object *objects, size_t count)
{
    EACH (mark, marks, ARRAY_SIZE(marks))
        for (size_t i = 0; i < count; i++)
            if (has_mark(&objects[i], mark))
                return describe_wait(core, mark, &objects[i], count - i);
    return NULL;
}
