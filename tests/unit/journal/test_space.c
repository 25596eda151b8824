/* SPDX-License-Identifier: Apache-2.0
 *
 * The journal on a disk that really fills: a small tmpfs in a mount namespace of this process. Also quotas,
 * and what stays behind in the WAL. */
#include "journal_fixture.h"
#include "vfs_fault.h"

#include "base/time_text.h"
#include "journal/reader.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sqlite3.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { MIB = 1 << 20 };
static bool may_mount;
static int write_errno;

/* SQLite calls this one, or the same under the other name. */
ssize_t pwrite64(int fd, const void *buf, size_t n, off64_t offset)
{
    if (!write_errno)
        return syscall(SYS_pwrite64, fd, buf, n, offset);
    errno = write_errno;
    return -1;
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    return pwrite64(fd, buf, n, offset);
}

static int tear_down(void **state)
{
    struct journal_fixture *fixture = *state;
    write_errno = 0;
    vfs_fault_set_default(false);
    vfs_fault_reset();
    journal_fixture_crash(fixture);
    (void)umount2(fixture->folder, MNT_DETACH);
    return journal_fixture_free(state);
}

static void open_on_disk_of(struct journal_fixture *fixture, const char *size)
{
    if (!may_mount || mount("tmpfs", fixture->folder, "tmpfs", 0, size) != 0)
        skip();
    journal_fixture_open(fixture);
    journal_require_reserve(fixture->journal);
    assert_int_equal(journal_health(fixture->journal), JOURNAL_WELL);
}

/* Commits `rows` notes of 2 KB at a time until the journal is full. */
static void fill(struct journal_fixture *fixture, int rows)
{
    static char words[2000];
    memset(words, 'w', sizeof(words) - 1);
    for (int commits = 0; journal_health(fixture->journal) != JOURNAL_FULL; commits++) {
        assert_true(commits < 100000);
        for (int i = 0; i < rows; i++)
            journal_fixture_note(fixture, words);
        journal_commit(fixture->journal);
        env_sim_run_for(fixture->env, US_PER_MS);
    }
}

static void expect_to_work(struct journal_fixture *fixture)
{
    int64_t seq = journal_fixture_note(fixture, "after");
    journal_commit(fixture->journal);
    env_sim_run_for(fixture->env, US_PER_S);
    assert_string_equal(journal_problem(fixture->journal), "");
    assert_true(journal_durable_seq(fixture->journal) >= seq);
    assert_null(journal_fixture_verify(fixture));
}

