/* SPDX-License-Identifier: Apache-2.0
 *
 * A NeoSet of 32 or more pods starts several updates in one plan. The fake checks maxUnavailable, the
 * partition and the stored selection at each write. */
#include "fake_set.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { REPLICAS = 32, BATCH = 2 };

static struct fake *make_running(void)
{
    struct fake *fake = fake_make(REPLICAS, "db:1");
    fake_edit(fake, "\"Parallel\"", "podManagementPolicy", NULL);
    fake_set_budget(fake, 5);
    fake_run(fake, 10);
    assert_int_equal(fake_number(fake, "availableReplicas"), REPLICAS);
    return fake;
}

static int started(const struct fake *fake)
{
    return fake->counts.drains + fake->counts.deletes;
}

/* Stops when the canary has passed and the next five pods are selected, but not started. */
static void pass_canary(struct fake *fake)
{
    fake_set_fence(fake, REPLICAS - 1);
    fake_set_image(fake, "db:2");
    fake_run(fake, 30);
    fake_set_fence(fake, 0);
    for (int i = 0;
         i < 5 && cJSON_GetArraySize(json_path(fake->set, "status", "leftStableOrdinals", NULL)) < 6; i++)
        fake_turn(fake);
    assert_int_equal(started(fake), 1);
}

static void batches_go_in_order_up_to_max_unavailable(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running();
    pass_canary(fake);
    fake_turn(fake);
    assert_int_equal(started(fake), 1 + BATCH);
    assert_true(str_starts_with(fake->last, "db-29:"));
    fake_settle(fake);
    assert_int_equal(started(fake), 1 + 5);
}

static void a_lowered_max_unavailable_cuts_the_batch(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running();
    pass_canary(fake);
    fake_set_budget(fake, 1);
    fake_settle(fake);
    assert_int_equal(started(fake), 2);
}

static void a_step_in_doubt_stops_the_batch(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running();
    pass_canary(fake);
    fake->open_pod = "db-0";
    fake_turn(fake);
    assert_int_equal(started(fake), 1);
}

static void the_canary_goes_alone(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running();
    fake_set_image(fake, "db:none");
    fake_run(fake, 30);
    assert_int_equal(started(fake), 1);
}

static void recreations_are_batched_unless_quota_usage_changes(void **state)
{
    (void)state;
    for (int resized = 0; resized < 2; resized++) {
        CLEANUP_FAKE struct fake *fake = make_running();
        fake_edit(fake, "\"Recreate\"", "updateStrategy", "type", NULL);
        if (resized)
            fake_edit(
                fake,
                "[{\"name\":\"init\",\"image\":\"init:1\",\"resources\":{\"requests\":{\"cpu\":\"2\"}}}]",
                "template", "spec", "initContainers", NULL);
        pass_canary(fake);
        fake_turn(fake);
        assert_int_equal(started(fake), resized ? 2 : 1 + BATCH);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batches_go_in_order_up_to_max_unavailable),
        cmocka_unit_test(a_lowered_max_unavailable_cuts_the_batch),
        cmocka_unit_test(a_step_in_doubt_stops_the_batch),
        cmocka_unit_test(the_canary_goes_alone),
        cmocka_unit_test(recreations_are_batched_unless_quota_usage_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
