/* SPDX-License-Identifier: Apache-2.0
 *
 * For `why`: which pods of a StatefulSet are down, and which of them holds up a rollback. No I/O. */
#pragma once

#include "ctl/status/report.h"

/* pods are those of the namespace. Adds a finding for each pod that is down. If one is down or keeps
 * crashing, returns a sentence and sets *ret_next to a command, and the caller frees both. Otherwise returns
 * NULL. */
char *ctl_find_down_pods(const cJSON *set, const cJSON *pods, int64_t now_us, struct findings *findings,
                         char **ret_next);
