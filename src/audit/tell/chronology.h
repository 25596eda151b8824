/* SPDX-License-Identifier: Apache-2.0
 *
 * The events of some objects over a time range, across journals. The caller adds the operations, oldest
 * first. So a postmortem reads them only once, and an export holds only the events that it cannot print yet.
 */
#pragma once

#include "audit/join/activities.h"
#include "audit/join/gaps.h"
#include "audit/join/hooks.h"
#include "audit/join/operation.h"
#include "audit/join/restarts.h"
#include "audit/judge/incidents.h"
#include "audit/load/notes.h"
#include "audit/tell/event.h"

struct chronology {
    struct audit *audit;
    /* With `overlaps`, a state that began before the range counts if it lasted into it. */
    const struct audit_filter *scope;
    const struct notes *notes;
    const struct incidents *incidents;
    struct events events;
    struct hook_attempts hooks;
    struct restarts restarts;

    /* What has its events already. */
    size_t next_outage, next_failover, next_overlap, next_trouble, next_notice, next_hook;
    size_t first_cause;  /* no earlier hook can explain a change of primary that is still to come */
    size_t next_restart; /* the first whose new leader may still record edits */
    bool *told_troubles; /* by their operations */
    struct deleted_pod *deleted_pods; /* by a step */
};

/* scope, notes and incidents are borrowed. Call chronology_done() in any case. */
int chronology_begin(struct audit *audit, const struct audit_filter *scope, const struct notes *notes,
                     const struct incidents *incidents, struct chronology *ret, struct error **err);
/* waits are from activities_read_loose(). */
void chronology_add_loose_waits(struct chronology *chronology, const struct activities *waits);
/* It also returns the activities that it read. Call activities_done() in any case. */
int chronology_add_operation(struct chronology *chronology, const struct whole_operation *operation,
                             struct activities *ret, struct error **err);
/* An edit that was made in the range while there was no leader is recorded after the range. This adds those
 * of the operations that began at after_us or later. */
int chronology_add_late_edits(struct chronology *chronology, int64_t after_us, struct error **err);
/* A gap_each. */
void chronology_add_gap(void *context, const struct gap *gap);
/* The same for a time that the journals have, but the report leaves out. */
void chronology_add_omission(struct chronology *chronology, const struct gap *gap, const char *text);
/* All operations that began before added_us were added; INT64_MAX if there are no more. Sorts the events,
 * and returns how many of the first ones are final. */
size_t chronology_settle(struct chronology *chronology, int64_t added_us);
void chronology_done(struct chronology *chronology);
