/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/fields.h"

#include "control/apply_step.h"
#include "gitlab/release/names.h"
#include "gitlab/release/plan/objects.h"
#include "gitlab/release/plan/workload.h"
#include "kube/fields.h"

enum { NAMED_MAX = 3 };

const cJSON *fields_entries(const cJSON *live)
{
    return json_get(live, "metadata", "managedFields");
}

const cJSON *fields_ours(const cJSON *live)
{
    return json_get(apply_step_entry(live, RELEASE_FIELD_MANAGER), "fieldsV1");
}

cJSON *fields_parse_key(const char *element)
{
    cJSON *key = NULL;
    if (str_starts_with(element, "k:"))
        (void)json_parse(element + 2, strlen(element + 2), &key, NULL);
    return key;
}

const char *fields_author(const cJSON *entry)
{
    const char *manager = json_str(entry, "manager") ?: "";
    const char *colon = str_starts_with(manager, RELEASE_KEPT_MANAGER)
                            ? strchr(manager + strlen(RELEASE_KEPT_MANAGER), ':')
                            : NULL;
    return colon ? colon + 1 : manager;
}

bool fields_are_manual(const cJSON *entry)
{
    const char *author = fields_author(entry);
    return !json_str(entry, "subresource") &&
           (str_starts_with(author, "kubectl") || str_starts_with(author, "helm") ||
            str_equal(author, RELEASE_UNKNOWN_AUTHOR));
}

bool fields_are_foreign(const cJSON *entry)
{
    const char *author = fields_author(entry);
    return !json_str(entry, "subresource") && !fields_are_manual(entry) &&
           !str_equal(author, RELEASE_FIELD_MANAGER) && !str_equal(author, RELEASE_REPLICAS_MANAGER) &&
           !str_equal(author, "kube-controller-manager");
}

void fields_give(cJSON *entries, const char *manager, const cJSON *set, const cJSON *like)
{
    cJSON *entry = kube_fields_entry(entries, manager, "Apply");
    if (!entry) {
        entry = json_copy(like);
        json_set_str(entry, "manager", manager);
        json_set_str(entry, "operation", "Apply");
        json_remove(entry, "subresource");
        json_remove(entry, "fieldsV1");
        json_append_item(entries, entry);
    }
    kube_fields_add(json_ensure_object(entry, "fieldsV1"), set);
}

void fields_drop_empty(cJSON *entries)
{
    for (cJSON *entry = entries->child, *next = NULL; entry; entry = next) {
        next = entry->next;
        if (!json_first(json_get(entry, "fieldsV1")))
            json_delete(cJSON_DetachItemViaPointer(entries, entry));
    }
}

char *fields_entry_digest(const cJSON *live)
{
    const cJSON *entry = apply_step_entry(live, RELEASE_FIELD_MANAGER);
    return entry ? release_digest(entry) : NULL;
}

/* A key may name a defaulted field, such as a port's protocol, that the manifest omits. */
static bool has_key(const cJSON *item, const cJSON *key)
{
    JSON_EACH (part, key) {
        const cJSON *value = json_get(item, part->string);
        bool is_default = !str_equal(part->string, "protocol") || str_equal(part->valuestring, "TCP");
        if (value ? !json_equal(value, part) : !is_default)
            return false;
    }
    return true;
}

const cJSON *fields_follow(const cJSON *desired, const char *element)
{
    if (!desired || !element)
        return NULL;
    if (str_starts_with(element, "f:"))
        return json_get(desired, element + 2);
    CLEANUP_JSON cJSON *key = fields_parse_key(element);
    return key ? JSON_FIND(item, desired, has_key(item, key)) : NULL;
}

/* Appends the keys of our entries in each list, in the list's order. Other managers' entries do not count. */
static void add_order(cJSON *order, const cJSON *ours, const cJSON *value)
{
    CLEANUP_JSON cJSON *keys = json_new_array();
    JSON_EACH (field, ours) {
        const cJSON *inner = field->child ? fields_follow(value, field->string) : NULL;
        if (!inner)
            continue;
        add_order(order, field, inner);
        cJSON *key = fields_parse_key(field->string);
        if (key)
            json_append_item(keys, key);
    }
    JSON_EACH (item, value)
        JSON_EACH (key, keys)
            if (has_key(item, key))
                json_append_item(order, json_copy(key));
}

char *fields_order_digest(const cJSON *live)
{
    CLEANUP_JSON cJSON *order = json_new_array();
    add_order(order, json_get(fields_ours(live), "f:spec"), json_get(live, "spec"));
    return release_digest(order);
}

static void keep_order(const cJSON *ours, cJSON *desired, const cJSON *live)
{
    JSON_EACH (field, ours) {
        cJSON *inner = field->child ? (cJSON *)fields_follow(desired, field->string) : NULL;
        if (inner)
            keep_order(field, inner, fields_follow(live, field->string));
    }
    if (!cJSON_IsArray(desired))
        return;
    JSON_EACH (item, live)
        JSON_EACH (field, ours) {
            cJSON *same = fields_follow(live, field->string) == item
                              ? (cJSON *)fields_follow(desired, field->string)
                              : NULL;
            if (same)
                json_append_item(desired, cJSON_DetachItemViaPointer(desired, same));
        }
}

