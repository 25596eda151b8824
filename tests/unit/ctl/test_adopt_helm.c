/* SPDX-License-Identifier: Apache-2.0
 *
 * What `neosetctl adopt` and its --undo refuse and advise for a Helm release. tests/e2e/convert runs Helm. */
#include "adopt_table.h"
#include "base/json_make.h"
#include "ctl/shared/helm_record.h"
#include "kube/pem.h"

#include <zlib.h>

#define LOOKUP "{{- $live := lookup \"apps/v1\" \"StatefulSet\" .Release.Namespace \"db\" }}"

/* No write goes to a Secret. */
#define WRITES                                                                                               \
    "protect pvc/data-db-0; " PROTECT_ORPHANS "create neoset; " BACK_UP                                      \
    "orphan sts; patch neoset; patch neoset; patch neoset; "
#define UNDO_WRITES                                                                                          \
    "patch pod/db-0; protect revision; " BACK_UP                                                             \
    "orphan neoset; delete revision; create sts; patch pod/db-0; patch sts; patch sts; patch "               \
    "pod/db-0; " DROP_BACKUP DROP_BACKUP
#define ADOPTED "neoset/db adopted|completed." NOTHING_LOST
#define CLIENT_SIDE "Helm deploys StatefulSet db without server-side apply"
#define UPGRADE "`helm upgrade r CHART -n default YOUR_FLAGS"

#define MANAGED_BY(manager, operation, fields)                                                               \
    "patch sts metadata: {managedFields: [{manager: " manager ", operation: " operation                      \
    ", apiVersion: apps/v1, "                                                                                \
    "fieldsType: FieldsV1, fieldsV1: {'f:spec': {" fields "}}}]};"
#define MANAGED(operation, fields) MANAGED_BY("helm", operation, fields)
#define FLUX "patch sts metadata: {labels: {" HELM_FLUX_NAME ": hr, " HELM_FLUX_NAMESPACE ": flux}};"
#define STATUS(number, status) "patch secret/v" number " metadata: {labels: {status: " status "}};"
#define PATCHED(spec) ADOPT " --patch {\"spec\":{" spec "}}"

static cJSON *release_with(const char *apply_method, const char *template)
{
    CLEANUP_FREE char *data = kube_base64_encode(template);
    return json_make("{manifest: %s, apply_method: %s, chart: {templates: [{name: %s, data: %s}]}}", "---",
                     apply_method, "templates/leave.yaml", data);
}

/* As Helm stores it in a Secret. */
static char *encode(const cJSON *release)
{
    CLEANUP_FREE char *text = json_print(release);
    unsigned char bytes[4096];
    z_stream stream = {.next_in = (unsigned char *)text,
                       .avail_in = (uInt)strlen(text),
                       .next_out = bytes,
                       .avail_out = sizeof bytes};
    assert_int_equal(
        deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY),
        Z_OK);
    assert_int_equal(deflate(&stream, Z_FINISH), Z_STREAM_END);
    deflateEnd(&stream);
    CLEANUP_FREE char *encoded = kube_base64_encode_bytes(bytes, stream.total_out);
    return kube_base64_encode(encoded);
}

/* Helm has applied the StatefulSet server-side. Revision 1 is superseded, and 2 is this release. */
static void check_release(const cJSON *release, const struct row *rows, size_t count)
{
    CLEANUP_FREE char *data = encode(release);
    CLEANUP_FREE char *setup = xasprintf(
        "%s; patch sts metadata: {annotations: {" HELM_RELEASE_NAME ": r, " HELM_RELEASE_NAMESPACE
        ": default}};" MANAGED(
            "Apply",
            "'f:selector': {}, 'f:revisionHistoryLimit': {}") "create secret/v1 metadata: {labels: {owner: "
                                                              "helm, name: r, status: superseded, version: "
                                                              "'1'}};"
                                                              "create secret/v2 metadata: {labels: {owner: "
                                                              "helm, name: r, status: deployed, version: "
                                                              "'2'}}, data: {release: %s}",
        with_statefulset.setup, data);
    check_rows(&(struct table){run_adopt, setup}, rows, count);
}

static void check_method(const char *apply_method, const struct row *rows, size_t count)
{
    CLEANUP_JSON cJSON *release = release_with(apply_method, "");
    check_release(release, rows, count);
}

