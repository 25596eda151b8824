/* SPDX-License-Identifier: Apache-2.0
 *
 * The condition VolumesConverged and its Events. Of several obstacles, it names the one that the user must
 * remove first. */
#include "neoset/plan/act/volumes_internal.h"

#include "volume/earlier.h"

enum { MESSAGE_MAX = 1000 };

static const char *reason_of(enum volume_outcome outcome)
{
    switch (outcome) {
    case VOLUME_BAD_INPUT:
        return "BadSize";
    case VOLUME_CLAIM_AMBIGUOUS:
        return "ClaimAmbiguous";
    case VOLUME_NOT_EXPANDABLE:
        return "NotExpandable";
    case VOLUME_NOT_BOUND:
        return "ClaimNotBound";
    case VOLUME_NOTHING:
    case VOLUME_GROW:
    case VOLUME_TEMPLATE_CHANGED:
    case VOLUME_SHRINK:
    case VOLUME_OTHER_IMMUTABLE:
        break;
    }
    return NULL;
}

static void set_condition(struct plan *plan, const char *reason, enum message_priority priority, char *text)
{
    plan->volumes = reason;
    plan->volumes_text = xasprintf("%.*s.", MESSAGE_MAX, quantity_restore_units(text));
    plan_report(plan, priority, "%s", plan->volumes_text);
    free(text);
}

/* For the journal. Call it after set_condition(). */
static void set_refused_claim(struct plan *plan, const struct cached_claim *claim)
{
    plan->out->refused_claim = claim;
    plan->out->refused_claim_reason = plan->volumes;
}

/* The API server's rejection of the first PVC's expansion, or NULL. */
static const struct refusal *refusal_of(const struct volumes *volumes)
{
    /* A PVC that waits is not tried again, so its rejection may be from before the user corrected the cause.
     */
    if (!volumes->too_small || volumes->is_next_waiting)
        return NULL;
    return plan_refusal(volumes->plan, KUBE_CLAIM, volumes->too_small->name, STEP_GROW_CLAIM);
}

static char *expansion_state(const struct cached_claim *claim)
{
    return growth_describe((enum growth)claim->growth, claim->resize_error);
}

/* An expansion can be stuck without a sign on its PVC: some drivers report errors only in Events, and some
 * expand no volume that is in use. So it counts as stalled after GROWTH_STALLED_US. */
static bool has_stalled(const struct volumes *volumes)
{
    struct plan *plan = volumes->plan;
    struct neoset_wait_view view;
    if (volumes->at_driver || volumes->exhausted)
        return plan_await(plan, WAIT_DRIVER, GROWTH_STALLED_US,
                          "until the storage driver has expanded the volumes");
    if (plan_find_wait(plan, WAIT_DRIVER, KUBE_NEOSET, plan->set->name, GROWTH_STALLED_US, &view))
        plan_end_wait(plan, WAIT_DRIVER, KUBE_NEOSET, plan->set->name);
    return false;
}

static void report_stall(const struct volumes *volumes, const char *progress)
{
    struct plan *plan = volumes->plan;
    const struct cached_claim *claim = volumes->retried ?: volumes->at_driver;
    CLEANUP_FREE char *state = growth_describe_stalled(
        (enum growth)claim->growth, claim->resize_error,
        plan->spec->delete_claims_scaled
            ? "set whenScaled to Retain, because a scale-down now deletes the PVCs, and only then scale to 0"
            : "scale to 0 until VolumesConverged is True");
    /* The Event omits the driver's message. That may differ in each attempt, and each would be a new Event.
     */
    plan_event(
        plan, -1, true, "VolumeExpansionStalled", NULL,
        "The storage driver has not expanded %s within two minutes: see the condition VolumesConverged, and "
        "`kubectl describe pvc %s -n %s`.",
        claim->name, claim->name, plan->set->namespace);
    set_condition(plan, volumes->too_small && !volumes->retried ? "Growing" : "Resizing", MESSAGE_CREATING,
                  xasprintf("%s; %s: %s", progress, claim->name, state));
}

static void report_shortage(const struct volumes *volumes, const struct volume_item *first,
                            const char *shortage)
{
    struct plan *plan = volumes->plan;
    set_condition(
        plan, "Refused", MESSAGE_BLOCKED,
        xasprintf("%s. No PVC is expanded until all fit: raise the quota, or lower the request", shortage));
    set_refused_claim(plan, plan->snapshot->claim(plan->snapshot->context, first->name));
}

