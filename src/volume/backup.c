/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/backup.h"

#include "base/json_make.h"
#include "control/step.h"
#include "kube/manifest.h"
#include "kube/object.h"

enum { NAME_BYTES_MAX = 253 };
/* An object's annotations may total 256 KiB. */
enum {
    UID_BYTES = 8,
    PODS_BYTES_MAX = 128 * 1024,
    CLAIMS_BYTES_MAX = 24 * 1024,
    RETURN_BYTES_MAX = 96 * 1024
};

char *backup_name(const cJSON *statefulset)
{
    return xasprintf("%s-kept-%.*s", kube_object_name(statefulset), UID_BYTES, kube_object_uid(statefulset));
}

cJSON *backup_object(const cJSON *statefulset)
{
    CLEANUP_FREE char *name = backup_name(statefulset);
    cJSON *backup = kube_manifest(KUBE_REVISION, kube_object_namespace(statefulset), name);
    json_add_item(json_get(backup, "metadata"), "labels",
                  json_make("{%s: %s}", BACKUP_LABEL, kube_object_uid(statefulset)));
    json_add_item(backup, "data", kube_object_raw(statefulset));
    json_add_int64(backup, "revision", 1);
    return backup;
}

const cJSON *backup_manifest(const cJSON *backup)
{
    const cJSON *data = json_get(backup, "data");
    bool is_one = str_equal(json_str(data, "kind"), "StatefulSet") && kube_object_name(data) &&
                  strlen(kube_object_name(data)) <= NAME_BYTES_MAX && cJSON_IsObject(json_get(data, "spec"));
    return is_one && kube_object_label(backup, BACKUP_LABEL) ? data : NULL;
}

bool backup_is_of(const cJSON *backup, const cJSON *statefulset)
{
    const char *uid = kube_object_label(backup, BACKUP_LABEL);
    return uid && str_equal(uid, kube_object_uid(statefulset));
}

const cJSON *backup_resize_manifest(const cJSON *backup)
{
    if (kube_object_is_deleting(backup) || kube_object_annotation(backup, BACKUP_ADOPTED_BY))
        return NULL;
    return backup_manifest(backup);
}

const cJSON *backup_find_for_resize(const cJSON *revisions, const char *namespace, const char *name,
                                    const cJSON *set)
{
    const cJSON *found = NULL;
    JSON_EACH (revision, revisions) {
        if (!str_equal(kube_object_name(backup_resize_manifest(revision)), name) ||
            (namespace && !str_equal(kube_object_namespace(revision), namespace)))
            continue;
        if (backup_is_of(revision, set))
            return revision;
        if (!found || kube_object_created_us(revision) > kube_object_created_us(found))
            found = revision;
    }
    return found;
}

const char *backup_deletion_phrase(const cJSON *statefulset, const cJSON *backup)
{
    if (kube_object_has_finalizer(statefulset, "orphan"))
        return backup ? "the StatefulSet is terminating (cascade=orphan); a manifest backup exists"
                      : "the StatefulSet is terminating (cascade=orphan); there is no manifest backup";
    return backup ? "ALARM: the StatefulSet is being deleted together with its pods: pods that it still owns "
                    "may be deleted; a manifest backup exists"
                  : "ALARM: the StatefulSet is being deleted together with its pods: pods that it still owns "
                    "may be deleted; there is no manifest backup";
}

void backup_put_pods(cJSON *backup, const cJSON *pod_snapshot)
{
    CLEANUP_FREE char *text = json_print_sorted(pod_snapshot);
    if (strlen(text) <= PODS_BYTES_MAX)
        kube_set_annotation(backup, BACKUP_PODS, text);
}

/* NULL unless the annotation holds a JSON object. */
static cJSON *read_annotation(const cJSON *backup, const char *key)
{
    const char *text = kube_object_annotation(backup, key);
    CLEANUP_JSON cJSON *tree = NULL;
    return text && json_parse(text, strlen(text), &tree, NULL) == 0 && cJSON_IsObject(tree) ? STEAL(tree)
                                                                                            : NULL;
}

cJSON *backup_pods(const cJSON *backup)
{
    return read_annotation(backup, BACKUP_PODS);
}

void backup_put_claims(cJSON *backup, const cJSON *claims)
{
    CLEANUP_JSON cJSON *uids = json_new_object();
    JSON_EACH (claim, claims)
        if (kube_object_uid(claim) && !kube_object_is_deleting(claim))
            json_set_item(uids, kube_object_name(claim), json_make("{uid: %s}", kube_object_uid(claim)));
    CLEANUP_FREE char *text = json_print_sorted(uids);
    if (strlen(text) <= CLAIMS_BYTES_MAX)
        kube_set_annotation(backup, BACKUP_CLAIMS, text);
}

