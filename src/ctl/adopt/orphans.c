/* SPDX-License-Identifier: Apache-2.0
 *
 * Keeps Argo CD from pruning the pods and revisions while they have no owner (volume/claim_protection.h). */
#include "ctl/adopt/internal.h"

#include "volume/claim_protection.h"

enum { ROUNDS_MAX = 10 };

static void warn(const struct adoption *adoption, const char *why)
{
    CLEANUP_FREE char *warning = xasprintf("Argo CD could prune pods or revisions of %s while they have no "
                                           "owner, because they cannot be annotated: %s",
                                           adoption->wanted->name, why);
    warnings_print(&adoption->wanted->server->warnings, warning);
}

/* A rejection makes this round the last, and the other objects still get their annotations. */
static int protect_list(struct adoption *adoption, enum kube_resource resource, const cJSON *list,
                        const cJSON *owner, bool *ret_any, struct error **err)
{
    const cJSON *object = NULL;
    cJSON_ArrayForEach (object, list) {
        cJSON *patch = orphan_protection_patch(object, owner);
        if (!patch)
            continue;
        *ret_any = true;
        const char *name = kube_object_name(object);
        struct step_request *request =
            adoption_step(adoption, STEP_PATCH_METADATA, resource, name, object, "protect",
                          xasprintf("%s %s annotated so that Argo CD does not prune it",
                                    resource == KUBE_POD ? "pod" : "revision", name));
        request->body = patch;
        bool again = false;
        CLEANUP_ERROR struct error *own = NULL;
        int r = adoption_send(adoption, request, &again, &own);
        bool is_rejected = r == -ERROR_FORBIDDEN || r == -ERROR_INVALID || r == -ERROR_REFUSED;
        if (r < 0 && !is_rejected)
            return error_set(err, (enum error_code) - r, "%s", error_text(own));
        if (is_rejected && adoption->orphan_rounds < ROUNDS_MAX) {
            warn(adoption, error_text(own));
            adoption->orphan_rounds = ROUNDS_MAX;
        }
    }
    return 0;
}

int adoption_protect_orphans(struct adoption *adoption, const struct sight *sight, bool *ret_any,
                             struct error **err)
{
    const cJSON *owner = sight->set ?: sight->neo;
    *ret_any = false;
    if (adoption->orphan_rounds >= ROUNDS_MAX)
        return 0;
    int r = protect_list(adoption, KUBE_POD, sight->pods, owner, ret_any, err);
    if (r == 0)
        r = protect_list(adoption, KUBE_REVISION, sight->revisions, owner, ret_any, err);
    if (r == 0 && *ret_any && ++adoption->orphan_rounds == ROUNDS_MAX)
        warn(adoption, "another client or a webhook keeps removing the annotations");
    return r;
}
