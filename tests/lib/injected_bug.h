/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses one of the bugs that tests/sim/inject-bugs inserts into the test build. */
#pragma once

#include <stdbool.h>
#include <string.h>

/* The bug that is switched on, or NULL. It is weak so that programs need no test library for it. */
__attribute__((weak)) const char *injected_bug;

#define PLANT(name) (injected_bug && strcmp(injected_bug, name) == 0)
