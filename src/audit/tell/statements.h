/* SPDX-License-Identifier: Apache-2.0
 *
 * What Kubernetes itself stated about a time that nobody recorded: in ControllerRevisions, in the pods'
 * metadata and status, and in Events. Nothing here joins two statements or concludes from one. Events expire,
 * are dropped after a burst, and never mark a pod as Ready, so they do not show when an outage began or
 * ended. */
#pragma once

#include "audit/judge/incidents.h"

enum statement_kind {
    STATED_REVISION,
    STATED_BIRTH, /* a pod was created or scheduled */
    STATED_END,   /* stopped or deleted */
    STATED_EVENT,
    STATED_EXIT,
    STATED_READY, /* these two: the last change of Ready */
    STATED_NOT_READY,
    STATED_WAITING, /* in the status, when that was read */
};

struct statement {
    enum statement_kind kind;
    const char *namespace, *owner;
    const char *pod; /* NULL for a revision */
    int64_t first_us, last_us;
    int64_t count;
    int64_t read_us;  /* of a status */
    bool is_of_start; /* an Event that any pod has while it starts */
    char *text;
    size_t order;
};

struct statements {
    struct statement *items; /* oldest first */
    size_t count;
};

/* Those in the scope. It is empty unless a journal has a reconstruction. */
struct statements statements_find(const struct incidents *incidents, const struct audit_filter *scope);
void statements_done(struct statements *statements);
/* By time. */
int statements_compare(const void *a, const void *b);

/* A healthy workload has these too, however long ago it last changed. */
static inline bool statement_is_routine(const struct statement *statement)
{
    return statement->kind == STATED_REVISION || statement->kind == STATED_BIRTH ||
           statement->kind == STATED_READY;
}

static inline bool statement_is_failure_or_deletion(const struct statement *statement)
{
    if (statement->kind == STATED_NOT_READY) /* it can be starting, and the record goes on from there */
        return false;
    return !statement_is_routine(statement) && !statement->is_of_start;
}
