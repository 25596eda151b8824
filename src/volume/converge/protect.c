/* SPDX-License-Identifier: Apache-2.0
 *
 * Annotates the PVCs before the StatefulSet is deleted, so that Argo CD does not prune them while it is
 * absent. */
#include "volume/converge/internal.h"

#include "volume/claim_protection.h"
#include "volume/gitops.h"

static const cJSON *unprotected_claim(const struct converge *converge, size_t index)
{
    ENSURE(index < converge->decision.unprotected.count);
    return kube_object_find(converge->snapshot->claims, converge->decision.unprotected.items[index].name);
}

void choose_protection(struct converge *converge)
{
    for (size_t i = 0; i < converge->decision.unprotected.count; i++) {
        const cJSON *claim = unprotected_claim(converge, i);
        const char *uid = json_str(converge->protection.annotated, kube_object_name(claim));
        if (uid && str_equal(uid, kube_object_uid(claim))) {
            converge_end(
                converge, ERROR_FAILED,
                xasprintf("StatefulSet %s is unchanged: another client or a webhook removed the "
                          "argocd.argoproj.io annotations from PVC %s, and without them Argo CD could delete "
                          "it during the resize. Allow the annotations%s",
                          converge->name, kube_object_name(claim), converge_rerun_text(converge)));
            return;
        }
    }
    converge->protection.index = 0;
    converge_go(converge, CONVERGE_PROTECT);
}

struct step_request *protect_step(struct converge *converge)
{
    const cJSON *claim = unprotected_claim(converge, converge->protection.index);
    const char *name = kube_object_name(claim);
    struct step_request *request =
        converge_step(converge, STEP_PATCH, KUBE_CLAIM, name, claim,
                      xasprintf("PVC %s annotated so that Argo CD does not delete it", name));
    request->body = claim_protection_patch(claim_protection_missing(claim));
    return request;
}

bool converge_step_concerns_user(const struct converge *converge)
{
    switch (converge->stage) {
    case CONVERGE_PROTECT:
    case CONVERGE_PROTECT_POD:
    case CONVERGE_PROTECT_REVISION:
        return gitops_is_argo_cd(converge->snapshot->set);
    case CONVERGE_UNMARK_POD:
        return false;
    default:
        return true;
    }
}

void protect_applied(struct converge *converge, int64_t)
{
    const cJSON *claim = unprotected_claim(converge, converge->protection.index);
    json_set_str(converge->protection.annotated, kube_object_name(claim), kube_object_uid(claim));
    if (++converge->protection.index == converge->decision.unprotected.count)
        converge_read_again(converge);
}
