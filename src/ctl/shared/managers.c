/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/managers.h"

#include "ctl/adopt/migration.h"
#include "ctl/edit.h"
#include "kube/fields.h"

static cJSON *copy_entries(const cJSON *object)
{
    const cJSON *entries = json_get(object, "metadata", "managedFields");
    return cJSON_IsArray(entries) ? json_copy(entries) : json_new_array();
}

static cJSON *fields_of(const cJSON *entry)
{
    return json_get(entry, "fieldsV1");
}

/* Adds fields to the entry of the same manager as `like`, which is created if necessary. */
static void give(cJSON *entries, const cJSON *like, const cJSON *fields, const char *api_version)
{
    cJSON *entry = json_str(like, "subresource")
                       ? NULL
                       : kube_fields_entry(entries, json_str(like, "manager"), json_str(like, "operation"));
    if (!entry) {
        entry = json_copy(like);
        json_set_item(entry, "fieldsV1", json_new_object());
        if (api_version)
            json_set_str(entry, "apiVersion", api_version);
        json_append_item(entries, entry);
    }
    kube_fields_add(fields_of(entry), fields);
}

static bool applies_spec(const cJSON *entry)
{
    return str_equal(json_str(entry, "operation"), "Apply") && json_get(fields_of(entry), "f:spec");
}

/* The fields of the server-side applier that manages the selector, or NULL. */
static cJSON *deployed_fields(const cJSON *entries)
{
    JSON_EACH (entry, entries)
        if (applies_spec(entry) && json_get(fields_of(entry), "f:spec", "f:selector"))
            return fields_of(entry);
    return NULL;
}

bool managers_spec_is_applied(const cJSON *object)
{
    return JSON_ANY(entry, json_get(object, "metadata", "managedFields"), applies_spec(entry));
}

const cJSON *managers_deployed_fields(const cJSON *object)
{
    return deployed_fields(json_get(object, "metadata", "managedFields"));
}

/* The fields of the template that are not handed to the deploying tool, because its next apply would remove
 * them if the manifest lacks them. They are the restart annotation, whose removal is another restart, and the
 * image of a container that another manager may have added. */
static cJSON *lasting_fields(const cJSON *template)
{
    static const char *const lists[] = {"f:containers", "f:initContainers"};
    cJSON *lasting = json_new_object();
    cJSON *metadata = json_add_object(lasting, "f:metadata"), *spec = json_add_object(lasting, "f:spec");
    cJSON *annotations = json_add_object(metadata, "f:annotations");
    json_add_object(metadata, ".");
    json_add_object(annotations, ".");
    json_add_object(annotations, "f:" EDIT_RESTARTED_AT);
    EACH (list, lists, ARRAY_SIZE(lists)) {
        JSON_EACH (container, json_get(template, "f:spec", *list))
            if (container->string && !json_get(container, "."))
                json_add_object(json_add_object(json_ensure_object(spec, *list), container->string),
                                "f:image");
    }
    return lasting;
}

cJSON *managers_after_patch(const cJSON *object)
{
    CLEANUP_JSON cJSON *entries = copy_entries(object);
    cJSON *ours = fields_of(kube_fields_entry(entries, CTL_FIELD_MANAGER, "Update"));
    if (!json_get(ours, "f:spec") || !managers_spec_is_applied(object))
        return NULL;
    /* An apply never removes a field that has no manager, so the template's fields that an undo brought back
     * go to the deploying tool. That is the manager of the selector, which every full manifest has. */
    cJSON *template = json_get(ours, "f:spec", "f:template");
    cJSON *deployed = json_get(deployed_fields(entries), "f:spec");
    CLEANUP_JSON cJSON *lasting = lasting_fields(template);
    kube_fields_remove(template, lasting);
    if (deployed && template && template->child)
        kube_fields_add(json_ensure_object(deployed, "f:template"), template);
    json_remove(ours, "f:spec");
    return STEAL(entries);
}

/* Adds "." to each map in covered that has it in all. A manager needs the map itself to remove it together
 * with its defaults, such as a probe's httpGet. */
static void include_maps(cJSON *covered, const cJSON *all)
{
    JSON_EACH_MUTABLE (field, covered)
        include_maps(field, json_get(all, field->string));
    if (covered && json_get(all, "."))
        json_ensure_object(covered, ".");
}

/* The fields of `ours` that the entry manages in a set of the other kind, or NULL. A manifest's empty map
 * looks like an atomic field. But its manager must not get the defaults inside, or the next apply would
 * remove them. */
