/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the log of a hook's pod with the user's permissions. A log can hold secrets and control characters:
 * show it only to the user, and escape it. */
#pragma once

#include "ctl/session.h"

typedef void hook_log_line(void *context, const char *line);

/* Passes the last lines to `each`. A very long line comes in pieces. */
int hook_log_tail(struct ctl_server *server, const cJSON *pod, hook_log_line *each, void *context,
                  struct error **err);
/* The same for all lines, until the container stops or the session is over. */
int hook_log_follow(const struct ctl_session *session, const cJSON *pod, hook_log_line *each, void *context,
                    struct error **err);
