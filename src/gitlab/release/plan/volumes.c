/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/volumes.h"

#include "gitlab/release/plan/fields.h"
#include "gitlab/release/plan/workload.h"
#include "kube/manifest.h"
#include "kube/spec_lists.h"
#include "volume/decide/recover.h"
#include "volume/deploy/sizes.h"
#include "volume/earlier.h"
#include "volume/expansion.h"

static bool is_mounted(const struct object_set *plan, const struct release_object *claim)
{
    EACH_OBJECT (object, plan) {
        if (!workload_is_kind(object->ref.resource) || !str_equal(object->namespace, claim->namespace))
            continue;
        CLEANUP_JSON cJSON *tree = release_object_tree(object);
        JSON_EACH (volume, json_get(tree, "spec", "template", "spec", "volumes"))
            if (str_equal(json_str(volume, "persistentVolumeClaim", "claimName"), claim->name) &&
                !workload_is_scaled_to_zero(tree))
                return true;
    }
    return false;
}

void volume_survey_add(struct volume_survey *survey, const struct object_set *plan,
                       const struct release_object *object, const cJSON *claims)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(object);
    survey->how_to_lower = "Lower the size in spec.chart.values";
    survey->how_to_detach =
        "suspend the GitLabCore and scale the workload to 0, unless its whenScaled policy deletes PVCs";
    if (object->ref.resource != KUBE_CLAIM) {
        volume_survey_add_set(survey, tree, claims);
        return;
    }
    const cJSON *claim = kube_object_find(claims, object->name);
    if (claim && !kube_object_is_deleting(claim))
        volume_survey_add_claim(survey, claim, volume_request(tree),
                                growth_of(claim, 0) == GROWTH_NODE && is_mounted(plan, object));
}

/* --- requests above the rendered size --- */

bool volumes_need_lowering(const cJSON *desired_set, const cJSON *live_set, const cJSON *claims)
{
    JSON_EACH (claim, claims) {
        const cJSON *desired = volume_template_of(desired_set, claim),
                    *live = volume_template_of(live_set, claim);
        enum growth growth = growth_of(claim, 0);
        if (!desired || !live || !volume_capacity(claim) || growth_is_provided(growth) ||
            volume_size_compare(volume_request(claim), volume_request(desired)) <= 0)
            continue;
        if (!recover_is_direct_expansion(live_set, claim))
            return true;
    }
    return false;
}

/* Whoever expands a PVC directly becomes the manager of its request. */
static bool owns_request(const cJSON *live)
{
    return json_get(fields_ours(live), "f:spec", "f:resources", "f:requests", "f:storage") != NULL;
}

static bool is_lowered(const cJSON *tree, const cJSON *live)
{
    return volume_size_compare(volume_request(tree), NULL) > 0 &&
           volume_size_compare(volume_request(tree), volume_request(live)) < 0;
}

/* wanted and live are PVCs or claim templates. `holder` has the annotation. */
static bool returns_to_earlier(const cJSON *wanted, const cJSON *live, const cJSON *holder,
                               char **ret_warning)
{
    const char *name = kube_object_name(wanted);
    const cJSON *request = volume_request(wanted);
    CLEANUP_FREE char *size =
        cJSON_IsNumber(request) ? json_print(request) : xstrdup(volume_size_text(request));
    if (!is_lowered(wanted, live) ||
        !earlier_sizes_include(kube_object_annotation(holder, SIZES_EARLIER_ANNOTATION), name, size))
        return false;
    if (ret_warning && !*ret_warning)
        *ret_warning = earlier_sizes_warning(name, size, volume_size_text(volume_request(live)));
    return true;
}

static void keep_live_request(cJSON *wanted, const cJSON *live)
{
    json_set_item(json_get(wanted, "spec", "resources", "requests"), "storage",
                  json_copy(volume_request(live)));
}

static void note_earlier_sizes(cJSON *tree, const cJSON *live)
{
    const char *noted = kube_object_annotation(live, SIZES_EARLIER_ANNOTATION);
    CLEANUP_FREE char *sizes =
        volume_size_compare(volume_request(tree), volume_request(live)) > 0
            ? earlier_sizes_add(noted, kube_object_name(live), volume_size_text(volume_request(live)))
            : xstrdup_or_null(noted);
    if (sizes)
        kube_set_annotation(tree, SIZES_EARLIER_ANNOTATION, sizes);
}

struct object_set *volumes_keep_request(const struct release_object *claim, const cJSON *live,
                                        char **ret_warning)
{
    if (!live)
        return NULL;
    CLEANUP_JSON cJSON *tree = release_object_tree(claim);
    int above_capacity = volume_size_compare(volume_request(tree), volume_capacity(live));
    bool skips_raise = volume_size_compare(volume_request(tree), volume_request(live)) > 0 &&
                       (above_capacity <= 0 || !volume_is_bound(live));
    bool is_expanded = above_capacity < 0 || growth_is_provided(growth_of(live, 0));
    /* The API server lowers a request only to a size above the PVC's capacity. So the live request stays if
     * the chart renders exactly the capacity, or returns to an earlier size of a volume that is expanded
     * already. */
    bool skips_lowering = (is_expanded && returns_to_earlier(tree, live, live, ret_warning)) ||
                          (is_lowered(tree, live) && above_capacity == 0);
    if ((skips_raise || is_lowered(tree, live)) && !owns_request(live))
        json_remove(json_get(tree, "spec", "resources", "requests"), "storage");
    else if (skips_raise || skips_lowering)
        keep_live_request(tree, live);
    note_earlier_sizes(tree, live);
    return object_set_of_form(claim, tree);
}

struct object_set *volumes_keep_templates(const struct release_object *statefulset, const cJSON *live,
                                          char **ret_warning)
{
    if (!kube_object_annotation(live, SIZES_EARLIER_ANNOTATION))
        return NULL;
    CLEANUP_JSON cJSON *tree = release_object_tree(statefulset);
    JSON_EACH_MUTABLE (template, kube_claim_templates(tree)) {
        const cJSON *larger = kube_object_find(kube_claim_templates(live), kube_object_name(template));
        if (returns_to_earlier(template, larger, live, ret_warning))
            keep_live_request(template, larger);
    }
    if (!*ret_warning)
        return NULL;
    struct object_set *kept = object_set_of_form(statefulset, tree);
    str_replace(&kept->items[0]->digest, statefulset->digest);
    kept->items[0]->is_autoscaled = statefulset->is_autoscaled;
    kept->items[0]->min_replicas = statefulset->min_replicas;
    return kept;
}

char *volumes_why_shrink(const struct release_object *claim, const cJSON *live)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(claim);
    if (!is_lowered(tree, live) || volume_size_compare(volume_request(tree), volume_capacity(live)) >= 0)
        return NULL;
    const cJSON *least =
        growth_is_provided(growth_of(live, 0)) ? volume_request(live) : volume_capacity(live);
    return quantity_restore_units(
        xasprintf("PVC %s already has %s, and a volume cannot shrink. Request at least that in "
                  "spec.chart.values.",
                  claim->name, volume_size_text(least)));
}

char *volumes_why_attributes(const struct release_object *statefulset, const cJSON *live)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(statefulset);
    CLEANUP_VOLUME_DECISION struct volume_decision decision = {0};
    volume_decide(&(struct volume_input){.desired = tree, .live = live}, &decision);
    CLEANUP_FREE char *advice = volume_decision_attributes_advice(&decision);
    return advice ? xasprintf("The volumeAttributesClassName of StatefulSet %s is immutable. Restore the "
                              "previous value in spec.chart.values. %s.",
                              statefulset->name, advice)
                  : NULL;
}
