/* SPDX-License-Identifier: Apache-2.0
 *
 * A server-side apply cannot predict a workload: under another field manager than the user's tool, it keeps
 * what the manifest has dropped. So the manifest's spec replaces the live one, except for the fields that
 * people and autoscalers set by other means. */
#include "base/json_make.h"
#include "ctl/edit.h"
#include "ctl/plan/internal.h"
#include "kube/fields.h"
#include "neoset/model/rules/turn.h"

static bool is_given(const cJSON *object, const char *key)
{
    return json_get(object, key) && !cJSON_IsNull(json_get(object, key));
}

static void keep(cJSON *object, const cJSON *live, const char *key)
{
    if (!is_given(object, key) && is_given(live, key))
        json_set_item(object, key, json_copy(json_get(live, key)));
}

/* Whether an entry of managedFields belongs to a tool that deploys the whole manifest. Every full manifest
 * has the selector, and a patch by a person or an autoscaler does not. */
static bool is_deployment_tool(const cJSON *entry)
{
    return json_get(entry, "fieldsV1", "f:spec", "f:selector") != NULL;
}

static bool is_other_manager(const cJSON *entry)
{
    return !is_deployment_tool(entry);
}

/* The spec fields of the chosen managers, as one fieldsV1 tree. The caller frees it. */
static cJSON *managed_fields(const cJSON *live, bool (*is_chosen)(const cJSON *entry))
{
    cJSON *fields = json_new_object();
    JSON_EACH (entry, json_get(live, "metadata", "managedFields"))
        if (is_chosen(entry))
            kube_fields_add(fields, json_get(entry, "fieldsV1", "f:spec"));
    return fields;
}

/* Whether no tool deploys the object with server-side apply. Client-side kubectl and Helm 3 send a merge
 * patch, which sets an object that the manifest has dropped to null, and so removes other managers' fields in
 * it too. */
static bool is_deployed_client_side(const cJSON *live)
{
    return !JSON_ANY(entry, json_get(live, "metadata", "managedFields"),
                     is_deployment_tool(entry) && str_equal(json_str(entry, "operation"), "Apply"));
}

/* The API server defaults these objects, and a client-side tool becomes their manager although its manifest
 * never had them. So their absence from the manifest does not mean that it has dropped them. */
static bool has_default(const char *key)
{
    return IS_ONE_OF(key, "updateStrategy", "inPlaceUpdateStrategy", "rollingUpdate");
}

/* Who manages the members of one object. A default, and a field that neosetctl has set, are in neither tree.
 */
struct owners {
    const cJSON *deployed; /* the fields of the deployment tools, or NULL */
    const cJSON *others;   /* those of all other managers, or NULL */
    bool is_client_side;   /* see is_deployed_client_side() */
};

static struct owners owners_below(struct owners owners, const char *key)
{
    CLEANUP_FREE char *field = xasprintf("f:%s", key);
    return (struct owners){json_get(owners.deployed, field), json_get(owners.others, field),
                           owners.is_client_side};
}

/* Whether all of a field goes when the manifest drops it, as it may drop a hook. A server-side apply spares
 * the field only if another manager has a part of it. A default, such as the hook's timeoutSeconds, has no
 * manager, and so does not keep the hook. */
static bool is_removed_whole(struct owners owners, const char *key)
{
    return owners.is_client_side ? !has_default(key) : !owners.others;
}

/* Keeps live[key], as far as the manifest omits it and it is not among the deployed fields. */
static void keep_foreign(cJSON *object, const cJSON *live, struct owners of_object, const char *key)
{
    const struct owners owners = owners_below(of_object, key);
    const cJSON *own = owners.deployed, *value = json_get(live, key);
    bool is_omitted = !is_given(object, key);
    if (own && is_omitted && is_removed_whole(owners, key))
        return;
    if (!own && is_omitted) {
        keep(object, live, key);
    } else if (cJSON_IsObject(value) && (!own || own->child) &&
               (is_omitted || cJSON_IsObject(json_get(object, key)))) {
        cJSON *merged = json_ensure_object(object, key);
        JSON_EACH (member, value)
            keep_foreign(merged, value, owners, member->string);
        if (is_omitted && !merged->child)
            json_remove(object, key);
    }
}

static void add_metadata(cJSON *object, const cJSON *manifest, const char *map)
{
    const cJSON *declared = json_get(manifest, "metadata", map);
    if (!cJSON_IsObject(declared))
        return;
    JSON_EACH (member, declared)
        if (!cJSON_IsNull(member))
            json_set_item(json_ensure_object(json_get(object, "metadata"), map), member->string,
                          json_copy(member));
}

