/* SPDX-License-Identifier: Apache-2.0
 *
 * Keeps secrets out of a kubernetes.io/change-cause. deploy/docs/reference/changes.md has the rules. */
#pragma once

#include "base/alloc.h"

/* The text up to the first place where a secret may start, then "[redacted]". The caller frees it. */
char *cause_redact(const char *cause);
