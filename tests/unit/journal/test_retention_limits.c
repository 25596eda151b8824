/* SPDX-License-Identifier: Apache-2.0
 *
 * What holds retention back: a clock that cannot be trusted yet, and a damaged page. */
#include "journal_fixture.h"

#include "base/time_text.h"
#include "journal/reader.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#define MINUTE_US (60 * US_PER_S)
#define HOUR_US (60 * MINUTE_US)
#define DAY_US (24 * HOUR_US)

enum { PAGE_BYTES = 4096 };

struct lines {
    int count;
    char first[1024], last[1024];
};

struct scene {
    struct journal_fixture fixture;
    enum { SERVER_IS_RIGHT, SERVER_SHARES_OUR_CLOCK, SERVER_NEVER_RESPONDED } server;
    int64_t wrong_us; /* how far our wall clock is ahead */
    struct lines warnings, removals;
};

static int64_t server_us(void *context)
{
    const struct scene *scene = context;
    if (scene->server == SERVER_NEVER_RESPONDED)
        return 0;
    return env_wall_us(scene->fixture.env) - (scene->server == SERVER_IS_RIGHT ? scene->wrong_us : 0);
}

static void take_line(void *context, const char *sentence)
{
    struct lines *lines = context;
    if (strstr(sentence, "the wall clock jumped"))
        return;
    if (lines->count++ == 0)
        snprintf(lines->first, sizeof(lines->first), "%s", sentence);
    snprintf(lines->last, sizeof(lines->last), "%s", sentence);
}

static void start(struct scene *scene, int64_t retention_us)
{
    if (scene->fixture.journal)
        journal_fixture_stop(&scene->fixture);
    scene->fixture.options.retention_us = retention_us;
    journal_fixture_open(&scene->fixture);
    journal_on_warning(scene->fixture.journal, take_line, &scene->warnings);
    journal_on_removal(scene->fixture.journal, take_line, &scene->removals);
}

static void pass(const struct scene *scene, int64_t duration_us)
{
    env_sim_run_for(scene->fixture.env, duration_us);
}

static void set_clock_ahead(struct scene *scene, int64_t wrong_us)
{
    env_sim_jump_wall(scene->fixture.env, wrong_us - scene->wrong_us);
    scene->wrong_us = wrong_us;
}

static void work_for_days(struct scene *scene, int days)
{
    for (int day = 0; day < days; day++) {
        for (int i = 0; i < 100; i++)
            journal_fixture_note(&scene->fixture, "enough entries for several pages of history a day");
        journal_fixture_settle(&scene->fixture);
        pass(scene, DAY_US);
    }
}

static struct journal_metrics metrics(const struct scene *scene)
{
    struct journal_metrics result;
    journal_metrics_get(scene->fixture.journal, &result);
    return result;
}

/* A controller that keeps 400 days has run for 10. */
static int setup(void **state)
{
    struct scene *scene = xcalloc(1, sizeof(*scene));
    journal_fixture_setup(&scene->fixture);
    scene->fixture.options.server_us = server_us;
    scene->fixture.options.server_context = scene;
    start(scene, 400 * DAY_US);
    work_for_days(scene, 10);
    *state = scene;
    return 0;
}

static int teardown(void **state)
{
    struct scene *scene = *state;
    journal_fixture_teardown(&scene->fixture);
    free(scene);
    return 0;
}

static void a_node_whose_clock_is_years_ahead_for_hours_removes_nothing(void **state)
{
    struct scene *scene = *state;
    set_clock_ahead(scene, 1100 * DAY_US);
    pass(scene, 3 * HOUR_US);
    assert_int_equal(metrics(scene).pruned_seq, 0);
    assert_int_equal(scene->warnings.count, 0);
}

static void a_server_whose_clock_is_years_ahead_removes_nothing(void **state)
{
    struct scene *scene = *state;
    scene->wrong_us = -1100 * DAY_US; /* our clock is right, and that far behind the server's */
    pass(scene, 3 * HOUR_US);
    assert_int_equal(metrics(scene).pruned_seq, 0);
}

static void a_wrong_clock_that_the_server_shares_has_an_hour_to_be_corrected(void **state)
{
    struct scene *scene = *state;
    scene->server = SERVER_SHARES_OUR_CLOCK;
    for (int round = 1; round <= 2; round++) {
        set_clock_ahead(scene, 1100 * DAY_US);
        pass(scene, 59 * MINUTE_US);
        assert_int_equal(scene->warnings.count, round);
        set_clock_ahead(scene, 0);
        pass(scene, 2 * HOUR_US);
    }
    assert_int_equal(metrics(scene).pruned_seq, 0);
}