/* Keeps the pod template's labels or annotations that only others have set, such as Reloader or admission. */
static void keep_template_metadata(cJSON *spec, const cJSON *live, const cJSON *deployed, const char *map)
{
    const cJSON *values = json_get(live, "spec", "template", "metadata", map);
    cJSON *template = json_get(spec, "template");
    CLEANUP_FREE char *key = xasprintf("f:%s", map);
    if (!deployed->child || !cJSON_IsObject(template))
        return;
    JSON_EACH (value, values) {
        CLEANUP_FREE char *field = xasprintf("f:%s", value->string);
        if (!json_get(deployed, "f:template", "f:metadata", key, field))
            keep(json_ensure_object(json_ensure_object(template, "metadata"), map), values, value->string);
    }
}

cJSON *deployed_object(const cJSON *manifest, const cJSON *live)
{
    cJSON *object = json_copy(live);
    const cJSON *old = json_get(live, "spec"), *declared = json_get(manifest, "spec");
    cJSON *spec = cJSON_IsObject(declared) ? json_copy(declared) : json_new_object();
    json_set_item(object, "spec", spec);
    add_metadata(object, manifest, "labels");
    add_metadata(object, manifest, "annotations");
    CLEANUP_JSON cJSON *deployed = managed_fields(live, is_deployment_tool);
    CLEANUP_JSON cJSON *others = managed_fields(live, is_other_manager);
    const struct owners owners = {deployed, others, is_deployed_client_side(live)};
    keep(spec, old, "replicas");
    static const char *const shared[] = {"updateStrategy", "hooks", "newVolumesMayBeSmaller", "paused"};
    EACH (field, shared, ARRAY_SIZE(shared))
        keep_foreign(spec, old, owners, *field);
    keep_template_metadata(spec, live, deployed, "labels");
    keep_template_metadata(spec, live, deployed, "annotations");
    if (json_bool_or(json_get(old, "updateStrategy"), "pause", false))
        keep(json_ensure_object(spec, "updateStrategy"), json_get(old, "updateStrategy"), "pause");
    const cJSON *annotations = json_get(old, "template", "metadata", "annotations");
    if (is_given(annotations, EDIT_RESTARTED_AT) && cJSON_IsObject(json_get(spec, "template")))
        keep(json_ensure_object(json_ensure_object(json_get(spec, "template"), "metadata"), "annotations"),
             annotations, EDIT_RESTARTED_AT);
    return object;
}

static const cJSON *find_manifest(const struct apply *apply, const char *namespace, const char *name)
{
    EACH (item, apply->items, apply->count)
        if (item->is_known && item->resource == KUBE_NEOSET && str_equal(item->name, name) &&
            str_equal(item->namespace, namespace))
            return item->manifest->object;
    return NULL;
}

cJSON *deployed_group(const struct apply *apply, const struct apply_item *item, const cJSON *set)
{
    CLEANUP_JSON cJSON *group = order_group(json_get(set, "spec", "updateStrategy", "order"), item->name);
    CLEANUP_JSON cJSON *others = group ? json_new_array() : NULL;
    JSON_EACH (entry, group) {
        const char *name = entry->valuestring;
        if (str_equal(name, item->name))
            continue;
        CLEANUP_FREE char *path = kube_path(KUBE_NEOSET, item->namespace, name, NULL);
        CLEANUP_JSON cJSON *live = NULL;
        int r = ctl_get(apply->wanted->server, path, "a NeoSet", &live, NULL);
        if (r < 0 && r != -ERROR_NOT_FOUND)
            return NULL;
        const cJSON *manifest = find_manifest(apply, item->namespace, name);
        if (manifest && !live)
            live = json_make("{metadata: {name: %s, namespace: %s, uid: new}}", name, item->namespace);
        if (live)
            json_append_item(others, manifest ? deployed_object(manifest, live) : STEAL(live));
    }
    return STEAL(others);
}

bool deployed_may_reset_replicas(const cJSON *manifest, const cJSON *live)
{
    CLEANUP_JSON cJSON *deployed = managed_fields(live, is_deployment_tool);
    return !is_given(json_get(manifest, "spec"), "replicas") && json_get(deployed, "f:replicas") &&
           json_int64_or(json_get(live, "spec"), "replicas", 1) != 1;
}
