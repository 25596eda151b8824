/* SPDX-License-Identifier: Apache-2.0
 *
 * Counts the crashes that each object has caused, in a file beside the journal. */
#pragma once

#include "base/json.h"
#include "control/manager/event.h"

struct manager;

/* These follow the journal's path. The first is for blame_record_crashes(). */
#define CRASHES_LAST_SUFFIX ".crash"
#define CRASHES_COUNTS_SUFFIX ".skipped"

enum suspect_state {
    SUSPECT_SERVED, /* one more crash skips it */
    SUSPECT_SKIPPED,
    SUSPECT_RETURNING, /* it is reconciled again once the watches have delivered it */
};

/* An object that was blamed for a crash. */
struct suspect {
    enum kube_resource resource;
    char *namespace, *name;
    char *blame; /* of the last crash */
    enum suspect_state state;
    int64_t crashes;
    int64_t retries;   /* without an edit */
    int64_t since_us;  /* the wall time of the last crash or retry */
    char *fingerprint; /* of the object as it crashed the controller; NULL: unknown */
    struct suspect *next;

    /* The rest is not stored. */
    struct manager *manager;
    cJSON *object;     /* as last seen, or NULL */
    cJSON *dependents; /* the uids of the NeoSets that are skipped with it, by name */
    struct kube_call *call;
    int64_t announce_boot_us;
};

/* Fills manager->suspects, and counts the crash that ended the previous run. */
void crashes_load(struct manager *manager);
/* Blocks briefly. A failure is logged. */
void crashes_save(const struct manager *manager);
void crashes_free(struct manager *manager);
struct suspect *crashes_find(const struct manager *manager, const struct kube_ref *object);
