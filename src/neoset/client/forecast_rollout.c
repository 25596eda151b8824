/* SPDX-License-Identifier: Apache-2.0
 *
 * Deployments and DaemonSets. Their pods have no lasting names, so a row stands for the whole object. */
#include "neoset/client/forecast_template.h"

static void add_scaling(const cJSON *old, const cJSON *new, struct forecast *forecast)
{
    long long from = json_int64_or(old, "replicas", 1), to = json_int64_or(new, "replicas", 1);
    if (from != to)
        forecast_add(forecast, to > from ? FORECAST_CREATE : FORECAST_DELETE, NULL, "scale from %lld to %lld",
                     from, to);
}

/* Why the controller leaves outdated pods alone, or NULL. */
static const char *hold_of(const cJSON *spec)
{
    if (str_equal(json_str(spec, "updateStrategy", "type"), "OnDelete"))
        return "OnDelete";
    return json_bool_or(spec, "paused", false) ? "paused" : NULL;
}

/* A Deployment counts only its newest ReplicaSet as updated, and a DaemonSet its newest pods. */
static bool has_outdated_pods(const cJSON *live)
{
    const cJSON *status = json_get(live, "status");
    return json_int64_or(status, "replicas", 0) > json_int64_or(status, "updatedReplicas", 0) ||
           json_int64_or(status, "currentNumberScheduled", 0) >
               json_int64_or(status, "updatedNumberScheduled", 0);
}

void forecast_rollout(const struct forecast_input *input, struct forecast *forecast)
{
    const cJSON *old = json_get(input->live, "spec"), *new = json_get(input->object, "spec");
    add_scaling(old, new, forecast);
    if (!cJSON_IsObject(json_get(old, "template")) || !cJSON_IsObject(json_get(new, "template")) ||
        json_int64_or(new, "replicas", 1) == 0)
        return;
    CLEANUP_FREE char *change = forecast_template_change(input, json_get(old, "template"));
    bool resumes = hold_of(old) && !hold_of(new) && has_outdated_pods(input->live);
    if (!*change && !resumes)
        return;
    if (json_int64_or(old, "replicas", 1) > 0) {
        struct forecast_row *row =
            forecast_add(forecast, FORECAST_ROLLOUT, NULL, "%s", *change ? change : "resumed");
        bool is_recreate = str_equal(json_str(new, "strategy", "type"), "Recreate");
        forecast_note(row, is_recreate ? "all pods stop before the new ones start" : "the pods are replaced");
        if (hold_of(new))
            forecast_hold(row, hold_of(new));
    }
    CLEANUP_FREE char *name = xasprintf("%.240s-plan", kube_object_name(input->object));
    CLEANUP_JSON cJSON *pod = forecast_template_pod(input, name);
    /* A rejection that is only for a quota gets no row, because the old pods make room for the new ones. */
    free(forecast_try_pod(input, pod, forecast));
}
