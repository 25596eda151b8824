/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks that a new PVC can get a volume, before the old one is deleted. The API server accepts a PVC that
 * never will. Its class, attributes class, data source and selector decide that; volumeName is refused
 * earlier. Writes nothing. */
#include "ctl/replace/internal.h"

#include "ctl/shared/any_object.h"
#include "kube/object.h"
#include "neoset/model/rules/selector.h"
#include "volume/decide/decide.h"

static const cJSON *request_of(const cJSON *spec)
{
    return json_get(spec, "resources", "requests", "storage");
}

/* Both specs have the same value, or neither has one. */
static bool have_same(const cJSON *a, const cJSON *b, const char *key, const char *unset)
{
    return str_equal(json_str(a, key) ? json_str(a, key) : unset,
                     json_str(b, key) ? json_str(b, key) : unset);
}

/* Either driver may be unknown. */
static bool is_other_driver(const char *driver, const cJSON *class)
{
    return driver && json_str(class, "provisioner") && !str_equal(driver, json_str(class, "provisioner"));
}

/* --- the data source ------------------------------------------------------------------------------------ */

/* Whether the data source belongs to another storage driver than the class. Only the driver of a PVC or a
 * snapshot can copy it, so the new PVC would never be filled. */
static bool has_other_driver(struct replace *replace, const cJSON *source, const cJSON *class)
{
    const char *name = json_str(source, "status", "boundVolumeSnapshotContentName");
    CLEANUP_JSON cJSON *content = NULL;
    if (name)
        (void)ctl_get_any(replace->server, "snapshot.storage.k8s.io", "VolumeSnapshotContent", NULL, name,
                          &content, NULL);
    return is_other_driver(content
                               ? json_str(content, "spec", "driver")
                               : kube_object_annotation(source, "volume.kubernetes.io/storage-provisioner"),
                           class);
}

/* Why the source cannot fill the PVC, or NULL. Other kinds than VolumeSnapshot and PVC belong to a volume
 * populator, so they can only be checked for existence. */
static const char *source_obstacle(const struct replace *replace, const cJSON *spec, const char *kind,
                                   const cJSON *source)
{
    const cJSON *status = json_get(source, "status");
    if (kube_object_is_deleting(source))
        return "is being deleted";
    if (str_equal(kind, "VolumeSnapshot"))
        return !json_bool_or(status, "readyToUse", false) ? "is not ready to use"
               : replacement_compare_sizes(json_get(status, "restoreSize"), request_of(spec)) > 0
                   ? "is larger than the new PVC"
                   : NULL;
    if (!str_equal(kind, "PersistentVolumeClaim"))
        return NULL;
    JSON_EACH (template, replace_templates(replace))
        if (str_equal(kube_object_uid(replace_old_claim(replace, template)), kube_object_uid(source)))
            return "would be deleted by this command";
    if (!str_equal(json_str(status, "phase"), "Bound"))
        return "is not Bound";
    if (replacement_compare_sizes(request_of(json_get(source, "spec")), request_of(spec)) > 0)
        return "is larger than the new PVC";
    return have_same(spec, json_get(source, "spec"), "volumeMode", "Filesystem") ? NULL
                                                                                 : "has another volumeMode";
}

static int check_source(struct replace *replace, const cJSON *spec, const cJSON *class, struct error **err)
{
    const cJSON *reference =
        json_get(spec, json_str(spec, "dataSourceRef", "name") ? "dataSourceRef" : "dataSource");
    const char *kind = json_str(reference, "kind"), *name = json_str(reference, "name");
    const char *group = json_str(reference, "apiGroup"), *namespace = json_str(reference, "namespace");
    if (!kind || !name)
        return 0;
    CLEANUP_JSON cJSON *source = NULL;
    CLEANUP_ERROR struct error *own = NULL;
    int r =
        ctl_get_any(replace->server, group ? group : "", kind,
                    namespace && *namespace ? namespace : replace->server->namespace, name, &source, &own);
    if (r < 0 && r != -ERROR_NOT_FOUND && r != -ERROR_UNSUPPORTED)
        return error_set(err, own->code, "the data source of the new PVC cannot be checked: %s",
                         error_text(own));
    const char *obstacle = r < 0 ? "does not exist" : source_obstacle(replace, spec, kind, source);
    if (!obstacle && has_other_driver(replace, source, class))
        obstacle = "belongs to another storage driver than the new PVC's class";
    if (obstacle)
        return error_set(
            err, ERROR_REFUSED,
            "the new PVC would never get a volume: its data source, %s %s, %s. Provide that source, or "
            "recreate the NeoSet without it (kubectl delete --cascade=orphan keeps its pods)",
            kind, name, obstacle);
    replace_say(replace, "           it will not be empty: it starts with the data of %s %s", kind, name);
    return 0;
}

/* --- existing volumes ----------------------------------------------------------------------------------- */

static const char *class_of(const cJSON *object)
{
    return volume_class_of(object) ? volume_class_of(object) : "";
}

static bool has_selector(const cJSON *spec)
{
    return cJSON_GetArraySize(json_get(spec, "selector", "matchLabels")) > 0 ||
           cJSON_GetArraySize(json_get(spec, "selector", "matchExpressions")) > 0;
}

/* A PersistentVolume that was just created is still Pending, and is about to be Available, so it counts
 * too. */
static bool is_free(const cJSON *volume)
{
    const char *phase = json_str(volume, "status", "phase");
    return (IS_ONE_OF(phase, "Available", "Pending")) && !kube_object_is_deleting(volume);
}

