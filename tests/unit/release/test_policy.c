/* SPDX-License-Identifier: Apache-2.0
 *
 * Which live objects a GitLabCore may delete, and which PVC requests it may change. */
#include "gitlab/release/plan/policy.h"

#include "gitlab/release/names.h"
#include "gitlab/release/plan/volumes.h"
#include "row_expect.h"

#define CONTROLLED_BY(uid) "metadata: {ownerReferences: [{uid: " uid ", controller: true}]}"
#define POLICY(word) "metadata: {annotations: {helm.sh/resource-policy: '" word "'}}"

static void only_an_object_that_the_release_applied_is_pruned(void **state)
{
    (void)state;
    static const struct {
        const char *live;
        enum kube_resource resource;
        bool is_pruned;
    } rows[] = {
        {"", KUBE_STATEFULSET, true},
        {"", KUBE_CLAIM, false},
        {CONTROLLED_BY("core"), KUBE_STATEFULSET, true},
        {CONTROLLED_BY("other"), KUBE_STATEFULSET, false},
        {"metadata: {labels: {" RELEASE_UID_LABEL ": other}}", KUBE_STATEFULSET, false},
        {"metadata: {managedFields: null}", KUBE_STATEFULSET, false},
        {"metadata: {labels: null}", KUBE_STATEFULSET, false},
        {"metadata: {managedFields: [{manager: helm, operation: Apply}]}", KUBE_STATEFULSET, false},
        {"metadata: {ownerReferences: [{uid: other}]}", KUBE_STATEFULSET, true},
        {"metadata: {ownerReferences: [{uid: core}, {uid: other, controller: true}]}", KUBE_STATEFULSET,
         false},
        {POLICY(" Keep"), KUBE_STATEFULSET, false},
        {POLICY("delete"), KUBE_STATEFULSET, true},
        {"metadata: {name: gitlab-chart-info}", KUBE_CONFIGMAP, false},
        {"metadata: {name: gitlab-settings}", KUBE_CONFIGMAP, true},
    };
    CLEANUP_JSON cJSON *core = row_parse("{metadata: {uid: core}}");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *live =
            row_object("{metadata: {labels: {" RELEASE_UID_LABEL
                       ": core}, managedFields: [{manager: " RELEASE_FIELD_MANAGER ", operation: Apply}]}}",
                       rows[i].live);
        if (policy_may_prune(core, rows[i].resource, live) != rows[i].is_pruned)
            fail_msg("row %zu: %s", i, rows[i].live);
    }
}

TABLE(data_is_never_deleted_and_permissions_are_never_applied)
{
    static const struct {
        const char *group, *kind;
        bool is_kept, is_never_applied;
    } rows[] = {
        {"", "PersistentVolumeClaim", true, false},
        {"", "PersistentVolume", true, false},
        {"snapshot.storage.k8s.io", "VolumeSnapshot", true, false},
        {"snapshot.storage.k8s.io", "VolumeSnapshotContent", true, false},
        {"", "Secret", true, false},
        {"", "Namespace", true, false},
        {"snapshot.storage.k8s.io", "VolumeSnapshotClass", false, false},
        {"", "ConfigMap", false, false},
        {"apiextensions.k8s.io", "CustomResourceDefinition", false, true},
        {"rbac.authorization.k8s.io", "RoleBinding", false, true},
        {"authorization.openshift.io", "Role", false, true},
        {"iam.example.com", "Role", false, false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const char *kind = rows[i].kind;
        const struct kube_resource_info info = {
            .kind = kind, .group = rows[i].group, .version = "v1", .plural = kind};
        enum kube_resource resource;
        assert_int_equal(kube_resource_intern(&info, &resource), 0);
        CLEANUP_FREE char *api_version = kube_resource_api_version(resource);
        row_expect_bool(kind, policy_keeps(resource, NULL), rows[i].is_kept);
        row_expect_bool(kind, policy_never_applies(api_version, kind), rows[i].is_never_applied);
    }
}

TABLE(outside_its_namespace_a_release_needs_the_administrators_consent)
{
    static const struct {
        const char *group, *kind, *namespace;
        bool is_namespaced, is_allowed;
    } rows[] = {
        {"", "ConfigMap", "own", true, true},    {"", "ConfigMap", "listed", true, true},
        {"", "ConfigMap", "other", true, false}, {"a.io", "Class", "other", true, false},
        {"a.io", "Class", "other", false, true}, {"b.io", "Class", "own", false, false},
        {"", "Node", "other", false, true},      {"a.io", "Node", "listed", false, false},
    };
    CLEANUP_JSON cJSON *core = row_parse("{metadata: {namespace: own}}");
    CLEANUP_JSON cJSON *namespaces = row_parse("[listed]"), *kinds = row_parse("[Class.a.io, Node]");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct kube_resource_info info = {
            .kind = rows[i].kind, .group = rows[i].group, .namespaced = rows[i].is_namespaced};
        if (policy_allows(&(struct release_policy){namespaces, kinds}, core, &info, rows[i].namespace) !=
            rows[i].is_allowed)
            fail_msg("row %zu", i);
    }
}

