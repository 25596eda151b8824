/* SPDX-License-Identifier: Apache-2.0
 *
 * Updates follow the pod that the API server stores: rewritten images, rejected writes, and edits by hand. */
#include "base/json_make.h"
#include "failure_scene.h"

#define POD(ordinal) PODS_PATH "/mysql-" #ordinal
#define NEW_LABEL "{\"spec\":{\"template\":{\"metadata\":{\"labels\":{\"chart\":\"2\"}}}}}"
#define DELETIONS                                                                                            \
    "SELECT count(*) FROM entry WHERE kind = 'intent' AND action = 'delete' AND name GLOB 'mysql-[0-9]'"
#define GATE_CLOSINGS "SELECT count(*) FROM entry WHERE kind = 'intent' AND reason LIKE '%gate False%'"

static enum { MIRROR_OFF, MIRROR_ON_CREATE, MIRROR_ALWAYS, MIRROR_AGAIN_AND_AGAIN } mirror;

static bool adds_defaults;

static void rewrite_images(void *context, cJSON *pod, const cJSON *old)
{
    (void)context;
    cJSON *container = cJSON_GetArrayItem(json_path(pod, "spec", "containers", NULL), 0);
    if (adds_defaults && !old && !json_get(container, "workingDir"))
        json_add_str(container, "workingDir", "/default");
    if (mirror == MIRROR_OFF || (old && mirror == MIRROR_ON_CREATE))
        return;
    cJSON_ArrayForEach (container, json_path(pod, "spec", "containers", NULL)) {
        CLEANUP_FREE char *image = xasprintf("mirror/%s", json_str(container, "image"));
        if (!str_starts_with(json_str(container, "image"), "mirror/") || mirror == MIRROR_AGAIN_AND_AGAIN)
            json_set_str(container, "image", image);
    }
}

static int setup_mirror(void **state)
{
    struct scene *scene = xcalloc(1, sizeof(*scene));
    mirror = MIRROR_OFF;
    adds_defaults = false;
    journal_fixture_setup(&scene->files);
    scene->world = scene->files.env;
    env_sim_on_route(scene->world, latency, NULL);
    scene->server =
        sim_server_make_watched(scene->world, &(struct sim_server_hooks){.mutate_pod = rewrite_images});
    sim_server_attach_kubelet(scene->server, &(struct kubelet_options){.seed = 1});
    sim_server_apply_file(scene->server, "deploy/crd.yaml");
    *state = scene;
    return 0;
}

static const cJSON *first_of(const cJSON *pod, const char *part, const char *list)
{
    return cJSON_GetArrayItem(json_path(pod, part, list, NULL), 0);
}

static void assert_image(struct scene *scene, const char *path, const char *image)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, path);
    assert_string_equal(json_str(first_of(pod, "spec", "containers"), "image"), image);
}

static void edit_image(struct scene *scene, const char *path, const char *image)
{
    CLEANUP_FREE char *patch =
        xasprintf("[{\"op\":\"replace\",\"path\":\"/spec/containers/0/image\",\"value\":\"%s\"}]", image);
    assert_int_equal(sim_server_ask(scene->server, "PATCH", path, "application/json-patch+json", patch, NULL),
                     200);
}

/* A container that is being stopped for another image may still be reported as Ready. */
static int count_down(struct scene *scene)
{
    int down = 0;
    for (int i = 0; i < 4; i++) {
        CLEANUP_FREE char *path = xasprintf(PODS_PATH "/mysql-%d", i);
        CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, path);
        const char *running = json_str(first_of(pod, "status", "containerStatuses"), "image");
        down += !running || !kube_object_condition_is_true(pod, "Ready") ||
                !str_ends_with(running, json_str(first_of(pod, "spec", "containers"), "image"));
    }
    return down;
}

static void expect_one_at_a_time(struct scene *scene)
{
    for (int tenth = 0; tenth < 3000; tenth++) {
        pass(scene, 100 * US_PER_MS);
        assert_in_range(count_down(scene), 0, 1);
    }
    assert_true(set_has(scene, "Completed", "mysql:8.0", 4));
    assert_string_equal(sql(scene, DELETIONS), "0");
    assert_image(scene, POD(0), "mirror/mysql:8.0");
}

static void start_slow_set(struct scene *scene)
{
    start_idle_set(scene, 4, 1);
    behave(scene, POD(1), "slow-stop");
    behave(scene, POD(2), "slow-stop");
    patch_set(scene, NEW_LABEL);
}

static void a_label_that_restarts_pods_keeps_to_max_unavailable(void **state)
{
    start_slow_set(*state);
    mirror = MIRROR_ALWAYS;
    expect_one_at_a_time(*state);
}

static void a_response_overrules_the_dry_run(void **state)
{
    start_slow_set(*state);
    pass(*state, 5 * US_PER_S); /* the canary is patched */
    mirror = MIRROR_ALWAYS;
    expect_one_at_a_time(*state);
}

