/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a StatefulSet's field managers show that its manifest has its replicas. */
#include "volume/replicas.h"

#include "row_expect.h"
#include "volume/deploy/sizes.h"

#define ENTRY(manager, operation, fields)                                                                    \
    "{manager: " manager ", operation: " operation ", fieldsV1: {" fields "}},"
#define SELECTOR "'f:spec': {'f:selector': {}}"
#define REPLICAS "'f:spec': {'f:replicas': {}}"
#define BOTH "'f:spec': {'f:selector': {}, 'f:replicas': {}}"
#define SCALE(manager) ENTRY(manager, "Update, subresource: scale", REPLICAS)
#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"
#define CLIENT_SIDE(manager, fields)                                                                         \
    ENTRY(manager, "Update", fields ", 'f:metadata': {'f:annotations': {'f:" LAST_APPLIED "': {}}}")
#define COPY CLIENT_SIDE("kubectl-client-side-apply", BOTH) /* from a recreation by hand */
#define TEMPLATES "'f:spec': {'f:volumeClaimTemplates': {}}"
#define ARGO "argocd-controller"

static const struct {
    const char *name, *deployer, *entries;
    int replicas, last_applied;
    bool is_safe;
} cases[] = {
    {"one replica", "helm", SCALE("hpa"), 1, 0, true},
    {"no owner", "helm", ENTRY("helm", "Update", SELECTOR), 3, 0, false},
    {"Helm 3", "helm", ENTRY("helm", "Update", BOTH), 3, 0, true},
    {"Helm 4, then 3", "helm", ENTRY("helm", "Apply", SELECTOR) ENTRY("helm", "Update", REPLICAS), 3, 0,
     true},
    {"patched", "helm", ENTRY("helm", "Update", SELECTOR) ENTRY("kubectl-patch", "Update", REPLICAS), 3, 0,
     false},
    {"kubectl scale", "kubectl", ENTRY("kubectl", "Apply", SELECTOR) SCALE("kubectl"), 3, 0, false},
    {"scaled, then applied", "kubectl", ENTRY("kubectl", "Apply", BOTH) SCALE("kubectl"), 3, 0, true},
    {"an autoscaler agrees", "flux", ENTRY("flux", "Apply", BOTH) SCALE("hpa"), 3, 0, false},
    {"a new tool omits them", "flux", ENTRY("helm", "Update", BOTH) ENTRY("flux", "Apply", SELECTOR), 3, 0,
     false},
    {"scaled down", "ci", CLIENT_SIDE("ci", SELECTOR) SCALE("kubectl"), 2, 3, true},
    {"edit-last-applied", "ci", CLIENT_SIDE("ci", BOTH), 3, 1, false},
    {"an earlier tool's manifest", "helm", CLIENT_SIDE("ci", SELECTOR) SCALE("kubectl"), 3, 3, false},
    {"Argo CD took over", ARGO, ENTRY("helm", "Update", SELECTOR) CLIENT_SIDE(ARGO, REPLICAS), 3, 3, true},
    {"Argo CD may copy them", ARGO, CLIENT_SIDE(ARGO, SELECTOR) SCALE("kubectl"), 3, 3, false},
    {"Helm 3 over a copy", "helm", COPY ENTRY("helm", "Update", TEMPLATES), 3, 3, false},
    {"Argo CD over a copy", ARGO, COPY ENTRY(ARGO, "Apply", BOTH), 3, 3, false},
    {"Argo CD over a created copy", ARGO,
     ENTRY("kubectl-create", "Update", BOTH) CLIENT_SIDE(ARGO, TEMPLATES), 3, 3, false},
    {"Argo CD alone", ARGO, ENTRY(ARGO, "Apply", BOTH), 3, 0, true},
    {"Flux over a copy", "flux", COPY ENTRY("flux", "Apply", BOTH), 3, 3, true},
    {"created, then applied", "ci", ENTRY("kubectl-create", "Update", BOTH) CLIENT_SIDE("ci", TEMPLATES), 3,
     3, true},
    {"kubectl edit", "kubectl-edit", ENTRY("helm", "Update", BOTH) ENTRY("kubectl-edit", "Update", TEMPLATES),
     3, 0, true},
    {"kubectl patch", "kubectl-patch", ENTRY("helm", "Apply", BOTH), 3, 0, true},
    {"kubectl replace", "kubectl-replace", ENTRY("kubectl-create", "Update", BOTH), 3, 0, true},
    {"edited, and a new tool omits them", "kubectl-edit",
     ENTRY("helm", "Update", BOTH) ENTRY("flux", "Apply", SELECTOR), 3, 0, false},
    {"edited after edit-last-applied", "kubectl-edit", CLIENT_SIDE("ci", BOTH), 3, 1, false},
    {"no replicas", "helm", SCALE("hpa"), 0, 0, true},
    {"two replicas", "helm", SCALE("hpa"), 2, 0, false},
    {"the default is one too few", "flux", ENTRY("flux", "Apply", SELECTOR) SCALE("kubectl"), 2, 0, false},
    {"scaled up by one", "ci", CLIENT_SIDE("ci", SELECTOR) SCALE("kubectl"), 3, 2, false},
    {"a status update", "helm", ENTRY("helm", "Update", BOTH) ENTRY("k", "Update, subresource: status", ""),
     3, 0, true},
    {"an autoscaler came first", "flux", SCALE("hpa") ENTRY("flux", "Apply", BOTH), 3, 0, false},
    {"a partial apply", "ci", ENTRY("helm", "Update", SELECTOR) ENTRY("ci", "Apply", REPLICAS), 3, 0, false},
    {"Helm 3 and a partial apply", "helm", ENTRY("helm", "Update", BOTH) ENTRY("ci", "Apply", REPLICAS), 3, 0,
     false},
    {"created, then applied by the same tool", "ci",
     ENTRY("ci", "Update", SELECTOR) ENTRY("ci", "Apply", REPLICAS), 3, 0, true},
    {"Argo CD, and no owner", ARGO, CLIENT_SIDE(ARGO, SELECTOR), 3, 3, false},
    {"a plan", SIZES_PLAN_MANAGER, ENTRY("helm", "Update", BOTH), 3, 0, true},
    {"no deployer", "null", ENTRY("helm", "Update", BOTH), 3, 0, true},
    {"no deployer or managers", "null", "", 3, 0, false},
    {"no deployer, and scaled", "null", ENTRY("kubectl", "Apply", BOTH) SCALE("kubectl"), 3, 0, false},
    {"no deployer, and applied with fewer", "null",
     ENTRY("helm", "Update", BOTH) CLIENT_SIDE("ci", TEMPLATES), 3, 2, false},
    {"a manager without a name", "null", ENTRY("null", "Update", BOTH), 3, 0, false},
};

