/* SPDX-License-Identifier: Apache-2.0
 *
 * Counts durations in fixed buckets from 1 ms to 60 s. A zeroed struct is empty. */
#pragma once

#include <stdint.h>

enum { HISTOGRAM_BUCKETS = 12 };
extern const int64_t histogram_bounds_us[HISTOGRAM_BUCKETS];

struct histogram {
    int64_t at_most[HISTOGRAM_BUCKETS]; /* durations up to and including each bound */
    int64_t count;
    int64_t sum_us;
};

void histogram_observe(struct histogram *histogram, int64_t duration_us);
