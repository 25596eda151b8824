/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/routes.h"

bool routes_is_kind(const char *kind)
{
    return IS_ONE_OF(kind, "Ingress", "Gateway", "VirtualService") || strstr(kind, "Route");
}

/* Each kind has its backends in another place, so any string of the spec counts. */
bool routes_lead_to(const cJSON *route, const cJSON *services)
{
    const cJSON *spec = json_get(route, "spec");
    CLEANUP_FREE char *text = spec ? json_print(spec) : xstrdup("");
    JSON_EACH (service, services) {
        CLEANUP_FREE char *quoted = xasprintf("\"%s\"", service->valuestring);
        if (strstr(text, quoted))
            return true;
    }
    return false;
}

cJSON *routes_find_unrouted(const struct object_set *chart)
{
    CLEANUP_JSON cJSON *services = json_new_array();
    for (size_t i = 0; i < chart->count; i++) {
        const struct release_object *object = chart->items[i];
        if (object->role != ROLE_WEBSERVICE ||
            !str_equal(kube_resource_info(object->ref.resource)->kind, "Service"))
            continue;
        CLEANUP_JSON cJSON *tree = release_object_tree(object);
        const char *type = json_str(tree, "spec", "type");
        if (IS_ONE_OF(type, "LoadBalancer", "NodePort"))
            return json_new_array();
        json_append_str(services, object->name);
    }
    for (size_t i = 0; i < chart->count; i++) {
        if (!routes_is_kind(kube_resource_info(chart->items[i]->ref.resource)->kind))
            continue;
        CLEANUP_JSON cJSON *tree = release_object_tree(chart->items[i]);
        if (routes_lead_to(tree, services))
            return json_new_array();
    }
    return STEAL(services);
}
