/* SPDX-License-Identifier: Apache-2.0
 *
 * An adoption, its undo and a resize each delete a set, and transfer its pods to a new one. That leaves
 * several operations: the command's own, the deletion, and what the new set began with. Its user did one
 * thing. */
#pragma once

#include "audit/judge/incidents.h"

/* Sets action->transfer. */
void transfers_describe(struct incidents *incidents, const struct whole_operation *operation,
                        struct action *action);
/* Leaves one action of each transfer for each of its workloads, and marks all but one of its operations in
 * the table of releases. The actions must be sorted. */
void transfers_join(struct incidents *incidents);
