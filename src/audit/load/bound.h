/* SPDX-License-Identifier: Apache-2.0
 *
 * How a reported duration relates to the true one. There are two doubts, which are independent:
 *
 * - It may have been longer, as when the record ends while a pod is down. The report says "at least".
 * - It may have been shorter, as when a pod became Ready while no controller ran. The report says "at most".
 *
 * With both, the report says "about". */
#pragma once

enum bound { BOUND_EXACT = 0, BOUND_AT_LEAST = 1, BOUND_AT_MOST = 2, BOUND_MIXED = 3 };

static inline bool bound_may_be_longer(enum bound bound)
{
    return bound & BOUND_AT_LEAST;
}

static inline bool bound_may_be_shorter(enum bound bound)
{
    return bound & BOUND_AT_MOST;
}

static inline enum bound bound_at_least_if(bool may_be_longer)
{
    return may_be_longer ? BOUND_AT_LEAST : BOUND_EXACT;
}

static inline enum bound bound_at_most_if(bool may_be_shorter)
{
    return may_be_shorter ? BOUND_AT_MOST : BOUND_EXACT;
}

/* For a time whose start and end a gap can both hide, such as that at 0 replicas. */
static inline enum bound bound_mixed_unless_exact(enum bound bound)
{
    return bound == BOUND_EXACT ? BOUND_EXACT : BOUND_MIXED;
}

/* A sum has the doubts of both terms: at least 5s and at most 3s are about 8s. */
static inline enum bound bound_sum(enum bound a, enum bound b)
{
    return a | b;
}

static inline void bound_add(enum bound *sum, enum bound term)
{
    *sum = bound_sum(*sum, term);
}

/* Whether `bound` has a doubt that `other` lacks. */
static inline bool bound_doubts_more(enum bound bound, enum bound other)
{
    return bound_sum(bound, other) != other;
}
