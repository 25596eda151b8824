/* SPDX-License-Identifier: Apache-2.0
 *
 * A dry run meets the cluster as it is before the deployment. Its rejection therefore proves nothing if the
 * deployment also creates or changes the object that the rejection depends on. */
#include "ctl/plan/internal.h"

#include <ctype.h>

/* How the prerequisite relates to the rejected object. One that has a namespace must also share it. */
enum relation {
    ANY,
    NAMED, /* its name follows the words */
    ITS_NAMESPACE,
    ITS_CLASS, /* and it allows expansion */
    ITS_CRD,
};

/* If a rejection has these words, and the deployment creates or changes an object of this kind, the real
 * deployment may succeed. */
static const struct {
    const char *kind;
    const char *words; /* in the rejection */
    enum relation relation;
    bool must_exist; /* a new one can only add restrictions */
} prerequisites[] = {
    {"Namespace", "violates PodSecurity", ITS_NAMESPACE, true},
    {"Namespace", " with its namespace ", ITS_NAMESPACE, true}, /* node selectors and tolerations */
    {"Namespace", " denied ", ITS_NAMESPACE, true}, /* policies and webhooks select by its labels */
    {"ResourceQuota", " quota: ", NAMED, true},
    {"ResourceQuota", "insufficient quota to ", ANY, false},
    {"LimitRange", " usage per ", ANY, true},
    {"LimitRange", " ratio per ", ANY, true},
    /* A LimitRange also sets the default requests and limits. */
    {"LimitRange", " is specified", ANY, false},
    {"LimitRange", ": must specify ", ANY, false},
    {"LimitRange", "exceeded quota: ", ANY, true},
    {"LimitRange", "must be less than or equal to ", ANY, true},
    {"ServiceAccount", "serviceaccount \"", NAMED, false},
    {"ServiceAccount", "because service account ", NAMED, true},
    {"PriorityClass", "no PriorityClass with name ", NAMED, false},
    {"RuntimeClass", "RuntimeClass \"", NAMED, false},
    {"RuntimeClass", "RuntimeClass's defined Overhead", ANY, true},
    {"RuntimeClass", "conflict: runtimeClass.", ANY, true},
    {"StorageClass", "pvc can be resized", ITS_CLASS, false},
    {"StorageClass", "does not allow volume expansion", ITS_CLASS, false},
    {"Role", ".rbac.authorization.k8s.io \"", NAMED, false},
    {"ClusterRole", ".rbac.authorization.k8s.io \"", NAMED, false},
    {"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicy '", NAMED, true},
    {"ValidatingAdmissionPolicyBinding", " with binding '", NAMED, true},
    {"ValidatingWebhookConfiguration", "admission webhook \"", ANY, true},
    {"MutatingWebhookConfiguration", "admission webhook \"", ANY, true},
    {"CustomResourceDefinition", "", ITS_CRD, true},
};

static bool starts_with_name(const char *text, const char *name)
{
    if (!str_starts_with(text, name))
        return false;
    char next = text[strlen(name)];
    return !isalnum((unsigned char)next) && next != '-' && next != '.';
}

static bool is_related(const struct apply_item *item, enum relation relation,
                       const struct rejection *rejection, const char *after_words)
{
    const struct kube_resource_info *info = kube_resource_info(rejection->resource);
    const cJSON *object = item->manifest->object;
    switch (relation) {
    case ANY:
        return true;
    case NAMED:
        return starts_with_name(after_words, item->name);
    case ITS_NAMESPACE:
        return str_equal(item->name, rejection->item->namespace);
    case ITS_CLASS:
        return json_bool_or(object, "allowVolumeExpansion", false) &&
               (!rejection->storage_class || str_equal(item->name, rejection->storage_class));
    case ITS_CRD:
        return str_equal(json_str(object, "spec", "group"), info->group) &&
               str_equal(json_str(object, "spec", "names", "kind"), info->kind);
    }
    UNREACHABLE();
}

static bool is_prerequisite(const struct apply_item *item, const struct rejection *rejection)
{
    const char *kind = json_str(item->manifest->object, "kind");
    bool may_change = item->result == APPLY_CHANGED || (item->result == APPLY_REFUSED && item->is_unchecked);
    if (item == rejection->item || (!may_change && item->result != APPLY_CREATED) ||
        (item->namespace && !str_equal(item->namespace, rejection->item->namespace)))
        return false;
    EACH (prerequisite, prerequisites, ARRAY_SIZE(prerequisites)) {
        const char *words = prerequisite->words;
        const char *at = str_equal(kind, prerequisite->kind) ? strstr(rejection->message, words) : NULL;
        if (at && (may_change || !prerequisite->must_exist) &&
            is_related(item, prerequisite->relation, rejection, at + strlen(words)))
            return true;
    }
    return false;
}

bool plan_awaits_prerequisite(struct plan_shared *shared, const struct rejection *rejection)
{
    EACH (item, shared->apply->items, shared->apply->count) {
        if (!is_prerequisite(item, rejection))
            continue;
        CLEANUP_FREE char *rejected = apply_object_text(rejection->item), *first = apply_object_text(item);
        warnings_printf(
            &shared->tools.warnings,
            "%s is unchecked: a dry run was rejected, but the manifests' %s may allow it. Apply that first",
            rejected, first);
        return true;
    }
    return false;
}
