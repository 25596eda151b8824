/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/recreation.h"

#include "base/json_make.h"
#include "gitlab/release/plan/spec.h"
#include "gitlab/release/plan/statefulset.h"
#include "kube/object.h"

enum { CHANGES_NAMED_MAX = 5 };

void recreations_add_statefulset(cJSON *recreations, const struct release_object *object, const cJSON *live,
                                 const char *fields, const char *refusal)
{
    CLEANUP_JSON cJSON *desired = release_object_tree(object);
    CLEANUP_FREE char *change = xasprintf("%s of StatefulSet %s", fields, object->name);
    CLEANUP_FREE char *deletion = statefulset_deletion(live);
    CLEANUP_FREE char *pods = statefulset_pod_deletion(desired, live);
    cJSON *entry = json_make("{change: %s, deletion: %s, refusal: %s}", change, deletion, refusal);
    if (pods)
        json_add_str(entry, "pods", pods);
    json_set_item(recreations, object->key, entry);
}

void recreations_add(cJSON *recreations, const struct release_object *object, const char *refusal)
{
    const struct kube_resource_info *info = kube_resource_info(object->ref.resource);
    CLEANUP_FREE char *change = xasprintf("a field of %s %s", info->kind, object->name);
    CLEANUP_FREE char *deletion =
        xasprintf("kubectl delete %s%s%s %s%s%s", info->plural, *info->group ? "." : "", info->group,
                  object->name, object->namespace ? " -n " : "", object->namespace ?: "");
    json_set_item(recreations, object->key,
                  json_make("{change: %s, deletion: %s, refusal: %s}", change, deletion, refusal));
}

static char *join_changes(const cJSON *recreations)
{
    CLEANUP_JSON cJSON *changes = json_new_array();
    JSON_EACH (entry, recreations)
        json_append_str(changes, json_str(entry, "change"));
    return strings_join(changes, "; ", CHANGES_NAMED_MAX);
}

static char *join_commands(const cJSON *recreations, const char *key)
{
    CLEANUP_JSON cJSON *commands = json_new_array();
    JSON_EACH (entry, recreations)
        if (json_str(entry, key))
            strings_add(commands, "`%s`", json_str(entry, key));
    return strings_join(commands, ", ", cJSON_GetArraySize(commands));
}

static char *suspension_command(const cJSON *core, bool is_suspended)
{
    return xasprintf("kubectl patch gitlabcore/%s -n %s --type merge -p '{\"spec\":{\"suspend\":%s}}'",
                     kube_object_name(core), kube_object_namespace(core), is_suspended ? "true" : "false");
}

/* The upgrade begins only when all of the objects are gone. Until then drift repair recreates each from the
 * running chart, so the deletions need a suspension. The pods are deleted last, which keeps their outage
 * short. */
char *recreations_describe(const cJSON *recreations, const cJSON *core)
{
    if (cJSON_GetArraySize(recreations) == 1)
        return xstrdup(json_str(recreations->child, "refusal"));
    CLEANUP_FREE char *changes = join_changes(recreations);
    CLEANUP_FREE char *suspend = suspension_command(core, true), *resume = suspension_command(core, false);
    CLEANUP_FREE char *deletions = join_commands(recreations, "deletion");
    CLEANUP_FREE char *pods = join_commands(recreations, "pods");
    return xasprintf(
        "It changes immutable fields: %s. Restore the previous values in spec.chart.values, or %shave these "
        "objects recreated together, which keeps the PVCs. Copy these steps first, because the suspension "
        "replaces the status. Stop drift repair with `%s` and `kubectl wait gitlabcore/%s -n %s "
        "--for=jsonpath='{.status.phase}'=Suspended`. Then run %s. Resume with `%s`.%s%s%s A component is "
        "down "
        "from the deletion of its pods until the new pods are Ready.",
        changes, spec_is_unattended(core) ? "select this version with Static and " : "", suspend,
        kube_object_name(core), kube_object_namespace(core), deletions, resume,
        *pods ? " Right after that, delete the pods that do not match their new selector: " : "", pods,
        *pods ? "." : "");
}

char *recreations_describe_postponed(const cJSON *recreations)
{
    CLEANUP_FREE char *changes = join_changes(recreations);
    return xasprintf("The chart also changes immutable fields: %s. Delete none of these objects yet, because "
                     "they would be recreated from the running chart.",
                     changes);
}
