/* SPDX-License-Identifier: Apache-2.0
 *
 * Annotates the NeoSet's PVCs, so that Argo CD does not prune or delete them. */
#include "neoset/plan/act/act.h"

#include "volume/claim_protection.h"

void plan_protect_claims(struct plan *plan)
{
    for (size_t i = 0; i < plan->snapshot->claim_count; i++) {
        const struct cached_claim *claim = plan->snapshot->claims[i];
        if (!claim->unprotected || claim->deleting || !plan_owns_claim(plan, claim))
            continue;
        struct step_request *request =
            plan_request(plan, STEP_PATCH, KUBE_CLAIM, claim->name, claim->uid, claim->version, "settings");
        request->body = claim_protection_patch(body_parse(claim->unprotected));
        request->fingerprint = xstrdup("protect");
        request->reason = xasprintf("%s: annotate it so that Argo CD does not delete it", claim->name);
        plan_emit_optional(plan, request);
    }
}
