/* SPDX-License-Identifier: Apache-2.0
 *
 * Carries out persistentVolumeClaimRetentionPolicy with owner references, as a StatefulSet does. Under
 * `whenDeleted: Delete` the NeoSet owns a PVC. Under `whenScaled: Delete` the pod that is being scaled away
 * owns it. The garbage collector does the rest: we never delete a PVC.
 *
 * Losing an owner is safe, so each of our PVCs is checked for that in every reconcile, with or without a pod.
 * A PVC gains an owner only through a running pod of ours, and only if it has no other owner. */
#include "neoset/plan/act/act.h"

struct owners {
    bool set;
    bool pod;
};

/* A reference to our own pod can be removed even if the PVC is no longer known to be ours. */
static struct owners owners_of(const struct plan *plan, const struct slot *slot,
                               const struct cached_claim *claim)
{
    bool names_our_pod = slot && slot_is_ours(slot) && str_equal(claim->pod_owner_uid, slot->pod->uid);
    return (struct owners){str_equal(claim->set_owner_uid, plan->set->uid),
                           claim->is_owned_by_its_pod && (names_our_pod || plan_owns_claim(plan, claim))};
}

static bool has_other_owner(const struct plan *plan, const struct cached_pod *pod,
                            const struct cached_claim *claim)
{
    if (claim->controller_uid)
        return true;
    if (claim->set_owner_uid && !str_equal(claim->set_owner_uid, plan->set->uid))
        return true;
    return claim->pod_owner_uid && !str_equal(claim->pod_owner_uid, pod->uid);
}

/* slot may be NULL. */
static bool may_gain_owner(const struct plan *plan, const struct slot *slot, const struct cached_claim *claim)
{
    if (!slot || !slot_is_ours(slot) || slot->pod->deleting)
        return false;
    return !has_other_owner(plan, slot->pod, claim) && plan_owns_claim(plan, claim);
}

/* The pod's PVCs are to be deleted with it. */
static bool is_condemned(const struct plan *plan, const struct slot *slot)
{
    return plan->spec->delete_claims_scaled && !slot->is_desired && !plan_keeps_pod(plan, slot);
}

/* A scale-down can be taken back while the pod exists. Once it is gone, the garbage collector may be deleting
 * the PVC already, so create.c waits for that. slot may be NULL. */
static bool is_scale_down_taken_back(const struct plan *plan, const struct slot *slot)
{
    if (!slot || !slot_is_ours(slot))
        return false;
    return slot->is_desired || (!slot->pod->deleting && plan_keeps_pod(plan, slot));
}

static struct owners wanted_owners(const struct plan *plan, const struct slot *slot,
                                   const struct cached_claim *claim, bool may_gain)
{
    const struct neoset_spec *spec = plan->spec;
    if (may_gain && may_gain_owner(plan, slot, claim)) {
        bool condemned = is_condemned(plan, slot);
        return (struct owners){.set = spec->delete_claims_with_set && !condemned, .pod = condemned};
    }
    bool is_taken_back = is_scale_down_taken_back(plan, slot);
    struct owners has = owners_of(plan, slot, claim);
    return (struct owners){.set = has.set && spec->delete_claims_with_set,
                           .pod = has.pod && spec->delete_claims_scaled && !is_taken_back};
}

