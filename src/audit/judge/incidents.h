/* SPDX-License-Identifier: Apache-2.0
 *
 * An incident is a time in which something was wrong with one workload. It is derived from the notes and the
 * operations, so old journals have incidents too. It says what came before what, and never what caused what.
 * deploy/docs/reference/postmortem.md has the rules. */
#pragma once

#include "audit/join/brief.h"
#include "audit/join/change.h"
#include "audit/join/faults.h"
#include "audit/join/members/downtime.h"
#include "audit/join/members/members.h"
#include "audit/join/operation.h"
#include "audit/judge/releases.h"
#include "audit/load/journals.h"
#include "audit/load/member_notes.h"
#include "audit/load/notes.h"
#include "audit/load/values.h"

/* The reasons of two kinds of incident. */
#define MEMBERS_VOLUME_LOST "VolumeChanged"
#define MEMBERS_WORKLOAD_DELETED "WorkloadDeleted"

/* A fault that has outlived its operation. */
struct kept_fault {
    struct fault fault;
    const char *kind, *version; /* of the operation; see phrase_kind() and phrase_version() */
    bool is_undo;
};

/* Evidence of an incident: a pod that was down, a time with no primary or too many, a problem or an error. */
struct sign {
    struct workload_time time;
    enum bound bound;
    bool is_bad;     /* else it counts only towards the impact, as a planned outage does */
    bool is_open;    /* it lasted at least until its until_us */
    bool is_point;   /* only its start is recorded */
    bool blocks;     /* a new problem that holds up work */
    bool is_stall;   /* the condition Stalled */
    bool is_down;    /* pods were down, and not as planned */
    bool needs_undo; /* see older_fault_needs_undo() */
    int64_t well_us; /* when the workload had recovered, if that is later; INT64_MAX: it has not */
    const char *name, *reason, *release;
    int exit_code;
    const struct pod_outage *outage; /* at most one of these three */
    const struct failover *failover;
    const struct overlap *overlap;
    const struct member_down *down;
    const struct component_down *component;
    struct part_ref operation; /* whose outages it covers, or that its failover or overlap counts towards */

    /* A report says the first of these that is set, and otherwise how its outage, failover or overlap began.
     */
    const char *verb;   /* "Pod NAME VERB: REASON (exit code N)" */
    int64_t unready_us; /* the pod was given up after this time */
    const struct member_volume *lost_volume;
    const struct noted_trouble *trouble;
    const struct noted_notice *notice;
    struct kept_fault *fault; /* owned */
};

static inline bool sign_is_of_primary(const struct sign *sign)
{
    return sign->failover || sign->overlap;
}

/* It stands for a time whose start and end have notes of their own. */
static inline bool sign_has_interval(const struct sign *sign)
{
    return sign->outage || sign_is_of_primary(sign);
}

/* An action's part in an adoption, its undo or a resize; see transfers.h. */
struct transfer {
    enum way way;
    const char *old_uid;        /* of the set that was deleted, or NULL */
    struct part_ref request;    /* as in operation */
    bool is_command;            /* the operation of whoever deleted that set */
    bool is_arrival;            /* an operation of the new set */
    bool is_twin;               /* the workload of the other kind has an action for the same transfer */
    const struct action *first; /* that stands for it; only valid within transfers_join() */
};

/* A user's change, or a repair. It lasts as long as its operation. */
struct action {
    struct workload_time time;
    const char *kind, *changes, *version; /* see phrase_kind(), phrase_changes() and phrase_version() */
    struct brief_change brief;
    const char *cause, *actor, *user;
    const char *release, *from_release, *chart;
    const char *from, *to;             /* of its record: images, or numbers of replicas */
    const char *old_image, *new_image; /* if it changed an image */
    const char *sizes;                 /* of a resize: "data 1Gi → 2Gi" */
    const char *claim, *size;  /* of an edit: the first claim template that it resized, and its size */
    int field_count;           /* that it changed */
    bool is_edit, lacks_start; /* as in operation */
    bool is_undo_command;      /* `neosetctl undo` */
    bool is_rolled_back;       /* by the next release */
    bool is_retry;             /* it returns to an earlier revision, but is no rollback */
    const char *outcome;       /* NULL for a mere edit, and while it is open */
    bool has_completed_unseen; /* in a gap; it has no outcome then */
    bool is_repair, is_release, is_undo, is_creation;
    bool is_partial;              /* one of the operations for a GitLabCore's edit, or one attempt of them */
    bool is_deletion, keeps_pods; /* the latter of an orphan delete, and of the recreation after it */
    bool is_rollout, is_found;
    bool is_undated;          /* it can have been any time after its since_us */
    int64_t gap_us;           /* nothing dates it: the start of the gap after which it was found; else 0 */
    const char *revision;     /* the name of its ControllerRevision, if recorded */
    int64_t number, restores; /* of its revision, and what that was before an undo; or 0 */
    const char *failure;      /* why it failed, or the reason of the incident that followed it */
    int64_t failed_us;
    bool has_recovered;   /* from that, without another release */
    struct part_ref edit; /* the undo that began this rollout, or the delete before this recreation */
    struct rollout_hold hold;
    struct transfer transfer;
    int64_t changed_us;        /* see HISTORY_CHANGED_US */
    struct part_ref operation; /* id 0: none */
};