static void report_shrink(struct plan *plan, const struct claims *claims)
{
    const struct claim_template *template = claims->template;
    set_condition(
        plan, NEOSET_SHRINK_REFUSED, MESSAGE_BLOCKED,
        xasprintf("claim template %s requests %s, but %s already has %s, and a volume cannot shrink. "
                  "Request at least %s, or set spec.newVolumesMayBeSmaller and use `neosetctl replace`",
                  template->name, template->size, claims->largest->name,
                  volumes_provided_size(claims->largest), json_str(plan->accepted_sizes, template->name)));
    set_refused_claim(plan, claims->largest);
}

static void report_rollback(struct plan *plan, const struct claims *claims)
{
    const struct claim_template *template = claims->template;
    const char *kept = json_str(plan->accepted_sizes, template->name);
    set_condition(
        plan, NEOSET_SHRINK_REFUSED, MESSAGE_NOTHING,
        claims->inherits
            ? xasprintf("claim template %s requests %s, but new PVCs get %s, as under the adopted "
                        "StatefulSet. Request that size, or set spec.newVolumesMayBeSmaller to drop it",
                        template->name, template->size, kept)
            : earlier_sizes_warning(template->name, template->size, kept));
    plan->keeps_volumes = true;
    if (!strstr(plan->set->conditions ?: "", plan->volumes_text))
        plan_event(plan, -1, true, EARLIER_SIZE_REASON, NULL, "%s", plan->volumes_text);
}

/* Why a PVC that needs no expansion by us is still not known to have its size, or NULL. */
static const char *unverified_text(const struct cached_claim *claim, const struct claim_template *template)
{
    if (!claim)
        return "is not Bound";
    if (!str_equal(claim->phase, "Bound"))
        return quantity_compare(&claim->request_value, &template->size_value) > 0
                   ? "is not Bound, so its request cannot be lowered: delete it to have it recreated"
                   : "is not Bound";
    if (quantity_compare(&claim->request_value, &template->size_value) < 0 &&
        !volumes_is_large_anyway(claim, template))
        return "is too small, but is terminating or may belong to another workload";
    return NULL;
}

static void report_idle(const struct volumes *volumes, const char *progress)
{
    struct plan *plan = volumes->plan;
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot->is_desired)
            continue;
        EACH (template, plan->set->claim_templates, plan->set->claim_template_count) {
            CLEANUP_FREE char *name = body_claim_name(plan->set, template, slot->ordinal);
            const char *text =
                unverified_text(plan->snapshot->claim(plan->snapshot->context, name), template);
            if (text) {
                set_condition(plan, VOLUMES_UNVERIFIED, MESSAGE_NOTHING, xasprintf("PVC %s %s", name, text));
                return;
            }
        }
    }
    const struct cached_claim *claim = volumes->excessive;
    set_condition(
        plan, VOLUMES_CONVERGED, MESSAGE_NOTHING,
        claim
            ? xasprintf("%s; %s still requests %s, which can only be lowered to more than its capacity of %s",
                        progress, claim->name, claim->request, claim->capacity)
            : xstrdup(progress));
}

/* A cloud's rate limit often passes within seconds, so the Warning comes only once the expansion has stalled.
 */
static void report_exhausted(const struct volumes *volumes, const char *progress, bool is_stalled)
{
    struct plan *plan = volumes->plan;
    const struct cached_claim *claim = volumes->exhausted;
    const struct pool_attempt attempt = volumes_pool_attempt(claim);
    CLEANUP_FREE char *text = pool_describe(&attempt, volumes->exhausted_verdict, plan->set->namespace);
    set_condition(plan, "Resizing", MESSAGE_CREATING, xasprintf("%s; %s %s", progress, claim->name, text));
    if (is_stalled)
        plan_event(plan, -1, true, "VolumeExpansionStalled", NULL, "%s %s.", claim->name, text);
}

