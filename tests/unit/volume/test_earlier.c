/* SPDX-License-Identifier: Apache-2.0
 *
 * The annotations with sizes: the earlier ones, to which a rollback may return, and the declared ones. */
#include "volume/earlier.h"

#include "row_object.h"
#include "volume/deploy/sizes.h"

static void an_earlier_size_has_the_same_name_and_value(void **state)
{
    (void)state;
    static const struct {
        const char *list, *size;
        bool is_included;
    } rows[] = {
        {"data=1Gi", "1Gi", true},    {"wal=2Gi,data=1024Mi", "1Gi", true},
        {"wal=1Gi", "1Gi", false},    {"data=2Gi", "1Gi", false},
        {NULL, "1Gi", false},         {"data=1Gi", NULL, false},
        {"data=1Gi", "large", false}, {"data,data=large,,data=1Gi", "1Gi", true},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (earlier_sizes_include(rows[i].list, "data", rows[i].size) != rows[i].is_included)
            fail_msg("row %zu", i);
}

static void a_size_is_added_once(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {NULL, "data=1Gi"}, {"wal=1Gi", "wal=1Gi,data=1Gi"}, {"data=1024Mi", "data=1024Mi"}};
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_FREE char *list = earlier_sizes_add(rows[i][0], "data", "1Gi");
        assert_string_equal(list, rows[i][1]);
    }
}

static void a_long_list_loses_its_oldest_sizes(void **state)
{
    (void)state;
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    for (int i = 1; i <= 500; i++)
        buf_addf(&text, "%sdata=%dGi", i > 1 ? "," : "", i);
    CLEANUP_FREE char *list = earlier_sizes_add(buf_text(&text), "data", "501Gi");
    assert_true(str_starts_with(list, "data="));
    assert_false(earlier_sizes_include(list, "data", "1Gi"));
    assert_true(str_ends_with(list, ",data=500Gi,data=501Gi"));
}

#define TEMPLATE(name, size)                                                                                 \
    "{metadata: {name: " name "}, spec: {resources: {requests: {storage: " size "}}}}"
#define SIZED(data, wal) "spec: {volumeClaimTemplates: [" TEMPLATE("data", data) "," TEMPLATE("wal", wal) "]}"
#define DECLARES(sizes) "metadata: {annotations: {" SIZES_ANNOTATION ": '" sizes "'}}"

static const char statefulset[] = "{metadata: {name: db}," SIZED("2Gi", "4Gi") "}";

static void only_a_size_that_is_raised_becomes_an_earlier_one(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{"", NULL},
                                          {SIZED("3Gi", "4Gi"), "data=2Gi"},
                                          {SIZED("1Gi", "5Gi"), "wal=4Gi"},
                                          {SIZED("3Gi", "5Gi"), "data=2Gi,wal=4Gi"}};
    CLEANUP_JSON cJSON *live = row_parse(statefulset);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *set = row_object(statefulset, rows[i][0]);
        sizes_remember(set, live);
        const char *earlier = json_path_str(set, "metadata", "annotations", SIZES_EARLIER_ANNOTATION, NULL);
        assert_string_equal(earlier ?: "none", rows[i][1] ?: "none");
    }
}

static void declared_sizes_exceed_only_a_manifest_that_lacks_them(void **state)
{
    (void)state;
    static const struct {
        const char *live, *manifest;
        bool exceeds;
    } rows[] = {
        {"", "", false},
        {DECLARES("data=3Gi"), "", true},
        {DECLARES("data=3Gi"), DECLARES("data=3Gi"), false},
        {DECLARES("data=3Gi"), SIZED("3Gi", "4Gi"), false},
        {DECLARES("3Gi"), "", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *live = row_object(statefulset, rows[i].live);
        CLEANUP_JSON cJSON *manifest = row_object(statefulset, rows[i].manifest);
        if (sizes_exceed(live, manifest) != rows[i].exceeds)
            fail_msg("row %zu", i);
    }
}

static void the_warning_has_no_millibytes(void **state)
{
    (void)state;
    CLEANUP_FREE char *warning = earlier_sizes_warning("data", "1Gi", "1181116006400m");
    assert_non_null(strstr(warning, "it keeps 1.1Gi."));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_earlier_size_has_the_same_name_and_value),
        cmocka_unit_test(the_warning_has_no_millibytes),
        cmocka_unit_test(a_size_is_added_once),
        cmocka_unit_test(a_long_list_loses_its_oldest_sizes),
        cmocka_unit_test(only_a_size_that_is_raised_becomes_an_earlier_one),
        cmocka_unit_test(declared_sizes_exceed_only_a_manifest_that_lacks_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
