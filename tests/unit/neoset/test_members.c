/* SPDX-License-Identifier: Apache-2.0
 *
 * A member's life cycle where the scenarios cannot reach: in a long back-off. */
#include "fake_set.h"

#include "base/time_text.h"

#include <setjmp.h>

#include <cmocka.h>

static void an_edit_ends_the_backoff_of_a_rejected_write(void **state)
{
    (void)state;
    struct observations *observed = observations_make();
    struct step_outcome outcome = {.kind = JOURNAL_REJECTED,
                                   .step_kind = STEP_CREATE_POD,
                                   .http = 403,
                                   .fingerprint = "create",
                                   .target = {.resource = KUBE_POD, .name = "db-0"}};
    neoset_observe_generation(observed, 1, 0);
    neoset_note_outcome(observed, &outcome, 0);
    const struct refusal *refusal = observed_refusal(observed, KUBE_POD, "db-0", STEP_CREATE_POD);
    neoset_observe_generation(observed, 1, US_PER_S);
    assert_true(refusal->again_boot_us > US_PER_S);
    neoset_observe_generation(observed, 2, US_PER_S);
    assert_int_equal(refusal->again_boot_us, US_PER_S);
    observations_free(observed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_edit_ends_the_backoff_of_a_rejected_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
