/* SPDX-License-Identifier: Apache-2.0
 *
 * A NeoSet that was scaled to 0 has no serving pod for a canary to protect, so its members start on the
 * template. But a nightly stop must not spread a release that has failed, and the stop removes the pod that
 * showed the failure. So status.coldStart remembers both. progress.c sets it for each new template.
 *
 * It is Allowed at first, and Due from a stop until the members have started. From the first failure on it is
 * Refused. Without the field, members keep their own revisions. */
#include "neoset/plan/classify/classify.h"

#include "kube/kubelet_reason.h"

/* A patched pod still shows the previous image's error for a while. `trouble` leaves that out. */
static bool fails_on_own_image(const struct slot *slot)
{
    return slot->health.failing && slot->pod->trouble && kubelet_reason_is_error(slot->pod->trouble->reason);
}

bool plan_update_has_failed(const struct plan *plan)
{
    if (str_equal(plan->next.cold_start, COLD_START_REFUSED)) /* it failed earlier */
        return true;
    bool has_failed = plan->refused || plan->pull_fails || plan->failure != FAILURE_NONE;
    EACH (run, plan->next.hooks.items, plan->next.hooks.count)
        has_failed |= hook_run_is_for_update(run) && hook_run_failures(run) > 0 &&
                      str_equal(run->revision, plan->next.update_revision);
    EACH (slot, plan->slots, plan->slot_count)
        has_failed |= slot->updated && fails_on_own_image(slot);
    /* Without status.coldStart, nothing remembers a crash in the moments when the container runs, so restarts
     * count. But pods may have had the current revision for months, so their restarts say nothing about a
     * return to it. */
    for (size_t i = 0; !plan->next.cold_start && !plan_is_rolling_back(plan) && i < plan->slot_count; i++)
        has_failed |= plan->slots[i].updated && plan->slots[i].has_crashed;
    return has_failed;
}

/* All members have a pod again, or one runs that a canary must protect. */
static bool has_started(const struct plan *plan)
{
    int live = 0;
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot_is_live(slot))
            continue;
        if (!slot->updated && !(slot->is_desired && plan_is_held_back(plan, slot)))
            return true;
        live++;
    }
    return plan->spec->replicas == 0 ? live > 0 : live >= plan->spec->replicas;
}

/* A status that shows a missed deadline needs no journal. Storing Refused does, and on a slow disk that step
 * would hold the status back. So the status goes first. */
static bool shows_deadline_first(const struct plan *plan)
{
    if (plan->spec->pause || plan->spec->replicas == 0) /* the phase will not be Failed */
        return false;
    bool is_not_shown_yet = plan->failure != FAILURE_NONE && !plan->set->failed_pod;
    return is_not_shown_yet && str_equal(plan->next.cold_start, COLD_START_ALLOWED);
}

void plan_follow_cold_start(struct plan *plan)
{
    char **state = &plan->next.cold_start;
    bool stops_after_deadline =
        plan->spec->replicas == 0 && plan->set->failed_pod && !plan_template_is_new(plan);
    if (!*state || plan->snapshot->journal_is_full)
        return;
    if (str_equal(plan->next.current_revision, plan->next.update_revision))
        str_replace(state, NULL);
    else if (shows_deadline_first(plan))
        plan_requeue_at(plan, plan->snapshot->boot_us + US_PER_S);
    else if (plan_is_rolling_out(plan) && (plan_update_has_failed(plan) || stops_after_deadline))
        str_replace(state, COLD_START_REFUSED);
    else if (str_equal(*state, COLD_START_DUE) ||
             (str_equal(*state, COLD_START_ALLOWED) && plan->spec->replicas == 0))
        str_replace(state, has_started(plan) ? COLD_START_ALLOWED : COLD_START_DUE);
}
