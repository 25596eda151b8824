/* SPDX-License-Identifier: Apache-2.0 */
#include "journal_fixture.h"

#include "journal/extract.h"

#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>

#include <cmocka.h>

/* Of SQLite's virtual machine. */
static int instructions;

static int count_instruction(void *context)
{
    (void)context;
    instructions++;
    return 0;
}

static int start_counting(sqlite3 *db, char **message, const sqlite3_api_routines *api)
{
    (void)message;
    (void)api;
    sqlite3_progress_handler(db, 1, count_instruction, NULL);
    return SQLITE_OK;
}

static bool discard(void *context, const void *bytes, size_t length)
{
    (void)context;
    (void)bytes;
    (void)length;
    return true;
}

static void add_rollout(struct journal_fixture *fixture, int steps)
{
    int64_t operation = journal_fixture_begin(fixture, "rollout");
    for (int i = 0; i < steps; i++)
        journal_fixture_outcome(fixture, JOURNAL_APPLIED,
                                journal_fixture_intent(fixture, operation, "mysql-0"));
    journal_fixture_end(fixture, operation, "completed");
    journal_fixture_settle(fixture);
}

static int cost_of_an_empty_range(const struct journal_fixture *fixture)
{
    const struct extract_scope scope = {.count = 1, .ranges = {{.namespace = "other", .until_us = 1}}};
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    assert_int_equal(journal_reader_open(fixture->path, &reader, NULL), 0);
    instructions = 0;
    assert_int_equal(sqlite3_auto_extension((void (*)(void))start_counting), SQLITE_OK);
    assert_int_equal(journal_extract(reader, &scope, fixture->folder, discard, NULL, NULL), 0);
    sqlite3_reset_auto_extension();
    return instructions;
}

static void entries_outside_the_range_are_not_read(void **state)
{
    struct journal_fixture *fixture = *state;
    enum { STEPS = 500 };
    add_rollout(fixture, STEPS);
    int before = cost_of_an_empty_range(fixture);
    add_rollout(fixture, STEPS);
    assert_in_range(cost_of_an_empty_range(fixture), 1, before + STEPS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(entries_outside_the_range_are_not_read, journal_fixture_make_open,
                                        journal_fixture_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
