/* SPDX-License-Identifier: Apache-2.0
 *
 * The wait for settled pods before the StatefulSet's delete (README.md, Converge 5). A resize writes only
 * sizes, so it must not wait for a pod that needs the manifest's other changes. */
#include "volume/converge/internal.h"

#include "kube/container_status.h"
#include "kube/status.h"
#include "volume/replicas.h"

/* How long a pod that is not Ready is given: the expansion may be what makes it Ready. */
#define HEAL_US (180 * US_PER_S)

char *converge_unsettled_phrase(const struct converge *converge, bool allows_unready)
{
    const cJSON *set = converge->snapshot->set;
    const cJSON *strategy = json_get(set, "spec", "updateStrategy");
    bool on_delete = str_equal(json_str(strategy, "type"), "OnDelete");
    return pods_unsettled_phrase(&(struct pods_settled_input){
        .set = set,
        .pods = converge->snapshot->pods,
        .revision = on_delete ? NULL : json_str(set, "status", "updateRevision"),
        .partition = json_int64_or(json_get(strategy, "rollingUpdate"), "partition", 0),
        .allows_unready = allows_unready,
        .now_us = converge_server_us(converge)});
}

/* --- pods that are not Ready --- */

struct readiness {
    bool lacks_pods;       /* fewer pods are Ready than spec.replicas */
    const cJSON *failing;  /* a pod that is unlikely to become Ready, or NULL */
    const cJSON *outdated; /* a pod that is neither Ready nor on the update revision, or NULL */
};

static bool is_failing(const struct converge *converge, const cJSON *pod)
{
    JSON_EACH (container, json_get(pod, "status", "containerStatuses"))
        if (str_ends_with(kube_container_waiting_reason(container), "BackOff"))
            return true;
    int64_t since_us = kube_object_created_us(pod);
    (void)kube_read_time(kube_object_condition(pod, "Ready"), "lastTransitionTime", &since_us);
    return converge_server_us(converge) - since_us >= HEAL_US;
}

static struct readiness read_readiness(const struct converge *converge)
{
    const cJSON *set = converge->snapshot->set;
    const char *revision = json_str(set, "status", "updateRevision");
    struct readiness found = {0};
    int64_t ready = 0;
    JSON_EACH (pod, converge->snapshot->pods) {
        if (!kube_object_is_controlled_by(pod, kube_object_uid(set)) || kube_object_is_deleting(pod))
            continue;
        if (kube_object_condition_is_true(pod, "Ready")) {
            ready++;
            continue;
        }
        if (is_failing(converge, pod))
            found.failing = pod;
        if (!str_equal(kube_object_label(pod, KUBE_REVISION_LABEL), revision))
            found.outdated = pod;
    }
    found.lacks_pods = ready < replicas_of(set);
    return found;
}

/* --- the manifest's other changes --- */

/* Whether the user's apply would change this member of the spec; with NULL, any. */
static bool apply_changes(const struct converge *converge, const char *key)
{
    const cJSON *applied = converge->checks.applied_spec, *live = json_get(converge->snapshot->set, "spec");
    return applied &&
           !(key ? json_equal(json_get(applied, key), json_get(live, key)) : json_equal(applied, live));
}

static void end_for_apply(struct converge *converge)
{
    converge->pod_wait.needs_apply = true;
    converge_end(converge, ERROR_CANCELLED,
                 xasprintf("StatefulSet %s: not all pods are ready, so its other changes are applied first",
                           converge->name));
}

/* The manifest has a new pod template, but the caller writes only sizes. A pod that needs that template would
 * be waited for in vain, so the user is told to apply it. */
static bool withholds_template(const struct converge *converge)
{
    return converge->options.other_changes == OTHER_CHANGES_LEFT && apply_changes(converge, "template");
}

#define APPLY_ADVICE "the manifest changes the pod template, but this command changes only sizes"

