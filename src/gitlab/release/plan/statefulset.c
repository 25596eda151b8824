/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/statefulset.h"

#include "gitlab/release/plan/objects.h"
#include "kube/object.h"
#include "kube/pod.h"
#include "volume/replicas.h"

/* The status names any further pods once these are deleted. */
enum { PODS_NAMED_MAX = 20 };

bool statefulset_changes_selector(const cJSON *desired, const cJSON *live)
{
    return !json_equal(json_get(desired, "spec", "selector"), json_get(live, "spec", "selector"));
}

/* Only an orphaning deletion keeps the PVCs whatever the retention policy is or was. It also keeps the pods,
 * which a StatefulSet with another selector cannot adopt or replace, so they must be deleted afterwards. */
char *statefulset_recreation_steps(const cJSON *desired, const cJSON *live)
{
    const char *name = kube_object_name(live), *namespace = kube_object_namespace(live);
    CLEANUP_FREE char *deletion = xasprintf(
        "run `kubectl delete statefulset %s -n %s --cascade=orphan` to have it recreated with the same PVCs.",
        name, namespace);
    if (!statefulset_changes_selector(desired, live) || replicas_of(live) <= 0)
        return STEAL(deletion);
    CLEANUP_JSON cJSON *pods = json_new_array();
    for (int64_t i = 0; i < MIN(replicas_of(live), (int64_t)PODS_NAMED_MAX); i++)
        strings_add(pods, "%s-%lld", name, (long long)replicas_first_ordinal(live) + i);
    CLEANUP_FREE char *names = strings_join(pods, " ", PODS_NAMED_MAX);
    return xasprintf(
        "%s Its pods have the old labels, so right after that run `kubectl delete pod -n %s %s`. "
        "The component is down until the new pods are Ready.",
        deletion, namespace, names);
}

static bool is_in_way(const cJSON *live, const cJSON *pod, const cJSON *selected)
{
    const char *name = kube_object_name(pod);
    size_t length = 0;
    int ordinal = 0;
    if (!name || !kube_split_ordinal(name, &length, &ordinal))
        return false;
    CLEANUP_FREE char *parent = xstrndup(name, length);
    if (!str_equal(parent, kube_object_name(live)) || !replicas_include(live, ordinal))
        return false;
    return !kube_object_controller(pod) && !kube_object_is_deleting(pod) && !kube_object_find(selected, name);
}

char *statefulset_describe_pods_in_way(const cJSON *live, const cJSON *pods, const cJSON *selected)
{
    CLEANUP_JSON cJSON *found = json_new_array();
    JSON_EACH (pod, pods)
        if (is_in_way(live, pod, selected) && cJSON_GetArraySize(found) < PODS_NAMED_MAX)
            json_append_str(found, kube_object_name(pod));
    if (!found->child)
        return NULL;
    CLEANUP_FREE char *names = strings_join(found, " ", PODS_NAMED_MAX);
    return xasprintf(
        "The orphaned pod %s does not match its selector, and has the name that a new pod needs. "
        "Run `kubectl delete pod -n %s %s`, which keeps the PVCs.",
        found->child->valuestring, kube_object_namespace(live), names);
}
