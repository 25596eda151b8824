/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/quota.h"

#include "neoset/model/bodies/body.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CPU(amount) "\"resources\":{\"requests\":{\"cpu\":\"" amount "\"}}"
#define SIDECAR "{\"restartPolicy\":\"Always\"," CPU("1") "}"
#define EXCEEDED(requested, used, limited)                                                                   \
    "pods \"db-try\" is forbidden: exceeded quota: q, requested: " requested ", used: " used                 \
    ", limited: " limited

static void usage_is_counted_as_a_quota_does(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{\"containers\":[{}]}", "none"},
        {"{\"containers\":[{" CPU("500m") "},{" CPU("1") "}]}", "requests.cpu=1.5"},
        {"{\"containers\":[{" CPU("1") "}],\"initContainers\":[" SIDECAR "]}", "requests.cpu=2"},
        {"{\"containers\":[{" CPU("1") "}],\"initContainers\":[" SIDECAR ",{" CPU("3") "}]}",
         "requests.cpu=4"},
        {"{\"containers\":[{" CPU("1") "}]," CPU("2") ",\"overhead\":{\"cpu\":\"250m\"}}",
         "requests.cpu=2.25"},
        {"{\"containers\":[{" CPU("1") "},{\"resources\":{\"limits\":{\"memory\":\"1Ki\"}}}]}",
         "requests.cpu=1,limits.memory=1024"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *spec = body_parse(cases[i][0]);
        CLEANUP_FREE char *usage = quota_usage(spec);
        assert_string_equal(usage ? usage : "none", cases[i][1]);
    }
}

static void a_replacement_may_use_what_the_old_pod_frees(void **state)
{
    (void)state;
    static const struct {
        const char *message;
        bool fits;
    } cases[] = {
        {"", true},
        {"exceeded quota: in another format", false},
        {EXCEEDED("pods=1", "pods=3", "pods=3"), true},
        {EXCEEDED("count/pods=1", "count/pods=3", "count/pods=2"), false},
        {EXCEEDED("cpu=2", "cpu=3", "cpu=4"), true},
        {EXCEEDED("requests.cpu=2001m", "requests.cpu=3", "requests.cpu=4"), false},
        {EXCEEDED("cpu=1", "cpu=500m", "cpu=1"), false},
        {EXCEEDED("cpu=1,limits.memory=1Ki", "cpu=1,limits.memory=2Ki", "cpu=1,limits.memory=2Ki"), true},
        {EXCEEDED("cpu=1,limits.memory=2Ki", "cpu=1,limits.memory=2Ki", "cpu=1,limits.memory=2Ki"), false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        if (quota_fits_after_delete(cases[i].message, "requests.cpu=1,limits.memory=1024") != cases[i].fits)
            fail_msg("%s", cases[i].message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(usage_is_counted_as_a_quota_does),
        cmocka_unit_test(a_replacement_may_use_what_the_old_pod_frees),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