static void a_patch_keeps_to_a_mirror_for_creates(void **state)
{
    struct scene *scene = *state;
    mirror = MIRROR_ON_CREATE;
    start_idle_set(scene, 2, 1);
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"gracePeriodSeconds\":20}}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 15 * US_PER_S);
    assert_string_equal(sql(scene, GATE_CLOSINGS), "1");
    kill_program(&scene->program); /* the next controller has no dry run yet */
    start(scene);
    wait_for(scene, "Completed", "mysql:8.1", 2, 300 * US_PER_S);
    assert_image(scene, POD(0), "mirror/mysql:8.1");
    assert_image(scene, POD(1), "mirror/mysql:8.1");
    assert_string_equal(sql(scene, DELETIONS), "0");
    assert_false(set_condition_is(scene, "PodEdited", "True"));
}

static void a_pod_is_recreated_if_no_patch_makes_it_equal_a_new_one(void **state)
{
    struct scene *scene = *state;
    mirror = MIRROR_AGAIN_AND_AGAIN;
    start_idle_set(scene, 2, 1);
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 2, 300 * US_PER_S);
    assert_image(scene, POD(0), "mirror/mysql:8.1");
    assert_string_equal(sql(scene, GATE_CLOSINGS), "0");
}

/* Deploys a container with this image and, unless it is NULL, workingDir. */
static void set_container(struct scene *scene, const char *image, const char *directory)
{
    CLEANUP_JSON cJSON *patch =
        json_make("{spec: {template: {spec: {containers: [{name: mysql, image: %s, workingDir: %p}]}}}}",
                  image, directory ? json_new_str(directory) : NULL);
    CLEANUP_FREE char *text = json_print(patch);
    patch_set(scene, text);
}

static void a_pod_is_kept_only_if_admission_would_make_it_again(void **state)
{
    static const struct {
        const char *image, *directory, *deletions, *restarts;
    } steps[] = {
        {"mysql:8.0", NULL, "0", "0"}, {"mysql:8.0", "/default", "2", "0"}, /* the running pods may be older
                                                                               than the default */
        {"mysql:8.1", NULL, "2", "2"}, {"mysql:8.1", "/own", "4", "2"},     {"mysql:8.1", NULL, "6", "2"},
    };
    struct scene *scene = *state;
    adds_defaults = true;
    mirror = MIRROR_ON_CREATE;
    create_set(scene, 2, 1, "mysql:8.0");
    set_container(scene, "mirror/mysql:8.0", "/default"); /* as adopted from a StatefulSet */
    start(scene);
    wait_for(scene, "Idle", "mirror/mysql:8.0", 2, 60 * US_PER_S);
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        set_container(scene, steps[i].image, steps[i].directory);
        pass(scene, 120 * US_PER_S);
        assert_true(set_has(scene, "Completed", steps[i].image, 2));
        assert_string_equal(sql(scene, DELETIONS), steps[i].deletions);
        assert_string_equal(sql(scene, GATE_CLOSINGS), steps[i].restarts);
    }
}

static void a_new_leader_compares_the_pods_again_before_it_deletes_one(void **state)
{
    struct scene *scene = *state;
    adds_defaults = true;
    create_set(scene, 1, 1, "mysql:8.0");
    set_container(scene, "mysql:8.0", "/default");
    patch_set(scene,
              "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"gracePeriodSeconds\":20}}}}");
    start(scene);
    wait_for(scene, "Idle", "mysql:8.0", 1, 60 * US_PER_S);
    set_container(scene, "mysql:8.1", NULL);
    pass(scene, 15 * US_PER_S);
    assert_string_equal(sql(scene, GATE_CLOSINGS), "1");
    kill_program(&scene->program);
    start(scene);
    wait_for(scene, "Completed", "mysql:8.1", 1, 300 * US_PER_S);
    assert_string_equal(sql(scene, DELETIONS), "0");
}

static void a_rejected_patch_takes_no_pod_out_of_service(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    fault(scene, "403,verb=patch,resource=pods/,times=0,dry=1");
    set_image(scene, "mysql:8.1");
    pass(scene, 120 * US_PER_S);
    assert_says(scene, "mysql-1 is not updated: the API server would reject the patch");
    assert_string_equal(sql(scene, GATE_CLOSINGS), "0");
    kubesim_fault_clear(sim_server_kubesim(scene->server));
    wait_for(scene, "Completed", "mysql:8.1", 2, 120 * US_PER_S);
}

static void a_denial_with_409_deletes_no_pod(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    fault(scene, "409,verb=create,resource=pods,times=0");
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"terminationGracePeriodSeconds\":5}}}}");
    pass(scene, 120 * US_PER_S);
    assert_says(scene, "No pod was changed");
    assert_string_equal(sql(scene, DELETIONS), "0");
}