void fields_keep_order(cJSON *desired, const cJSON *live)
{
    keep_order(json_get(fields_ours(live), "f:spec"), json_get(desired, "spec"), json_get(live, "spec"));
}

static char *path_to(const char *path, const cJSON *parent, const cJSON *child)
{
    if (child->string)
        return xasprintf("%s%s%s", path, *path ? "." : "", child->string);
    int index = 0;
    for (const cJSON *item = parent->child; item != child; item = item->next)
        index++;
    return xasprintf("%s[%d]", path, index);
}

static void find_taken(const cJSON *theirs, const cJSON *ours, const cJSON *desired, const char *path,
                       cJSON *paths)
{
    JSON_EACH (field, theirs) {
        const cJSON *value = fields_follow(desired, field->string);
        if (!value)
            continue;
        CLEANUP_FREE char *inner = path_to(path, desired, value);
        if (field->child)
            find_taken(field, json_get(ours, field->string), value, inner, paths);
        else if (!json_get(ours, field->string))
            json_append_str(paths, inner);
    }
}

/* `kubectl scale --replicas=0` leaves the field without a manager. */
static bool was_scaled_to_zero(const cJSON *desired, const cJSON *live)
{
    if (JSON_ANY(entry, fields_entries(live), fields_own_replicas(entry)))
        return false;
    return workload_is_scaled_to_zero(live) && json_int64_or(json_get(desired, "spec"), "replicas", 0) > 0;
}

static char *join_drift(const cJSON *desired, const cJSON *live, bool with_fields)
{
    const cJSON *ours = apply_step_entry(live, RELEASE_FIELD_MANAGER);
    CLEANUP_JSON cJSON *changes = json_new_array();
    JSON_EACH (entry, fields_entries(live)) {
        const char *manager = fields_author(entry);
        if (entry == ours || !*manager || str_equal(manager, RELEASE_REPLICAS_MANAGER))
            continue;
        CLEANUP_JSON cJSON *paths = json_new_array();
        find_taken(json_get(entry, "fieldsV1"), json_get(ours, "fieldsV1"), desired, "", paths);
        if (!paths->child)
            continue;
        CLEANUP_FREE char *fields = strings_join(paths, ", ", NAMED_MAX);
        CLEANUP_FREE char *change =
            with_fields ? xasprintf("%s changed %s", manager, fields) : xstrdup(manager);
        json_append_str(changes, change);
    }
    if (with_fields && was_scaled_to_zero(desired, live))
        json_append_str(changes, "it was scaled to 0");
    return changes->child ? strings_join(changes, with_fields ? "; " : ", ", NAMED_MAX) : NULL;
}

char *fields_describe_drift(const cJSON *desired, const cJSON *live)
{
    return join_drift(desired, live, true);
}

char *fields_drift_managers(const cJSON *desired, const cJSON *live)
{
    return join_drift(desired, live, false);
}

cJSON *fields_unshare(const cJSON *live)
{
    const cJSON *ours = apply_step_entry(live, RELEASE_FIELD_MANAGER);
    if (!ours)
        return NULL;
    CLEANUP_JSON cJSON *entries = json_copy(fields_entries(live));
    bool has_changed = false;
    JSON_EACH_MUTABLE (entry, entries) {
        bool is_update = str_equal(json_str(entry, "operation"), "Update") && !json_str(entry, "subresource");
        if ((is_update || fields_are_manual(entry)) &&
            kube_fields_remove(json_get(entry, "fieldsV1"), json_get(ours, "fieldsV1")))
            has_changed = true;
    }
    fields_drop_empty(entries);
    return has_changed ? STEAL(entries) : NULL;
}

bool fields_own_replicas(const cJSON *entry)
{
    return json_get(entry, "fieldsV1", "f:spec", "f:replicas") != NULL;
}

bool fields_would_reset_replicas(const cJSON *desired, const cJSON *live)
{
    const cJSON *ours = apply_step_entry(live, RELEASE_FIELD_MANAGER);
    if (json_get(desired, "spec", "replicas") || !json_get(live, "spec", "replicas"))
        return false;
    JSON_EACH (entry, fields_entries(live))
        if (entry != ours && fields_own_replicas(entry))
            return false;
    return fields_own_replicas(ours);
}

static bool owns_service_account(const cJSON *spec_fields)
{
    return json_get(spec_fields, "f:template", "f:spec", "f:serviceAccountName") != NULL;
}

bool fields_have_unowned_service_account(const cJSON *live)
{
    JSON_EACH (entry, fields_entries(live))
        if (owns_service_account(json_get(entry, "fieldsV1", "f:spec")))
            return false;
    return json_get(live, "spec", "template", "spec", "serviceAccountName") != NULL;
}

void fields_clear_service_account(cJSON *desired, const cJSON *live)
{
    const cJSON *ours = json_get(fields_ours(live), "f:spec");
    cJSON *spec = json_get(desired, "spec");
    if (json_get(spec, "jobTemplate")) {
        spec = json_get(spec, "jobTemplate", "spec");
        ours = json_get(ours, "f:jobTemplate", "f:spec");
    }
    cJSON *pod = json_get(spec, "template", "spec");
    if (cJSON_IsObject(pod) && owns_service_account(ours) && !json_get(pod, "serviceAccountName") &&
        !json_get(pod, "serviceAccount"))
        json_add_str(pod, "serviceAccount", "");
}
