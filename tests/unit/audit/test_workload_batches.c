/* SPDX-License-Identifier: Apache-2.0
 *
 * A history that is judged in batches gives the same rows as one that is judged at once. */
#include "history.h"

#include "audit/join/outages.h"
#include "audit/load/batches.h"
#include "audit/render/report/export.h"
#include "audit/times.h"

#include <glob.h>
#include <zlib.h>

/* zlib also reads a file that is not compressed. */
static void unpack(const char *from, const char *to)
{
    gzFile packed = gzopen(from, "rb");
    FILE *copy = fopen(to, "wb");
    assert_non_null(packed);
    assert_non_null(copy);
    char bytes[BUFSIZ];
    for (int count; (count = gzread(packed, bytes, sizeof bytes)) > 0;)
        assert_int_equal(fwrite(bytes, 1, (size_t)count, copy), count);
    assert_int_equal(gzclose(packed), Z_OK);
    assert_int_equal(fclose(copy), 0);
}

static void open_copies(struct history *history, const char *pattern)
{
    *history = (struct history){0};
    journal_fixture_setup(&history->fixture);
    history_catch(history);
    glob_t found;
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    char *paths[AUDIT_JOURNALS_MAX];
    for (size_t i = 0; i < found.gl_pathc; i++) {
        paths[i] = xasprintf("%s/%zu.db", history->fixture.folder, i);
        unpack(found.gl_pathv[i], paths[i]);
    }
    assert_int_equal(audit_open(&history->audit, (const char *const *)paths, found.gl_pathc, NULL), 0);
    for (size_t i = 0; i < found.gl_pathc; i++)
        free(paths[i]);
    globfree(&found);
}

static char *rows_of(struct history *history, const struct audit_filter *filter, size_t batch_notes)
{
    history->audit.batch_notes = batch_notes;
    history->audit.look.format = SHEET_JSONL;
    assert_int_equal(audit_list(&history->audit, filter, NULL), 0);
    return history_take(history);
}

/* One batch for each workload would take minutes here. */
static size_t notes_for_few_batches(const struct history *history)
{
    return (size_t)history->audit.journals->meta->head_seq / 10 + 1;
}

static char *exports_of(struct history *history, const struct audit_filter *filter, size_t batch_notes)
{
    struct audit *audit = &history->audit;
    audit->batch_notes = batch_notes;
    assert_int_equal(audit_stats(audit, filter, false, NULL), 0);
    for (size_t i = 0; i < audit_export_count; i++)
        if (audit_exports[i].reads_incidents && !IS_ONE_OF(audit_exports[i].name, "events", "operations"))
            assert_int_equal(audit_exports[i].run(audit, filter, NULL), 0);
    return history_take(history);
}

