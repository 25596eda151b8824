/* SPDX-License-Identifier: Apache-2.0
 *
 * Warnings on stderr, in kubectl's format: escaped, each text once, and bounded in number. */
#pragma once

#include "base/json.h"

struct warnings {
    cJSON *shown;
};

/* context is a struct warnings, initially zero. */
void warnings_print(void *context, const char *message);
__attribute__((format(printf, 2, 3))) void warnings_printf(struct warnings *warnings, const char *format,
                                                           ...);
void warnings_done(struct warnings *warnings);
