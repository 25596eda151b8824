/* SPDX-License-Identifier: Apache-2.0
 *
 * What `neosetctl adopt` and its --undo do with Helm's record of a release. tests/e2e/convert runs Helm. */
#include "adopt_table.h"
#include "base/json_make.h"
#include "ctl/helm_record.h"
#include "kube/pem.h"

#define PASSWORD                                                                                             \
    "---\n# Source: c/templates/secret.yaml\nkind: Secret\nmetadata: {name: db}\ndata: {a: Pl4nted}\n"
#define SET(metadata)                                                                                        \
    "---\n# Source: c/templates/db.yaml\napiVersion: apps/v1 # as written\nkind: StatefulSet\nmetadata: "    \
    "{" metadata "}\nspec: {replicas: 1}\n"
#define AUTOSCALER                                                                                           \
    "---\nkind: HorizontalPodAutoscaler\nspec: {scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, "   \
    "name: db}}\n"
#define OTHERS SET("name: other") SET("name: db, namespace: other")
#define MANIFEST PASSWORD SET("name: db") OTHERS AUTOSCALER
#define LOOKUP "{{- $live := lookup \"apps/v1\" \"StatefulSet\" .Release.Namespace \"db\" }}"

#define BEFORE                                                                                               \
    "protect pvc/data-db-0; " PROTECT_ORPHANS "create neoset; " BACK_UP "orphan sts; patch neoset; "
#define RECORD "patch secret/v1"
#define UNPAUSE "patch neoset; "
#define ADOPTED "neoset/db adopted|completed." NOTHING_LOST
#define NOT_UPDATED "record of the release is not updated"

static cJSON *release_with(const char *manifest, const char *template)
{
    CLEANUP_FREE char *data = kube_base64_encode(template);
    return json_make("{manifest: %s, chart: {templates: [{name: %s, data: %s}]}}", manifest,
                     "templates/leave.yaml", data);
}

/* The statement that stores a revision. */
static char *revision(int number, const char *status, const cJSON *release)
{
    CLEANUP_FREE char *data = helm_record_encode(release);
    return xasprintf(
        "create secret/v%d metadata: {labels: {owner: helm, name: r, status: %s, version: '%d'}}, "
        "data: {release: %s};",
        number, status, number, data);
}

static char *setup_with(const cJSON *release)
{
    CLEANUP_FREE char *first = revision(1, "deployed", release);
    return xasprintf("%s; patch sts metadata: {annotations: {" HELM_RELEASE_NAME
                     ": r, " HELM_RELEASE_NAMESPACE ": default}}; %s",
                     with_statefulset.setup, first);
}

static void check_release(const cJSON *release, const struct row *rows, size_t count)
{
    CLEANUP_FREE char *setup = setup_with(release);
    check_rows(&(struct table){run_adopt, setup}, rows, count);
}

static cJSON *stored(const struct world *world, const char *name)
{
    CLEANUP_JSON cJSON *secret = get_object(world, name);
    return helm_record_decode(secret);
}

static void add_revision(struct world *world, int number, const char *status, const cJSON *release)
{
    CLEANUP_FREE char *statement = revision(number, status, release);
    run_script(world, statement, ";");
}

