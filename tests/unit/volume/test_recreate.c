/* SPDX-License-Identifier: Apache-2.0
 *
 * The request bodies that validate and recreate a StatefulSet (src/volume/README.md, Converge 2 and 7). */
#include "volume/converge/recreate.h"

#include "base/json_lost.h"
#include "base/json_make.h"
#include "control/step.h"
#include "kube/object.h"
#include "row_expect.h"
#include "volume/backup.h"

static cJSON *set_with(const char *spec)
{
    return json_make("{spec: %p}", spec ? row_object("{}", spec) : NULL);
}

static void expect_spec(const char *row, const cJSON *set, const char *spec)
{
    CLEANUP_JSON cJSON *expected = set_with(spec);
    row_expect_tree(row, set, expected);
}

/* --- sizes --- */

#define CLAIM(name, size) "{metadata: {name: " name "}, spec: {resources: {requests: {storage: " size "}}}},"
#define CLAIMS(list) "volumeClaimTemplates: [" list "]"
#define DATA(size) CLAIMS(CLAIM("data", size))
#define BOTH(data, wal) CLAIMS(CLAIM("data", data) CLAIM("wal", wal))
#define SIZELESS CLAIMS("{metadata: {name: data}}")
#define NAMELESS(size) CLAIMS(CLAIM("null", size))

TABLE(sizes_are_matched_by_name_and_raising_never_lowers_one)
{
    static const struct {
        const char *name, *set, *declared, *put, *raised;
    } rows[] = {
        {"larger", DATA("9Gi"), DATA("10Gi"), DATA("10Gi"), DATA("10Gi")},
        {"smaller", DATA("2Gi"), DATA("2G"), DATA("2G"), DATA("2Gi")},
        {"another spelling", DATA("1Gi"), DATA("1024Mi"), DATA("1024Mi"), DATA("1Gi")},
        {"a number", DATA("1Ki"), DATA("1025"), DATA("1025"), DATA("1025")},
        {"another order", BOTH("2Gi", "2Gi"), CLAIMS(CLAIM("wal", "3Gi") CLAIM("data", "1Gi")),
         BOTH("1Gi", "3Gi"), BOTH("2Gi", "3Gi")},
        {"one of two", BOTH("1Gi", "1Gi"), DATA("2Gi"), BOTH("2Gi", "1Gi"), BOTH("2Gi", "1Gi")},
        {"nothing declared", DATA("1Gi"), "", DATA("1Gi"), DATA("1Gi")},
        {"no size declared", DATA("1Gi"), SIZELESS, DATA("1Gi"), DATA("1Gi")},
        {"no size before", SIZELESS, DATA("1Gi"), DATA("1Gi"), DATA("1Gi")},
        {"an invalid size", SIZELESS, DATA("big"), DATA("big"), SIZELESS},
        {"an invalid size before", DATA("big"), DATA("1Gi"), DATA("1Gi"), DATA("big")},
        {"no names", NAMELESS("1Gi"), NAMELESS("2Gi"), NAMELESS("1Gi"), NAMELESS("1Gi")},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *declared = set_with(rows[i].declared);
        CLEANUP_JSON cJSON *put = set_with(rows[i].set), *raised = set_with(rows[i].set);
        row_expect_bool(rows[i].name, recreate_has_sizes(put, declared),
                        str_equal(rows[i].set, rows[i].raised));
        recreate_put_sizes(put, declared);
        expect_spec(rows[i].name, put, rows[i].put);
        recreate_raise_sizes(raised, declared);
        expect_spec(rows[i].name, raised, rows[i].raised);
    }
}

