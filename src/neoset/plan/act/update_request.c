/* SPDX-License-Identifier: Apache-2.0
 *
 * The request of each write of a pod's update. It checks that the write fits the member's state. */
#include "neoset/plan/act/act.h"

/* Room in the state annotation for the step's key, which the gateway adds. */
enum { STATE_KEY_ROOM = 256 };

struct step_request *plan_update_request(const struct plan *plan, const struct slot *slot,
                                         enum pod_write write)
{
    static const enum step_kind kinds[] = {[WRITE_ANNOUNCE] = STEP_UPDATE_IN_PLACE,
                                           [WRITE_RESIZE] = STEP_RESIZE_POD,
                                           [WRITE_CLOSE_GATE] = STEP_GATE,
                                           [WRITE_PATCH] = STEP_UPDATE_IN_PLACE,
                                           [WRITE_DELETE] = STEP_DELETE};
    /* Until the status has stored that the pod may go down, only a write that leaves it in service is
     * allowed, such as a resize that restarts nothing. */
    bool only_prepares = slot->state == MEMBER_PREPARING && slot->next && slot->next->stays_in_service;
    PLAN_EXPECT(plan, only_prepares || member_may_go_down(slot->state));
    struct step_request *request = plan_pod_request(plan, kinds[write], slot->pod, "rollout");
    request->fingerprint = plan_fingerprint(write, plan->next.update_revision);
    /* A write in doubt may have taken another pod down. This makes the gateway wait for its outcome. */
    request->lowers_availability = true;
    return request;
}

cJSON *plan_patch_body(const struct plan *plan, const struct slot *slot, const struct pod_change *change)
{
    const struct template_diff *diff = &change->patch;
    const char *revision = plan->update_revision->name;
    struct image_change changes[UINT8_MAX];
    size_t count = 0;
    for (size_t i = 0; i < diff->image_count && count < ARRAY_SIZE(changes); i++)
        changes[count++] = (struct image_change){diff->images[i].container, diff->images[i].to};
    /* With this annotation, any controller can verify the patch. */
    struct in_place_state *state =
        completion_baselines(slot->pod, slot_is_verified(slot), slot->seen, plan->snapshot->boot_us, revision,
                             changes, count, plan->snapshot->wall_us);
    /* A pod that stays down after a rollback in place may be recreated, and this mark identifies it. */
    state->is_rollback = state->container_count > 0 && cached_set_was_available_on(plan->set, revision);
    CLEANUP_FREE char *text = in_place_state_print(state);
    cJSON *body = strlen(text) + STATE_KEY_ROOM <= STATE_TEXT_MAX ? body_update(diff, revision, state) : NULL;
    if (body)
        body_restore_identity(json_get(body, "metadata", "labels"), slot->pod);
    in_place_state_free(state);
    return body;
}