cJSON *backup_claims(const cJSON *backup)
{
    return read_annotation(backup, BACKUP_CLAIMS);
}

/* NULL if there are none, or they are no patch of a StatefulSet. */
static cJSON *read_changes(const cJSON *backup)
{
    static const char *const objects[] = {"metadata", "template", "updateStrategy"};
    CLEANUP_JSON cJSON *patch = read_annotation(backup, BACKUP_RETURN);
    for (size_t i = 0; i < ARRAY_SIZE(objects); i++)
        if (json_get(patch, objects[i]) && !cJSON_IsObject(json_get(patch, objects[i])))
            return NULL;
    return STEAL(patch);
}

bool backup_has_invalid_changes(const cJSON *backup)
{
    CLEANUP_JSON cJSON *patch = read_changes(backup);
    return !patch && kube_object_annotation(backup, BACKUP_RETURN);
}

static void remove_finalizer(cJSON *metadata, const char *name)
{
    cJSON *finalizers = json_get(metadata, "finalizers");
    for (cJSON *item = json_first(finalizers), *next = NULL; item; item = next) {
        next = item->next;
        if (cJSON_IsString(item) && str_equal(item->valuestring, name))
            json_delete(cJSON_DetachItemViaPointer(finalizers, item));
    }
    if (finalizers && !finalizers->child)
        json_remove(metadata, "finalizers");
}

static void take_metadata(cJSON *metadata, const cJSON *maps)
{
    JSON_EACH (map, maps)
        JSON_EACH (member, map)
            if (IS_ONE_OF(map->string, "labels", "annotations") && member->string)
                json_set_item(json_ensure_object(metadata, map->string), member->string, json_copy(member));
}

/* Replaces each top-level spec field as a whole. That suffices: a merge patch replaces lists whole, and
 * replicas is a number. */
static void take_changes(cJSON *statefulset, const cJSON *backup)
{
    CLEANUP_JSON cJSON *patch = read_changes(backup);
    JSON_EACH (member, patch) {
        if (str_equal(member->string, "metadata"))
            take_metadata(json_get(statefulset, "metadata"), member);
        else if (cJSON_IsNull(member))
            json_remove(json_get(statefulset, "spec"), member->string);
        else
            json_set_item(json_get(statefulset, "spec"), member->string, json_copy(member));
    }
}

cJSON *backup_as_new(const cJSON *set)
{
    static const char *const servers[] = {"uid",
                                          "resourceVersion",
                                          "generation",
                                          "creationTimestamp",
                                          "deletionTimestamp",
                                          "selfLink",
                                          "managedFields",
                                          "deletionGracePeriodSeconds"};
    cJSON *statefulset = json_copy(set);
    cJSON *metadata = json_get(statefulset, "metadata");
    json_set_str(statefulset, "apiVersion", "apps/v1");
    json_remove(statefulset, "status");
    for (size_t i = 0; i < ARRAY_SIZE(servers); i++)
        json_remove(metadata, servers[i]);
    json_remove(json_get(metadata, "annotations"), STEP_ANNOTATION);
    remove_finalizer(metadata, "orphan");
    return statefulset;
}

cJSON *backup_recreation(const cJSON *backup)
{
    const cJSON *manifest = backup_manifest(backup);
    if (!manifest)
        return NULL;
    cJSON *statefulset = backup_as_new(manifest);
    take_changes(statefulset, backup);
    return statefulset;
}

/* The mutable fields of a StatefulSet's spec. The API server rejects changes to all others. */
static const char *const may_change[] = {"minReadySeconds",
                                         "ordinals",
                                         "persistentVolumeClaimRetentionPolicy",
                                         "replicas",
                                         "revisionHistoryLimit",
                                         "template",
                                         "updateStrategy"};

char *backup_changes_text(const cJSON *backup, const cJSON *set)
{
    const cJSON *was = json_get(backup_manifest(backup), "spec"), *is = json_get(set, "spec");
    CLEANUP_JSON cJSON *patch = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(may_change); i++) {
        const cJSON *member = json_get(is, may_change[i]);
        if (member && !json_equal(member, json_get(was, may_change[i])))
            json_add_item(patch, may_change[i], json_copy(member));
        else if (!member && json_get(was, may_change[i]))
            json_add_item(patch, may_change[i], cJSON_CreateNull());
    }
    char *text = json_print_sorted(patch);
    if (strlen(text) > RETURN_BYTES_MAX) {
        free(text);
        json_remove(patch, "template");
        text = json_print_sorted(patch);
    }
    if (!patch->child)
        *text = '\0';
    return text;
}
