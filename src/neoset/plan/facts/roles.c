/* SPDX-License-Identifier: Apache-2.0
 *
 * updateStrategy.primary: the order of the pods, and when a role keeps a healthy pod from being taken down.
 * Roles are read from the labels in each reconcile and never stored. A pod write that races with a change of
 * its label fails on the resourceVersion. A postponed pod takes its turn as a primary does. */
#include "neoset/plan/facts/facts.h"

void plan_observe_roles(struct plan *plan)
{
    if (!plan->spec->has_primary)
        return;
    EACH_MUTABLE (slot, plan->slots, plan->slot_count) {
        slot->is_primary = slot_is_live(slot) && cached_set_is_primary(plan->set, slot->pod);
        plan->healthy_primaries += slot->is_primary && slot_is_healthy(slot);
        plan->replica_count += slot_is_ours(slot) && !slot->is_primary;
    }
}

/* Whether a pod that does not run the current revision may run a later one. It may instead run an older one,
 * as after a lost status, and a deleted revision tells nothing. A rollback renumbers its revision, so the
 * creation times are compared too. */
static bool may_be_ahead(const struct plan *plan, const struct slot *slot)
{
    const struct rollout_status *rollout = &plan->next;
    if (!slot->revision)
        return false;
    const struct cached_revision *current = plan_find_revision(plan, rollout->current_revision);
    if (!current || str_equal(rollout->current_revision, rollout->update_revision))
        return true;
    return slot->revision->number > current->number || slot->revision->created_us > current->created_us;
}

static struct ordered_pod describe(const struct plan *plan, const struct slot *slot)
{
    const struct rollout_status *rollout = &plan->next;
    bool is_selected = ordinals_has(&rollout->selected, slot->ordinal);
    bool is_updated = slot_has_revision(slot, rollout->update_revision);
    bool is_coming = rollout_status_is_cleared(rollout, slot->ordinal) && !slot_is_live(slot);
    const char *own = own_revision_of(&rollout->own, slot->ordinal);
    bool is_out_of_service =
        slot_is_live(slot) && (slot->pod->gate == IS_FALSE || slot_is_being_taken_down(slot));
    bool runs_another = slot_is_ours(slot) && !slot_has_revision(slot, rollout->current_revision);
    if (runs_another && !is_selected && !is_updated)
        runs_another = may_be_ahead(plan, slot);
    bool is_going_down = is_selected && is_out_of_service;
    bool is_under_way = is_coming || is_going_down || slot_is_under_way(slot);
    bool has_left = own ? !str_equal(own, rollout->current_revision) : is_coming || runs_another;
    /* A pod that has left is never held back, so a rollback reaches every selected pod. */
    if (is_selected && str_equal(rollout->current_revision, rollout->update_revision))
        has_left = true;
    return (struct ordered_pod){
        .is_primary = slot->is_primary,
        .is_postponed = slot->is_postponed && slot_is_live(slot),
        .is_failing = slot_is_failing(slot) && !slot_is_healthy(slot),
        .is_last_running = slot->is_last_running,
        .is_updated = is_updated,
        .is_under_way = is_under_way,
        .has_left = has_left,
    };
}

void plan_order(struct plan *plan)
{
    const struct neoset_spec *spec = plan->spec;
    if (!order_uses_roles(spec) || spec->replicas == 0)
        return;
    struct slot *first = plan->slots;
    while (!first->is_desired)
        first++;
    CLEANUP_FREE struct ordered_pod *pods = xcalloc((size_t)spec->replicas, sizeof(*pods));
    for (int i = 0; i < spec->replicas; i++) {
        first[i].is_postponed = ordinals_has(&plan->next.postponed, first[i].ordinal) &&
                                !slot_has_revision(&first[i], plan->next.update_revision);
        pods[i] = describe(plan, &first[i]);
    }
    plan->partition = order_by_role(spec, !plan->next.current_was_available, pods);
    for (int i = 0; i < spec->replicas; i++) {
        first[i].position = pods[i].position;
        plan->order[pods[i].position] = &first[i];
    }
}

/* --- who may go ----------------------------------------------------------------------------------------- */

/* Whether the pod still plays its role in the database. That includes a pod that is not Ready only because we
 * have closed its gate. */
static bool is_acting(const struct slot *slot)
{
    if (!slot_is_live(slot) || slot_lost_node(slot))
        return false;
    if (slot_is_healthy(slot) || !slot_is_failing(slot))
        return true;
    return slot->state == MEMBER_STOPPING && cached_pod_probes_ready(slot->pod);
}

static bool is_acting_primary(const struct slot *slot)
{
    return slot->is_primary && is_acting(slot);
}

/* `late` is a primary or postponed. The order is: failing pods and replicas, postponed pods, primaries. */
static bool goes_before(const struct slot *slot, const struct slot *late)
{
    return !is_acting(slot) || !(late->is_primary ? slot->is_primary : slot_goes_last(slot));
}

bool plan_must_switch_over(const struct plan *plan, const struct slot *slot)
{
    /* There is no pod to switch over to if this is the only one, or in a scale to 0. */
    return plan->spec->awaits_switchover && plan->spec->replicas > (slot->is_desired ? 1 : 0) &&
           is_acting_primary(slot);
}

bool plan_primary_is_early(const struct plan *plan, const struct slot *slot)
{
    if (!order_uses_roles(plan->spec) || !slot_goes_last(slot) || !is_acting(slot))
        return false;
    for (int i = 0; i < plan->spec->replicas && !plan_is_held_back(plan, plan->order[i]); i++)
        if (!plan->order[i]->updated && goes_before(plan->order[i], slot))
            return true;
    return false;
}

/* A replica that left service without beforeUpdate has become the primary, so it must return to service for
 * its hook. A pod behind another controller's closed gate is exempt: it would never become Ready. */
bool plan_primary_skipped_hook(const struct plan *plan, const struct slot *slot)
{
    if (!plan->set->primary_only || !is_acting_primary(slot))
        return false;
    return !slot->pod->foreign_gate_down && !plan_hook_succeeded(plan, slot, HOOK_BEFORE_UPDATE);
}

bool plan_lacks_primary(const struct plan *plan)
{
    return plan->spec->has_primary && plan->healthy_primaries == 0 && !plan->spec->primary_is_optional;
}

const char *plan_role_problem(const struct plan *plan)
{
    const struct neoset_spec *spec = plan->spec;
    if (spec->primary_count > 0 && plan->healthy_primaries > spec->primary_count)
        return NEOSET_TOO_MANY_PRIMARIES;
    if (spec->replicas > 1 && plan->healthy_primaries >= spec->replicas && plan->replica_count == 0)
        return NEOSET_NO_REPLICA; /* the selector tells nothing apart */
    return plan_lacks_primary(plan) ? NEOSET_NO_PRIMARY : NULL;
}

bool plan_awaits_manual_switchover(const struct plan *plan, const struct slot *slot)
{
    return plan_must_switch_over(plan, slot) && !plan_has_hook(plan, HOOK_BEFORE_UPDATE);
}

bool plan_roles_allow(const struct plan *plan, const struct slot *slot, int others_down)
{
    if (!order_uses_roles(plan->spec))
        return true;
    if (!slot_is_healthy(slot))
        return !plan_must_switch_over(plan, slot) && !plan_primary_is_early(plan, slot);
    if (plan_role_problem(plan))
        return false;
    if (!slot_goes_last(slot))
        return true;
    /* The primary goes alone, and after the replicas. */
    return others_down == 0 && !plan_primary_is_early(plan, slot) &&
           !plan_awaits_manual_switchover(plan, slot);
}
