/* SPDX-License-Identifier: Apache-2.0 */
#include "chart_scene.h"

#include <errno.h>
#include <stdio.h>

#define STORED "/state/renders/team_main_9.8.4"
#define SOURCE_B "---\n# Source: gitlab/templates/b.yaml\n"

static void random_password(UNUSED void *context, UNUSED const struct child_spec *spec,
                            struct env_sim_child_result *result)
{
    static char output[200];
    snprintf(output, sizeof(output), SECRET "data: {password: p%u}\n", scene.helm.templates);
    result->output = output;
    result->errors = "warning: odd\n";
}

static void give_result(void *context, UNUSED const struct child_spec *spec,
                        struct env_sim_child_result *result)
{
    *result = *(const struct env_sim_child_result *)context;
}

static void note_command(UNUSED void *context, const struct child_spec *spec,
                         UNUSED struct env_sim_child_result *result)
{
    CLEANUP_BUF struct buf command = BUF_INIT(1 << 20);
    for (const char *const *argument = spec->argv; *argument; argument++) {
        assert_true(strlen(*argument) < 128 << 10);
        buf_addf(&command, "%s ", *argument);
    }
    note("command", buf_text(&command));
    note("input", spec->input);
}

static void test_command_line(UNUSED void **state)
{
    scene.helm.on_template = note_command;
    json_add_str(scene.values, "a", "\302\205");
    assert_renders("v9.8.4");
    assert_string_equal(reply("command"),
                        "helm template main /state/archives/gitlab-9.8.4.tgz --namespace team --kube-version "
                        "1.36.3 --skip-tests --values - --api-versions=v1,v1/Pod ");
    assert_string_equal(reply("input"), "{\"a\":\"\\u0085\"}");
    CLEANUP_BUF struct buf kinds = BUF_INIT(200000);
    while (buf_add_text(&kinds, "example.com/v1/Kind,") == 0)
        scene.request.api_versions = buf_text(&kinds);
    assert_renders("9.8.4");
    assert_contains(reply("command"), "/Kind --api-versions=example.com/");
}

static void test_a_render_is_made_once(UNUSED void **state)
{
    scene.helm.on_template = random_password;
    assert_renders("9.8.4");
    assert_string_equal(reply("unstable"), "Secret/a");
    assert_string_equal(reply("warnings"),
                        "Helm printed warnings for chart 9.8.4. Helm's output: warning: odd");
    CLEANUP_FREE char *key = xstrdup(reply("key"));
    unsigned runs = scene.helm.runs;
    for (int pass = 0; pass < 200; pass++) {
        wait_seconds(30);
        assert_renders("9.8.4");
        assert_string_equal(reply("unstable"), "");
    }
    assert_int_equal(scene.helm.runs, runs);
    restart();
    assert_renders("9.8.4");
    assert_int_equal(scene.helm.templates, 2);
    assert_string_equal(reply("key"), key);
    assert_contains(reply("object"), "\"p1\"");
}

static void assert_renders_again(void)
{
    unsigned before = scene.helm.templates;
    assert_renders("9.8.4");
    assert_int_equal(scene.helm.templates, before + 2);
}

static void test_every_input_counts(UNUSED void **state)
{
    const char **const texts[] = {&scene.request.name, &scene.request.namespace, &scene.request.kube_version,
                                  &scene.request.api_versions};
    assert_renders_again();
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        *texts[i] = "2";
        assert_renders_again();
    }
    json_add_bool(scene.values, "a", true);
    assert_renders_again();
    fake_helm_bundle(scene.env, "9.8.4", SECRET "type: other\n");
    assert_renders_again();
    scene.helm.version = "v4.3.0";
    restart();
    assert_renders_again();
}

static void test_a_truncated_file_is_not_used(UNUSED void **state)
{
    fake_helm_bundle(scene.env, "9.8.4", SECRET "type: last\n");
    assert_renders_again();
    const char *file = env_sim_file_get(scene.env, STORED);
    CLEANUP_FREE char *shorter = xstrndup(file, strlen(file) - strlen("type: last\n"));
    env_sim_file_put(scene.env, STORED, shorter);
    restart();
    assert_renders_again();
}