static void an_edited_image_is_reported_and_corrected_by_the_next_rollout(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    edit_image(scene, POD(0), "mysql:hotfix");
    pass(scene, 120 * US_PER_S);
    assert_image(scene, POD(0), "mysql:hotfix");
    assert_says(scene, "mysql-0 has the image mysql:hotfix, but a new pod would get mysql:8.0");
    assert_true(set_condition_is(scene, "PodEdited", "True"));
    assert_true(set_condition_is(scene, "Stalled", "False"));
    patch_set(scene, NEW_LABEL);
    wait_for(scene, "Completed", "mysql:8.0", 2, 300 * US_PER_S);
    pass(scene, 5 * US_PER_S);
    assert_image(scene, POD(0), "mysql:8.0");
    assert_true(set_condition_is(scene, "PodEdited", "False"));
    assert_string_equal(sql(scene, GATE_CLOSINGS), "1"); /* the other pod only got the label */
}

static void an_undo_needs_no_webhook_for_creates(void **state)
{
    struct scene *scene = *state;
    run_and_break(scene, "mysql:crash");
    pass(scene, 15 * US_PER_S);
    assert_image(scene, POD(2), "mysql:crash");
    fault(scene, "500,verb=create,resource=pods,times=0");
    set_image(scene, "mysql:8.0");
    pass(scene, 60 * US_PER_S);
    assert_image(scene, POD(2), "mysql:8.0");
}

static void an_edited_image_is_reported_without_a_dry_run(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    fault(scene, "403,verb=create,resource=pods,times=0");
    edit_image(scene, POD(0), "mysql:hotfix");
    pass(scene, 60 * US_PER_S);
    assert_true(set_condition_is(scene, "PodEdited", "True"));
}

static void an_edited_canary_is_reported(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"partition\":1}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 60 * US_PER_S);
    edit_image(scene, POD(1), "mysql:8.0");
    pass(scene, 60 * US_PER_S);
    assert_true(set_condition_is(scene, "PodEdited", "True"));
    assert_says(scene, "mysql-1 has the image mysql:8.0, but a new pod would get mysql:8.1");
}

static void an_edit_that_bypasses_the_mirror_is_reported(void **state)
{
    struct scene *scene = *state;
    mirror = MIRROR_ON_CREATE;
    start_idle_set(scene, 2, 1);
    edit_image(scene, POD(0), "mysql:8.0");
    pass(scene, 60 * US_PER_S);
    assert_says(scene, "mysql-0 has the image mysql:8.0, but a new pod would get mirror/mysql:8.0");
}

static bool has_identity(struct scene *scene)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, POD(1));
    return str_equal(kube_object_label(pod, "statefulset.kubernetes.io/pod-name"), "mysql-1") &&
           str_equal(kube_object_label(pod, "apps.kubernetes.io/pod-index"), "1");
}

static void identity_labels_are_restored_unless_that_restarts_the_pod(void **state)
{
    static const char removal[] = "{\"metadata\":{\"labels\":{\"statefulset.kubernetes.io/"
                                  "pod-name\":null,\"apps.kubernetes.io/pod-index\":null}}}";
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    merge(scene, POD(1), removal);
    pass(scene, 30 * US_PER_S);
    assert_true(has_identity(scene));
    merge(scene, POD(1), removal);
    mirror = MIRROR_ALWAYS;
    pass(scene, 400 * US_PER_S);
    assert_false(has_identity(scene));
    assert_says(scene, "admission would restart a container");
    assert_restarts(scene, 2, 0);
}

static void a_lost_pod_returns_on_the_new_template_if_the_old_one_is_rejected(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    fault(scene, "403,verb=create,resource=pods,name=mysql-0,times=0");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", POD(0), NULL, NULL, NULL), 200);
    pass(scene, 300 * US_PER_S);
    kubesim_fault_clear(sim_server_kubesim(scene->server));
    set_image(scene, "mysql:8.1");
    pass(scene, 2 * US_PER_S); /* within the back-off of the rejection */
    assert_image(scene, POD(0), "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 2, 120 * US_PER_S);
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
#define mirror_test(function) cmocka_unit_test_setup_teardown(function, setup_mirror, teardown)
        mirror_test(a_label_that_restarts_pods_keeps_to_max_unavailable),
        mirror_test(a_response_overrules_the_dry_run),
        mirror_test(a_patch_keeps_to_a_mirror_for_creates),
        mirror_test(a_pod_is_recreated_if_no_patch_makes_it_equal_a_new_one),
        mirror_test(a_pod_is_kept_only_if_admission_would_make_it_again),
        mirror_test(a_new_leader_compares_the_pods_again_before_it_deletes_one),
        mirror_test(identity_labels_are_restored_unless_that_restarts_the_pod),
        scene_test(a_rejected_patch_takes_no_pod_out_of_service),
        scene_test(an_undo_needs_no_webhook_for_creates),
        scene_test(an_edited_image_is_reported_without_a_dry_run),
        scene_test(an_edited_canary_is_reported),
        mirror_test(an_edit_that_bypasses_the_mirror_is_reported),
        scene_test(a_denial_with_409_deletes_no_pod),
        scene_test(an_edited_image_is_reported_and_corrected_by_the_next_rollout),
        scene_test(a_lost_pod_returns_on_the_new_template_if_the_old_one_is_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
