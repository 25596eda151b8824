/* SPDX-License-Identifier: Apache-2.0
 *
 * A controller records StatefulSets by default, so a role that a user wrote may not allow it. A forbidden
 * watch would fail for ever, raise an alert and fill the audit log. So the recorder asks before it starts. */
#include "recorder/internal.h"

#include "control/gateway/unjournaled.h"
#include "kube/manifest.h"
#include "kube/object.h"

#define FAILURE_RETRY_US (2 * US_PER_S)
#define DENIAL_RETRY_US (60 * US_PER_S)

static void take_denial(struct recorder *recorder)
{
    struct manager *manager = recorder->controller.manager;
    if (recorder->was_denied)
        return;
    recorder->was_denied = true;
    manager_report(
        manager, REPORT_WARNING, NULL,
        "StatefulSets are not recorded, because this controller may not watch them: grant it list and "
        "watch on statefulsets, or set the chart's value recordStatefulSets=false");
    recorder_end_operations(recorder->controller.journal);
    manager_check_once(manager);
}

static void take_review(void *context, const struct kube_answer *answer)
{
    struct recorder *recorder = context;
    bool is_reviewed = answer->outcome == KUBE_OK;
    bool is_allowed = is_reviewed && json_bool_or(json_get(answer->body, "status"), "allowed", false);
    /* If the server refuses reviews, only the watch can tell. */
    if (is_allowed || answer->http == 403 || answer->http == 404) {
        recorder_start(recorder);
        return;
    }
    recorder->review = env_timer_start(
        recorder->controller.env, is_reviewed ? DENIAL_RETRY_US : FAILURE_RETRY_US, permission_ask, recorder);
    if (is_reviewed)
        take_denial(recorder);
}

void permission_ask(void *context)
{
    struct recorder *recorder = context;
    const struct manager_services *services = manager_services(recorder->controller.manager);
    recorder->review = NULL;
    CLEANUP_JSON cJSON *review =
        json_make("{spec: {resourceAttributes: {verb: %s, group: %s, resource: %s, namespace: %p}}}", "watch",
                  "apps", "statefulsets", json_optional_str(services->namespace));
    kube_add_type(review, KUBE_SELF_REVIEW);
    unjournaled_write(services->unjournaled,
                      &(struct unjournaled_request){.kind = UNJOURNALED_REVIEW,
                                                    .method = "POST",
                                                    .resource = KUBE_SELF_REVIEW,
                                                    .content_type = KUBE_JSON,
                                                    .body = review,
                                                    .timeout_us = LONG_WRITE_TIMEOUT_US},
                      take_review, recorder);
}
