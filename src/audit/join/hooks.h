/* SPDX-License-Identifier: Apache-2.0
 *
 * The attempts of hooks: a NeoSet's, those of `neosetctl run-hook`, and a GitLabCore's. */
#pragma once

#include "audit/join/activities.h"
#include "audit/join/operation.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"
#include "audit/load/record.h"
#include "audit/load/values.h"

enum attempt_result {
    ATTEMPT_UNKNOWN, /* the journals that were read end first */
    ATTEMPT_RUNNING,
    ATTEMPT_ABANDONED,
    ATTEMPT_SUCCEEDED,
    ATTEMPT_POSTPONED,
    ATTEMPT_FAILED,
};

struct hook_attempt {
    const char *namespace, *owner;
    const char *hook;                 /* "afterUpdate"; of a GitLabCore, "Job/NAME" */
    const char *pod;                  /* the replica that it ran for; NULL for a GitLabCore */
    const char *runner_kind, *runner; /* the Pod or Job that ran it */
    const char *actor;                /* who began its operation */
    const char *cluster;
    const char *failure, *cause; /* the whole message, and its part after the name of the hook; or NULL */
    int number, exit_code;
    enum attempt_result result;
    bool is_manual, is_for_eviction;
    int64_t waited_us; /* how long that eviction had waited by the result, or 0 */
    int64_t begun_us;
    int64_t ended_us; /* without a result: the last time at which it is known to have run */
    enum bound bound;
    struct run_ref observer;   /* the last run that saw it running */
    struct part_ref operation; /* the first part of the operation in which it began */
};

/* In the order of their operations. */
struct hook_attempts {
    struct hook_attempt *items;
    size_t count;
    size_t first_recent; /* no later operation can continue an attempt before this one */
    struct arena arena;
};

/* Operations must come oldest first, because an attempt can continue in the next one. */
void hooks_add(struct hook_attempts *hooks, const struct audit *audit,
               const struct whole_operation *operation, const struct activities *activities);
/* The same, but it reads the activities. */
int hooks_read_operation(struct hook_attempts *hooks, const struct audit *audit,
                         const struct whole_operation *operation, struct error **err);
/* Those of all operations that were under way in the filter's range. Call hooks_done() in any case. */
int hooks_read(struct audit *audit, const struct audit_filter *filter, struct hook_attempts *ret,
               struct error **err);
void hooks_done(struct hook_attempts *hooks);

/* The newest attempt that this pod ran, or NULL. */
struct hook_attempt *hooks_find_runner(const struct hook_attempts *hooks, const char *namespace,
                                       const char *runner);
/* The start of a failover or of an overlap, as far as a hook can explain it. */
struct label_move {
    const char *namespace, *owner;
    const char *from; /* the former primary, or NULL */
    int64_t at_us;
    bool went_down; /* that pod did, and did not just lose its label */
    bool is_in_rollout;
};
struct label_move label_move_of_failover(const struct failover *failover);
struct label_move label_move_of_overlap(const struct overlap *overlap);
/* False unless the event stands for a failover or an overlap. */
bool label_move_of_event(const struct whole_operation *event, struct label_move *ret);

/* The attempt that ran during a change of primary, or for the former primary just before it; or NULL. */
const struct hook_attempt *hooks_find_cause(const struct hook_attempts *hooks,
                                            const struct label_move *change);
/* Whether that attempt explains the change, and did not only run at the same time. */
bool hook_moved_primary(const struct hook_attempt *attempt, const struct label_move *change);
/* Whose process started it. */
static inline const char *hook_attempt_starter(const struct hook_attempt *attempt)
{
    return attempt->is_manual ? attempt->actor : ACTOR_CONTROLLER;
}