static void report_progress(struct volumes *volumes, bool is_stalled)
{
    struct plan *plan = volumes->plan;
    const struct cached_claim *infeasible = volumes_first_infeasible(volumes);
    const struct refusal *refusal = refusal_of(volumes);
    char *progress = growth_describe_progress(volumes->done, volumes->count);
    if (infeasible) {
        plan_event(plan, -1, true, "VolumeGrowthFailed", NULL, "%s requests %s: %s.", infeasible->name,
                   infeasible->request, growth_text(GROWTH_INFEASIBLE));
        set_condition(
            plan, "Infeasible", MESSAGE_BLOCKED,
            growth_describe_infeasible(
                plan->set->namespace, infeasible->name, infeasible->request, infeasible->resize_error,
                "No other PVC of its template is expanded. Lower the request in volumeClaimTemplates"));
        set_refused_claim(plan, infeasible);
    } else if (refusal) {
        set_condition(plan, "Refused", MESSAGE_NOTHING, /* plan_emit() reports it */
                      xasprintf("%s; the API server rejected the expansion of %s: %s", progress,
                                volumes->too_small->name, refusal->message));
        set_refused_claim(plan, volumes->too_small);
    } else if (volumes->exhausted) {
        report_exhausted(volumes, progress, is_stalled);
    } else if (is_stalled) {
        report_stall(volumes, progress);
    } else if (volumes->too_small && !volumes->retried) {
        /* The others may be held back for the PVC that went first, so that one is named. */
        CLEANUP_FREE char *state = volumes->waiting ? expansion_state(volumes->waiting) : NULL;
        set_condition(plan, "Growing", MESSAGE_CREATING,
                      state ? xasprintf("%s; %s: %s", progress, volumes->waiting->name, state)
                            : xasprintf("%s; %s is not expanded yet", progress, volumes->too_small->name));
    } else if (volumes->waiting) {
        const struct cached_claim *claim = volumes->retried ?: volumes->waiting;
        CLEANUP_FREE char *state = expansion_state(claim);
        set_condition(plan, "Resizing", MESSAGE_CREATING,
                      xasprintf("%s; %s: %s", progress, claim->name, state));
    } else if (volumes->rolled_back) {
        report_rollback(plan, volumes->rolled_back);
    } else {
        report_idle(volumes, progress);
    }
    free(progress);
}

/* An adopted pod may predate a claim template. Recreating it would discard the data in the volume that the
 * claim replaces, so that is left to the user. */
static bool report_unmounted(struct plan *plan)
{
    const struct slot *slot = NULL;
    for (size_t i = plan->slot_count; i-- > 0;) {
        CLEANUP_FREE char *lacks = plan_unmounted_claim(plan, &plan->slots[i]);
        if (lacks && plan->slots[i].is_desired)
            slot = slot_to_advise(slot, &plan->slots[i]);
    }
    if (!slot)
        return false;
    CLEANUP_FREE char *claim = plan_unmounted_claim(plan, slot), *advice = advise_deletion(plan, slot);
    /* A rollout may be about to recreate an outdated pod with its PVC, so only an updated pod stalls the
     * NeoSet. */
    bool needs_user = slot_is_live(slot) && slot->updated && plan->template_revision == plan->update_revision;
    set_condition(plan, "ClaimNotMounted", needs_user ? MESSAGE_BLOCKED : MESSAGE_NOTHING,
                  xasprintf("%s was created without the PVC %s. Save the pod's data, then recreate it: %s",
                            slot->pod->name, claim, advice));
    return true;
}

/* Whether the Bound PVCs cannot get their size. The wait for a Pending one must not hide that. */
static bool has_failure(const struct volumes *volumes, const char *shortage)
{
    return shortage || volumes_first_infeasible(volumes) || volumes->exhausted || refusal_of(volumes);
}

/* Stalled fails `helm upgrade --wait` at once. So a new pod's PVC, which only has to be Bound first, is
 * reported as progress. */
static void report_refusal(struct plan *plan, const struct volume_decision *decision)
{
    set_condition(plan, reason_of(decision->outcome),
                  decision->awaits_binding ? MESSAGE_CREATING : MESSAGE_BLOCKED,
                  volume_decision_words(decision));
    const struct cached_claim *claim =
        plan->snapshot->claim(plan->snapshot->context, decision->refused.items[0].name);
    if (decision->awaits_binding)
        plan->binding_claim = claim;
    else
        set_refused_claim(plan, claim);
}

void volumes_report(struct volumes *volumes, const struct volume_decision *decision, const char *shortage)
{
    struct plan *plan = volumes->plan;
    bool is_stalled = has_stalled(volumes);
    if (volumes->shrunk)
        report_shrink(plan, volumes->shrunk);
    else if (decision->refused.count > 0 && !(decision->awaits_binding && has_failure(volumes, shortage)))
        report_refusal(plan, decision);
    else if (shortage && !volumes_first_infeasible(volumes))
        report_shortage(volumes, &decision->claims.items[0], shortage);
    else if (!report_unmounted(plan))
        report_progress(volumes, is_stalled);
}
