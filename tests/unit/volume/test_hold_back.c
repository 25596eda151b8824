/* SPDX-License-Identifier: Apache-2.0
 *
 * What a manifest's other changes leave out when they are applied before its resize has ended. */
#include "volume/converge/recreate.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* fields is JSON with ' for ". */
static cJSON *set_with(const char *fields)
{
    CLEANUP_FREE char *text = xasprintf("{'spec':{%s}}", fields);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    cJSON *set = NULL;
    assert_int_equal(json_parse(text, strlen(text), &set, NULL), 0);
    return set;
}

#define SIZE(size)                                                                                           \
    "'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{'resources':{'requests':{'storage':'" size  \
    "'}}}}]"
#define POLICY(deleted, scaled)                                                                              \
    "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'" deleted "','whenScaled':'" scaled "'}"

static void sizes_new_members_and_new_owners_wait(void **state)
{
    (void)state;
    static const struct {
        const char *live, *manifest, *applied;
    } cases[] = {
        {SIZE("1Gi"), SIZE("2Gi") ",'minReadySeconds':5", SIZE("1Gi") ",'minReadySeconds':5"},
        {"'replicas':3", "'replicas':5", "'replicas':3"},
        {"'replicas':3", "'replicas':2", "'replicas':2"},
        {"'replicas':3", "", ""},
        {"", "'ordinals':{'start':3}", "'ordinals':{'start':0}"},
        {"'ordinals':{'start':3}", "", "'ordinals':{'start':3}"},
        {POLICY("Retain", "Delete"), POLICY("Delete", "Retain"), POLICY("Retain", "Retain")},
        {POLICY("Delete", "Retain"), POLICY("Delete", "Retain"), POLICY("Delete", "Retain")},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *live = set_with(cases[i].live), *manifest = set_with(cases[i].manifest);
        CLEANUP_JSON cJSON *applied = set_with(cases[i].applied);
        recreate_hold_back(manifest, live);
        CLEANUP_FREE char *found = json_print_sorted(manifest), *wanted = json_print_sorted(applied);
        assert_string_equal(found, wanted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(sizes_new_members_and_new_owners_wait)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
