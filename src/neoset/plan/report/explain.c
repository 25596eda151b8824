/* SPDX-License-Identifier: Apache-2.0
 *
 * Messages about pods that a rollout holds back or waits for. No decision depends on this file. */
#include "neoset/plan/report/report.h"

/* " (db-3 runs db:2)" if a pod that the partition holds back lacks the current revision, otherwise "". */
static char *odd_held_pods(const struct plan *plan)
{
    const struct slot *first = NULL;
    int others = 0;
    for (int i = plan->spec->replicas; i-- > 0 && plan_is_held_back(plan, plan->order[i]);) {
        const struct slot *slot = plan->order[i];
        if (!slot_is_ours(slot) || str_equal(slot->revision_name, plan->next.current_revision))
            continue;
        others += first != NULL;
        first = first ?: slot;
    }
    if (!first)
        return xstrdup("");
    CLEANUP_FREE char *version = revision_text(first->revision, plan->current_revision);
    CLEANUP_FREE char *more =
        others > 0 ? xasprintf(", and %d more are not on the current revision", others) : xstrdup("");
    return xasprintf(" (%s runs %s%s)", first->pod->name, *version ? version : "an unknown revision", more);
}

static void explain_on_delete(struct plan *plan)
{
    int outdated = 0;
    const struct slot *failing = NULL;
    for (int i = plan->spec->replicas; i-- > 0;) {
        const struct slot *slot = plan->order[i];
        outdated += slot_is_live(slot) && !slot->updated;
        if (!slot->updated && slot_is_failing(slot) && !slot_is_ready(slot))
            failing = slot_to_advise(failing, slot);
    }
    CLEANUP_FREE char *advice = failing ? advise_deletion(plan, failing) : NULL;
    if (failing)
        plan_report(plan, MESSAGE_BLOCKED,
                    "%s is not ready, and the update strategy is OnDelete. To update it: %s.",
                    failing->pod->name, advice);
    if (outdated > 0)
        plan_report(plan, MESSAGE_HELD,
                    "%d pod%s not updated yet. The update strategy is OnDelete: delete a pod to update it%s.",
                    outdated, outdated == 1 ? " is" : "s are",
                    plan->spec->has_primary && outdated > 1 ? ", and the primary last" : "");
}

void explain_held_pods(struct plan *plan)
{
    const struct neoset_spec *spec = plan->spec;
    if (!plan_is_rolling_out(plan))
        return;
    if (spec->strategy == NEOSET_ON_DELETE) {
        explain_on_delete(plan);
        return;
    }
    int held = 0;
    for (int i = spec->replicas; i-- > 0 && plan_is_held_back(plan, plan->order[i]);)
        held += slot_is_ours(plan->order[i]) && !plan->order[i]->updated;
    CLEANUP_FREE char *odd = odd_held_pods(plan);
    if (held > 0)
        plan_report(plan, MESSAGE_HELD, "%d pod%s held back by partition %d%s: lower %s to continue.%s", held,
                    held == 1 ? " is" : "s are", spec->partition, odd, spec->partition_path,
                    spec->has_nested_partition ? " It overrides spec.updateStrategy.partition." : "");
}

/* Outdated pods that use up maxUnavailable. */
void explain_unavailable_pods(struct plan *plan)
{
    if (!plan->may_update)
        return;
    if (plan->disruptions.departing > 0)
        plan_report(plan, MESSAGE_CREATING, "scaling down: waiting for the deleted pods to stop.");
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        if (slot_is_available(slot) || slot->updated || !slot_is_live(slot))
            continue;
        CLEANUP_FREE char *trouble = slot_trouble(slot);
        if (slot->verification == VERIFICATION_TIMED_OUT && !plan_skips_verification(plan, slot) &&
            !*trouble) {
            explain_unverifiable(plan, slot);
            continue;
        }
        if (slot_is_failing(slot) && plan_is_held_back(plan, slot))
            plan_report(plan, MESSAGE_BLOCKED,
                        "%s is not ready%s%s. Partition %d excludes the pod from the update; if the new "
                        "template fixes it, lower %s.",
                        slot->pod->name, *trouble ? ": " : "", trouble, plan->spec->partition,
                        plan->spec->partition_path);
        const char *why =
            *trouble || slot_is_verified(slot) ? trouble : "its last update is not verified yet";
        plan_report(plan, MESSAGE_UPDATING, "waiting for %s to be available%s%s.", slot->pod->name,
                    *why ? ": " : "", why);
    }
}