static cJSON *share_of(const cJSON *entry, const cJSON *ours)
{
    CLEANUP_JSON cJSON *fields = fields_of(entry) ? json_copy(fields_of(entry)) : NULL;
    cJSON *spec = json_get(fields, "f:spec"), *strategy = json_get(spec, "f:updateStrategy");
    cJSON *const maps[] = {strategy, json_get(strategy, "f:rollingUpdate"), json_get(spec, "f:ordinals"),
                           json_get(spec, "f:persistentVolumeClaimRetentionPolicy")};
    EACH (map, maps, ARRAY_SIZE(maps))
        if (cJSON_IsObject(*map) && !(*map)->child)
            json_add_object(*map, ".");
    return kube_fields_covered(fields_of(ours), fields);
}

cJSON *managers_after_adopt(const cJSON *neoset, const cJSON *statefulset)
{
    CLEANUP_JSON cJSON *entries = copy_entries(neoset);
    cJSON *own_entry = kube_fields_entry(entries, CTL_FIELD_MANAGER, "Update");
    if (!own_entry)
        return NULL;
    CLEANUP_JSON cJSON *ours = cJSON_DetachItemViaPointer(entries, own_entry);
    JSON_EACH (entry, json_get(statefulset, "metadata", "managedFields")) {
        CLEANUP_JSON cJSON *covered = share_of(entry, ours);
        if (!covered || str_equal(json_str(entry, "subresource"), "status"))
            continue;
        include_maps(json_get(covered, "f:spec", "f:template", "f:spec"),
                     json_get(fields_of(ours), "f:spec", "f:template", "f:spec"));
        give(entries, entry, covered, json_str(ours, "apiVersion"));
    }
    return entries->child ? STEAL(entries) : NULL;
}

/* Gives each manager of `source` its part of `ours`, and removes those parts from `ours`. */
static void distribute(cJSON *entries, cJSON *ours, const cJSON *source)
{
    CLEANUP_JSON cJSON *given = json_new_object();
    JSON_EACH (entry, json_get(source, "metadata", "managedFields")) {
        CLEANUP_JSON cJSON *covered = share_of(entry, ours);
        bool is_ours = str_equal(json_str(entry, "manager"), CTL_FIELD_MANAGER) &&
                       str_equal(json_str(entry, "operation"), "Update");
        if (!covered || is_ours || str_equal(json_str(entry, "subresource"), "status"))
            continue;
        give(entries, entry, covered, json_str(ours, "apiVersion"));
        kube_fields_add(given, covered);
    }
    kube_fields_remove(fields_of(ours), given);
}

cJSON *managers_after_undo(const cJSON *statefulset, const cJSON *neoset, const cJSON *adopted)
{
    CLEANUP_JSON cJSON *ours = json_copy(
        kube_fields_entry(json_get(statefulset, "metadata", "managedFields"), CTL_FIELD_MANAGER, "Update"));
    CLEANUP_JSON cJSON *entries = json_new_array();
    /* If Helm 4 managed the resource policy annotation, the next upgrade would remove it. So it gets no
     * manager, and stays. */
    if (kube_object_annotation(statefulset, "meta.helm.sh/release-name"))
        json_remove(json_get(fields_of(ours), "f:metadata", "f:annotations"), "f:" MIGRATION_HELM_POLICY);
    distribute(entries, ours, neoset);
    distribute(entries, ours, adopted);
    return entries->child ? STEAL(entries) : NULL;
}

cJSON *managers_other_tool(const cJSON *object)
{
    const cJSON *entries = json_get(object, "metadata", "managedFields");
    const cJSON *tool =
        kube_fields_entry(entries, "helm", "Apply") ?: kube_fields_entry(entries, "kubectl", "Apply");
    if (!tool)
        return NULL;
    CLEANUP_JSON cJSON *returned = managers_after_apply(object, tool);
    return returned ? NULL : json_copy(tool);
}

cJSON *managers_after_apply(const cJSON *object, const cJSON *tool)
{
    CLEANUP_JSON cJSON *entries = copy_entries(object);
    cJSON *ours = kube_fields_entry(entries, CTL_FIELD_MANAGER, "Apply");
    if (!kube_fields_remove(fields_of(ours), fields_of(tool)))
        return NULL;
    if (cJSON_GetArraySize(fields_of(ours)) == 0)
        json_delete(cJSON_DetachItemViaPointer(entries, ours));
    give(entries, tool, fields_of(tool), NULL);
    return STEAL(entries);
}
