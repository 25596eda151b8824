/* SPDX-License-Identifier: Apache-2.0
 *
 * One input may have thousands of sets, so no search here visits all objects. The keys of tools->index:
 *
 *     manifests/KIND/NAMESPACE   the manifests; the namespace "" has those without one, and "*" has all
 *     list/KIND/NAMESPACE        the result of other_tools_objects()
 *     term/KIND/NAMESPACE/TERM   the items of that list, each under one term that a set must have to match it
 */
#include "ctl/shared/other_tools/internal.h"

#include "neoset/model/rules/selector.h"

void other_tools_done(struct other_tools *tools)
{
    warnings_done(&tools->warnings);
    json_delete(STEAL(tools->cache));
    json_index_done(&tools->index);
}

/* The cluster's objects of a kind, or NULL if they cannot be listed. The caller frees the array. */
static cJSON *list_live(const struct other_tools *tools, const struct kube_resource_info *kind,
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

static void index_manifests(struct other_tools *tools)
{
    for (size_t i = 0; tools->manifests && i < tools->manifests->count; i++) {
        const cJSON *object = tools->manifests->items[i].object;
        const char *kind = json_str(object, "kind"), *namespace = kube_object_namespace(object);
        json_index_add(&tools->index, object, "manifests/%s/%s", kind, namespace ? namespace : "");
        json_index_add(&tools->index, object, "manifests/%s/*", kind);
    }
}

static void add_manifests(const struct other_tools *tools, const struct kube_resource_info *kind,
                          const char *namespace, cJSON *items)
{
    struct json_nodes found = json_index_find(&tools->index, "manifests/%s/%s", kind->kind, namespace);
    EACH (manifest, found.items, found.count)
        if (is_of_kind(*manifest, kind))
            json_append_item(items, json_copy(*manifest));
}

static cJSON *collect(const struct other_tools *tools, const struct kube_resource_info *kind,
                      const char *namespace)
{
    CLEANUP_JSON cJSON *live = list_live(tools, kind, namespace);
    if (!live)
        return cJSON_CreateNull();
    cJSON *items = json_new_array();
    add_manifests(tools, kind, namespace ? namespace : "*", items);
    if (namespace)
        add_manifests(tools, kind, "", items);
    JSON_EACH (object, live)
        if (!kube_object_find(items, kube_object_name(object)))
            json_append_item(items, json_copy(object));
    return items;
}

static char *place_of(const struct kube_resource_info *kind, const char *namespace)
{
    return xasprintf("%s/%s", kind->kind, namespace ? namespace : "");
}

bool other_tools_selects(const cJSON *selector, const cJSON *labels)
{
    CLEANUP_FREE char *text = cJSON_IsObject(selector) ? selector_print(selector) : xstrdup("");
    return str_equal(text, "") || selector_matches(selector, labels);
}

bool other_tools_rule_lists(const cJSON *rule, const char *resource)
{
    return JSON_ANY(listed, json_get(rule, "resources"),
                    cJSON_IsString(listed) && str_starts_with(listed->valuestring, resource));
}

/* The terms are the names of the StatefulSets that it gives access to, or "" for all. */
static void index_role(struct json_index *index, const char *place, const cJSON *role)
{
    JSON_EACH (rule, json_get(role, "rules")) {
        const cJSON *names = json_get(rule, "resourceNames");
        if (!other_tools_rule_lists(rule, "statefulsets"))
            continue;
        if (cJSON_GetArraySize(names) == 0)
            json_index_add(index, role, "term/%s/", place);
        JSON_EACH (name, names)
            if (cJSON_IsString(name))
                json_index_add(index, role, "term/%s/%s", place, name->valuestring);
    }
}

/* The term is the name of its target, or the label "KEY=VALUE" of its selector that the fewest objects have
 * so far, or "" if it has neither. */
static void index_by_term(struct json_index *index, const char *place, const cJSON *object)
{
    const cJSON *selector = json_get(object, "spec", "selector") ?: json_get(object, "spec", "podSelector");
    const cJSON *labels = json_get(selector, "matchLabels") ? json_get(selector, "matchLabels") : selector;
    const char *target = json_str(object, "spec", "targetRef", "name");
    CLEANUP_FREE char *term = xstrdup(target ? target : "");
    size_t fewest = SIZE_MAX;
    JSON_EACH (label, labels) {
        if (target || !label->string || !cJSON_IsString(label))
            continue;
        CLEANUP_FREE char *pair = xasprintf("%s=%s", label->string, label->valuestring);
        size_t count = json_index_find(index, "term/%s/%s", place, pair).count;
        if (count < fewest)
            str_replace(&term, pair);
        fewest = MIN(fewest, count);
    }
    json_index_add(index, object, "term/%s/%s", place, term);
}

const cJSON *other_tools_objects(struct other_tools *tools, const struct kube_resource_info *kind,
                                 const char *namespace)
{
    if (!tools->cache)
        tools->cache = json_new_object();
    if (!json_get(tools->cache, "lists")) {
        json_add_array(tools->cache, "lists");
        index_manifests(tools);
    }
    CLEANUP_FREE char *place = place_of(kind, namespace);
    struct json_nodes known = json_index_find(&tools->index, "list/%s", place);
    cJSON *items = known.count > 0 ? known.items[0] : collect(tools, kind, namespace);
    if (known.count == 0) {
        json_append_item(json_get(tools->cache, "lists"), items);
        json_index_add(&tools->index, items, "list/%s", place);
        JSON_EACH (object, items)
            (str_equal(kind->kind, "Role") ? index_role : index_by_term)(&tools->index, place, object);
    }
    return cJSON_IsArray(items) ? items : NULL;
}

struct candidates {
    const cJSON **items;
    size_t count;
};

static void add_candidates(struct candidates *all, struct json_nodes found)
{
    EACH (object, found.items, found.count)
        APPEND(all->items, all->count, *object);
}

const cJSON **other_tools_candidates(struct other_tools *tools, const struct kube_resource_info *kind,
                                     const cJSON *set, const cJSON *labels)
{
    (void)other_tools_objects(tools, kind, kube_object_namespace(set)); /* indexes them */
    const struct json_index *index = &tools->index;
    CLEANUP_FREE char *place = place_of(kind, kube_object_namespace(set));
    struct candidates all = {0};
    add_candidates(&all, json_index_find(index, "term/%s/%s", place, kube_object_name(set)));
    JSON_EACH (label, labels)
        if (label->string && cJSON_IsString(label))
            add_candidates(&all,
                           json_index_find(index, "term/%s/%s=%s", place, label->string, label->valuestring));
    add_candidates(&all, json_index_find(index, "term/%s/", place));
    APPEND(all.items, all.count, NULL);
    return all.items;
}

const cJSON *other_tools_find(struct other_tools *tools, const struct kube_resource_info *kind,
                              const cJSON *set, bool (*refers)(const cJSON *object, const cJSON *set))
{
    const cJSON *labels = json_get(set, "spec", "template", "metadata", "labels");
    CLEANUP_FREE const cJSON **candidates = other_tools_candidates(tools, kind, set, labels);
    for (size_t i = 0; candidates[i]; i++)
        if (refers(candidates[i], set))
            return candidates[i];
    return NULL;
}

const cJSON *other_tools_config_map(struct other_tools *tools, const char *namespace, const char *name)
{
    CLEANUP_FREE char *path = kube_path(KUBE_CONFIGMAP, namespace, name, NULL);
    if (tools->server && !json_get(tools->cache, path)) {
        cJSON *object = ctl_find(tools->server, KUBE_CONFIGMAP, namespace, name);
        json_add_item(tools->cache, path, object ? object : cJSON_CreateNull());
    }
    const cJSON *object = json_get(tools->cache, path);
    return cJSON_IsObject(object) ? object : NULL;
}
