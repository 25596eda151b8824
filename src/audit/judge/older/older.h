/* SPDX-License-Identifier: Apache-2.0
 *
 * All rules for journals up to 0.8, which have no states of members. They have only the notes of outages,
 * each with a count of the Ready pods at its start and its end.
 *
 * These functions make the same levels and signs from those notes that later journals get from their states.
 * So the stages `tell` and `render` do not know of this folder. Each does nothing for a time that has states.
 */
#pragma once

#include "audit/join/operation.h"
#include "audit/judge/incidents.h"

/* A time in which a workload's count of Ready pods could change without a note. */
struct blind_time {
    struct workload_time time;
    int ready_after; /* or NOT_KNOWN */
};

/* What the operations say about the times without states. Initialize as {0}. */
struct older {
    struct blind_time *blind_times;
    size_t blind_count;
};

/* levels.c */
/* Call it for each operation. */
void older_add_blind_time(struct older *older, struct incidents *incidents,
                          const struct whole_operation *operation);
/* After all operations: sets incidents->noted_levels, and frees what `older` holds. */
void older_count_ready(struct older *older, struct incidents *incidents);

/* scales.c */
/* Adds a scale in which a new pod failed to incidents->failed_scales. */
void older_add_failed_scale(struct incidents *incidents, const struct whole_operation *scale);

/* rules.c */
/* Whether an outage is a sign of an incident, by its own row. */
bool older_outage_is_bad(const struct pod_outage *outage);
/* Whether this fault is a sign only if the user then rolls back. Its sign gets `needs_undo`. */
bool older_fault_needs_undo(const struct incidents *incidents, const struct whole_operation *operation,
                            const struct fault *fault);
/* Decides the signs with `needs_undo`. The actions must be sorted. */
void older_judge_signs(struct incidents *incidents);
/* Whether a release had worked, by the record of its rollout. */
bool older_release_had_worked(const struct action *release);