/* Only time keeps the template from this hung pod: it is updated at failing_boot_us. */
static bool is_updated_once_overdue(const struct plan *plan, const struct slot *slot)
{
    if (slot->diagnosis != DIAGNOSIS_HUNG || slot->failing_boot_us == 0 || slot->updated)
        return false;
    if (plan_needs_fix(plan, slot)) /* it need not wait at all */
        return false;
    return !slot->health.runs_startup_probe && !plan_is_held_back(plan, slot);
}

/* Adds when a hung pod will be updated to whatever message has won, because a hung primary is first reported
 * as a missing one. */
void explain_end_of_wait(struct plan *plan)
{
    if (!plan->may_update || !plan->message || plan->priority > MESSAGE_BLOCKED)
        return;
    for (int i = 0; i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        if (!is_updated_once_overdue(plan, slot))
            continue;
        char at[TIME_TEXT_SIZE];
        time_format_seconds(plan->snapshot->wall_us + slot->failing_boot_us - plan->snapshot->boot_us, at);
        CLEANUP_FREE char *before = plan->message;
        plan->message =
            xasprintf("%s If %s is still not Ready at %s, it is updated first%s.", before, slot->pod->name,
                      at, plan_needs_before_update(plan, slot) ? ", without beforeUpdate" : "");
        return;
    }
}

/* The pod is down and waits for room under maxUnavailable, while the updated pods may be waiting for it.
 * Example: db-2 has the fix, but is not Ready without a majority, and db-0 and db-1 still crash. */
static bool may_be_deadlocked(const struct plan *plan, const struct slot *slot)
{
    if (slot_is_healthy(slot) || slot->state != MEMBER_CLEARED)
        return false;
    if (cached_pod_probes_ready(slot->pod) && !slot->pod->foreign_gate_down) /* it is about to be Ready */
        return false;
    bool returns_in_outage = slot->returns && slot->failed_first && plan->ready_pods == 0;
    bool is_urgent_return = slot->returns && slot->is_urgent;
    /* Within seconds such a pod counts as failing, and the rollback then needs no room for it. */
    if (is_urgent_return && (returns_in_outage || slot->health.database_fails))
        return false;
    return plan->failure != FAILURE_NONE || returns_in_outage;
}

/* What holds the next update, unless it passes by itself or has its own message; or NULL. */
static char *describe_hold(struct plan *plan, const struct slot *slot, enum message_priority *ret_priority)
{
    struct hold hold = plan_check_stop(plan, slot, plan_cause_of_update(plan, slot), &plan->disruptions);
    if (hold.reason == HOLD_GATE &&
        plan_has_passed(plan,
                        hold.other->pod->ready_changed_us + plan->spec->readiness_timeout_seconds * US_PER_S))
        *ret_priority = MESSAGE_BLOCKED;
    if (hold.reason == HOLD_GATE || hold_protects_data(hold) || hold.reason == HOLD_RESTARTED) {
        CLEANUP_FREE char *until = plan_hold_text(plan, slot, hold);
        return xasprintf("%s will be updated %s.", slot->pod->name, until);
    }
    if (hold.reason != HOLD_ROOM)
        return NULL;
    if (may_be_deadlocked(plan, slot)) {
        CLEANUP_FREE char *advice = advise_deletion(plan, slot);
        return xasprintf("%s is failing on an earlier template. If the updated pods need it, as for a "
                         "majority, raise maxUnavailable or run %s.",
                         slot->pod->name, advice);
    }
    bool awaits_hook =
        plan_is_rolling_back(plan) && IS_ONE_OF(plan->reason, NEOSET_RUNNING_HOOK, NEOSET_HOOK_FAILED);
    return awaits_hook ? xasprintf("the rollback of %s waits for that hook.", slot->pod->name) : NULL;
}

void explain_hold(struct plan *plan)
{
    const struct slot *next = NULL;
    for (int i = 0; plan->may_update && i < plan->spec->replicas; i++) {
        const struct slot *slot = plan->order[i];
        if (!slot_is_live(slot) || slot->updated || plan_is_held_back(plan, slot))
            continue;
        if (!next || (slot_is_healthy(next) && !slot_is_healthy(slot))) /* a pod that is down comes first */
            next = slot;
    }
    enum message_priority priority = MESSAGE_WAITING;
    CLEANUP_FREE char *text = next && !next->updating_now ? describe_hold(plan, next, &priority) : NULL;
    if (text)
        plan_report_too(plan, priority, NULL, text);
}