static void test_failures_back_off_and_keep_the_last_render(UNUSED void **state)
{
    assert_renders("9.8.4");
    struct env_sim_child_result result = {.exit_code = 1, .errors = "Error: hunter2 is no number"};
    scene.helm.on_template = give_result;
    scene.helm.context = &result;
    json_add_str(scene.values, "a", "hunter2");
    for (int pass = 0; pass < 20; pass++) {
        assert_fails("9.8.4", "RenderFailed", "Helm's output: Error: hunter2 is no number");
        wait_seconds(30);
    }
    assert_int_equal(scene.helm.templates, 3);
    result.duration_us = 3600 * US_PER_S;
    assert_fails("9.8.4", "RenderFailed", "60 s in all");
    json_remove(scene.values, "a");
    assert_renders("9.8.4");
}

static void test_full_disk(UNUSED void **state)
{
    const char *const directories[] = {"/state/archives", "/state/renders"};
    for (size_t i = 0; i < ARRAY_SIZE(directories); i++) {
        env_sim_file_fail(scene.env, directories[i], ENOSPC);
        assert_fails("9.8.4", "RenderFailed", "No space left on device. Make sure");
        assert_contains(reply("message"), directories[i]);
        env_sim_file_fail(scene.env, directories[i], 0);
        wait_seconds(30);
    }
    assert_renders("9.8.4");
}

static void test_a_failure_waits_for_a_caller_that_gave_up(UNUSED void **state)
{
    env_sim_file_fail(scene.env, STORED, ENOSPC);
    struct charts_call *call = start_render("9.8.4");
    while (scene.helm.templates == 0)
        assert_true(env_sim_step(scene.env));
    charts_cancel(&call);
    wait_seconds(30);
    assert_fails("9.8.4", "RenderFailed", "No space left");
    assert_int_equal(scene.helm.templates, 2);
}

static void test_missing_helm(UNUSED void **state)
{
    env_sim_on_child(scene.env, NULL, NULL);
    assert_fails("9.8.4", "RenderFailed", "Install helm");
    fake_helm_attach(&scene.helm, scene.env);
    wait_seconds(30);
    assert_renders("9.8.4");
    env_sim_on_child(scene.env, NULL, NULL);
    json_add_bool(scene.values, "a", true);
    assert_fails("9.8.4", "RenderFailed", "Install helm");
    fake_helm_attach(&scene.helm, scene.env);
    wait_seconds(30);
    assert_renders("9.8.4");
}

static void test_bundled_versions(UNUSED void **state)
{
    env_sim_file_put(scene.env, "/charts/gitlab-9.10.0.tgz", "damaged");
    env_sim_file_put(scene.env, "/charts/gitlab-runner-1.0.0.tgz", "another chart");
    assert_lists("Listed", "9.10.0 9.8.4");
    assert_fails("9.9.1", "RenderFailed", "Bundled versions: 9.10.0, 9.8.4.");
    assert_fails("../9.8.4", "RenderFailed", "not valid");
    assert_fails("9.10.0", "RenderFailed", "gzipped archive. Replace the archive");
    env_sim_file_put(scene.env, "/charts/gitlab-9.10.0.tgz",
                     env_sim_file_get(scene.env, "/charts/gitlab-9.8.4.tgz"));
    assert_fails("9.10.0", "RenderFailed", "is for version 9.8.4");
    fake_helm_bundle_file(scene.env, "9.10.0", "tests/data/release/renders/9.9.1.yaml");
    assert_renders("9.10.0");
}

