/* SPDX-License-Identifier: Apache-2.0 */
#include "control/gateway/response.h"

#include "kube/object.h"

/* --- is the response from the API server? --------------------------------------------------------------- */

/* NULL and "" are the same. */
static bool same_text(const char *one, const char *other)
{
    return strcmp(one ?: "", other ?: "") == 0;
}

/* A value that the response omits is not a mismatch. */
static bool not_another(const char *wanted, const char *found)
{
    return !wanted || !found || strcmp(wanted, found) == 0;
}

static bool is_success_of(const cJSON *body, const struct response_target *target)
{
    const cJSON *details = json_get(body, "details");
    return str_equal(json_str(body, "kind"), "Status") && str_equal(json_str(body, "status"), "Success") &&
           not_another(target->name, json_str(details, "name")) &&
           not_another(target->uid, json_str(details, "uid"));
}

/* The subresources status and resize return the object itself. Others return kinds of their own. */
static bool is_kind_of(const cJSON *body, const struct response_target *target)
{
    const char *kind = json_str(body, "kind");
    if (target->subresource && !IS_ONE_OF(target->subresource, "status", "resize"))
        return kind && *kind;
    return str_equal(kind, kube_resource_info(target->resource)->kind);
}

bool response_is_target(const cJSON *body, const struct response_target *target)
{
    if (!cJSON_IsObject(body))
        return false;
    if (target->deleted && is_success_of(body, target))
        return true;
    const cJSON *metadata = json_get(body, "metadata");
    if (!is_kind_of(body, target) || !same_text(target->namespace, json_str(metadata, "namespace")))
        return false;
    if (target->name && !same_text(target->name, json_str(metadata, "name")))
        return false;
    return !target->uid || str_equal(target->uid, json_str(metadata, "uid"));
}

bool response_is_foreign(const struct kube_answer *answer, const struct response_target *target)
{
    if (answer->outcome != KUBE_OK)
        return false;
    /* ERROR_CORRUPT means a complete body that is not JSON. A body that was truncated in transit counts as
     * the API server's. */
    if (answer->body_cut)
        return answer->code == ERROR_CORRUPT || answer->stranger;
    return !response_is_target(answer->body, target);
}

char *response_foreign_sentence(const struct kube_answer *answer, const struct response_target *target)
{
    if (answer->stranger)
        return xasprintf("%d, but %s", answer->http, answer->stranger);
    CLEANUP_FREE char *ref = kube_object_ref_text(target->resource, target->namespace, target->name ?: "");
    return xasprintf("%d, but the response is not %s; check for a proxy in front of the API server",
                     answer->http, ref);
}

/* --- what the response means for a step ----------------------------------------------------------------- */

static enum response_class classify_refusal(enum step_kind kind, const struct kube_answer *answer)
{
    int http = answer->http;
    switch (http) {
    case 401:
    case 429:
        return RESPONSE_AGAIN;
    case 404:
        return step_creates(kind) ? RESPONSE_REJECTED : RESPONSE_ECHO;
    case 408:
        return RESPONSE_UNKNOWN;
    case 409:
        return RESPONSE_ECHO;
    case 422:
        return kube_answer_has_cause_field(answer, "metadata.uid") ? RESPONSE_ECHO : RESPONSE_REJECTED;
    case 500:
        return kube_answer_is_unreadable(answer) ? RESPONSE_REJECTED : RESPONSE_UNKNOWN;
    default:
        return http >= 500 ? RESPONSE_UNKNOWN : RESPONSE_REJECTED;
    }
}

enum response_class response_classify(enum step_kind kind, const struct response_target *target,
                                      const struct kube_answer *answer)
{
    switch (answer->outcome) {
    case KUBE_OK:
        return response_is_foreign(answer, target) ? RESPONSE_UNKNOWN : RESPONSE_APPLIED;
    case KUBE_REFUSED:
        return classify_refusal(kind, answer);
    case KUBE_NO_ANSWER:
        return RESPONSE_UNKNOWN;
    case KUBE_NOT_SENT:
        return RESPONSE_NOT_SENT;
    }
    UNREACHABLE();
}

/* An admission webhook's denial can quote the object's values. So for a Secret, the summary is cut before the
 * denial's text. */
void response_redact_summary(enum kube_resource resource, char *summary)
{
    char *denial = step_is_secret(resource) ? strstr(summary, " denied ") : NULL;
    if (denial)
        denial[strcspn(denial, ":")] = '\0';
}
