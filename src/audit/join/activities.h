/* SPDX-License-Identifier: Apache-2.0
 *
 * The steps and waits of an operation, from all its parts. */
#pragma once

#include "audit/join/operation.h"
#include "audit/load/record.h"
#include "audit/load/values.h"

struct activity {
    const struct audit_journal *journal;
    struct journal_step_record *step; /* one of the two */
    struct journal_wait_record *wait;
    const struct journal_entry *begin;
    int64_t end_us;    /* of an open one: the last time at which it is known to be open */
    enum bound bound;  /* of a wait's length; BOUND_AT_MOST if another leader took over */
    const char *actor; /* that began its part; the operation owns it */
};

struct activities {
    struct activity *items;
    size_t count;
};

/* Oldest first. With a name, only those of that target. Call activities_done() in any case. */
int activities_read(const struct audit *audit, const struct whole_operation *operation, const char *name,
                    struct activities *ret, struct error **err);
/* The same for the waits that belong to no operation, such as a NeoSet's for its storage. */
int activities_read_loose(const struct audit *audit, const struct audit_filter *scope, struct activities *ret,
                          struct error **err);
void activities_done(struct activities *activities);
int activities_compare(const void *a, const void *b);

/* When the wait held its operation back no longer. Up to 0.11, a wait for OnDelete lasted until its rollout
 * had completed, although the hold had ended when the last old pod went down. */
int64_t wait_hold_end_us(const struct whole_operation *rollout, const struct activity *wait);

/* Whose process wrote it: ACTOR_CONTROLLER, the user of neosetctl, or NULL if unknown. The caller frees it.
 */
char *activity_writer(const struct activity *activity);

/* A fingerprint begins with the purpose of its step, such as "retry/". */
bool entry_has_fingerprint(const struct journal_entry *intent, const char *prefix);

static inline bool activity_is_applied(const struct activity *activity)
{
    return activity->step && activity->step->has_outcome && activity->step->outcome.kind == JOURNAL_APPLIED;
}

/* Not one of the waits that only store a failure or a retry count. */
static inline bool activity_is_waiting(const struct activity *activity)
{
    return activity->wait && !str_equal(activity->begin->action, JOURNAL_WAIT_FAILED) &&
           !str_starts_with(activity->begin->action, "retried-");
}

/* As records_read(), but each wait has the end that all journals together show. */
int activities_each_wait(struct audit *audit, const struct audit_filter *filter, record_each *each,
                         void *context, struct error **err);
