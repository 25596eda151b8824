/* SPDX-License-Identifier: Apache-2.0
 *
 * Performs the I/O for converge.h: reads, dry runs, steps and waits, one at a time. Callbacks come only from
 * the event loop. Its one rule is that a step in doubt on the StatefulSet is resolved or blocked before
 * anything else is decided. The caller owns the journal, the gateway and the operation. */
#pragma once

#include "control/manager/manager.h"
#include "volume/converge/converge.h"

struct drive;

struct drive_options {
    struct env *env;
    struct kube_client *client;
    const char *writer; /* the field manager of its writes, such as "neosetctl" */
    int64_t timeout_us; /* of each read and each dry run */
    /* Borrowed with its strings and trees while the drive lives. */
    struct converge_options converge;
    /* If NULL, needs_gateway is called before the first step. */
    struct gateway *gateway;
    struct journal *journal;
    void (*needs_gateway)(void *context);
    /* The run ends with ERROR_CANCELLED once this may not reconcile. May be NULL. */
    struct manager *manager;
    /* Whether the namespace has a StatefulSet of this name. If given, the drive lists only the objects with
     * the StatefulSet's labels wherever that suffices (drive_scope.c). May be NULL. */
    bool (*has_statefulset)(void *context, const char *name);
    /* An object in which plans of several StatefulSets, one after the other, share the lists of their first
     * snapshots. It must outlive them. May be NULL. */
    cJSON *shared_lists;
    /* Called before each read. phrase is the reason for waiting, or NULL. Returning false ends the run with
     * ERROR_CANCELLED. May be NULL. */
    bool (*looks)(void *context, const char *phrase);
    /* Called with converge_next_warning() and converge_loss() after each read. May be NULL. With a manager,
     * the former is also an Event. */
    void (*warns)(void *context, const char *warning);
    /* A write keeps getting a 5xx, and is retried. Called once for each error. May be NULL. */
    void (*retries)(void *context, const char *error);
    /* A step was applied. May be NULL. */
    void (*applied)(void *context, const char *reason);
    /* The resize has ended, or the cluster is unreadable. The callback may free the drive. */
    void (*ended)(void *context, enum error_code code, const char *sentence);
    void *context;
};

struct drive *drive_start(const struct drive_options *options);
/* The reply to needs_gateway. gateway_recover() must have finished. */
void drive_take_gateway(struct drive *drive, struct gateway *gateway, struct journal *journal);
/* Call from the gateway's wake callback for this StatefulSet. */
void drive_wake(struct drive *drive);
/* Call before freeing the gateway. Cancels in-flight requests; open steps stay open. Accepts NULL. */
void drive_free(struct drive *drive);

/* Borrowed; NULL before the first read. */
const struct converge *drive_converge(const struct drive *drive);
/* converge_operation_outcome() for the StatefulSet's open resize. */
const char *drive_outcome(const struct drive *drive);
/* converge_loss(). It is the reason of an operation that has completed all the same. Accepts NULL. */
const char *drive_loss(const struct drive *drive);
