/* SPDX-License-Identifier: Apache-2.0
 *
 * The time that one workload had no Ready pod, no primary, or fewer pods than desired. Unlike a sum of
 * outages, this counts a minute once, however many pods were down in it. */
#pragma once

#include "audit/join/members/members.h"
#include "audit/load/notes.h"
#include "audit/load/values.h"

struct downtime {
    const char *namespace, *owner;
    int64_t none_ready_us, below_desired_us;
    /* Only in a postmortem's sums: below the desired count outside outages and incidents; and without a pod,
     * at 0 replicas. */
    int64_t starting_us, at_zero_us;
    size_t outage_count;
    int fewest_ready, replicas; /* replicas is 0 if unknown */
    enum bound bound;
    const char *reasons; /* the distinct ones of its outages */
    int64_t no_primary_us;
    size_t failover_count; /* times that another pod became the primary */
    enum bound primary_bound;
    bool tracks_primary; /* else the last three were not measured */
};

struct workload_time {
    const char *namespace, *owner; /* Kind/name */
    int64_t since_us, until_us;
};

/* Adds a time of the workload's levels. The times of one sum must not overlap. */
void downtime_add_time(struct downtime *sum, const struct ready_levels *levels, int64_t since_us,
                       int64_t until_us);
/* Adds what only the notes of an outage say: its reason, and that it happened. Its time is in the levels. */
void downtime_add_outage(struct downtime *sum, const struct pod_outage *outage, struct arena *arena);
/* A failover counts as far as it is in the range. */
void downtime_add_failover(struct downtime *sum, const struct failover *failover,
                           const struct workload_time *range);
/* Positive if a is worse. */
int downtime_compare(const struct downtime *a, const struct downtime *b);

static inline struct workload_time outage_time(const struct pod_outage *outage)
{
    return (struct workload_time){outage->namespace, outage->owner, outage->down_us, outage->up_us};
}

static inline struct workload_time failover_time(const struct failover *failover)
{
    return (struct workload_time){failover->namespace, failover->owner, failover->down_us, failover->up_us};
}

static inline int workload_compare(const struct workload_time *a, const struct workload_time *b)
{
    return strcmp(a->owner, b->owner) ?: strcmp(a->namespace, b->namespace);
}

static inline bool workload_is(const struct workload_time *of, const char *namespace, const char *owner)
{
    return str_equal(owner, of->owner) && str_equal(namespace, of->namespace);
}

static inline int workload_time_compare(const struct workload_time *a, const struct workload_time *b)
{
    return workload_compare(a, b) ?: COMPARE(a->since_us, b->since_us);
}
