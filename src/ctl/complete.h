/* SPDX-License-Identifier: Apache-2.0
 *
 * The names that Tab completion reads from the cluster. Never prints, and never waits long: without a
 * response in time there are no names. */
#pragma once

#include "cli/option.h"

/* For option_program.complete. Honors --kubeconfig, --context, --as and -n. */
void ctl_complete(const struct options *options, const char *option, const char *word,
                  struct completions *completions);
