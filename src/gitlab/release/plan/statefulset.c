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

static bool is_same_template(const cJSON *a, const cJSON *b)
{
    return str_equal(kube_object_name(a), kube_object_name(b));
}

/* A PVC is named after its template, and nothing else ties it to a StatefulSet. */
char *statefulset_describe_lost_claims(const cJSON *desired, const cJSON *live)
{
    const cJSON *wanted = json_get(desired, "spec", "volumeClaimTemplates");
    JSON_EACH (old, json_get(live, "spec", "volumeClaimTemplates"))
        if (!JSON_ANY(template, wanted, is_same_template(template, old)))
            return xasprintf(
                "The chart removes or renames the volume claim template %s of StatefulSet %s. Do "
                "not delete the StatefulSet, because the new one would start without the data in "
                "the PVCs of that template. Restore the template in spec.chart.values.",
                kube_object_name(old) ?: "?", kube_object_name(live));
    return NULL;
}

static bool meets_expression(const cJSON *expression, const cJSON *labels)
{
    const char *operation = json_str(expression, "operator");
    const char *label = json_str(labels, json_str(expression, "key") ?: "");
    if (IS_ONE_OF(operation, "Exists", "DoesNotExist"))
        return (label != NULL) == str_equal(operation, "Exists");
    bool is_listed =
        label && JSON_ANY(value, json_get(expression, "values"), str_equal(value->valuestring, label));
    return is_listed == str_equal(operation, "In");
}

static bool selects_old_pods(const cJSON *desired, const cJSON *live)
{
    const cJSON *selector = json_get(desired, "spec", "selector");
    const cJSON *labels = json_get(live, "spec", "template", "metadata", "labels");
    JSON_EACH (label, json_get(selector, "matchLabels"))
        if (!label->string || !json_equal(label, json_get(labels, label->string)))
            return false;
    return !JSON_ANY(expression, json_get(selector, "matchExpressions"),
                     !meets_expression(expression, labels));
}

/* An orphaning deletion keeps the pods, and a StatefulSet can neither adopt nor replace a pod that its
 * selector does not match. */
char *statefulset_pod_deletion(const cJSON *desired, const cJSON *live)
{
    if (!statefulset_changes_selector(desired, live) || selects_old_pods(desired, live) ||
        replicas_of(live) <= 0)
        return NULL;
    CLEANUP_JSON cJSON *pods = json_new_array();
    for (int64_t i = 0; i < MIN(replicas_of(live), (int64_t)PODS_NAMED_MAX); i++)
        strings_add(pods, "%s-%lld", kube_object_name(live), (long long)replicas_first_ordinal(live) + i);
    CLEANUP_FREE char *names = strings_join(pods, " ", PODS_NAMED_MAX);
    return xasprintf("kubectl delete pod -n %s %s", kube_object_namespace(live), names);
}

/* Only an orphaning deletion keeps the PVCs whatever the retention policy is or was. */
char *statefulset_deletion(const cJSON *live)
{
    return xasprintf("kubectl delete statefulset %s -n %s --cascade=orphan", kube_object_name(live),
                     kube_object_namespace(live));
}

char *statefulset_recreation_steps(const cJSON *desired, const cJSON *live)
{
    CLEANUP_FREE char *deletion = statefulset_deletion(live);
    CLEANUP_FREE char *pods = statefulset_pod_deletion(desired, live);
    CLEANUP_FREE char *rest =
        pods ? xasprintf(" The pods of StatefulSet %s do not match the new selector, so right after that run "
                         "`%s`. The component is down until the new pods are Ready.",
                         kube_object_name(live), pods)
             : NULL;
    return xasprintf("run `%s` to have it recreated with the same PVCs.%s", deletion, rest ?: "");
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
