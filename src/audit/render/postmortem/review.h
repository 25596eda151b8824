/* SPDX-License-Identifier: Apache-2.0
 *
 * Everything that one postmortem shows, read from the journals. Lists are oldest first, times are wall-clock
 * microseconds, and no text is escaped. */
#pragma once

#include "audit/join/activities.h"
#include "audit/join/gaps.h"
#include "audit/join/members/downtime.h"
#include "audit/join/members/members.h"
#include "audit/join/operation.h"
#include "audit/judge/incidents.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"
#include "audit/render/postmortem/postmortem.h"
#include "audit/tell/chronology.h"
#include "audit/tell/event.h"
#include "audit/tell/statements.h"

/* Reading stops after the operation that reaches either limit, newest first. */
enum { REVIEW_OPERATIONS_MAX = 200, REVIEW_WIDE_OPERATIONS_MAX = 2000, REVIEW_STEPS_MAX = 20000 };
enum { REVIEW_RANK_MAX = 32 };

struct review {
    struct audit *audit;
    struct audit_filter scope; /* the objects and the time range; 0 leaves an end open */
    int64_t first_us, last_us; /* the part of the range in which something happened; 0 if nothing did */
    int64_t known_until_us;    /* now if a journal is in use, else the newest entry */
    int64_t cut_us;            /* operations that began before this were left out at a limit; else 0 */
    int64_t asked_since_us;    /* the start of the scope, before such a limit moved it */
    bool lacks_outages;        /* apart from the gaps; see review_lacks_outages() */
    bool lacks_components;     /* a controller that led in the range did not record them */
    bool lacks_record;         /* all of the range is before the journals, after them, or in a restart */
    bool is_about_operation, quotes_logs;
    struct whole_operation asked; /* if that is not an operation; the scope points into it */
    /* The operation or unplanned event that was asked for, or NULL. */
    const struct whole_operation *focus;
    struct notes notes;
    struct chronology chronology;
    struct statements statements; /* about the time that nobody recorded */
    /* Those of the scope; for a rollout, also those until the next release. */
    struct incidents incidents;
    struct incident *ranked;      /* the same, worst first */
    const struct incident *worst; /* the report opens with this, unless it has a focus */
    /* Or else with this, which has no signs. Its owner is the worst workload, or NULL. */
    struct incident range;
    size_t workload_count;               /* those with members */
    size_t name_count;                   /* the same, but an adopted StatefulSet and its NeoSet count once */
    const struct workload *newest;       /* if that is 1: the one that has the pods in the end */
    struct whole_operation next_release; /* after the rollout that was asked for; it has no parts if none */

    struct whole_operation *operations;

    struct downtime *downtimes; /* worst first */
    struct activity *activities;
    const struct event **by_workload; /* all events; see review_events_of() */
    const struct event **problems;    /* the events for the table of errors */
    struct gap *gaps;
    const char **gap_texts; /* one for each */
    const char **caveats;   /* sentences on what the journals do not cover */
    /* A caveat on a time that is in none of the gaps, such as that before the oldest journal. */
    struct blank {
        int64_t since_us, until_us; /* 0: until now */
        const char *text;
    } *blanks;
    size_t blank_count;
    size_t operation_count, activity_count, problem_count, gap_count, caveat_count, downtime_count;
    /* With the workloads that were only starting or at 0 replicas, which come last. */
    size_t downtime_row_count;
    struct arena arena;
};

/* Errors: as audit_postmortem. Call review_done in any case. */
int review_read(struct audit *audit, const struct postmortem_request *request, struct review *ret,
                struct error **err);
void review_done(struct review *review);

/* The steps of review_read that have their own files. */
void review_sum_downtime(struct review *review);
void review_find_range(struct review *review);
void review_index_events(struct review *review);
void review_find_caveats(struct review *review);
/* Drops the operations that neosetctl ran in other clusters, with a caveat. asked.id may be 0. known: see
 * postmortem_request.cluster. */
int review_keep_one_cluster(struct review *review, struct part_ref asked, const char *known,
                            struct error **err);

