/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/observed/budget.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "neoset/model/cache/object_read.h"
#include "neoset/model/rules/selector.h"

struct budget *budget_make(const char *name, const cJSON *object, int http, const char *error,
                           int64_t boot_us)
{
    struct budget *budget = xcalloc(1, sizeof(*budget));
    *budget = (struct budget){.name = xstrdup(name), .read_boot_us = boot_us, .http = http};
    if (object) {
        budget->object = json_copy(object);
        json_remove(json_ensure_object(budget->object, "metadata"), "managedFields");
    } else {
        budget->error = xstrdup(error && *error ? error : "no reason given");
    }
    return budget;
}

void budget_free(struct budget *budget)
{
    if (!budget)
        return;
    free(budget->name);
    free(budget->error);
    json_delete(budget->object);
    free(budget);
}

bool budget_lists(const struct budget *budget, const char *pod, int64_t *ret_us)
{
    const char *at = budget ? json_str(budget->object, "status", "disruptedPods", pod) : NULL;
    if (at && ret_us)
        *ret_us = object_read_time(at);
    return at != NULL;
}

/* Unless minAvailable is an integer, Kubernetes adds up the replicas of the workloads that own the selected
 * pods. If two NeoSets share the PodDisruptionBudget and one has lost all its pods, that one drops out of the
 * sum, and disruptionsAllowed is too high. */
static bool expects_too_few(const struct budget *budget)
{
    return !cJSON_IsNumber(json_get(budget->object, "spec", "minAvailable")) &&
           json_int64_or(json_get(budget->object, "status"), "expectedPods", 0) < budget->shared_by;
}

bool budget_is_exceeded(const struct budget *budget)
{
    const cJSON *status = json_get(budget->object, "status");
    return expects_too_few(budget) ||
           json_int64_or(status, "currentHealthy", 0) < json_int64_or(status, "desiredHealthy", 0);
}

/* An empty selector selects every pod, and a missing one none. */
static bool selects(const cJSON *object, const struct cached_pod *pod)
{
    const cJSON *selector = json_get(object, "spec", "selector");
    if (!cJSON_IsObject(selector))
        return false;
    CLEANUP_FREE char *printed = selector_print(selector), *text = json_print(selector);
    CLEANUP_FREE char *labels = cached_pod_labels(pod);
    return str_equal(printed, "") || selector_matches_text(text, labels);
}

static bool is_out_of_date(const struct budget *budget)
{
    return json_int64_or(json_get(budget->object, "status"), "observedGeneration", 0) <
           json_int64_or(json_get(budget->object, "metadata"), "generation", 0);
}

static char *read_error(const struct budget *budget)
{
    if (budget->http == 404)
        return xasprintf("the PodDisruptionBudget %s does not exist. Create it, or remove "
                         "spec.updateStrategy.podDisruptionBudget.",
                         budget->name);
    return xasprintf(
        "the PodDisruptionBudget %s cannot be read: %.300s.%s", budget->name, budget->error,
        budget->http == 403
            ? " Upgrade neoset's Helm release, or without Helm apply /usr/share/neoset/rbac.yaml."
            : "");
}

char *budget_why_not_listed(const struct budget *budget, const struct cached_pod *pod)
{
    if (budget->error)
        return read_error(budget);
    if (!selects(budget->object, pod))
        return xasprintf("the PodDisruptionBudget %s does not select that pod. Correct its selector, or "
                         "spec.updateStrategy.podDisruptionBudget.",
                         budget->name);
    return NULL;
}

char *budget_overlap(const cJSON *objects, const struct cached_pod *pod)
{
    const char *first = NULL;
    JSON_EACH (object, objects) {
        const char *name = json_str(object, "metadata", "name");
        if (!name || !selects(object, pod))
            continue;
        if (first)
            return xasprintf("the PodDisruptionBudgets %s and %s both select that pod, so Kubernetes refuses "
                             "to evict it. Delete one of them, or change its selector.",
                             first, name);
        first = name;
    }
    return NULL;
}

bool budget_refuses_eviction(const struct budget *budget, const struct cached_pod *pod)
{
    if (budget->error || pod->ready != IS_TRUE || !selects(budget->object, pod))
        return false;
    return is_out_of_date(budget) ||
           json_int64_or(json_get(budget->object, "status"), "disruptionsAllowed", 0) <= 0;
}

char *budget_obstacle(const struct budget *budget, const struct cached_pod *pod, bool *ret_is_lasting)
{
    *ret_is_lasting = budget->http == 403;
    char *not_listed = budget_why_not_listed(budget, pod);
    if (not_listed)
        return not_listed;
    const cJSON *status = json_get(budget->object, "status");
    /* A failed count also leaves observedGeneration behind, so it is checked first. */
    const cJSON *condition = object_find_item(json_get(status, "conditions"), "type", "DisruptionAllowed");
    const char *cause = json_str(condition, "message");
    CLEANUP_FREE char *word = str_shell_word(budget->name);
    if (str_equal(json_str(condition, "reason"), "SyncFailed"))
        return xasprintf(
            "the PodDisruptionBudget %s allows no disruption, because Kubernetes could not "
            "count its pods (SyncFailed): %.300s. Once that cause is gone, have them counted again: "
            "kubectl annotate pdb %s -n %s --overwrite retry=$RANDOM.",
            budget->name, cause && *cause ? cause : "no reason given", word, pod->namespace);
    if (is_out_of_date(budget))
        return xasprintf("the status of the PodDisruptionBudget %s is out of date. If that lasts, check "
                         "kube-controller-manager.",
                         budget->name);
    if (json_int64_or(status, "disruptionsAllowed", 0) > 0 && !expects_too_few(budget))
        return NULL;
    if (expects_too_few(budget))
        return xasprintf("the PodDisruptionBudget %s counts fewer than the %lld replicas of the NeoSets that "
                         "name it, because one of them has no pod that it selects. Give it an integer "
                         "minAvailable, which also protects drains.",
                         budget->name, (long long)budget->shared_by);
    long long healthy = json_int64_or(status, "currentHealthy", 0);
    long long needed = json_int64_or(status, "desiredHealthy", 0);
    bool is_full = healthy >= json_int64_or(status, "expectedPods", 0);
    return xasprintf("the PodDisruptionBudget %s allows no disruption (%lld pods are healthy, and it needs "
                     "%lld). %s (kubectl describe pdb %s -n %s).",
                     budget->name, healthy, needed,
                     is_full ? "Add a replica, or relax it" : "The update continues once its pods are Ready",
                     word, pod->namespace);
}

cJSON *budget_entry_body(const char *pod, int64_t wall_us)
{
    char now[TIME_TEXT_SIZE];
    time_format_seconds(wall_us, now);
    return json_make("{status: {disruptedPods: {%s: %s}}}", pod, now);
}

cJSON *budget_reserve_body(const struct budget *budget, const char *pod, int64_t wall_us)
{
    cJSON *body = budget_entry_body(pod, wall_us);
    if (!budget_lists(budget, pod, NULL))
        json_add_int64(json_get(body, "status"), "disruptionsAllowed",
                       json_int64_or(json_get(budget->object, "status"), "disruptionsAllowed", 0) - 1);
    return body;
}

/* Kubernetes recomputes disruptionsAllowed. */
cJSON *budget_unreserve_body(const char *pod)
{
    return json_make("{status: {disruptedPods: {%s: null}}}", pod);
}
