/* SPDX-License-Identifier: Apache-2.0
 *
 * What an instance can lose when a chart changes its defaults: a route, its issuer, a StatefulSet, or a
 * bundled database. Only the last holds an upgrade back, because a user may want the others gone. */
#include "gitlab/release/chart/issuers.h"
#include "gitlab/release/chart/values.h"
#include "gitlab/release/controller/pass.h"
#include "gitlab/release/plan/routes.h"

enum { NAMED_MAX = 15 };

/* --- bundled services --- */

static const struct bundled {
    const char *kind;
    const char *chart; /* as in the labels of its workloads */
    const char *value;
    const char *replacement;
} bundled[] = {
    {"StatefulSet", "postgresql", "postgresql.install", "spec.postgresql"},
    {"StatefulSet", "redis", "redis.install", "spec.redis"},
    /* Without MinIO and registry.storage, chart 9 keeps the registry's images in each pod's /tmp. */
    {"Deployment", "minio", "global.minio.enabled",
     "spec.objectStorage, and for a registry the chart value registry.storage"},
};

/* Whether this workload is a bundled service that the instance still uses. Values that turn the service off
 * count only once they are applied to the running chart. Before that, the hop would be the first to use the
 * replacement, and could migrate an empty database. */
static bool is_in_use(const struct pass *pass, const struct bundled *service, const cJSON *live)
{
    CLEANUP_FREE char *prefix = xasprintf("%s-%s", pass->release->name, service->chart);
    bool is_off = cJSON_IsFalse(chart_values_get(pass->running.values, service->value));
    if (!str_equal(kube_object_label(live, RELEASE_NAME_LABEL), pass->release->name))
        return false;
    if (is_off && values_are_applied(pass))
        return false;
    bool has_its_label = str_equal(kube_object_label(live, "app.kubernetes.io/name"), service->chart) ||
                         str_equal(kube_object_label(live, "app"), service->chart);
    return has_its_label || str_starts_with(kube_object_name(live), prefix);
}

enum progress losses_check_bundled(struct pass *pass)
{
    const struct target *target = &pass->target;
    if (target->running.major >= FIRST_UNBUNDLED_MAJOR || target->next.major < FIRST_UNBUNDLED_MAJOR)
        return DONE;
    CLEANUP_JSON cJSON *used = json_new_array();
    EACH (service, bundled, ARRAY_SIZE(bundled)) {
        const struct response *list = NULL;
        AWAIT(pass_list_kind(pass, "apps", service->kind, &list));
        JSON_EACH (live, list->body)
            if (is_in_use(pass, service, live))
                strings_add(used, "%s %s (set %s)", service->kind, kube_object_name(live),
                            service->replacement);
    }
    if (!used->child)
        return DONE;
    CLEANUP_FREE char *names = strings_join(used, ", ", NAMED_MAX);
    return pass_because(pass, FAILED,
                        "It has no bundled PostgreSQL, Redis or MinIO. Select version %s, move the data to "
                        "external services, and upgrade once GitLab runs without %s.",
                        target->running.text, names);
}

/* --- what a hop removes --- */

/* entry is of status.renderedKinds. A kind that cannot be listed is not cleaned up either. */
static enum progress find_removed(struct pass *pass, const char *entry, cJSON *names)
{
    struct kube_ref ref;
    if (!kinds_resolve(pass, entry, &ref))
        return DONE;
    const char *kind = kube_resource_info(ref.resource)->kind;
    if (!routes_is_kind(kind) && !str_equal(kind, "StatefulSet"))
        return DONE;
    const struct response *list = NULL;
    enum progress progress = pass_list(pass, ref.resource, ref.namespace, NULL, &list);
    JSON_EACH (live, list->body) {
        ref.name = kube_object_name(live);
        if (!ref.name || !policy_may_prune(pass->core, ref.resource, live))
            continue;
        CLEANUP_FREE char *key = release_object_key(&ref);
        if (!object_set_has(pass->chart, key))
            strings_add_once(names, "%s %s", kind, ref.name);
    }
    return progress;
}

bool task_check_removals(struct pass *pass)
{
    CLEANUP_JSON cJSON *removed = json_new_array();
    const cJSON *kinds = pass->is_hop ? json_get(pass_status(pass), "renderedKinds") : NULL;
    JSON_EACH (entry, kinds) {
        enum progress progress =
            cJSON_IsString(entry) ? find_removed(pass, entry->valuestring, removed) : DONE;
        if (progress == PENDING || progress == WAITING)
            return progress != PENDING;
    }
    CLEANUP_FREE char *names = strings_join(removed, ", ", NAMED_MAX);
    if (removed->child)
        pass_condition(
            pass, UPGRADE_KEEPS_OBJECTS, false, "UpgradeRemovesObjects",
            "Chart %s does not render %s. The upgrade deletes such objects when it ends, but no PVC. "
            "To keep one, turn it on in spec.chart.values, or annotate it with "
            "helm.sh/resource-policy=keep.",
            pass->chart->version, names);
    else if (kube_object_condition(pass->core, UPGRADE_KEEPS_OBJECTS))
        pass_condition(pass, UPGRADE_KEEPS_OBJECTS, true, "NoRemovals",
                       "No upgrade is about to delete a route or a StatefulSet.");
    return true;
}

