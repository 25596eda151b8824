/* SPDX-License-Identifier: Apache-2.0
 *
 * What the controller would do about the sizes that a StatefulSet declares after the deployment. */
#include "ctl/plan/internal.h"
#include "kube/object.h"
#include "volume/converge/recreate.h"
#include "volume/deploy/progress.h"
#include "volume/deploy/sizes.h"

static void add_expansions(const struct sizes_progress *progress, struct forecast *forecast)
{
    const struct volume_items *claims = &progress->decision.claims;
    struct forecast_row *row = NULL;
    EACH (claim, claims->items, claims->count)
        row = forecast_add(forecast, FORECAST_GROW, claim->name, "%s -> %s, by neoset-controller",
                           claim->from ?: "no size", claim->to);
    CLEANUP_FREE char *skipped = volume_decision_skipped_text(&progress->decision);
    if (row && progress->needs_recreation)
        forecast_note(row, "the StatefulSet is recreated later, without restarting its pods, unless the "
                           "controller has --volumes-only");
    if (row && progress->why_not_recreated)
        forecast_note(row, "the claim templates keep their sizes: %s", progress->why_not_recreated);
    if (row && skipped)
        forecast_note(row, "%s", skipped);
}

void plan_declared_sizes(const struct volume_input *deployed, const cJSON *live, const cJSON *quotas,
                         struct forecast *forecast)
{
    const char *before = kube_object_annotation(live, SIZES_ANNOTATION);
    const char *after = kube_object_annotation(deployed->live, SIZES_ANNOTATION);
    CLEANUP_SIZES_PROGRESS struct sizes_progress *progress = sizes_progress_make(deployed, quotas, 0);
    CLEANUP_FREE char *templates = recreate_sizes_text(live);
    if (!after) {
        CLEANUP_JSON cJSON *declared = NULL;
        if (sizes_read(live, &declared, NULL) == 0 && !recreate_has_sizes(live, declared))
            forecast_add(forecast, FORECAST_PATCH, NULL,
                         "withdraws %.200s; the PVCs that were already patched keep their request", before);
    } else if (sizes_state_has_failed(progress->state)) {
        forecast_add(forecast, FORECAST_REFUSED, NULL,
                     "the API server accepts the StatefulSet, but its PVCs cannot be expanded: %s",
                     progress->message);
    } else if (progress->decision.claims.count > 0) {
        add_expansions(progress, forecast);
    } else if (!str_equal(before, after)) {
        forecast_add(forecast, FORECAST_PATCH, NULL, "declares %.200s; no PVC changes, and %s", after,
                     str_equal(templates, progress->goal) ? "a volume cannot shrink"
                                                          : "new ones get that size too");
    }
}
