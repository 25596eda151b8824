/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/unstable.h"

#include "base/json_make.h"
#include "kube/object.h"
#include "kube/pem.h"

/* The same in every render. An object with a random name is known by its place in its template. */
static char *id_of(const struct chart_render *render, const struct chart_object *object)
{
    CLEANUP_FREE char *scope = xasprintf("%s %s %s %s", object->api_version, object->kind,
                                         object->namespace ?: "", object->hook ?: "");
    if (object->stability != CHART_RANDOM_NAME)
        return xasprintf("%s %s", scope, object->name);
    size_t place = 0;
    for (const struct chart_object *other = render->objects; other < object; other++)
        if (other->stability == CHART_RANDOM_NAME && str_equal(other->kind, object->kind) &&
            str_equal(other->source, object->source))
            place++;
    return xasprintf("%s %s#%zu", scope, object->source, place);
}

/* Whether a stored manifest is of this object. The namespace is not compared, because release_prepare() sets
 * it. */
static bool can_replace(const cJSON *manifest, const struct chart_object *object)
{
    const char *name = kube_object_name(manifest);
    return name && (object->stability == CHART_RANDOM_NAME || str_equal(name, object->name)) &&
           str_equal(json_str(manifest, "apiVersion"), object->api_version) &&
           str_equal(json_str(manifest, "kind"), object->kind);
}

static const cJSON *objects_of(const cJSON *snapshot, const struct chart_render *render)
{
    return str_equal(json_str(snapshot, "origin"), render->origin) ? json_get(snapshot, "objects") : NULL;
}

cJSON *unstable_snapshot(const struct chart_render *render, const cJSON *const *earlier, size_t count)
{
    cJSON *snapshot = json_make("{origin: %s}", render->origin);
    /* An object that is not rendered now stays: its API group may be unavailable for a moment. */
    const cJSON *first = NULL;
    for (size_t i = 0; i < count && !cJSON_IsObject(first); i++)
        first = objects_of(earlier[i], render);
    cJSON *objects = cJSON_IsObject(first) ? json_copy(first) : json_new_object();
    json_add_item(snapshot, "objects", objects);
    EACH (object, render->objects, render->count) {
        if (object->stability == CHART_STABLE)
            continue;
        CLEANUP_FREE char *id = id_of(render, object);
        const cJSON *manifest = NULL;
        for (size_t j = 0; j < count && !can_replace(manifest, object); j++)
            manifest = json_get(objects_of(earlier[j], render), id);
        json_set_item(objects, id,
                      can_replace(manifest, object) ? json_copy(manifest) : chart_object_tree(object));
    }
    return snapshot;
}

/* In base64, or NULL if the manifest lacks the key. The caller frees it. */
static char *secret_value(const cJSON *manifest, const char *key)
{
    const char *plain = json_str(manifest, "stringData", key);
    return plain ? kube_base64_encode(plain) : xstrdup_or_null(json_str(manifest, "data", key));
}

cJSON *unstable_replaced_keys(const struct chart_render *render, const struct chart_object *secret,
                              const cJSON *snapshot, const cJSON *live)
{
    CLEANUP_FREE char *id = id_of(render, secret);
    cJSON *keys = json_new_array();
    JSON_EACH (present, json_get(live, "data")) {
        if (!present->string ||
            (secret->generated_keys && !json_has_str(secret->generated_keys, present->string)))
            continue;
        CLEANUP_FREE char *value = secret_value(json_get(snapshot, "objects", id), present->string);
        if (value && !str_equal(value, present->valuestring))
            json_append_str(keys, present->string);
    }
    return keys;
}

struct chart_render *unstable_restore(const struct chart_render *render, const cJSON *snapshot,
                                      const char *key)
{
    struct chart_render *copy = xmalloc(sizeof(*copy));
    *copy = (struct chart_render){.key = xstrdup(key),
                                  .version = xstrdup(render->version),
                                  .gitlab_version = xstrdup(render->gitlab_version),
                                  .objects = xcalloc(render->count, sizeof(*copy->objects)),
                                  .count = render->count,
                                  .references = 1};
    for (size_t i = 0; i < render->count; i++) {
        const struct chart_object *object = &render->objects[i];
        CLEANUP_FREE char *id = object->stability == CHART_STABLE ? NULL : id_of(render, object);
        const cJSON *manifest = json_get(snapshot, "objects", id);
        copy->objects[i] = (struct chart_object){
            .api_version = xstrdup(object->api_version),
            .kind = xstrdup(object->kind),
            .name = xstrdup(manifest ? kube_object_name(manifest) : object->name),
            .namespace = xstrdup_or_null(object->namespace),
            .source = xstrdup(object->source),
            .hook = xstrdup_or_null(object->hook),
            .json = manifest ? json_print(manifest) : xstrdup(object->json),
        };
    }
    return copy;
}
