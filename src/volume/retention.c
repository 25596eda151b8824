/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/retention.h"

#include "base/json_make.h"
#include "kube/object.h"
#include "volume/backup.h"
#include "volume/decide/decide.h"

static const cJSON *owners_of(const cJSON *claim)
{
    return json_get(claim, "metadata", "ownerReferences");
}

static bool is_kind(const cJSON *owner, const char *kind)
{
    return str_equal(json_str(owner, "kind"), kind);
}

bool retention_is_needed(const cJSON *set)
{
    return str_equal(json_str(set, "spec", "persistentVolumeClaimRetentionPolicy", "whenScaled"), "Delete");
}

cJSON *retention_begin_patch(const cJSON *claim, const cJSON *set, const char *namespace_uid,
                             const char *declared)
{
    if (!volume_is_claim_in_use(claim, set))
        return NULL;
    /* A command may find a PVC that the controller has retained for declared sizes. It removes that mark, or
     * a leader could end the retention as its own leftover while the command relies on it. */
    bool takes_over = !declared && retention_declared_sizes(claim);
    CLEANUP_JSON cJSON *owners = json_new_array();
    JSON_EACH (owner, owners_of(claim)) {
        if (!is_kind(owner, "Namespace"))
            json_append_item(owners, json_copy(owner));
        else if (!takes_over)
            return NULL;
    }
    json_append_item(owners, json_make("{apiVersion: v1, kind: Namespace, name: %s, uid: %s}",
                                       kube_object_namespace(set), namespace_uid));
    return json_make("{metadata: {annotations: {%s: %s, %s: %p}, ownerReferences: %p}}", RETENTION_ANNOTATION,
                     kube_object_name(set), BACKUP_FOR_SIZES,
                     declared ? json_new_str(declared) : cJSON_CreateNull(), STEAL(owners));
}

const char *retention_declared_sizes(const cJSON *claim)
{
    return kube_object_annotation(claim, RETENTION_ANNOTATION)
               ? kube_object_annotation(claim, BACKUP_FOR_SIZES)
               : NULL;
}

bool retention_holds(const cJSON *claim, const char *set_name)
{
    return !kube_object_is_deleting(claim) &&
           str_equal(kube_object_annotation(claim, RETENTION_ANNOTATION), set_name);
}

bool retention_holds_any(const cJSON *claims, const char *set_name)
{
    return JSON_ANY(claim, claims, retention_holds(claim, set_name));
}

/* The PVC's pod still exists, but is beyond the replicas. The StatefulSet controller is about to make that
 * pod the PVC's owner, so without the Namespace the PVC would be deleted with it. */
static bool has_surplus_pod(const cJSON *claim, const cJSON *set, const cJSON *pods)
{
    if (!set || !volume_is_claim_of(claim, set) || volume_is_claim_in_use(claim, set))
        return false;
    CLEANUP_FREE char *pod = xasprintf("%s%s", kube_object_name(set), strrchr(kube_object_name(claim), '-'));
    return kube_object_find(pods, pod) != NULL;
}

/* While a pod or the deleted StatefulSet is among the PVC's owners, only the Namespace keeps the PVC alive.
 * That wait ends by itself, because the garbage collector removes the reference to an owner that is gone. */
cJSON *retention_end_patch(const cJSON *claim, const cJSON *set, const cJSON *pods)
{
    if (has_surplus_pod(claim, set, pods))
        return NULL;
    CLEANUP_JSON cJSON *owners = json_new_array();
    JSON_EACH (owner, owners_of(claim)) {
        if (is_kind(owner, "Pod") ||
            (is_kind(owner, "StatefulSet") && !str_equal(json_str(owner, "uid"), kube_object_uid(set))))
            return NULL;
        if (!is_kind(owner, "Namespace"))
            json_append_item(owners, json_copy(owner));
    }
    return json_make("{metadata: {annotations: {%s: null, %s: null}, ownerReferences: %p}}",
                     RETENTION_ANNOTATION, BACKUP_FOR_SIZES,
                     owners->child ? STEAL(owners) : cJSON_CreateNull());
}
