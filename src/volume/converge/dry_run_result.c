/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/converge/dry_run_result.h"

#include "kube/object.h"
#include "kube/response.h"

enum { FIELDS_MAX = 4096 };

static const char *const texts[] = {
#define X(name, text) [CHECK_##name] = (text),
    CHECK_VERDICTS(X)
#undef X
};

const char *check_text(enum check_verdict verdict)
{
    return texts[verdict];
}

/* Kubernetes 1.36 and older reject the spec as a whole; 1.37 names each field. */
static bool is_immutable(const struct kube_cause *cause)
{
    if (str_equal(cause->reason, "FieldValueForbidden"))
        return str_equal(cause->field, "spec");
    return str_equal(cause->reason, "FieldValueInvalid") &&
           IS_ONE_OF(cause->field, "spec.selector", "spec.serviceName", "spec.podManagementPolicy",
                     "spec.volumeClaimTemplates");
}

static bool is_manager_conflict(const struct kube_cause *cause)
{
    return str_equal(cause->reason, "FieldManagerConflict");
}

/* Common to all the dry runs. */
static enum check_verdict judge_refusal(const struct kube_answer *answer)
{
    switch (answer->http) {
    case 403:
        return CHECK_FORBIDDEN;
    case 404:
        return CHECK_CONFLICT;
    case 409:
        return ANY(cause, answer->causes, answer->cause_count, is_manager_conflict(cause)) ? CHECK_MANAGERS
                                                                                           : CHECK_CONFLICT;
    case 422:
        if (kube_answer_has_cause_field(answer, "metadata.uid"))
            return CHECK_ANOTHER;
        return ANY(cause, answer->causes, answer->cause_count, is_immutable(cause)) ? CHECK_OTHER_IMMUTABLE
                                                                                    : CHECK_BAD_MANIFEST;
    case 500:
        return kube_answer_is_unreadable(answer) ? CHECK_UNREADABLE : CHECK_LATER;
    default:
        return answer->http == 400 || answer->http == 413 || answer->http == 415 ? CHECK_BAD_MANIFEST
                                                                                 : CHECK_LATER;
    }
}

enum check_verdict check_apply(const struct kube_answer *answer)
{
    if (answer->outcome == KUBE_OK)
        return answer->body ? CHECK_PASSED : CHECK_LATER;
    return answer->outcome == KUBE_REFUSED ? judge_refusal(answer) : CHECK_LATER;
}

/* A full quota on the number of StatefulSets rejects the dry-run create. The real create passes (measured),
 * because the delete frees a slot first. Only the message distinguishes this from other 403s. */
static bool is_count_quota(const struct kube_answer *answer)
{
    return answer->outcome == KUBE_REFUSED && answer->http == 403 &&
           strstr(answer->message, "exceeded quota") && strstr(answer->message, "count/statefulsets.apps=");
}

/* Admission runs before the API server looks for the name, so AlreadyExists proves that every rule has
 * accepted the create. */
enum check_verdict check_create(const struct kube_answer *answer)
{
    bool exists = answer->outcome == KUBE_REFUSED && str_equal(answer->reason, "AlreadyExists");
    return exists || is_count_quota(answer) ? CHECK_PASSED : check_apply(answer);
}

/* A naming rule may reject the temporary name. That says nothing about the real one, and only leaves the
 * server's clock unknown. */
enum check_verdict check_clock(const struct kube_answer *answer)
{
    if (is_count_quota(answer) ||
        (answer->outcome == KUBE_REFUSED && kube_is_admission_denial(answer->message)))
        return CHECK_PASSED;
    if (answer->outcome == KUBE_REFUSED && answer->http == 409)
        return CHECK_TAKEN;
    return check_apply(answer);
}

enum check_verdict check_delete(const struct kube_answer *answer, const char *uid)
{
    enum check_verdict verdict = check_apply(answer);
    if (verdict != CHECK_PASSED)
        return verdict;
    if (!str_equal(json_str(answer->body, "kind"), "StatefulSet") ||
        !kube_object_has_finalizer(answer->body, "orphan"))
        return CHECK_NOT_ORPHANED;
    return str_equal(kube_object_uid(answer->body), uid) ? CHECK_PASSED : CHECK_ANOTHER;
}

char *check_fields(const struct kube_answer *answer)
{
    struct buf text = BUF_INIT(FIELDS_MAX);
    for (size_t i = 0; i < answer->cause_count; i++) {
        const char *field = answer->causes[i].field;
        if (field && *field && !ANY(earlier, answer->causes, i, str_equal(earlier->field, field)))
            buf_addf(&text, "%s%s", text.length > 0 ? ", " : "", field);
    }
    return buf_take(&text);
}
