/* SPDX-License-Identifier: Apache-2.0
 *
 * Computes the rollout's next status from the stored one: the current and update revisions, which pods are
 * done, and currentPartition. rollout.c selects further pods, and advance.c stores the result. */
#include "neoset/plan/classify/classify.h"

/* currentPartition of a NeoSet without replicas. It is lowered to replicas - 1 once there are some. */
enum { PARTITION_CLOSED = INT32_MAX };
/* Pods that become available within this time are recorded as done in one write. */
#define DONE_TOGETHER_US (1 * US_PER_S)

/* --- the current revision ------------------------------------------------------------------------------- */

/* The API server cannot update every revision, so the current one may have to stay an orphan. */
static const struct cached_revision *find_current(const struct plan *plan)
{
    const char *name = plan->next.current_revision;
    return plan_find_revision(plan, name)
               ?: revision_find(plan->snapshot->orphans, plan->snapshot->orphan_count, name);
}

/* The revision of the lowest ordinal that has one, or NULL. A terminating orphan is never adopted, but it
 * still shows what its ordinal ran. */
static const struct cached_revision *lowest_revision(const struct plan *plan)
{
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot->revision)
            continue;
        if (slot_is_ours(slot) || (slot->pod->deleting && slot->revision->owner_uid))
            return slot->revision;
    }
    return NULL;
}

/* With a primary, the partition holds pods at any ordinals. Returns the revision of an outdated primary, or
 * of other outdated pods if they fill the partition, or NULL. */
static const struct cached_revision *held_revision(const struct plan *plan)
{
    if (!order_uses_roles(plan->spec) || plan->spec->partition == 0)
        return NULL;
    const struct cached_revision *first = NULL;
    int count = 0;
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot->is_desired || !slot_is_ours(slot) || !slot->revision)
            continue;
        if (str_equal(slot->revision->template_digest, plan->set->template_digest))
            continue;
        if (slot->is_primary)
            return slot->revision;
        first = first ?: slot->revision;
        count++;
    }
    return count >= MIN(plan->spec->partition, plan->spec->replicas - 1) ? first : NULL;
}

static const struct cached_revision *guess_current(const struct plan *plan)
{
    const struct cached_revision *held = held_revision(plan);
    if (held)
        return held;
    const struct cached_revision *lowest = lowest_revision(plan);
    return lowest && !str_equal(lowest->template_digest, plan->set->template_digest)
               ? lowest
               : plan->template_revision;
}

/* A NeoSet without a status may find pods in mid-rollout, as after an adoption. Those with an unfinished
 * update or a newer revision are selected. The rollout then waits for them, and a lost one does not go back
 * to the current revision. */
static void select_from_earlier_rollout(struct plan *plan, const struct cached_revision *current)
{
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot_is_ours(slot))
            continue;
        bool is_newer = slot->revision && slot->revision->number > current->number &&
                        !str_equal(slot->revision->template_digest, current->template_digest);
        bool has_unverified_patch = slot->pod->state && slot->pod->state->step && !slot->completion.done;
        if (is_newer || slot_is_resizing(slot) || has_unverified_patch)
            plan_select(plan, slot);
    }
}

/* Chooses a current revision if status names none, or one that was deleted and cannot be restored. */
static void ensure_current(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    if ((next->current_revision && find_current(plan)) || plan->restoring)
        return;
    bool is_lost = next->current_revision != NULL;
    const struct cached_revision *current =
        is_lost ? plan_find_revision(plan, next->update_revision) : guess_current(plan);
    if (!current && !plan->dry_run_pending)
        current = plan->template_revision;
    if (!current)
        return;
    if (is_lost) {
        plan_event(plan, -1, true, "StableRevisionLost", NULL,
                   "The current revision %s was deleted; using %s instead.", next->current_revision,
                   current->name);
    } else {
        next->current_was_available = lowest_revision(plan) != NULL;
        select_from_earlier_rollout(plan, current);
    }
    str_replace(&next->current_revision, current->name);
}

/* The first status may predate the adoption, if the pods still had another owner. What they run below the
 * partition is the current revision, not the template that the NeoSet was created with. */
