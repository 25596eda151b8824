/* SPDX-License-Identifier: Apache-2.0
 *
 * The checks that a pod's update must pass while the pod is still in service. They need requests;
 * classify/check.c has the others.
 *
 * Every update passes it before its first write. It does not run again once the pod has left service for this
 * revision, nor when an updated pod is recreated (plan_recreate_overdue()), nor for scale-down and repair. */
#include "neoset/plan/act/act.h"

#include "neoset/model/rules/quota.h"

/* --- the replacement ------------------------------------------------------------------------------------ */

#define DRY_RUN_VALID_US (15 * US_PER_S)
/* A quota goes on charging for a deleted pod until its controller has noticed. */
#define QUOTA_LAG_US (3 * US_PER_S)

static char *usage_of(const struct cached_revision *revision)
{
    CLEANUP_JSON cJSON *template = body_parse(revision ? revision->template_text : NULL);
    return quota_usage(json_get(template, "spec"));
}

static bool changes_usage(const struct plan *plan, const struct slot *slot)
{
    CLEANUP_FREE char *old = usage_of(slot->revision), *new = usage_of(plan->update_revision);
    return !str_equal(old, new);
}

/* A pod that we deleted has no replacement yet. The quota does not count that pod, so a dry run for the next
 * one would take its share for free. */
static bool is_replacement_pending(const struct plan *plan)
{
    for (int i = 0; i < plan->spec->replicas; i++)
        if (plan->order[i]->state == MEMBER_RECREATING)
            return true;
    return plan->recreates_pod;
}

static int64_t newest_pod_boot_us(const struct plan *plan)
{
    int64_t newest_us = NEOSET_NEVER;
    EACH (slot, plan->slots, plan->slot_count)
        if (slot->updated && slot->seen)
            newest_us = MAX(newest_us, slot->seen->seen_boot_us);
    return newest_us;
}

static void report_rejection(struct plan *plan, const struct slot *slot, const char *message)
{
    const char *quota = strstr(message, QUOTA_EXCEEDED);
    CLEANUP_FREE char *text =
        xasprintf("%s is not recreated: the API server would reject its replacement: %.500s", slot->pod->name,
                  quota ?: message);
    plan_note_refusal(plan, text);
    plan_report(plan, MESSAGE_REFUSED, "%s. %s a corrected template.", text,
                quota ? "Raise the quota, or apply" : "Apply");
    plan_event(plan, -1, true, "TemplateRefused", NULL, "%s.", text);
    plan_deselect_untouched(plan);
}

/* A recent dry run shows that the replacement will be admitted once this pod is gone. */
bool plan_check_replacement(struct plan *plan, const struct slot *slot)
{
    if (!plan->snapshot->can_dry_run)
        return true;
    bool resized = changes_usage(plan, slot);
    if (resized && !slot_is_failing(slot) && is_replacement_pending(plan))
        return false;
    struct dry_run dry_run = observed_dry_run(plan->snapshot->observed, plan->update_revision->name);
    bool answered = dry_run.state == DRY_RUN_ACCEPTED || dry_run.state == DRY_RUN_REJECTED;
    bool fits =
        dry_run.state == DRY_RUN_ACCEPTED && quota_fits_after_delete(dry_run.message, slot->pod->usage);
    int64_t changed_us = resized ? newest_pod_boot_us(plan) : NEOSET_NEVER;
    bool may_lag = !fits && dry_run.answered_boot_us < changed_us + QUOTA_LAG_US;
    int64_t until_us = dry_run.answered_boot_us + (may_lag ? QUOTA_LAG_US : DRY_RUN_VALID_US);
    bool fresh = answered && dry_run.answered_boot_us >= changed_us && plan->snapshot->boot_us < until_us;
    if (fresh && fits)
        return true;
    if (fresh)
        plan_requeue_at(plan, until_us);
    else
        plan_request_dry_run(plan, plan->update_revision->template_text, plan->update_revision->name);
    if (answered && !fits && !may_lag)
        report_rejection(plan, slot, dry_run.message ?: "no reason given");
    else
        plan_repeat_refusal(plan);
    if (dry_run.is_failing)
        plan_report(
            plan, plan_retry_priority(plan, dry_run.failing_boot_us, DRY_RUN_GRACE_S),
            "%s is not recreated: the server-side dry run of its replacement did not complete. Check the "
            "API server and its admission webhooks for pods.",
            slot->pod->name);
    return false;
}

bool plan_new_pod_fits(struct plan *plan)
{
    const struct cached_revision *update = plan->update_revision;
    struct dry_run dry_run = observed_dry_run(plan->snapshot->observed, update->name);
    if (dry_run.state == DRY_RUN_UNKNOWN || dry_run.state == DRY_RUN_INCOMPLETE ||
        plan->snapshot->boot_us >= dry_run.answered_boot_us + DRY_RUN_VALID_US) {
        plan_request_dry_run(plan, update->template_text, update->name);
        return false;
    }
    return dry_run.state == DRY_RUN_ACCEPTED && quota_fits_after_delete(dry_run.message, NULL);
}

/* --- all checks ----------------------------------------------------------------------------------------- */

static bool check_pod(struct plan *plan, const struct slot *slot)
{
    const struct pod_change *change = &plan_next_for(plan, slot)->change;
    if (!plan_check_same_pod(plan, slot, change))
        return false;
    if (change->depends_on_server_version && !plan_knows_server_version(plan))
        return false;
    if (change->method == CHANGE_RECREATE)
        return plan_check_replacement(plan, slot);
    if (!plan->snapshot->can_dry_run)
        return true;
    return plan_check_images(plan, slot) && plan_check_injection(plan, slot, change) &&
           plan_check_resize(plan, slot, change) && plan_check_announcement(plan, slot, change) &&
           plan_check_patch(plan, slot, change);
}

/* A rollout cannot finish without afterUpdate, so that hook's pod is checked before any pod is down. A
 * rejected beforeUpdate stops the rollout in time by itself, unless it runs only for the primary. */
bool plan_check_admission(struct plan *plan, const struct slot *slot)
{
    if (!check_pod(plan, slot))
        return false;
    if (!slot_is_healthy(slot) || !plan_takes_down(plan, slot))
        return true;
    return plan_check_hook(plan, slot, HOOK_AFTER_UPDATE) &&
           (!plan->set->primary_only || plan_check_hook(plan, slot, HOOK_BEFORE_UPDATE));
}

/* A check that returns false reports why, and makes sure that another reconcile follows: by a request, or
 * with plan_requeue_at(). Its message needs MESSAGE_UPDATING or more to be shown; MESSAGE_BLOCKED sets
 * Stalled. It must not hold back a failing pod without need. */
bool plan_preflight(struct plan *plan, const struct slot *slot, bool may_prefetch)
{
    return plan_check_admission(plan, slot) && plan_images_are_ready(plan, slot, may_prefetch);
}
