/* SPDX-License-Identifier: Apache-2.0
 *
 * Which PVCs are the NeoSet's. A matching name is no proof: a StatefulSet of the same name has the same PVC
 * names, and an expansion or a deletion cannot be undone. */
#include "neoset/plan/facts/facts.h"

/* Another workload with our name has this claim template, so the PVCs without a pod may be its own too. */
static bool is_shared_template(const struct plan *plan, const struct claim_template *template)
{
    for (size_t i = 0; plan->has_foreign_pods && i < plan->slot_count; i++) {
        const struct slot *slot = &plan->slots[i];
        if (slot->presence == PRESENCE_FOREIGN && cached_pod_has_claim(slot->pod, template->name))
            return true;
    }
    return false;
}

/* The claim template "data-web" of the NeoSet "db" gives the same PVC names as "data" of "web-db". Labels
 * tell whose PVC it is. */
static bool has_labels_of_rival(const struct plan *plan, const struct cached_claim *claim)
{
    int ordinal = -1;
    for (size_t i = 0; i < plan->snapshot->rival_count; i++) {
        const struct cached_set *rival = plan->snapshot->rivals[i];
        if (cached_set_claim_template(rival, claim->name, &ordinal) &&
            cached_set_labels_claim(rival, claim->labels))
            return true;
    }
    return false;
}

static bool has_other_user(const struct plan *plan, const struct cached_claim *claim)
{
    const struct neoset_snapshot *snapshot = plan->snapshot;
    return snapshot->claim_has_other_user && snapshot->claim_has_other_user(snapshot->context, claim->name);
}

/* There are two signs that a PVC is ours: our pod mounts it, and it has our labels. Our pod mounts whatever
 * has the name, so one sign alone suffices only if no other workload uses the PVC. */
bool plan_owns_claim(const struct plan *plan, const struct cached_claim *claim)
{
    int ordinal = -1;
    const struct claim_template *template = cached_set_claim_template(plan->set, claim->name, &ordinal);
    if (!template)
        return false;
    const struct slot *slot = plan_find_slot(plan, ordinal);
    if (slot && slot_is_ours(slot) && cached_pod_has_claim(slot->pod, template->name))
        return !(has_other_user(plan, claim) || has_labels_of_rival(plan, claim)) ||
               cached_set_labels_claim(plan->set, claim->labels);
    return cached_set_labels_claim(plan->set, claim->labels) && !is_shared_template(plan, template) &&
           !has_other_user(plan, claim);
}

char *plan_unmounted_claim(const struct plan *plan, const struct slot *slot)
{
    const struct cached_set *set = plan->set;
    for (size_t i = 0; slot_is_ours(slot) && i < set->claim_template_count; i++)
        if (!cached_pod_has_claim(slot->pod, set->claim_templates[i].name))
            return body_claim_name(set, &set->claim_templates[i], slot->ordinal);
    return NULL;
}

bool plan_pod_owns_claim(const struct plan *plan, const struct slot *slot)
{
    EACH (claim_template, plan->set->claim_templates, plan->set->claim_template_count) {
        const struct cached_claim *claim = plan_find_claim(plan, claim_template, slot->ordinal);
        if (claim && claim->is_owned_by_its_pod)
            return true;
    }
    return false;
}