TABLE(the_journal_names_every_template_with_its_size)
{
    static const struct {
        const char *set, *text;
    } rows[] = {
        {BOTH("2Gi", "1Gi"), "data=2Gi,wal=1Gi"},
        {DATA("1025"), "data=1025"},
        {SIZELESS, "data=?"},
        {NAMELESS("1Gi"), "?=1Gi"},
        {"", ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *set = set_with(rows[i].set);
        CLEANUP_FREE char *text = recreate_sizes_text(set);
        assert_string_equal(text, rows[i].text);
    }
}

TABLE(a_goal_fits_only_a_statefulset_with_exactly_its_templates)
{
    static const struct {
        const char *text, *set, *result;
    } rows[] = {
        {"data=2Gi", DATA("1Gi"), DATA("2Gi")},
        {"wal=3Gi,data=2Gi", BOTH("1Gi", "1Gi"), BOTH("2Gi", "3Gi")},
        {"data=2Gi", BOTH("1Gi", "1Gi"), NULL},
        {"data=2Gi,wal=3Gi", DATA("1Gi"), NULL},
        {"data=2Gi,data=3Gi", DATA("1Gi"), NULL},
        {"data=2Gi,wal", DATA("1Gi"), NULL},
        {"", "", NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *set = set_with(rows[i].set);
        row_expect_bool(rows[i].text, recreate_take_sizes(set, rows[i].text), rows[i].result != NULL);
        if (rows[i].result)
            expect_spec(rows[i].text, set, rows[i].result);
    }
}

#define POLICY(deleted, scaled)                                                                              \
    "persistentVolumeClaimRetentionPolicy: {whenDeleted: " deleted ", whenScaled: " scaled "}"

TABLE(sizes_new_members_and_new_owners_wait_for_the_end_of_the_resize)
{
    static const struct {
        const char *live, *manifest, *applied;
    } rows[] = {
        {DATA("1Gi"), DATA("2Gi") ", minReadySeconds: 5", DATA("1Gi") ", minReadySeconds: 5"},
        {"replicas: 3", "replicas: 4", "replicas: 3"},
        {"replicas: 3", "replicas: 2", "replicas: 2"},
        {"replicas: 3", "", ""},
        {"replicas: 0", "", ""},
        {"", "replicas: 2", "replicas: 1"},
        {"", "ordinals: {start: 3}", "ordinals: {start: 0}"},
        {"ordinals: {start: 3}", "", "ordinals: {start: 3}"},
        {"ordinals: {start: 3}", NULL, NULL},
        {"", POLICY("Delete", "Delete"), POLICY("Retain", "Delete")},
        {POLICY("Retain", "Retain"), POLICY("null", "Delete"), POLICY("null", "Delete")},
        {POLICY("Retain", "Delete"), POLICY("Delete", "Retain"), POLICY("Retain", "Retain")},
        {POLICY("Delete", "Retain"), POLICY("Delete", "Retain"), POLICY("Delete", "Retain")},
        {POLICY("Delete", "Retain"), POLICY("Retain", "Retain"), POLICY("Retain", "Retain")},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *live = set_with(rows[i].live), *manifest = set_with(rows[i].manifest);
        recreate_hold_back(manifest, live);
        expect_spec(rows[i].live, manifest, rows[i].applied);
    }
}

/* --- dry runs --- */

TABLE(the_apply_is_tried_with_the_live_templates_and_uid)
{
    CLEANUP_JSON cJSON *live = row_parse("{metadata: {namespace: prod, uid: u1}, spec: {" DATA("1Gi") "}}");
    CLEANUP_JSON cJSON *exported = row_parse(
        "{metadata: {name: db, uid: u0, resourceVersion: '3', creationTimestamp: t, managedFields: []},"
        " status: {}, spec: {replicas: 5, " DATA("2Gi") "}}");
    CLEANUP_JSON cJSON *body = recreate_swapped(exported, live);
    row_expect_yaml("apply", body,
                    "{metadata: {name: db, namespace: prod, uid: u1}, spec: {replicas: 5, " DATA("1Gi") "}}");
}

TABLE(the_create_is_tried_under_other_names_of_the_same_length)
{
    for (char name[] = "da"; name[1] <= 'z'; name[1]++) {
        CLEANUP_JSON cJSON *manifest = json_make("{metadata: {name: %s, uid: u1}}", name);
        CLEANUP_JSON cJSON *taken = json_make("[%s]", name);
        for (int tries = 0; tries < 10; tries++) {
            CLEANUP_JSON cJSON *body = recreate_dry_run_body(manifest, tries);
            row_expect_text(name, kube_object_name(body), "d[a-z]");
            assert_false(json_has_str(taken, kube_object_name(body)));
            assert_null(kube_object_uid(body));
            json_append_str(taken, kube_object_name(body));
        }
    }
}

TABLE(a_server_default_is_no_change_of_an_immutable_field)
{
    static const struct {
        const char *live, *manifest, *changed;
    } rows[] = {
        {"{serviceName: db, selector: {a: b}}", "{serviceName: db, selector: {a: b}}", ""},
        {"{serviceName: db, selector: {a: b}}", "{serviceName: mq, selector: {a: c}}",
         "spec.selector, spec.serviceName"},
        {"{serviceName: '', podManagementPolicy: OrderedReady}", "{}", ""},
        {"{podManagementPolicy: OrderedReady}", "{podManagementPolicy: null}", ""},
        {"{podManagementPolicy: Parallel}", "{}", "spec.podManagementPolicy"},
        {"{selector: {a: b}}", "{}", "spec.selector"},
        {"{}", "{serviceName: db}", "spec.serviceName"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *live = json_make("{spec: %p}", row_parse(rows[i].live));
        CLEANUP_JSON cJSON *manifest = json_make("{spec: %p}", row_parse(rows[i].manifest));
        CLEANUP_FREE char *changed = recreate_changed_fields(manifest, live);
        row_expect_text(rows[i].live, changed, rows[i].changed);
    }
}

/* --- a partitioned rollout --- */

#define MARKED "metadata: {annotations: {" STEP_ANNOTATION ": k}}"
#define LATER(patch) "metadata: {annotations: {" BACKUP_RETURN ": '" patch "'}}"
#define STRATEGY(fields) "data: {spec: {updateStrategy: {" fields "}}}"
#define ROLLED_OUT "data: {status: {updateRevision: db-a}}"

static const char canary_backup[] =
    "{metadata: {labels: {" BACKUP_LABEL ": u1}},"
    " data: {kind: StatefulSet, metadata: {name: db}, status: {currentRevision: db-a, updateRevision: db-b},"
    "  spec: {template: {image: v2}, updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}}}}";
static const char both_revisions[] =
    "[{metadata: {name: db-b}, data: {spec: {template: {$patch: replace, image: v2}}}},"
    " {metadata: {name: db-a}, data: {spec: {template: {$patch: replace, image: v1}}}}]";

static bool is_half(const cJSON *backup, const char *changes)
{
    CLEANUP_JSON cJSON *set = row_object("{" MARKED ", spec: {updateStrategy: {type: OnDelete}}}", changes);
    return recreate_is_half(set, backup);
}

TABLE(pods_below_the_partition_keep_the_current_revision)
{
    static const struct {
        const char *name, *backup;
        bool takes_two_steps;
    } rows[] = {
        {"a canary", "", true},
        {"partition 0", STRATEGY("rollingUpdate: {partition: 0}"), false},
        {"no partition", STRATEGY("rollingUpdate: null"), false},
        {"OnDelete", STRATEGY("type: OnDelete"), false},
        {"no rollout", ROLLED_OUT, false},
        {"updated while terminating", ROLLED_OUT "," LATER("{\"template\": {\"image\": \"v3\"}}"), true},
        {"promoted while terminating", LATER("{\"updateStrategy\": {\"type\": \"RollingUpdate\"}}"), false},
        {"no current revision", "data: {status: {currentRevision: null}}", false},
        {"no update revision", "data: {status: {updateRevision: null}}", false},
        {"no backup", "data: null", false},
    };
    CLEANUP_JSON cJSON *revisions = row_parse(both_revisions);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const char *name = rows[i].name, *missing = "unset";
        CLEANUP_JSON cJSON *backup = row_object(canary_backup, rows[i].backup);
        CLEANUP_JSON cJSON *expected = backup_recreation(backup);
        if (rows[i].takes_two_steps)
            json_set_item(expected, "spec",
                          row_parse("{template: {image: v1}, updateStrategy: {type: OnDelete}}"));
        CLEANUP_JSON cJSON *body = recreate_body(backup, revisions, &missing);
        row_expect_tree(name, body, expected);
        row_expect_text(name, missing, NULL);

        CLEANUP_JSON cJSON *without_revisions = recreate_body(backup, NULL, &missing);
        row_expect_tree(name, without_revisions, rows[i].takes_two_steps ? NULL : expected);
        row_expect_text(name, missing, rows[i].takes_two_steps ? "db-a" : NULL);

        row_expect_bool(name, is_half(backup, ""), rows[i].takes_two_steps);
        row_expect_bool(name, is_half(backup, "metadata: null"), false);
        row_expect_bool(name, is_half(backup, "spec: {updateStrategy: {type: RollingUpdate}}"), false);
    }
}

TABLE(the_second_step_keeps_what_a_user_has_changed_since_the_first)
{
    static const struct {
        const char *name, *live, *revisions, *template;
    } rows[] = {
        {"unchanged", "template: {image: v1}", both_revisions, "image: v2"},
        {"restarted", "template: {image: v1, restartedAt: t}", both_revisions, "image: v2, restartedAt: t"},
        {"updated", "template: {image: v3}", both_revisions, "image: v3"},
        {"the first revision is gone", "template: {image: v1}", "[]", "image: v2"},
        {"no live template", "", both_revisions, "image: v2"},
    };
    CLEANUP_JSON cJSON *backup = row_parse(canary_backup);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *set = set_with(rows[i].live), *revisions = row_parse(rows[i].revisions);
        CLEANUP_JSON cJSON *patch = recreate_second(set, backup, revisions);
        CLEANUP_FREE char *spec =
            xasprintf("template: {$patch: replace, %s}, updateStrategy: {$patch: replace, "
                      "type: RollingUpdate, rollingUpdate: {partition: 1}}",
                      rows[i].template);
        expect_spec(rows[i].name, patch, spec);
    }
}

TABLE(a_backup_without_a_pod_template_gives_a_patch_that_is_never_sent)
{
    CLEANUP_JSON cJSON *backup = row_object(canary_backup, "data: {spec: {template: null}}");
    CLEANUP_JSON cJSON *set = set_with("template: {image: v3}"), *revisions = row_parse(both_revisions);
    CLEANUP_JSON cJSON *patch = recreate_second(set, backup, revisions);
    assert_non_null(json_path(patch, "spec", "template", JSON_LOST, NULL));
}

/* --- field managers --- */

#define OUR_KEY "'f:" STEP_ANNOTATION "': {}"

TABLE(every_field_manager_returns_except_that_of_the_step_annotation)
{
    static const struct {
        const char *fields;
        bool returns;
    } rows[] = {
        {"{'f:metadata': {'f:annotations': {" OUR_KEY "}}}", false},
        {"{'f:metadata': {'f:annotations': {.: {}, " OUR_KEY "}}}", false},
        {"{'f:metadata': {'f:annotations': {" OUR_KEY ", 'f:team': {}}}}", true},
        {"{'f:metadata': {'f:annotations': {" OUR_KEY "}, 'f:labels': {}}}", true},
        {"{'f:metadata': {'f:annotations': {" OUR_KEY "}}, 'f:spec': {}}", true},
        {"{'f:metadata': {'f:annotations': {.: {}}}}", true},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *entry = json_make("{fieldsV1: %p}", row_parse(rows[i].fields));
        CLEANUP_JSON cJSON *backup = row_parse(canary_backup);
        json_set_item(json_path(backup, "data", "metadata", NULL), "managedFields",
                      json_make("[%p, {manager: helm}]", json_copy(entry)));
        CLEANUP_JSON cJSON *expected =
            json_make("{metadata: {managedFields: [%p, {manager: helm}], annotations: {%s: null}}}",
                      rows[i].returns ? json_copy(entry) : NULL, STEP_ANNOTATION);
        CLEANUP_JSON cJSON *restored = recreate_managers(backup),
                           *cleaned = recreate_clean(json_get(backup, "data"));
        row_expect_tree(rows[i].fields, restored, expected);
        row_expect_tree(rows[i].fields, cleaned, expected);
    }
}

TABLE(field_managers_are_restored_once_and_only_if_there_were_any)
{
    static const struct {
        const char *backup;
        bool has_managers;
    } rows[] = {
        {"data: {metadata: {managedFields: [{manager: helm}]}}", true},
        {"data: {metadata: {managedFields: []}}", false},
        {"data: {metadata: {managedFields: {manager: helm}}}", false},
        {"", false},
    };
    CLEANUP_JSON cJSON *marked = row_parse("{" MARKED "}"), *unmarked = row_parse("{}");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *backup = row_object(canary_backup, rows[i].backup);
        row_expect_bool(rows[i].backup, recreate_needs_managers(marked, backup), rows[i].has_managers);
        assert_false(recreate_needs_managers(unmarked, backup));
    }
    CLEANUP_JSON cJSON *patch = recreate_clean(marked);
    row_expect_yaml("no managers", patch, "{metadata: {annotations: {" STEP_ANNOTATION ": null}}}");
}

