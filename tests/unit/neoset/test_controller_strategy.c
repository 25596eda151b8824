/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a change patches or recreates a pod, under a mutating webhook; OnDelete; claim template metadata.
 */
#include "failure_scene.h"

#define POD PODS_PATH "/mysql-1"
#define METADATA(text) "{\"spec\":{\"template\":{\"metadata\":" text "}}}"
#define PINNED "mysql:latest@sha256:1111111111111111111111111111111111111111111111111111111111111111"

/* Every new pod gets a volume name and an annotation that are never the same twice. */
static void webhook(void *context, cJSON *pod, const cJSON *old)
{
    static int calls;
    (void)context;
    if (old)
        return;
    CLEANUP_FREE char *unique = xasprintf("token-%d", calls++);
    cJSON *spec = json_get(pod, "spec"), *volume = json_new_object();
    json_add_str(volume, "name", unique);
    (void)json_add_object(volume, "emptyDir");
    json_set_item(spec, "volumes", json_new_array());
    json_append_item(json_get(spec, "volumes"), volume);
    cJSON *annotations = json_ensure_object(json_get(pod, "metadata"), "annotations");
    json_set_str(annotations, "admitted", unique);
    if (json_get(annotations, "mesh")) {
        cJSON *proxy = json_new_object();
        json_add_str(proxy, "name", "proxy");
        json_add_str(proxy, "image", "proxy:1");
        json_append_item(json_get(spec, "containers"), proxy);
    }
}

static int setup_webhook(void **state)
{
    struct scene *scene = xcalloc(1, sizeof(*scene));
    journal_fixture_setup(&scene->files);
    scene->world = scene->files.env;
    env_sim_on_route(scene->world, latency, NULL);
    scene->server = sim_server_make_watched(scene->world, &(struct sim_server_hooks){.mutate_pod = webhook});
    sim_server_attach_kubelet(scene->server, &(struct kubelet_options){.seed = 1});
    sim_server_apply_file(scene->server, "deploy/crd.yaml");
    *state = scene;
    return 0;
}

static void roll(struct scene *scene, const char *patch)
{
    patch_set(scene, patch);
    pass(scene, US_PER_S);
    wait_for(scene, "Completed", "mysql:8.0", 2, 300 * US_PER_S);
}

static int container_count(struct scene *scene, const char *path)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, path);
    return cJSON_GetArraySize(json_path(pod, "spec", "containers", NULL));
}

static void random_injected_values_recreate_nothing(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    roll(scene, METADATA("{\"annotations\":{\"note\":\"1\"}}"));
    assert_int_equal(made_anew(scene), 0);
    assert_restarts(scene, 2, 0);
    assert_true(count_events(scene, "UpdatedWithoutRestart") > 0);
}

/* As after the adoption of pods that predate the claim template. Their data is in the pods. */
static void a_hash_recreates_only_pods_that_have_their_pvcs(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    roll(scene, METADATA("{\"annotations\":{\"hash\":\"1\"}}"));
    assert_int_equal(made_anew(scene), 2);
    patch_set(scene,
              "{\"spec\":{\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{"
              "\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}]}}");
    roll(scene, METADATA("{\"annotations\":{\"hash\":\"2\"}}"));
    assert_int_equal(made_anew(scene), 2);
}

static void a_sidecar_comes_and_goes_with_its_annotation(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    roll(scene, METADATA("{\"annotations\":{\"mesh\":\"on\"}}"));
    assert_int_equal(container_count(scene, POD), 2);
    roll(scene, METADATA("{\"annotations\":null}"));
    assert_int_equal(container_count(scene, POD), 1);
    assert_int_equal(count_events(scene, "UpdatedWithoutRestart"), 0);
}

/* The canary shows that the template is valid, but not what admission does with it. */
static void a_restarted_controller_waits_for_the_admission_check(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":1}}}");
    patch_set(scene, METADATA("{\"annotations\":{\"mesh\":\"on\"}}"));
    pass(scene, 90 * US_PER_S);
    kill_program(&scene->program);
    fault(scene, "500,verb=create,name=mysql-try,times=0");
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":0}}}");
    start(scene);
    pass(scene, 20 * US_PER_S);
    assert_says(scene, "mysql-0 is not updated: the server-side dry run");
    kubesim_fault_clear(sim_server_kubesim(scene->server));
    wait_for(scene, "Completed", "mysql:8.0", 2, 300 * US_PER_S);
    assert_int_equal(container_count(scene, PODS_PATH "/mysql-0"), 2);
}

