/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/outdated.h"

#include "control/resolve.h"
#include "kube/object.h"
#include "volume/backup.h"
#include "volume/replicas.h"

/* The ordinal in the name of the StatefulSet's pod, or the hash in that of its revision. NULL for any other
 * object, and for a terminating one. */
static const char *suffix_of(const cJSON *object, const cJSON *set)
{
    CLEANUP_FREE char *prefix = xasprintf("%s-", kube_object_name(set));
    const char *name = kube_object_name(object);
    if (!str_starts_with(name, prefix) || strchr(name + strlen(prefix), '-') ||
        kube_object_is_deleting(object) ||
        !step_is_contained(json_get(set, "spec", "selector", "matchLabels"),
                           json_get(object, "metadata", "labels")))
        return NULL;
    return name + strlen(prefix);
}

static bool has_original_pod(const cJSON *backup, const cJSON *pods, bool must_be_orphan)
{
    CLEANUP_JSON cJSON *before = backup_pods(backup);
    JSON_EACH (pod, pods) {
        if (!suffix_of(pod, backup_manifest(backup)) || (must_be_orphan && kube_object_controller(pod)))
            continue;
        /* The backup of a very large StatefulSet lists no pods. A pod then counts as original if it is not
         * newer than the backup. */
        if (before ? str_equal(json_str(before, kube_object_name(pod), "uid"), kube_object_uid(pod))
                   : kube_object_created_us(pod) <= kube_object_created_us(backup))
            return true;
    }
    return false;
}

bool backup_has_lost_pods(const cJSON *backup, const cJSON *pods)
{
    return replicas_of(backup_manifest(backup)) > 0 && !has_original_pod(backup, pods, false);
}

/* A pod of a later scale-up, which the recreated StatefulSet would delete. */
static const cJSON *find_added_pod(const cJSON *manifest, const cJSON *recreation, const cJSON *pods)
{
    JSON_EACH (pod, pods) {
        const char *suffix = suffix_of(pod, manifest);
        if (!suffix || suffix[strspn(suffix, "0123456789")] != '\0')
            continue;
        int64_t ordinal = strtoll(suffix, NULL, 10);
        if (!replicas_include(manifest, ordinal) && !replicas_include(recreation, ordinal))
            return pod;
    }
    return NULL;
}

/* A revision with another pod template and a higher number than `own`. A rollback raises the number too. */
static const cJSON *find_newer_revision(const cJSON *recreation, const cJSON *own, const cJSON *revisions)
{
    const cJSON *newest = own;
    JSON_EACH (revision, revisions)
        if (suffix_of(revision, recreation) &&
            json_int64_or(revision, "revision", 0) > json_int64_or(newest, "revision", 0))
            newest = revision;
    const cJSON *stored = json_get(newest, "data", "spec", "template");
    if (newest == own || !stored)
        return NULL;
    CLEANUP_JSON cJSON *template = json_copy(stored);
    json_remove(template, "$patch");
    return json_equal(template, json_get(recreation, "spec", "template")) ? NULL : newest;
}

/* An uninstall while the StatefulSet is absent leaves its orphaned pods behind, so they prove nothing. The
 * signs are that its Service is gone, or all its owners: the garbage collector would then have deleted it
 * too. */
static char *why_uninstalled(const cJSON *backup, const struct backup_remains *remains)
{
    const cJSON *owners = json_get(backup_manifest(backup), "metadata", "ownerReferences");
    const char *service = kube_object_annotation(backup, BACKUP_SERVICE);
    int gone = cJSON_GetArraySize(remains->gone_owners);
    if (gone > 0 && gone == cJSON_GetArraySize(owners))
        return xasprintf("its owner %s %s is gone too, so it may have been uninstalled",
                         json_str(owners->child, "kind") ?: "?", json_str(owners->child, "name") ?: "?");
    if (service && remains->lacks_service)
        return xasprintf("its Service %s is gone too, so it may have been uninstalled", service);
    return NULL;
}

char *backup_why_outdated(const cJSON *backup, const struct backup_remains *remains)
{
    if (backup_has_invalid_changes(backup))
        return xasprintf(
            "the annotation " BACKUP_RETURN
            " of ControllerRevision %s is no merge patch of a spec, so its latest changes are unknown",
            kube_object_name(backup));
    char *uninstalled = why_uninstalled(backup, remains);
    if (uninstalled || remains->is_our_delete)
        return uninstalled;
    const cJSON *manifest = backup_manifest(backup), *pods = remains->pods, *revisions = remains->revisions;
    CLEANUP_JSON cJSON *recreation = backup_recreation(backup);
    const char *update = json_str(manifest, "status", "updateRevision");
    const cJSON *own = update ? kube_object_find(revisions, update) : NULL;
    const cJSON *newer = find_newer_revision(recreation, own, revisions);
    const cJSON *added = find_added_pod(manifest, recreation, pods);
    if (newer)
        return xasprintf("its pod template changed after the backup (revision %s)", kube_object_name(newer));
    if (added)
        return xasprintf("it was scaled after the backup (pod %s)", kube_object_name(added));
    if (replicas_of(manifest) == 0)
        return update && !own ? xstrdup("its revision is gone too, so it may have been deleted on purpose")
                              : NULL;
    if (!has_original_pod(backup, pods, true))
        return xstrdup("none of its pods remains as an orphan, so it may have been deleted on purpose");
    return NULL;
}