/* This time of one workload, as a range. */
struct incident review_make_range(const struct review *review, struct workload_time time);
/* Its members were recorded within the scope. */
bool review_has_workload(const struct review *review, const struct workload *workload);
/* The first time in the range in which a controller that the report lacks had its pods, or NULL. */
const struct ready_level *review_find_adoption(const struct review *review, const struct workload *workload);
/* All of it is from --reconstruct. */
static inline bool review_is_reconstructed(const struct review *review)
{
    return review->audit->journals->is_temporary;
}
/* It has a NeoSet or a GitLabCore. */
bool review_has_other_kinds(const struct review *review);
/* A gap concerns this workload, or for NULL any. */
bool review_has_gap(const struct review *review, const char *owner);
/* The outages of this workload, or for NULL of any, were not recorded for all or part of the scope. */
static inline bool review_lacks_outages(const struct review *review, const char *owner)
{
    return review->lacks_outages || review_has_gap(review, owner);
}
/* It shows a time that was reconstructed, which concerns only StatefulSets. */
bool review_has_past(const struct review *review);
/* None of its time was recorded. */
bool review_is_all_past(const struct review *review);
/* It has a bar for each workload. */
static inline bool review_has_overview(const struct review *review)
{
    return review->workload_count > 1;
}

/* It stands for a time range, in the shape of an incident. */
static inline bool incident_is_range(const struct incident *incident)
{
    return incident->sign_count == 0;
}

/* It covers several objects. */
static inline bool review_is_wide(const struct review *review)
{
    return !review->scope.object;
}

static inline bool review_overlaps(const struct review *review, int64_t since_us, int64_t until_us)
{
    return until_us >= review->scope.since_us &&
           (review->scope.until_us == 0 || since_us < review->scope.until_us);
}

/* What lasted until this time still goes on: a running process records it, and the report covers now. */
bool review_is_ongoing(const struct review *review, int64_t until_us);

/* By --until. */
static inline bool review_ends_before(const struct review *review, int64_t at_us)
{
    return !review->is_about_operation && review->scope.until_us && review->scope.until_us <= at_us;
}

static inline int64_t review_end_us(const struct review *review, const struct whole_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    const struct audit_journal *last = operation->parts[operation->part_count - 1].journal;
    const struct notes *notes = &operation->notes;
    if (operation_failover(operation))
        return operation_failover(operation)->up_us;
    if (operation_overlap(operation))
        return operation_overlap(operation)->until_us;
    if (operation->is_unplanned)
        return MAX(record->begun_us, notes->outage_count ? notes->outages[notes->outage_count - 1].up_us : 0);
    return MAX(record->begun_us, record->ended_us ?: audit_known_until_us(review->audit, last));
}

/* The events of a workload, or for NULL those that concern all, oldest first. Returns the first, and sets the
 * end. */
const struct event *const *review_events_of(const struct review *review, const char *namespace,
                                            const char *owner, const struct event *const **ret_end);
/* The operation that has this part, or NULL. */
const struct whole_operation *review_find_operation(const struct review *review, struct part_ref part);
/* The undo that took a rollout back before any other rollout of its object began, or NULL. */
const struct whole_operation *review_find_undo(const struct review *review,
                                               const struct whole_operation *rollout);
/* How many operations matter more, up to REVIEW_RANK_MAX. */
size_t review_rank(const struct review *review, const struct whole_operation *operation);
/* Whether the event belongs to what the summary describes. */
bool review_is_of_focus(const struct review *review, const struct event *event);

/* StatefulSets have gaps of their own, as without the permission to watch them. The controller's other gaps
 * concern a GitLabCore as they do a NeoSet. owner: NULL for any workload. */
static inline bool gap_may_hide(const struct gap *gap, const char *owner)
{
    return !gap->kind || !owner || str_equal(gap->kind, "StatefulSet") == owner_is_statefulset(owner);
}

static inline bool gap_touches(const struct gap *gap, const struct workload_time *time)
{
    return gap_may_hide(gap, time->owner) && gap->since_us <= time->until_us &&
           (gap->until_us ?: INT64_MAX) > time->since_us;
}