static void test_the_running_version_outlives_its_bundle(UNUSED void **state)
{
    assert_renders("9.8.4");
    fake_helm_bundle(scene.env, "9.8.4", NULL);
    restart();
    assert_fails("9.8.4", "RenderFailed", "not bundled");
    charts_keep(scene.charts, "team", "main", "9.8.4");
    assert_renders("9.8.4");
    assert_contains(reply("warnings"), "not bundled");
    scene.request.api_versions = "v1,v1/Pod,example.com/v1";
    assert_renders("9.8.4");
    json_add_bool(scene.values, "a", true);
    assert_fails("9.8.4", "RenderFailed", "not bundled");
}

static void test_stored_renders_are_removed(UNUSED void **state)
{
    assert_renders("9.8.4");
    charts_forget(scene.charts, "team", "mai");
    charts_keep(scene.charts, "team", "main", "9.8.4");
    assert_non_null(env_sim_file_get(scene.env, STORED));
    charts_keep(scene.charts, "team", "main", "9.9.1");
    assert_null(env_sim_file_get(scene.env, STORED));
    /* A release that is deleted at any moment of a render leaves no file. */
    for (int steps = 0; steps < 25; steps++) {
        restart();
        scene.replies = 0;
        struct charts_call *call = start_render("9.8.4");
        for (int i = 0; i < steps; i++)
            env_sim_step(scene.env);
        if (scene.replies == 0)
            charts_cancel(&call);
        charts_forget(scene.charts, "team", "main");
        wait_seconds(1);
        assert_null(env_sim_file_get(scene.env, STORED));
    }
    assert_int_equal(scene.replies, 1);
}

static void test_bad_documents(UNUSED void **state)
{
    const char *const cases[][2] = {
        {SECRET SOURCE_B "kind: Pod", "b.yaml renders a document without apiVersion"},
        {SECRET SOURCE_B "apiVersion: v1", "b.yaml renders a document without kind"},
        {SOURCE_B "{apiVersion: v1, kind: Pod, metadata: {generateName: a}}", "without metadata.name"},
        {SECRET SOURCE_B "{apiVersion: v2, kind: Secret, metadata: {name: a, namespace: team}}",
         "Secret/a is rendered twice, by gitlab/templates/a.yaml and by gitlab/templates/b.yaml"},
        {SOURCE_B "a: [", "b.yaml, line"},
        {SOURCE_B "# nothing\n", "no objects"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        fake_helm_bundle(scene.env, "9.8.4", cases[i][0]);
        assert_fails("9.8.4", "RenderFailed", cases[i][1]);
    }
}

static void test_lists_and_repeats(UNUSED void **state)
{
    const char *text = SECRET SOURCE_B
        "# nothing\n" SOURCE_B "kind: List\n"
        "items:\n"
        "- {apiVersion: other/v1, kind: Secret, metadata: {name: a}}\n"
        "- {apiVersion: v1, kind: AllowList, metadata: {name: a, annotations: {helm.sh/hook: test}}}\n"
        "- apiVersion: v1\n"
        "  kind: PodList\n"
        "  items:\n"
        "  - metadata: {name: first, name: last}\n"
        "    spec: {containers: [{env: [{name: A}, {name: B}, {name: A}, {name: B, value: b}]}]}\n";
    struct chart_render *render = NULL;
    ENSURE(chart_render_parse(text, strlen(text), "team", &render, NULL) == 0);
    assert_int_equal(render->count, 4);
    assert_string_equal(render->objects[2].hook, "test");
    assert_string_equal(render->objects[3].source, "gitlab/templates/b.yaml");
    CLEANUP_JSON cJSON *pod = chart_object_tree(&render->objects[3]);
    assert_tree(pod, "{apiVersion: v1, kind: Pod, metadata: {name: last}, spec: {containers: [{env: [{name: "
                     "A}, {name: B, value: b}]}]}}");
    chart_render_unref(render);
}

#define INFO                                                                                                 \
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: a-chart-info}, data: {gitlabVersion: v18.1.0}}\n"

