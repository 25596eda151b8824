/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/references.h"

#include "base/json_make.h"
#include "gitlab/release/plan/routes.h"
#include "kube/spec_lists.h"

struct search {
    cJSON *references;
    const struct kube_ref *user;
    enum reference_need need;
};

static void add_in(const struct search *search, const char *group, const char *kind, const char *namespace,
                   const char *name)
{
    if (!name || !*name)
        return;
    CLEANUP_FREE char *key = xasprintf("%s.%s/%s/%s", kind, group, namespace ?: "", name);
    if (json_get(search->references, key))
        return;
    CLEANUP_FREE char *user = xasprintf("%s %s", ref_kind(search->user), search->user->name);
    cJSON *reference = json_make("{group: %s, kind: %s, namespace: %p, name: %s, user: %s, need: %d}", group,
                                 kind, json_optional_str(namespace), name, user, (int)search->need);
    json_add_bool(reference, "inOtherNamespace", namespace && !str_equal(namespace, search->user->namespace));
    json_add_item(search->references, key, reference);
}

static void add(const struct search *search, const char *group, const char *kind, const char *name)
{
    add_in(search, group, kind, str_ends_with(kind, "Class") ? NULL : search->user->namespace, name);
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
        if (!json_bool_or(source, "optional", false))
            add(search, "", members[i][1], json_str(source, "secretName") ?: json_str(source, "name"));
    }
}

static void add_pod(const struct search *search, const cJSON *spec)
{
    EACH_CONTAINER (container, spec) {
        JSON_EACH (variable, json_get(container, "env"))
            add_sources(search, json_get(variable, "valueFrom"));
        JSON_EACH (source, json_get(container, "envFrom"))
            add_sources(search, source);
    }
    JSON_EACH (volume, json_get(spec, "volumes")) {
        add_sources(search, volume);
        JSON_EACH (source, json_get(volume, "projected", "sources"))
            add_sources(search, source);
    }
}

static void add_targets(const struct search *search, const cJSON *targets, const char *group,
                        const char *kind)
{
    JSON_EACH (target, targets) {
        const char *namespace = json_str(target, "namespace"), *named_kind = json_str(target, "kind");
        if (!named_kind || str_equal(named_kind, kind))
            add_in(search, group, kind, namespace ?: search->user->namespace, json_str(target, "name"));
    }
}

static void add_gateway_or_route(const struct search *search, const cJSON *spec)
{
    add(search, GATEWAY_GROUP, "GatewayClass", json_str(spec, "gatewayClassName"));
    JSON_EACH (listener, json_get(spec, "listeners"))
        add_targets(search, json_get(listener, "tls", "certificateRefs"), "", "Secret");
    add_targets(search, json_get(spec, "parentRefs"), GATEWAY_GROUP, "Gateway");
}

void references_add(cJSON *references, const struct kube_ref *ref, const cJSON *tree)
{
    const struct search search = {references, ref, NEEDED_BY_POD};
    const struct kube_resource_info *info = kube_resource_info(ref->resource);
    const cJSON *spec = json_get(tree, "spec");
    if (str_equal(info->kind, "Ingress"))
        add(&(struct search){references, ref, NEEDED_BY_INGRESS}, "networking.k8s.io", "IngressClass",
            json_str(spec, "ingressClassName"));
    if (str_equal(info->group, GATEWAY_GROUP))
        add_gateway_or_route(&(struct search){references, ref, NEEDED_BY_GATEWAY}, spec);
    if (str_equal(info->kind, "CronJob"))
        spec = json_get(spec, "jobTemplate", "spec");
    add_pod(&search, ref->resource == KUBE_POD ? spec : json_get(spec, "template", "spec"));
}
