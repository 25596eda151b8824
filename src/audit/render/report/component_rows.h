/* SPDX-License-Identifier: Apache-2.0
 *
 * The table `components`, which has a row for each outage of a GitLabCore's component. */
#pragma once

#include "audit/judge/incidents.h"
#include "audit/render/report/sorted_rows.h"

extern const struct audit_sheet audit_component_sheet;

/* Those of the filter's objects that overlap its range. */
void components_add_rows(struct sorted_rows *rows, const struct incidents *incidents,
                         const struct audit_filter *filter);
