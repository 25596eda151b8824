/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/orphan_check.h"

#include "control/step.h"
#include "kube/object.h"
#include "kube/response.h"

bool orphan_check_is_due(const cJSON *set, const cJSON *pod, const cJSON *passed)
{
    return kube_object_is_owned_by(pod, kube_object_uid(set)) && !kube_object_is_deleting(pod) &&
           kube_object_uid(pod) && !json_get(passed, kube_object_uid(pod));
}

struct unjournaled_request orphan_check_request(const cJSON *pod)
{
    static const cJSON nothing = {.type = cJSON_Object};
    return (struct unjournaled_request){.kind = UNJOURNALED_DRY_RUN,
                                        .method = "PATCH",
                                        .resource = KUBE_POD,
                                        .namespace = kube_object_namespace(pod),
                                        .name = kube_object_name(pod),
                                        .content_type = KUBE_MERGE,
                                        .body = &nothing};
}

/* Containers are compared by position, because an update of a pod cannot add, remove or reorder them. */
static bool changes_image(const cJSON *pod, const cJSON *admitted, const char *list)
{
    int i = 0;
    JSON_EACH (container, json_get(admitted, "spec", list)) {
        const cJSON *before = cJSON_GetArrayItem(json_get(pod, "spec", list), i++);
        if (!str_equal(json_str(container, "image"), json_str(before, "image")))
            return true;
    }
    return false;
}

enum orphan_verdict orphan_check_verdict(enum orphan_purpose purpose, const cJSON *set, const cJSON *pod,
                                         const struct kube_answer *response)
{
    const cJSON *admitted = response->body;
    if (response->outcome == KUBE_OK && admitted) {
        if (!changes_image(pod, admitted, "containers") && !changes_image(pod, admitted, "initContainers"))
            return ORPHAN_PASSED;
        /* The other image is admission's work only if the pod is still as it was listed. Otherwise a rollout
         * may have changed it. */
        return str_equal(kube_object_version(pod), kube_object_version(admitted)) ? ORPHAN_RESTARTS
                                                                                  : ORPHAN_LATER;
    }
    if (response->outcome != KUBE_REFUSED)
        return ORPHAN_LATER;
    /* A rule chooses the status of its denial, and a ValidatingAdmissionPolicy's default is 422. */
    bool is_denial = kube_is_admission_denial(response->message);
    if (is_denial || (response->http == 422 && purpose == ORPHAN_FOR_RESIZE))
        return str_equal(kube_object_annotation(set, ORPHAN_CHECK_OVERRIDE), "true") ? ORPHAN_OVERRIDDEN
                                                                                     : ORPHAN_DENIED;
    if (response->http == 422)
        return ORPHAN_INVALID;
    /* These say nothing against the garbage collector's update: a webhook does not support dry runs (400),
     * the caller may not patch pods (403), or the pod is gone (404). */
    return response->http == 400 || response->http == 403 || response->http == 404 ? ORPHAN_PASSED
                                                                                   : ORPHAN_LATER;
}

char *orphan_check_warning(const cJSON *set, const cJSON *pod, const char *rejection)
{
    return xasprintf(
        "admission rejects an update of pod %s (%.600s), but %s has the annotation " ORPHAN_CHECK_OVERRIDE
        ", so it is deleted with cascade=orphan all the same. Unless that "
        "rule exempts the garbage collector, %s stays terminating and replaces no lost pod",
        kube_object_name(pod), rejection, kube_object_name(set), kube_object_name(set));
}

char *orphan_check_refusal(const cJSON *set, const cJSON *pod, enum orphan_verdict verdict,
                           const char *rejection)
{
    CLEANUP_FREE char *cause = verdict == ORPHAN_RESTARTS
                                   ? xstrdup("admission would change its images, which restarts it")
                                   : xasprintf("the API server would reject that: %.600s", rejection);
    CLEANUP_FREE char *override =
        xasprintf(". If the rule exempts the controllers that change a pod's owner, run `kubectl annotate "
                  "%s/%s -n %s " ORPHAN_CHECK_OVERRIDE
                  "=true`, and remove that annotation afterwards. Be sure of that: otherwise the set stays "
                  "terminating, and replaces no lost pod",
                  str_equal(json_str(set, "kind"), "NeoSet") ? "neoset" : "sts", kube_object_name(set),
                  kube_object_namespace(set));
    return xasprintf("That updates the owner of pod %s, and %s. Correct the admission rule, or recreate the "
                     "pods under it first%s",
                     kube_object_name(pod), cause, verdict == ORPHAN_DENIED ? override : "");
}
