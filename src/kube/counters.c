/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/counters.h"

static enum kube_error_class classify(const struct kube_answer *answer)
{
    if (answer->outcome != KUBE_REFUSED)
        return KUBE_ERROR_NO_RESPONSE;
    if (answer->http == 401 || answer->http == 403)
        return KUBE_ERROR_DENIED;
    if (answer->http == 429)
        return KUBE_ERROR_THROTTLED;
    return answer->http >= 500 ? KUBE_ERROR_SERVER : KUBE_ERROR_REJECTED;
}

void kube_count_request(struct kube_counters *counters, const struct kube_answer *answer, int64_t duration_us)
{
    histogram_observe(&counters->requests, duration_us);
    if (answer->outcome != KUBE_OK && answer->http != 404 && answer->http != 409 && answer->http != 410)
        counters->errors[classify(answer)]++;
}
