/* SPDX-License-Identifier: Apache-2.0
 *
 * The key that identifies a step in the cluster. */
#pragma once

#include <stdint.h>

/* In the detail of an intent that retention began again (write/carry.h). */
#define JOURNAL_DETAIL_FIRST_KEY "first_key"
#define JOURNAL_DETAIL_CONTINUES "continues"
#define JOURNAL_DETAIL_CARRIED_ATTEMPTS "carried_attempts"

/* "<nonce>-<seq>" of the step's first intent. nonce is that of this intent's run, or NULL if it is not known.
 * detail may be NULL. The caller frees the result. */
char *journal_step_key(const char *nonce, int64_t seq, const char *detail);
