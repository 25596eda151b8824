/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by observations.c and observations_pods.c. */
#pragma once

#include "neoset/model/observed/observations.h"

struct observations {
    struct pod_observation *pods; /* sorted by ordinal */
    size_t pod_count;
    size_t pod_room;
    int64_t gone_ready_boot_us; /* see observed_gone_pod_ready_until() */
    struct refusals *refusals;
    struct lookup *lookups;
    size_t lookup_count;
    int64_t retention_generation;
    struct repair *repairs; /* the oldest first */
    size_t repair_count;
    struct crash *crashes; /* the oldest first */
    size_t crash_count;
    struct restart *restarts; /* the oldest first */
    size_t restart_count;
    struct prefetch_observation *prefetches; /* the oldest first */
    size_t prefetch_count;
    struct budget *budget;
    cJSON *resize_events;
    bool awaits_resize_events;
    char *dry_run_revision;
    char *dry_run_message;
    cJSON *admissions;  /* by key, or NULL */
    int64_t generation; /* of the NeoSet at the last reconcile */
    enum dry_run_state dry_run_state;
    int dry_run_rejections; /* in a row */
    bool dry_run_is_failing;
    int64_t dry_run_failing_boot_us;
    int64_t dry_run_answered_boot_us;
    int64_t dry_run_again_boot_us;
};

void observations_free_pods(struct observations *observed);
/* The write history of an observed pod of this NeoSet, else NULL. */
struct write_history *observed_writes(const struct observations *observed, enum kube_resource resource,
                                      const char *name);
