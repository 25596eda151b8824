/* SPDX-License-Identifier: Apache-2.0
 *
 * A member's state can be of any age, so no time range selects the notes that tell it. This finds them
 * with a glance at each, because parsing them is what takes the time. */
#pragma once

#include "audit/audit.h"

typedef void nearby_each(void *context, int64_t seq, const char *namespace, const char *pod);

/* Passes the `member` notes of the range's namespace from which the states in its time range follow, with
 * their starts and ends. */
int nearby_find_states(const struct audit_journal *journal, const struct audit_filter *range,
                       nearby_each *each, void *context, struct error **err);
