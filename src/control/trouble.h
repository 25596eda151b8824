/* SPDX-License-Identifier: Apache-2.0
 *
 * Journals why a Pod, Job or PVC is failing, once for each reason. It takes no free text, because a
 * termination message or a driver's message may hold a secret. */
#pragma once

#include "base/json.h"
#include "journal/journal.h"

struct trouble_log;

enum { TROUBLES_PER_OBJECT = 8, TROUBLE_OBJECTS_MAX = 20000 };

struct trouble {
    int64_t operation; /* 0: none */
    int64_t predates;  /* HISTORY_PREDATES, or 0 */
    const char *object;
    const char *namespace;
    const char *name;
    const char *uid;       /* or NULL */
    const char *scope;     /* the update or size that fails, or NULL */
    const char *owner;     /* Kind/name */
    const char *reason;    /* stored as "Unknown" unless it is one word */
    const char *container; /* or NULL */
    const char *node;      /* the node that is at fault, or NULL */
    const char *message;   /* from a fixed list, or NULL */
    const cJSON *release;  /* HISTORY_RELEASE of a pod whose container fails, or NULL */
    bool has_exit_code;
    int exit_code;
};

/* Reads what earlier runs recorded. */
struct trouble_log *trouble_log_make(struct journal *journal);
void trouble_log_free(struct trouble_log *log);
/* Only the leader calls this. Records at most TROUBLES_PER_OBJECT different troubles until the object's uid
 * or scope changes. Does nothing while the journal is unhealthy. */
void trouble_record(struct trouble_log *log, const struct trouble *trouble);
/* The operation in which the object's current failure began, or 0. */
int64_t trouble_operation(const struct trouble_log *log, const char *object, const char *namespace,
                          const char *name);
/* Call when the object has recovered, so that its next failure is recorded again. */
void trouble_forget(struct trouble_log *log, const char *object, const char *namespace, const char *name);
