/* SPDX-License-Identifier: Apache-2.0
 *
 * The classification of a template change, the update order, and the states of a member. */
#include "neoset/model/rules/change.h"
#include "neoset/model/rules/order.h"
#include "neoset/plan/slot.h"

#include <setjmp.h>

#include <cmocka.h>

#define TEMPLATE(annotation, image, more)                                                                    \
    "{\"metadata\":{\"annotations\":{\"note\":\"" annotation                                                 \
    "\"}},\"spec\":{\"containers\":[{\"name\":\"db\",\"image\":\"" image "\"" more "}]}}"
#define OLD TEMPLATE("a", "db:1", "")

static void each_change_has_a_method(void **state)
{
    (void)state;
    static const struct {
        const char *to;
        enum neoset_strategy strategy;
        enum change_method method;
        const char *reason;
    } rows[] = {
        {OLD, NEOSET_IN_PLACE, CHANGE_NONE, NULL},
        {OLD, NEOSET_RECREATE, CHANGE_NONE, NULL},
        {TEMPLATE("b", "db:1", ""), NEOSET_IN_PLACE, CHANGE_METADATA, NULL},
        {TEMPLATE("b", "db:2", ""), NEOSET_IN_PLACE, CHANGE_RESTART, NULL},
        {TEMPLATE("a", "db:2", ""), NEOSET_ROLLING_UPDATE, CHANGE_RESTART, NULL},
        {TEMPLATE("b", "db:1", ""), NEOSET_ROLLING_UPDATE, CHANGE_RECREATE,
         "metadata.annotations[note] changes"},
        {TEMPLATE("a", "db:2", ""), NEOSET_RECREATE, CHANGE_RECREATE, "the update strategy is Recreate"},
        {TEMPLATE("a", "db:2", ",\"env\":[{\"name\":\"A\"}]"), NEOSET_IN_PLACE, CHANGE_RECREATE,
         "spec.containers[db].env changes"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct template_diff diff;
        template_diff_make(OLD, rows[i].to, &diff);
        CLEANUP_POD_CHANGE struct pod_change change =
            pod_change_classify(&(struct change_input){.strategy = rows[i].strategy, .diff = &diff});
        assert_int_equal(change.method, rows[i].method);
        assert_int_equal(change.leaves_service, rows[i].method >= CHANGE_RESTART);
        assert_int_equal(change.reason_count, rows[i].reason ? 1 : 0);
        if (rows[i].reason)
            assert_string_equal(change.reasons[0], rows[i].reason);
        template_diff_done(&diff);
    }
}

static void every_reason_is_listed(void **state)
{
    (void)state;
    struct template_diff diff;
    template_diff_make(OLD, TEMPLATE("b", "db:1", ",\"tty\":true"), &diff);
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(
        &(struct change_input){.strategy = NEOSET_RECREATE,
                               .diff = &diff,
                               .patch = {.state = ADMISSION_INVALID, .detail = "no"},
                               .injection = {.state = ADMISSION_DIFFERS, .detail = "spec.volumes"}});
    assert_int_equal(change.reason_count, 4);
    assert_string_equal(change.reasons[1], "the API server rejected the patch: no");
    assert_string_equal(change.reasons[2], "spec.containers[db].tty changes");
    template_diff_done(&diff);
}

/* A kind of change that is patched one day must not bypass maxUnavailable by default. */
static void any_patch_of_the_spec_leaves_service(void **state)
{
    (void)state;
    struct template_diff diff;
    template_diff_make(OLD, TEMPLATE("a", "db:1", ",\"tty\":true"), &diff);
    str_replace(&diff.recreate, NULL);
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(&(struct change_input){.diff = &diff});
    assert_int_equal(change.method, CHANGE_RESTART);
    assert_true(change.leaves_service);
    template_diff_done(&diff);
}

static void a_partition_holds_back_the_end_of_the_order(void **state)
{
    (void)state;
    const struct neoset_spec spec = {.replicas = 3, .start = 10};
    assert_int_equal(update_position(&spec, 12), 0);
    assert_int_equal(update_position(&spec, 10), 2);
    assert_true(partition_allows(&spec, 0, 2));
    assert_false(partition_allows(&spec, 1, 2));
    assert_true(partition_allows(&spec, 2, 0));
    assert_false(partition_allows(&spec, INT32_MAX, 0));
}

static void only_a_selected_pod_is_taken_down(void **state)
{
    (void)state;
    assert_true(member_may_go_down(MEMBER_CLEARED));
    assert_false(member_may_go_down(MEMBER_IDLE));
    assert_false(member_may_go_down(MEMBER_WAITING));
    assert_false(member_may_go_down(MEMBER_PREPARING));
    assert_false(member_may_go_down(MEMBER_DONE));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_has_a_method),
        cmocka_unit_test(every_reason_is_listed),
        cmocka_unit_test(any_patch_of_the_spec_leaves_service),
        cmocka_unit_test(a_partition_holds_back_the_end_of_the_order),
        cmocka_unit_test(only_a_selected_pod_is_taken_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