static void correct_first_current(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    if (!plan->stored.present || next->current_was_available || plan_current_was_ever_available(plan))
        return;
    if (!str_equal(next->current_revision, next->update_revision))
        return;
    for (int i = plan->spec->replicas; i-- > 0 && plan_is_held_back(plan, plan->order[i]);) {
        const struct slot *slot = plan->order[i];
        if (!slot_is_ours(slot) || !slot->revision || !slot->revision_name)
            continue;
        if (!ordinals_has(&next->selected, slot->ordinal))
            str_replace(&next->current_revision, slot->revision_name);
        return;
    }
}

/* --- the end and the start of a rollout ----------------------------------------------------------------- */

static bool is_complete(const struct plan *plan)
{
    for (int i = 0; i < plan->spec->replicas; i++)
        if (!slot_is_available(plan->order[i]) ||
            !slot_has_revision(plan->order[i], plan->next.update_revision))
            return false;
    return plan->spec->replicas > 0;
}

static void finish_if_complete(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    if (!next->update_revision || !plan_find_revision(plan, next->update_revision) || !is_complete(plan))
        return;
    str_replace(&next->current_revision, next->update_revision);
    next->current_was_available = true;
    ordinals_done(&next->scaled_away);
    ordinals_done(&next->postponed);
    /* An unfinished pod that is being scaled away stays selected: if replicas rises, it must be verified. */
    for (size_t i = next->selected.count; i-- > 0;) {
        int ordinal = next->selected.items[i];
        if (spec_has_ordinal(plan->spec, ordinal) || ordinals_has(&next->done, ordinal))
            ordinals_remove(&next->selected, ordinal);
    }
}

/* The stored status shows no rollout. Equal current and update revisions do not prove that: they are equal in
 * a rollback too, but pods are still selected then. */
static bool status_shows_no_rollout(const struct plan *plan)
{
    const struct rollout_status *stored = &plan->stored;
    return stored->present && str_equal(stored->current_revision, stored->update_revision) &&
           plan_count_desired(plan, &stored->selected) == 0;
}

/* No rollout is in progress, and there is no pod for a canary to protect. */
static bool is_stopped(const struct plan *plan)
{
    return status_shows_no_rollout(plan) && (plan->spec->replicas == 0 || plan->snapshot->pod_count == 0);
}

/* A partition can keep a NeoSet that was upgraded while stopped from ever completing. Once the pods that
 * started on the new template are available (all pods, if none did), the rest is an ordinary rollout. */
static void end_cold_start(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    bool was_upgraded_while_stopped = !next->current_was_available && plan_current_was_ever_available(plan);
    if (!was_upgraded_while_stopped || plan->spec->replicas == 0 ||
        str_equal(next->current_revision, next->update_revision))
        return;
    bool all_are_held = plan_is_held_back(plan, plan->order[0]);
    for (int i = 0; i < plan->spec->replicas; i++)
        if (!slot_is_available(plan->order[i]) && (all_are_held || !plan_is_held_back(plan, plan->order[i])))
            return;
    next->current_was_available = true;
    EACH (slot, plan->slots, plan->slot_count)
        if (slot_is_ours(slot) && !slot_has_revision(slot, next->current_revision))
            plan_select(plan, slot);
}

/* A new revision starts with one canary pod, a rollback with a whole batch, and a new NeoSet with all. */
static int first_partition(const struct plan *plan, const char *revision)
{
    const struct neoset_spec *spec = plan->spec;
    if (!plan->next.current_was_available)
        return spec->partition;
    if (str_equal(revision, plan->next.current_revision))
        return MAX(spec->partition, spec->replicas - spec->max_unavailable);
    return spec->replicas > 0 ? spec->replicas - 1 : PARTITION_CLOSED;
}

