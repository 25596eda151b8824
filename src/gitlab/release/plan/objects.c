/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/objects.h"

#include "base/sha256.h"

#include <uthash.h>

enum { JOINED_MAX = 16 * 1024 };

struct object_index {
    UT_hash_handle hh;
};

char *release_object_key(const struct kube_ref *ref)
{
    const struct kube_resource_info *info = kube_resource_info(ref->resource);
    return xasprintf("%s.%s/%s/%s", info->kind, info->group, ref->namespace ?: "", ref->name);
}

static char *digest_text(const char *text)
{
    uint8_t digest[SHA256_SIZE];
    sha256_once(text, strlen(text), digest);
    return hex_encode(digest, sizeof(digest));
}

char *release_digest(const cJSON *tree)
{
    CLEANUP_FREE char *text = tree ? json_print_sorted(tree) : xstrdup("");
    return digest_text(text);
}

static struct release_object *make_form(enum kube_resource resource, enum object_role role, const cJSON *tree)
{
    struct release_object *object = xcalloc(1, sizeof(*object));
    object->namespace = xstrdup_or_null(kube_object_namespace(tree));
    object->name = xstrdup(kube_object_name(tree));
    object->ref = (struct kube_ref){resource, object->namespace, object->name};
    object->key = release_object_key(&object->ref);
    object->role = role;
    CLEANUP_FREE char *text = json_print_sorted(tree);
    object->json = xstrdup(text); /* without the spare room of the buffer */
    object->digest = digest_text(object->json);
    object->references = 1;
    return object;
}

static struct release_object *make_form_without(enum kube_resource resource, enum object_role role,
                                                const cJSON *tree, const char *spec_field)
{
    CLEANUP_JSON cJSON *copy = json_copy(tree);
    json_remove(json_get(copy, "spec"), spec_field);
    return make_form(resource, role, copy);
}

struct release_object *release_object_make(enum kube_resource resource, enum object_role role,
                                           const cJSON *tree, bool is_autoscaled)
{
    const cJSON *spec = json_get(tree, "spec");
    struct release_object *object = make_form(resource, role, tree);
    if (role == ROLE_HOOK)
        return object;
    if (resource == KUBE_JOB && json_get(spec, "ttlSecondsAfterFinished")) {
        CLEANUP_FREE char *digest = release_digest(json_get(spec, "template"));
        object->job_token = xasprintf("%s@%.12s", object->name, digest);
        object->initial = make_form_without(resource, role, tree, "ttlSecondsAfterFinished");
    } else if (is_autoscaled && json_get(spec, "replicas")) {
        struct release_object *initial = object;
        object = make_form_without(resource, role, tree, "replicas");
        object->initial = initial;
        object->is_autoscaled = true;
    }
    return object;
}

struct release_object *release_object_ref(struct release_object *object)
{
    object->references++;
    return object;
}

static void object_unref(struct release_object *object)
{
    if (!object || --object->references > 0)
        return;
    object_unref(object->initial);
    free(object->namespace);
    free(object->name);
    free(object->key);
    free(object->json);
    free(object->digest);
    free(object->job_token);
    free(object);
}

cJSON *release_object_tree(const struct release_object *object)
{
    cJSON *tree = NULL;
    ENSURE(json_parse(object->json, strlen(object->json), &tree, NULL) == 0);
    return tree;
}

struct object_set *object_set_make(void)
{
    struct object_set *set = xcalloc(1, sizeof(*set));
    set->unserved = json_new_array();
    set->skipped = json_new_array();
    set->required = json_new_object();
    set->references = 1;
    return set;
}

void object_set_add(struct object_set *set, struct release_object *object)
{
    APPEND(set->items, set->count, object);
    if (object_set_has(set, object->key))
        return;
    struct object_index *entry = xcalloc(1, sizeof(*entry));
    HASH_ADD_KEYPTR(hh, set->index, object->key, strlen(object->key), entry);
}

struct object_set *object_set_of_form(const struct release_object *rendered, const cJSON *tree)
{
    struct object_set *set = object_set_make();
    object_set_add(set, release_object_make(rendered->ref.resource, rendered->role, tree, false));
    return set;
}

bool object_set_has(const struct object_set *set, const char *key)
{
    struct object_index *entry = NULL;
    HASH_FIND_STR(set->index, key, entry);
    return entry != NULL;
}

const struct release_object *object_set_find(const struct object_set *set, const char *key)
{
    EACH_OBJECT (object, set)
        if (str_equal(object->key, key))
            return object;
    return NULL;
}

const struct release_object *object_set_find_role(const struct object_set *set, enum object_role role)
{
    EACH_OBJECT (object, set)
        if (object->role == role)
            return object;
    return NULL;
}

void object_set_assign(struct object_set **slot, struct object_set *set)
{
    if (*slot == set)
        return;
    if (set)
        set->references++;
    object_set_unref(*slot);
    *slot = set;
}

void object_set_unref(struct object_set *set)
{
    if (!set || --set->references > 0)
        return;
    FREE_TABLE(set->index, free);
    EACH_OBJECT (object, set)
        object_unref(object);
    free(set->items);
    free(set->render_key);
    free(set->version);
    free(set->gitlab_version);
    json_delete(set->unserved);
    json_delete(set->skipped);
    json_delete(set->required);
    json_delete(set->snapshot);
    free(set);
}

void strings_add(cJSON *array, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    json_append_str(array, text);
}

void strings_add_once(cJSON *array, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    if (!json_has_str(array, text))
        json_append_str(array, text);
}

char *strings_join(const cJSON *array, const char *separator, int limit)
{
    struct buf text = BUF_INIT(JOINED_MAX);
    int count = 0;
    JSON_EACH (item, array)
        if (count++ < limit)
            buf_addf(&text, "%s%s", count > 1 ? separator : "", item->valuestring);
    if (count > limit)
        buf_addf(&text, " (and %d more)", count - limit);
    return buf_take(&text);
}
