/* SPDX-License-Identifier: Apache-2.0 */
#include "journal_fixture.h"

#include "journal/reader.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

struct sink {
    struct journal_fixture *fixture;
    FILE *file;
    int pages;
};

static bool write_and_commit(void *context, const void *bytes, size_t length)
{
    struct sink *sink = context;
    if (sink->pages++ % 100 == 0) {
        journal_fixture_note(sink->fixture, "during");
        journal_fixture_settle(sink->fixture);
    }
    return fwrite(bytes, length, 1, sink->file) == 1;
}

/* The journal is larger than SQLite's page cache, and its entries are still in the WAL. */
static void the_copy_is_one_snapshot_while_the_writer_commits(void **state)
{
    struct journal_fixture *fixture = *state;
    CLEANUP_FREE char *reason = xasprintf("%1000s", "before");
    int64_t head = 0;
    for (int i = 0; i < 4000; i++)
        head = journal_fixture_note(fixture, reason);
    journal_fixture_settle(fixture);
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    assert_int_equal(journal_reader_open(fixture->path, &reader, NULL), 0);
    CLEANUP_FREE char *path = xasprintf("%s/copy.db", fixture->folder);
    struct sink sink = {.fixture = fixture, .file = fopen(path, "w")};
    assert_non_null(sink.file);
    assert_int_equal(journal_backup_stream(reader, write_and_commit, &sink, NULL), 0);
    assert_int_equal(fclose(sink.file), 0);
    assert_true(sink.pages > 1000);

    assert_null(journal_fixture_verify(&(struct journal_fixture){.path = path}));
    assert_int_equal(strtoll(journal_fixture_sql(path, "SELECT max(seq) FROM entry"), NULL, 10), head);
    assert_string_equal(journal_fixture_sql(path, "PRAGMA journal_mode"), "delete");
    journal_fixture_stop(fixture);
    fixture->options.path = path;
    journal_fixture_open(fixture);
    assert_true(journal_next_seq(fixture->journal) > head);
    journal_fixture_stop(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_copy_is_one_snapshot_while_the_writer_commits,
                                        journal_fixture_make_open, journal_fixture_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
