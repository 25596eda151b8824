/* SPDX-License-Identifier: Apache-2.0
 *
 * The patches of PVC requests: one PVC of each claim template, and the others once the storage driver has
 * responded. */
#include "neoset/plan/act/volumes_internal.h"

#define FIRST_RESPONSE_US (30 * US_PER_S)
#define QUOTA_POLL_US (15 * US_PER_S)

static bool is_accepted(const struct claims *claims)
{
    return claims->template->size && !claims->is_refused;
}

static bool awaits_first_response(const struct claims *claims)
{
    return claims->requested > 0 && !claims->driver_responded;
}

/* The other PVCs wait a while for the driver to respond to the first. */
static bool waits_for_driver(const struct volumes *volumes)
{
    struct plan *plan = volumes->plan;
    bool is_pending = false;
    EACH (claims, volumes->of, plan->set->claim_template_count)
        is_pending |= awaits_first_response(claims) && !claims->infeasible;
    struct neoset_wait_view view;
    bool is_open =
        plan_find_wait(plan, WAIT_EXPANSION, KUBE_NEOSET, plan->set->name, FIRST_RESPONSE_US, &view);
    if (!is_pending || !volumes->too_small) {
        if (is_open)
            plan_end_wait(plan, WAIT_EXPANSION, KUBE_NEOSET, plan->set->name);
        return false;
    }
    plan_keep_wait(
        plan, (struct neoset_wait){.action = WAIT_EXPANSION,
                                   .resource = KUBE_NEOSET,
                                   .name = plan->set->name,
                                   .limit_us = FIRST_RESPONSE_US,
                                   .reason = "until the storage driver responds to the first PVC expansion"});
    return !view.expired;
}

static int expand(struct plan *plan, const struct volume_item *claim)
{
    struct step_request *request =
        plan_request(plan, STEP_GROW_CLAIM, KUBE_CLAIM, claim->name, claim->uid, claim->version, "resize");
    request->body = growth_patch(claim->to);
    request->fingerprint = xasprintf("grow/%s", claim->to);
    request->reason =
        quantity_restore_units(xasprintf("%s: %s -> %s", claim->name, claim->from ?: "no size", claim->to));
    return plan_emit(plan, request);
}

/* The API server checks one PVC at a time, and an expansion cannot be undone. So none is expanded unless all
 * fit. */
bool volumes_fit_quotas(struct plan *plan, const struct volume_items *items, char **ret_shortage)
{
    /* An open step has passed this check, and the quotas may count it already. */
    EACH (item, items->items, items->count)
        if (plan_has_open_step(plan, KUBE_CLAIM, item->name))
            return true;
    /* For a single PVC, the API server's own check is enough. */
    if (items->count < 2)
        return true;
    plan->out->read_quotas = plan->snapshot->quotas_are_stale;
    *ret_shortage = quota_shortage(plan->snapshot->quotas, items);
    if (*ret_shortage)
        plan_requeue_at(plan, plan->snapshot->boot_us + QUOTA_POLL_US);
    return !*ret_shortage && !plan->snapshot->quotas_are_stale;
}

void volumes_expand(struct volumes *volumes, const struct volume_items *items, bool fits)
{
    struct plan *plan = volumes->plan;
    bool waits = waits_for_driver(volumes);
    if (!fits)
        return;
    EACH (item, items->items, items->count) {
        int ordinal = -1;
        struct claims *claims = volumes_claims_of(volumes, item->name, &ordinal);
        if (!claims || !is_accepted(claims))
            continue;
        /* One PVC of a template goes first. The others follow only if the driver can expand that one, or says
         * nothing for a while. */
        bool is_failing = claims->infeasible || claims->retrying || claims->lacks_room;
        bool awaits_events = claims->is_at_driver && observed_awaits_resize_events(plan->snapshot->observed);
        if (is_failing || awaits_events || (waits && awaits_first_response(claims))) {
            if (claims->is_at_driver && !is_failing)
                plan_requeue_at(plan, plan->snapshot->boot_us + EVENTS_POLL_US);
            volumes->is_next_waiting |= str_equal(item->name, volumes->too_small->name);
            continue;
        }
        bool is_first = claims->requested == 0;
        int step = expand(plan, item);
        if (!is_first || (step < 0 && !plan_has_open_step(plan, KUBE_CLAIM, item->name)))
            continue;
        claims->requested++;
        waits = true; /* a later reconcile sees the driver's response */
        if (step >= 0)
            plan_event(plan, step, false, "VolumesGrow", NULL,
                       "Expanding the PVCs of template %s to %s, %s first.", item->template, item->to,
                       item->name);
    }
}

/* Two NeoSets can give their PVCs one name: data-my-sql-0 fits the template "data" of my-sql, and "data-my"
 * of sql. If such a NeoSet exists, the PVC counts as ours only while we have the pod of its ordinal. */
static bool is_unambiguous(const struct plan *plan, int ordinal)
{
    const struct slot *slot = plan_find_slot(plan, ordinal);
    return (slot && slot_is_ours(slot)) || plan->snapshot->rival_count == 0;
}

void volumes_lower_requests(const struct volumes *volumes)
{
    struct plan *plan = volumes->plan;
    for (size_t i = 0; volumes->too_small && i < plan->snapshot->claim_count; i++) {
        const struct cached_claim *claim = plan->snapshot->claims[i];
        int ordinal = -1;
        const struct claims *claims = volumes_claims_of(volumes, claim->name, &ordinal);
        if (!claims || !volumes_is_ours(plan, claim) || !is_accepted(claims))
            continue;
        if (volumes_needs_lowering(claim, claims) && is_unambiguous(plan, ordinal))
            expand(plan, &(struct volume_item){.name = claim->name,
                                               .uid = claim->uid,
                                               .version = claim->version,
                                               .from = claim->request,
                                               .to = claims->template->size});
    }
}
