/* SPDX-License-Identifier: Apache-2.0
 *
 * Operations as the reports show them: with their verdicts, their outages and their troubles. `releases` may
 * be NULL if the caller shows no verdict. */
#pragma once

#include "audit/join/operation.h"
#include "audit/join/operations.h"
#include "audit/judge/releases.h"
#include "audit/load/notes.h"

/* Completes an operation from join/operations.h. Call it once. */
int operation_judge(const struct audit *audit, const struct releases *releases,
                    struct whole_operation *operation, struct error **err);
/* Each operation that matches, once. Times select by start, unless filter->overlaps is set. */
int operations_each_judged(struct audit *audit, const struct releases *releases,
                           const struct audit_filter *filter, bool newest_first, operation_each *each,
                           void *context, struct error **err);

/* Each failover outside a rollout that matches, as an event, oldest first; the others are in their rollout's
 * notes. Times select as in operations_each_judged(). each must not keep the event. */
int failovers_each(struct audit *audit, const struct audit_filter *filter, operation_each *each,
                   void *context, struct error **err);

/* operations_each_judged(), newest first. A filter for trouble, a reason or one of UNPLANNED_* also finds
 * what happened outside any operation; that takes a scan of the time range. each must not keep the operation.
 */
int operations_each_event(struct audit *audit, const struct releases *releases,
                          const struct audit_filter *filter, operation_each *each, void *context,
                          struct error **err);