/* One patch adds at most one owner and removes at most one. */
static void patch_owners(struct plan *plan, const struct slot *slot, const struct cached_claim *claim,
                         struct owners wanted)
{
    struct owners has = owners_of(plan, slot, claim);
    cJSON *adopt = wanted.set && !has.set   ? body_owner_set(plan->set, false)
                   : wanted.pod && !has.pod ? body_owner_pod(slot->pod)
                                            : NULL;
    const char *release = has.pod && !wanted.pod   ? claim->pod_owner_uid
                          : has.set && !wanted.set ? plan->set->uid
                                                   : NULL;
    struct step_request *request = plan_request(plan, adopt ? STEP_ADOPT : STEP_RELEASE, KUBE_CLAIM,
                                                claim->name, claim->uid, claim->version, "settings");
    request->body = body_owners(adopt, release);
    request->fingerprint =
        xasprintf("owners/%d%d/%s", wanted.set, wanted.pod, slot && slot->pod ? slot->pod->uid : "");
    /* A PVC that must lose both owners needs two patches, and the pod is removed first. A fingerprint
     * identifies one change, and "owners/00" is the patch that leaves no owner, so this one has its own. */
    if (has.set && has.pod && !wanted.set && !wanted.pod) { /* the first of two patches */
        free(request->fingerprint);
        request->fingerprint = xasprintf("release/%s", release);
    }
    request->reason = xasprintf("%s %s (persistentVolumeClaimRetentionPolicy)", claim->name,
                                wanted.set   ? "will be deleted with the NeoSet"
                                : wanted.pod ? "will be deleted with its pod"
                                             : "is retained");
    plan_emit(plan, request);
}

/* True if the PVC has the right owners. */
static bool settle(struct plan *plan, const struct slot *slot, const struct cached_claim *claim,
                   bool may_gain)
{
    struct owners has = owners_of(plan, slot, claim), wanted = wanted_owners(plan, slot, claim, may_gain);
    bool is_right = claim->deleting || (wanted.set == has.set && wanted.pod == has.pod);
    if (!is_right) {
        patch_owners(plan, slot, claim, wanted);
        plan->retention_pending |= (has.set && !wanted.set) || (has.pod && !wanted.pod);
    }
    /* A patch that is in flight or in doubt may follow an older retention policy, and could still add an
     * owner. So the PVC is not settled yet. That matters only with may_gain: until all PVCs have settled for
     * this generation, and just before a scale-down deletes the pod. */
    if (!may_gain || !plan_has_open_step(plan, KUBE_CLAIM, claim->name))
        return is_right;
    plan->retention_pending = true;
    return false;
}

bool plan_retain_claims(struct plan *plan, const struct slot *slot)
{
    bool settled = true;
    EACH (claim_template, plan->set->claim_templates, plan->set->claim_template_count) {
        const struct cached_claim *claim = plan_find_claim(plan, claim_template, slot->ordinal);
        settled = (!claim || settle(plan, slot, claim, true)) && settled;
    }
    return settled;
}

/* The scale-down gives the PVC to this pod just before it deletes the pod. Any earlier, an eviction would
 * take the PVC along while the scale-down still waits. */
static bool awaits_scale_down(const struct plan *plan, const struct slot *slot)
{
    return slot && is_condemned(plan, slot);
}

/* Owners are added only until that has succeeded once for a generation. `kubectl delete --cascade=orphan`
 * removes them, and the cache may show that before it shows the deletion. Adding them back then would delete
 * the PVCs with the NeoSet. */
void plan_retention(struct plan *plan)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    bool may_gain = observed_retention(snapshot->observed) != plan->set->generation, settled = true;
    for (size_t i = 0; i < snapshot->claim_count; i++) {
        int ordinal = -1;
        if (!cached_set_claim_template(plan->set, snapshot->claims[i]->name, &ordinal))
            continue;
        const struct slot *slot = plan_find_slot(plan, ordinal);
        settled =
            settle(plan, slot, snapshot->claims[i], may_gain && !awaits_scale_down(plan, slot)) && settled;
    }
    /* A missing pod's PVCs may predate the retention policy, and get their owner only once the pod is
     * back. */
    for (int i = 0; may_gain && i < plan->spec->replicas; i++)
        settled = settled && slot_is_ours(plan->order[i]) && !plan->order[i]->pod->deleting;
    plan->out->retention_settled = may_gain && settled;
    if (plan->retention_pending)
        plan_report(plan, MESSAGE_HELD,
                    "updating the owner references of PVCs for persistentVolumeClaimRetentionPolicy.");
}
