/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/converge/claim_dry_run.h"

#include "kube/response.h"

static enum claim_check_verdict judge_refusal(const struct kube_answer *answer)
{
    switch (answer->http) {
    case 403:
        return kube_is_admission_denial(answer->message) ? CLAIM_CHECK_DENIED : CLAIM_CHECK_REFUSED;
    case 404:
    case 409:
        return CLAIM_CHECK_CONFLICT;
    case 422:
        if (kube_answer_has_cause_field(answer, "metadata.uid"))
            return CLAIM_CHECK_CONFLICT;
        return kube_answer_has_cause_field(answer, "spec") ? CLAIM_CHECK_NOT_BOUND : CLAIM_CHECK_BAD_SIZE;
    default:
        return answer->http == 400 ? CLAIM_CHECK_BAD_SIZE : CLAIM_CHECK_LATER;
    }
}

enum claim_check_verdict claim_check_result(const struct kube_answer *answer)
{
    if (answer->outcome == KUBE_OK)
        return CLAIM_CHECK_PASSED;
    return answer->outcome == KUBE_REFUSED ? judge_refusal(answer) : CLAIM_CHECK_LATER;
}

/* If even the current size is forbidden, the caller may not patch PVCs at all. If one byte more passes, the
 * StorageClass allows expansion, so a limit is at fault. If it does not, either the class forbids expansion
 * or a quota is exactly full. */
enum claim_check_verdict claim_check_why(int same, int more, bool class_is_known)
{
    if (same == 403)
        return CLAIM_CHECK_PERMISSION;
    if (more != 403 || class_is_known)
        return CLAIM_CHECK_QUOTA;
    return CLAIM_CHECK_EITHER;
}

const char *claim_check_text(enum claim_check_verdict verdict)
{
    switch (verdict) {
    case CLAIM_CHECK_PASSED:
        return "the PVC can be expanded";
    case CLAIM_CHECK_REFUSED:
        return "the API server rejected the patch";
    case CLAIM_CHECK_DENIED:
        return "an admission rule rejects it";
    case CLAIM_CHECK_CONFLICT:
        return "the PVC was modified concurrently";
    case CLAIM_CHECK_LATER:
        return "the API server is temporarily unavailable";
    case CLAIM_CHECK_NOT_BOUND:
        return "only a Bound PVC can be expanded";
    case CLAIM_CHECK_BAD_SIZE:
        return "the API server rejected the size";
    case CLAIM_CHECK_PERMISSION:
        return "you need the RBAC permission `patch persistentvolumeclaims`";
    case CLAIM_CHECK_QUOTA:
        return "the size exceeds a ResourceQuota or LimitRange; raise the limit";
    case CLAIM_CHECK_EITHER:
        return "its StorageClass does not allow expansion, or a ResourceQuota is exhausted (permission to "
               "list StorageClasses is needed to tell which)";
    }
    UNREACHABLE();
}
