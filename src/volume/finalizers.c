/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/finalizers.h"

#include "base/time_text.h"
#include "kube/object.h"

/* A healthy garbage collector orphans the pods sooner, so the user gets no advice until then. */
#define ORPHANING_US (10 * US_PER_S)

static const cJSON *finalizers_of(const cJSON *object)
{
    return json_get(object, "metadata", "finalizers");
}

static int count_garbage_collectors(const cJSON *object)
{
    int count = 0;
    JSON_EACH (finalizer, finalizers_of(object))
        if (IS_ONE_OF(cJSON_GetStringValue(finalizer), "orphan", "foregroundDeletion"))
            count++;
    return count;
}

bool finalizers_include_foreign(const cJSON *object)
{
    return cJSON_GetArraySize(finalizers_of(object)) > count_garbage_collectors(object);
}

char *finalizers_risk(const cJSON *set)
{
    if (!finalizers_include_foreign(set))
        return NULL;
    CLEANUP_FREE char *names = kube_object_finalizers_text(set);
    return xasprintf("StatefulSet %s has another tool's finalizer (%s). A recreation leaves it terminating "
                     "until that is removed, and meanwhile it replaces no lost pod",
                     kube_object_name(set), names);
}

/* The user may run this command late, when the workload has been recreated and perhaps has the finalizer
 * `orphan` of another resize. Removing that would delete every pod, so the patch first tests the UID. */
static char *removal_command(const char *kind, const cJSON *object)
{
    return xasprintf("kubectl patch %s/%s -n %s --type=json -p "
                     "'[{\"op\":\"test\",\"path\":\"/metadata/uid\",\"value\":\"%s\"},"
                     "{\"op\":\"remove\",\"path\":\"/metadata/finalizers\"}]'",
                     str_equal(kind, "NeoSet") ? "neoset" : "sts", kube_object_name(object),
                     kube_object_namespace(object), kube_object_uid(object));
}

char *finalizers_wait_text(const char *kind, const cJSON *object, bool has_dependents, int64_t now_us)
{
    const char *name = kube_object_name(object);
    bool is_orphaning = kube_object_has_finalizer(object, "orphan");
    if (is_orphaning && now_us - kube_object_deleting_us(object) < ORPHANING_US)
        return xasprintf("the garbage collector is orphaning the pods of %s %s", kind, name);

    CLEANUP_FREE char *names = kube_object_finalizers_text(object);
    CLEANUP_FREE char *state = xasprintf("%s %s is terminating (finalizers: %s)", kind, name, names);
    if (is_orphaning)
        return xasprintf(
            "%s until the garbage collector has orphaned its pods; if this lasts, check "
            "kube-controller-manager and `kubectl get apiservices`, and whether an admission rule rejects "
            "updates of the pods. Do not remove the finalizer, because that deletes every pod",
            state);

    bool has_only_foreign = finalizers_include_foreign(object) && count_garbage_collectors(object) == 0;
    if (has_dependents || !has_only_foreign)
        return STEAL(state);
    CLEANUP_FREE char *command = removal_command(kind, object);
    return xasprintf("%s, and replaces no lost pod. It owns no pod any more. If the tool that set a "
                     "finalizer does not remove it, run `%s`",
                     state, command);
}
