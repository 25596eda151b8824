/* SPDX-License-Identifier: Apache-2.0
 *
 * A backup is copied over a journal whose -wal file is still there. */
#include "journal_fixture.h"
#include "whole_file.h"

#include "journal/reader.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

static void restore_beside_a_later_wal(struct journal_fixture *fixture)
{
    CLEANUP_FREE char *backup = xasprintf("%s/night.db", fixture->folder);
    journal_fixture_note(fixture, "before the backup");
    journal_fixture_settle(fixture);
    struct journal_reader *reader = NULL;
    assert_int_equal(journal_reader_open(fixture->path, &reader, NULL), 0);
    assert_int_equal(journal_backup(reader, backup, NULL, NULL, NULL), 0);
    journal_reader_close(reader);
    for (int run = 0; run < 2; run++) {
        journal_fixture_restart(fixture);
        for (int i = 0; i < 500; i++)
            journal_fixture_note(fixture, "after the backup");
        journal_fixture_settle(fixture);
    }
    journal_fixture_crash(fixture);
    assert_int_equal(rename(backup, fixture->path), 0);
}

static void keep_warning(void *context, const char *sentence)
{
    str_replace(context, sentence);
}

static void the_writer_sets_the_wal_aside_and_continues_the_backup(void **state)
{
    struct journal_fixture *fixture = *state;
    restore_beside_a_later_wal(fixture);
    CLEANUP_FREE char *wal_path = xasprintf("%s-wal", fixture->path);
    CLEANUP_FREE char *moved_path = xasprintf("%s-wal.before-restore", fixture->path);
    size_t wal_length = 0, moved_length = 0;
    CLEANUP_FREE char *wal = whole_file(wal_path, &wal_length);

    journal_fixture_open(fixture);
    CLEANUP_FREE char *warning = NULL;
    journal_on_warning(fixture->journal, keep_warning, (void *)&warning);
    env_sim_run_for(fixture->env, 1);
    assert_true(warning && strstr(warning, "-wal.before-restore"));
    CLEANUP_FREE char *moved = whole_file(moved_path, &moved_length);
    assert_int_equal(moved_length, wal_length);
    assert_memory_equal(moved, wal, wal_length);
    assert_null(journal_fixture_verify(fixture));
    assert_string_equal(
        journal_fixture_sql(fixture->path, "SELECT group_concat(reason) FROM entry WHERE kind = 'note'"),
        "before the backup");

    /* From now on the -wal file is the journal's own. */
    int64_t seq = journal_fixture_note(fixture, "after the restore");
    journal_fixture_settle(fixture);
    journal_fixture_crash(fixture);
    journal_fixture_open(fixture);
    assert_int_equal(journal_run(fixture->journal), seq + 1);
}

static void copy_backup_over_open_journal(struct journal_fixture *fixture)
{
    CLEANUP_FREE char *backup = xasprintf("%s/night.db", fixture->folder);
    journal_fixture_note(fixture, "before the backup");
    journal_fixture_settle(fixture);
    struct journal_reader *reader = NULL;
    assert_int_equal(journal_reader_open(fixture->path, &reader, NULL), 0);
    assert_int_equal(journal_backup(reader, backup, NULL, NULL, NULL), 0);
    journal_reader_close(reader);
    journal_fixture_note(fixture, "after the backup");
    journal_fixture_settle(fixture);
    size_t length = 0;
    CLEANUP_FREE char *bytes = whole_file(backup, &length);
    CLEANUP_CLOSE int fd = open(fixture->path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    assert_int_equal(write(fd, bytes, length), length);
}

static void expect_backup_after_restart(struct journal_fixture *fixture)
{
    journal_close(STEAL(fixture->journal), "stopped as asked");
    journal_fixture_open(fixture);
    assert_null(journal_fixture_verify(fixture));
    assert_string_equal(
        journal_fixture_sql(fixture->path, "SELECT group_concat(reason) FROM entry WHERE kind = 'note'"),
        "before the backup");
}

static void a_stop_leaves_a_backup_that_was_copied_over_the_open_journal(void **state)
{
    copy_backup_over_open_journal(*state);
    expect_backup_after_restart(*state);
}

static void a_commit_finds_a_backup_that_was_copied_over_the_open_journal(void **state)
{
    struct journal_fixture *fixture = *state;
    copy_backup_over_open_journal(fixture);
    journal_fixture_note(fixture, "after the copy");
    journal_commit(fixture->journal);
    env_sim_run_for(fixture->env, 1000000);
    assert_int_equal(journal_health(fixture->journal), JOURNAL_DEAD);
    assert_non_null(strstr(journal_problem(fixture->journal), "replaced while it was in use"));
    expect_backup_after_restart(fixture);
}

static void a_reader_refuses_the_pair_and_says_why(void **state)
{
    struct journal_fixture *fixture = *state;
    restore_beside_a_later_wal(fixture);
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    CLEANUP_ERROR struct error *err = NULL;
    assert_int_equal(journal_reader_open(fixture->path, &reader, &err), -ERROR_INVALID);
    assert_non_null(strstr(error_text(err), "-wal belongs to the journal that it replaced"));
    assert_non_null(strstr(error_text(err), "backups.md#restore-a-backup"));

    CLEANUP_FREE char *wal_path = xasprintf("%s-wal", fixture->path);
    assert_int_equal(truncate(wal_path, 0), 0);
    assert_int_equal(journal_reader_open(fixture->path, &reader, NULL), 0);
}

#define TEST(function)                                                                                       \
    cmocka_unit_test_setup_teardown(function, journal_fixture_make_open, journal_fixture_free)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_writer_sets_the_wal_aside_and_continues_the_backup),
        TEST(a_reader_refuses_the_pair_and_says_why),
        TEST(a_stop_leaves_a_backup_that_was_copied_over_the_open_journal),
        TEST(a_commit_finds_a_backup_that_was_copied_over_the_open_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
