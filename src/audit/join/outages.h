/* SPDX-License-Identifier: Apache-2.0
 *
 * Joins the notes of all journals into whole outages, and links the troubles with them. */
#pragma once

#include "audit/join/members/members.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"

/* Joins the notes into outages, looks up their missing ends in all journals, and sorts by time. */
int notes_finish(struct audit *audit, struct notes *notes, struct error **err);
/* As notes_read_failovers(). It skips the entries of operations, which are most of a journal. */
int notes_read_failovers_outside_rollouts(struct audit *audit, const struct audit_filter *filter,
                                          struct notes *ret, struct error **err);
/* The distinct troubles, such as "Error (exit code 3), CrashLoopBackOff", or NULL. The caller frees it. */
char *notes_reason(const struct notes *notes, bool with_outages, bool with_stall);

/* The outages that overlap the filter's time range and the troubles within it, with or without an operation.
 * The filter's object is a pod or its owner. The outages are as their notes have them, so a report
 * needs releases_replace_outages() too. Call notes_done() in any case. */
int notes_read(struct audit *audit, const struct audit_filter *filter, struct notes *ret, struct error **err);
/* The same, with the states of those members and of their workloads, which decide the outages. Call
 * members_done() in any case. */
int notes_read_with_members(struct audit *audit, const struct audit_filter *filter, struct notes *ret,
                            struct members *ret_members, struct error **err);
/* The same if only the failovers and overlaps are wanted. */
int notes_read_failovers(struct audit *audit, const struct audit_filter *filter, struct notes *ret,
                         struct error **err);

/* Call it again after a change of the outages. */
void notes_link_troubles(struct notes *notes);
