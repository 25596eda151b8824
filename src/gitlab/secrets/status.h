/* SPDX-License-Identifier: Apache-2.0
 *
 * Builds the status of a GitLabSecrets during a pass. */
#pragma once

#include "base/json.h"

/* On a GitLabSecrets: {SECRET: its readyUnits}, as JSON. A restore drops the status, but keeps this. */
#define SECRETS_RECORD_ANNOTATION "operator.gitlab.com/ready-units"

/* Starts zeroed. */
struct secrets_status {
    cJSON *secrets;     /* NULL: keep the stored entries */
    const char *reason; /* of the first problem; NULL: Ready */
    char *message;
    int not_ready;
};

/* {SECRET: its readyUnits}, from the stored status, or else from the annotation. The caller frees it. */
cJSON *secrets_status_recorded(const cJSON *resource);
/* The text of that annotation for this status, or NULL if it records nothing. The caller frees it. */
char *secrets_status_annotation(const struct secrets_status *status);
/* reason is a static string, or NULL when the Secret is ready. */
void secrets_status_add(struct secrets_status *status, const char *secret, const cJSON *units,
                        const char *reason, const char *message);
/* The whole status. The caller frees it. */
cJSON *secrets_status_build(const struct secrets_status *status, const cJSON *resource, int64_t now_us);
void secrets_status_done(struct secrets_status *status);
