/* SPDX-License-Identifier: Apache-2.0
 *
 * Waits for a primary, a replica or a switchover, and says so. */
#include "neoset/plan/act/act.h"

#define PRIMARY_GRACE_US (60 * US_PER_S)

void plan_await_switchover(struct plan *plan, const struct slot *slot, const char *action)
{
    const char *name = slot->pod->name;
    plan_keep_pod_wait(plan, WAIT_SWITCHOVER, name, 0, "until it is no longer the primary");
    plan_report_as(
        plan, MESSAGE_WAITING, NEOSET_AWAITING_SWITCHOVER,
        "%s is the primary (%s), and is %s once it is not. Switch the database over to another pod.", name,
        plan->set->primary_text, action);
    plan_event(plan, -1, false, NEOSET_AWAITING_SWITCHOVER, NULL,
               "%s is the primary, and is %s after a switchover.", name, action);
}

static char *describe_labels(const struct plan *plan, const char *reason)
{
    const struct cached_set *set = plan->set;
    if (str_equal(reason, NEOSET_TOO_MANY_PRIMARIES))
        return xasprintf(
            "%d Ready pods match the primary's selector %s, but spec.updateStrategy.primary.count is "
            "%d. A restart could discard the writes of one of them. Demote the wrong primary in the "
            "database, or raise the count if you added a shard.",
            plan->healthy_primaries, set->primary_text, set->spec.primary_count);
    if (str_equal(reason, NEOSET_NO_REPLICA))
        return xasprintf("every pod matches the primary's selector %s. Correct "
                         "spec.updateStrategy.primary.selector, or the pods' labels.",
                         set->primary_text);
    return xasprintf(
        "no Ready pod matches the primary's selector %s. Check the database and the labels (kubectl "
        "get pods -n %s --show-labels), or set spec.updateStrategy.primary.optional to true.",
        set->primary_text, set->namespace);
}

/* The role labels name no primary, or too many. They lag behind the database, so this is normal for a
 * while. */
static void await_labels(struct plan *plan, const struct slot *next)
{
    const char *reason = plan_role_problem(plan);
    bool has_too_many = str_equal(reason, NEOSET_TOO_MANY_PRIMARIES);
    const char *until =
        has_too_many ? "until there are fewer primaries" : "until there is a primary and a replica";
    if (!plan_await(plan, WAIT_PRIMARY, PRIMARY_GRACE_US, until) && !plan_shows_stall(plan, reason)) {
        plan_report_as(plan, MESSAGE_WAITING, reason, "%s will be updated once %s the primary's selector %s.",
                       next->pod->name,
                       has_too_many               ? "fewer pods match"
                       : plan_lacks_primary(plan) ? "a Ready pod matches"
                                                  : "a pod does not match",
                       plan->set->primary_text);
        return;
    }
    CLEANUP_FREE char *text = describe_labels(plan, reason);
    plan_report_as(plan, MESSAGE_BLOCKED, reason, "%s is not updated: %s", next->pod->name, text);
    plan_event(plan, -1, true, reason, NULL, "%s is not updated: %s", next->pod->name, text);
}

/* Ends the waits for a role. The pod that a wait names may no longer be the next one, so all are checked. */
static void end_waits(struct plan *plan)
{
    if (!plan->snapshot->has_waits || !plan->spec->has_primary)
        return;
    if (!plan_role_problem(plan))
        plan_end_wait(plan, WAIT_PRIMARY, KUBE_NEOSET, plan->set->name);
    EACH (slot, plan->slots, plan->slot_count)
        if (slot->pod && !slot->is_primary &&
            plan_find_wait(plan, WAIT_SWITCHOVER, KUBE_POD, slot->pod->name, 0, NULL))
            plan_end_wait(plan, WAIT_SWITCHOVER, KUBE_POD, slot->pod->name);
}

/* The first healthy pod that the partition allows and whose update has yet to begin, or NULL. */
static const struct slot *find_next_healthy(const struct plan *plan)
{
    for (int i = 0; i < plan->spec->replicas && !plan_is_held_back(plan, plan->order[i]); i++) {
        const struct slot *slot = plan->order[i];
        if (!slot->updated && !slot_update_began(slot) && slot_is_healthy(slot))
            return slot;
    }
    return NULL;
}

void plan_await_roles(struct plan *plan)
{
    end_waits(plan);
    if (!plan->may_update || !order_uses_roles(plan->spec) || plan->set->bad_setting)
        return;
    const struct slot *next = find_next_healthy(plan);
    if (!next || !plan_takes_down(plan, next))
        return;
    if (plan_role_problem(plan)) {
        await_labels(plan, next);
        return;
    }
    if (plan_awaits_manual_switchover(plan, next) && !plan_primary_is_early(plan, next) &&
        plan->disruptions.unavailable == 0)
        plan_await_switchover(plan, next, "updated");
}
