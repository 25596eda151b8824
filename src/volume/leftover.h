/* SPDX-License-Identifier: Apache-2.0
 *
 * Removes the Namespace from the owners of PVCs (retention.h) after a resize that ended without doing so.
 * Only its backup shows that a resize is running, and that is written after the owner. So the StatefulSet
 * must first have existed for a while without a backup, and without another PVC getting the owner. */
#pragma once

#include "control/manager/manager.h"

struct leftovers;

/* after_us: that while; 0 turns the removal off. The manager owns the result. */
struct leftovers *leftovers_add(struct manager *manager, int64_t after_us);
/* It has no watch of its own. Pass it each PVC that has changed, and each ControllerRevision that is deleted.
 */
void leftovers_claim_seen(struct leftovers *leftovers, const cJSON *claim);
void leftovers_revision_gone(struct leftovers *leftovers, const cJSON *revision);
