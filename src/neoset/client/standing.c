/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/standing.h"

#include "neoset/client/rehearsal.h"

static const char *why_unavailable(const struct plan *plan, const struct slot *slot)
{
    /* Only the controller knows when it verified an update, so the status must show that pod as done. */
    bool is_updating = rollout_status_is_updating(&plan->stored, slot->ordinal);
    if (slot_is_available(slot))
        return is_updating ? "is being updated" : NULL;
    if (!slot_is_ours(slot))
        return "does not exist";
    if (!slot_is_live(slot))
        return slot->pod->deleting ? "is terminating" : "has terminated";
    if (!slot_is_ready(slot))
        return slot->pod->node ? "is not Ready" : "is not scheduled";
    if (plan_owes_after_update(plan, slot))
        return "has not passed its afterUpdate hook";
    if (slot_is_settled(slot))
        return slot->is_reserved ? "still has its entry in the PodDisruptionBudget" : "is being removed";
    if (slot->available_boot_us == INT64_MAX)
        return "has an update that is not finished";
    return slot_is_serving(slot) ? "has crashed or is the canary, and has not been Ready for long enough"
                                 : "has not been Ready for minReadySeconds";
}

/* The state's name for users, who see fewer states than the planner has. For them, a member stays Cleared
 * while its pod is stopping or being recreated. */
static const char *member_text(const struct slot *slot)
{
    static const char *const texts[] = {[MEMBER_IDLE] = "Waiting",        [MEMBER_WAITING] = "Waiting",
                                        [MEMBER_PREPARING] = "Preparing", [MEMBER_CLEARED] = "Cleared",
                                        [MEMBER_STOPPING] = "Cleared",    [MEMBER_RECREATING] = "Cleared",
                                        [MEMBER_VERIFYING] = "Verifying", [MEMBER_DONE] = "Done"};
    if (slot->state == MEMBER_IDLE && slot->updated)
        return texts[slot_is_healthy(slot) ? MEMBER_DONE : MEMBER_VERIFYING];
    return texts[slot->state];
}

/* A pod without a readiness probe is Ready whenever its container runs. One restart of a Ready pod may have
 * been its only one, so that needs a second. */
static bool is_crashing(const struct slot *slot)
{
    if (!slot_is_live(slot))
        return false;
    return health_count_crashes(slot->pod) >= (slot_is_healthy(slot) ? 2 : 1);
}

static struct standing standing_of(struct plan *plan, const struct slot *slot)
{
    bool is_in_rollout = plan->active && slot->is_desired;
    struct standing standing = {
        .ordinal = slot->ordinal,
        .pod = slot->pod,
        .member = is_in_rollout ? member_text(slot) : NULL,
        .health = slot_lost_node(slot) ? NEOSET_NODE_LOST
                  : slot_is_live(slot) ? health_text(slot->health.value)
                                       : NULL,
        .is_broken = slot->health.value == HEALTH_BROKEN,
        .is_crashing = is_crashing(slot),
        .is_starting = slot->health.value == HEALTH_STARTING,
        .is_on_lost_node = slot_lost_node(slot),
        /* Under `readiness: Probe`, a pod behind another controller's closed readiness gate counts as
         * healthy. But if no pod at all is Ready, nothing serves, so none is shown as ready. */
        .is_ready = plan->ready_pods > 0 && slot_is_healthy(slot),
        .is_primary = slot->is_primary,
        .is_postponed = slot->is_postponed,
        .is_held = slot->is_desired && plan_is_held_back(plan, slot),
        .is_queued = slot->is_desired && plan->stored.present &&
                     !plan_partition_allows(plan, plan->stored.current_partition, slot),
        .is_healthy = slot_is_healthy(slot),
        .unavailable = why_unavailable(plan, slot),
    };
    standing.down = !standing.unavailable && plan_gate_is_closed(plan, slot)
                        ? "is kept from being Ready by another controller's readiness gate "
                          "(readiness: Containers ignores such gates)"
                        : standing.unavailable;
    if (slot->pod)
        standing.settling = explain_settling(plan, slot);
    if (standing.is_crashing && slot_has_trouble(slot))
        standing.crash = slot_trouble(slot);
    bool is_outdated = slot_is_live(slot) && !slot->updated;
    if (is_in_rollout && is_outdated && !standing.is_held)
        standing.hold = plan_lasting_hold(plan, slot, plan_cause_of_update(plan, slot));
    return standing;
}

void standings_make(const cJSON *object, const cJSON *pods, const cJSON *revisions, int64_t now_us,
                    struct standings *ret)
{
    *ret = (struct standings){0};
    const char *name = kube_object_name(object), *namespace = kube_object_namespace(object);
    if (!kube_object_uid(object) || !text_is_filled(name) || !text_is_filled(namespace))
        return;
    ret->rehearsal = xmalloc(sizeof(*ret->rehearsal));
    rehearsal_observe(ret->rehearsal, object, pods, revisions, now_us);
    struct plan *plan = &ret->rehearsal->plan;
    ret->items = xcalloc(plan->slot_count + 1, sizeof(*ret->items));
    ret->count = plan->slot_count;
    ret->lacks_primary = plan_lacks_primary(plan);
    for (size_t i = 0; i < plan->slot_count; i++) {
        const struct slot *slot = &plan->slots[i];
        ret->items[i] = standing_of(plan, slot);
        /* A pod that is selected for its update, but still available on its old revision, may be waiting for
         * the PodDisruptionBudget. It does not count, or `neosetctl undo` would omit its warning about that
         * wait. */
        ret->is_updating |= rollout_status_is_updating(&plan->stored, slot->ordinal) &&
                            (slot->updated || !slot_is_available(slot));
        ret->available += slot->is_desired && !ret->items[i].unavailable;
    }
}

void standings_done(struct standings *standings)
{
    EACH (standing, standings->items, standings->count) {
        free(standing->hold);
        free(standing->crash);
        free(standing->settling);
    }
    if (standings->rehearsal)
        rehearsal_done(standings->rehearsal);
    free(standings->rehearsal);
    free(standings->items);
    *standings = (struct standings){0};
}

static int compare_ordinal(const void *ordinal, const void *standing)
{
    int64_t left = *(const int64_t *)ordinal, right = ((const struct standing *)standing)->ordinal;
    return COMPARE(left, right);
}

const struct standing *standings_find(const struct standings *standings, int64_t ordinal)
{
    static const struct standing missing = {
        .ordinal = -1, .unavailable = "does not exist", .down = "does not exist"};
    const struct standing *found = standings->items ? bsearch(&ordinal, standings->items, standings->count,
                                                              sizeof(*found), compare_ordinal)
                                                    : NULL;
    return found ?: &missing;
}
