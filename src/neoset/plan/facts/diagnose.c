/* SPDX-License-Identifier: Apache-2.0
 *
 * When the template reaches a pod that is not Ready at once, by its health (model/rules/health.h):
 *
 *   Health     A new template                           A rollback (model/rules/rollback.h)
 *   Gated      in its turn                              in its turn
 *   Starting   after readinessTimeoutSeconds            at once
 *   Unready    also 30 s into a full outage             at once; a primary beside a Ready pod after 30 s
 *   Broken     at once                                  at once
 *
 * Such a pod is "failing", and so is one with an unverified patch or an abandoned revision. Deleting it
 * brings the template too. classify/check.c may still let a Starting pod finish its start. */
#include "neoset/plan/facts/facts.h"

/* A database that elects a new primary is back within this time. */
#define FAILOVER_US (30 * US_PER_S)

/* What is the same for all pods. */
struct remedy {
    const struct cached_revision *template; /* NULL until it exists */
    int64_t outage_boot_us;                 /* since when no pod has been Ready; INT64_MAX if one is */
};

static bool goes_back_from(const struct plan *plan, const struct cached_revision *template, const char *from)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    const struct revision_history history = {plan->set, snapshot->revisions, snapshot->revision_count};
    /* A command that has listed no revisions goes by the status. */
    const char *to = template ? template->name : snapshot->revisions ? NULL : plan->stored.update_revision;
    return to && rollback_is(&history, from, to);
}

static int64_t outage_boot_us(const struct plan *plan)
{
    if (plan->ready_pods > 0)
        return INT64_MAX;
    int64_t since_us = observed_gone_pod_ready_until(plan->snapshot->observed);
    for (size_t i = 0; i < plan->slot_count; i++)
        if (slot_is_ours(&plan->slots[i]) && plan->slots[i].seen)
            since_us = MAX(since_us, plan->slots[i].seen->not_ready_boot_us);
    return since_us == NEOSET_NEVER ? INT64_MAX : since_us;
}

/* The pod has a former update revision, and never became ready on it. */
static bool has_abandoned_revision(const struct plan *plan, const struct slot *slot)
{
    const struct rollout_status *stored = &plan->stored;
    bool started_without_pods = !stored->current_was_available && plan_current_was_ever_available(plan);
    if (!stored->present || !(started_without_pods || ordinals_has(&stored->selected, slot->ordinal)) ||
        str_equal(slot->revision_name, stored->update_revision) ||
        str_equal(slot->revision_name, stored->current_revision) ||
        own_revision_of(&stored->own, slot->ordinal))
        return false;
    if (plan_awaits_foreign_gate(plan, slot) && slot->pod->gate != IS_FALSE)
        return !slot->pod->was_ready || slot->pod->ready_changed_us <= slot_updated_at_us(slot) + US_PER_S;
    bool was_ready = slot->seen && slot->seen->not_ready_boot_us > slot->seen->seen_boot_us;
    return !was_ready && !cached_pod_probes_ready(slot->pod);
}

/* A pod is left alone while its beforeUpdate runs. The hook's timeout bounds that wait only once the hook's
 * pod exists. */
static bool is_before_update_running(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = plan_stored_hook(plan, slot, HOOK_BEFORE_UPDATE);
    return run && run->state == HOOK_RUNNING && plan_find_hook_pod(plan, run->pod);
}

/* From when the table lets the template reach a pod without an error; INT64_MAX if it does not. */
static int64_t remedy_boot_us(const struct plan *plan, const struct slot *slot, const struct remedy *remedy)
{
    const struct pod_health *health = &slot->health;
    if (health->down_boot_us == INT64_MAX)
        return INT64_MAX;
    if (slot->goes_back && health->value == HEALTH_STARTING)
        return plan->snapshot->boot_us;
    if (slot->goes_back)
        return health->down_boot_us +
               (slot->is_primary && plan->ready_pods > 0 ? FAILOVER_US : HEALTH_UNREADY_AFTER_US);
    if (health->value != HEALTH_UNREADY || !slot->failed_first || plan_needs_before_update(plan, slot))
        return INT64_MAX;
    /* The first pod that the fix brings back ends the outage, and the others need the fix as much. */
    if (str_equal(plan->stored.update_revision, remedy->template->name) &&
        rollout_status_is_cleared(&plan->stored, slot->ordinal))
        return plan->snapshot->boot_us;
    return remedy->outage_boot_us == INT64_MAX ? INT64_MAX : remedy->outage_boot_us + FAILOVER_US;
}

static void diagnose_hang(struct plan *plan, struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    /* A pod that this rollout created and that is still starting does not hang. An undo reuses an old
     * ControllerRevision, whose age does not tell when the rollout began, so no pod is new then. */
    const struct cached_revision *update = plan->update_revision;
    bool is_new = !pod->was_ready && update && pod->created_us >= update->created_us &&
                  !(slot->revision && slot->revision->created_us > update->created_us);
    if (is_new || cached_pod_probes_ready(pod))
        return;
    int64_t at_us = slot->seen->not_ready_boot_us + HEALTH_UNREADY_AFTER_US;
    if (plan->snapshot->boot_us >= at_us)
        slot->diagnosis = DIAGNOSIS_HUNG;
    plan_requeue_at(plan, at_us);
}

static void diagnose(struct plan *plan, struct slot *slot, const struct remedy *remedy)
{
    const struct cached_revision *template = remedy->template;
    if (!template || !slot_has_revision(slot, template->name)) {
        slot->goes_back = goes_back_from(plan, template, slot->pod->revision);
        slot->failed_first = template && cached_pod_down_us(slot->pod) <= template->created_us;
    }
    bool has_time = !slot_is_healthy(slot) && slot->seen && slot->seen->not_ready_boot_us != NEOSET_NEVER;
    int64_t at_us =
        has_time ? MIN(slot->seen->not_ready_boot_us + plan->spec->readiness_timeout_seconds * US_PER_S,
                       remedy_boot_us(plan, slot, remedy))
                 : INT64_MAX;
    bool is_broken = slot->health.value == HEALTH_BROKEN;
    if (!is_broken && is_before_update_running(plan, slot)) {
        slot->diagnosis = DIAGNOSIS_IN_HOOK;
    } else if (is_broken || !slot_is_verified(slot) || has_abandoned_revision(plan, slot) ||
               plan->snapshot->boot_us >= at_us) {
        slot->diagnosis = DIAGNOSIS_FAILING;
    } else if (has_time) {
        slot->failing_boot_us = at_us;
        plan_requeue_at(plan, at_us);
        diagnose_hang(plan, slot);
    }
}

void plan_diagnose(struct plan *plan)
{
    const struct remedy remedy = {plan_find_template_revision(plan), outage_boot_us(plan)};
    for (struct slot *slot = plan->slots; slot < plan->slots + plan->slot_count; slot++)
        if (slot_is_live(slot) && slot->pod->ready != IS_TRUE && !slot_lost_node(slot))
            diagnose(plan, slot, &remedy);
}

bool plan_replaces_hung_pod(const struct plan *plan, const struct slot *slot)
{
    return plan->spec->management != NEOSET_ORDERED_READY && slot->diagnosis == DIAGNOSIS_HUNG &&
           !slot->is_primary && !plan_needs_before_update(plan, slot);
}
