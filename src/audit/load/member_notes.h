/* SPDX-License-Identifier: Apache-2.0
 *
 * The notes of journal/members.h as typed values: the states of workloads and their members, Events, and kept
 * logs. */
#pragma once

#include "audit/audit.h"
#include "journal/kept_logs.h"

#define MEMBERS_EVICTED "EvictionByEvictionAPI"
#define MEMBERS_PREEMPTED "PreemptionByScheduler"

/* Each reason of the condition DisruptionTarget says who removes the pod, as these two do. */
static inline bool reason_names_deleter(const char *reason)
{
    return reason && strstr(reason, "By");
}

struct member_container {
    const char *name, *image, *waiting, *missing;
    const char *restart_size; /* see MEMBER_RESTART_SIZE */
    bool is_init;
    int restarts;
    int exit_code; /* of the last exit, or NOT_KNOWN */
    const char *exit_reason, *exit_phrase;
    const char *memory_limit; /* at that exit, if it was an OOM kill; else NULL */
    int64_t started_us, finished_us;

    /* From members_find_changes(). */
    int exits;          /* in this pod so far */
    int failures;       /* the exits since the previous state that no update or deletion asked for */
    int64_t stop_by_us; /* an update has asked for an exit, which is expected by then; or 0 */
};

/* As stop_by_us: the old image still runs, so the next exit is the update's, whenever it comes. */
#define STOP_FOR_NEW_IMAGE INT64_MAX

struct member_volume {
    const char *claim, *uid, *volume, *capacity; /* claim: the PVC's name */
    bool is_terminating;

    /* From members_find_changes(). */
    const char *grew_from;                /* only in the first state with a new capacity */
    const struct member_volume *replaces; /* only in the first state with another bound PVC */
    bool is_lost;                         /* that had another volume, which nobody asked neoset to remove */
};

/* A time in which a member, or the workload itself, was in one state. */
struct noted_state {
    const char *namespace, *owner;
    const char *pod; /* "" for the workload */
    int64_t since_us, until_us;
    bool is_open;  /* until_us is only the last time at which the state is known */
    bool is_found; /* since_us is an estimate, and states before it can be missing */
    bool is_repeated;
    /* Retention's cut, if that may have removed the note before this one. Otherwise 0. */
    int64_t cut_us;
    bool has_begun_outage; /* only known with cut_us */
    bool was_absent;       /* the member has not served since that cut, although its last known pod did */
    const struct audit_journal *journal;
    int64_t seq, noted_us;
    /* The state before, of the same member or workload; NULL for the first. It can be of another pod with the
     * same name, or of none, so compare `uid`. */
    const struct noted_state *previous;
    const char *uid; /* NULL: the pod or workload does not exist */
    bool is_terminating;

    /* Of a member. */
    const char *revision, *node, *reason;     /* node: spec.nodeName; NULL if unscheduled or gone */
    const char *causes;                       /* of an eviction by the kubelet */
    int64_t created_us, deleted_us, ready_us; /* by Kubernetes, in whole seconds; or 0 */
    const char *deleter;                      /* of this pod, if an Event proves it */
    int64_t reported_us; /* if ready_us is 0: when its kubelet first reported on it within this state, or 0 */
    int ip_changes;
    bool has_ready_condition;
    const char *stopping_image; /* from members_find_changes(): our update in place is stopping it; or NULL */
    bool is_ready;              /* and neither terminating nor stopping: it serves */
    bool is_released;           /* another controller has the pod */
    bool is_forced;             /* deleted before its kubelet had reported it stopped */
    bool has_ended;             /* it had a final phase before any deletion */
    bool is_gated;              /* the controller held its readiness gate closed */
    bool is_update;             /* it begins with a deletion by the StatefulSet controller's rolling update */
    bool lacks_object;          /* by a Warning Event, such as a ConfigMap to mount */
    int64_t folding_us;         /* from then on, its writer may have held changes back; else 0 */
    int64_t folded_us;          /* from then until since_us, states were left out; else 0 */
    int64_t folded_down_us;     /* how long the pod did not serve in those, or NOT_KNOWN */
    int folded_states, folded_downs;
    struct member_container *containers;
    struct member_volume *volumes;
    size_t container_count, volume_count;

    /* Of a workload. */
    int replicas, start;
    bool scale_deletes, is_on_delete;
    /* From members_count_ready(). A deleted workload that returns still desires its members. */
    int desired, desired_start;
    bool is_uninstalled; /* deleted, and not created again within MEMBERS_RETURN_US */
    bool is_retired;     /* uninstalled, or parked at 0 replicas */
};

/* One kind of Event of one pod. */
struct member_warning {
    const char *namespace, *owner, *pod, *uid;
    const char *key; /* equal for the notes that count the same Events */
    const char *reason, *container, *probe, *missing, *driver;
    const char *phrase; /* all of its known causes */
    const char *by;     /* the component that evicts or preempts the pod */
    int64_t count, first_us, last_us;
};

struct member_deletion {
    const char *namespace, *owner, *pod, *uid;
    const char *by; /* NULL if that is not proved */
    int64_t at_us;
};

/* An item of a note with the action MEMBER_NOTE_EVENTS. */
struct member_event {
    const char *namespace, *owner, *pod;
    const char *reason;
    const char *uid, *node, *image, *phrase; /* each can be NULL */
    int64_t count, first_us, last_us;
};

struct member_log {
    struct kept_log log;
    const struct audit_journal *journal;
    const char *owner;
};

struct member_notes {
    struct noted_state *states;
    struct member_warning *warnings;
    struct member_log *logs;
    struct member_deletion *deletions;
    struct member_event *events;
    size_t state_count, warning_count, log_count, deletion_count, event_count;
    struct arena arena;
};

/* Ignores entries of other kinds. */
void member_notes_add(struct member_notes *members, const struct audit_journal *journal,
                      const struct journal_entry *entry);
void member_notes_done(struct member_notes *members);