static void a_lowered_limit_warns_and_applies_after_an_hour_of_one_run(void **state)
{
    struct scene *scene = *state;
    for (int run = 1; run <= 2; run++) {
        start(scene, 12 * MINUTE_US);
        pass(scene, 59 * MINUTE_US);
        assert_int_equal(metrics(scene).pruned_seq, 0);
        assert_int_equal(scene->warnings.count, run);
    }
    assert_non_null(strstr(scene->warnings.last, "more than a day past the age limit of 12m"));
    assert_int_equal(scene->removals.count, 0);
    pass(scene, 3 * MINUTE_US);
    assert_true(metrics(scene).pruned_seq > 900);
    assert_int_equal(scene->removals.count, 1);
    CLEANUP_FREE char *range = xasprintf("entries 1 to %lld of", (long long)metrics(scene).pruned_seq);
    assert_non_null(strstr(scene->removals.last, range));
    assert_non_null(strstr(scene->removals.last, "past the age limit of 12m"));
}

static void a_backlog_stays_until_the_server_has_responded(void **state)
{
    struct scene *scene = *state;
    scene->server = SERVER_NEVER_RESPONDED;
    start(scene, 2 * DAY_US);
    pass(scene, 5 * HOUR_US);
    assert_int_equal(metrics(scene).pruned_seq, 0);
    scene->server = SERVER_IS_RIGHT;
    pass(scene, 2 * MINUTE_US);
    assert_true(metrics(scene).pruned_seq > 0);
}

static void history_that_is_overdue_by_less_than_a_day_goes_at_once(void **state)
{
    struct scene *scene = *state;
    int64_t second_day_us = strtoll(
        journal_fixture_sql(scene->fixture.path, "SELECT min(at_us) FROM entry WHERE kind = 'checkpoint'"),
        NULL, 10);
    scene->server = SERVER_NEVER_RESPONDED;
    start(scene, env_wall_us(scene->fixture.env) - second_day_us - 23 * HOUR_US);
    pass(scene, 2 * MINUTE_US);
    assert_true(metrics(scene).pruned_seq > 0);
    assert_int_equal(scene->warnings.count, 0);
}

static void the_size_limit_does_not_wait(void **state)
{
    struct scene *scene = *state;
    scene->fixture.options.retention_bytes = 1;
    start(scene, 12 * MINUTE_US);
    pass(scene, 2 * MINUTE_US);
    assert_true(metrics(scene).pruned_seq > 0);
    assert_non_null(strstr(scene->removals.first, "near its size limit"));
}

static void a_program_with_short_runs_does_not_wait(void **state)
{
    struct scene *scene = *state;
    scene->fixture.options.server_us = NULL;
    start(scene, 2 * DAY_US);
    pass(scene, 2 * MINUTE_US);
    assert_true(metrics(scene).pruned_seq > 0);
    assert_int_equal(scene->warnings.count, 0);
}

static int64_t count_checkpoints(const struct scene *scene)
{
    return strtoll(
        journal_fixture_sql(scene->fixture.path, "SELECT count(*) FROM entry WHERE kind = 'checkpoint'"),
        NULL, 10);
}

static void checkpoints_dated_1970_do_not_make_earlier_history_old(void **state)
{
    struct scene *scene = *state;
    int64_t before = count_checkpoints(scene);
    set_clock_ahead(scene, -env_wall_us(scene->fixture.env) + HOUR_US);
    for (int i = 0; i < 25000; i++)
        journal_fixture_note(&scene->fixture, "a busy hour");
    journal_fixture_settle(&scene->fixture);
    assert_int_equal(count_checkpoints(scene), before + 2);
    set_clock_ahead(scene, 0);
    pass(scene, 3 * HOUR_US);
    assert_int_equal(metrics(scene).pruned_seq, 0);
    assert_int_equal(scene->warnings.count, 0);

    start(scene, 2 * DAY_US);
    work_for_days(scene, 3);
    assert_true(metrics(scene).pruned_seq > 25000);
}

static void a_checkpoint_dated_in_the_future_holds_back_neither_checkpoints_nor_retention(void **state)
{
    struct scene *scene = *state;
    set_clock_ahead(scene, 1100 * DAY_US);
    int64_t seq = journal_fixture_note(&scene->fixture, "followed by a checkpoint");
    journal_fixture_settle(&scene->fixture);
    set_clock_ahead(scene, 0);
    int64_t before = count_checkpoints(scene);
    work_for_days(scene, 4);
    assert_int_equal(count_checkpoints(scene), before + 3);
    start(scene, 2 * DAY_US);
    pass(scene, 2 * HOUR_US);
    assert_true(metrics(scene).pruned_seq > seq);
}

