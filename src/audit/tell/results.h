/* SPDX-License-Identifier: Apache-2.0
 *
 * How a user's change ended, in words: "completed", "rolled back, after Error", or "2 of 3 PVCs have 2Gi". */
#pragma once

#include "audit/judge/incidents.h"

/* NULL for an edit that takes effect at once, such as a pause. The caller frees it. */
char *action_result_text(const struct incidents *incidents, const struct action *action);
/* When that result came, or 0 if it has no time. */
int64_t action_result_us(const struct incidents *incidents, const struct action *action);
