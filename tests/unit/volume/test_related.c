/* SPDX-License-Identifier: Apache-2.0
 *
 * Which pods and PVCs a command keeps of a namespace's. */
#include "row_expect.h"

#include "volume/related.h"

#define NAMED(name) "{metadata: {name: " name "}}"
#define MOUNTING(claim)                                                                                      \
    "{metadata: {name: backup}, spec: {volumes: [{emptyDir: {}}, {persistentVolumeClaim: {claimName: " claim \
    "}}]}}"

static void an_object_is_kept_by_its_name_or_by_a_pvc_that_it_mounts(void **)
{
    static const struct {
        const char *object;
        bool is_of_set, is_of_claims;
    } rows[] = {
        {NAMED("db-0"), true, true}, /* keeping too much does no harm */
        {NAMED("data-db-12"), true, true},
        {NAMED("wal-db-0"), true, false},
        {NAMED("data-web-db-0"), true, false}, /* it may be the claim template data-web */
        {NAMED("mydb-0"), false, false},
        {NAMED("db-2-0"), false, false},
        {NAMED("m-0"), false, false},
        {NAMED("scratch"), false, true},
        {NAMED("other"), false, false},
        {MOUNTING("data-db-1"), true, true},
        {MOUNTING("scratch"), false, true},
        {MOUNTING("data-mq-1"), false, false},
        {"{}", false, false},
    };
    EACH (row, rows, ARRAY_SIZE(rows)) {
        CLEANUP_JSON cJSON *object = row_parse(row->object);
        if (volume_is_related_to_set(object, "db") != row->is_of_set ||
            volume_is_related_to_claims(object, "data-db-0=2Gi,scratch=2Gi") != row->is_of_claims)
            fail_msg("%s", row->object);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_object_is_kept_by_its_name_or_by_a_pvc_that_it_mounts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
