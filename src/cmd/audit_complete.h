/* SPDX-License-Identifier: Apache-2.0
 *
 * Tab completion of neoset-audit's filters. Objects come from the journals. */
#pragma once

#include "cli/completion.h"

void audit_complete(const struct options *options, const char *option, const char *word,
                    struct completions *completions);
