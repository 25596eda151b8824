/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the log of a pod with the user's permissions. A log can hold secrets and control characters:
 * show it only to the user, and escape it. */
#pragma once

#include "ctl/shared/session.h"

typedef void pod_log_line(void *context, const char *line);

struct pod_log_part {
    const char *container; /* NULL: the pod's only one */
    bool is_previous;      /* of the container's run before this one */
    int lines;             /* from the end */
    int64_t since_us;      /* no line from before this time; 0: no limit */
};

/* Passes the last lines to `each`. A very long line comes in pieces. */
int pod_log_tail(struct ctl_server *server, const cJSON *pod, const struct pod_log_part *part,
                 pod_log_line *each, void *context, struct error **err);
/* The same for a hook's pod. */
int hook_log_tail(struct ctl_server *server, const cJSON *pod, pod_log_line *each, void *context,
                  struct error **err);
/* The same for all lines, until the container stops or the session is over. */
int hook_log_follow(const struct ctl_session *session, const cJSON *pod, pod_log_line *each, void *context,
                    struct error **err);
