/* SPDX-License-Identifier: Apache-2.0
 *
 * The clock by which retention tells how old an entry is. A node whose clock is years ahead for a minute
 * would otherwise remove the whole history, and nothing could bring it back. No I/O. */
#pragma once

#include <stdint.h>

/* Zeroed at the start of a run. */
struct age_clock {
    bool was_read;
    int64_t ahead_us;        /* the last reading minus the boot clock */
    int64_t steady_since_us; /* by the boot clock: the first reading, or the last jump */
};

struct age_reading {
    int64_t now_us;  /* the earlier of our wall clock and the API server's */
    bool is_trusted; /* the API server has responded, and now_us has not jumped for an hour of this run */
};

/* server_us is 0 until the API server has responded. */
struct age_reading age_clock_read(struct age_clock *clock, int64_t wall_us, int64_t boot_us,
                                  int64_t server_us);
