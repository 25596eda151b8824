/* SPDX-License-Identifier: Apache-2.0
 *
 * The rows of `neosetctl plan` for a manifest that changes a StatefulSet's volume sizes. */
#include "ctl/plan/workload.h"
#include "ctl/resize/converge.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "volume/converge/recreate.h"
#include "volume/deploy/sizes.h"

#include <unistd.h>

static bool resize_awaits_prerequisite(const struct workload *workload, const struct volume_items *claims,
                                       const char *message)
{
    EACH (claim, claims->items, claims->count) {
        const struct rejection rejection = {workload->item, KUBE_CLAIM, message, claim->class};
        if (plan_awaits_prerequisite(workload->shared, &rejection))
            return true;
    }
    return false;
}

/* The dry runs of `resize plan`. False, with a row, if one fails. */
static bool check_resize(struct workload *workload, const struct volume_items *claims)
{
    CLEANUP_JSON cJSON *desired = json_copy(workload->manifest);
    /* The rest of the manifest's spec has had its dry run already, so only its sizes are tried, on the live
     * spec. */
    json_set_item(desired, "spec", json_copy(json_get(workload->live, "spec")));
    recreate_put_sizes(desired, workload->manifest);
    struct out unused;
    out_init(&unused, STDERR_FILENO);
    struct ctl_converge resize = {.server = workload->server,
                                  .out = &unused,
                                  .look = workload->apply->wanted->look,
                                  .namespace = workload->item->namespace,
                                  .name = workload->item->name,
                                  .desired = desired,
                                  .is_forced = true,
                                  .hides_values = true,
                                  .limit_us = workload->apply->limit_us};
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_converge_check(&resize, NULL, &own);
    out_done(&unused);
    /* A resize reports a PVC that a quota or LimitRange rejects as a failure. For a plan, that is a refusal
     * of the deployment. */
    bool is_rejected = r == -ERROR_FAILED && strstr(error_text(own), ": 403 Forbidden");
    if (r == -ERROR_FORBIDDEN || (r < 0 && resize_awaits_prerequisite(workload, claims, error_text(own)))) {
        workload->forecast->is_unchecked = true;
    } else if (r == -ERROR_REFUSED || r == -ERROR_INVALID || is_rejected) {
        forecast_add(workload->forecast, FORECAST_REFUSED, NULL, "%s", error_text(own));
        return false;
    } else if (r < 0) {
        workload_fail(workload, error_text(own));
    }
    return true;
}

static void add_volume_refusal(struct forecast *forecast, const struct volume_decision *decision)
{
    struct forecast_row *row =
        forecast_add(forecast, FORECAST_REFUSED, NULL, "%s", volume_outcome_reason(decision->outcome));
    EACH (refused, decision->refused.items, decision->refused.count) {
        if (decision->outcome == VOLUME_SHRINK)
            forecast_note(row, "%s %s -> %s", refused->name, refused->from, refused->to);
        else
            forecast_note(row, "%s%s%s", refused->name, refused->field ? " " : "",
                          refused->field ? refused->field : "");
    }
}

static void sizes_answered(void *context, const struct kube_answer *answer)
{
    cJSON **ret = context;
    if (answer->outcome == KUBE_OK && answer->body)
        *ret = json_copy(answer->body);
}

/* Adds the rows for sizes that the controller would follow, and returns false if the manifest's sizes are not
 * such. With the admission policy installed, the API server accepts changed sizes and moves them to an
 * annotation, so a dry run shows whether it is. The policy does so for any field manager but neosetctl. It
 * takes the live sizes for a withdrawal if they come from the manager that declared others, so the dry run is
 * sent as that manager. */
static bool add_declared_sizes(struct workload *workload, bool changes_sizes)
{
    const struct apply_item *item = workload->item;
    const char *by = kube_object_annotation(workload->live, SIZES_BY_ANNOTATION);
    CLEANUP_JSON cJSON *deployed = NULL;
    if (changes_sizes || by) {
        CLEANUP_JSON cJSON *sized = json_copy(workload->live), *patch = json_new_array();
        recreate_put_sizes(sized, workload->manifest);
        patch_add_operation(patch, "/spec/volumeClaimTemplates", kube_claim_templates(sized));
        patch_add_operation(patch, "/metadata/labels", json_get(workload->object, "metadata", "labels"));
        struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                              .method = "PATCH",
                                              .resource = item->resource,
                                              .namespace = item->namespace,
                                              .name = item->name,
                                              .content_type = JSON_PATCH,
                                              .field_manager = by ? by : SIZES_PLAN_MANAGER,
                                              .body = patch};
        if (workload->input.dry_run)
            (void)workload_dry_run(workload, &request, sizes_answered, &deployed);
    }
    if (changes_sizes && !kube_object_annotation(deployed, SIZES_ANNOTATION))
        return false;
    struct volume_input input = {.live = deployed ? deployed : workload->object};
    if (by || kube_object_annotation(input.live, SIZES_ANNOTATION)) {
        input.claims = workload_list_once(workload, KUBE_CLAIM);
        input.pods = workload_list_once(workload, KUBE_POD);
        plan_declared_sizes(&input, workload->live, workload_read_quotas(workload), workload->forecast);
    }
    return true;
}

void workload_add_statefulset_volumes(struct workload *workload)
{
    struct volume_input input = {.desired = workload->manifest, .live = workload->live};
    CLEANUP_VOLUME_DECISION struct volume_decision decision = {0};
    volume_decide(&input, &decision);
    bool changes_sizes = decision.outcome == VOLUME_GROW || decision.outcome == VOLUME_SHRINK;
    if ((changes_sizes || decision.outcome == VOLUME_NOTHING) && add_declared_sizes(workload, changes_sizes))
        return;
    if (decision.outcome == VOLUME_GROW) { /* only now are the PVCs and their users needed */
        volume_decision_done(&decision);
        input.claims = workload_list_once(workload, KUBE_CLAIM);
        input.pods = workload_list_once(workload, KUBE_POD);
        volume_decide(&input, &decision);
    }
    if (decision.refused.count > 0)
        add_volume_refusal(workload->forecast, &decision);
    if (decision.outcome != VOLUME_GROW ||
        (workload->input.dry_run && !check_resize(workload, &decision.claims)))
        return;
    const struct volume_items *items = decision.claims.count > 0 ? &decision.claims : &decision.grown;
    struct forecast_row *row = NULL;
    EACH (expanded, items->items, items->count)
        row = forecast_add(workload->forecast, FORECAST_GROW, expanded->name,
                           "%s -> %s; needs `neosetctl resize converge` or `neosetctl apply`",
                           expanded->from ? expanded->from : "no size", expanded->to);
    CLEANUP_FREE char *skipped = volume_decision_skipped_text(&decision);
    if (row && skipped)
        forecast_note(row, "%s", skipped);
}
