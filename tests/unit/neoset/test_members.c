/* SPDX-License-Identifier: Apache-2.0
 *
 * A member's life cycle where the scenarios cannot reach: under an older CRD, and in a long back-off. */
#include "fake_set.h"

#include "base/time_text.h"

#include <setjmp.h>

#include <cmocka.h>

static void run_under_old_crd(struct fake *fake, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        fake->boot_us += US_PER_S;
        fake_sync(fake);
        int reconciles = 0;
        do {
            json_remove(json_get(fake->set, "status"), "previousStart");
            json_remove(json_get(fake->set, "status"), "ownRevisions");
            assert_true(++reconciles < 20);
        } while (fake_turn(fake) > 0);
    }
}

static void an_unknown_start_keeps_old_members_until_the_canary(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = fake_make(2, "db:1");
    fake_edit(fake, "{\"start\":2}", "ordinals", NULL);
    fake_edit(fake, "{\"whenScaled\":\"Delete\"}", "persistentVolumeClaimRetentionPolicy", NULL);
    run_under_old_crd(fake, 20);
    fake_edit(fake, "{\"start\":0}", "ordinals", NULL);
    fake_set_image(fake, "db:2");
    fake_pause(fake, true);
    run_under_old_crd(fake, 30);
    assert_int_equal(cJSON_GetArraySize(fake->pods), 4);
    fake_pause(fake, false);
    run_under_old_crd(fake, 60);
    assert_int_equal(cJSON_GetArraySize(fake->pods), 2);
    assert_string_equal(fake_text(fake, "phase"), "Completed");
}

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
        cmocka_unit_test(an_unknown_start_keeps_old_members_until_the_canary),
        cmocka_unit_test(an_edit_ends_the_backoff_of_a_rejected_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