static void the_record_is_only_read_and_the_next_step_is_an_upgrade(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ADOPT DRY, DONE, "",
         "Helm *unchanged values*" UPGRADE " --post-renderer neoset --server-side=true`"},
        {ADOPT, DONE, WRITES,
         "neoset/db adopted*next: upgrade once*" UPGRADE "|!Warning|!--post-renderer-args"},
        {ADOPT ";" ADOPT, DONE, "", "adopted already*next, unless you have done so: upgrade once"},
        {"from list secret: reject 403;" ADOPT, DONE, WRITES, "!Warning|" ADOPTED},
        {ADOPT "; wait 10;" UNDO DRY, DONE, "",
         "Helm *without the post-renderer: " UPGRADE " --server-side=true`"},
        {ADOPT "; wait 10;" UNDO, DONE, UNDO_WRITES,
         "owns its pods again*next: upgrade once*needs the NeoSet CRD"},
        {FLUX ADOPT, DONE, WRITES,
         "adopted*next: keep HelmRelease hr suspended*change nothing else*resume|!helm upgrade"},
        {FLUX ADOPT "; wait 10;" UNDO, DONE, UNDO_WRITES,
         "next: keep HelmRelease hr suspended, remove|!helm upgrade"},
    };
    check_method("ssa", rows, ARRAY_SIZE(rows));
    check_rows(&with_statefulset, &(struct row){ADOPT ";" ADOPT, DONE, "", "adopted already|!next"}, 1);
}

static void client_side_helm_is_refused(void **state)
{
    (void)state;
    static const struct row by_managers[] = {
        {MANAGED("Update", "'f:selector': {}") ADOPT, REFUSED, "",
         CLIENT_SIDE "*Helm 4.2*" UPGRADE " --server-side=true`|!journal"},
        {MANAGED("Update", "'f:selector': {}") "from list secret: reject 403;" ADOPT DRY, REFUSED, "",
         CLIENT_SIDE},
        {MANAGED("Apply", "'f:replicas': {}") ADOPT, REFUSED, "", CLIENT_SIDE},
        {FLUX MANAGED("Update", "'f:selector': {}") ADOPT, REFUSED, "",
         "upgrade.serverSideApply*`flux reconcile helmrelease hr -n flux --force`|!helm upgrade"},
        {MANAGED_BY("'terraform-provider-helm_v3.0.2_x5'", "Update", "'f:selector': {}") ADOPT, REFUSED, "",
         CLIENT_SIDE "*kubernetes_manifest|!helm upgrade"},
        /* An earlier neosetctl began such an adoption. */
        {BEGUN MANAGED("Update", "'f:selector': {}") ADOPT, DONE,
         BACK_UP "orphan sts; patch neoset; patch neoset; ", ADOPTED},
    };
    check_method("ssa", by_managers, ARRAY_SIZE(by_managers));
    check_method("csa", &(struct row){ADOPT, REFUSED, "", CLIENT_SIDE}, 1);
    /* werf applies server-side, and its record names no method. */
    check_method("", &(struct row){ADOPT, DONE, WRITES, ADOPTED}, 1);
}

static void a_pending_release_is_refused(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {STATUS("1", "deployed") STATUS("2", "pending-upgrade") ADOPT, REFUSED, "",
         "Helm has not finished*`helm rollback r 1 -n default --server-side=true`|!journal"},
        {STATUS("2", "pending-install") MANAGED("Update", "'f:selector': {}") ADOPT, REFUSED, "",
         "`helm rollback r 2 "},
        {FLUX STATUS("2", "pending-upgrade") ADOPT, REFUSED, "", "resume HelmRelease hr|!helm rollback"},
        /* The rollback leaves the killed revision pending. */
        {STATUS("1", "pending-upgrade") ADOPT, DONE, WRITES, ADOPTED},
    };
    check_method("ssa", rows, ARRAY_SIZE(rows));
}

static void the_record_of_flux_is_beside_its_helmrelease(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"patch sts metadata: {annotations: {" HELM_RELEASE_NAMESPACE ": other}};" ADOPT DRY, DONE, "", ""},
        {"patch sts metadata: {annotations: {" HELM_RELEASE_NAMESPACE ": other}, labels: {" HELM_FLUX_NAME
         ": hr, " HELM_FLUX_NAMESPACE ": default}};" ADOPT DRY,
         REFUSED, "", CLIENT_SIDE},
    };
    check_method("csa", rows, ARRAY_SIZE(rows));
}

#define VAULT                                                                                                \
    "controller off; patch sts spec: {updateStrategy: {type: OnDelete, rollingUpdate: null}, template: "     \
    "{spec: {containers: [{name: vault, image: 'db:1'}]}}}; wait 5;" MANAGED("Apply", "'f:selector': {}")
#define ANNOTATED "patch sts metadata: {annotations: {apps.neo.io/preset: vault}};"
#define BUDGET "create pdb/db spec: {maxUnavailable: 1, selector: {matchLabels: {app: db}}};"
#define PRESET ADOPT DRY " --preset vault"
#define RESETS(path) "sets spec." path ", which Helm's next upgrade would reset"

