/* SPDX-License-Identifier: Apache-2.0
 *
 * The Helm values of a GitLabCore. No I/O. */
#pragma once

#include "base/json.h"

/* Merges, lowest first: defaults, what the fields of spec imply, spec.chart.values, and the overrides that no
 * user can undo. Maps merge, lists replace, nulls reach Helm. The tree is the caller's. */
cJSON *chart_values(const cJSON *spec);
