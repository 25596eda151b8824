/* SPDX-License-Identifier: Apache-2.0
 *
 * What each workload and its members were over time, from the notes of journal/members.h. Journals up to 0.8
 * have none. Nothing here depends on the workload's kind. */
#pragma once

#include "audit/model/model.h"

/* A workload that is created again after a longer time has only the name in common with the old one. */
#define MEMBERS_RETURN_US (86400 * US_PER_S)
#define MEMBERS_EVICTED "EvictionByEvictionAPI"
#define MEMBERS_PREEMPTED "PreemptionByScheduler"
/* The reasons of two kinds of incident. */
#define MEMBERS_VOLUME_LOST "VolumeChanged"
#define MEMBERS_WORKLOAD_DELETED "WorkloadDeleted"

struct member_container {
    const char *name, *image, *waiting, *missing;
    bool is_init;
    int restarts;
    int exit_code; /* of the last exit, or MODEL_UNKNOWN */
    const char *exit_reason, *exit_phrase;
    int64_t started_us, finished_us;

    /* From members_find_changes(). */
    int exits;          /* in this pod so far */
    int failures;       /* the exits since the previous state that no update or deletion asked for */
    int64_t stop_by_us; /* an update has asked for an exit, which is expected by then */
};

struct member_volume {
    const char *claim, *uid, *volume, *capacity; /* claim: the PVC's name */
    bool is_terminating;

    /* From members_find_changes(). */
    const char *grew_from;                /* only in the first state with a new capacity */
    const struct member_volume *replaces; /* only in the first state with another bound PVC */
    bool is_lost;                         /* that had another volume, which nobody asked neoset to remove */
};

/* A stretch of time in which a member, or the workload itself, was in one state. */
struct member_state {
    const char *namespace, *owner;
    const char *pod; /* "" for the workload */
    int64_t since_us, until_us;
    bool is_open;  /* until_us is only the last time at which the state is known */
    bool is_found; /* since_us is an estimate, and states before it can be missing */
    bool is_repeated;
    const struct audit_journal *journal;
    int64_t seq, noted_us;
    const struct member_state *previous;
    const char *uid; /* NULL: the pod or workload does not exist */
    bool is_terminating;

    /* Of a member. */
    const char *revision, *node, *reason;
    int64_t created_us, deleted_us, ready_us; /* by Kubernetes, in whole seconds; or 0 */
    bool is_ready;                            /* and not terminating */
    bool is_released;                         /* another controller has the pod */
    bool is_update;    /* it begins with a deletion by the StatefulSet controller's rolling update */
    bool lacks_object; /* by a Warning Event, such as a ConfigMap to mount */
    int64_t folded_us; /* from then until since_us, states were left out; else 0 */
    int folded_states;
    struct member_container *containers;
    struct member_volume *volumes;
    size_t container_count, volume_count;

    /* Of a workload. */
    int replicas, start;
    bool scale_deletes, is_on_delete;
};

/* Oldest first. */
struct member_states {
    struct member_state *items;
    size_t count;
};

/* One kind of Warning Event of one pod. */
struct member_warning {
    const char *namespace, *owner, *pod;
    const char *key; /* equal for the notes that count the same Events */
    const char *reason, *container, *probe, *missing, *phrase;
    int64_t count, first_us, last_us;
};

/* The number of Ready pods during a time. Times that no level covers are unknown. */
struct ready_level {
    int64_t since_us, until_us;
    int ready, replicas;
};

/* A time in which a workload that had served had no Ready pod. The last two kinds include the next start. */
struct standstill {
    enum standstill_kind { STANDSTILL_DOWN, STANDSTILL_SCALED, STANDSTILL_DELETED } kind;
    int64_t since_us, until_us;
    int64_t wanted_us; /* when pods were desired again, or 0 */
    int64_t whole_us;  /* when all of them were Ready, or 0 */
    int replicas;
    enum model_bound bound;
    bool is_open, has_recovered; /* with neither, one of another kind follows */
};

