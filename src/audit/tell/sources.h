/* SPDX-License-Identifier: Apache-2.0
 *
 * Turns each kind of record into its events. None of these reads a journal or filters. */
#pragma once

#include "audit/join/activities.h"
#include "audit/join/hooks.h"
#include "audit/join/members/members.h"
#include "audit/join/operation.h"
#include "audit/join/restarts.h"
#include "audit/load/member_notes.h"
#include "audit/load/notes.h"
#include "audit/tell/event.h"
#include "control/step.h"

/* The edit that it stands for, or the one that began it if at_us is before its start. */
void events_add_edit(struct events *events, const struct whole_operation *operation, int64_t at_us);
/* Its start and its end. */
void events_add_operation(struct events *events, const struct whole_operation *operation);
/* The only event of an operation with was_refused. */
void events_add_refused_request(struct events *events, const struct whole_operation *request);
void events_add_wait(struct events *events, const struct whole_operation *operation,
                     const struct activity *wait);
void events_add_hook(struct events *events, const struct hook_attempt *attempt);
void events_add_outage(struct events *events, const struct pod_outage *outage, const struct members *members);
void events_add_failover(struct events *events, const struct failover *failover,
                         const struct hook_attempts *hooks);
void events_add_overlap(struct events *events, const struct overlap *overlap,
                        const struct hook_attempts *hooks);
void events_add_notice(struct events *events, const struct noted_notice *notice);
void events_add_warning(struct events *events, const struct members *members,
                        const struct member_warning *warning);
void events_add_members(struct events *events, const struct members *members);
void events_add_restart(struct events *events, const struct restart *restart, const struct sheet_look *look);

/* The operation's later activities follow `step`, up to `end`. */
void events_add_step(struct events *events, const struct whole_operation *operation,
                     const struct activity *step, const struct activity *end);
/* Whether every step of this kind is either an event or listed as bookkeeping. */
bool events_cover_step(enum step_kind kind);
/* "failed its readiness probe". The caller frees it. */
char *warning_verb(const struct member_warning *warning);
/* The component that announced this pod's eviction at about this time, or NULL. */
const char *members_find_evictor(const struct members *members, const char *uid, int64_t at_us);