/* Exchanges the bytes of a page of the stopped journal with these. */
static void swap_page(const struct scene *scene, int64_t page, char bytes[static PAGE_BYTES])
{
    char before[PAGE_BYTES];
    CLEANUP_CLOSE int fd = open(scene->fixture.path, O_RDWR | O_CLOEXEC);
    assert_int_equal(pread(fd, before, PAGE_BYTES, (page - 1) * PAGE_BYTES), PAGE_BYTES);
    assert_int_equal(pwrite(fd, bytes, PAGE_BYTES, (page - 1) * PAGE_BYTES), PAGE_BYTES);
    memcpy(bytes, before, PAGE_BYTES);
}

/* The leaf of a table with this index, from the oldest on. */
static int64_t find_leaf(const struct scene *scene, const char *table, int index)
{
    CLEANUP_FREE char *sql = xasprintf("SELECT pageno FROM dbstat WHERE name = '%s' AND pagetype = 'leaf' "
                                       "ORDER BY path LIMIT 1 OFFSET %d",
                                       table, index);
    return strtoll(journal_fixture_sql(scene->fixture.path, sql), NULL, 10);
}

static void expect_work_goes_on_beside_damage(struct scene *scene)
{
    work_for_days(scene, 2);
    assert_int_equal(journal_health(scene->fixture.journal), JOURNAL_WELL);
    assert_int_equal(journal_durable_seq(scene->fixture.journal),
                     journal_next_seq(scene->fixture.journal) - 1);
    assert_true(metrics(scene).is_damaged);
    assert_non_null(strstr(scene->warnings.last, "old history is damaged"));
}

static void an_old_damaged_page_stops_only_retention(void **state)
{
    struct scene *scene = *state;
    char bytes[PAGE_BYTES] = {0};
    scene->fixture.options.server_us = NULL;
    journal_fixture_stop(&scene->fixture);
    int64_t page = find_leaf(scene, "entry", 2);
    swap_page(scene, page, bytes);
    for (int run = 1; run <= 2; run++) {
        start(scene, 5 * DAY_US);
        expect_work_goes_on_beside_damage(scene);
        assert_int_equal(scene->warnings.count, run);
    }
    journal_fixture_stop(&scene->fixture);
    swap_page(scene, page, bytes);
    start(scene, 5 * DAY_US);
    pass(scene, 2 * MINUTE_US);
    assert_false(metrics(scene).is_damaged);
    assert_null(journal_fixture_verify(&scene->fixture));
}

/* The pages of the main file that the disk cannot read; none while the last is 0. */
static int64_t first_bad_page, last_bad_page;

/* SQLite calls this one, or the same under the other name. */
ssize_t pread64(int fd, void *buf, size_t nbytes, off64_t offset)
{
    int64_t page = offset / PAGE_BYTES + 1;
    if (offset % PAGE_BYTES != 0 || page < first_bad_page || page > last_bad_page)
        return syscall(SYS_pread64, fd, buf, nbytes, offset);
    errno = EIO;
    return -1;
}

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    return pread64(fd, buf, nbytes, offset);
}

static void an_old_bad_block_stops_only_retention_while_it_lasts(void **state)
{
    struct scene *scene = *state;
    scene->fixture.options.server_us = NULL;
    journal_fixture_stop(&scene->fixture);
    first_bad_page = last_bad_page = find_leaf(scene, "entry", 2);
    start(scene, 5 * DAY_US);
    work_for_days(scene, 2);
    last_bad_page = 0;
    assert_int_equal(journal_health(scene->fixture.journal), JOURNAL_WELL);
    assert_true(metrics(scene).is_damaged);
    assert_int_equal(scene->warnings.count, 1);
    assert_non_null(strstr(scene->warnings.last, strerror(EIO)));
    assert_null(strstr(scene->warnings.last, "is damaged"));
    pass(scene, 2 * MINUTE_US);
    assert_false(metrics(scene).is_damaged);
    assert_null(journal_fixture_verify(&scene->fixture));
}

static void a_read_error_at_the_start_is_not_called_damage(void **state)
{
    struct scene *scene = *state;
    struct journal_fixture *fixture = &scene->fixture;
    journal_fixture_stop(fixture);
    CLEANUP_ERROR struct error *of_writer = NULL, *of_reader = NULL;
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    first_bad_page = 2;
    last_bad_page = INT64_MAX;
    int opened = journal_open(fixture->env, &fixture->options, &fixture->journal, &of_writer);
    int read = journal_reader_open(fixture->path, &reader, &of_reader);
    last_bad_page = 0;
    assert_int_equal(opened, -ERROR_UNREACHABLE);
    assert_int_equal(read, -ERROR_UNREACHABLE);
    assert_non_null(strstr(error_text(of_writer), strerror(EIO)));
    assert_non_null(strstr(error_text(of_reader), strerror(EIO)));
    assert_null(strstr(error_text(of_writer), "restore a backup"));
}

