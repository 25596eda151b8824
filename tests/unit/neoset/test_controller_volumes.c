/* SPDX-License-Identifier: Apache-2.0
 *
 * The running controller with quotas, large volumes, a slow storage driver and a claim that nothing mounts.
 */
#include "failure_scene.h"

#define V1 "/api/v1/namespaces/default"
#define CLAIM(ordinal) V1 "/persistentvolumeclaims/data-mysql-" #ordinal

static void set_size(struct scene *scene, const char *size)
{
    CLEANUP_FREE char *patch = xasprintf(
        "{\"spec\":{\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{"
        "\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"%s\"}}}}]}}",
        size);
    patch_set(scene, patch);
}

static void mount_claim(struct scene *scene, const char *field)
{
    CLEANUP_FREE char *patch = xasprintf("{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"name\":"
                                         "\"mysql\",\"image\":\"mysql:8.0\",%s}]}}}}",
                                         field);
    patch_set(scene, patch);
}

#define MOUNT "\"volumeMounts\":[{\"name\":\"data\",\"mountPath\":\"/data\"}]"
#define DEVICE "\"volumeDevices\":[{\"name\":\"data\",\"devicePath\":\"/dev/data\"}]"
#define OTHER_MOUNT "\"volumeMounts\":[]"

/* Three pods with PVCs of 1Gi. */
static struct scene *run_with_claims(void **state, const char *mount)
{
    struct scene *scene = *state;
    sim_server_apply_file(scene->server, "tools/kubesim/storage-class.yaml");
    kubesim_run_volumes(sim_server_kubesim(scene->server));
    create_set(scene, 3, 1, "mysql:8.0");
    set_size(scene, "1Gi");
    mount_claim(scene, mount);
    start(scene);
    pass(scene, 60 * US_PER_S);
    assert_true(set_condition_is(scene, "VolumesConverged", "True"));
    return scene;
}

static int count_requests(struct scene *scene, const char *size)
{
    CLEANUP_JSON cJSON *list = sim_server_get(scene->server, V1 "/persistentvolumeclaims");
    int count = 0;
    const cJSON *claim = NULL;
    cJSON_ArrayForEach (claim, json_get(list, "items"))
        count += str_equal(json_path_str(claim, "spec", "resources", "requests", "storage", NULL), size);
    return count;
}

/* It has room for two of the three PVCs at 5Gi. */
static void create_quota(struct scene *scene)
{
    assert_int_equal(sim_server_ask(scene->server, "POST", V1 "/resourcequotas", "application/json",
                                    "{\"metadata\":{\"name\":\"disk\"},"
                                    "\"spec\":{\"hard\":{\"requests.storage\":\"11Gi\"}}}",
                                    NULL),
                     201);
    pass(scene, 5 * US_PER_S);
}

static void no_pvc_is_expanded_until_the_quota_has_room_for_all(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    create_quota(scene);
    set_size(scene, "5Gi");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_requests(scene, "1Gi"), 3);
    assert_true(set_condition_is(scene, "Stalled", "True"));
    assert_says(scene, "ResourceQuota disk has 8Gi of requests.storage left, but the PVCs need 12Gi more");
    size_t writes = sim_server_write_count(scene->server);
    pass(scene, 60 * US_PER_S);
    assert_int_equal(sim_server_write_count(scene->server), writes);

    merge(scene, V1 "/resourcequotas/disk", "{\"spec\":{\"hard\":{\"requests.storage\":\"15Gi\"}}}");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_requests(scene, "5Gi"), 3);
    assert_true(set_condition_is(scene, "Ready", "True"));
    assert_nothing_is_open(scene);
}

static void a_list_of_quotas_that_fails_is_repeated_first(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    create_quota(scene);
    fault(scene, "500,verb=list,resource=resourcequotas,times=8");
    set_size(scene, "5Gi");
    pass(scene, 120 * US_PER_S);
    assert_int_equal(count_requests(scene, "1Gi"), 3);
    assert_says(scene, "ResourceQuota disk has 8Gi");
}

