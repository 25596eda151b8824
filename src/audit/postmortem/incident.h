/* SPDX-License-Identifier: Apache-2.0
 *
 * Everything that one postmortem shows, read from the journals. Lists are oldest first, times are wall-clock
 * microseconds, and no text is escaped. */
#pragma once

#include "audit/model/model.h"
#include "audit/postmortem/postmortem.h"
#include "audit/query/records.h"

/* Reading stops after the operation that reaches either limit, newest first. */
enum { INCIDENT_OPERATIONS_MAX = 200, INCIDENT_WIDE_OPERATIONS_MAX = 2000, INCIDENT_STEPS_MAX = 20000 };
enum { INCIDENT_RANK_MAX = 32 };

/* A step or a wait. */
struct activity {
    const struct audit_journal *journal;
    struct journal_step_record *step; /* one of the two */
    struct journal_wait_record *wait;
    const struct journal_entry *begin;
    int64_t end_us;         /* of an open one: the last time at which it is known to be open */
    enum model_bound bound; /* of a wait's length */
};

/* A trouble, a failure, a recreation, or a write that did not succeed at once. */
struct problem {
    int64_t at_us;
    const char *object, *name;
    const char *label; /* "CrashLoopBackOff", "write rejected" */
    char *text;
    enum sheet_tone tone; /* TONE_BAD, or TONE_WARN if it needs no action by itself */
    const char *namespace;
    struct model_part operation; /* the part that it belongs to; id 0: none */
};

#define PROBLEM_LONG_WAIT "long wait"
#define PROBLEM_HOOK_FAILED "hook failed"

/* The time that one NeoSet lacked pods or a primary, within the range. */
struct downtime {
    const char *namespace, *owner;
    int64_t none_ready_us, below_desired_us;
    size_t outage_count;
    enum model_bound bound;
    const char *reasons; /* the distinct ones of its outages */
    int64_t no_primary_us;
    size_t failover_count; /* times that another pod became the primary */
    enum model_bound primary_bound;
};

/* A change of leader. A restart is one too. */
struct restart {
    int64_t since_us; /* the last entry of the previous leader */
    int64_t until_us; /* the next leader took over */
    const char *previous, *next;
    const char *how;        /* the previous term ended, such as "stopped" or "died" */
    enum model_bound bound; /* an idle controller writes nothing, so only a clean stop is exact */
    bool skips_leader;      /* a controller whose journal was not read led in between */
};

/* The number of Ready pods during a time. Times that no level covers are unknown. */
struct ready_level {
    int64_t since_us, until_us;
    int ready, replicas;
};

/* The pod of a NeoSet's hook, and the replica that it ran for. */
struct hook_pod_target {
    const char *hook_pod, *target;
};

struct incident {
    struct audit *audit;
    struct audit_filter scope; /* the objects and the time range; 0 leaves an end open */
    int64_t first_us, last_us; /* the part of the range in which something happened; 0 if nothing did */
    int64_t known_until_us;    /* now if a journal is in use, else the newest entry */
    int64_t cut_us;            /* operations that began before this were left out at a limit; else 0 */
    bool lacks_outages;        /* they were not recorded for all or part of the scope */
    bool is_about_operation;
    struct model_operation asked; /* if that is not an operation; the scope points into it */
    /* The operation or unplanned event that was asked for, or else the worst one. NULL if there is none. */
    const struct model_operation *focus;
    struct model_notes notes;

    struct model_operation *operations;
    struct model_operation *unplanned; /* see model_find_unplanned() */
    struct downtime *downtimes;        /* worst first */
    struct activity *activities;
    struct problem *problems;
    struct restart *restarts;
    struct model_gap *gaps;
    struct ready_level *levels;
    struct hook_pod_target *hook_pods; /* by name */
    const char **caveats;              /* sentences on what the journals do not cover */
    size_t operation_count, activity_count, problem_count, restart_count, gap_count, level_count,
        caveat_count, unplanned_count, downtime_count, hook_pod_count;
    struct arena arena;
};

/* Errors: as audit_postmortem. Call incident_done in any case. */
int incident_read(struct audit *audit, const struct postmortem_request *request, struct incident *ret,
                  struct error **err);
void incident_done(struct incident *incident);

/* The steps of incident_read that have their own files. */
int incident_read_restarts(struct incident *incident, struct error **err);
void incident_find_hook_pods(struct incident *incident);
void incident_find_problems(struct incident *incident);
void incident_count_ready(struct incident *incident);
void incident_sum_downtime(struct incident *incident);
void incident_find_caveats(struct incident *incident);

/* It covers several objects. */
static inline bool incident_is_wide(const struct incident *incident)
{
    return !incident->scope.object;
}

static inline bool incident_overlaps(const struct incident *incident, int64_t since_us, int64_t until_us)
{
    return until_us >= incident->scope.since_us &&
           (incident->scope.until_us == 0 || since_us < incident->scope.until_us);
}

static inline int64_t incident_known_until_us(const struct incident *incident,
                                              const struct audit_journal *journal)
{
    return journal->meta->lives ? incident->audit->now_us : journal->meta->head_at_us;
}

static inline int64_t incident_end_us(const struct incident *incident,
                                      const struct model_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    const struct audit_journal *last = operation->parts[operation->part_count - 1].journal;
    const struct model_notes *notes = &operation->notes;
    if (model_failover_of(operation))
        return model_failover_of(operation)->up_us;
    if (model_overlap_of(operation))
        return model_overlap_of(operation)->up_us;
    if (operation->is_unplanned)
        return MAX(record->begun_us, notes->outage_count ? notes->outages[notes->outage_count - 1].up_us : 0);
    return MAX(record->begun_us,
               record->ended_us ? record->ended_us : incident_known_until_us(incident, last));
}

/* Positive if a matters more to a review than b: by the kind of harm, then by outage, then the newer. */
int incident_compare_severity(const struct model_operation *a, const struct model_operation *b);
/* The operation that has this part, or NULL. */
const struct model_operation *incident_find_operation(const struct incident *incident,
                                                      struct model_part part);
/* The undo that took a rollout back before any other rollout of its object began, or NULL. */
const struct model_operation *incident_find_undo(const struct incident *incident,
                                                 const struct model_operation *rollout);
/* How many operations matter more, up to INCIDENT_RANK_MAX. */
size_t incident_rank(const struct incident *incident, const struct model_operation *operation);

/* For a hook's pod, the replica that it ran for, or NULL if that is unknown. Any other pod is its own. */
const char *incident_replica_of(const struct incident *incident, const char *pod);
/* The replica whose hook this step records as failed, or NULL. Only the step's reason tells. */
const char *incident_failed_hook_target(struct incident *incident, const struct journal_entry *intent);

/* A fingerprint begins with the purpose of its step, such as "retry/". */
bool entry_has_fingerprint(const struct journal_entry *intent, const char *prefix);

/* Not one of the waits that only store a failure or a retry count. */
static inline bool activity_is_waiting(const struct activity *activity)
{
    return activity->wait && !str_equal(activity->begin->action, JOURNAL_WAIT_FAILED) &&
           !str_starts_with(activity->begin->action, "retried-");
}

#define SORT(list, count, compare) ((count) > 1 ? qsort((list), (count), sizeof *(list), (compare)) : (void)0)