/* The start looks for rows that an interrupted removal has left, and those would be in the first leaf. */
static void damage_that_retention_meets_at_the_start_is_not_fatal(void **state)
{
    struct scene *scene = *state;
    char bytes[PAGE_BYTES] = {0};
    for (int i = 0; i < 300; i++)
        journal_fixture_end(&scene->fixture, journal_fixture_begin(&scene->fixture, "rollout"), "completed");
    journal_fixture_stop(&scene->fixture);
    swap_page(scene, find_leaf(scene, "operation", 0), bytes);
    start(scene, 400 * DAY_US);
    assert_true(metrics(scene).is_damaged); /* a short command ends before the worker has run */
    expect_work_goes_on_beside_damage(scene);
    assert_int_equal(scene->warnings.count, 1);
}

/* The first leaf has the `start` entry of the first run. */
static void a_damaged_record_of_an_old_run_is_not_fatal(void **state)
{
    struct scene *scene = *state;
    char bytes[PAGE_BYTES] = {0};
    start(scene, 400 * DAY_US);
    CLEANUP_FREE char *recent_nonce = xstrdup(journal_nonce(scene->fixture.journal));
    journal_fixture_stop(&scene->fixture);
    swap_page(scene, find_leaf(scene, "entry", 0), bytes);
    start(scene, 400 * DAY_US);
    assert_true(journal_had_run(scene->fixture.journal, recent_nonce));
    expect_work_goes_on_beside_damage(scene);
}

/* Without limits, retention never meets the page. The jump of the clock is a second warning of one start. */
static void a_damaged_record_of_an_old_run_is_reported_beside_other_warnings(void **state)
{
    struct scene *scene = *state;
    char bytes[PAGE_BYTES] = {0};
    start(scene, 0);
    journal_fixture_stop(&scene->fixture);
    swap_page(scene, find_leaf(scene, "entry", 0), bytes);
    set_clock_ahead(scene, -HOUR_US);
    start(scene, 0);
    pass(scene, 2 * MINUTE_US);
    assert_non_null(strstr(scene->warnings.first, "the record of an earlier run is damaged"));
    assert_true(metrics(scene).is_damaged);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, teardown)

static void a_run_that_starts_with_a_wrong_clock_notes_the_servers_time_once(void **state)
{
    struct scene *scene = *state;
    const char *starts = "SELECT coalesce(group_concat(detail ->> 'started_us'), '') FROM entry "
                         "WHERE action = 'server-time'";
    assert_string_equal(journal_fixture_sql(scene->fixture.path, starts), "");
    journal_fixture_stop(&scene->fixture);
    set_clock_ahead(scene, -DAY_US);
    scene->server = SERVER_NEVER_RESPONDED;
    start(scene, 400 * DAY_US);
    const char *last_start = "SELECT at_us FROM entry WHERE kind = 'start' ORDER BY seq DESC LIMIT 1";
    int64_t started_us = strtoll(journal_fixture_sql(scene->fixture.path, last_start), NULL, 10) + DAY_US;
    work_for_days(scene, 1);
    set_clock_ahead(scene, 0);
    scene->server = SERVER_IS_RIGHT;
    work_for_days(scene, 2);
    CLEANUP_FREE char *expected = xasprintf("%lld", (long long)started_us);
    assert_string_equal(journal_fixture_sql(scene->fixture.path, starts), expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_run_that_starts_with_a_wrong_clock_notes_the_servers_time_once),
        TEST(a_node_whose_clock_is_years_ahead_for_hours_removes_nothing),
        TEST(a_server_whose_clock_is_years_ahead_removes_nothing),
        TEST(a_wrong_clock_that_the_server_shares_has_an_hour_to_be_corrected),
        TEST(a_lowered_limit_warns_and_applies_after_an_hour_of_one_run),
        TEST(a_backlog_stays_until_the_server_has_responded),
        TEST(history_that_is_overdue_by_less_than_a_day_goes_at_once),
        TEST(the_size_limit_does_not_wait),
        TEST(a_program_with_short_runs_does_not_wait),
        TEST(checkpoints_dated_1970_do_not_make_earlier_history_old),
        TEST(a_checkpoint_dated_in_the_future_holds_back_neither_checkpoints_nor_retention),
        TEST(an_old_damaged_page_stops_only_retention),
        TEST(an_old_bad_block_stops_only_retention_while_it_lasts),
        TEST(a_read_error_at_the_start_is_not_called_damage),
        TEST(damage_that_retention_meets_at_the_start_is_not_fatal),
        TEST(a_damaged_record_of_an_old_run_is_not_fatal),
        TEST(a_damaged_record_of_an_old_run_is_reported_beside_other_warnings),
    };
    journal_fixture_use_memory();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