/* For a wait that --allow-degraded does not end. */
static void wait_for_rollout(struct converge *converge, const struct readiness *pods, const char *phrase)
{
    const cJSON *spec = json_get(converge->snapshot->set, "spec");
    bool is_ordered = !str_equal(json_str(spec, "podManagementPolicy"), "Parallel") &&
                      !str_equal(json_str(spec, "updateStrategy", "type"), "OnDelete");
    bool is_rolling_out = !str_equal(json_str(converge->snapshot->set, "status", "updateRevision"),
                                     json_str(converge->snapshot->set, "status", "currentRevision"));
    if (withholds_template(converge) && is_rolling_out && pods->failing)
        converge_end(
            converge, ERROR_FAILED,
            xasprintf("StatefulSet %s: its rollout is stalled, because %s is not ready; " APPLY_ADVICE
                      ": run `neosetctl apply` with it, which applies the template first (the PVCs "
                      "keep their new requests)",
                      converge->name, kube_object_name(pods->failing)));
    else if (withholds_template(converge) && pods->lacks_pods)
        converge_wait(
            converge, POLL_US,
            xasprintf("%s (" APPLY_ADVICE ": if a pod needs that template, run `neosetctl apply`)", phrase));
    else if (is_ordered && pods->outdated)
        converge_wait(
            converge, POLL_US,
            xasprintf("%s (under OrderedReady, Kubernetes does not update %s while it is not ready: "
                      "if it needs the update, delete that pod)",
                      phrase, kube_object_name(pods->outdated)));
    else
        converge_wait(converge, POLL_US, xstrdup(phrase));
}

/* --- the wait --- */

void choose_delete(struct converge *converge)
{
    if (!choose_pod_check(converge) && !choose_safeguard(converge))
        begin_checks(converge, true);
}

/* The pods are settled, except that one is not Ready. */
static void wait_for_ready(struct converge *converge, const char *phrase)
{
    int64_t now_us = converge->snapshot->boot_us;
    if (!converge->options.goal.allows_unready) {
        converge_wait(converge, POLL_US,
                      xasprintf("%s (if it cannot become ready, as with a full disk, run `neosetctl resize "
                                "converge` with --allow-degraded%s)",
                                phrase,
                                withholds_template(converge)
                                    ? "; if it needs the manifest's pod template, run `neosetctl apply`"
                                    : ""));
        return;
    }
    if (converge->pod_wait.unready_boot_us == 0)
        converge->pod_wait.unready_boot_us = now_us;
    int64_t left_us = converge->pod_wait.unready_boot_us + HEAL_US - now_us;
    /* In whole minutes, because a controller writes its status each time the phrase changes. */
    int minutes = (int)((left_us - 1) / (60 * US_PER_S)) + 1;
    if (left_us > 0)
        converge_wait(converge, POLL_US,
                      xasprintf("%s (this wait ends by itself within %d min)", phrase, minutes));
    else
        choose_delete(converge);
}

void choose_pod_wait(struct converge *converge)
{
    CLEANUP_FREE char *phrase = converge_unsettled_phrase(converge, false);
    CLEANUP_FREE char *apart_from_ready = phrase ? converge_unsettled_phrase(converge, true) : NULL;
    struct readiness pods = read_readiness(converge);
    converge->pod_wait.lacks_pods = pods.lacks_pods;
    if (!phrase || apart_from_ready)
        converge->pod_wait.unready_boot_us = 0;
    if (!phrase)
        choose_delete(converge);
    else if (pods.lacks_pods && converge->options.other_changes == OTHER_CHANGES_PENDING &&
             apply_changes(converge, NULL))
        end_for_apply(converge);
    else if (apart_from_ready)
        wait_for_rollout(converge, &pods, phrase);
    else
        wait_for_ready(converge, phrase);
    /* An admission rule may be added during the wait, so the pods' dry runs are repeated after it. */
    if (converge->stage == CONVERGE_READ)
        json_delete(STEAL(converge->pod_check.passed));
}
