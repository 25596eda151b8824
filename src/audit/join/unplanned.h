/* SPDX-License-Identifier: Apache-2.0
 *
 * Outages and troubles outside any operation, such as an OOM kill. See unplanned_find(). */
#pragma once

#include "audit/join/operation.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"

/* The one whose first note is part.id. -ERROR_NOT_FOUND. Call operation_done() in any case. */
int unplanned_read(struct audit *audit, struct part_ref part, struct whole_operation *ret,
                   struct error **err);

/* The event for one of these notes' failovers, which has their strings. Call operation_done() on it. */
struct whole_operation failover_event(struct notes *notes, const struct failover *failover);
/* Each failover and overlap, and each outage and trouble outside any operation, in the shape of an operation
 * without steps, oldest first. Its id is that of its first note, and its strings belong to notes.  */
struct whole_operation *unplanned_find(struct notes *notes, size_t *ret_count);

void unplanned_free(struct whole_operation *events, size_t count);
