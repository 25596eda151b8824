/* SPDX-License-Identifier: Apache-2.0
 *
 * How old a state the invariant checker accepts as the basis of a decision. */
#include "judge_parts.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_watch_fault_excuses_only_states_since_the_fault(void **state)
{
    (void)state;
    static struct draw draw;
    CLEANUP_ENV struct env *env = env_sim_make(1);
    struct world world = {.env = env, .draw = &draw};
    CLEANUP_FREE struct judge *judge = judge_make(&world);
    int64_t start_us = judge_now_us(judge);
    static const int faults_s[] = {1000, 1500, 5000};
    for (size_t i = 0; i < ARRAY_SIZE(faults_s); i++) {
        env_sim_run_until(env, start_us + faults_s[i] * US_PER_S);
        judge_take_fault(judge, "freeze=2,resource=pods");
    }
    static const struct {
        int decided_s, since_s;
    } rows[] = {
        {900, 900},   /* before any fault */
        {1100, 1000}, /* during the first */
        {2000, 1000}, /* the second began during the first */
        {2101, 2101}, /* both are over */
        {5600, 5000}, /* the third stands alone */
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(judge_since_us(judge, start_us + rows[i].decided_s * US_PER_S),
                         start_us + rows[i].since_s * US_PER_S - 300 * US_PER_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_watch_fault_excuses_only_states_since_the_fault),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
