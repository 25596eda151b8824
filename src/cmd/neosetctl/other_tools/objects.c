/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/neosetctl/other_tools/internal.h"

void other_tools_done(struct other_tools *tools)
{
    warnings_done(&tools->warnings);
    json_delete(STEAL(tools->cache));
}

cJSON *other_tools_list_live(const struct other_tools *tools, const struct kube_resource_info *kind,
                             const char *namespace)
{
    enum kube_resource resource = KUBE_POD;
    cJSON *items = NULL;
    if (!tools->server)
        return json_new_array();
    int r = kube_resource_intern(kind, &resource);
    if (r == 0)
        r = ctl_list(tools->server, resource, namespace, NULL, kind->plural, &items, NULL);
    return r == -ERROR_UNSUPPORTED ? json_new_array() : items;
}

static bool is_of_kind(const cJSON *object, const struct kube_resource_info *kind)
{
    const char *version = json_str(object, "apiVersion"), *slash = strchr(version, '/');
    size_t length = slash ? (size_t)(slash - version) : 0;
    return str_equal(json_str(object, "kind"), kind->kind) && length == strlen(kind->group) &&
           str_starts_with(version, kind->group);
}

static cJSON *collect(const struct other_tools *tools, const struct kube_resource_info *kind,
                      const char *namespace)
{
    CLEANUP_JSON cJSON *live = other_tools_list_live(tools, kind, namespace);
    if (!live)
        return cJSON_CreateNull();
    cJSON *items = json_new_array();
    for (size_t i = 0; tools->manifests && i < tools->manifests->count; i++) {
        const cJSON *object = tools->manifests->items[i].object;
        const char *own = kube_object_namespace(object);
        if (is_of_kind(object, kind) && (!own || !namespace || str_equal(own, namespace)))
            json_append_item(items, json_copy(object));
    }
    const cJSON *object = NULL;
    cJSON_ArrayForEach (object, live)
        if (!kube_object_find(items, kube_object_name(object)))
            json_append_item(items, json_copy(object));
    return items;
}

const cJSON *other_tools_objects(struct other_tools *tools, const struct kube_resource_info *kind,
                                 const char *namespace)
{
    CLEANUP_FREE char *key = xasprintf("%s/%s", kind->kind, namespace ? namespace : "");
    if (!json_get(tools->cache, key))
        json_add_item(tools->cache, key, collect(tools, kind, namespace));
    const cJSON *items = json_get(tools->cache, key);
    return cJSON_IsArray(items) ? items : NULL;
}

const cJSON *other_tools_config_map(struct other_tools *tools, const char *namespace, const char *name)
{
    CLEANUP_FREE char *path = kube_path(KUBE_CONFIGMAP, namespace, name, NULL);
    if (tools->server && !json_get(tools->cache, path)) {
        cJSON *object = NULL;
        (void)ctl_get(tools->server, path, name, &object, NULL);
        json_add_item(tools->cache, path, object ? object : cJSON_CreateNull());
    }
    const cJSON *object = json_get(tools->cache, path);
    return cJSON_IsObject(object) ? object : NULL;
}
