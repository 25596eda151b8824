/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/diff.h"

#include "kube/object.h"

/* Matching takes quadratic time, so a larger list or map is one field. So is a field with a longer path. */
enum { CHILDREN_MAX = 500, PATH_LENGTH_MAX = 512 };

struct walk {
    kube_difference_found *found;
    void *context;
};

static const char *name_of(const cJSON *item)
{
    return json_str(item, "name") ?: kube_object_name(item);
}

static const cJSON *find_item(const cJSON *list, const char *name)
{
    return JSON_FIND(item, list, str_equal(name_of(item), name));
}

static bool is_absent_or(const cJSON *node, int type)
{
    return !node || (json_is(node, type) && cJSON_GetArraySize(node) <= CHILDREN_MAX);
}

static bool is_named_list(const cJSON *list)
{
    if (!is_absent_or(list, cJSON_Array))
        return false;
    JSON_EACH (item, list)
        if (!name_of(item) || find_item(list, name_of(item)) != item)
            return false;
    return true;
}

/* A user may mistype a name and its value as one name, "PASSWORD=secret". Paths are shown, so whatever
 * follows the separator is hidden. */
static char *name_without_value(const char *name)
{
    size_t length = strcspn(name, "=: \t\n");
    return name[length] ? xasprintf("%.*s[redacted]", (int)length + 1, name) : xstrdup(name);
}

static void compare(const struct walk *walk, const struct kube_difference *field);

/* key NULL: the children are list items. Returns whether they differ. */
static bool compare_child(const struct walk *walk, const struct kube_difference *parent, const char *key,
                          const cJSON *before, const cJSON *after)
{
    before = cJSON_IsNull(before) ? NULL : before;
    after = cJSON_IsNull(after) ? NULL : after;
    if (json_equal(before, after))
        return false;
    CLEANUP_FREE char *name = name_without_value(key ?: name_of(after ?: before));
    bool is_plain = key && !strpbrk(key, "./[]");
    CLEANUP_FREE char *path = xasprintf(is_plain ? "%s.%s" : "%s[%s]", parent->path, name);
    CLEANUP_FREE char *pattern =
        is_plain ? xasprintf("%s.%s", parent->pattern, key) : xasprintf("%s[]", parent->pattern);
    const struct kube_difference child = {path, pattern, before, after, key, parent};
    if ((!key && (!before || !after)) || strlen(path) > PATH_LENGTH_MAX)
        walk->found(walk->context, &child);
    else
        compare(walk, &child);
    return true;
}

static void compare_members(const struct walk *walk, const struct kube_difference *field)
{
    JSON_EACH (member, field->after)
        compare_child(walk, field, member->string, json_get(field->before, member->string), member);
    JSON_EACH (member, field->before)
        if (!json_get(field->after, member->string))
            compare_child(walk, field, member->string, member, NULL);
}

/* False if at most their order differs. */
static bool compare_items(const struct walk *walk, const struct kube_difference *field)
{
    bool differs = false;
    JSON_EACH (item, field->after)
        differs |= compare_child(walk, field, NULL, find_item(field->before, name_of(item)), item);
    JSON_EACH (item, field->before)
        if (!find_item(field->after, name_of(item)))
            differs |= compare_child(walk, field, NULL, item, NULL);
    return differs;
}

static void compare(const struct walk *walk, const struct kube_difference *field)
{
    if (is_absent_or(field->before, cJSON_Object) && is_absent_or(field->after, cJSON_Object)) {
        compare_members(walk, field);
        return;
    }
    bool is_in_template = str_starts_with(field->pattern, "spec.template.") ||
                          str_equal(field->pattern, "spec.volumeClaimTemplates");
    if (!is_in_template || !is_named_list(field->before) || !is_named_list(field->after) ||
        !compare_items(walk, field))
        walk->found(walk->context, field);
}

void kube_diff_specs(const cJSON *before, const cJSON *after, kube_difference_found *found, void *context)
{
    if (!before || !after || !json_equal(before, after))
        compare(&(struct walk){found, context},
                &(struct kube_difference){"spec", "spec", before, after, "spec", NULL});
}

void kube_diff_templates(const cJSON *before, const cJSON *after, kube_difference_found *found, void *context)
{
    compare(&(struct walk){found, context}, &(struct kube_difference){KUBE_TEMPLATE_PATH, KUBE_TEMPLATE_PATH,
                                                                      before, after, "template", NULL});
}

/* --- owners --------------------------------------------------------------------------------------------- */

/* key is like k:{"name":"db"}. The item may lack a member that has its default value. */
static bool is_key_of(const char *key, const cJSON *item)
{
    CLEANUP_JSON cJSON *members = NULL;
    if (!str_starts_with(key, "k:") || json_parse(key + 2, strlen(key + 2), &members, NULL) < 0)
        return false;
    JSON_EACH (member, members) {
        const cJSON *value = json_get(item, member->string);
        if (value && !json_equal(value, member))
            return false;
    }
    return true;
}

/* The field's node in a fieldsV1 set, or that of the atomic list around it, or NULL. A map without children
 * does not count as atomic: it may have been applied empty and filled by another manager. */
static const cJSON *find_in_set(const cJSON *set, const struct kube_difference *field, bool *is_atomic)
{
    const cJSON *parent = field->parent ? find_in_set(set, field->parent, is_atomic) : set;
    *is_atomic |= parent && !parent->child && !field->key;
    if (!parent || *is_atomic)
        return parent;
    if (field->key) {
        CLEANUP_FREE char *key = xasprintf("f:%s", field->key);
        return json_get(parent, key);
    }
    return JSON_FIND(node, parent, is_key_of(node->string, field->after ?: field->before));
}

const cJSON *kube_difference_owner(const struct kube_difference *difference, const cJSON *entries)
{
    const cJSON *owner = NULL;
    int owners = 0;
    JSON_EACH (entry, entries) {
        bool is_atomic = false;
        if (find_in_set(json_get(entry, "fieldsV1"), difference, &is_atomic))
            owner = owners++ == 0 ? entry : NULL;
    }
    return owner;
}