static void start_if_template_changed(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    if (!plan->template_revision || plan->dry_run_pending ||
        str_equal(next->update_revision, plan->template_revision->name))
        return;
    plan_deselect_untouched(plan);
    EACH (slot, plan->slots, plan->slot_count)
        if (slot_is_live(slot) && slot->pod->ready == IS_TRUE)
            ordinals_remove(&next->gated, slot->ordinal);
    /* A NeoSet that gets a template while it is stopped starts like a new one, without a canary. Its files
     * may have been upgraded offline. */
    if (is_stopped(plan))
        next->current_was_available = false;
    bool is_cold = plan->snapshot->pod_count == 0;
    str_replace(&next->cold_start, !next->current_was_available ? NULL
                                   : is_cold                    ? COLD_START_DUE
                                                                : COLD_START_ALLOWED);
    next->current_partition = first_partition(plan, plan->template_revision->name);
    plan_withdraw_clearances(plan);
    plan_forget_turn(plan);
    ordinals_done(&next->done);
    ordinals_done(&next->postponed);
    char applied[TIME_TEXT_SIZE];
    time_format_seconds(plan->applied_us, applied);
    str_replace(&next->reused_time, applied);
    str_replace(&next->update_revision, plan->template_revision->name);
    next->present = true;
}

/* --- done pods ------------------------------------------------------------------------------------------ */

/* A pod that came back on another revision, because partition was raised, is no longer done. */
static void note_done(struct plan *plan)
{
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot->is_desired || !slot_is_ours(slot))
            continue;
        if (!slot_has_revision(slot, plan->next.update_revision))
            ordinals_remove(&plan->next.done, slot->ordinal);
        else if (slot_is_available(slot))
            ordinals_add(&plan->next.done, slot->ordinal);
    }
}

static bool only_more_are_done(const struct plan *plan)
{
    const struct rollout_status *stored = &plan->stored;
    struct rollout_status without = plan->next;
    without.done = stored->done;
    EACH (ordinal, stored->done.items, stored->done.count)
        if (!ordinals_has(&plan->next.done, *ordinal))
            return false;
    return plan->next.done.count > stored->done.count && rollout_status_equal(stored, &without);
}

/* Another pod is being updated, or is starting on the update revision. */
static bool is_another_coming(const struct plan *plan)
{
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        if (!ordinals_has(&plan->next.done, slot->ordinal) &&
            (slot_has_revision(slot, plan->next.update_revision) ||
             ordinals_has(&plan->next.selected, slot->ordinal)))
            return true;
    }
    return false;
}

/* Records pods that become available within a second in one status write. That delays no update, because
 * further pods wait for the canary or a whole batch anyway. */
static void delay_done(struct plan *plan)
{
    const struct rollout_status *stored = &plan->stored;
    struct rollout_status *next = &plan->next;
    if (plan_count_desired(plan, &stored->done) == 0 || !only_more_are_done(plan) || !is_another_coming(plan))
        return;
    /* The write that records them may be in doubt already. The gateway would cancel it if the plan no longer
     * asked for it. */
    if (plan_is_advancing(plan))
        return;
    int64_t until_us = INT64_MAX;
    EACH (slot, plan->slots, plan->slot_count) {
        if (!ordinals_has(&next->done, slot->ordinal) || ordinals_has(&stored->done, slot->ordinal))
            continue;
        /* A pod without the gate is recorded at once, because a restarted controller might be unable to
         * verify it again. */
        if (!plan_uses_gate(plan, slot))
            return;
        until_us = MIN(until_us, slot->available_boot_us + DONE_TOGETHER_US);
    }
    if (until_us <= plan->snapshot->boot_us)
        return;
    ordinals_done(&next->done);
    ordinals_copy(&next->done, &stored->done);
    plan->advance_is_near = true;
    plan_requeue_at(plan, until_us);
}

/* --- currentPartition ----------------------------------------------------------------------------------- */

/* The canary is done, and every pod that this partition allows is available on the update revision. */
static bool batch_is_available(const struct plan *plan, int partition)
{
    if (plan->spec->replicas == 0 ||
        (plan_count_desired(plan, &plan->next.done) == 0 && !plan_is_rolling_back(plan)))
        return false;
    for (int i = 0; partition_allows(plan->spec, partition, i); i++) {
        const struct slot *slot = plan->order[i];
        if (plan_rollback_passes(plan, slot))
            continue;
        if (!(slot_is_available(slot) && slot_has_revision(slot, plan->next.update_revision)))
            return false;
    }
    return true;
}

