/* SPDX-License-Identifier: Apache-2.0
 *
 * What the controller and the recorder keep about each set for its history. outages.c follows the pods, and
 * outage_restore.c reads back an earlier run. outage_notes.c, deletion.c, primary.c and troubles.c report. */
#pragma once

#include "neoset/controller/internal.h"
#include "neoset/controller/outage_log.h"
#include "neoset/model/observed/failover.h"

struct tracked_set {
    UT_hash_handle hh;
    char *key; /* the group's */
    char *uid;
    struct outages outages;
    struct degradation degradation;
    struct loss_count *loss_counts;
    size_t counted_ordinals; /* the length of loss_counts */
    struct failovers failovers;
    int64_t no_primary_boot_us; /* since when it lacks a primary; 0: it does not */
    bool has_warned_of_primary;
    char *overlap_warning; /* or NULL */
    bool has_warned_of_overlap;
    int64_t generation;
    int64_t trimmed_us;
    uint32_t mark; /* of the list of pods that `outages` has caught up with */
    int replicas;
    int64_t expected_stall_boot_us; /* since when adopt or replace may explain its stall; 0: they do not */
    int64_t outage_us;              /* of the outages whose end this run recorded */
    bool is_deleting;
    bool is_orphaning; /* its deletion keeps its pods and PVCs */
    bool was_standby;  /* at the previous reconcile */
    bool has_unrecorded_troubles;
    /* Of a StatefulSet. */
    bool deletes_claims; /* whenDeleted is Delete */
    int64_t rollout_us;  /* when its last rollout began */
    int64_t unseen_us;   /* the start of a gap after which it was not reconciled yet, or 0 */
};

/* Whether the owner in the note's detail is of this controller's kind. */
bool tracking_is_own_note(const struct controller *controller, const struct journal_entry *note);
/* NULL before the first reconcile of this key. */
struct tracked_set *tracking_find(const struct controller *controller, const char *key);
struct tracked_set *tracking_need(struct controller *controller, const char *key);
/* For each NeoSet from the watch. It can be gone before a reconcile sees how it was deleted. */
void tracking_observe_deletion(const struct controller *controller, const cJSON *set);
/* Journals the deletion once, at its first sign: a deletionTimestamp, no set, or another one with this name.
 */
void tracking_record_deletion(const struct controller *controller, const struct set_group *group,
                              struct tracked_set *tracked);
/* Reopens the outages, failovers and overlaps whose end the journal lacks. */
void tracking_restore(struct controller *controller);
bool tracking_may_record(const struct controller *controller);
/* The id of the NeoSet's open operation of this kind, or 0. */
int64_t tracking_open_operation(const struct controller *controller, const struct set_group *group,
                                const char *kind);
/* Whether a PVC of this ordinal is terminating; with a negative one, of any ordinal. */
bool tracking_has_terminating_claim(const struct controller *controller, const struct set_group *group,
                                    int ordinal);
/* Whether the pod, which may be NULL, is on a revision that the NeoSet's rollout takes back. */
bool tracking_runs_replaced_release(const struct controller *controller, const struct set_group *group,
                                    const struct cached_pod *pod);
int64_t tracking_operation_of_pod(const struct controller *controller, const struct set_group *group,
                                  int ordinal, const char *reason, bool was_ready);
/* Before each reconcile, on a standby too. */
void tracking_check_primary(struct controller *controller, const struct set_group *group,
                            struct tracked_set *tracked);
void tracking_check_overlap(struct controller *controller, const struct set_group *group,
                            struct tracked_set *tracked);
void tracking_record_pod_trouble(const struct controller *controller, const struct set_group *group,
                                 const struct cached_pod *pod);
/* Those that no watch event has recorded. */
void tracking_record_pod_troubles(const struct controller *controller, const struct set_group *group,
                                  struct tracked_set *tracked);