static bool is_same_kind_of_storage(const cJSON *claim, const cJSON *volume)
{
    const cJSON *spec = json_get(claim, "spec"), *offer = json_get(volume, "spec");
    return str_equal(class_of(claim), class_of(volume)) &&
           have_same(spec, offer, "volumeMode", "Filesystem") &&
           have_same(spec, offer, "volumeAttributesClassName", "");
}

static bool may_bind(const cJSON *claim, const cJSON *volume)
{
    const cJSON *spec = json_get(claim, "spec"), *offer = json_get(volume, "spec");
    const cJSON *reserved = json_get(offer, "claimRef");
    if (reserved && !(str_equal(json_str(reserved, "name"), kube_object_name(claim)) &&
                      str_equal(json_str(reserved, "namespace"), kube_object_namespace(claim))))
        return false;
    JSON_EACH (mode, json_get(spec, "accessModes"))
        if (!json_has_str(json_get(offer, "accessModes"), cJSON_GetStringValue(mode)))
            return false;
    if (!is_free(volume) || !is_same_kind_of_storage(claim, volume))
        return false;
    if (replacement_compare_sizes(json_get(offer, "capacity", "storage"), request_of(spec)) < 0)
        return false;
    return !has_selector(spec) ||
           selector_matches(json_get(spec, "selector"), json_get(volume, "metadata", "labels"));
}

/* 1 if an Available PersistentVolume suits the PVC, 0 if none does, and negative if that is unknown. Each
 * volume counts for only one PVC of the pod. */
static int take_free_volume(struct ctl_server *server, const cJSON *claim, cJSON *taken)
{
    CLEANUP_JSON cJSON *volumes = NULL;
    int r = ctl_list(server, replace_core_resource("PersistentVolume", "persistentvolumes"), NULL, NULL,
                     "PersistentVolumes", &volumes, NULL);
    JSON_EACH (volume, volumes) {
        if (!kube_object_name(volume) || json_has_str(taken, kube_object_name(volume)) ||
            !may_bind(claim, volume))
            continue;
        json_append_str(taken, kube_object_name(volume));
        return 1;
    }
    return r;
}

/* For a PVC that no provisioner will serve, and that therefore needs an existing PersistentVolume. Without
 * one, it is refused if it has a selector or its class does not exist. A class of local disks may get its
 * next volume only once the old one is released, so there a missing volume is only a warning. */
static int check_free_volume(struct replace *replace, const cJSON *claim, bool lacks_class, cJSON *taken,
                             struct error **err)
{
    int is_free = take_free_volume(replace->server, claim, taken);
    if (is_free == 0 && lacks_class)
        return error_set(
            err, ERROR_REFUSED,
            "there is no StorageClass %s, and no Available PersistentVolume that suits the new PVC. "
            "Correct storageClassName in the claim template, or create one of them",
            *class_of(claim) ? class_of(claim) : "for the claim template");
    if (is_free <= 0 && has_selector(json_get(claim, "spec")))
        return error_set(err, ERROR_REFUSED,
                         "the claim template has a selector, so the new PVC needs an Available "
                         "PersistentVolume that matches it. %s",
                         is_free == 0 ? "There is none of its class, size and modes: create one first"
                                      : "To check that, you need to list PersistentVolumes");
    if (is_free > 0)
        replace_say(
            replace,
            "           it may get a PersistentVolume that exists already, with any data that is on it");
    else
        replace_say(replace, "  warning  %s; the pod stays Pending until the new PVC gets one",
                    is_free == 0 ? "no PersistentVolume of that class, size and modes is Available"
                                 : "you may not check that a volume can be provided");
    return 0;
}

/* --- the classes ---------------------------------------------------------------------------------------- */

static int check_attributes_class(struct replace *replace, const cJSON *spec, const cJSON *class,
                                  struct error **err)
{
    const char *name = json_str(spec, "volumeAttributesClassName");
    CLEANUP_JSON cJSON *attributes = NULL;
    int r = name && *name ? ctl_get_any(replace->server, "storage.k8s.io", "VolumeAttributesClass", NULL,
                                        name, &attributes, NULL)
                          : 0;
    if (r == -ERROR_NOT_FOUND || r == -ERROR_UNSUPPORTED)
        return error_set(
            err, ERROR_REFUSED,
            "the new PVC would never get a volume: there is no VolumeAttributesClass %s. Create it first",
            name);
    if (is_other_driver(json_str(attributes, "driverName"), class))
        return error_set(err, ERROR_REFUSED,
                         "the new PVC would never get a volume: the VolumeAttributesClass %s is for the "
                         "driver %s. Choose a StorageClass of that driver",
                         name, json_str(attributes, "driverName"));
    if (r < 0)
        replace_say(replace, "  warning  you may not check that the VolumeAttributesClass %s exists", name);
    return 0;
}

int replace_check_binding(struct replace *replace, const cJSON *claim, cJSON *taken, struct error **err)
{
    const cJSON *spec = json_get(claim, "spec");
    CLEANUP_JSON cJSON *class = NULL;
    CLEANUP_FREE char *path = *class_of(claim) ? kube_path(KUBE_CLASS, NULL, class_of(claim), NULL) : NULL;
    bool lacks_class =
        !path || ctl_get(replace->server, path, "the StorageClass", &class, NULL) == -ERROR_NOT_FOUND;
    int r = check_source(replace, spec, class, err);
    if (r == 0)
        r = check_attributes_class(replace, spec, class, err);
    bool is_provisioned = class && !has_selector(spec) &&
                          !str_equal(json_str(class, "provisioner"), "kubernetes.io/no-provisioner");
    return r < 0 || is_provisioned ? r : check_free_volume(replace, claim, lacks_class, taken, err);
}
