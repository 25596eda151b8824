/* SPDX-License-Identifier: Apache-2.0
 *
 * One row of a journal: an entry, an operation, a step or a wait. */
#pragma once

#include "audit/audit.h"

enum record_kind { RECORD_ENTRY, RECORD_OPERATION, RECORD_STEP, RECORD_WAIT };

/* One of the four, borrowed for the callback. */
struct record { // NOLINT(bugprone-tagged-union-member-count): row is any of the four
    enum record_kind kind;
    const struct audit_journal *journal;
    int64_t seq;   /* of the entry, the begin entry, the intent */
    int64_t at_us; /* of the same */
    union {
        const void *row;
        const struct journal_entry *entry;
        const struct journal_operation_record *operation;
        const struct journal_step_record *step;
        const struct journal_wait_record *wait;
    };
};

/* True to go on. */
typedef bool record_each(void *context, const struct record *record);
/* Deep copies, each one piece of memory (free). */
struct journal_entry *record_copy_entry(const struct journal_entry *entry);
struct journal_operation_record *record_copy_operation(const struct journal_operation_record *operation);
struct journal_step_record *record_copy_step(const struct journal_step_record *step);
struct journal_wait_record *record_copy_wait(const struct journal_wait_record *wait);
struct journal_run_record *record_copy_run(const struct journal_run_record *run);

/* For journal_read_entries(): each takes the first entry. The context is an int64_t, a bool, or the place for
 * its record_detail(). */
bool record_take_time(void *at_us, const struct journal_entry *entry);
bool record_take_found(void *is_found, const struct journal_entry *entry);
bool record_take_detail(void *detail, const struct journal_entry *entry);
/* The same for journal_read_operations(). The context is a bool, or the place for a deep copy. */
bool record_take_operation_found(void *is_found, const struct journal_operation_record *operation);
bool record_take_operation(void *copy, const struct journal_operation_record *operation);

/* How it ended; of one that is open whether it has failed already. Static, or the operation's. */
const char *audit_outcome_text(const struct journal_operation_record *operation);

/* Whether the period touches the filter's time range. until_us 0: it has not ended. */
bool record_overlaps(const struct audit_filter *filter, int64_t since_us, int64_t until_us);
/* Whether the history of such an object is outside other objects' operations. */
bool record_is_owner(const char *kind);
/* A NeoSet or a StatefulSet. Takes NULL. */
bool record_has_pods(const char *kind);
/* As --outcome selects; NULL matches all. */
bool record_has_outcome(const struct journal_operation_record *operation, const char *outcome);
/* The parsed detail, which the caller frees; NULL if there is none or it is not JSON. */
cJSON *record_detail(const struct journal_entry *entry);

/* A copy of the string at that key of a detail, or NULL. */
static inline const char *record_keep(struct arena *arena, const cJSON *detail, const char *key)
{
    return arena_copy_text(arena, json_str(detail, key));
}

bool resize_is_of_statefulset(const struct journal_operation_record *record);
/* Of `neosetctl resize expand`, whatever its object is. */
bool resize_is_expansion(const struct journal_operation_record *record);
/* Either of these. Such a resize stores its sizes as "data=1Gi (uid U)", and another process can continue it.
 * A NeoSet's own resize does neither. */
bool resize_is_resumable(const struct journal_operation_record *record);

bool kind_is_edit(const char *kind);

/* The outcome of an operation that another leader took over, when that leader's part was not read. */
#define OUTCOME_HANDED_OVER "handed-over"
/* The actor of a controller's steps. */
#define ACTOR_CONTROLLER "neoset-controller"
/* Kinds of what happened outside any operation. */
#define UNPLANNED_OUTAGE "outage"
#define UNPLANNED_TROUBLE "trouble"
#define UNPLANNED_FAILOVER "failover"
#define UNPLANNED_NO_PRIMARY "no-primary"
#define UNPLANNED_OVERLAP "overlap"

static inline bool kind_is_failover(const char *kind)
{
    return str_equal(kind, UNPLANNED_FAILOVER) || str_equal(kind, UNPLANNED_NO_PRIMARY);
}

/* owner is Kind/name. Kubernetes manages the pods of such a workload. */
static inline bool owner_is_statefulset(const char *owner)
{
    return owner && str_starts_with(owner, "StatefulSet/");
}
