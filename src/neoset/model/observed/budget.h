/* SPDX-License-Identifier: Apache-2.0
 *
 * A PodDisruptionBudget as it was last read, and the writes that reserve a disruption in it. An eviction
 * lowers disruptionsAllowed and lists the pod in disruptedPods, in one conditional write. So does a
 * reservation, and only one of two racing writes succeeds. No I/O. */
#pragma once

#include "neoset/model/cache/object.h"

/* Kubernetes drops an entry of disruptedPods after 120 s. */
#define RESERVATION_RENEW_US (30 * US_PER_S)
#define RESERVATION_TRUSTED_US (60 * US_PER_S)
#define RESERVATION_POLL_US (5 * US_PER_S)

struct budget {
    char *name;
    int64_t read_boot_us;
    int http;          /* of a GET that failed; 0 if it got no response */
    char *error;       /* NULL if the GET succeeded */
    cJSON *object;     /* NULL if it failed */
    int64_t shared_by; /* the summed replicas of the NeoSets that name it, if there are several; or 0 */
};

/* object is NULL after an error. */
struct budget *budget_make(const char *name, const cJSON *object, int http, const char *error,
                           int64_t boot_us);
void budget_free(struct budget *budget);

/* Whether disruptedPods lists the pod, and since when on the wall clock. budget and ret_us may be NULL. */
bool budget_lists(const struct budget *budget, const char *pod, int64_t *ret_us);
/* Fewer pods are healthy than it needs, or it does not count them all. Kubernetes does not count those in
 * disruptedPods. */
bool budget_is_exceeded(const struct budget *budget);
/* Why the pod can have no entry, with the remedy and a full stop; or NULL. The caller frees it. */
char *budget_why_not_listed(const struct budget *budget, const struct cached_pod *pod);
/* If several of these PodDisruptionBudgets select the pod: why it cannot be evicted, with the remedy and a
 * full stop. Otherwise NULL. objects is an array, or NULL. The caller frees the result. */
char *budget_overlap(const cJSON *objects, const struct cached_pod *pod);
/* The API server would refuse to evict the pod. */
bool budget_refuses_eviction(const struct budget *budget, const struct cached_pod *pod);
/* Why the pod cannot be disrupted now, with the remedy and a full stop; or NULL. *ret_is_lasting tells
 * whether a person must act. The caller frees it. */
char *budget_obstacle(const struct budget *budget, const struct cached_pod *pod, bool *ret_is_lasting);
/* Merge patches of the status. Reserving a pod that is listed only renews its time. The caller frees them. */
cJSON *budget_reserve_body(const struct budget *budget, const char *pod, int64_t wall_us);
/* Only the entry, for a pod that the PodDisruptionBudget does not count as healthy yet. */
cJSON *budget_entry_body(const char *pod, int64_t wall_us);
cJSON *budget_unreserve_body(const char *pod);