static void without_the_permission_to_list_quotas_the_api_server_decides(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    create_quota(scene);
    fault(scene, "403,verb=list,resource=resourcequotas,times=0");
    set_size(scene, "2Gi");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_requests(scene, "2Gi"), 3);
    assert_true(set_condition_is(scene, "Ready", "True"));
}

static void a_volume_that_has_the_new_size_is_left_alone(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    merge(scene, CLAIM(0) "/status", "{\"status\":{\"capacity\":{\"storage\":\"100Gi\"}}}");
    set_size(scene, "50Gi");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_requests(scene, "1Gi"), 1);
    assert_int_equal(count_requests(scene, "50Gi"), 2);
    assert_true(set_condition_is(scene, "VolumesConverged", "True"));
    assert_true(set_condition_is(scene, "Ready", "True"));
}

static void an_expansion_that_does_not_end_is_called_stalled(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    merge(scene, CLAIM(1), "{\"metadata\":{\"annotations\":{\"kubesim.neo.io/resizer\":\"never\"}}}");
    set_size(scene, "2Gi");
    pass(scene, 30 * US_PER_S);
    merge(scene, CLAIM(1) "/status", "{\"status\":{\"allocatedResources\":{\"storage\":\"2Gi\"}}}");
    pass(scene, 60 * US_PER_S);
    assert_says(scene, "data-mysql-1: the storage driver is expanding the volume");
    assert_int_equal(count_events(scene, "VolumeExpansionStalled"), 0);
    pass(scene, 60 * US_PER_S);
    assert_says(scene, "data-mysql-1: the expansion has stalled");
    assert_says(scene, "only detached volumes, scale to 0");
    assert_int_equal(count_events(scene, "VolumeExpansionStalled"), 1);

    patch_set(scene, "{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":\"Delete\"}}}");
    pass(scene, 10 * US_PER_S);
    assert_says(scene, "set whenScaled to Retain");
    merge(scene, CLAIM(1) "/status", "{\"status\":{\"capacity\":{\"storage\":\"2Gi\"}}}");
    pass(scene, 10 * US_PER_S);
    assert_true(set_condition_is(scene, "Ready", "True"));
    assert_nothing_is_open(scene);
}

static void set_resizer(struct scene *scene, const char *claim, const char *behaviour)
{
    CLEANUP_FREE char *patch =
        xasprintf("{\"metadata\":{\"annotations\":{\"kubesim.neo.io/resizer\":\"%s\"}}}", behaviour);
    merge(scene, claim, patch);
}

static void a_size_that_fails_on_a_full_pool_reaches_one_pvc(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    set_resizer(scene, CLAIM(0), "pool-full");
    fault(scene, "500,verb=list,resource=events,times=12"); /* for longer than the first PVC is awaited */
    set_size(scene, "20Ti");
    pass(scene, 300 * US_PER_S);
    assert_int_equal(count_requests(scene, "20Ti"), 1);
    assert_says(scene, "data-mysql-0 waits for 20Ti");
    assert_says(scene, "either its storage pool is full or the cloud is throttling it");
    assert_says(scene, "resize expand pvc/NAME");

    set_size(scene, "20Gi");
    pass(scene, 20 * US_PER_S);
    assert_int_equal(count_requests(scene, "20Gi"), 3);
    pass(scene, 60 * US_PER_S); /* kubesim, unlike the real resizer, begins anew with the lowered size */
    assert_says(scene, "data-mysql-0 waits for 20Gi");
    set_resizer(scene, CLAIM(0), "ok");
    pass(scene, 600 * US_PER_S);
    assert_true(set_condition_is(scene, "Ready", "True"));
}

