/* SPDX-License-Identifier: Apache-2.0
 *
 * What the pods of one workload really did, taken from each change in the API server. It reads no journal. */
#pragma once

#include "base/alloc.h"
#include "base/json.h"
#include "base/time_text.h"
#include "kubesim/kubesim.h"

enum { PODS_MAX = 5 };

struct period {
    int64_t since_us, until_us;
};

/* A time without a change. Each set of pods has one bit for each ordinal. */
struct level {
    struct period time;
    int desired;      /* a deleted workload keeps its number */
    unsigned serving; /* Ready, and neither terminating nor stopping for an update */
    unsigned started; /* desired, and has served since it became so */
};

struct truth {
    struct level *levels;
    size_t count;
    struct level now;
    char uids[PODS_MAX][40]; /* empty without a pod */
    struct absence {
        int ordinal;
        struct period time;
    } *absences; /* of members that were neither desired nor had a pod */
    size_t absence_count;
};

static inline bool period_overlaps(struct period a, struct period b)
{
    return a.since_us < b.until_us && b.since_us < a.until_us;
}

static inline bool period_has(struct period period, int64_t at_us)
{
    return period.since_us <= at_us && at_us < period.until_us;
}

static inline struct period period_widen(struct period period, int64_t by_us)
{
    return (struct period){period.since_us - by_us, period.until_us + by_us};
}

static inline unsigned pods_below(int ordinal)
{
    return (1U << ordinal) - 1;
}

static inline int pods_count(unsigned pods)
{
    return __builtin_popcount(pods);
}

void truth_take_change(struct truth *truth, const struct kubesim_change *change, int64_t now_us);
/* The fewest and the most of these pods that served at once. */
int truth_fewest(const struct truth *truth, struct period period, unsigned pods);
int truth_most(const struct truth *truth, struct period period, unsigned pods);
/* From the start of the pod's first time without serving that overlaps the period, to the end of the last.
 * Zero if it served throughout. */
struct period truth_outage(const struct truth *truth, struct period period, int ordinal);
/* How long the pod did not serve in the period, and with how many starts and ends. */
int64_t truth_down_us(const struct truth *truth, struct period period, int ordinal, int *ret_edges);
