/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by the files that expand a NeoSet's PVCs; start at volumes.c. */
#pragma once

#include "neoset/plan/act/act.h"
#include "volume/decide/quota.h"
#include "volume/full_pool.h"

/* The interval for listing the Events of failed expansions. */
#define EVENTS_POLL_US (5 * US_PER_S)

/* The PVCs of one template. */
struct claims {
    const struct claim_template *template;
    size_t requested;                      /* bound PVCs that request at least the template's size */
    bool driver_responded;                 /* the storage driver has responded to one of them */
    const struct cached_claim *infeasible; /* one whose size the driver cannot provide */
    bool lacks_room;                       /* the pool has refused its size, or a smaller one */
    bool is_at_driver;                     /* the driver works on one, so only Events can show that */
    bool retrying;                         /* the driver failed to expand one, and tries again */
    const struct cached_claim *largest;    /* by volumes_provided_size() */
    const char *accepted;                  /* the size in acceptedStorage, or NULL */
    const char *reached;                   /* the largest volume size that the template has or had, or NULL */
    bool lacks_accepted;                   /* a volume is smaller than `accepted` */
    bool inherits;                         /* new PVCs get its inherited_size() */
    bool is_refused;                       /* its size is below one of its volumes, and no earlier one */
};

struct volumes {
    struct plan *plan;
    struct claims *of;                    /* of each template */
    size_t count;                         /* PVCs */
    size_t done;                          /* that are as large as their template says */
    const struct cached_claim *too_small; /* the first by name whose request must change */
    bool is_next_waiting;                 /* too_small waits for the first PVC of its template */
    const struct cached_claim *waiting;   /* the first by name that is still expanding */
    const struct cached_claim *at_driver; /* the same, whose volume the driver has not expanded yet */
    const struct cached_claim *retried;   /* the first by name whose expansion the driver retries */
    const struct cached_claim *exhausted; /* the first by name whose driver reports ResourceExhausted */
    enum pool_verdict exhausted_verdict;
    const struct cached_claim *excessive; /* the first by name whose unmet request cannot be lowered */
    const struct claims *shrunk;          /* a template that was lowered below one of its volumes */
    const struct claims *rolled_back;     /* the same, but to an earlier size */
};

/* volumes_observe.c */
void volumes_observe_claim(struct volumes *volumes, const struct cached_claim *claim);
void volumes_accept_sizes(struct volumes *volumes);
/* The PVC is ours, has no other owner, and is not about to be deleted. */
bool volumes_is_ours(const struct plan *plan, const struct cached_claim *claim);
struct claims *volumes_claims_of(const struct volumes *volumes, const char *name, int *ret_ordinal);
/* How much of its request the volume has. A driver may provide more than was requested. */
const char *volumes_provided_size(const struct cached_claim *claim);
/* The request is below the template's size, but the volume is not. */
bool volumes_is_large_anyway(const struct cached_claim *claim, const struct claim_template *template);
bool volumes_needs_lowering(const struct cached_claim *claim, const struct claims *claims);
struct pool_attempt volumes_pool_attempt(const struct cached_claim *claim);
const struct cached_claim *volumes_first_infeasible(const struct volumes *volumes);

/* volumes_decide.c */
void volumes_decide(const struct plan *plan, struct volume_decision *ret);

/* volumes_expand.c */
void volumes_lower_requests(const struct volumes *volumes);
/* The caller frees *ret_shortage. */
bool volumes_fit_quotas(struct plan *plan, const struct volume_items *items, char **ret_shortage);
void volumes_expand(struct volumes *volumes, const struct volume_items *items, bool fits);

/* volumes_condition.c */
/* shortage is that of volumes_fit_quotas(), or NULL. */
void volumes_report(struct volumes *volumes, const struct volume_decision *decision, const char *shortage);
