/* SPDX-License-Identifier: Apache-2.0
 *
 * The command line of neosetctl (also `kubectl neoset`). */
#pragma once

#include "cli/option.h"

enum {
    NEOSETCTL_EXIT_DONE = 0,
    NEOSETCTL_EXIT_FAILED = 1,
    NEOSETCTL_EXIT_REFUSED = 2, /* nothing was written */
    NEOSETCTL_EXIT_ROLLOUT_FAILED = 3,
    NEOSETCTL_EXIT_FAIL_ON = 4,
    NEOSETCTL_EXIT_USAGE = 64,
};

extern const struct option_program neosetctl_program;

/* Whether the command can exit with NEOSETCTL_EXIT_REFUSED. A read-only command fails instead. */
bool neosetctl_may_be_refused(const struct options *options);
/* Reads --request-timeout: "30s", "1m", or a number of seconds as in kubectl. 0 means the maximum, ten
 * minutes. */
int neosetctl_timeout(const struct options *options, int64_t *ret_us, struct error **err);
