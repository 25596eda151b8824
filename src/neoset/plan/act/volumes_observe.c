/* SPDX-License-Identifier: Apache-2.0
 *
 * Sorts a NeoSet's PVCs by the state of their expansion, and finds the size that each claim template may
 * have. */
#include "neoset/plan/act/volumes_internal.h"

#include "neoset/model/rules/inherited_size.h"
#include "volume/earlier.h"

bool volumes_is_ours(const struct plan *plan, const struct cached_claim *claim)
{
    if (claim->deleting || claim->pod_owner_uid) /* a PVC that a pod owns is deleted with that pod */
        return false;
    bool has_other_owner =
        claim->controller_uid || (claim->set_owner_uid && !str_equal(claim->set_owner_uid, plan->set->uid));
    return !has_other_owner && plan_owns_claim(plan, claim);
}

struct claims *volumes_claims_of(const struct volumes *volumes, const char *name, int *ret_ordinal)
{
    const struct cached_set *set = volumes->plan->set;
    const struct claim_template *template = cached_set_claim_template(set, name, ret_ordinal);
    return template ? &volumes->of[template - set->claim_templates] : NULL;
}

static bool has_requested_size(const struct plan *plan, const struct cached_claim *claim, int ordinal)
{
    if (!str_equal(claim->phase, "Bound")) /* it will get a volume of the right size */
        return true;
    /* A file system is resized when a pod mounts it, so that of a scaled-away ordinal is not waited for. */
    if (claim->growth == GROWTH_NODE)
        return !spec_has_ordinal(plan->spec, ordinal);
    return claim->growth == GROWTH_DONE;
}

static const struct cached_claim *first_by_name(const struct cached_claim *a, const struct cached_claim *b)
{
    return !a || strcmp(b->name, a->name) < 0 ? b : a;
}

/* A missing or invalid size counts as 0. */
static int compare_sizes(const char *a, const char *b)
{
    struct quantity left = {0}, right = {0};
    if (a)
        (void)quantity_parse(a, strlen(a), &left, NULL);
    if (b)
        (void)quantity_parse(b, strlen(b), &right, NULL);
    return quantity_compare(&left, &right);
}

const char *volumes_provided_size(const struct cached_claim *claim)
{
    bool is_met =
        claim->growth == GROWTH_DONE || claim->growth == GROWTH_NODE || claim->growth == GROWTH_NODE_FAILED;
    return is_met ? claim->request : claim->capacity;
}

bool volumes_is_large_anyway(const struct cached_claim *claim, const struct claim_template *template)
{
    return quantity_compare(&claim->request_value, &template->size_value) < 0 &&
           str_equal(claim->phase, "Bound") && compare_sizes(claim->capacity, template->size) >= 0;
}

/* The PVC requests more than its template, and its volume has less. Example: 100Ti was a typo that the driver
 * cannot provide, and the template now says 100Gi. The API server lets a request be lowered only to more than
 * the volume's capacity. A direct expansion stays, as in recover_is_direct_expansion(). */
bool volumes_needs_lowering(const struct cached_claim *claim, const struct claims *claims)
{
    const struct claim_template *template = claims->template;
    if (claim->is_others_request && compare_sizes(claim->request, claims->accepted) != 0)
        return false;
    return quantity_compare(&claim->request_value, &template->size_value) > 0 &&
           str_equal(claim->phase, "Bound") &&
           compare_sizes(volumes_provided_size(claim), template->size) < 0;
}

/* Notes what this volume shows about the sizes that its template has really reached. volumes_accept_sizes()
 * uses that. */
static void observe_volume(const struct plan *plan, struct claims *claims, const struct cached_claim *claim)
{
    const char *size = volumes_provided_size(claim);
    int order = compare_sizes(size, claims->accepted);
    if (!claims->largest || compare_sizes(size, volumes_provided_size(claims->largest)) > 0)
        claims->largest = claim;
    claims->lacks_accepted |= order < 0;
    if (order > 0 || compare_sizes(size, claims->reached) <= 0)
        return;
    bool was_template_size =
        order == 0 || earlier_sizes_include(plan->set->earlier_sizes, claims->template->name, size);
    if (was_template_size)
        claims->reached = size;
}

struct pool_attempt volumes_pool_attempt(const struct cached_claim *claim)
{
    return (struct pool_attempt){.uid = claim->uid,
                                 .capacity = claim->capacity,
                                 .size = claim->attempted_size,
                                 .since_us = claim->attempted_us};
}

static enum pool_verdict judge_pool(const struct plan *plan, const struct cached_claim *claim,
                                    const struct claims *claims)
{
    const struct pool_attempt attempt = volumes_pool_attempt(claim);
    return pool_judge(&attempt, &claims->template->size_value,
                      observed_resize_events(plan->snapshot->observed));
}

