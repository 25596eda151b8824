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
    EACH_OBJECT (object, chart) {
        if (object->role != ROLE_WEBSERVICE || !str_equal(ref_kind(&object->ref), "Service"))
            continue;
        CLEANUP_JSON cJSON *tree = release_object_tree(object);
        if (IS_ONE_OF(json_str(tree, "spec", "type"), "LoadBalancer", "NodePort"))
            return json_new_array();
        json_append_str(services, object->name);
    }
    EACH_OBJECT (object, chart) {
        if (!routes_is_kind(ref_kind(&object->ref)))
            continue;
        CLEANUP_JSON cJSON *tree = release_object_tree(object);
        if (routes_lead_to(tree, services))
            return json_new_array();
    }
    return STEAL(services);
}