struct incident {
    struct workload_time time;
    enum bound bound;
    bool has_end;                 /* else until_us is the last time at which it is known to have lasted */
    const struct sign *signs;     /* oldest first; the first is its first sign */
    const struct action *actions; /* during it */
    size_t sign_count, action_count;
    const struct sign *last;         /* to end */
    const struct workload *workload; /* NULL if its members were not recorded */
    struct downtime impact;          /* its owner is NULL if nothing was measured */
    bool outlasts_signs;             /* it ended only when the workload recovered */
    int64_t overlap_us;
    size_t lost_volumes;
    bool has_bad_outage;          /* else its pods were down only as planned */
    const char *release;          /* that the first failing pod ran, or NULL */
    const struct action *rollout; /* of that release, or NULL */
    const struct action *change;  /* the last before it, or NULL */
    const struct action *next;    /* an edit within ten minutes of its end, or NULL; it follows `actions` */
};

struct incidents {
    /* The caller may set these, to leave out operations of another cluster. */
    bool (*is_foreign)(const void *context, const struct whole_operation *operation);
    const void *context;

    struct incident *items; /* oldest first */
    struct sign *signs;     /* these two by workload, then oldest first */
    struct action *actions;
    struct workload_time
        *spans; /* in that order too: of all incidents that were read, also outside the filter */
    struct workload_time *edges; /* since_us is the start or end of a bad sign */
    size_t count, sign_count, action_count, span_count, edge_count;
    /* These two are of the times without states. */
    struct workload_levels {
        struct workload_time of;
        struct ready_levels levels;
    } *noted_levels;                  /* by workload; see incidents_levels() */
    struct pod_outage *failed_scales; /* they have no pod */
    size_t noted_level_count, failed_scale_count;
    int64_t *troubled;                    /* the ids of the operations that have a trouble, sorted */
    int64_t since_us;                     /* of the notes that were read */
    const struct member_down **bad_downs; /* those with a sign, by address */
    size_t bad_down_count;
    struct releases releases;
    struct members members;
    struct notes notes;
    struct audit *audit;
};

/* Makes the incidents of the sorted signs and actions. */
void incidents_group(struct incidents *incidents);
/* Keeps those that the filter selects, and sums their impact. */
void incidents_select(struct incidents *incidents, const struct audit_filter *filter);

/* The sign's strings must last as long as the incidents. */
void incidents_add_sign(struct incidents *incidents, struct sign sign);
/* Empty if nothing is known. */
const struct ready_levels *incidents_levels(const struct incidents *incidents,
                                            const struct workload_time *of);
/* Prepares incidents_is_bad() and incidents_has_sign(). */
void incidents_find_edges(struct incidents *incidents);
/* The index of the workload's first action after this time, or of where it would be. */
size_t incidents_first_action_after(const struct incidents *incidents, struct workload_time time,
                                    int64_t at_us);

/* Whether a gap between the action and this time can hide a later action. */
bool incidents_gap_follows(const struct incidents *incidents, const struct action *action, int64_t at_us);

/* The time of the first incident that overlaps this one, or NULL. */
const struct workload_time *incidents_find(const struct incidents *incidents, struct workload_time time);
/* Whether a bad time begins or ends with this one. */
bool incidents_is_bad(const struct incidents *incidents, struct workload_time time);
/* Whether this down has a sign of an incident. */
bool incidents_has_sign(const struct incidents *incidents, const struct member_down *down);

/* The column `incident`, or NULL for NULL. The caller frees it. */
char *incident_id(const struct workload_time *span);

/* A rollback is a response even if it comes between two crashes, and so after the last. */
static inline size_t incident_response_count(const struct incident *incident)
{
    bool is_rolled_back_later = incident->next && incident->next->is_undo;
    return is_rolled_back_later ? incident->action_count + 1 : incident->action_count;
}

static inline const struct action *incident_last_action(const struct incident *incident)
{
    size_t count = incident_response_count(incident);
    return count > 0 ? &incident->actions[count - 1] : NULL;
}