static void the_record_gets_the_neoset_and_is_restored_exactly(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *release = release_with(MANIFEST, "");
    json_add_item(release, "config", row_parse("{id: 9007199254740993, managedFields: [a], off: null}"));
    CLEANUP_FREE char *setup = setup_with(release);
    CLEANUP_WORLD struct world world;
    play(&(struct table){run_adopt, setup}, "", &world);
    add_revision(&world, 2, "failed", release);
    run_script(&world, ADOPT " --patch {\"spec\":{\"minReadySeconds\":3}}", ";");
    assert_string_equal(buf_text(&world.writes), BEFORE RECORD "; " UNPAUSE);

    CLEANUP_JSON cJSON *adopted = stored(&world, "secret/v1");
    static const char *const parts[] = {PASSWORD "---\n# Source: c/templates/db.yaml\n",
                                        "apiVersion: apps.neo.io/v1alpha1\nkind: NeoSet\n",
                                        "helm.sh/resource-policy: keep",
                                        "type: RollingUpdate",
                                        "minReadySeconds: 3",
                                        OTHERS,
                                        "scaleTargetRef:*kind: NeoSet"};
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        if (!has_part(json_str(adopted, "manifest"), parts[i]))
            fail_msg("no %s in %s", parts[i], json_str(adopted, "manifest"));
    CLEANUP_FREE char *journal = ctl_journal_path(1);
    /* Each encoded record begins with gzip's header. The twin shows that other bodies are kept. */
    assert_string_equal(
        journal_fixture_sql(journal, "SELECT count(*) FROM body WHERE CAST(bytes AS TEXT) LIKE '%SDRzSU%'"),
        "0");
    assert_string_equal(
        journal_fixture_sql(journal,
                            "SELECT count(*) > 0 FROM body WHERE CAST(bytes AS TEXT) LIKE '%,gone%'"),
        "1");

    /* As after an upgrade, and a rollback to the first revision. */
    run_script(&world, "patch secret/v1 metadata: {labels: {status: superseded}}", ";");
    add_revision(&world, 3, "deployed", adopted);
    run_script(&world, "wait 10;" UNDO, ";");
    assert_int_equal(world.result, 0);
    CLEANUP_JSON cJSON *first = stored(&world, "secret/v1"), *third = stored(&world, "secret/v3");
    assert_true(json_equal(first, release) && json_equal(third, release));
}

static void a_neoset_that_a_failed_rollback_never_created_gets_the_running_spec(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *running = release_with(MANIFEST, "");
    CLEANUP_JSON cJSON *failed =
        release_with(PASSWORD "---\nkind: NeoSet\nmetadata: {name: db}\nspec: {replicas: 7}\n", "");
    CLEANUP_FREE char *setup = setup_with(running);
    CLEANUP_WORLD struct world world;
    play(&(struct table){run_adopt, setup}, "patch secret/v1 metadata: {labels: {status: superseded}}",
         &world);
    add_revision(&world, 2, "failed", failed);
    run_script(&world, ADOPT, ";");
    assert_string_equal(buf_text(&world.writes), BEFORE "patch secret/v2; " UNPAUSE);
    CLEANUP_JSON cJSON *adopted = stored(&world, "secret/v2");
    assert_true(has_part(json_str(adopted, "manifest"), "kind: NeoSet*replicas: 1"));

    run_script(&world, "wait 10;" UNDO, ";");
    CLEANUP_JSON cJSON *restored = stored(&world, "secret/v2");
    assert_true(json_equal(restored, failed));
}