static sqlite3 *stall_a_reader(const struct journal_fixture *fixture)
{
    sqlite3 *reader = NULL;
    assert_int_equal(sqlite3_open_v2(fixture->path, &reader, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_exec(reader, "BEGIN; SELECT * FROM meta", NULL, NULL, NULL), SQLITE_OK);
    return reader;
}

static void expect_recovery_from_a_stalled_reader(struct journal_fixture *fixture, const char *size, int rows,
                                                  bool restarts)
{
    open_on_disk_of(fixture, size);
    sqlite3 *reader = stall_a_reader(fixture);
    fill(fixture, rows);
    env_sim_run_for(fixture->env, 120 * US_PER_S);
    assert_int_equal(journal_health(fixture->journal), JOURNAL_FULL);
    if (restarts)
        journal_fixture_crash(fixture);
    sqlite3_close(reader);
    if (restarts) {
        journal_fixture_open(fixture);
        journal_require_reserve(fixture->journal);
    }
    env_sim_run_for(fixture->env, 10 * US_PER_S);
    expect_to_work(fixture);
}

static void a_wal_that_filled_the_disk_is_reclaimed_when_the_reader_ends(void **state)
{
    expect_recovery_from_a_stalled_reader(*state, "size=56m", 1, false);
}

static void it_is_reclaimed_after_a_restart_too(void **state)
{
    expect_recovery_from_a_stalled_reader(*state, "size=56m", 1, true);
}

/* The checkpoint needs more room than the reserve has. */
static void it_is_reclaimed_when_it_holds_many_new_pages(void **state)
{
    expect_recovery_from_a_stalled_reader(*state, "size=112m", 200, false);
}

static void it_is_reclaimed_when_it_also_used_up_the_reserve(void **state)
{
    struct journal_fixture *fixture = *state;
    open_on_disk_of(fixture, "size=56m");
    sqlite3 *reader = stall_a_reader(fixture);
    for (int64_t seq = 0; journal_durable_seq(fixture->journal) >= seq;) {
        seq = journal_fixture_note(fixture, "one more");
        journal_commit(fixture->journal);
        env_sim_run_for(fixture->env, US_PER_MS);
    }
    sqlite3_close(reader);
    env_sim_run_for(fixture->env, 20 * US_PER_S);
    expect_to_work(fixture);
}

/* An open step holds it past its limit until the disk is full. */
static void a_journal_that_filled_its_disk_prunes_itself_and_works_without_the_reserve(void **state)
{
    struct journal_fixture *fixture = *state;
    fixture->options.retention_bytes = 48 * (int64_t)MIB;
    open_on_disk_of(fixture, "size=112m");
    int64_t step = journal_fixture_intent(fixture, journal_fixture_begin(fixture, "rollout"), "mysql-0");
    fill(fixture, 200);
    env_sim_run_for(fixture->env, 120 * US_PER_S);
    assert_int_equal(journal_health(fixture->journal), JOURNAL_FULL);
    journal_fixture_outcome(fixture, JOURNAL_APPLIED, step);
    env_sim_run_for(fixture->env, 120 * US_PER_S);
    expect_to_work(fixture);
    journal_fixture_restart(fixture);
    journal_require_reserve(fixture->journal);
    env_sim_run_for(fixture->env, 10 * US_PER_S);
    expect_to_work(fixture);
    assert_non_null(journal_open_operation_find(fixture->journal, "rollout", "NeoSet", "db", "mysql"));
}

static void keep_warning(void *context, const char *sentence)
{
    str_replace(context, sentence);
}

static void a_limit_above_the_volume_is_lowered_to_what_it_holds(void **state)
{
    struct journal_fixture *fixture = *state;
    fixture->options.retention_bytes = 4096 * (int64_t)MIB;
    open_on_disk_of(fixture, "size=128m");
    CLEANUP_FREE char *warning = NULL;
    journal_on_warning(fixture->journal, keep_warning, &warning);
    journal_fixture_begin(fixture, "rollout");
    fill(fixture, 200);
    env_sim_run_for(fixture->env, 240 * US_PER_S);
    expect_to_work(fixture);
    assert_non_null(strstr(warning, "keeps at most 64 MiB, because its volume is too small"));
    journal_fixture_restart(fixture);
    journal_require_reserve(fixture->journal);
    env_sim_run_for(fixture->env, 10 * US_PER_S);
    expect_to_work(fixture);
    assert_non_null(journal_open_operation_find(fixture->journal, "rollout", "NeoSet", "db", "mysql"));
}

static void another_writer_that_fills_the_volume_costs_no_history(void **state)
{
    struct journal_fixture *fixture = *state;
    fixture->options.retention_bytes = 4096 * (int64_t)MIB;
    open_on_disk_of(fixture, "size=128m");
    CLEANUP_FREE char *path = xasprintf("%s/other", fixture->folder);
    CLEANUP_CLOSE int other = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(posix_fallocate(other, 0, 80 * (off_t)MIB), 0);
    fill(fixture, 200);
    env_sim_run_for(fixture->env, 240 * US_PER_S);
    assert_int_equal(journal_health(fixture->journal), JOURNAL_FULL);
    assert_int_equal(ftruncate(other, 0), 0);
    env_sim_run_for(fixture->env, 120 * US_PER_S);
    expect_to_work(fixture);
    assert_string_equal(journal_fixture_sql(fixture->path, "SELECT pruned_seq FROM meta"), "0");
}

static void a_quota_is_a_full_disk(void **state)
{
    struct journal_fixture *fixture = *state;
    journal_fixture_open(fixture);
    write_errno = EDQUOT;
    journal_fixture_note(fixture, "no room");
    journal_commit(fixture->journal);
    env_sim_run_for(fixture->env, 120 * US_PER_S);
    assert_int_equal(journal_health(fixture->journal), JOURNAL_FULL);
    assert_non_null(strstr(journal_problem(fixture->journal), strerror(EDQUOT)));
    write_errno = 0;
    env_sim_run_for(fixture->env, 20 * US_PER_S);
    expect_to_work(fixture);

    write_errno = EIO;
    journal_fixture_note(fixture, "broken");
    journal_commit(fixture->journal);
    env_sim_run_for(fixture->env, US_PER_S);
    assert_int_equal(journal_health(fixture->journal), JOURNAL_DEAD);
}

/* Through another process: closing one of the files here would drop SQLite's locks. */
static bool files_hold(const struct journal_fixture *fixture, const char *hex)
{
    CLEANUP_FREE char *command = xasprintf("cat '%s' '%s-wal' | od -An -v -tx1 | tr -d ' \\n' | grep -qi %s",
                                           fixture->path, fixture->path, hex);
    return system(command) == 0; // NOLINT(bugprone-command-processor)
}

static void a_deleted_salt_leaves_the_files_within_a_minute(void **state)
{
    struct journal_fixture *fixture = *state;
    journal_fixture_open(fixture);
    int64_t operation = journal_fixture_begin(fixture, "scale");
    int64_t step = journal_fixture_intent_with_body(fixture, operation, "mysql-0", "a password", false);
    journal_fixture_settle(fixture);
    CLEANUP_FREE char *salt = xstrdup(journal_fixture_sql(fixture->path, "SELECT hex(salt) FROM open_step"));
    assert_int_equal(strlen(salt), 32);
    assert_true(files_hold(fixture, salt));
    journal_fixture_outcome(fixture, JOURNAL_APPLIED, step);
    journal_fixture_settle(fixture);
    sqlite3 *reader = stall_a_reader(fixture);
    env_sim_run_for(fixture->env, 90 * US_PER_S);
    assert_true(files_hold(fixture, salt));
    sqlite3_close(reader);
    env_sim_run_for(fixture->env, 61 * US_PER_S);
    assert_false(files_hold(fixture, salt));
}

static void a_backup_needs_no_shared_mapping(void **state)
{
    struct journal_fixture *fixture = *state;
    journal_fixture_open(fixture);
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    CLEANUP_JOURNAL_READER struct journal_reader *copy = NULL;
    assert_int_equal(journal_reader_open(fixture->path, &reader, NULL), 0);
    vfs_fault_set_default(true);
    vfs_fault_arm(VFS_FAULT_SHM, 1, true, 0);
    CLEANUP_FREE char *path = xasprintf("%s/backup.db", fixture->folder);
    assert_int_equal(journal_backup(reader, path, NULL, NULL, NULL), 0);
    assert_int_equal(journal_reader_open(path, &copy, NULL), 0);
    assert_int_equal(journal_reader_meta(copy)->head_seq, 1);
    assert_string_equal(journal_fixture_sql(path, "PRAGMA journal_mode"), "delete");
    static const char *const suffixes[] = {"-wal", "-shm", "-journal"};
    for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++) {
        CLEANUP_FREE char *beside = xasprintf("%s%s", path, suffixes[i]);
        assert_int_equal(access(beside, F_OK), -1);
    }
}

