/* SPDX-License-Identifier: Apache-2.0
 *
 * The table `members`, which has a row for each stretch of time that a member spent in one state. */
#pragma once

#include "audit/join/members/members.h"
#include "audit/load/member_notes.h"
#include "audit/render/report/sorted_rows.h"

extern const struct audit_sheet audit_member_sheet;

/* Those of the filter's objects that overlap its range. */
void members_add_rows(struct sorted_rows *rows, const struct members *members,
                      const struct audit_filter *filter);

/* "db:2, exporter:1", and "data-db-0=pv-1 (1Gi)". The caller frees them. */
char *state_images_text(const struct noted_state *state);
char *state_volumes_text(const struct noted_state *state);
/* Of all its containers. */
int64_t state_total_restarts(const struct noted_state *state);