/* --- cert-manager's issuer --- */

/* Runs just before the first apply of a takeover or a hop. An object that cannot be read is left out. */
bool task_check_issuers(struct pass *pass)
{
    if (!pass->is_takeover && (!pass->is_hop || json_get(pass_status(pass), "upgrade")))
        return true;
    CLEANUP_JSON cJSON *unissued = json_new_array();
    EACH_OBJECT (object, pass->chart) {
        const char *kind = ref_kind(&object->ref);
        const struct response *list = NULL;
        if (!routes_is_kind(kind))
            continue;
        if (pass_list(pass, object->ref.resource, object->ref.namespace, NULL, &list) == PENDING)
            return false;
        CLEANUP_JSON cJSON *tree = release_object_tree(object);
        if (kube_object_annotation(kube_object_find(list->body, object->name), ISSUER_ANNOTATION) &&
            !kube_object_annotation(tree, ISSUER_ANNOTATION))
            strings_add(unissued, "%s %s", kind, object->name);
    }
    CLEANUP_FREE char *names = strings_join(unissued, ", ", NAMED_MAX);
    if (unissued->child)
        release_event(pass->release, true, "IssuerRemoved",
                      "The render lacks the annotation " ISSUER_ANNOTATION " of %s, so cert-manager stops "
                      "renewing the certificate. To keep it, set it in spec.chart.values, as under "
                      "global.ingress.annotations.",
                      names);
    return true;
}

/* Warns of Ingresses whose certificate from the chart would not be renewed. One that another tool has
 * annotated with an issuer is renewed, and is left out. */
bool task_check_certificates(struct pass *pass)
{
    const cJSON *values = pass_rendering(pass)->values;
    CLEANUP_JSON cJSON *ingresses = json_new_array(), *switches = json_new_array();
    EACH_OBJECT (object, pass->chart) {
        if (!str_equal(ref_kind(&object->ref), "Ingress"))
            continue;
        CLEANUP_JSON cJSON *tree = release_object_tree(object);
        CLEANUP_FREE char *path = issuers_missing_switch(values, pass->release->name, tree);
        const cJSON *live = NULL;
        if (path && pass_get(pass, &object->ref, &live) == PENDING)
            return false;
        if (!path || issuers_are_named(json_get(live, "metadata", "annotations")))
            continue;
        json_append_str(ingresses, object->name);
        strings_add_once(switches, "%s", path);
    }
    CLEANUP_FREE char *names = strings_join(ingresses, ", ", NAMED_MAX);
    CLEANUP_FREE char *paths = strings_join(switches, ", ", NAMED_MAX);
    if (ingresses->child)
        pass_condition(
            pass, ISSUERS_CONFIGURED, false, "IssuerMissing",
            "These Ingresses have no cert-manager issuer, so their certificates will expire: %s. In "
            "spec.chart.values, set %s to true, or to false for a subchart that has a certificate of "
            "your own. Hooks and some Jobs then run again.",
            names, paths);
    else if (kube_object_condition(pass->core, ISSUERS_CONFIGURED))
        pass_condition(pass, ISSUERS_CONFIGURED, true, "Configured", "No Ingress lacks the chart's issuer.");
    return true;
}

/* --- the route to webservice --- */

/* A route that the user manages. The release's own are about to be deleted if the chart lacks them.
 * FAILED: a kind could not be listed. */
static enum progress find_other_route(struct pass *pass, const cJSON *services, bool *ret)
{
    static const char *const kinds[][2] = {{"networking.k8s.io", "Ingress"}, {GATEWAY_GROUP, "HTTPRoute"}};
    enum progress result = DONE;
    for (size_t i = 0; i < ARRAY_SIZE(kinds) && !*ret; i++) {
        const struct response *list = NULL;
        enum progress progress = pass_list_kind(pass, kinds[i][0], kinds[i][1], &list);
        if (progress == PENDING || progress == WAITING)
            return progress;
        if (progress == FAILED)
            result = FAILED;
        JSON_EACH (live, list->body)
            if (!policy_may_prune(pass->core, list->ref.resource, live) && routes_lead_to(live, services))
                *ret = true;
    }
    return result;
}

bool task_check_route(struct pass *pass)
{
    CLEANUP_JSON cJSON *services = routes_find_unrouted(pass->chart);
    bool is_routed = !services->child;
    enum progress progress = find_other_route(pass, services, &is_routed);
    if (progress == PENDING || progress == WAITING)
        return progress != PENDING;
    if (!is_routed)
        pass_condition(pass, WEBSERVICE_ROUTED, false, "NoRoute",
                       "No route of chart %s leads to Service %s. Set global.ingress.enabled to true in "
                       "spec.chart.values, unless you expose GitLab in another way.%s%s",
                       pass->chart->version, services->child->valuestring,
                       progress == FAILED ? " Your own routes were not all checked. " : "",
                       progress == FAILED ? pass->why : "");
    else if (kube_object_condition(pass->core, WEBSERVICE_ROUTED))
        pass_condition(pass, WEBSERVICE_ROUTED, true, "Routed", "Webservice lacks no route.");
    return true;
}