TABLE(the_applier_is_the_manager_that_applied_the_claim_templates)
{
    static const struct {
        const char *first_entry, *applier;
    } rows[] = {
        {"manager: flux", "flux"},
        {"manager: flux, operation: Update", "helm"},
        {"manager: flux, fieldsV1: {'f:spec': {'f:volumeClaimTemplates': null}}", "helm"},
        {"manager: null", "helm"},
    };
    const char *helm =
        "{manager: helm, operation: Apply, fieldsV1: {'f:spec': {'f:volumeClaimTemplates': {}}}}";
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *set = json_make("{metadata: {managedFields: [%p, %p]}}",
                                            row_object(helm, rows[i].first_entry), row_parse(helm));
        row_expect_text(rows[i].first_entry, recreate_applier(set), rows[i].applier);
    }
    assert_null(recreate_applier(NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sizes_are_matched_by_name_and_raising_never_lowers_one),
        cmocka_unit_test(the_journal_names_every_template_with_its_size),
        cmocka_unit_test(a_goal_fits_only_a_statefulset_with_exactly_its_templates),
        cmocka_unit_test(sizes_new_members_and_new_owners_wait_for_the_end_of_the_resize),
        cmocka_unit_test(the_apply_is_tried_with_the_live_templates_and_uid),
        cmocka_unit_test(the_create_is_tried_under_other_names_of_the_same_length),
        cmocka_unit_test(a_server_default_is_no_change_of_an_immutable_field),
        cmocka_unit_test(pods_below_the_partition_keep_the_current_revision),
        cmocka_unit_test(the_second_step_keeps_what_a_user_has_changed_since_the_first),
        cmocka_unit_test(a_backup_without_a_pod_template_gives_a_patch_that_is_never_sent),
        cmocka_unit_test(every_field_manager_returns_except_that_of_the_step_annotation),
        cmocka_unit_test(field_managers_are_restored_once_and_only_if_there_were_any),
        cmocka_unit_test(the_applier_is_the_manager_that_applied_the_claim_templates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
