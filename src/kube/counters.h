/* SPDX-License-Identifier: Apache-2.0
 *
 * What a client and its watches count for /metrics. */
#pragma once

#include "base/histogram.h"
#include "kube/client.h"

/* 404, 409 and 410 are part of normal work, so they are not errors. */
enum kube_error_class {
    KUBE_ERROR_NO_RESPONSE,
    KUBE_ERROR_DENIED,    /* 401, 403 */
    KUBE_ERROR_THROTTLED, /* 429 */
    KUBE_ERROR_REJECTED,  /* any other 3xx or 4xx */
    KUBE_ERROR_SERVER,    /* 5xx */
    KUBE_ERROR_CLASS_COUNT
};

struct kube_counters {
    struct histogram requests; /* all but watch streams */
    int64_t errors[KUBE_ERROR_CLASS_COUNT];
    int64_t watch_errors;
};

struct kube_counters *kube_client_counters(struct kube_client *client);
void kube_count_request(struct kube_counters *counters, const struct kube_answer *answer,
                        int64_t duration_us);
