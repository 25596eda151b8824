/* SPDX-License-Identifier: Apache-2.0
 *
 * Reports the Secrets, ConfigMaps and IngressClasses that rendered objects need and nothing has created. They
 * do not hold the apply back, because a rendered Job or another controller may create them. */
#include "release/controller/pass.h"

enum { NAMED_MAX = 30 };

/* FAILED: the controller may not list the kind. */
static enum progress check_reference(struct pass *pass, const cJSON *reference, bool *ret_exists)
{
    enum kube_resource resource;
    const struct response *list = NULL;
    if (kube_catalog_find_kind(pass->release->reconciler->catalog, json_str(reference, "group"),
                               json_str(reference, "kind"), &resource) < 0)
        return DONE;
    AWAIT(pass_list(pass, resource, json_str(reference, "namespace"), NULL, &list));
    *ret_exists = kube_object_find(list->body, json_str(reference, "name")) != NULL;
    return DONE;
}

static void report(struct pass *pass, const cJSON *for_pods, const cJSON *classes, const char *refusal)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    CLEANUP_FREE char *pod_text = strings_join(for_pods, ", ", NAMED_MAX);
    CLEANUP_FREE char *class_text = strings_join(classes, ", ", NAMED_MAX);
    if (for_pods->child)
        buf_addf(&text, "Pods cannot start without %s. Create what is missing, or correct the spec. ",
                 pod_text);
    if (classes->child)
        buf_addf(&text,
                 "There is no %s. Install an Ingress controller, or set global.ingress.class in "
                 "spec.chart.values to a class from `kubectl get ingressclasses`.",
                 class_text);
    buf_trim_end(&text);
    if (text.length > 0)
        pass_condition(pass, REFERENCES_RESOLVED, false,
                       for_pods->child ? PODS_LACK_OBJECTS : "IngressClassMissing", "%s", buf_text(&text));
    else if (refusal)
        pass_condition(pass, REFERENCES_RESOLVED, true, "Resolved", "Not every reference was checked. %s",
                       refusal);
    else
        pass_condition(pass, REFERENCES_RESOLVED, true, "Resolved",
                       "The Secrets, ConfigMaps and IngressClasses that the chart needs exist.");
}

bool task_check_references(struct pass *pass)
{
    CLEANUP_JSON cJSON *for_pods = json_new_array();
    CLEANUP_JSON cJSON *classes = json_new_array();
    CLEANUP_FREE char *refusal = NULL;
    bool is_known = true;
    const cJSON *reference = NULL;
    cJSON_ArrayForEach (reference, pass->chart->required) {
        bool exists = true;
        enum progress progress = check_reference(pass, reference, &exists);
        is_known = is_known && progress != PENDING && progress != WAITING;
        if (progress == FAILED)
            str_replace(&refusal, pass->why);
        if (exists)
            continue;
        /* Bridge makes a list of the phrases of this form. */
        CLEANUP_FREE char *text = xasprintf("%s %s (for %s)", json_str(reference, "kind"),
                                            json_str(reference, "name"), json_str(reference, "user"));
        json_append_str(*json_str(reference, "group") ? classes : for_pods, text);
    }
    if (is_known)
        report(pass, for_pods, classes, refusal);
    return pass->pending == 0;
}
