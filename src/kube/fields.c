/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/fields.h"

cJSON *kube_fields_entry(const cJSON *entries, const char *manager, const char *operation)
{
    JSON_EACH_MUTABLE (entry, entries)
        if (str_equal(json_str(entry, "manager"), manager) &&
            str_equal(json_str(entry, "operation"), operation) && !json_str(entry, "subresource"))
            return entry;
    return NULL;
}

void kube_fields_add(cJSON *set, const cJSON *other)
{
    if (!cJSON_IsObject(set) || !cJSON_IsObject(other))
        return;
    JSON_EACH (field, other)
        kube_fields_add(json_ensure_object(set, field->string), field);
}

bool kube_fields_remove(cJSON *set, const cJSON *other)
{
    bool has_changed = false;
    JSON_EACH (field, other) {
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
    JSON_EACH (field, set) {
        const cJSON *cover = json_get(other, field->string);
        if (!cover)
            continue;
        cJSON *part = field->child && cover->child ? kube_fields_covered(field, cover) : json_copy(field);
        if (part)
            json_add_item(covered, field->string, part);
    }
    return covered->child ? STEAL(covered) : NULL;
}

/* A list names its items k:{"name":"db"}, or v:"value". NULL if the set lacks this item. */
static const cJSON *fields_of_item(const cJSON *set, const cJSON *item)
{
    JSON_EACH (fields, set) {
        CLEANUP_JSON cJSON *key = NULL;
        const char *text = strchr(fields->string ?: "", ':');
        if (!text || json_parse(text + 1, strlen(text + 1), &key, NULL) < 0)
            continue;
        bool matches = cJSON_IsObject(key) || json_equal(key, item);
        JSON_EACH (part, key)
            matches = matches && json_equal(part, json_get(item, part->string));
        if (matches)
            return fields;
    }
    return NULL;
}

cJSON *kube_fields_extract(const cJSON *value, const cJSON *set)
{
    if (!set->child || !value->child)
        return json_copy(value);
    cJSON *owned = cJSON_IsArray(value) ? json_new_array() : json_new_object();
    JSON_EACH (child, value) {
        CLEANUP_FREE char *key = cJSON_IsArray(value) ? NULL : xasprintf("f:%s", child->string);
        const cJSON *fields = key ? json_get(set, key) : fields_of_item(set, child);
        if (fields && key)
            json_add_item(owned, child->string, kube_fields_extract(child, fields));
        else if (fields)
            json_append_item(owned, kube_fields_extract(child, fields));
    }
    return owned;
}