/* currentPartition falls by maxUnavailable after each batch, down to spec's partition, and never rises. */
static void lower_partition(struct plan *plan)
{
    const struct neoset_spec *spec = plan->spec;
    int *current = &plan->next.current_partition;
    if (!plan->next.current_was_available)
        *current = MIN(*current, spec->partition);
    if (spec->replicas > 0)
        *current = MIN(*current, spec->replicas - 1);
    while (*current > plan->partition && batch_is_available(plan, *current))
        *current = MAX(plan->partition, *current - spec->max_unavailable);
}

/* Outside a rollout, currentPartition decides nothing. So it stays as stored, and a change of spec's
 * partition costs no journaled write. */
static void keep_partition_if_idle(struct plan *plan)
{
    const struct rollout_status *stored = &plan->stored;
    if (!stored->current_was_available || !status_shows_no_rollout(plan))
        return;
    if (plan_update_revision_is_stored(plan) && is_complete(plan))
        plan->next.current_partition = stored->current_partition;
}

/* --- the task ------------------------------------------------------------------------------------------- */

static void set_image(char **field, const struct cached_revision *revision)
{
    /* An empty image is stored as "", and read back as NULL. */
    if (revision && revision->first_image)
        str_replace(field, *revision->first_image ? revision->first_image : NULL);
}

/* A postponement holds for one partition and one set of primaries. If either changes, the hook is asked
 * again, because a postponed pod may no longer be the primary. */
static void follow_postponed(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    CLEANUP_BUF struct buf under = BUF_INIT(SIZE_MAX);
    buf_addf(&under, "partition %d", plan->spec->partition);
    for (size_t i = 0; next->postponed.count > 0 && i < plan->slot_count; i++)
        if (plan->slots[i].is_primary)
            buf_addf(&under, ", primary %d", plan->slots[i].ordinal);
    if (plan->stored.postponed.count > 0 && next->postponed_under &&
        !str_equal(next->postponed_under, buf_text(&under)))
        ordinals_done(&next->postponed);
    str_replace(&next->postponed_under, next->postponed.count > 0 ? buf_text(&under) : NULL);
}

bool plan_is_active(const struct plan *plan)
{
    const struct rollout_status *next = &plan->next;
    for (int i = 0; i < plan->spec->replicas; i++)
        if (slot_is_ours(plan->order[i]) && !slot_has_revision(plan->order[i], next->update_revision))
            return true;
    /* A rollback, and the rollout of an adopted StatefulSet, last until their selected pods are done. */
    bool has_selected = plan_count_desired(plan, &next->selected) > 0;
    if (!next->current_was_available)
        return has_selected && !plan->complete;
    return has_selected || !str_equal(next->current_revision, next->update_revision);
}

void plan_progress(struct plan *plan)
{
    struct rollout_status *next = &plan->next;
    ensure_current(plan);
    plan_select_returned(plan);
    correct_first_current(plan);
    /* The previous rollout may complete in the reconcile that starts the next one. */
    finish_if_complete(plan);
    end_cold_start(plan);
    start_if_template_changed(plan);
    if (!plan->dry_run_pending && plan_is_newest(plan, plan->template_revision))
        str_replace(&plan->next.reused_time, NULL);
    follow_postponed(plan);
    /* The update order and the pods' availability depend on the revisions, so they come after those. */
    plan_order(plan);
    plan_withhold_availability(plan);
    if (plan->spec->pause || plan->refused || plan->dry_run_incomplete)
        plan_deselect_untouched(plan);
    if (next->present) {
        note_done(plan);
        lower_partition(plan);
        finish_if_complete(plan);
        keep_partition_if_idle(plan);
    }
    plan_follow_scaled_away(plan);
    /* While the journal is full, the status cannot be written. So the stored one stays in force. */
    if (!rollout_status_equal(&plan->stored, next) && plan_journal_is_full(plan)) {
        rollout_status_done(next);
        rollout_status_copy(next, &plan->stored);
    }
    plan->current_revision = find_current(plan);
    plan->update_revision = plan_find_revision(plan, next->update_revision);
    set_image(&next->current_image, plan->current_revision);
    set_image(&next->target_image, plan->update_revision);
    delay_done(plan);
    plan->complete = next->present && is_complete(plan);
    plan->active = next->present && plan_is_active(plan);
    plan->canary_due = plan_awaits_canary(plan, next);
}
