/* SPDX-License-Identifier: Apache-2.0
 *
 * Outages and troubles outside any operation, such as an OOM kill. */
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
 * without steps. Its id is that of its first note. */
struct unplanned {
    struct whole_operation *items;
    size_t count;
    struct arena arena;
};

/* It takes over the strings of the notes. */
void unplanned_add(struct unplanned *events, struct notes *notes);
/* Oldest first. */
void unplanned_sort(struct unplanned *events);
void unplanned_done(struct unplanned *events);
