/* SPDX-License-Identifier: Apache-2.0
 *
 * Which containers `why` examines for a full disk. tests/unit/cmd/why_full_disk.sh has what it says. */
#include "base/json_make.h"
#include "base/time_text.h"
#include "ctl/status/full_disk.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CRASHED "lastState: {terminated: {exitCode: 1}}"
#define RUNS_SINCE(minute) "state: {running: {startedAt: '1970-01-01T00:" minute ":00Z'}}"

/* Takes status over. It is 00:10. */
static bool keeps_exiting(cJSON *status)
{
    CLEANUP_JSON cJSON *owned = status;
    return full_disk_keeps_exiting(owned, 600 * US_PER_S);
}

static void a_crash_loop_counts_in_each_of_its_states(void **state)
{
    (void)state;
    assert_true(keeps_exiting(json_make("{state: {terminated: {exitCode: 1}}}")));
    assert_true(keeps_exiting(json_make("{state: {waiting: {reason: CrashLoopBackOff}}, " CRASHED "}")));
    assert_true(keeps_exiting(json_make("{" RUNS_SINCE("09") ", " CRASHED "}")));
}

static void a_container_that_has_recovered_or_never_exited_does_not(void **state)
{
    (void)state;
    assert_false(keeps_exiting(json_make("{" RUNS_SINCE("07") ", " CRASHED "}")));
    assert_false(keeps_exiting(json_make("{" RUNS_SINCE("09") "}")));
    assert_false(keeps_exiting(json_make("{state: {waiting: {reason: ImagePullBackOff}}}")));
    assert_false(keeps_exiting(json_make("{state: {terminated: {exitCode: 0}}, " CRASHED "}")));
}

static void an_init_container_has_each_of_its_pvcs_once(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *pod =
        json_make("{spec: {volumes: [{name: data, persistentVolumeClaim: {claimName: mine}},"
                  " {name: tmp, emptyDir: {}}], containers: [{name: db}], initContainers: [{name: restore,"
                  " volumeMounts: [{name: tmp}, {name: data}, {name: data, subPath: wal}]}]}}");
    CLEANUP_JSON cJSON *claims = full_disk_claims_of(pod, "restore");
    CLEANUP_FREE char *text = json_print(claims);
    assert_string_equal(text, "[\"mine\"]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crash_loop_counts_in_each_of_its_states),
        cmocka_unit_test(a_container_that_has_recovered_or_never_exited_does_not),
        cmocka_unit_test(an_init_container_has_each_of_its_pvcs_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
