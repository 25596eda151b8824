/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks that admission lets the pods be orphaned (volume/orphan_check.h). The first round ends the
 * StatefulSet's dry runs, so a refused command has written nothing. Hours may pass until the first write to a
 * pod, so a second round precedes that. */
#include "volume/converge/internal.h"

#include "volume/orphan_check.h"

bool choose_pod_check(struct converge *converge)
{
    const cJSON *pod = NULL;
    cJSON_ArrayForEach (pod, converge->snapshot->pods) {
        if (orphan_check_is_due(converge->snapshot->set, pod, converge->passed_pods)) {
            converge->object = pod;
            converge_go(converge, CONVERGE_CHECK_POD);
            return true;
        }
    }
    return false;
}

/* A full disk cannot wait until the rule is corrected. */
static char *expansion_advice(const struct converge *converge)
{
    if (converge->options.caller == CALLER_CONTROLLER)
        return xstrdup("");
    if (converge->decision.claims.count == 0)
        return xstrdup(". The PVCs need no change, so you can also keep the live size in your manifest");
    CLEANUP_FREE char *command =
        volume_resize_command(converge->namespace, &converge->decision.claims.items[0]);
    return xasprintf(
        ". To resize only the volumes, keep the live size in your manifest, and patch each PVC as in `%s`",
        command);
}

static void refuse(struct converge *converge, enum orphan_verdict verdict, const struct kube_answer *response)
{
    CLEANUP_FREE char *rejection = converge_explanation(converge, response);
    CLEANUP_FREE char *why =
        orphan_check_refusal(converge->snapshot->set, converge->object, verdict, rejection);
    CLEANUP_FREE char *advice = expansion_advice(converge);
    end_after_retention(converge, ERROR_REFUSED,
                        xasprintf("StatefulSet %s cannot be recreated. %s%s", converge->name, why, advice));
}

void take_pod_check(struct converge *converge, const struct kube_answer *response)
{
    enum orphan_verdict verdict = orphan_check_verdict(converge->snapshot->set, converge->object, response);
    if (verdict == ORPHAN_LATER) {
        converge_ask_later(converge, response);
        return;
    }
    if (verdict != ORPHAN_PASSED) {
        refuse(converge, verdict, response);
        return;
    }
    converge->later = 0;
    converge->passed_pods = converge->passed_pods ?: json_new_object();
    json_add_bool(converge->passed_pods, kube_object_uid(converge->object), true);
    if (str_equal(converge->checked_uid, kube_object_uid(converge->snapshot->set)))
        choose_delete(converge);
    else
        finish_first_checks(converge);
}
