/* SPDX-License-Identifier: Apache-2.0 */
#include "release/plan/fields.h"

#include "control/apply_step.h"
#include "kube/fields.h"
#include "release/names.h"
#include "release/plan/objects.h"

enum { NAMED_MAX = 3 };

static const cJSON *entries_of(const cJSON *live)
{
    return json_path(live, "metadata", "managedFields", NULL);
}

char *fields_entry_digest(const cJSON *live)
{
    const cJSON *entry = apply_step_entry(live, RELEASE_FIELD_MANAGER);
    return entry ? release_digest(entry) : NULL;
}

/* A key may name a defaulted field, such as a port's protocol, that the manifest omits. */
static bool has_key(const cJSON *item, const cJSON *key)
{
    const cJSON *part = NULL;
    cJSON_ArrayForEach (part, key) {
        const cJSON *value = json_get(item, part->string);
        if (value && !json_equal(value, part))
            return false;
    }
    return true;
}

/* Follows one FieldsV1 element ("f:name" or "k:{...}") into desired. NULL: the manifest lacks it. */
static const cJSON *follow(const cJSON *desired, const char *element, const char *path, char **ret_path)
{
    if (str_starts_with(element, "f:")) {
        *ret_path = xasprintf("%s%s%s", path, *path ? "." : "", element + 2);
        return json_get(desired, element + 2);
    }
    CLEANUP_JSON cJSON *key = NULL;
    if (!str_starts_with(element, "k:") || json_parse(element + 2, strlen(element + 2), &key, NULL) < 0)
        return NULL;
    int index = 0;
    for (const cJSON *item = desired->child; item; item = item->next, index++) {
        if (has_key(item, key)) {
            *ret_path = xasprintf("%s[%d]", path, index);
            return item;
        }
    }
    return NULL;
}

static void find_taken(const cJSON *theirs, const cJSON *ours, const cJSON *desired, const char *path,
                       cJSON *paths)
{
    const cJSON *field = NULL;
    cJSON_ArrayForEach (field, theirs) {
        CLEANUP_FREE char *inner = NULL;
        const cJSON *value = field->string ? follow(desired, field->string, path, &inner) : NULL;
        if (value && field->child)
            find_taken(field, json_get(ours, field->string), value, inner, paths);
        else if (value && !json_get(ours, field->string))
            json_append_str(paths, inner);
    }
}

char *fields_describe_drift(const cJSON *desired, const cJSON *live)
{
    const cJSON *ours = apply_step_entry(live, RELEASE_FIELD_MANAGER), *entry = NULL;
    CLEANUP_JSON cJSON *changes = json_new_array();
    cJSON_ArrayForEach (entry, entries_of(live)) {
        const char *manager = json_str(entry, "manager");
        if (entry == ours || !manager || str_equal(manager, RELEASE_REPLICAS_MANAGER))
            continue;
        CLEANUP_JSON cJSON *paths = json_new_array();
        find_taken(json_get(entry, "fieldsV1"), json_get(ours, "fieldsV1"), desired, "", paths);
        if (!paths->child)
            continue;
        CLEANUP_FREE char *fields = strings_join(paths, ", ", NAMED_MAX);
        CLEANUP_FREE char *change = xasprintf("%s changed %s", manager, fields);
        json_append_str(changes, change);
    }
    return changes->child ? strings_join(changes, "; ", NAMED_MAX) : NULL;
}

cJSON *fields_unshare(const cJSON *live)
{
    const cJSON *ours = apply_step_entry(live, RELEASE_FIELD_MANAGER), *entry = NULL;
    CLEANUP_JSON cJSON *entries = json_new_array();
    bool has_changed = false;
    cJSON_ArrayForEach (entry, entries_of(live)) {
        CLEANUP_JSON cJSON *copy = json_copy(entry);
        cJSON *fields = json_get(copy, "fieldsV1");
        if (str_equal(json_str(entry, "operation"), "Update") && !json_str(entry, "subresource") &&
            kube_fields_remove(fields, json_get(ours, "fieldsV1")))
            has_changed = true;
        if (fields && fields->child)
            json_append_item(entries, STEAL(copy));
    }
    return has_changed ? STEAL(entries) : NULL;
}

static bool owns_replicas(const cJSON *entry)
{
    return json_path(entry, "fieldsV1", "f:spec", "f:replicas", NULL) != NULL;
}

bool fields_would_reset_replicas(const cJSON *desired, const cJSON *live)
{
    const cJSON *ours = apply_step_entry(live, RELEASE_FIELD_MANAGER), *entry = NULL;
    if (json_path(desired, "spec", "replicas", NULL) || !json_path(live, "spec", "replicas", NULL))
        return false;
    cJSON_ArrayForEach (entry, entries_of(live))
        if (entry != ours && owns_replicas(entry))
            return false;
    return owns_replicas(ours);
}
