/* SPDX-License-Identifier: Apache-2.0
 *
 * What the user is told, the journal has too: an Event expires after an hour, and a condition is overwritten.
 * Only the leader writes these notes, and only while its journal is healthy. */
#pragma once

#include "control/manager/event.h"

struct manager;

enum notice_kind {
    NOTICE_PROGRESS,  /* only an Event, because the journal has the step that it describes */
    NOTICE_MILESTONE, /* such as a stage of an upgrade */
    NOTICE_EDIT,      /* a user's edit, which may never begin an operation; it is always noted */
    NOTICE_WARNING,   /* it has no end, or the reconciler cannot observe one */
    /* These last until notice_end_problems(). */
    NOTICE_PROBLEM,
    NOTICE_BLOCKER, /* a problem that holds up work */
    NOTICE_STALL,   /* a NeoSet's condition Stalled, with that condition's reason */
};

/* Everything is borrowed. */
struct notice {
    enum notice_kind kind;
    struct event_subject subject;
    const struct kube_ref *owner; /* the subject's workload; NULL: the subject itself */
    const char *reason;           /* one CamelCase word */
    const char *message;          /* without secrets */
    /* A problem is noted once, and again when this changes. Any other notice is noted once for each scope;
     * without one, it is noted until it has been repeated too often. */
    const char *scope;
    int64_t operation;   /* 0: none */
    const cJSON *detail; /* further members of journal/history.h, or NULL */
    bool is_logged;      /* the log has it already */
};

/* Writes the Event, the log line and the journal's note. A warning with the reason of a problem that lasts
 * gets no second note. */
void notice_announce(struct manager *manager, const struct notice *notice);
/* Only the note, for what a condition tells. It may be called in every reconcile. */
void notice_record(struct manager *manager, const struct notice *notice);
/* Notes each problem again that has lasted for days, or a report would miss it. Call it every hour. */
void notice_repeat_old(struct manager *manager);
/* Notes that a PVC was found with the size that this operation requests. */
void notice_record_expansion(struct manager *manager, const struct kube_ref *owner, int64_t operation,
                             const char *pvc, const char *capacity);
/* Ends the workload's problems, except those whose reason is in the array `lasting`, which may be NULL. The
 * reason of a stall is HISTORY_REASON_STALLED here. */
void notice_end_problems(struct manager *manager, const struct kube_ref *owner, const cJSON *lasting);
