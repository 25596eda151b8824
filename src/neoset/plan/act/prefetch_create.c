/* SPDX-License-Identifier: Apache-2.0
 *
 * Creates a prefetch pod, in another form each time that admission rejects it, and tells why it cannot run.
 */
#include "neoset/plan/act/prefetch_internal.h"

#include "kube/kubelet_reason.h"
#include "neoset/model/bodies/helper_pod.h"

/* A working kubelet starts the pod within this time. */
#define UNSEEN_US (60 * US_PER_S)
/* A rejection still counts this long after its back-off. */
#define REFUSED_FOR_US (60 * US_PER_S)
enum { TAKEN_MAX = 3 };

/* Each form of the prefetch pod has its own fingerprint, because a new fingerprint is sent without a
 * back-off. Once all were rejected, the last one stays, so further attempts share one back-off. */
static const char *const fingerprints[PREFETCH_FORM_COUNT] = {"prefetch/fetch", "prefetch/small",
                                                              "prefetch/any"};

static bool is_admission_error(const struct refusal *refusal)
{
    return refusal->http == 400 || refusal->http == 403 || refusal->http == 422;
}

static int rejected_forms(const struct refusal *refusal)
{
    for (int form = 0; refusal && form < PREFETCH_FORM_COUNT; form++)
        if (str_equal(refusal->fingerprint, fingerprints[form]))
            return form + (!is_admission_error(refusal) ? 0 : form == PREFETCH_FULL ? refusal->count : 1);
    return 0;
}

static void add_workload_probes(const struct plan *plan, cJSON *pod)
{
    CLEANUP_JSON cJSON *workload = body_parse(plan->update_revision->template_text);
    JSON_EACH_MUTABLE (container, json_get(pod, "spec", "containers"))
        helper_set_form(container, json_get(workload, "spec"), NULL, HELPER_PROBES);
}

struct step_request *prefetch_create_request(struct plan *plan, const struct slot *slot,
                                             const struct prefetch_need *need)
{
    CLEANUP_FREE char *images = prefetch_images_text(need);
    struct step_request *request =
        plan_request(plan, STEP_CREATE_POD, KUBE_POD, need->name, NULL, NULL, "rollout");
    const struct refusal *refusal = plan_refusal(plan, KUBE_POD, need->name, STEP_CREATE_POD);
    int rejected = rejected_forms(refusal);
    CLEANUP_JSON cJSON *template =
        need->hook ? json_copy(need->template) : body_parse(plan->update_revision->template_text);
    request->body = prefetch_pod(plan->set, template, need->name, slot->pod, need->images, need->image_count,
                                 (enum prefetch_form)(rejected % PREFETCH_FORM_COUNT));
    if (need->hook && rejected % PREFETCH_FORM_COUNT != PREFETCH_MINIMAL) /* a hook's template has none */
        add_workload_probes(plan, request->body);
    request->fingerprint = xstrdup(fingerprints[MIN(rejected, (int)PREFETCH_FULL)]);
    request->reason = xasprintf("%s: prefetch %s to node %s", slot->pod->name, images, need->node);
    return request;
}

void prefetch_create(struct plan *plan, const struct slot *slot, const struct prefetch_need *need)
{
    plan_emit(plan, prefetch_create_request(plan, slot, need));
}

int64_t prefetch_limit_us(const struct plan *plan)
{
    return plan->spec->readiness_timeout_seconds * US_PER_S;
}

bool prefetch_fails_to_pull(const struct cached_pod *pod)
{
    return pod && ANY(container, pod->containers, pod->container_count,
                      container->state == CONTAINER_WAITING && kubelet_reason_is_pull(container->reason));
}

char *prefetch_obstacle(struct plan *plan, const struct prefetch_need *need)
{
    const struct cached_pod *pod = need->pod;
    if (!pod) {
        const struct refusal *refusal = plan_refusal(plan, KUBE_POD, need->name, STEP_CREATE_POD);
        /* After a 409 the watch soon delivers the pod, unless it is not ours. */
        bool taken = refusal && refusal->http == 409 && refusal->count < TAKEN_MAX;
        if (!refusal || taken || plan_step_only_saves_time(refusal->fingerprint))
            return NULL;
        if (plan->snapshot->boot_us >= refusal->again_boot_us + REFUSED_FOR_US)
            return NULL;
        if (is_admission_error(refusal) && rejected_forms(refusal) < PREFETCH_FORM_COUNT)
            return NULL;
        return xasprintf("the API server rejected the prefetch pod: %s",
                         *refusal->message ? refusal->message : "no reason given");
    }
    if (!prefetch_is_ours(plan, pod))
        return xasprintf("the pod %s has another owner", pod->name);
    if (prefetch_state_of(pod) == PREFETCH_ENDED)
        return xasprintf("the prefetch pod terminated: %s", pod->reason ?: "no reason given");
    /* A pod without a sandbox is not given up: some kubelets report a slow first pull in the same way. */
    bool is_unseen = prefetch_state_of(pod) == PREFETCH_UNSEEN;
    if ((!is_unseen && prefetch_state_of(pod) != PREFETCH_INITIALIZING) || pod->deleting)
        return NULL;
    /* A prefetch pod that waits for an injected container is given up before readinessTimeoutSeconds, or its
     * wait would fail the rollout. */
    int64_t patience_us = is_unseen ? UNSEEN_US : MIN(UNSEEN_US, prefetch_limit_us(plan) / 10 * 9);
    int64_t left_us = pod->created_us + patience_us - plan->snapshot->wall_us;
    if (left_us <= 0)
        return xstrdup(
            is_unseen
                ? "the kubelet has not started the prefetch pod"
                : "the prefetch pod waits for a container that admission has injected, such as a mesh proxy");
    plan_requeue_at(plan, plan->snapshot->boot_us + left_us);
    return NULL;
}
