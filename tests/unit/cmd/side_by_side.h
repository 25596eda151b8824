/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs a few cmocka tests at a time, each in a process of its own. It is for tests that have their own server
 * and mostly wait for it. */
#pragma once

#include "base/alloc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum { SIDE_BY_SIDE_MAX = 3 };

/* Returns the file that gets the test's output. */
static inline FILE *side_by_side_start(const char *group, const struct CMUnitTest *test)
{
    FILE *output = tmpfile();
    pid_t child = output ? fork() : -1;
    if (child < 0) {
        perror("cannot start a test");
        exit(EXIT_FAILURE);
    }
    if (child > 0)
        return output;
    dup2(fileno(output), STDOUT_FILENO);
    dup2(fileno(output), STDERR_FILENO);
    const struct CMUnitTest tests[] = {*test};
    exit(cmocka_run_group_tests_name(group, tests, NULL, NULL));
}

/* Waits for one test, and returns whether it failed. */
static inline bool side_by_side_wait(void)
{
    int status = 0;
    return wait(&status) < 0 || status != 0;
}

/* Starts with the last test, so put the longest ones there. Returns how many failed. */
static inline int run_side_by_side(const char *group, const struct CMUnitTest *tests, size_t count)
{
    /* A process of its own would fail for each test that the pattern leaves out. */
    const char *pattern = getenv("NEOSET_TEST_CASE");
    if (pattern && *pattern)
        return _cmocka_run_group_tests(group, tests, count, NULL, NULL);
    CLEANUP_FREE FILE **outputs = xcalloc(count, sizeof(FILE *));
    int failed = 0, running = 0;
    for (size_t i = count; i-- > 0; running++) {
        for (; running == SIDE_BY_SIDE_MAX; running--)
            failed += side_by_side_wait();
        outputs[i] = side_by_side_start(group, &tests[i]);
    }
    for (; running > 0; running--)
        failed += side_by_side_wait();
    for (size_t i = 0; i < count; i++) {
        (void)fseek(outputs[i], 0, SEEK_SET);
        for (int byte = 0; (byte = fgetc(outputs[i])) != EOF;)
            putchar(byte);
        (void)fclose(outputs[i]);
    }
    return failed;
}