static void a_preset_that_helm_would_reset_is_refused(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {VAULT PRESET, REFUSED, "",
         RESETS("updateStrategy.type") "*`apps.neo.io/preset: vault`*StatefulSet itself"},
        {VAULT ANNOTATED PRESET, DONE, "", "!reset"},
        {VAULT ANNOTATED ADOPT DRY, DONE, "", "!reset"},
        {VAULT PRESET " --also-in-post-renderer", DONE, "", "after --post-renderer-args"},
        {VAULT PRESET " -o yaml", DONE, "", "type: RollingUpdate"},
        {VAULT "patch sts spec: {updateStrategy: {type: RollingUpdate}}; wait 5;" PRESET, DONE, "",
         "!reset|!remove its hooks"},
        {VAULT FLUX ANNOTATED ADOPT DRY, REFUSED, "", RESETS("updateStrategy.type") "*presets/vault.yaml"},
        {VAULT FLUX PRESET " --also-in-post-renderer", DONE, "", "with your preset or patch"},
        /* The annotation makes Helm send the preset with the chart's budget, and not a patch of it. */
        {VAULT ANNOTATED BUDGET ADOPT DRY, DONE, "", "!reset|!names no PodDisruptionBudget"},
        {VAULT ANNOTATED BUDGET PATCHED("\"updateStrategy\":{\"podDisruptionBudget\":\"other\"}") DRY,
         REFUSED, "", RESETS("updateStrategy.podDisruptionBudget")},
        {VAULT ANNOTATED PATCHED("\"updateStrategy\":{\"primary\":{\"count\":2}}") DRY, REFUSED, "",
         RESETS("updateStrategy.primary.count") "*--also-in-post-renderer|!apps.neo.io/preset"},
        {VAULT ANNOTATED PATCHED("\"hooks\":{\"afterUpdate\":{\"timeoutSeconds\":7}}") DRY, DONE, "",
         "!reset"},
    };
    check_method("ssa", rows, ARRAY_SIZE(rows));
}

static void a_patch_that_helm_would_reset_is_refused(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {PATCHED("\"updateStrategy\":{\"type\":\"InPlace\"}"), REFUSED, "",
         RESETS("updateStrategy.type") "*--post-renderer-args|!journal"},
        {PATCHED("\"template\":{\"spec\":{\"priorityClassName\":\"a\"}}"), REFUSED, "", RESETS("template")},
        {PATCHED("\"revisionHistoryLimit\":3"), REFUSED, "", RESETS("revisionHistoryLimit")},
        {FLUX PATCHED("\"revisionHistoryLimit\":3"), REFUSED, "", "HelmRelease's post-renderer"},
        {PATCHED("\"revisionHistoryLimit\":3") " --also-in-post-renderer", DONE, WRITES, ADOPTED},
        {PATCHED("\"minReadySeconds\":3,\"updateStrategy\":{\"type\":\"RollingUpdate\"}"), DONE, WRITES,
         ADOPTED},
    };
    check_method("ssa", rows, ARRAY_SIZE(rows));
}

static void a_chart_that_looks_up_a_statefulset_is_refused(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ADOPT, REFUSED, "", "looks up a StatefulSet in templates/leave.yaml*--allow-lookup|!journal"},
        {ADOPT DRY, REFUSED, "", "templates/leave.yaml"},
        {ADOPT " --allow-lookup", DONE, WRITES, ADOPTED},
        {KILLED(ADOPT " --allow-lookup", "create neoset > get sts") ADOPT DRY, DONE, "", "exists, paused"},
        {ADOPT " --allow-lookup; wait 10;" UNDO DRY, DONE, "", "!lookup"},
        {"from list secret: reject 403;" ADOPT DRY, DONE, "", "!lookup"},
        {"patch secret/v2 data: {release: AAAA};" ADOPT DRY, DONE, "", "!lookup"},
    };
    CLEANUP_JSON cJSON *release = release_with("ssa", LOOKUP);
    check_release(release, rows, ARRAY_SIZE(rows));
}

static void only_a_call_in_an_action_is_a_lookup(void **state)
{
    (void)state;
    static const struct {
        const char *template;
        enum error_code code;
    } cases[] = {
        {"{{ .A }}{{ if (lookup (include \"version\" .)\n  `StatefulSet` \"a\" \"b\") }}", REFUSED},
        {"{{/* a */}}" LOOKUP, REFUSED},
        {"{{- /* " LOOKUP " */ -}}", DONE},
        {"{{ lookup \"v1\" \"Secret\" \"a\" \"b\" }}\nkind: \"StatefulSet\" {{ .A }} {{", DONE},
        {"# lookup \"apps/v1\" \"StatefulSet\"\n{{ eq .Values.kind \"StatefulSet\" }}", DONE},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_JSON cJSON *release = release_with("ssa", cases[i].template);
        check_release(release, &(struct row){ADOPT DRY, cases[i].code, "", ""}, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_record_is_only_read_and_the_next_step_is_an_upgrade),
        cmocka_unit_test(client_side_helm_is_refused),
        cmocka_unit_test(a_pending_release_is_refused),
        cmocka_unit_test(the_record_of_flux_is_beside_its_helmrelease),
        cmocka_unit_test(a_preset_that_helm_would_reset_is_refused),
        cmocka_unit_test(a_patch_that_helm_would_reset_is_refused),
        cmocka_unit_test(a_chart_that_looks_up_a_statefulset_is_refused),
        cmocka_unit_test(only_a_call_in_an_action_is_a_lookup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
