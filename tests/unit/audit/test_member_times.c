/* SPDX-License-Identifier: Apache-2.0
 *
 * The times of a member's notes, when the controller's clock is wrong or a list finds a change. */
#include "audit/join/members/members.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { NOTES = 3 };

static void assert_corrected(struct noted_state *notes, const int64_t *expected_us)
{
    members_correct_times(notes, NOTES);
    for (size_t i = 0; i < NOTES; i++)
        assert_int_equal(notes[i].since_us, expected_us[i]);
}

static void a_right_clock_changes_nothing(void **state)
{
    (void)state;
    struct noted_state notes[] = {{.since_us = 101, .noted_us = 101, .ready_us = 100},
                                  {.since_us = 200, .noted_us = 202},
                                  {.since_us = 200, .noted_us = 900, .is_repeated = true}};
    assert_corrected(notes, (int64_t[]){101, 200, 200});
}

static void a_new_pod_follows_the_absence_under_a_clock_that_is_ahead(void **state)
{
    (void)state;
    struct noted_state notes[] = {{.since_us = 100, .noted_us = 110, .deleted_us = 100},
                                  {.since_us = 112, .noted_us = 114},
                                  {.since_us = 105, .noted_us = 115, .created_us = 105}};
    assert_corrected(notes, (int64_t[]){100, 112, 112});
}

static void no_state_stays_in_the_future_once_the_clock_is_set_back(void **state)
{
    (void)state;
    struct noted_state notes[] = {{.since_us = 3700, .noted_us = 3700},
                                  {.since_us = 3700, .noted_us = 200, .ready_us = 200},
                                  {.since_us = 3700, .noted_us = 300, .ready_us = 300}};
    assert_corrected(notes, (int64_t[]){200, 200, 300});
}

static void a_clock_that_starts_in_1970_moves_no_earlier_state(void **state)
{
    (void)state;
    struct noted_state notes[] = {{.since_us = 100, .noted_us = 100, .ready_us = 100},
                                  {.since_us = 200, .noted_us = 200},
                                  {.since_us = 200, .noted_us = 1}};
    assert_corrected(notes, (int64_t[]){100, 200, 200});
}

/* A pod is Ready at 100 s, down at 5000 s, and Ready again at 5020 s. */
static void expect_outage_start(int64_t down_noted_s, int64_t up_noted_s, int64_t expected_s)
{
    const int64_t stamps_s[] = {100, 5000, 5020}, noted_s[] = {100, down_noted_s, up_noted_s};
    struct noted_state notes[NOTES];
    for (size_t i = 0; i < NOTES; i++)
        notes[i] = (struct noted_state){.since_us = MAX(noted_s[i], 100) * US_PER_S,
                                        .noted_us = noted_s[i] * US_PER_S,
                                        .ready_us = stamps_s[i] * US_PER_S,
                                        .is_ready = i != 1};
    assert_corrected(notes, (int64_t[]){100 * US_PER_S, expected_s * US_PER_S, up_noted_s * US_PER_S});
}

static void a_clock_that_is_set_forward_in_an_outage_does_not_lengthen_it(void **state)
{
    (void)state;
    expect_outage_start(4400, 5020, 5000);
    expect_outage_start(1, 5020, 5000);
}

static void a_clock_that_stays_behind_dates_both_ends_of_an_outage(void **state)
{
    (void)state;
    expect_outage_start(4400, 4420, 4400);
    expect_outage_start(4997, 5019, 4997);
}

static void a_change_without_a_timestamp_is_dated_by_its_finding(void **state)
{
    (void)state;
    const struct noted_state before = {.since_us = 101, .created_us = 100, .replicas = 3};
    struct noted_state notes[] = {{.since_us = 100, .noted_us = 500, .created_us = 100, .replicas = 5},
                                  {.since_us = 100, .is_repeated = true},
                                  {.since_us = 480}};
    assert_int_equal(members_date_found(&before, notes, 2), 500);
    assert_int_equal(members_date_found(&before, notes, 3), 480);
    notes[1] = (struct noted_state){.since_us = 100, .is_found = true}; /* by a third journal */
    assert_int_equal(members_date_found(&before, notes, 2), 500);
    notes[0].is_ready = true; /* in the second of its creation */
    assert_int_equal(members_date_found(&before, notes, 1), 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_right_clock_changes_nothing),
        cmocka_unit_test(a_new_pod_follows_the_absence_under_a_clock_that_is_ahead),
        cmocka_unit_test(no_state_stays_in_the_future_once_the_clock_is_set_back),
        cmocka_unit_test(a_clock_that_starts_in_1970_moves_no_earlier_state),
        cmocka_unit_test(a_clock_that_is_set_forward_in_an_outage_does_not_lengthen_it),
        cmocka_unit_test(a_clock_that_stays_behind_dates_both_ends_of_an_outage),
        cmocka_unit_test(a_change_without_a_timestamp_is_dated_by_its_finding),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
