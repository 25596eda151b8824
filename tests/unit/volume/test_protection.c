/* SPDX-License-Identifier: Apache-2.0
 *
 * The patches that keep Argo CD and the garbage collector from deleting a PVC, pod or revision. */
#include "base/json_make.h"
#include "kube/object.h"
#include "row_expect.h"
#include "volume/backup.h"
#include "volume/claim_protection.h"
#include "volume/orphan_mark.h"
#include "volume/retention.h"

#define SYNC "argocd.argoproj.io/sync-options"
#define COMPARE_OPTIONS "argocd.argoproj.io/compare-options"
#define TERMINATING "deletionTimestamp: '2026-01-01T00:00:00Z'"

/* --- Argo CD --- */

/* An annotation, and what it becomes on a PVC and on a pod. NULL: absent, or unchanged. */
struct options {
    const char *before, *on_claim, *on_pod;
};

static const struct options sync_options[] = {
    {NULL, "Prune=false,Delete=false", "Prune=false"},
    {"", "Prune=false,Delete=false", "Prune=false"},
    {"Replace=true", "Prune=false,Delete=false,Replace=true", "Prune=false,Replace=true"},
    {"Prune=false", "Delete=false,Prune=false", NULL},
    {"Delete=false", "Prune=false,Delete=false", "Prune=false,Delete=false"},
    {"Delete=false,Prune=false", NULL, NULL},
    {" Delete=false\t,, Prune=false\r\n", NULL, NULL},
    {"PruneLast=true,Prune=false,Delete=false", NULL, NULL},
    {"Prune=false,Delete=confirm", "Delete=false,Prune=false,Delete=confirm", NULL},
    {"Prune=false,Delete=False", "Delete=false,Prune=false,Delete=False", NULL},
    {"Prune=false,Delete=falsely", "Delete=false,Prune=false,Delete=falsely", NULL},
    {"Prune=false,NoDelete=false", "Delete=false,Prune=false,NoDelete=false", NULL},
    /* Argo CD reads the first value of an option. */
    {"Prune=false,Delete=true,Delete=false", "Delete=false,Prune=false,Delete=true,Delete=false", NULL},
    {"Prune=false,Delete=false,Delete=true", NULL, NULL},
};

static const struct options compare_options[] = {
    {NULL, "IgnoreExtraneous", "IgnoreExtraneous"},
    {"IgnoreExtraneous", NULL, NULL},
    {"IgnoreExtraneous,ServerSideDiff=true", NULL, NULL},
    {"ServerSideDiff=true", "IgnoreExtraneous,ServerSideDiff=true", "IgnoreExtraneous,ServerSideDiff=true"},
};

static cJSON *annotated(const char *sync, const char *compare)
{
    return sync || compare ? json_make("{metadata: {annotations: {%s: %p, %s: %p}}}", SYNC,
                                       json_optional_str(sync), COMPARE_OPTIONS, json_optional_str(compare))
                           : NULL;
}

static void check_options(const struct options *sync, const struct options *compare)
{
    CLEANUP_JSON cJSON *owner = row_parse("{metadata: {uid: u1}}");
    CLEANUP_JSON cJSON *object = row_parse("{metadata: {ownerReferences: [{uid: u1, controller: true}]}}");
    CLEANUP_JSON cJSON *before = annotated(sync->before, compare->before);
    row_merge(object, before);
    CLEANUP_FREE char *row = json_print(object);

    CLEANUP_JSON cJSON *on_pod = annotated(sync->on_pod, compare->on_pod);
    CLEANUP_JSON cJSON *pod_patch = orphan_protection_patch(object, owner);
    row_expect_tree(row, pod_patch, on_pod);

    CLEANUP_JSON cJSON *on_claim = annotated(sync->on_claim, compare->on_claim);
    cJSON *missing = claim_protection_missing(object);
    CLEANUP_JSON cJSON *claim_patch = missing ? claim_protection_patch(missing) : NULL;
    row_expect_tree(row, claim_patch, on_claim);

    CLEANUP_JSON cJSON *patched = json_copy(object);
    row_merge(patched, on_claim);
    claim_protection_add(object);
    row_expect_tree(row, object, patched);
    assert_null(claim_protection_missing(object));
}

TABLE(missing_options_are_put_before_those_of_the_user)
{
    for (size_t i = 0; i < ARRAY_SIZE(sync_options); i++)
        for (size_t k = 0; k < ARRAY_SIZE(compare_options); k++)
            check_options(&sync_options[i], &compare_options[k]);
}

TABLE(an_object_that_the_delete_would_not_orphan_is_not_annotated)
{
    static const char *const objects[] = {
        "{metadata: {}}",
        "{metadata: {ownerReferences: [{uid: u1}, {uid: u2, controller: true}]}}",
        "{metadata: {ownerReferences: [{uid: u1, controller: true}], " TERMINATING "}}",
    };
    CLEANUP_JSON cJSON *owner = row_parse("{metadata: {uid: u1}}");
    for (size_t i = 0; i < ARRAY_SIZE(objects); i++) {
        CLEANUP_JSON cJSON *object = row_parse(objects[i]), *patch = orphan_protection_patch(object, owner);
        row_expect_yaml(objects[i], patch, NULL);
    }
}

