/* SPDX-License-Identifier: Apache-2.0 */
#include "base/histogram.h"

const int64_t histogram_bounds_us[HISTOGRAM_BUCKETS] = {1000,   5000,   10000,   25000,   50000,    100000,
                                                        250000, 500000, 1000000, 2500000, 10000000, 60000000};

void histogram_observe(struct histogram *histogram, int64_t duration_us)
{
    for (int i = 0; i < HISTOGRAM_BUCKETS; i++)
        histogram->at_most[i] += duration_us <= histogram_bounds_us[i];
    histogram->count++;
    histogram->sum_us += duration_us;
}