struct workload {
    const char *namespace, *owner;
    struct member_states own;
    struct member_states *members;
    struct ready_level *levels; /* without gaps, from the time at which all members are known */
    struct standstill *standstills;
    size_t member_count, level_count, standstill_count;
};

struct members {
    struct member_states all; /* by workload, then by member */
    struct workload *workloads;
    struct member_warning *warnings;
    size_t workload_count, warning_count;
    struct arena arena;
};

/* Ignores entries of other kinds. */
void members_add(struct members *members, const struct audit_journal *journal,
                 const struct journal_entry *entry);
/* Joins the notes of all journals, which were read up to until_us (0: to their ends). */
void members_finish(struct members *members, const struct audit *audit, int64_t until_us);
/* Sets is_update in the state with which this outage began. */
void members_mark_update(struct members *members, const struct model_outage *outage);
void members_done(struct members *members);
/* The steps of members_finish() that have their own files. */
/* notes are one member's in one journal, by sequence number. */
void members_correct_times(struct member_state *notes, size_t count);
/* When the first of these notes began, which a list found. If no timestamp tells it from the state before,
 * that one counts until the finding, as it does within a journal. */
int64_t members_date_found(const struct member_state *before, const struct member_state *notes, size_t count);
void members_find_changes(const struct workload *workload, struct member_states *member);
void members_count_ready(struct workload *workload);

/* These return NULL if the journals do not say, and take NULL. */
const struct workload *members_find_workload(const struct members *members, const char *namespace,
                                             const char *owner);
const struct member_states *workload_find_member(const struct workload *workload, const char *pod);
const struct member_state *states_at(const struct member_states *states, int64_t at_us);
const struct member_container *state_find_container(const struct member_state *state, const char *name);
const struct member_volume *state_find_volume(const struct member_state *state, const char *claim);
/* The workload's first state in this time in which it did not want the pod, or was a new object. */
const struct member_state *workload_find_absence(const struct workload *workload, const char *pod,
                                            int64_t since_us, int64_t until_us);
/* How much of this time the workload had no Ready pod, or MODEL_UNKNOWN. */
int64_t workload_none_ready_us(const struct workload *workload, int64_t since_us, int64_t until_us);

/* Oldest first. */
void states_sort(const struct member_state **list, size_t count);

/* Replicas exist so that this does not happen. */
static inline bool standstill_is_full_outage(const struct standstill *standstill)
{
    return standstill->replicas >= 2 && standstill->until_us - standstill->since_us >= 30 * US_PER_S;
}

static inline const struct member_state *state_next(const struct member_state *state)
{
    return state->is_open ? NULL : state + 1;
}

/* The pod was there before this state, unrecorded or with another controller. */
static inline bool state_has_older_pod(const struct member_state *state)
{
    return state->previous ? state->previous->is_released
                             : state->is_found || state->is_repeated || state->is_ready;
}

/* Of the first container. */
static inline const char *state_image(const struct member_state *state)
{
    return state->container_count > 0 ? state->containers->image : "an unknown image";
}

static inline bool state_is_deleted(const struct member_state *state)
{
    return !state->uid || state->is_terminating;
}

/* For a pod's first state on a node. Its brief states have no note, but the kubelet dates its readiness. */
static inline int64_t state_placed_us(const struct member_state *state)
{
    int64_t earliest_us = MAX(state->created_us, state->previous ? state->previous->since_us : 0);
    int64_t reported_us = state->ready_us + US_PER_S - 1;
    return state->ready_us && reported_us > earliest_us ? MIN(reported_us, state->since_us)
                                                          : state->since_us;
}

/* The same pod with the same template. */
static inline bool state_runs_same(const struct member_state *a, const struct member_state *b)
{
    return str_equal(a->uid, b->uid) && str_equal(a->revision, b->revision) &&
           str_equal(state_image(a), state_image(b));
}
