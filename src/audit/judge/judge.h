/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs the rules of this stage in their order, on what the journals have for a filter. */
#pragma once

#include "audit/judge/releases.h"
#include "audit/load/journals.h"

struct incidents; /* see incidents.h */

/* The incidents of the filter's workloads that overlap its time range. Call incidents_done() in any case. */
int incidents_read(struct audit *audit, const struct audit_filter *filter, struct incidents *incidents,
                   struct error **err);
void incidents_done(struct incidents *incidents);

/* These fill an empty table, for a report that needs no incidents. The first covers the operations that the
 * filter selects, from the newest on if is_newest_first. Call releases_done() in any case. */
int releases_read(struct audit *audit, const struct audit_filter *filter, bool is_newest_first,
                  struct releases *releases, struct error **err);
int releases_read_one(struct audit *audit, struct part_ref operation, struct releases *releases,
                      struct error **err);