/* --- the mark for the admission policy --- */

#define MARK(value) "annotations: {" ORPHAN_MARK_ANNOTATION ": " value "}"
#define LABEL(value) "labels: {" ORPHAN_MARK_LABEL ": " value "}"
#define UNMARKING "{metadata: {" MARK("null") ", " LABEL("null") "}}"
#define OF(uid) "ownerReferences: [{uid: " uid ", controller: true}]"

TABLE(only_the_statefulsets_own_live_pods_are_unmarked)
{
    static const struct {
        const char *pod, *patch;
    } rows[] = {
        {"{metadata: {" OF("u1") ", " MARK("db") "}}", UNMARKING},
        {"{metadata: {" OF("u1") ", " LABEL("undo") "}}", UNMARKING},
        {"{metadata: {" OF("u1") "}}", NULL},
        {"{metadata: {" MARK("db") "}}", NULL},
        {"{metadata: {" OF("u2") ", " MARK("db") "}}", NULL},
        {"{metadata: {deletionTimestamp: '2023-01-01T00:00:00Z', " OF("u1") ", " MARK("db") "}}", NULL},
    };
    CLEANUP_JSON cJSON *set = row_parse("{metadata: {name: db, uid: u1}}");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *pod = row_parse(rows[i].pod), *patch = orphan_mark_end_patch(pod, set);
        row_expect_yaml(rows[i].pod, patch, rows[i].patch);
    }
}

TABLE(the_mark_comes_with_the_annotations_for_argo_cd)
{
    CLEANUP_JSON cJSON *set = row_parse("{metadata: {name: db, uid: u1}}");
    CLEANUP_JSON cJSON *own = row_parse("{metadata: {" OF("u1") "}}"),
                       *other = row_parse("{metadata: {" OF("u2") "}}");
    CLEANUP_JSON cJSON *patch = orphan_mark_begin_patch(own, set, ORPHAN_MARK_RESIZE);
    assert_string_equal(kube_object_label(patch, ORPHAN_MARK_LABEL), "resize");
    assert_string_equal(kube_object_annotation(patch, ORPHAN_MARK_ANNOTATION), "db");
    assert_string_equal(kube_object_annotation(patch, "argocd.argoproj.io/sync-options"), "Prune=false");
    assert_null(orphan_mark_begin_patch(other, set, ORPHAN_MARK_RESIZE));
}

/* A resize Job leaves its mark on the pods, and one of version 0.14 wrote no label. */
TABLE(an_earlier_mark_gets_the_label_of_this_purpose)
{
    static const char *const pods[] = {"{metadata: {" OF("u1") ", " MARK("db") "}}",
                                       "{metadata: {" OF("u1") ", " MARK("db") ", " LABEL("resize") "}}"};
    CLEANUP_JSON cJSON *set = row_parse("{metadata: {name: db, uid: u1}}");
    EACH (text, pods, ARRAY_SIZE(pods)) {
        CLEANUP_JSON cJSON *pod = row_parse(*text),
                           *patch = orphan_mark_begin_patch(pod, set, ORPHAN_MARK_UNDO);
        assert_string_equal(kube_object_label(patch, ORPHAN_MARK_LABEL), "undo");
    }
}

/* --- the Namespace as an owner --- */

#define NAMESPACE "{apiVersion: v1, kind: Namespace, name: prod, uid: n1},"
#define OWNER(kind, uid) "{kind: " kind ", uid: " uid "},"
#define SET OWNER("StatefulSet", "u1")
#define CLAIM(name, owners) "{metadata: {name: " name ", ownerReferences: [" owners "]}}"
#define PATCH(mark, owners)                                                                                  \
    "{metadata: {annotations: {" RETENTION_ANNOTATION ": " mark ", " BACKUP_FOR_SIZES                        \
    ": null}, ownerReferences: " owners "}}"
#define RELEASED PATCH("null", "null")

static const char usual_set[] = "{metadata: {name: db, namespace: prod, uid: u1},"
                                " spec: {replicas: 2, volumeClaimTemplates: [{metadata: {name: data}}]}}";

TABLE(only_when_scaled_delete_needs_the_retention)
{
    static const char *const policies[] = {NULL, "Retain", "Delete"};
    for (size_t scaled = 0; scaled < ARRAY_SIZE(policies); scaled++) {
        for (size_t deleted = 0; deleted < ARRAY_SIZE(policies); deleted++) {
            CLEANUP_JSON cJSON *set =
                json_make("{spec: {persistentVolumeClaimRetentionPolicy: {whenScaled: %p, whenDeleted: %p}}}",
                          json_optional_str(policies[scaled]), json_optional_str(policies[deleted]));
            assert_int_equal(retention_is_needed(set), str_equal(policies[scaled], "Delete"));
        }
    }
}

