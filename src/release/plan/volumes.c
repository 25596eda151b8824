/* SPDX-License-Identifier: Apache-2.0 */
#include "release/plan/volumes.h"

#include "control/apply_step.h"
#include "release/names.h"
#include "release/plan/workload.h"
#include "volume/decide/recover.h"
#include "volume/expansion.h"
#include "volume/quantity.h"

/* Of a PVC or a claim template. */
static cJSON *request_of(const cJSON *claim)
{
    return json_path(claim, "spec", "resources", "requests", "storage", NULL);
}

static const cJSON *capacity_of(const cJSON *claim)
{
    return json_path(claim, "status", "capacity", "storage", NULL);
}

static bool is_bound(const cJSON *claim)
{
    return str_equal(json_path_str(claim, "status", "phase", NULL), "Bound");
}

/* A missing or invalid size counts as 0. */
static struct quantity size_of(const cJSON *node)
{
    struct quantity size = {0};
    CLEANUP_FREE char *text = NULL;
    return node && quantity_read(node, &size, &text, NULL) == 0 ? size : (struct quantity){0};
}

static int compare(const cJSON *a, const cJSON *b)
{
    const struct quantity left = size_of(a), right = size_of(b);
    return quantity_compare(&left, &right);
}

static const char *text_of(const cJSON *size)
{
    return cJSON_IsString(size) ? size->valuestring : "0";
}

/* --- the survey --- */

void volume_survey_done(struct volume_survey *survey)
{
    char *const texts[] = {survey->infeasible, survey->expanding, survey->too_small, survey->unbound,
                           survey->excessive};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
}

/* Takes text over. */
static void keep_first(char **slot, char *text)
{
    if (*slot)
        free(text);
    else
        *slot = text;
}

/* An error is named before a PVC that only needs time. */
static void add_expanding(struct volume_survey *survey, const cJSON *claim, enum growth growth)
{
    CLEANUP_FREE char *driver_message = growth_said(claim, NULL, 0);
    CLEANUP_FREE char *state =
        survey->waited_us > GROWTH_STALLED_US && !growth_is_provided(growth)
            ? growth_describe_stalled(growth, driver_message,
                                      "suspend the GitLabCore and scale the workload to 0, unless its "
                                      "whenScaled policy deletes PVCs")
            : growth_describe(growth, driver_message);
    bool has_error = growth == GROWTH_RETRYING || growth == GROWTH_NODE_FAILED;
    if (has_error && !survey->has_error)
        free(STEAL(survey->expanding));
    survey->has_error = survey->has_error || has_error;
    keep_first(&survey->expanding, xasprintf("%s: %s", kube_object_name(claim), state));
}

/* An unused file system is resized when a pod mounts it. */
static void add_claim(struct volume_survey *survey, const cJSON *claim, const cJSON *size, bool is_used)
{
    const char *name = kube_object_name(claim), *request = text_of(request_of(claim));
    enum growth growth = growth_of(claim, survey->waited_us);
    survey->count++;
    if (growth == GROWTH_INFEASIBLE && compare(size, request_of(claim)) >= 0)
        survey->renders_infeasible = true;
    if (!is_bound(claim)) {
        keep_first(
            &survey->unbound,
            xasprintf("PVC %s is not Bound%s", name,
                      compare(request_of(claim), size) < 0 ? ", and cannot be expanded until it is" : ""));
    } else if (compare(capacity_of(claim), size) >= 0) {
        survey->done++;
        if (growth != GROWTH_DONE)
            keep_first(&survey->excessive, xasprintf("%s still requests %s, and has %s", name, request,
                                                     text_of(capacity_of(claim))));
    } else if (compare(request_of(claim), size) < 0) {
        keep_first(&survey->too_small, xasprintf("%s is not expanded, and requests %s", name, request));
    } else if (growth == GROWTH_INFEASIBLE) {
        CLEANUP_FREE char *driver_message = growth_said(claim, NULL, 0);
        keep_first(&survey->infeasible,
                   growth_describe_infeasible(kube_object_namespace(claim), name, request, driver_message,
                                              "Lower the size in spec.chart.values"));
    } else if (growth == GROWTH_NODE && !is_used) {
        survey->done++;
    } else {
        add_expanding(survey, claim, growth);
    }
}

