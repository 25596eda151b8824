/* SPDX-License-Identifier: Apache-2.0
 *
 * The writes that precede the patch of an update that changes CPU, memory or a checksum annotation:
 *
 * 1. The announcement writes the update annotation alone. pods/resize drops annotations, so this is what lets
 *    any controller finish or undo the resize. It also makes the kubelet refresh ConfigMaps and Secrets.
 * 2. The resize. If it restarts a container, update.c takes the pod out of service first.
 * 3. The wait for the kubelet (model/rules/resize.h). An image patch during a resize could leave the pod's
 * cgroup at the old limits.
 *
 * The revision label changes last, so a resizing pod counts as being on no revision. Unless a container
 * restarts, it stays available, and is not cleared. rollout.c chooses it anew in each reconcile, before any
 * other healthy pod, which counts it against maxUnavailable. A failed resize is classified as a recreation.
 */
#include "neoset/plan/act/act.h"

#define RECHECK_US (15 * US_PER_S)

/* --- the dry run ---------------------------------------------------------------------------------------- */

static void report_rejection(struct plan *plan, const struct slot *slot, const char *message)
{
    CLEANUP_FREE char *text =
        xasprintf("%s is not resized: the API server would reject that: %.500s", slot->pod->name, message);
    plan_note_refusal(plan, text);
    plan_report(plan, MESSAGE_REFUSED, "%s. Raise the limit, or apply a corrected template.", text);
    plan_event(plan, -1, true, "TemplateRefused", NULL, "%s.", text);
    plan_deselect_untouched(plan);
}

bool plan_check_resize(struct plan *plan, const struct slot *slot, const struct pod_change *change)
{
    struct admission admission = plan_resize_admission(plan, slot);
    if (!plan->snapshot->can_dry_run || !pod_change_sends_resize(change) || admission.state == ADMISSION_SAME)
        return true;
    if (admission.state == ADMISSION_REJECTED) {
        report_rejection(plan, slot, admission.detail);
        plan_requeue_at(plan, admission.since_boot_us + RECHECK_US);
        if (plan->snapshot->boot_us < admission.since_boot_us + RECHECK_US)
            return false;
    } else {
        plan_repeat_refusal(plan);
    }
    CLEANUP_FREE char *key = plan_resize_admission_key(plan, slot);
    (void)plan_request_patch(plan, ADMISSION_RESIZE, slot->pod, key,
                             body_resize(slot->pod, change->resizes, change->resize_count));
    return plan_wait_for_result(plan, slot, admission, "resize");
}

/* --- the announcement ----------------------------------------------------------------------------------- */

static cJSON *announcement_body(const struct plan *plan, const struct slot *slot,
                                const struct pod_change *change)
{
    struct in_place_state *state =
        completion_baselines(slot->pod, slot_is_verified(slot), slot->seen, plan->snapshot->boot_us,
                             plan->update_revision->name, NULL, 0, plan->snapshot->wall_us);
    state->is_announcement = true;
    resize_announce(state, slot->pod, change->resizes, change->resize_count);
    cJSON *body = body_announcement(state);
    in_place_state_free(state);
    return body;
}

/* Admission may rewrite an image at any write. The dry run of a patch shows that only for the images that the
 * patch leaves alone. */
bool plan_check_announcement(struct plan *plan, const struct slot *slot, const struct pod_change *change)
{
    if (plan_next_for(plan, slot)->write != WRITE_ANNOUNCE || change->patch.image_count == 0)
        return true;
    CLEANUP_FREE char *key = plan_admission_key(plan, slot->revision, "announcement");
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    if (admission.state != ADMISSION_UNCHECKED && admission.state != ADMISSION_FAILING)
        return true;
    (void)plan_request_patch(plan, ADMISSION_PATCH, slot->pod, key, announcement_body(plan, slot, change));
    return plan_wait_for_result(plan, slot, admission, "patch");
}

void plan_announce(struct plan *plan, const struct slot *slot)
{
    const struct pod_change *change = &plan_next_for(plan, slot)->change;
    struct step_request *request = plan_update_request(plan, slot, WRITE_ANNOUNCE);
    request->lowers_availability = false;
    request->body = announcement_body(plan, slot, change);
    request->reason = xasprintf("%s: annotate it %s", slot->pod->name,
                                change->resize_count > 0 ? "before the resize"
                                                         : "so that the kubelet refreshes its configuration");
    plan_emit(plan, request);
    plan_report(plan, MESSAGE_UPDATING, "%s is being updated.", slot->pod->name);
}

/* --- the resize ----------------------------------------------------------------------------------------- */

void plan_send_resize(struct plan *plan, const struct slot *slot)
{
    const struct pod_change *change = &plan_next_for(plan, slot)->change;
    bool restarts = plan_next_for(plan, slot)->resize_restarts;
    const char *name = slot->pod->name;
    CLEANUP_FREE char *text = resize_text(change->resizes, change->resize_count);
    struct step_request *request = plan_update_request(plan, slot, WRITE_RESIZE);
    request->subresource = xstrdup("resize");
    request->body = body_resize(slot->pod, change->resizes, change->resize_count);
    request->reason = xasprintf("%s: %s", name, text);
    request->lowers_availability = restarts;
    int step = plan_emit(plan, request);
    if (step >= 0)
        plan_event(plan, step, false, "Resizing", slot, "Resizing %s %s a restart: %s.", name,
                   restarts ? "with" : "without", text);
    plan_report(plan, MESSAGE_UPDATING, "%s is being updated.", name);
}
