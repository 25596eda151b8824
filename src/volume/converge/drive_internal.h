/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by drive.c, which performs the actions, and drive_read.c, which reads the cluster. */
#pragma once

#include "control/gateway/unjournaled.h"
#include "kube/list.h"
#include "kube/object.h"
#include "kube/owners.h"
#include "volume/converge/drive.h"

/* The parts of a snapshot, in the order of reading. SETS, CLASSES and QUOTAS are read once a run. */
enum snapshot_part {
    SNAPSHOT_SETS,
    SNAPSHOT_SET,
    SNAPSHOT_REVISIONS,
    SNAPSHOT_BACKUPS, /* added to REVISIONS, if those were listed by label */
    SNAPSHOT_PODS,
    SNAPSHOT_CLAIMS,
    SNAPSHOT_CLASSES,
    SNAPSHOT_QUOTAS,
    SNAPSHOT_NAMESPACE, /* once, if the PVCs need it as an owner; empty if it is not readable */
    SNAPSHOT_OWNERS,
    SNAPSHOT_SERVICE, /* once, and whenever the StatefulSet is absent */
    SNAPSHOT_EVENTS,
    SNAPSHOT_PARTS,
};

struct drive {
    struct drive_options options;
    struct converge_traits mode;
    struct unjournaled *unjournaled;
    struct converge *converge; /* NULL until the first read */
    struct env_timer *timer;

    /* The snapshot being read. */
    enum snapshot_part part;
    unsigned reads_failed; /* in a row */
    int64_t pods_boot_us;  /* when the pod list was requested */
    struct kube_call *call;
    struct kube_list *list;
    struct kube_owners *owners;
    cJSON *trees[SNAPSHOT_PARTS]; /* NULL: not read, or not readable */
    bool is_surveyed;
    enum converge_service service;
    struct converge_snapshot snapshot;

    /* See drive_scope.c. */
    bool lists_all;
    char *selector, *backup_selector;

    /* The in-flight step. */
    struct step_request *unconfirmed; /* waits for a get of the StatefulSet */
    char *server_error;               /* gateway_server_error(), as last seen */
    bool waits_for_step;
    enum kube_resource step_resource;
    char *step_name, *step_reason;
    bool needs_gateway;
    bool delays_stop; /* for gateway_delay_stop() */
};

/* drive_read.c. Ends by calling drive_saw() or drive_end(). */
void drive_read(struct drive *drive);
void drive_forget_snapshot(struct drive *drive);
void drive_forget_survey(struct drive *drive);

/* drive_scope.c */
/* Call when the StatefulSet has been read. False: the snapshot must be read again, with all objects. */
bool drive_scope_take_set(struct drive *drive);
/* The same when the whole snapshot has been read. */
bool drive_scope_suffices(struct drive *drive);
/* The label selector for a list, or NULL. */
const char *drive_scope_selector(const struct drive *drive, enum snapshot_part part);
/* What to keep of a list without a selector. `keeps` is NULL if that is everything. */
struct kube_list_filter drive_scope_filter(const struct drive *drive, enum snapshot_part part);

/* drive.c */
void drive_saw(struct drive *drive);
/* The drive must not be used after this, because the callback may free it. */
void drive_end(struct drive *drive, enum error_code code, const char *sentence);