TABLE(the_namespace_joins_the_owners_of_each_replicas_pvc)
{
    static const struct {
        const char *name, *claim, *patch;
    } rows[] = {
        {"no owner", "{metadata: {name: data-db-1}}", PATCH("db", "[" NAMESPACE "]")},
        {"whenDeleted: Delete", CLAIM("data-db-0", SET), PATCH("db", "[" SET NAMESPACE "]")},
        {"its user has added the Namespace", CLAIM("data-db-0", SET NAMESPACE), NULL},
        {"scaled down before", CLAIM("data-db-2", ""), NULL},
    };
    CLEANUP_JSON cJSON *set = row_parse(usual_set);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *claim = row_parse(rows[i].claim),
                           *patch = retention_begin_patch(claim, set, "n1", NULL);
        row_expect_yaml(rows[i].name, patch, rows[i].patch);
    }
}

TABLE(a_command_takes_over_the_controllers_retention)
{
    CLEANUP_JSON cJSON *set = row_parse(usual_set);
    CLEANUP_JSON cJSON *claim =
        row_parse("{metadata: {name: data-db-0, ownerReferences: [" NAMESPACE
                  "], annotations: {" RETENTION_ANNOTATION ": db, " BACKUP_FOR_SIZES ": data=2Gi}}}");
    CLEANUP_JSON cJSON *by_command = retention_begin_patch(claim, set, "n1", NULL);
    row_expect_yaml("a command", by_command, PATCH("db", "[" NAMESPACE "]"));
    CLEANUP_JSON cJSON *by_controller = retention_begin_patch(claim, set, "n1", "data=3Gi");
    row_expect_yaml("the controller", by_controller, NULL);
}

TABLE(the_namespace_stays_while_the_pvc_would_be_deleted_without_it)
{
    static const struct {
        const char *name, *claim;
        bool has_set;
        const char *patch;
    } rows[] = {
        {"a replica's", CLAIM("data-db-1", NAMESPACE), true, RELEASED},
        {"already removed", "{metadata: {name: data-db-1}}", true, RELEASED},
        {"other owners stay", CLAIM("data-db-1", SET NAMESPACE OWNER("Backup", "b")), true,
         PATCH("null", "[" SET OWNER("Backup", "b") "]")},
        {"a pod owns it", CLAIM("data-db-1", NAMESPACE OWNER("Pod", "p")), true, NULL},
        {"the deleted set owns it", CLAIM("data-db-1", NAMESPACE OWNER("StatefulSet", "u0")), true, NULL},
        {"its surplus pod is about to own it", CLAIM("data-db-2", NAMESPACE), true, NULL},
        {"its surplus pod is gone", CLAIM("data-db-3", NAMESPACE), true, RELEASED},
        {"its claim template is gone", CLAIM("wal-db-2", NAMESPACE), true, RELEASED},
        {"no set", CLAIM("data-db-2", NAMESPACE), false, RELEASED},
        {"no set, but its reference", CLAIM("data-db-1", SET NAMESPACE), false, NULL},
    };
    CLEANUP_JSON cJSON *set = row_parse(usual_set);
    CLEANUP_JSON cJSON *pods = row_parse("[{metadata: {name: db-1}}, {metadata: {name: db-2}}]");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *claim = row_parse(rows[i].claim);
        CLEANUP_JSON cJSON *patch = retention_end_patch(claim, rows[i].has_set ? set : NULL, pods);
        row_expect_yaml(rows[i].name, patch, rows[i].patch);
    }
}

TABLE(only_the_annotation_makes_a_retention_ours)
{
    static const struct {
        const char *claim;
        bool is_ours;
    } rows[] = {
        {PATCH("db", "[" NAMESPACE "]"), true},
        {PATCH("db-eu", "[" NAMESPACE "]"), false},
        {CLAIM("data-db-0", NAMESPACE), false},
        {"{metadata: {annotations: {" RETENTION_ANNOTATION ": db}, " TERMINATING "}}", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *claims = json_make("[{}, %p, {}]", row_parse(rows[i].claim));
        row_expect_bool(rows[i].claim, retention_holds_any(claims, "db"), rows[i].is_ours);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missing_options_are_put_before_those_of_the_user),
        cmocka_unit_test(an_object_that_the_delete_would_not_orphan_is_not_annotated),
        cmocka_unit_test(only_the_statefulsets_own_live_pods_are_unmarked),
        cmocka_unit_test(the_mark_comes_with_the_annotations_for_argo_cd),
        cmocka_unit_test(an_earlier_mark_gets_the_label_of_this_purpose),
        cmocka_unit_test(only_when_scaled_delete_needs_the_retention),
        cmocka_unit_test(the_namespace_joins_the_owners_of_each_replicas_pvc),
        cmocka_unit_test(a_command_takes_over_the_controllers_retention),
        cmocka_unit_test(the_namespace_stays_while_the_pvc_would_be_deleted_without_it),
        cmocka_unit_test(only_the_annotation_makes_a_retention_ours),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