static void the_write_resumes_and_a_rejection_is_a_warning(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ADOPT DRY, DONE, "", "Helm *its record of the release gets the NeoSet|!Warning"},
        {ADOPT, DONE, BEFORE RECORD "; " UNPAUSE, "!Warning|" ADOPTED},
        {ADOPT ";" ADOPT, DONE, "", "adopted already|!Warning"},
        {"patch secret/v1 metadata: {labels: {status: failed}};" ADOPT, DONE, BEFORE RECORD "; " UNPAUSE,
         ADOPTED},
        {"at " RECORD ": " TOUCH("secret/v1") ";" ADOPT, DONE, BEFORE RECORD " 409; " RECORD "; " UNPAUSE,
         ADOPTED},
        {KILLED(ADOPT, "orphan sts > list secret") ADOPT, DONE, RECORD "; " UNPAUSE, ADOPTED},
        {KILLED(ADOPT, RECORD) ADOPT, DONE, UNPAUSE, ADOPTED},
        {"at " RECORD ": lose response;" ADOPT, DONE, BEFORE RECORD "; " UNPAUSE, ADOPTED},
        {"at " RECORD ": delay 5000;" ADOPT BRIEFLY, TIMED_OUT, BEFORE RECORD "; ", "resumes"},
        {"at " RECORD ": reject 403;" ADOPT, DONE, BEFORE RECORD " 403; " UNPAUSE,
         NOT_UPDATED "*may not patch*first upgrade|" ADOPTED},
        {"at " RECORD ": reject 422;" ADOPT, DONE, BEFORE RECORD " 422; " UNPAUSE, NOT_UPDATED "|" ADOPTED},
        {"at " RECORD ": reject 403;" ADOPT ";" ADOPT, DONE, RECORD "; ", "!Warning"},
        {"at " RECORD ": reject 403;" ADOPT "; at " RECORD ": delay 5000;" ADOPT BRIEFLY, TIMED_OUT,
         RECORD "; ", ""},
        {"from list secret: reject 403;" ADOPT, DONE, BEFORE UNPAUSE, NOT_UPDATED "*cannot be read|" ADOPTED},
        {ADOPT "; wait 10; at " RECORD ": reject 403;" UNDO ";" UNDO, DONE, RECORD "; ", "!Warning"},
        {ADOPT "; wait 10; at " RECORD ": reject 403;" UNDO "; at " RECORD ": reject 403;" UNDO, DONE,
         RECORD " 403; ", NOT_UPDATED "*still have the NeoSet"},
        {ADOPT "; wait 10; at " RECORD ": reject 403;" UNDO "; at " RECORD ": delay 5000;" UNDO BRIEFLY,
         TIMED_OUT, RECORD "; ", ""},
    };
    CLEANUP_JSON cJSON *release = release_with(MANIFEST, "");
    check_release(release, rows, ARRAY_SIZE(rows));
}

static void a_release_with_server_side_apply_gets_the_neoset_for_a_rollback(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *release = release_with(MANIFEST, "");
    json_add_str(release, "apply_method", "ssa");
    check_release(release, &(struct row){ADOPT, DONE, BEFORE RECORD "; " UNPAUSE, "!Warning|" ADOPTED}, 1);
}

static void a_record_that_lacks_the_set_stays(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *other = release_with(OTHERS, "");
    check_release(other, &(struct row){ADOPT, DONE, BEFORE UNPAUSE, NOT_UPDATED "*lacks the set|" ADOPTED},
                  1);
}

static void a_chart_that_looks_up_a_statefulset_is_refused(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {ADOPT, REFUSED, "", "looks up a StatefulSet in templates/leave.yaml*--allow-lookup|!journal"},
        {ADOPT DRY, REFUSED, "", "templates/leave.yaml"},
        {ADOPT " --allow-lookup", DONE, BEFORE RECORD "; " UNPAUSE, ADOPTED},
        {KILLED(ADOPT " --allow-lookup", "create neoset > get sts") ADOPT DRY, DONE, "", "exists, paused"},
        {ADOPT " --allow-lookup; wait 10;" UNDO DRY, DONE, "", "!lookup"},
        {"from list secret: reject 403;" ADOPT DRY, DONE, "", "!lookup"},
        {"patch secret/v1 data: {release: AAAA};" ADOPT DRY, DONE, "", "cannot be read"},
    };
    CLEANUP_JSON cJSON *release = release_with(MANIFEST, LOOKUP);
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
        CLEANUP_JSON cJSON *release = release_with(MANIFEST, cases[i].template);
        check_release(release, &(struct row){ADOPT DRY, cases[i].code, "", ""}, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_record_gets_the_neoset_and_is_restored_exactly),
        cmocka_unit_test(the_write_resumes_and_a_rejection_is_a_warning),
        cmocka_unit_test(a_neoset_that_a_failed_rollback_never_created_gets_the_running_spec),
        cmocka_unit_test(a_release_with_server_side_apply_gets_the_neoset_for_a_rollback),
        cmocka_unit_test(a_record_that_lacks_the_set_stays),
        cmocka_unit_test(a_chart_that_looks_up_a_statefulset_is_refused),
        cmocka_unit_test(only_a_call_in_an_action_is_a_lookup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