#define OF_HELM(name, namespace)                                                                             \
    "annotations: {meta.helm.sh/release-name: " name ", meta.helm.sh/release-namespace: " namespace "}"

TABLE(only_the_helm_release_of_the_same_name_is_taken_over)
{
    static const struct {
        const char *metadata;
        bool is_of_other;
    } rows[] = {
        {"namespace: own", false},
        {"namespace: own, " OF_HELM("gitlab", "own"), false},
        {"namespace: own, " OF_HELM("redis", "own"), true},
        {"namespace: own, labels: {" RELEASE_UID_LABEL ": core}, " OF_HELM("redis", "own"), false},
        {"namespace: other, " OF_HELM("gitlab", "own"), false},
        {"namespace: other, " OF_HELM("gitlab", "other"), true},
    };
    CLEANUP_JSON cJSON *core = row_parse("{metadata: {name: gitlab, namespace: own}}");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_FREE char *text = xasprintf("{metadata: {%s}}", rows[i].metadata);
        CLEANUP_JSON cJSON *live = row_parse(text);
        row_expect_bool(text, policy_other_helm_release(core, live) != NULL, rows[i].is_of_other);
    }
}

#define REQUESTS(size) "spec: {resources: {requests: {storage: " size "}}}"
#define HAS(size) "status: {capacity: {storage: " size "}}"
#define SET(size)                                                                                            \
    "{metadata: {name: db}, spec: {selector: {matchLabels: {app: db}}, "                                     \
    "volumeClaimTemplates: [{metadata: {name: data}," REQUESTS(size) "}]}}"

static const char usual_claim[] =
    "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-0, labels: {app: db}}," REQUESTS(
        "10Gi") ", status: {phase: Bound, capacity: {storage: 2Gi}}}";

static void only_lowering_a_request_below_the_capacity_is_a_shrink(void **state)
{
    (void)state;
    static const struct {
        const char *rendered, *live;
        bool is_shrink;
    } rows[] = {
        {REQUESTS("1Gi"), "", true},
        {REQUESTS("2Gi"), "", false},
        {REQUESTS("5Gi"), "", false},
        /* The storage driver has rounded the volume up. */
        {REQUESTS("1Gi"), REQUESTS("1Gi"), false},
        {REQUESTS("null"), "", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *rendered = row_object(usual_claim, rows[i].rendered);
        CLEANUP_JSON cJSON *live = row_object(usual_claim, rows[i].live);
        CLEANUP_OBJECT_SET struct object_set *chart = object_set_make();
        object_set_add(chart, release_object_make(KUBE_CLAIM, ROLE_PLAIN, rendered, false));
        CLEANUP_FREE char *why = volumes_why_shrink(chart->items[0], live);
        if ((why != NULL) != rows[i].is_shrink)
            fail_msg("row %zu: %s", i, why ?: "no shrink");
    }
}

/* The template was 10Gi, and the chart now renders 5Gi. */
static void only_an_unmet_request_of_the_release_needs_lowering(void **state)
{
    (void)state;
    static const struct {
        const char *claim;
        bool needs_lowering;
    } rows[] = {
        {"", true},           {REQUESTS("5Gi"), false}, {REQUESTS("20Gi"), false},
        {HAS("10Gi"), false}, {HAS("null"), false},     {"metadata: {name: wal-db-0}", false},
    };
    CLEANUP_JSON cJSON *live = row_parse(SET("10Gi")), *desired = row_parse(SET("5Gi"));
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *claims = json_new_array();
        json_append_item(claims, row_object(usual_claim, rows[i].claim));
        if (volumes_need_lowering(desired, live, claims) != rows[i].needs_lowering)
            fail_msg("row %zu: %s", i, rows[i].claim);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_object_that_the_release_applied_is_pruned),
        cmocka_unit_test(data_is_never_deleted_and_permissions_are_never_applied),
        cmocka_unit_test(outside_its_namespace_a_release_needs_the_administrators_consent),
        cmocka_unit_test(only_the_helm_release_of_the_same_name_is_taken_over),
        cmocka_unit_test(only_lowering_a_request_below_the_capacity_is_a_shrink),
        cmocka_unit_test(only_an_unmet_request_of_the_release_needs_lowering),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