static bool write_text(const char *path, const char *text)
{
    CLEANUP_CLOSE int fd = open(path, O_WRONLY | O_CLOEXEC);
    return fd >= 0 && write(fd, text, strlen(text)) > 0;
}

static bool enter_mount_namespace(void)
{
    CLEANUP_FREE char *users = xasprintf("%u %u 1", getuid(), getuid());
    CLEANUP_FREE char *groups = xasprintf("%u %u 1", getgid(), getgid());
    bool is_inside =
        unshare(CLONE_NEWNS) == 0 ||
        (unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 && write_text("/proc/self/setgroups", "deny") &&
         write_text("/proc/self/uid_map", users) && write_text("/proc/self/gid_map", groups));
    return is_inside && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, journal_fixture_make, tear_down)

int main(void)
{
    may_mount = enter_mount_namespace();
    vfs_fault_register();
    const struct CMUnitTest tests[] = {
        TEST(a_wal_that_filled_the_disk_is_reclaimed_when_the_reader_ends),
        TEST(it_is_reclaimed_after_a_restart_too),
        TEST(it_is_reclaimed_when_it_holds_many_new_pages),
        TEST(it_is_reclaimed_when_it_also_used_up_the_reserve),
        TEST(a_journal_that_filled_its_disk_prunes_itself_and_works_without_the_reserve),
        TEST(a_limit_above_the_volume_is_lowered_to_what_it_holds),
        TEST(another_writer_that_fills_the_volume_costs_no_history),
        TEST(a_quota_is_a_full_disk),
        TEST(a_deleted_salt_leaves_the_files_within_a_minute),
        TEST(a_backup_needs_no_shared_mapping),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
