/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by reconciler.c, which watches StatefulSets and starts their runs, and report.c, which turns the end
 * of a run into Events, the metric's state and the end of the operation. */
#pragma once

#include "volume/deploy/progress.h"
#include "volume/deploy/reconciler.h"
#include "volume/managed.h"

#include <uthash.h>

struct sizes_reconciler {
    struct manager *manager;
    const struct manager_services *services;
    struct sizes_options options;
    struct kube_watch *watch;
    char *watch_problem;
    uint32_t list_number;
    bool has_listed;
    struct loop *loop;
    struct sized_set *sets;
    int busy; /* runs that have not reached a wait yet */
};

struct sized_set {
    struct sizes_reconciler *reconciler;
    char *key; /* NAMESPACE/NAME */
    char *namespace, *name;

    /* From the watch. */
    uint32_t list_number; /* 0: the StatefulSet is absent */
    bool is_ignored;
    bool is_terminating;
    bool is_orphaning;    /* it has the finalizer `orphan` */
    bool is_recreated;    /* it still has the annotation of the step that created it */
    int64_t new_until_us; /* boot time until which a new StatefulSet's PVCs are to be checked, or 0 */
    bool is_withdrawn;    /* the annotation was removed since the last run */
    bool has_backup;      /* one of ours was seen since the last run that succeeded */
    bool has_retained;    /* the same for a PVC that was retained for declared sizes */
    char *uid;
    char *sizes;        /* the annotation, or NULL */
    char *cause;        /* the change-cause, or NULL */
    cJSON *origin;      /* for the operation: the change-cause that came with the sizes; or NULL */
    char *version;      /* sizes_version(); NULL until it has sizes */
    int64_t changed_us; /* boot time at which `version` changed */
    int64_t quiet_us;

    /* The run. */
    struct drive *drive;
    char *quiet_version, *open_from, *open_to; /* for its options */
    bool is_busy;
    bool is_due;     /* another run is wanted at once */
    bool is_waiting; /* the last run left work */

    /* What the runs have found. */
    bool has_state;
    enum sizes_state state;
    int64_t lacking_us;  /* boot time since which the PVCs have lacked their size, or 0 */
    bool awaits_volumes; /* VolumesExpanded is still to be recorded */
    int64_t operation;   /* the last that patched a PVC in this process, or 0 */
    char *problem;       /* the last Warning, while it holds */
    char *logged;
    char *sizes_before; /* `sizes` before their last change, or NULL */
    char *lowered_note; /* the last VolumeSizeLowered */
    char *kept_note;    /* the last VolumeSizesNotApplied */
    UT_hash_handle hh;
};

/* What the reconciler does after a run. */
enum sizes_next {
    SIZES_NEXT_NOTHING, /* until the StatefulSet changes */
    SIZES_NEXT_NOW,
    SIZES_NEXT_POLL,
    SIZES_NEXT_QUIET, /* run again once the StatefulSet has been unchanged for long enough */
};

/* report.c */
enum sizes_next sizes_report_run(struct sized_set *set, enum error_code code, const char *sentence);
/* Journals a change of the declared sizes. Call it before `set` is updated from the object. */
void sizes_record_deployment(struct sized_set *set, const cJSON *object, const char *cause);
/* Warns if the run has waited too long for the end of its delete. */
void sizes_report_wait(struct sized_set *set, const char *phrase);
void sizes_end_problem(const struct sized_set *set);
void sizes_report_retries(void *context, const char *error);
void sizes_write_metrics(void *context, struct buf *text);
