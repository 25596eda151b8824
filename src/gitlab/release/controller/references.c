/* SPDX-License-Identifier: Apache-2.0
 *
 * Reports the Secrets, ConfigMaps, classes and Gateways that rendered objects need and nothing has created.
 * They do not hold the apply back, because a rendered Job or another controller may create them. */
#include "gitlab/release/plan/references.h"
#include "gitlab/release/controller/pass.h"

enum { NAMED_MAX = 30 };

static const struct {
    const char *reason, *problem, *remedy;
} needs[] = {
    [NEEDED_BY_POD] = {PODS_LACK_OBJECTS, "Pods cannot start without",
                       "Create what is missing, or correct the spec."},
    [NEEDED_BY_INGRESS] = {"IngressClassMissing", "There is no",
                           "Install an Ingress controller, or set global.ingress.class in spec.chart.values "
                           "to a class from `kubectl get ingressclasses`."},
    [NEEDED_BY_GATEWAY] = {"GatewayIncomplete", "Requests cannot be routed without",
                           "Create what is missing, or set global.gatewayApi.gatewayRef in spec.chart.values "
                           "to a Gateway from `kubectl get gateways -A`."},
};

/* FAILED: the controller may not list the kind, or not in that namespace. */
static enum progress check_reference(struct pass *pass, const cJSON *reference, bool *ret_exists)
{
    enum kube_resource resource;
    const struct response *list = NULL;
    if (json_bool_or(reference, "inOtherNamespace", false))
        return pass_because(
            pass, FAILED,
            "The controller does not read namespace %s. Make sure that %s %s exists there, for %s.",
            json_str(reference, "namespace"), json_str(reference, "kind"), json_str(reference, "name"),
            json_str(reference, "user"));
    if (kube_catalog_find_kind(pass->release->reconciler->catalog, json_str(reference, "group"),
                               json_str(reference, "kind"), &resource) < 0)
        return DONE;
    AWAIT(pass_list(pass, resource, json_str(reference, "namespace"), NULL, &list));
    *ret_exists = kube_object_find(list->body, json_str(reference, "name")) != NULL;
    return DONE;
}

/* missing has an array of phrases under each reason of `needs` that applies. */
static void report(struct pass *pass, const cJSON *missing, const char *refusal)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    const char *reason = NULL;
    EACH (need, needs, ARRAY_SIZE(needs)) {
        const cJSON *phrases = json_get(missing, need->reason);
        if (!phrases)
            continue;
        CLEANUP_FREE char *names = strings_join(phrases, ", ", NAMED_MAX);
        buf_addf(&text, "%s%s %s. %s", reason ? " " : "", need->problem, names, need->remedy);
        reason = reason ?: need->reason;
    }
    if (reason)
        pass_condition(pass, REFERENCES_RESOLVED, false, reason, "%s", buf_text(&text));
    else if (refusal)
        pass_condition(pass, REFERENCES_RESOLVED, true, "Resolved", "Not every reference was checked. %s",
                       refusal);
    else
        pass_condition(pass, REFERENCES_RESOLVED, true, "Resolved",
                       "The Secrets, ConfigMaps, classes and Gateways that the chart needs exist.");
}

bool task_check_references(struct pass *pass)
{
    CLEANUP_JSON cJSON *missing = json_new_object();
    CLEANUP_FREE char *refusal = NULL;
    bool is_known = true;
    JSON_EACH (reference, pass->chart->required) {
        bool exists = true;
        enum progress progress = check_reference(pass, reference, &exists);
        is_known = is_known && progress != PENDING && progress != WAITING;
        if (progress == FAILED)
            str_replace(&refusal, pass->why);
        if (exists)
            continue;
        const char *reason = needs[json_int64_or(reference, "need", NEEDED_BY_POD)].reason;
        /* Bridge makes a list of the phrases of this form. */
        cJSON *phrases = json_get(missing, reason) ?: json_add_array(missing, reason);
        strings_add(phrases, "%s %s (for %s)", json_str(reference, "kind"), json_str(reference, "name"),
                    json_str(reference, "user"));
    }
    if (is_known)
        report(pass, missing, refusal);
    return pass->pending == 0;
}
