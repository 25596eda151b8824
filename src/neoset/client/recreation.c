/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/recreation.h"

#include "neoset/client/rehearsal.h"

static const char *reason_of(const struct pod_change *change)
{
    return change->method == CHANGE_RECREATE ? change->reasons[0] : NULL;
}

static bool is_to_be_updated(const struct plan *plan, const struct slot *slot)
{
    return slot_is_live(slot) && !slot->updated && !plan_holds_pod(plan, slot);
}

/* A reason that the templates do not show belongs to a pod, and may call that pod "it". So the pod is named.
 */
static char *describe(const struct slot *first, const char *reason, int pod_count, const char *of_templates)
{
    if (str_equal(reason, of_templates))
        return xasprintf("pods are recreated: %s", reason);
    if (pod_count == 1)
        return xasprintf("%s is recreated: %s", first->pod->name, reason);
    return xasprintf("%d pods are recreated, such as %s: %s", pod_count, first->pod->name, reason);
}

struct recreation recreation_forecast(const struct forecast_input *input)
{
    struct recreation recreation = {0};
    CLEANUP_REHEARSAL struct rehearsal rehearsal;
    rehearsal_begin(&rehearsal, input);
    struct plan *plan = &rehearsal.plan;
    if (rehearsal.set->problem || plan->spec->strategy == NEOSET_ON_DELETE)
        return recreation;

    const struct slot *first = NULL;
    bool has_pod_to_update = false;
    EACH (slot, plan->order, (size_t)plan->spec->replicas) {
        if (!is_to_be_updated(plan, *slot))
            continue;
        has_pod_to_update = true;
        if (reason_of(&plan_next_for(plan, *slot)->change) && recreation.pod_count++ == 0)
            first = *slot;
    }

    CLEANUP_POD_CHANGE struct pod_change change = rehearsal_classify_templates(&rehearsal);
    const char *of_templates = plan->current_revision ? reason_of(&change) : NULL;
    if (first)
        recreation.text = describe(first, reason_of(&plan_next_for(plan, first)->change),
                                   recreation.pod_count, of_templates);
    else if (of_templates && !has_pod_to_update)
        recreation.text = xasprintf("pods are recreated: %s", of_templates);
    return recreation;
}
