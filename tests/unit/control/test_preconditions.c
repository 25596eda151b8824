/* SPDX-License-Identifier: Apache-2.0
 *
 * No write can land on another object, or on another version of it, than the one that was read. */
#include "control/preconditions.h"

#include "row_expect.h"

#define BOTH "uid: u1, resourceVersion: '10'"
#define STAMP "annotations: {" STEP_ANNOTATION ": key}"
#define OPTIONS "apiVersion: v1, kind: DeleteOptions, preconditions: {" BOTH "}"
#define ORPHAN "{" OPTIONS ", propagationPolicy: Orphan}"
#define EVICTION(preconditions)                                                                              \
    "{apiVersion: policy/v1, kind: Eviction, metadata: {name: db-0}, deleteOptions: {preconditions: "        \
    "{" preconditions "}}}"

static bool may_send(enum step_kind kind, const cJSON *body)
{
    CLEANUP_FREE char *bytes = json_print(body);
    return preconditions_check(kind, "db-0", bytes, strlen(bytes), NULL) == 0;
}

TABLE(each_request_has_its_preconditions_where_the_api_server_reads_them)
{
    static const struct {
        enum step_kind kind;
        const char *body, *sent;
    } rows[] = {
        {STEP_PATCH, "{spec: {a: 1}}", "{spec: {a: 1}, metadata: {" BOTH ", " STAMP "}}"},
        {STEP_APPLY, "{metadata: {name: db-0, uid: old, resourceVersion: '1'}}",
         "{metadata: {name: db-0, " BOTH "}}"},
        {STEP_CREATE_POD, "{metadata: {name: db-0}}", "{metadata: {name: db-0, " STAMP "}}"},
        {STEP_APPLY_NEW, "{metadata: {name: db-0}}", "{metadata: {name: db-0}}"},
        {STEP_DELETE, NULL, "{" OPTIONS "}"},
        {STEP_DELETE, "{propagationPolicy: Background}", "{" OPTIONS ", propagationPolicy: Background}"},
        {STEP_ORPHAN_DELETE, NULL, ORPHAN},
        {STEP_EVICT, NULL, EVICTION(BOTH)},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct step_request *request = step_request_make(rows[i].kind, KUBE_POD, "prod", "db-0");
        request->uid = xstrdup("u1");
        request->version = xstrdup("10");
        request->body = rows[i].body ? row_parse(rows[i].body) : NULL;
        CLEANUP_FREE char *bytes = preconditions_make_bytes(request, "key");
        step_request_free(request);
        CLEANUP_JSON cJSON *sent = row_parse(bytes);
        row_expect_yaml(step_kind_info(rows[i].kind)->text, sent, rows[i].sent);
        assert_true(may_send(rows[i].kind, sent));
    }
}

TABLE(a_dry_run_has_the_body_of_the_real_request)
{
    CLEANUP_JSON cJSON *deletion = preconditions_orphan_delete("u1", "10", true);
    row_expect_yaml("delete", deletion, "{" OPTIONS ", propagationPolicy: Orphan, dryRun: [All]}");
    CLEANUP_JSON cJSON *of_any_version = preconditions_eviction("db-0", "u1", NULL);
    row_expect_yaml("any version", of_any_version, EVICTION("uid: u1"));
    CLEANUP_JSON cJSON *of_any_pod = preconditions_eviction("db-0", NULL, NULL);
    row_expect_yaml("any pod", of_any_pod, EVICTION(""));
}

static char *body_with(enum step_kind kind, const char *preconditions)
{
    if (kind == STEP_EVICT)
        return xasprintf(EVICTION("%s"), preconditions);
    if (kind == STEP_DELETE || kind == STEP_ORPHAN_DELETE)
        return xasprintf("{kind: DeleteOptions, propagationPolicy: Orphan, preconditions: {%s}}",
                         preconditions);
    return xasprintf("{metadata: {name: db-0, %s}}", preconditions);
}

TABLE(a_create_has_no_precondition_and_every_other_write_has_both)
{
    static const char *const rows[] = {
        BOTH,
        "",
        "uid: u1",
        "resourceVersion: '10'",
        "uid: '', resourceVersion: '10'",
        "uid: u1, resourceVersion: ''",
        "uid: u1, resourceVersion: '0'",
        "uid: u1, resourceVersion: 10",
        "uid: u1, resourceVersion: null",
    };
    for (enum step_kind kind = 0; kind < STEP_KIND_COUNT; kind++) {
        for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
            CLEANUP_FREE char *text = body_with(kind, rows[i]);
            CLEANUP_JSON cJSON *body = row_parse(text);
            row_expect_bool(text, may_send(kind, body), str_equal(rows[i], step_creates(kind) ? "" : BOTH));
        }
        assert_true(preconditions_check(kind, "db-0", "{", 1, NULL) < 0);
    }
}

TABLE(a_body_of_another_shape_is_not_sent)
{
    static const struct {
        const char *body;
        enum step_kind kind;
        bool is_sent;
    } rows[] = {
        {"[{op: test}]", STEP_PATCH, false},
        {"{preconditions: {" BOTH "}}", STEP_DELETE, false},
        {"{kind: DeleteOptions}", STEP_DELETE, false},
        {"{metadata: {name: db-1}}", STEP_CREATE_POD, false},
        {"{metadata: {generateName: db-}}", STEP_CREATE_POD, false},
        {"{metadata: {name: db-0, generateName: db-}}", STEP_CREATE_POD, true},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *body = row_parse(rows[i].body);
        row_expect_bool(rows[i].body, may_send(rows[i].kind, body), rows[i].is_sent);
    }
}

TABLE(an_orphan_delete_cannot_cascade_and_its_dry_run_cannot_delete)
{
    static const struct {
        const char *changes;
        bool is_delete, is_dry_run;
    } rows[] = {
        {"", true, false},
        {"dryRun: [All]", false, true},
        {"dryRun: []", false, false},
        {"dryRun: All", false, false},
        {"dryRun: [all]", false, false},
        {"dryRun: [1]", false, false},
        {"dryRun: [All, All]", false, false},
        {"dryrun: [All]", false, false},
        {"propagationPolicy: null", false, false},
        {"propagationPolicy: Background", false, false},
        {"propagationPolicy: Foreground, dryRun: [All]", false, false},
        {"orphanDependents: false", false, false},
        {"kind: null", false, false},
        {"preconditions: null, dryRun: [All]", false, false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *body = row_object(ORPHAN, rows[i].changes);
        row_expect_bool(rows[i].changes, may_send(STEP_ORPHAN_DELETE, body), rows[i].is_delete);
        row_expect_bool(rows[i].changes, preconditions_check_orphan_delete(body, true, NULL) == 0,
                        rows[i].is_dry_run);
    }
    assert_int_equal(preconditions_check_orphan_delete(NULL, false, NULL), -ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_request_has_its_preconditions_where_the_api_server_reads_them),
        cmocka_unit_test(a_dry_run_has_the_body_of_the_real_request),
        cmocka_unit_test(a_create_has_no_precondition_and_every_other_write_has_both),
        cmocka_unit_test(a_body_of_another_shape_is_not_sent),
        cmocka_unit_test(an_orphan_delete_cannot_cascade_and_its_dry_run_cannot_delete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
