/* SPDX-License-Identifier: Apache-2.0
 *
 * Skips the objects that keep crashing this replica (README.md, "Skipped objects"). No watch delivers such
 * an object, so ask here before taking one for absent. */
#pragma once

#include "base/time_text.h"
#include "control/manager/crashes.h"

/* The reasons of the Events. The leader repeats the first for as long as it holds. */
#define SKIPPED_REASON "ObjectSkipped"
#define SKIPPED_END_REASON "ObjectRetried"
#define SKIPPED_REPEAT_US (60 * US_PER_S)

bool manager_skips(const struct manager *manager, const struct kube_ref *object);
/* The same, but false already while the watches relist for a retry. */
bool manager_hides(const struct manager *manager, const struct kube_ref *object);
/* The next skipped object of the namespace, or NULL. Begin with previous NULL. */
struct suspect *skipped_next(const struct manager *manager, const char *namespace,
                             const struct suspect *previous);
/* Reports a NeoSet of the same namespace as skipped too, for as long as the suspect is. */
void skipped_add_dependent(struct suspect *suspect, const char *name, const char *uid);
