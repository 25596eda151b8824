/* SPDX-License-Identifier: Apache-2.0
 *
 * Pulls the images of the next few pods while an earlier one is updated in place. That only saves time, so it
 * gives way to any pod that needs the quota or the room. */
#include "neoset/plan/act/prefetch_internal.h"

enum { AHEAD_MAX = 4 };

/* A pod on this node has the new images in its spec, so the kubelet pulls them anyway. */
static bool is_updated_on(const struct plan *plan, const char *node)
{
    EACH (slot, plan->slots, plan->slot_count)
        if (slot->updated && slot_is_live(slot) && str_equal(slot->pod->node, node))
            return true;
    return false;
}

/* No member or hook needs the quota or the room that a prefetch pod takes. A hook may start at any moment. */
static bool has_room_to_spare(const struct plan *plan)
{
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++)
        if (plan_has_hook(plan, kind) && (kind != HOOK_BEFORE_SCALE_DOWN || plan_has_extra_pods(plan)))
            return false;
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        if (!slot_is_live(slot) || !slot->pod->node || slot->recreate_because)
            return false;
        bool is_just_starting = slot->updated && !slot->has_crashed && slot->health.value != HEALTH_BROKEN;
        if (slot_is_failing(slot) && !is_just_starting)
            return false;
    }
    return true;
}

static bool may_pull_ahead(const struct plan *plan)
{
    if (plan->spec->pause || plan->spec->strategy == NEOSET_ON_DELETE)
        return false;
    if (plan->failure != FAILURE_NONE || plan->refused || plan->snapshot->journal_is_full)
        return false;
    /* Until the first pod has its images, nothing shows that they exist. */
    bool has_begun = false;
    for (int i = 0; i < plan->spec->replicas && !has_begun; i++)
        has_begun = plan->order[i]->updated;
    return has_begun && has_room_to_spare(plan);
}

/* False if the pods after this one must wait. They get their prefetch pods in order, so that a quota's last
 * room goes to the pod whose turn comes first. */
static bool pull_ahead_for(struct plan *plan, const struct slot *slot, const struct prefetch_need *need,
                           bool may_create, bool *kept)
{
    /* A recreation needs the quota for its new pod. With the policy Always, a prefetch also shows that the
     * registry answers now. */
    if (need->template || prefetch_needs_registry(need) || prefetch_is_pulled(plan, need))
        return may_create;
    /* A pull that fails is given up, so that its back-off does not count against the pod's own deadline. */
    if (need->pod && (prefetch_fails_to_pull(need->pod) || prefetch_state_of(need->pod) == PREFETCH_ENDED))
        return false;
    for (size_t k = 0; k < plan->snapshot->prefetch_count; k++)
        kept[k] |= plan->snapshot->prefetches[k] == need->pod;
    if (need->pod)
        return may_create;
    if (plan_refusal(plan, KUBE_POD, need->name, STEP_CREATE_POD))
        return false;
    if (observed_prefetch(plan->snapshot->observed, need->name)) /* it was tried, and given up */
        return may_create;
    if (may_create) {
        struct step_request *request = prefetch_create_request(plan, slot, need);
        str_replace(&request->fingerprint, PLAN_PULL_AHEAD);
        plan_emit_optional(plan, request);
    }
    return false;
}

/* Such a pull has no deadline and no message until its pod's turn comes, and is tried only once before. */
void prefetch_pull_ahead(struct plan *plan, bool *kept)
{
    int room = may_pull_ahead(plan) ? AHEAD_MAX : 0;
    bool may_create = true;
    for (int i = 0; i < plan->spec->replicas && room > 0; i++) {
        const struct slot *slot = plan->order[i];
        if (slot->updated || slot_update_began(slot) || plan_is_held_back(plan, slot) ||
            !slot_is_available(slot))
            continue;
        room--;
        struct prefetch_need need = {0};
        if (!is_updated_on(plan, slot->pod->node) && prefetch_need_make(plan, slot, FOR_POD, &need))
            may_create = pull_ahead_for(plan, slot, &need, may_create, kept);
        prefetch_need_done(&need);
    }
}
