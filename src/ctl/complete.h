/* SPDX-License-Identifier: Apache-2.0
 *
 * Which names Tab completion offers for neosetctl's arguments. */
#pragma once

#include "cli/option.h"

/* For option_program.complete. Honors --kubeconfig, --context, --as and -n. */
void ctl_complete(const struct options *options, const char *option, const char *word,
                  struct completions *completions);
