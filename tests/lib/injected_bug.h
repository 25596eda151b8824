/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses one of the bugs that tests/sim/inject-bugs inserts into the test build. */
#pragma once

#include <stdlib.h>
#include <string.h>

/* The bug that is switched on, or NULL. It is weak so that programs need no test library for it. */
__attribute__((weak)) const char *injected_bug;

/* For the real programs, as tests/e2e/resume runs them. */
__attribute__((constructor)) static void injected_bug_read(void)
{
    injected_bug = getenv("NEOSET_INJECTED_BUG");
}

#define PLANT(name) (injected_bug && strcmp(injected_bug, name) == 0)
