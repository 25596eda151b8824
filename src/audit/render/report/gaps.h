/* SPDX-License-Identifier: Apache-2.0
 *
 * Tells the reader of a table which times it lacks. */
#pragma once

#include "audit/join/gaps.h"

/* Makes remarks of the gaps in the filter's range, with one for all the times that were not recorded. */
int gaps_say(struct audit *audit, const struct audit_filter *filter, struct error **err);

/* The same, for a caller that needs the gaps too. */
int gaps_say_and_pass(struct audit *audit, const struct audit_filter *filter, gap_each *each, void *context,
                      struct error **err);
/* As gaps_say(), and says so if the range has a time that a recorder reconstructed when it began. */
int gaps_say_for_export(struct audit *audit, const struct audit_filter *filter, struct error **err);
