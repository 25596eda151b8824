/* SPDX-License-Identifier: Apache-2.0
 *
 * A request is what one command was asked to do. It has an operation for each object, and `continue` resumes
 * or cancels them together. Each operation's detail stores it. No I/O. */
#pragma once

#include "base/json.h"

/* Zeroed for a command with one object. */
struct ctl_request {
    char *id;
    char **resizes; /* "NAMESPACE/NAME" of its StatefulSets; only a resize's detail has them */
    size_t resize_count;
};

/* detail may be NULL. */
struct ctl_request ctl_request_read(const cJSON *detail);
void ctl_request_write(const struct ctl_request *request, const char *operation_kind, cJSON *detail);
void ctl_request_done(struct ctl_request *request);

void ctl_request_add_resize(struct ctl_request *request, const char *namespace, const char *name);
bool ctl_request_resizes(const struct ctl_request *request, const char *namespace, const char *name);
bool ctl_request_is_same(const struct ctl_request *a, const struct ctl_request *b);