void volumes_observe_claim(struct volumes *volumes, const struct cached_claim *claim)
{
    int ordinal = -1;
    struct claims *claims = volumes_claims_of(volumes, claim->name, &ordinal);
    if (!claims || !claims->template->size || !volumes_is_ours(volumes->plan, claim))
        return;
    volumes->count++;
    bool bound = str_equal(claim->phase, "Bound");
    if (bound)
        observe_volume(volumes->plan, claims, claim);
    if (volumes_is_large_anyway(claim, claims->template)) {
        volumes->done++;
        return;
    }
    enum pool_verdict pool = judge_pool(volumes->plan, claim, claims);
    claims->is_at_driver |= claim->attempted_size != NULL;
    claims->lacks_room |= pool == POOL_HOLDS_OTHERS;
    if (pool != POOL_NO_OBSTACLE && first_by_name(volumes->exhausted, claim) == claim) {
        volumes->exhausted = claim;
        volumes->exhausted_verdict = pool;
    }
    if (quantity_compare(&claim->request_value, &claims->template->size_value) < 0) {
        volumes->too_small = first_by_name(volumes->too_small, claim);
        return;
    }
    /* The driver never sees the corrected request of a PVC that is stuck, so another one goes first. */
    claims->requested += bound && pool != POOL_STUCK;
    if (volumes_needs_lowering(claim, claims)) {
        volumes->too_small = first_by_name(volumes->too_small, claim);
        return;
    }
    /* The volume has the template's size, but its PVC still requests more, as after a failed expansion was
     * taken back. The API server does not allow a request at or below the capacity, so the PVC counts as
     * done. */
    if (claim->growth != GROWTH_DONE && compare_sizes(claim->capacity, claims->template->size) >= 0) {
        volumes->excessive = first_by_name(volumes->excessive, claim);
        volumes->done++;
        return;
    }
    if (growth_holds_others((enum growth)claim->growth) && pool != POOL_STUCK) {
        claims->retrying = true;
        volumes->retried = first_by_name(volumes->retried, claim);
    }
    claims->driver_responded = claims->driver_responded || (bound && growth_is_answered(claim->growth));
    if (bound && claim->growth != GROWTH_INFEASIBLE && !growth_is_provided((enum growth)claim->growth))
        volumes->at_driver = first_by_name(volumes->at_driver, claim);
    if (claim->growth == GROWTH_INFEASIBLE)
        claims->infeasible = claim;
    else if (has_requested_size(volumes->plan, claim, ordinal))
        volumes->done++;
    else
        volumes->waiting = first_by_name(volumes->waiting, claim);
}

static void remember_size(struct plan *plan, const struct claims *claims, const char *size)
{
    CLEANUP_FREE char *known = plan->earlier_sizes;
    plan->earlier_sizes = earlier_sizes_add(known, claims->template->name, size);
}

/* Sets status.acceptedStorage, the size of new PVCs. A template is a shrink if it falls below a size that it
 * had itself and that a volume has reached. So 20Gi -> 10Gi is a shrink once a volume has grown to 20Gi. A
 * PVC that a user expanded to 50Gi directly does not make a template of 10Gi one. */
void volumes_accept_sizes(struct volumes *volumes)
{
    struct plan *plan = volumes->plan;
    plan->accepted_sizes = json_new_object();
    str_replace(&plan->earlier_sizes, plan->set->earlier_sizes);
    EACH_MUTABLE (claims, volumes->of, plan->set->claim_template_count) {
        const char *size = claims->template->size;
        const char *before = claims->accepted;
        /* If a volume is below the accepted size, that expansion is unfinished and may be impossible. The
         * template may then go back down to the largest of its sizes that a volume has. */
        const char *least = claims->lacks_accepted ? claims->reached : before;
        CLEANUP_FREE char *inherited =
            inherited_size(plan->set->adopted_sizes, claims->template->name, size, before);
        claims->inherits = inherited && (!claims->largest || compare_sizes(least, inherited) <= 0);
        if (claims->inherits) {
            least = inherited;
            remember_size(plan, claims, size);
        }
        bool has_minimum = least && (claims->largest || claims->inherits);
        if (has_minimum && compare_sizes(size, least) < 0 && !plan->spec->new_volumes_may_be_smaller) {
            claims->is_refused = !earlier_sizes_include(plan->earlier_sizes, claims->template->name, size);
            if (claims->is_refused)
                volumes->shrunk = claims;
            else
                volumes->rolled_back = claims;
            size = least;
        }
        if (before && compare_sizes(size, before) != 0)
            remember_size(plan, claims, before);
        if (size)
            json_set_str(plan->accepted_sizes, claims->template->name, size);
    }
}

const struct cached_claim *volumes_first_infeasible(const struct volumes *volumes)
{
    EACH (claims, volumes->of, volumes->plan->set->claim_template_count)
        if (claims->infeasible)
            return claims->infeasible;
    return NULL;
}
