/* SPDX-License-Identifier: Apache-2.0
 *
 * NEOSET_TEST_CASE=GLOB makes any cmocka program run only the matching cases. The Makefile has the linker
 * send every call of cmocka's runner here. */
#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

typedef int group_runner(const char *group, const struct CMUnitTest *tests, size_t count,
                         CMFixtureFunction setup, CMFixtureFunction teardown);
group_runner run_group __asm__("__real__cmocka_run_group_tests");
group_runner run_matching_cases __asm__("__wrap__cmocka_run_group_tests");

static bool has_matched;

/* A mistyped name must not pass. This waits for the exit, because a later group may have the case. */
static void require_match(void)
{
    if (has_matched)
        return;
    fprintf(stderr, "no test case matches '%s'\n", getenv("NEOSET_TEST_CASE"));
    _Exit(EXIT_FAILURE);
}

int run_matching_cases(const char *group, const struct CMUnitTest *tests, size_t count,
                       CMFixtureFunction setup, CMFixtureFunction teardown)
{
    const char *pattern = getenv("NEOSET_TEST_CASE");
    if (pattern && *pattern) {
        for (size_t i = 0; i < count; i++)
            has_matched = has_matched || (tests[i].name && fnmatch(pattern, tests[i].name, 0) == 0);
        cmocka_set_test_filter(pattern);
        atexit(require_match);
    }
    return run_group(group, tests, count, setup, teardown);
}
