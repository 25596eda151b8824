/* SPDX-License-Identifier: Apache-2.0 */
#include "release/plan/references.h"

#include "base/json_make.h"

struct search {
    cJSON *references;
    const struct kube_ref *user;
};

static void add(const struct search *search, const char *group, const char *kind, const char *name)
{
    if (!name || !*name)
        return;
    const char *namespace = *group ? NULL : search->user->namespace;
    CLEANUP_FREE char *key = xasprintf("%s.%s/%s/%s", kind, group, namespace ? namespace : "", name);
    if (json_get(search->references, key))
        return;
    CLEANUP_FREE char *user =
        xasprintf("%s %s", kube_resource_info(search->user->resource)->kind, search->user->name);
    json_add_item(search->references, key,
                  json_make("{group: %s, kind: %s, namespace: %p, name: %s, user: %s}", group, kind,
                            json_optional_str(namespace), name, user));
}

/* The shape of a volume, a projected source, an envFrom entry and a valueFrom. */
static void add_sources(const struct search *search, const cJSON *holder)
{
    static const char *const members[][2] = {
        {"secret", "Secret"},       {"secretRef", "Secret"},       {"secretKeyRef", "Secret"},
        {"configMap", "ConfigMap"}, {"configMapRef", "ConfigMap"}, {"configMapKeyRef", "ConfigMap"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
        const cJSON *source = json_get(holder, members[i][0]);
        const char *name = json_str(source, "secretName");
        if (!json_bool_or(source, "optional", false))
            add(search, "", members[i][1], name ? name : json_str(source, "name"));
    }
}

static void add_containers(const struct search *search, const cJSON *containers)
{
    const cJSON *container = NULL, *item = NULL;
    cJSON_ArrayForEach (container, containers) {
        cJSON_ArrayForEach (item, json_get(container, "env"))
            add_sources(search, json_get(item, "valueFrom"));
        cJSON_ArrayForEach (item, json_get(container, "envFrom"))
            add_sources(search, item);
    }
}

static void add_pod(const struct search *search, const cJSON *spec)
{
    const cJSON *volume = NULL, *source = NULL;
    add_containers(search, json_get(spec, "initContainers"));
    add_containers(search, json_get(spec, "containers"));
    cJSON_ArrayForEach (volume, json_get(spec, "volumes")) {
        add_sources(search, volume);
        cJSON_ArrayForEach (source, json_path(volume, "projected", "sources", NULL))
            add_sources(search, source);
    }
}

void references_add(cJSON *references, const struct kube_ref *ref, const cJSON *tree)
{
    const struct search search = {references, ref};
    const struct kube_resource_info *info = kube_resource_info(ref->resource);
    const cJSON *spec = json_get(tree, "spec");
    if (str_equal(info->kind, "Ingress"))
        add(&search, "networking.k8s.io", "IngressClass", json_str(spec, "ingressClassName"));
    if (str_equal(info->kind, "CronJob"))
        spec = json_path(spec, "jobTemplate", "spec", NULL);
    add_pod(&search, ref->resource == KUBE_POD ? spec : json_path(spec, "template", "spec", NULL));
}