/* The claim template that a PVC is named after, or NULL. */
static const cJSON *template_of(const cJSON *set, const cJSON *claim)
{
    if (kube_object_is_deleting(claim) || !volume_is_claim_of(claim, set))
        return NULL;
    const char *name = kube_object_name(claim);
    size_t length = (size_t)(strrchr(name, '-') - name) - strlen(kube_object_name(set)) - 1;
    CLEANUP_FREE char *template = xstrndup(name, length);
    return kube_object_find(json_path(set, "spec", "volumeClaimTemplates", NULL), template);
}

static bool is_mounted(const struct object_set *plan, const struct release_object *claim)
{
    for (size_t i = 0; i < plan->count; i++) {
        const struct release_object *object = plan->items[i];
        if (!workload_is_kind(object->ref.resource) || !str_equal(object->namespace, claim->namespace))
            continue;
        CLEANUP_JSON cJSON *tree = release_object_tree(object);
        const cJSON *volume = NULL;
        cJSON_ArrayForEach (volume, json_path(tree, "spec", "template", "spec", "volumes", NULL))
            if (str_equal(json_path_str(volume, "persistentVolumeClaim", "claimName", NULL), claim->name) &&
                !workload_is_scaled_to_zero(tree))
                return true;
    }
    return false;
}

void volume_survey_add(struct volume_survey *survey, const struct object_set *plan,
                       const struct release_object *object, const cJSON *claims)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(object);
    const cJSON *claim = NULL;
    if (object->ref.resource == KUBE_CLAIM) {
        claim = kube_object_find(claims, object->name);
        if (claim && !kube_object_is_deleting(claim))
            add_claim(survey, claim, request_of(tree),
                      growth_of(claim, 0) == GROWTH_NODE && is_mounted(plan, object));
        return;
    }
    cJSON_ArrayForEach (claim, claims) {
        const cJSON *template = template_of(tree, claim);
        if (template)
            add_claim(survey, claim, request_of(template), volume_is_claim_in_use(claim, tree));
    }
}

/* --- requests above the rendered size --- */

bool volumes_need_lowering(const cJSON *desired_set, const cJSON *live_set, const cJSON *claims)
{
    const cJSON *claim = NULL;
    cJSON_ArrayForEach (claim, claims) {
        const cJSON *desired = template_of(desired_set, claim), *live = template_of(live_set, claim);
        enum growth growth = growth_of(claim, 0);
        if (!desired || !live || !capacity_of(claim) || growth_is_provided(growth) ||
            compare(request_of(claim), request_of(desired)) <= 0)
            continue;
        if (!recover_is_direct_expansion(live_set, claim))
            return true;
    }
    return false;
}

/* Whoever expands a PVC directly becomes the manager of its request. */
static bool owns_request(const cJSON *live)
{
    return json_path(apply_step_entry(live, RELEASE_FIELD_MANAGER), "fieldsV1", "f:spec", "f:resources",
                     "f:requests", "f:storage", NULL) != NULL;
}

static bool is_lowered(const cJSON *tree, const cJSON *live)
{
    const struct quantity size = size_of(request_of(tree));
    return quantity_sign(&size) > 0 && compare(request_of(tree), request_of(live)) < 0;
}

struct object_set *volumes_keep_request(const struct release_object *claim, const cJSON *live)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(claim);
    cJSON *requests = json_path(tree, "spec", "resources", "requests", NULL);
    int above_capacity = compare(request_of(tree), capacity_of(live));
    bool skips_raise =
        live && compare(request_of(tree), request_of(live)) > 0 && (above_capacity <= 0 || !is_bound(live));
    if (!is_lowered(tree, live) && !skips_raise)
        return NULL;
    if (!owns_request(live))
        json_remove(requests, "storage");
    else if (skips_raise || above_capacity == 0) /* the API server lowers a request only to above that */
        json_set_item(requests, "storage", json_copy(request_of(live)));
    else
        return NULL;
    struct object_set *kept = object_set_make();
    object_set_add(kept, release_object_make(claim->ref.resource, claim->role, tree, false));
    return kept;
}

char *volumes_why_shrink(const struct release_object *claim, const cJSON *live)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(claim);
    if (!is_lowered(tree, live) || compare(request_of(tree), capacity_of(live)) >= 0)
        return NULL;
    const cJSON *least = growth_is_provided(growth_of(live, 0)) ? request_of(live) : capacity_of(live);
    return xasprintf("PVC %s already has %s, and a volume cannot shrink. Request at least that in "
                     "spec.chart.values.",
                     claim->name, text_of(least));
}