static void a_long_throttle_holds_the_other_pvcs_and_fails_nothing(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    set_resizer(scene, CLAIM(0), "pool-full");
    set_size(scene, "2Gi");
    pass(scene, 100 * US_PER_S);
    assert_says(scene, "data-mysql-0 waits for 2Gi");
    assert_int_equal(count_events(scene, "VolumeExpansionStalled"), 0);
    pass(scene, 200 * US_PER_S);
    assert_int_equal(count_events(scene, "VolumeExpansionStalled"), 1);
    assert_int_equal(count_requests(scene, "2Gi"), 1);
    assert_false(set_condition_is(scene, "Stalled", "True"));
    assert_false(set_condition_is(scene, "Ready", "True"));
    set_resizer(scene, CLAIM(0), "ok");
    pass(scene, 600 * US_PER_S);
    assert_int_equal(count_requests(scene, "2Gi"), 3);
    assert_true(set_condition_is(scene, "Ready", "True"));
    assert_int_equal(count_events(scene, "VolumeGrowthFailed"), 0);
}

static void without_the_permission_to_list_events_a_full_pool_holds_no_pvc(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    set_resizer(scene, CLAIM(0), "pool-full");
    fault(scene, "403,verb=list,resource=events,times=0");
    set_size(scene, "2Gi");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_requests(scene, "2Gi"), 3);
}

static void only_the_controllers_own_request_follows_a_lowered_template(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    set_resizer(scene, CLAIM(0), "never");
    set_resizer(scene, CLAIM(1), "never");
    set_resizer(scene, CLAIM(2), "never");
    merge(scene, CLAIM(2), "{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"9Gi\"}}}}");
    pass(scene, 10 * US_PER_S);
    assert_true(set_condition_is(scene, "Ready", "True"));
    set_size(scene, "5Gi");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_requests(scene, "5Gi"), 2);
    set_size(scene, "500Mi"); /* refused, and the accepted size falls back to 1Gi */
    pass(scene, 10 * US_PER_S);
    set_size(scene, "2Gi");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_requests(scene, "2Gi"), 2);
    assert_int_equal(count_requests(scene, "9Gi"), 1);
}

static void a_driver_that_expands_only_detached_volumes_is_named(void **state)
{
    struct scene *scene = run_with_claims(state, MOUNT);
    set_resizer(scene, CLAIM(0), "in-use");
    set_size(scene, "2Gi");
    pass(scene, 60 * US_PER_S);
    assert_says(scene, "data-mysql-0: the storage driver waits for the volume to be detached");
    assert_int_equal(count_requests(scene, "2Gi"), 1);
}

static void a_claim_that_no_container_mounts_gets_a_warning_for_each_spec(void **state)
{
    struct scene *scene = run_with_claims(state, OTHER_MOUNT);
    assert_int_equal(count_events(scene, "ClaimTemplateNotMounted"), 1);
    assert_true(set_condition_is(scene, "Ready", "True"));
    patch_set(scene, "{\"spec\":{\"minReadySeconds\":1}}");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_events(scene, "ClaimTemplateNotMounted"), 2);
}

static void a_block_device_counts_as_mounted(void **state)
{
    assert_int_equal(count_events(run_with_claims(state, DEVICE), "ClaimTemplateNotMounted"), 0);
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(no_pvc_is_expanded_until_the_quota_has_room_for_all),
        scene_test(a_list_of_quotas_that_fails_is_repeated_first),
        scene_test(without_the_permission_to_list_quotas_the_api_server_decides),
        scene_test(a_volume_that_has_the_new_size_is_left_alone),
        scene_test(an_expansion_that_does_not_end_is_called_stalled),
        scene_test(a_size_that_fails_on_a_full_pool_reaches_one_pvc),
        scene_test(a_long_throttle_holds_the_other_pvcs_and_fails_nothing),
        scene_test(without_the_permission_to_list_events_a_full_pool_holds_no_pvc),
        scene_test(only_the_controllers_own_request_follows_a_lowered_template),
        scene_test(a_driver_that_expands_only_detached_volumes_is_named),
        scene_test(a_claim_that_no_container_mounts_gets_a_warning_for_each_spec),
        scene_test(a_block_device_counts_as_mounted),
    };
    return cmocka_run_group_tests_name("controller volumes", tests, NULL, NULL);
}