void explain_missing_config(struct plan *plan)
{
    const struct slot *slot = FIND(each, plan->slots, plan->slot_count, each->missing_config);
    if (!slot)
        return;
    CLEANUP_FREE char *text = xasprintf("%s does not start: %s.", slot->pod->name, slot->missing_config);
    plan_report_too(plan, MESSAGE_WAITING, NULL, text);
}

/* Whether updateStrategy.order will hold this stopped NeoSet when its group is scaled up again. Members that
 * the template has not reached would then start on the current revision. */
static bool will_wait_for_earlier_set(const struct plan *plan)
{
    const cJSON *group = plan->set->group;
    if (!plan->next.cold_start || !group)
        return false;
    bool is_first = str_equal(group->child->valuestring, plan->set->name);
    return !is_first && !plan_abandons_current(plan) &&
           !str_equal(json_str(plan->next.turn, "rule"), TURN_SKIPPED);
}

void explain_stopped(struct plan *plan)
{
    const struct cached_set *set = plan->set;
    bool has_failed = str_equal(plan->next.cold_start, COLD_START_REFUSED);
    bool is_later = will_wait_for_earlier_set(plan);
    bool starts_on_template = plan->spec->strategy == NEOSET_ON_DELETE || (!has_failed && !is_later);
    if (starts_on_template || !plan_is_rolling_out(plan)) {
        plan_report(plan, MESSAGE_STEADY, "scaled to zero (replicas is 0).");
        return;
    }
    CLEANUP_FREE char *update = revision_text(plan->update_revision, plan->current_revision);
    CLEANUP_FREE char *current = revision_text(plan->current_revision, plan->update_revision);
    CLEANUP_FREE char *skip = xasprintf("neosetctl skip-order %s -n %s", set->name, set->namespace);
    if (has_failed)
        plan_report(plan, MESSAGE_STEADY,
                    "scaled to zero (replicas is 0). %s has failed, so members that it has not reached will "
                    "start on %s. To start all on the template, first %srun: neosetctl restart %s -n %s%s%s",
                    update, current, is_later ? "restart the earlier NeoSets, and " : "", set->name,
                    set->namespace, is_later ? ", and then: " : "", is_later ? skip : "");
    else
        plan_report(
            plan, MESSAGE_STEADY,
            "scaled to zero (replicas is 0). While an earlier NeoSet is rolling out, members that %s has "
            "not reached will start on %s. To start all on the template, first run: %s",
            update, current, skip);
}

/* Pods that fail outside a rollout, or after they were done. */
void explain_failing_pods(struct plan *plan)
{
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot->is_desired || !slot_is_live(slot))
            continue;
        if (slot->pod->unschedulable && !slot_is_failing(slot)) {
            CLEANUP_FREE char *why = slot_trouble(slot);
            plan_report(plan, MESSAGE_RETRYING, "%s is not running: %s.", slot->pod->name, why);
        }
        if (plan->active && !ordinals_has(&plan->next.done, slot->ordinal)) /* the rollout reports on it */
            continue;
        if (!slot_is_failing(slot) && !slot->health.failing && !slot->health.between_crashes)
            continue;
        CLEANUP_FREE char *trouble = slot_trouble(slot);
        /* The pod may be ready by the readiness setting although a gate keeps it from being Ready. */
        if ((!slot_is_failing(slot) || slot_is_ready(slot)) && !*trouble)
            continue;
        if (!*trouble && slot->pod->foreign_gate_down && cached_pod_probes_ready(slot->pod))
            plan_report(plan, MESSAGE_BLOCKED, "%s is not ready: " GATE_ADVICE ".", slot->pod->name);
        /* Between two crashes no container waits with an error. That still counts as a crash loop, so that
         * the message does not change back and forth. */
        const struct cached_container *container = slot->health.failing;
        bool container_fails = *trouble && !slot->pod->unschedulable;
        bool crashes = container_fails && (!container || str_equal(container->reason, "CrashLoopBackOff"));
        /* The pods of a new NeoSet may crash until a dependency is up. So they stall the NeoSet only once
         * their deadline has passed. */
        bool has_deadline = !plan->next.current_was_available && slot->updated && container_fails;
        plan_report(plan, has_deadline ? MESSAGE_UPDATING : MESSAGE_BLOCKED,
                    "%s %s%s%s. For details: kubectl describe pod %s -n %s.", slot->pod->name,
                    crashes ? "is crash-looping" : "is not ready", *trouble ? ": " : "", trouble,
                    slot->pod->name, plan->set->namespace);
    }
}
