/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/fields.h"

cJSON *kube_fields_entry(const cJSON *entries, const char *manager, const char *operation)
{
    cJSON *entry = NULL;
    cJSON_ArrayForEach (entry, entries)
        if (str_equal(json_str(entry, "manager"), manager) &&
            str_equal(json_str(entry, "operation"), operation) && !json_str(entry, "subresource"))
            return entry;
    return NULL;
}

void kube_fields_add(cJSON *set, const cJSON *other)
{
    if (!cJSON_IsObject(set) || !cJSON_IsObject(other))
        return;
    const cJSON *field = NULL;
    cJSON_ArrayForEach (field, other)
        kube_fields_add(json_ensure_object(set, field->string), field);
}

bool kube_fields_remove(cJSON *set, const cJSON *other)
{
    bool has_changed = false;
    const cJSON *field = NULL;
    cJSON_ArrayForEach (field, other) {
        cJSON *shared = json_get(set, field->string);
        if (!shared || (shared->child ? !kube_fields_remove(shared, field) : field->child != NULL))
            continue;
        has_changed = true;
        if (!shared->child)
            json_remove(set, field->string);
    }
    return has_changed;
}

cJSON *kube_fields_covered(const cJSON *set, const cJSON *other)
{
    CLEANUP_JSON cJSON *covered = json_new_object();
    const cJSON *field = NULL;
    cJSON_ArrayForEach (field, set) {
        const cJSON *cover = json_get(other, field->string);
        if (!cover)
            continue;
        cJSON *part = field->child && cover->child ? kube_fields_covered(field, cover) : json_copy(field);
        if (part)
            json_add_item(covered, field->string, part);
    }
    return covered->child ? STEAL(covered) : NULL;
}
