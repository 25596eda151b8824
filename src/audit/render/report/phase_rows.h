/* SPDX-License-Identifier: Apache-2.0
 *
 * The table `phases`, which has a row for each phase of a time in which a desired pod did not serve. */
#pragma once

#include "audit/judge/incidents.h"
#include "audit/render/report/sorted_rows.h"

extern const struct audit_sheet audit_phase_sheet;

/* Those of the filter's objects that overlap its range. */
void phases_add_rows(struct sorted_rows *rows, const struct incidents *incidents,
                     const struct audit_filter *filter);
