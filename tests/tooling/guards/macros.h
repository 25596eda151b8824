/* SPDX-License-Identifier: Apache-2.0
 *
 * Precedes each file that `make check-guards` compiles. EACH asserts that its array has not moved, which is
 * not a condition of that file, so this moves the branch of an assertion out of it. */
#pragma once

#include "base/alloc.h"

static inline void ensure_elsewhere(bool holds, const char *condition, const char *file, int line)
{
    if (!holds)
        die_invariant(condition, file, line);
}

#undef ENSURE
#define ENSURE(condition) ensure_elsewhere(condition, #condition, __FILE__, __LINE__)