TABLE(a_recreation_needs_proof_of_the_manifests_replicas)
{
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_FREE char *text =
            xasprintf("{metadata: {name: db, managedFields: [%s], annotations: {apps.neo.io/volume-sizes-by: "
                      "%s, " LAST_APPLIED ": '{\"spec\": {\"replicas\": %d}}'}}, spec: {replicas: %d}}",
                      cases[i].entries, cases[i].deployer, cases[i].last_applied, cases[i].replicas);
        CLEANUP_JSON cJSON *set = row_parse(text);
        CLEANUP_FREE char *risk = replicas_risk(set, NULL);
        if ((risk == NULL) != cases[i].is_safe)
            fail_msg("%s: %s", cases[i].name, risk ? risk : "judged safe");
    }
}

static cJSON *set_of_three(const char *entries, const char *changes)
{
    CLEANUP_FREE char *text =
        xasprintf("{metadata: {name: db, managedFields: [%s], annotations: {" LAST_APPLIED
                  ": '{\"spec\": {\"replicas\": 3}}'}}, spec: {replicas: 3}}",
                  entries);
    return row_object(text, changes);
}

#define ANNOTATED(annotations) "metadata: {annotations: {" annotations "}}"
#define RELEASE ANNOTATED("meta.helm.sh/release-name: db")
#define HELM ENTRY("helm", "Update", BOTH)
#define SCALED CLIENT_SIDE("ci", SELECTOR) SCALE("kubectl")
#define PODS "StatefulSet db * could delete pods"

TABLE(the_risk_depends_on_the_annotations_and_on_a_given_manifest)
{
    static const struct {
        const char *name, *entries, *set, *manifest, *risk;
    } rows[] = {
        {"kubectl alone", COPY, "", NULL, NULL},
        {"a Helm release", HELM, RELEASE, NULL, NULL},
        {"a copy of a Helm release", COPY, RELEASE, NULL, PODS},
        {"a copy that Helm shares", COPY HELM, RELEASE, NULL, PODS},
        {"no last-applied", SCALED, ANNOTATED(SIZES_BY_ANNOTATION ": ci, " LAST_APPLIED ": null"), NULL,
         PODS},
        {"an unreadable last-applied", COPY, ANNOTATED(LAST_APPLIED ": '{'"), NULL, NULL},
        {"as many", SCALED, "", "{spec: {replicas: 3}}", NULL},
        {"more", SCALED, "", "{spec: {replicas: 4}}", NULL},
        {"fewer", SCALED, "", "{spec: {replicas: 2}}", PODS},
        {"a scale-down in the manifest", HELM, "", "{spec: {replicas: 2}}", NULL},
        {"the manifest omits them", HELM, "", "{spec: {}}", PODS},
        {"an autoscaler", SCALE("hpa"), "", "{spec: {replicas: 3}}", PODS},
        {"whenScaled: Delete", SCALE("hpa"),
         "spec: {persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}", NULL, PODS " and their PVCs"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *set = set_of_three(rows[i].entries, rows[i].set);
        CLEANUP_JSON cJSON *manifest = rows[i].manifest ? row_parse(rows[i].manifest) : NULL;
        CLEANUP_FREE char *risk = replicas_risk(set, manifest);
        row_expect_text(rows[i].name, risk, rows[i].risk);
    }
}

TABLE(replicas_count_from_the_first_ordinal)
{
    static const struct {
        const char *set, *ordinals;
    } rows[] = {
        {"{spec: {}}", "0"},
        {"{spec: {replicas: 0}}", ""},
        {"{spec: {replicas: 3}}", "012"},
        {"{spec: {replicas: 2, ordinals: {start: 4}}}", "45"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *set = row_parse(rows[i].set);
        for (int ordinal = 0; ordinal <= 9; ordinal++)
            row_expect_bool(rows[i].set, replicas_include(set, ordinal),
                            strchr(rows[i].ordinals, '0' + ordinal));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_recreation_needs_proof_of_the_manifests_replicas),
        cmocka_unit_test(the_risk_depends_on_the_annotations_and_on_a_given_manifest),
        cmocka_unit_test(replicas_count_from_the_first_ordinal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
