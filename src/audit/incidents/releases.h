/* SPDX-License-Identifier: Apache-2.0
 *
 * One verdict for each release: which outages were its own, whether it worked, and whether it was taken back.
 * The results are findings; see model/findings.h. */
#pragma once

#include "audit/incidents/incidents.h"

/* Call one of these before reading operations for a report. The first covers those that the filter selects,
 * from the newest on if is_newest_first. */
int releases_read(struct audit *audit, const struct audit_filter *filter, bool is_newest_first,
                  struct error **err);
int releases_read_one(struct audit *audit, struct model_part operation, struct error **err);

/* The steps of incidents_read(). */
/* The last rollout of the state's workload until at_us, or NULL. With a revision, it must be of that. */
const struct action *releases_find_rollout(const struct incidents *incidents, const struct noted_state *state,
                                           const char *revision, int64_t at_us);
/* Gives the outage to the rollout on whose revision the member returned. */
void releases_claim_outage(struct incidents *incidents, const struct member_down *down);
/* A rollback after until_us does not count. */
void releases_judge(struct incidents *incidents, int64_t until_us);
/* Whether a verdict or an outage can depend on what lies outside the window. */
bool releases_mark_partial(const struct incidents *incidents, const struct audit_filter *window);