static void test_gitlab_version(UNUSED void **state)
{
    const char *const cases[][2] = {
        {SECRET, "18.0.0"},
        {INFO, "18.1.0"},
        {INFO SECRET "metadata: {name: a, labels: {gitlab.com/target-version: v18.2.0}}", "18.2.0"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        fake_helm_bundle(scene.env, "9.8.4", cases[i][0]);
        assert_renders("9.8.4");
        assert_string_equal(reply("gitlabVersion"), cases[i][1]);
    }
}

static void test_bad_settings(UNUSED void **state)
{
    struct chart_settings settings;
    env_sim_variable_set(scene.env, "DYNAMIC_CHART_CACHE_TTL", "soon");
    assert_int_equal(chart_settings_read(scene.env, "/state", &settings, NULL), 0);
    assert_int_equal(settings.cache_ttl_us, 1800 * US_PER_S);
    assert_contains(settings.warning, "DYNAMIC_CHART_CACHE_TTL");
    chart_settings_done(&settings);
    env_sim_variable_set(scene.env, "ENABLE_DYNAMIC_CHART_PULL", "never");
    assert_int_equal(chart_settings_read(scene.env, "/state", &settings, NULL), -ERROR_USAGE);
}

static void test_the_last_value_of_a_variable_wins(UNUSED void **state)
{
    const char *const cases[][2] = {
        {"[{name: A, value: a}, {name: B, value: $(A)}, {name: A, value: b}, {name: A, value: c}]",
         "[{name: A, value: c}, {name: B, value: $(A)}]"},
        {"[{name: A, valueFrom: {}}, {name: B, value: b}, {name: A, value: $(B)}]",
         "[{name: B, value: b}, {name: A, value: $(B)}]"},
        {"[{name: A, value: a}, {name: A, value: '$(A):b:$$(A)'}]", "[{name: A, value: 'a:b:$$(A)'}]"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_FREE char *text = xasprintf(
            "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{env: %s}]}}", cases[i][0]);
        struct chart_render *render = NULL;
        ENSURE(chart_render_parse(text, strlen(text), "team", &render, NULL) == 0);
        CLEANUP_JSON cJSON *pod = chart_object_tree(&render->objects[0]);
        assert_tree(json_get(json_path(pod, "spec", "containers", NULL)->child, "env"), cases[i][1]);
        chart_render_unref(render);
    }
}

static void test_a_failure_leads_with_its_cause(UNUSED void **state)
{
    assert_renders("9.8.4");
    struct env_sim_child_result result = {
        .exit_code = 1,
        .errors = "level=INFO msg=noise\nError: broken\n\nUse --debug flag to render out invalid YAML\n"};
    scene.helm.on_template = give_result;
    scene.helm.context = &result;
    json_add_bool(scene.values, "a", true);
    assert_fails("9.8.4", "RenderFailed", "does not render. Correct spec.chart.values");
    assert_true(str_ends_with(reply("message"), "Helm's output: Error: broken"));
    result = (struct env_sim_child_result){
        .exit_code = 2,
        .errors = "runtime: noise\nfatal error: out of memory\n\ngoroutine 1 [running]:\nmain.main()\n"};
    json_add_bool(scene.values, "b", true);
    assert_fails("9.8.4", "RenderFailed", "Helm crashed: fatal error: out of memory (Helm may use 1 GiB");
    assert_null(strstr(reply("message"), "goroutine"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_command_line, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_a_render_is_made_once, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_every_input_counts, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_a_truncated_file_is_not_used, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_failures_back_off_and_keep_the_last_render, make_scene,
                                        free_scene),
        cmocka_unit_test_setup_teardown(test_full_disk, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_a_failure_waits_for_a_caller_that_gave_up, make_scene,
                                        free_scene),
        cmocka_unit_test_setup_teardown(test_missing_helm, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_bundled_versions, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_the_running_version_outlives_its_bundle, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_stored_renders_are_removed, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_bad_documents, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_lists_and_repeats, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_gitlab_version, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_bad_settings, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_the_last_value_of_a_variable_wins, make_scene, free_scene),
        cmocka_unit_test_setup_teardown(test_a_failure_leads_with_its_cause, make_scene, free_scene),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
