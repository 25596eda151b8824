/* SPDX-License-Identifier: Apache-2.0
 *
 * What the eviction webhook asks the NeoSet controller. It only ever delays an eviction. */
#pragma once

#include "base/json.h"

struct controller;

/* One request waits at most this long. Cluster API cancels each pass of a drain after 10 s. So the API server
 * must give up on an unreachable webhook before that, and the chart tells it to after 8 s. */
enum { EVICTION_REQUEST_MAX_S = 7, EVICTION_RETRY_AFTER_S = 2 };

enum eviction_answer {
    EVICTION_PASS,
    EVICTION_WAIT,   /* ask again, many times a second */
    EVICTION_RETRY,  /* answer 429, because a hook must end first */
    EVICTION_REFUSE, /* answer 429, as the PodDisruptionBudget would */
};
struct eviction_request {
    const char *namespace;
    const char *pod;
    const char *uid; /* the eviction's precondition, or NULL */
    bool may_wait;   /* this request can be kept open any longer */
};
enum eviction_answer controller_answer_eviction(struct controller *controller,
                                                const struct eviction_request *request);
/* An eviction is waiting, or its client is expected to repeat it. */
bool controller_delays_eviction(const struct controller *controller);
/* For status.evictionWebhook. namespaces is an array of names, and is borrowed. */
void controller_show_webhook(struct controller *controller, const cJSON *namespaces, bool is_reachable);