static void without_a_dry_run_the_key_decides(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    const char *taken = "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"mysql-try\"},"
                        "\"spec\":{\"containers\":[{\"name\":\"a\",\"image\":\"a:1\"}]}}";
    assert_int_equal(sim_server_ask(scene->server, "POST", PODS_PATH, "application/json", taken, NULL), 201);
    roll(scene, METADATA("{\"labels\":{\"tier\":\"back\"}}"));
    assert_int_equal(made_anew(scene), 0);
    assert_true(count_events(scene, "AdmissionNotChecked") > 0);
    roll(scene, METADATA("{\"labels\":{\"sidecar.istio.io/inject\":\"true\"}}"));
    assert_int_equal(made_anew(scene), 2);
}

static void on_delete_leaves_a_failing_pod_to_the_user(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"type\":\"OnDelete\"}}}");
    set_image(scene, "mysql:none1");
    pass(scene, 5 * US_PER_S);
    assert_int_equal(sim_server_ask(scene->server, "DELETE", POD, NULL, NULL, NULL), 200);
    pass(scene, 600 * US_PER_S);
    assert_stays_failed(scene, 1);
    assert_says(scene, "then delete the pod");
    set_image(scene, "mysql:8.0");
    pass(scene, 60 * US_PER_S);
    assert_says(scene, "kubectl delete pod mysql-1");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", POD, NULL, NULL, NULL), 200);
    wait_for(scene, "Completed", "mysql:8.0", 2, 120 * US_PER_S);
    assert_int_equal(made_anew(scene), 0);
    assert_restarts(scene, 2, 0);
    pass(scene, 10 * US_PER_S);
    assert_nothing_is_open(scene);
}

/* tests/e2e/upgrade makes the same change under the first release, where it must stay without effect. */
static void a_pull_policy_for_a_pinned_latest_tag_is_rolled_out(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 2, 1, PINNED);
    start(scene);
    wait_for(scene, "Idle", PINNED, 2, 60 * US_PER_S);
    const char *patch = "[{\"op\":\"add\",\"path\":\"/spec/template/spec/containers/0/"
                        "imagePullPolicy\",\"value\":\"IfNotPresent\"}]";
    assert_int_equal(
        sim_server_ask(scene->server, "PATCH", SET_PATH, "application/json-patch+json", patch, NULL), 200);
    wait_for(scene, "Completed", PINNED, 2, 300 * US_PER_S);
    assert_int_equal(count_events(scene, "Recreating"), 2);
}

static void a_claim_gets_the_metadata_of_its_template(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 1, 1, "mysql:8.0");
    patch_set(scene,
              "{\"spec\":{\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\",\"namespace\":\"other\","
              "\"finalizers\":[\"example.org/keep\"]},\"spec\":{\"accessModes\":[\"ReadWriteOnce\"],"
              "\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}]}}");
    start(scene);
    pass(scene, 10 * US_PER_S);
    CLEANUP_JSON cJSON *claim =
        sim_server_get(scene->server, "/api/v1/namespaces/default/persistentvolumeclaims/data-mysql-0");
    assert_true(json_has_str(json_path(claim, "metadata", "finalizers", NULL), "example.org/keep"));
}

#define webhook_test(function) cmocka_unit_test_setup_teardown(function, setup_webhook, teardown)

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        webhook_test(random_injected_values_recreate_nothing),
        webhook_test(a_hash_recreates_only_pods_that_have_their_pvcs),
        webhook_test(a_sidecar_comes_and_goes_with_its_annotation),
        webhook_test(a_restarted_controller_waits_for_the_admission_check),
        scene_test(without_a_dry_run_the_key_decides),
        scene_test(on_delete_leaves_a_failing_pod_to_the_user),
        scene_test(a_pull_policy_for_a_pinned_latest_tag_is_rolled_out),
        scene_test(a_claim_gets_the_metadata_of_its_template),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
