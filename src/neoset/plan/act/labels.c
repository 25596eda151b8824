/* SPDX-License-Identifier: Apache-2.0
 *
 * Restores the identity labels of a pod, because Services select on them, and corrects its revision label. */
#include "base/json_make.h"
#include "neoset/plan/act/act.h"

static void patch_labels(struct plan *plan, const struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    CLEANUP_JSON cJSON *body =
        json_make("{metadata: {labels: {%s: %s}}}", NEOSET_REVISION_LABEL, slot->revision_name);
    body_restore_identity(json_get(body, "metadata", "labels"), pod);
    if (slot->open_step ? !slot->open_step->in_doubt : !plan_restarts_nothing(plan, slot, body))
        return;
    struct step_request *request = plan_pod_request(plan, STEP_PATCH, pod, "adopt");
    request->body = STEAL(body);
    request->fingerprint = xasprintf("relabel/%s", slot->revision_name);
    request->reason = pod->lacks_identity
                          ? xasprintf("%s: restore its name and index labels", pod->name)
                          : xasprintf("%s has the same template as %s: update its revision label", pod->name,
                                      slot->revision_name);
    plan_emit(plan, request);
}

void plan_restore_labels(struct plan *plan)
{
    EACH (slot, plan->slots, plan->slot_count) {
        /* A pod that is being updated gets its labels with that update, and needs no patch of its own. */
        if (!slot_is_live(slot) || slot->updating_now || !slot->revision_name)
            continue;
        if (slot->pod->lacks_identity || !str_equal(slot->revision_name, slot->pod->revision))
            patch_labels(plan, slot);
    }
}
