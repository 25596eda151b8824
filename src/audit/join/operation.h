/* SPDX-License-Identifier: Apache-2.0
 *
 * An operation, joined across journals. Every report reads this, so their figures agree. The conventions of
 * load/notes.h apply. */
#pragma once

#include "audit/join/faults.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"
#include "audit/load/record.h"
#include "audit/load/values.h"
#include "base/json.h"
#include "base/time_text.h"
#include "journal/arena.h"
#include "journal/history.h"
#include "journal/write/notes.h"

/* What is known of an operation that Kubernetes carried out; see observed.h. */
struct observed_operation {
    bool is_set;
    bool is_found;               /* a rollout that only its ControllerRevision shows */
    bool lacks_start, lacks_end; /* that time of its record serves only for sorting */
};

/* From the first wait of a StatefulSet's rollout for its user to the end of the last. */
struct rollout_hold {
    const char *by;             /* NULL: it never waited */
    int64_t since_us, until_us; /* INT64_MAX: it still waits */
};

/* An eviction that was kept waiting for its pod's beforeUpdate hook. */
struct eviction {
    const char *pod;
    int64_t waited_us;                /* until the hook's result, or NOT_KNOWN */
    const char *hook_result, *result; /* as in journal/history.h; NULL if there is none yet */
};

/* What became of a rollout; see judge/verdicts.h. */
struct release_verdict {
    const char *incident; /* the reason of the incident that began with it or soon after, or NULL */
    bool has_served;
    bool is_rolled_back, is_replaced; /* the next release was a rollback, or it was none */
};
/* The column `verdict`, or NULL. */
const char *verdict_text(const struct release_verdict *verdict);

struct whole_operation {
    /* The id and start of the first part, the end and outcome of the last, and the steps of all. */
    struct journal_operation_record record;
    const struct audit_journal *journal; /* of the first part */
    struct part_ref *parts;              /* oldest first */
    size_t part_count;
    int64_t *takeovers_us;  /* for each part, when the next one or a replacement began; 0 if none did */
    const char **actors;    /* for each part, the actor in its begin entry */
    int64_t handed_over_us; /* when the last part learned of a leader whose journal was not read */
    const char *owner;      /* the record's object as Kind/name */
    struct faults faults;
    struct observed_operation observed;
    struct rollout_hold hold;
    struct eviction *evictions; /* only of a repair; oldest first */
    size_t eviction_count;
    bool has_hooks;
    bool is_edit;      /* pause, resume, partition, undo, delete or edit */
    bool is_unplanned; /* not an operation: see unplanned.h */
    bool is_recorded;  /* written by a version that records actors, troubles and outages */
    bool is_undone;    /* a rollback superseded it */
    bool is_undo;      /* a rollout to an earlier revision */
    const char *actor, *user;
    struct part_ref request;      /* neosetctl's operation that made the edit; its user is the actor */
    int64_t requested_us;         /* when that began, by the user's clock */
    const char *cluster, *server; /* as neosetctl recorded them; see HISTORY_CLUSTER */
    int64_t changed_us;
    const char *release, *from_release; /* see phrase_release() */
    const char *chart;                  /* of the release */
    const char *cause;
    const char *changes; /* "path: from -> to; path" */
    cJSON *detail;       /* of the first part's begin entry; see journal/history.h */
    int replicas;
    const char *failure;      /* the controller's message about the last failure */
    int exit_code;            /* of a `run-hook` that failed, or NOT_KNOWN */
    const char *cancellation; /* why it was cancelled */
    int failures;
    int recreations;
    int64_t outage_us; /* sum over notes.outages */
    enum bound outage_bound;
    struct notes notes;

    /* From operation_judge(). */
    const char *new_image; /* of a creation, if the deleted workload before it had another */
    bool is_troubled;
    bool was_refused;      /* a request of neosetctl, of which the API server accepted no write */
    bool is_retry;         /* that revision had never worked, so this is no rollback */
    bool is_first_half;    /* an undo before its rollout, or an orphan delete before its recreation */
    bool is_transfer_part; /* another operation stands for its adoption or resize; see judge/transfers.h */
    struct release_verdict verdict;
    const char *reason; /* the distinct troubles, or else `failure` */
    int64_t absent_us;  /* of an interrupted resize: how long the StatefulSet was deleted */
    bool only_expanded; /* a completed resize that did not recreate its StatefulSet */
};

void operation_done(struct whole_operation *operation);
/* Orders two operations by their start. */
int operations_compare(const void *a, const void *b);
static inline bool operation_has_part(const struct whole_operation *operation, struct part_ref part)
{
    return ANY(own, operation->parts, operation->part_count, part_ref_equals(*own, part));
}
static inline bool operation_is_rollback(const struct whole_operation *operation)
{
    return operation->is_undo && !operation->is_retry;
}
/* The first revision of a StatefulSet that is older than its record. */
bool operation_is_installation(const struct whole_operation *operation);
static inline bool operation_is_pod_repair(const struct whole_operation *operation)
{
    return str_equal(operation->record.kind, "repair") && str_equal(operation->record.object, "NeoSet");
}
/* A StatefulSet's pod was deleted and had no trouble, as when an operator updates it. */
bool operation_is_pod_deletion(const struct whole_operation *event);
static inline bool operation_has_duration(const struct whole_operation *operation)
{
    return !operation->observed.lacks_start && !operation->observed.lacks_end &&
           !str_equal(operation->record.outcome, OUTCOME_HANDED_OVER);
}
static inline bool operation_is_waiting(const struct whole_operation *operation)
{
    return !operation->record.outcome && operation->hold.until_us == INT64_MAX;
}
/* When its edit was made. That is its start, unless the controller noticed the edit later. */
int64_t operation_edit_us(const struct whole_operation *operation);

/* The failover that this event stands for, or NULL. */
static inline const struct failover *operation_failover(const struct whole_operation *event)
{
    return event->is_unplanned && event->notes.failover_count > 0 ? event->notes.failovers : NULL;
}
/* The same for an overlap. */
static inline const struct overlap *operation_overlap(const struct whole_operation *event)
{
    return event->is_unplanned && event->notes.overlap_count > 0 ? event->notes.overlaps : NULL;
}
/* A repair also completes when a rollout takes its pod over. Returns that pod, or NULL. */
const char *repair_left_down(const struct whole_operation *operation);

/* Keeps a copy of the detail, which becomes the operation's reason if that has none. */
void operation_add_fault(struct whole_operation *operation, struct fault fault, const char *detail);

/* A resize or an adoption deletes a StatefulSet too, but keeps its pods. */
static inline bool operation_is_removal(const struct whole_operation *event)
{
    return str_equal(event->record.kind, HISTORY_KIND_DELETE) &&
           !(event->observed.is_set && json_bool_or(event->detail, HISTORY_ORPHANS, false));
}
