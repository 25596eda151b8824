/* SPDX-License-Identifier: Apache-2.0 */
#include "chart_asserts.h"

#include "gitlab/release/chart/quote.h"
#include "gitlab/release/chart/values.h"

static cJSON *values_of(const char *spec_yaml)
{
    CLEANUP_JSON cJSON *spec = tree_of(spec_yaml);
    return chart_values(spec, NULL);
}

static void test_fields_become_values(UNUSED void **state)
{
    CLEANUP_JSON cJSON *values = values_of("hostname: git.corp.example.com\n"
                                           "edition: ce\n"
                                           "license: {secretRef: {name: l, key: lk}}\n"
                                           "postgresql: {host: db, passwordSecretRef: {name: p, key: pk}}\n"
                                           "redis: {host: kv, passwordSecretRef: {name: r, key: rk}}\n"
                                           "objectStorage: {connectionSecretRef: {name: o, key: ok}}\n");
    assert_tree(json_get(values, "global"),
                "hosts: {domain: corp.example.com, gitlab: {name: git.corp.example.com}}\n"
                "edition: ce\n"
                "gitlab: {license: {secret: l, key: lk}}\n"
                "psql: {host: db, password: {secret: p, key: pk}}\n"
                "redis: {host: kv, auth: {secret: r, key: rk}}\n"
                "appConfig: {object_store: {enabled: true, connection: {secret: o, key: ok}}}\n"
                "minio: {enabled: false}\n"
                "ingress: {configureCertmanager: false}\n"
                "gatewayApi: {configureCertmanager: false, enabled: false, installEnvoy: false}\n");
    assert_tree(json_get(values, "postgresql"), "install: false");
    assert_tree(json_get(values, "redis"), "install: false");
}

static void test_only_a_hostname(UNUSED void **state)
{
    CLEANUP_JSON cJSON *values = values_of("hostname: example.com");
    assert_tree(json_path(values, "global", "hosts", "domain", NULL), "example.com");
    assert_tree(json_path(values, "global", "edition", NULL), "ee");
    assert_tree(json_path(values, "shared-secrets", "serviceAccount", NULL),
                "{create: false, name: gitlab-shared-secrets}");
    assert_null(json_get(values, "postgresql"));
}

static void test_users_beat_fields_but_not_overrides(UNUSED void **state)
{
    CLEANUP_JSON cJSON *values = values_of("hostname: a.example.com\n"
                                           "chart:\n"
                                           "  values:\n"
                                           "    global: {hosts: {domain: null, list: [1]}}\n"
                                           "    registry: {enabled: true}\n"
                                           "    gitlab-runner: {install: true, other: 1}\n"
                                           "    nginx-ingress: null\n"
                                           "    shared-secrets: {provider: job}\n");
    assert_tree(json_path(values, "global", "hosts", NULL),
                "{domain: null, list: [1], gitlab: {name: a.example.com}}");
    assert_tree(json_get(values, "registry"), "enabled: true");
    assert_tree(json_get(values, "gitlab-runner"), "{install: false, other: 1}");
    assert_tree(json_get(values, "nginx-ingress"), "enabled: false");
    assert_tree(json_path(values, "shared-secrets", "provider", NULL), "controller");
}

static void test_a_quote_is_one_printable_line(UNUSED void **state)
{
    CLEANUP_FREE char *line = chart_quote(NULL, "got \"a\",\n\twant\033b\377c\n");
    assert_string_equal(line, "got \"a\", want b c");
}

static void test_a_long_quote_loses_its_middle(UNUSED void **state)
{
    CLEANUP_FREE char *text = xasprintf("Error: %09000d here", 0);
    CLEANUP_FREE char *line = chart_quote(NULL, text);
    assert_true(str_starts_with(line, "Error: 0") && strstr(line, "0 [...] 0") &&
                str_ends_with(line, "0 here"));
    assert_in_range(strlen(line), 1, 3072);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_fields_become_values),
        cmocka_unit_test(test_only_a_hostname),
        cmocka_unit_test(test_users_beat_fields_but_not_overrides),
        cmocka_unit_test(test_a_quote_is_one_printable_line),
        cmocka_unit_test(test_a_long_quote_loses_its_middle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
