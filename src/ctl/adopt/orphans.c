/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks that admission lets the pods be orphaned (volume/orphan_check.h). Keeps Argo CD from pruning the
 * pods and revisions while they have no owner (volume/claim_protection.h). An undo has a moment without
 * either set, so it also marks the pods against a deployment with too few replicas (volume/orphan_mark.h). */
#include "ctl/adopt/internal.h"

#include "ctl/shared/admission.h"
#include "ctl/shared/errors.h"
#include "volume/claim_protection.h"
#include "volume/orphan_check.h"
#include "volume/orphan_mark.h"

enum { ROUNDS_MAX = 10 };

struct pod_check {
    const cJSON *owner, *pod;
    enum orphan_verdict verdict;
    char *words;
};

static void pod_checked(void *context, const struct kube_answer *response)
{
    struct pod_check *check = context;
    check->verdict = orphan_check_verdict(ORPHAN_FOR_ADOPTION, check->owner, check->pod, response);
    check->words = kube_answer_words(response);
}

/* A rule usually rejects every pod, so only the first is named. */
static void warn_of_override(struct adoption *adoption, const struct pod_check *check, const char *rejection)
{
    if (adoption->has_warned_of_override)
        return;
    adoption->has_warned_of_override = true;
    CLEANUP_FREE char *warning = orphan_check_warning(check->owner, check->pod, rejection);
    warnings_print(&adoption->wanted->server->warnings, warning);
}

int adoption_try_orphans(struct adoption *adoption, const struct sight *sight, enum turn_end *ret,
                         struct error **err)
{
    struct pod_check check = {.owner = sight->set ?: sight->neo};
    JSON_EACH (pod, sight->pods) {
        check.pod = pod;
        if (!orphan_check_is_due(check.owner, pod, adoption->passed_pods))
            continue;
        const struct unjournaled_request request = orphan_check_request(pod);
        ctl_admission_ask(&adoption->session, &request, pod_checked, &check);
        CLEANUP_FREE char *words = check.words;
        if (check.verdict == ORPHAN_LATER) {
            CLEANUP_FREE char *failure =
                xasprintf("a dry run of updating pod %s has not passed yet: %s", request.name, words);
            if (ret)
                *ret = adoption_wait(adoption, STEAL(failure));
            else
                warnings_print(&adoption->wanted->server->warnings, failure);
            return 0;
        }
        if (check.verdict == ORPHAN_OVERRIDDEN) {
            warn_of_override(adoption, &check, words);
        } else if (check.verdict != ORPHAN_PASSED) {
            CLEANUP_FREE char *why = orphan_check_refusal(check.owner, pod, check.verdict, words);
            return error_set(err, ERROR_REFUSED,
                             sight->set ? "StatefulSet %s cannot become a NeoSet. %s"
                                        : "NeoSet %s cannot become a StatefulSet. %s",
                             adoption->wanted->name, why);
        }
        if (ret) {
            adoption->passed_pods = adoption->passed_pods ?: json_new_object();
            json_add_bool(adoption->passed_pods, kube_object_uid(pod), true);
        }
    }
    return 0;
}

static bool is_neoset(const cJSON *owner)
{
    return str_equal(json_str(owner, "kind"), "NeoSet");
}

static void warn(const struct adoption *adoption, const cJSON *owner, const char *why)
{
    warnings_printf(&adoption->wanted->server->warnings,
                    "Argo CD could prune pods or revisions of %s while they have no owner, %sbecause they "
                    "cannot be annotated: %s",
                    adoption->wanted->name,
                    is_neoset(owner) ? "or a deployment with fewer replicas could delete pods, " : "", why);
}

/* If a patch is rejected, the other objects still get their annotations. But no further round follows,
 * because it would be rejected again. */
static int protect_list(struct adoption *adoption, enum kube_resource resource, const cJSON *list,
                        const cJSON *owner, bool *ret_any, struct error **err)
{
    JSON_EACH (object, list) {
        bool marks = resource == KUBE_POD && is_neoset(owner);
        cJSON *patch = marks ? orphan_mark_begin_patch(object, owner, ORPHAN_MARK_UNDO)
                             : orphan_protection_patch(object, owner);
        if (!patch)
            continue;
        *ret_any = true;
        const char *name = kube_object_name(object);
        struct step_request *request =
            adoption_step(adoption, STEP_PATCH_METADATA, resource, name, object, "protect",
                          xasprintf("%s %s annotated so that Argo CD does not prune it%s",
                                    resource == KUBE_POD ? "pod" : "revision", name,
                                    marks ? ", and no deployment deletes it" : ""));
        request->body = patch;
        CLEANUP_ERROR struct error *own = NULL;
        int r = adoption_send_protection(adoption, owner, request, &own);
        bool is_rejected = ctl_is_refusal(r);
        if (r < 0 && !is_rejected)
            return error_set(err, (enum error_code) - r, "%s", error_text(own));
        if (is_rejected && adoption->orphan_rounds < ROUNDS_MAX) {
            warn(adoption, owner, error_text(own));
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
        warn(adoption, owner, "another client or a webhook keeps removing the annotations");
    return r;
}

int adoption_unmark_pods(struct adoption *adoption, const struct sight *sight, bool *ret_any,
                         struct error **err)
{
    JSON_EACH (pod, sight->pods) {
        cJSON *patch = orphan_mark_end_patch(pod, sight->set);
        if (!patch)
            continue;
        *ret_any = true;
        const char *name = kube_object_name(pod);
        struct step_request *request =
            adoption_step(adoption, STEP_PATCH_METADATA, KUBE_POD, name, pod, "unmark",
                          xasprintf("pod %s no longer has the undo's mark", name));
        request->body = patch;
        int r = adoption_send_protection(adoption, sight->set, request, err);
        if (r < 0)
            return r;
    }
    return 0;
}
