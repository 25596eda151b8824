/* SPDX-License-Identifier: Apache-2.0
 *
 * neosetctl restart and set image against the simulated API server. */
#include "ctl_stage.h"

#define DB "/apis/apps.neo.io/v1alpha1/namespaces/default/neosets/db"

/* A server-side apply, as by the user's own tool. */
static void deploy(struct stage *stage, const char *image)
{
    CLEANUP_FREE char *path = xasprintf("%s/db.yaml", stage->folder);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    fprintf(file,
            "---\n{apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, metadata: {name: db}, spec: {selector: "
            "{matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {initContainers: "
            "[{name: init, image: init}], containers: [{name: db, image: %s, env: [{name: PASSWORD, value: "
            "hunter2}]}]}}}}\n",
            image);
    fclose(file);
    CLEANUP_FREE char *line = xasprintf("apply --field-manager tool -f %s", path);
    expect_run(stage, line, 0, "neoset.apps.neo.io/db", NULL);
}

static void expect_images(struct stage *stage, const char *init, const char *db)
{
    CLEANUP_JSON cJSON *set = stage_get(stage, DB);
    const cJSON *spec = json_path(set, "spec", "template", "spec", NULL);
    assert_string_equal(json_str(json_get(spec, "initContainers")->child, "image"), init);
    assert_string_equal(json_str(json_get(spec, "containers")->child, "image"), db);
    assert_non_null(json_get(json_get(spec, "containers")->child, "env"));
}

static char *restarted_at(struct stage *stage)
{
    CLEANUP_JSON cJSON *set = stage_get(stage, DB);
    const char *text = json_path_str(set, "spec", "template", "metadata", "annotations",
                                     "kubectl.kubernetes.io/restartedAt", NULL);
    return xstrdup(text ? text : "");
}

static void images_change_by_name_and_the_next_deployment_wins(void **state)
{
    struct stage *stage = *state;
    start_server(stage, NULL, true);
    deploy(stage, "one");
    expect_run(stage, "set image db db=two", 0, "neoset/db image updated", NULL);
    expect_images(stage, "init", "two");
    expect_run(stage, "set image neo/db db=two", 0, "neoset/db unchanged", NULL);
    expect_run(stage, "set image db db=three *=all", 0, "image updated", NULL);
    expect_images(stage, "all", "three");
    deploy(stage, "four");
    expect_images(stage, "init", "four");
    CLEANUP_FREE char *search =
        xasprintf("grep -q 'db=three' %s* && ! grep -q hunter2 %s*", stage->journal, stage->journal);
    assert_int_equal(system(search), 0); // NOLINT(bugprone-command-processor)
}

static void mistakes_and_dry_runs_change_nothing(void **state)
{
    struct stage *stage = *state;
    start_server(stage, NULL, true);
    deploy(stage, "one");
    expect_run(stage, "set image db db=two bd=two", 2, "", "no container bd: choose from db, init");
    expect_run(stage, "set image db two", 64, "", "expected CONTAINER=IMAGE");
    expect_run(stage, "set image db db=", 64, "", "expected CONTAINER=IMAGE");
    expect_run(stage, "set image db db=two --dry-run=server", 0, "nothing was written", NULL);
    expect_run(stage, "restart db --dry-run", 0, "nothing was written", NULL);
    expect_run(stage, "restart other", 1, "", "other");
    expect_images(stage, "init", "one");
    CLEANUP_FREE char *at = restarted_at(stage);
    assert_string_equal(at, "");
}

static void each_restart_counts_and_outlasts_a_deployment(void **state)
{
    struct stage *stage = *state;
    start_server(stage, NULL, true);
    deploy(stage, "one");
    expect_run(stage, "restart db", 0, "neoset/db restarted", NULL);
    CLEANUP_FREE char *first = restarted_at(stage);
    expect_run(stage, "pause db", 0, "paused", NULL);
    expect_run(stage, "restart db", 0, "to resume: neosetctl resume db", NULL);
    CLEANUP_FREE char *second = restarted_at(stage);
    assert_string_not_equal(first, second);
    deploy(stage, "two");
    CLEANUP_FREE char *deployed = restarted_at(stage);
    assert_string_equal(deployed, second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        stage_test(images_change_by_name_and_the_next_deployment_wins),
        stage_test(mistakes_and_dry_runs_change_nothing),
        stage_test(each_restart_counts_and_outlasts_a_deployment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
