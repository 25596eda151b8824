/* SPDX-License-Identifier: Apache-2.0
 *
 * An event is one fact of the chronology: a subject, a verb and fields. */
#pragma once

#include "audit/join/members/downtime.h"
#include "audit/join/operation.h"
#include "audit/load/journals.h"
#include "audit/load/member_notes.h"
#include "audit/load/values.h"

/* X(NAME, text in exports, which never changes) */
#define EVENT_TYPES(X)                                                                                       \
    X(EDIT, "edit")                                                                                          \
    X(UNDO, "undo")                                                                                          \
    X(PAUSE, "pause")                                                                                        \
    X(RESUME, "resume")                                                                                      \
    X(STARTED, "started")                                                                                    \
    X(ENDED, "ended")                                                                                        \
    X(FAILED, "failed")                                                                                      \
    X(STALLED, "stalled")                                                                                    \
    X(LONG_WAIT, "long-wait")                                                                                \
    X(TROUBLE, "trouble")                                                                                    \
    X(POD_CREATED, "pod-created")                                                                            \
    X(POD_UPDATED, "pod-updated")                                                                            \
    X(POD_DELETED, "pod-deleted")                                                                            \
    X(POD_DOWN, "pod-down")                                                                                  \
    X(POD_UP, "pod-up")                                                                                      \
    X(POD_REMOVED, "pod-removed")                                                                            \
    X(POD_NOT_READY, "pod-not-ready")                                                                        \
    X(POD_TERMINATING, "pod-terminating")                                                                    \
    X(POD_GONE, "pod-gone")                                                                                  \
    X(POD_SCHEDULED, "pod-scheduled")                                                                        \
    X(POD_READY, "pod-ready")                                                                                \
    X(POD_WARNING, "pod-warning")                                                                            \
    X(CONTAINER_EXITED, "container-exited")                                                                  \
    X(WORKLOAD_DOWN, "workload-down")                                                                        \
    X(WORKLOAD_UP, "workload-up")                                                                            \
    X(COMPONENT_DOWN, "component-down")                                                                      \
    X(COMPONENT_UP, "component-up")                                                                          \
    X(HOOK_STARTED, "hook-started")                                                                          \
    X(HOOK_SUCCEEDED, "hook-succeeded")                                                                      \
    X(HOOK_POSTPONED, "hook-postponed")                                                                      \
    X(HOOK_ABANDONED, "hook-abandoned")                                                                      \
    X(HOOK_FAILED, "hook-failed")                                                                            \
    X(PRIMARY_MOVED, "primary-moved")                                                                        \
    X(PRIMARY_MISSING, "primary-missing")                                                                    \
    X(PRIMARY_OVERLAP, "primary-overlap")                                                                    \
    X(PVC_CREATED, "pvc-created")                                                                            \
    X(PVC_RECREATED, "pvc-recreated")                                                                        \
    X(PVC_EXPANDING, "pvc-expanding")                                                                        \
    X(PVC_EXPANDED, "pvc-expanded")                                                                          \
    X(PVC_DELETED, "pvc-deleted")                                                                            \
    X(PVC_TERMINATING, "pvc-terminating")                                                                    \
    X(PVC_BOUND, "pvc-bound")                                                                                \
    X(PVC_RETENTION, "pvc-retention")                                                                        \
    X(CREATED, "created")                                                                                    \
    X(CHANGED, "changed")                                                                                    \
    X(DELETED, "deleted")                                                                                    \
    X(ORPHAN_DELETED, "orphan-deleted")                                                                      \
    X(INTERRUPTED, "interrupted")                                                                            \
    X(LEADER_CHANGED, "leader-changed")                                                                      \
    X(WRITE_INTERRUPTED, "write-interrupted")                                                                \
    X(WRITE_REFUSED, "write-refused")                                                                        \
    X(PROBLEM, "problem")                                                                                    \
    X(PROBLEM_ENDED, "problem-ended")                                                                        \
    X(MILESTONE, "milestone")                                                                                \
    X(GAP, "gap")

enum event_type {
#define X(name, text) EVENT_##name,
    EVENT_TYPES(X)
#undef X
};
enum event_severity { EVENT_INFO, EVENT_WARNING, EVENT_ERROR };

const char *event_type_text(enum event_type type);
const char *event_severity_text(enum event_severity severity);
enum sheet_tone event_severity_tone(enum event_severity severity);

struct event {
    enum event_type type;
    enum event_severity severity;
    bool awaits_scale_down; /* a deleted PVC whose own operation has no actor */
    bool is_of_eviction;    /* how one that waited for a hook went on */
    bool changed_nothing;   /* a user's request that the API server refused */
    bool ends_in_place;     /* a pod's recreation, after its rollout had updated the one before in place */
    int64_t at_us;
    int64_t until_us; /* of a state that lasted, so that a report on a later time shows it; else 0 */
    const char *namespace;
    const char *owner;       /* Kind/name; NULL if the event concerns all objects */
    const char *kind, *name; /* of the target, which can be the owner */
    const char *actor;   /* who made the edit, or whose process wrote the step; NULL for what just happened */
    const char *user;    /* the authenticated user of an edit */
    const char *cluster; /* of an operation that neosetctl recorded */
    bool has_duration;
    int64_t duration_us;
    enum bound bound;
    struct part_ref operation;            /* the first part; id 0: none */
    struct part_ref request;              /* of an edit: neosetctl's record of the same edit, if any */
    const struct noted_state *state;      /* the state of a member that shows it, or NULL */
    const struct member_warning *warning; /* or the Warning Event that it is */
    const struct workload_time *incident; /* see incidents_find() */
    int count;                            /* of the exits that it stands for */
    bool is_refusal;                      /* a trouble: the pod could not be created */
    const char *image;                    /* for events_tell() */
    const char *fact;                     /* a shorter form of the message, or NULL */
    /* Its row in a postmortem's table of errors, if label is set. Without detail, the row has the message. */
    const char *label, *detail;
    enum sheet_tone tone;
    size_t order;  /* among events of the same time */
    char *message; /* this allocation also holds the other strings */
};

struct events {
    struct event *items;
    size_t count;
    size_t added; /* including those that were removed since */
};

/* Appends a copy that owns its strings. */
void events_add(struct events *events, struct event event, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for an event of a pod or a PVC. The format gives its verb. Its message is the target, the verb,
 * the image and `details`, which may be NULL. */
void events_tell(struct events *events, struct event event, const char *details, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* By owner, then by namespace. An event without them comes first. */
int events_compare_workloads(const struct event *left, const struct event *right);
void events_done(struct events *events);

/* These prepare an event for events_add(). The first has the operation's object as its target. */
struct event event_of_operation(const struct whole_operation *operation, enum event_type type, int64_t at_us);
struct event event_of_entry(const struct whole_operation *operation, enum event_type type,
                            const struct journal_entry *entry);
void event_set_duration(struct event *event, int64_t duration_us, enum bound bound);
/* Also puts it into the table of errors. */
void event_set_problem(struct event *event, enum event_severity severity, const char *label);

static inline const char *event_kind_text(const struct event *event)
{
    return str_equal(event->kind, "PersistentVolumeClaim") ? "PVC" : event->kind;
}

static inline const char *event_detail(const struct event *event)
{
    return event->detail ?: event->message;
}

static inline bool event_is_of_owner(const struct event *event)
{
    const char *slash = event->owner ? strchr(event->owner, '/') : NULL;
    return slash && str_equal(slash + 1, event->name) && str_starts_with(event->owner, event->kind);
}