static int compare_lines(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Sorted, because batches can change the order of two workloads' events at the same time. */
static char *events_of(struct history *history, const struct audit_filter *filter, size_t batch_notes)
{
    history->audit.batch_notes = batch_notes;
    assert_int_equal(audit_export_events(&history->audit, filter, NULL), 0);
    CLEANUP_FREE char *text = history_take(history);
    CLEANUP_FREE char **lines = NULL;
    size_t count = 0;
    for (char *rest = NULL, *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
        APPEND(lines, count, line);
    SORT(lines, count, compare_lines);
    struct buf sorted = BUF_INIT(SIZE_MAX);
    for (size_t i = 0; i < count; i++)
        buf_addf(&sorted, "%s\n", lines[i]);
    return buf_take(&sorted);
}

static void expect_same_events(struct history *history)
{
    CLEANUP_FREE char *at_once = events_of(history, &(struct audit_filter){0}, 0);
    CLEANUP_FREE char *in_batches =
        events_of(history, &(struct audit_filter){0}, notes_for_few_batches(history));
    assert_string_equal(at_once, in_batches);
}

static void expect_same_exports(struct history *history, const struct audit_filter *filter)
{
    CLEANUP_FREE char *at_once = exports_of(history, filter, 0);
    CLEANUP_FREE char *in_batches = exports_of(history, filter, notes_for_few_batches(history));
    assert_string_equal(at_once, in_batches);
}

/* A query on several tables judges a short history as a whole, and one on a single table does it in batches.
 */
static void expect_same_tables(struct history *history)
{
    static const struct audit_filter all = {0};
    history->audit.batch_notes = notes_for_few_batches(history);
    assert_int_equal(audit_sql(&history->audit, "SELECT * FROM outages", NULL, &all, NULL), 0);
    CLEANUP_FREE char *in_batches = history_take(history);
    history->audit.batch_notes = 0;
    assert_int_equal(audit_sql(&history->audit,
                               "SELECT * FROM outages WHERE (SELECT count(*) FROM incidents) >= 0", NULL,
                               &all, NULL),
                     0);
    CLEANUP_FREE char *at_once = history_take(history);
    assert_string_equal(in_batches, at_once);
}

/* Some columns of each table that needs the judged history. */
static char *all_tables_of(struct history *history, const struct audit_filter *filter, size_t batch_notes)
{
    static const char query[] =
        "SELECT 'event', time || ifnull(target, '') || message || ifnull(incident, '') FROM events"
        " UNION ALL SELECT 'operation', id || ifnull(verdict, '') || ifnull(outage_s, '') FROM operations"
        " UNION ALL SELECT 'outage', down || pod || duration_s FROM outages"
        " UNION ALL SELECT 'incident', incident || duration_s FROM incidents"
        " UNION ALL SELECT 'member', begun || pod || state FROM members"
        " UNION ALL SELECT 'phase', begun || pod || phase FROM phases"
        " UNION ALL SELECT 'component', begun || component FROM components ORDER BY 1, 2";
    history->audit.batch_notes = batch_notes;
    assert_int_equal(audit_sql(&history->audit, query, NULL, filter, NULL), 0);
    return history_take(history);
}

static void expect_same_prepared_tables(struct history *history, const struct audit_filter *filter)
{
    CLEANUP_FREE char *at_once = all_tables_of(history, filter, 0);
    CLEANUP_FREE char *prepared = all_tables_of(history, filter, notes_for_few_batches(history));
    assert_string_equal(at_once, prepared);
}

static bool take_time(void *at_us, const struct journal_entry *entry)
{
    *(int64_t *)at_us = entry->at_us;
    return false;
}

static void expect_same_rows(const char *pattern)
{
    struct history history;
    open_copies(&history, pattern);
    const struct audit_journal *first = history.audit.journals;
    int64_t middle_us = 0;
    assert_int_equal(
        journal_read_entry(first->reader, first->meta->head_seq / 2, take_time, &middle_us, NULL), 0);
    const struct audit_filter filters[] = {
        {0}, {.is_troubled = true}, {.since_us = middle_us}, {.until_us = middle_us}};
    for (size_t i = 0; i < ARRAY_SIZE(filters); i++) {
        CLEANUP_FREE char *at_once = rows_of(&history, &filters[i], 0);
        CLEANUP_FREE char *in_batches = rows_of(&history, &filters[i], 1);
        if (i == 0)
            assert_non_null(strstr(at_once, "\"verdict\""));
        if (!str_equal(at_once, in_batches))
            fail_msg("%s, filter %zu:\n%s\nbut in batches:\n%s", pattern, i, at_once, in_batches);
    }
    expect_same_exports(&history, &(struct audit_filter){0});
    expect_same_exports(&history, &(struct audit_filter){.since_us = middle_us, .limit = 20});
    expect_same_exports(&history,
                        &(struct audit_filter){.since_us = middle_us, .until_us = middle_us + 30 * US_PER_S});
    expect_same_events(&history);
    expect_same_tables(&history);
    expect_same_prepared_tables(&history, &(struct audit_filter){0});
    expect_same_prepared_tables(&history, &(struct audit_filter){.since_us = middle_us});
    history_teardown(&history);
}

static void expect_same_rows_of_each(const char *pattern, const char *suffix)
{
    glob_t found;
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        CLEANUP_FREE char *journals = xasprintf("%s%s", found.gl_pathv[i], suffix);
        expect_same_rows(journals);
    }
    globfree(&found);
}

static void recorded_days_keep_their_rows(void **state)
{
    (void)state;
    expect_same_rows_of_each("tests/data/golden/days/*.db.gz", "");
}

static void journals_of_each_release_keep_their_rows(void **state)
{
    (void)state;
    expect_same_rows_of_each("tests/data/golden/journal-*", "/*.db");
}

static size_t count_states(struct audit *audit)
{
    struct notes notes;
    struct members members = {0};
    assert_int_equal(notes_read_with_members(audit, &(struct audit_filter){0}, &notes, &members, NULL), 0);
    size_t count = members.noted.state_count;
    members_done(&members);
    notes_done(&notes);
    return count;
}

static void each_state_is_read_in_one_batch(void **state)
{
    (void)state;
    struct history history;
    open_copies(&history, "tests/data/golden/days/ordinary-0.10.db.gz");
    struct audit *audit = &history.audit;
    size_t all = count_states(audit), sum = 0, most = 0;
    audit->batch_notes = 1;
    assert_int_equal(batches_begin(audit, &(struct audit_filter){0}, NULL), 0);
    while (batches_next(audit, 0)) {
        size_t count = count_states(audit);
        sum += count;
        most = MAX(most, count);
    }
    assert_int_equal(sum, all);
    assert_in_range(most, 1, all / 2);
    assert_int_equal(count_states(audit), all);
    history_teardown(&history);
}

static void note_state(struct history *history, const char *set, bool is_pod, const char *members)
{
    CLEANUP_FREE char *pod = xasprintf("%s-0", set),
                      *detail = xasprintf("{\"owner\":\"NeoSet/%s\",\"uid\":\"a\",%s}", set, members);
    journal_append(history->fixture.journal, &(struct journal_entry){.kind = JOURNAL_NOTE,
                                                                     .action = is_pod ? "member" : "workload",
                                                                     .object = is_pod ? "Pod" : "NeoSet",
                                                                     .namespace = "prod",
                                                                     .name = is_pod ? pod : set,
                                                                     .detail = detail});
}

/* The pod of `steady` stays Ready, and that of `flaky` is down for a minute every third day. */
static void write_months(struct history *history)
{
    *history = (struct history){0};
    journal_fixture_setup(&history->fixture);
    journal_fixture_open(&history->fixture);
    static const char *const sets[] = {"steady", "flaky"};
    for (size_t i = 0; i < ARRAY_SIZE(sets); i++) {
        note_state(history, sets[i], false, "\"replicas\":1");
        note_state(history, sets[i], true, "\"ready\":true");
    }
    for (int day = 0; day < 90; day += 3) {
        history_pass(history, 60 * US_PER_S);
        note_state(history, "flaky", true, "\"node\":\"a\"");
        history_pass(history, 60 * US_PER_S);
        note_state(history, "flaky", true, "\"ready\":true");
        history_pass(history, 3 * DAY_US);
    }
    note_state(history, "steady", true, "\"node\":\"a\"");
    history_pass(history, US_PER_S);
    journal_fixture_crash(&history->fixture);
    history_catch(history);
    assert_int_equal(audit_open(&history->audit, &(const char *){history->fixture.path}, 1, NULL), 0);
    history->audit.look.format = SHEET_JSONL;
}

static void the_first_rows_and_one_day_are_as_in_the_whole_history(void **state)
{
    (void)state;
    struct history history;
    write_months(&history);
    int64_t day_us = history.audit.journals->meta->created_us + 45 * DAY_US;
    const struct audit_filter filters[] = {{.limit = 1},
                                           {.limit = 4},
                                           {.limit = 50},
                                           {.since_us = day_us, .limit = 3},
                                           {.since_us = day_us, .until_us = day_us + DAY_US}};
    for (const struct audit_filter *filter = filters; filter < filters + ARRAY_SIZE(filters); filter++) {
        expect_same_exports(&history, filter);
        CLEANUP_FREE char *at_once = events_of(&history, filter, 0),
                          *in_part = events_of(&history, filter, 1);
        assert_non_null(strstr(at_once, "flaky"));
        assert_string_equal(at_once, in_part);
    }
    history_teardown(&history);
}

static void rows_stay_in_memory_without_a_temporary_directory(void **state)
{
    (void)state;
    struct history history;
    write_months(&history);
    setenv("TMPDIR", "/dev/null/none", 1);
    expect_same_events(&history);
    unsetenv("TMPDIR");
    history_teardown(&history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(recorded_days_keep_their_rows),
        cmocka_unit_test(journals_of_each_release_keep_their_rows),
        cmocka_unit_test(the_first_rows_and_one_day_are_as_in_the_whole_history),
        cmocka_unit_test(rows_stay_in_memory_without_a_temporary_directory),
        cmocka_unit_test(each_state_is_read_in_one_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
