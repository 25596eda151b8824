/* SPDX-License-Identifier: Apache-2.0
 *
 * No lost data and no surprise outage: PVCs without a pod, departing and unschedulable pods, and shutdown. */
#include "failure_scene.h"

#define POD(ordinal) PODS_PATH "/mysql-" #ordinal
#define CLAIM(ordinal) "/api/v1/namespaces/default/persistentvolumeclaims/data-mysql-" #ordinal
#define RETENTION(text) "{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{" text "}}}"
#define IN_PLACE(text) "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{" text "}}}}"
#define CONTAINER(mounts)                                                                                    \
    "{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"name\":\"mysql\",\"image\":\"mysql:8.0\","        \
    "\"volumeMounts\":[" mounts "]}]}}}}"

static void scale(struct scene *scene, int replicas)
{
    CLEANUP_FREE char *patch = xasprintf("{\"spec\":{\"replicas\":%d}}", replicas);
    patch_set(scene, patch);
}

static void start_with_claims(struct scene *scene, const char *patch)
{
    create_set(scene, 2, 1, "mysql:8.0");
    patch_set(scene,
              "{\"spec\":{\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{"
              "\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}]}}");
    patch_set(scene, patch);
    start(scene);
    wait_for(scene, "Idle", "mysql:8.0", 2, 60 * US_PER_S);
    pass(scene, 5 * US_PER_S);
}

static int count_owners(struct scene *scene, const char *path)
{
    CLEANUP_JSON cJSON *claim = sim_server_get(scene->server, path);
    assert_non_null(claim);
    assert_false(kube_object_is_deleting(claim));
    return cJSON_GetArraySize(json_path(claim, "metadata", "ownerReferences", NULL));
}

static bool is_ready(struct scene *scene, const char *path)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, path);
    return kube_object_condition_is_true(pod, "Ready");
}

/* --- PVCs ----------------------------------------------------------------------------------------------- */

static void a_scale_down_that_is_taken_back_in_time_keeps_the_data(void **state)
{
    struct scene *scene = *state;
    start_with_claims(scene, RETENTION("\"whenScaled\":\"Delete\""));
    CLEANUP_FREE char *before = uid_of(scene, CLAIM(1));
    behave(scene, POD(1), "slow-stop");
    scale(scene, 1);
    pass(scene, 10 * US_PER_S);
    assert_int_equal(count_owners(scene, CLAIM(1)), 1);
    scale(scene, 2);
    pass(scene, 90 * US_PER_S);
    CLEANUP_FREE char *after = uid_of(scene, CLAIM(1));
    assert_string_equal(after, before);
    assert_int_equal(count_owners(scene, CLAIM(1)), 0);
    assert_true(is_ready(scene, POD(1)));
}

static void no_pod_starts_on_a_claim_that_a_dead_pod_owns(void **state)
{
    struct scene *scene = *state;
    start_with_claims(scene, RETENTION("\"whenScaled\":\"Delete\""));
    kubesim_set_gc(sim_server_kubesim(scene->server), true, 100 * US_PER_S, 0);
    scale(scene, 1);
    pass(scene, 40 * US_PER_S);
    scale(scene, 2);
    pass(scene, 10 * US_PER_S);
    assert_null(sim_server_get(scene->server, POD(1)));
    assert_says(scene, "once the garbage collector has deleted the PVC data-mysql-1");
    pass(scene, 300 * US_PER_S);
    assert_true(is_ready(scene, POD(1)));
    assert_int_equal(count_owners(scene, CLAIM(1)), 0);
}

static void evict(struct scene *scene)
{
    merge(scene, POD(1) "/status", "{\"status\":{\"phase\":\"Failed\",\"reason\":\"Evicted\"}}");
}

static void change_mounts(struct scene *scene)
{
    patch_set(scene, CONTAINER("{\"name\":\"data\",\"mountPath\":\"/a\"}"));
}

/* A scale-down is taken back, the PVC cannot be released yet, and the pod is due to be recreated. */
static void expect_owner_to_be_recreated_after_the_release(struct scene *scene, void (*cause)(struct scene *))
{
    start_with_claims(scene, RETENTION("\"whenScaled\":\"Delete\""));
    CLEANUP_FREE char *claim = uid_of(scene, CLAIM(1));
    CLEANUP_FREE char *pod = uid_of(scene, POD(1));
    fault(scene, "403,verb=delete,name=mysql-1,times=0");
    scale(scene, 1);
    pass(scene, 5 * US_PER_S);
    kubesim_fault_clear(sim_server_kubesim(scene->server));
    fault(scene, "403,verb=patch,name=data-mysql-1,times=0");
    scale(scene, 2);
    cause(scene);
    pass(scene, 120 * US_PER_S);
    assert_int_equal(count_owners(scene, CLAIM(1)), 1);
    kubesim_fault_clear(sim_server_kubesim(scene->server));
    pass(scene, 400 * US_PER_S);
    CLEANUP_FREE char *claim_after = uid_of(scene, CLAIM(1));
    CLEANUP_FREE char *pod_after = uid_of(scene, POD(1));
    assert_string_equal(claim_after, claim);
    assert_string_not_equal(pod_after, pod);
    assert_true(is_ready(scene, POD(1)));
}

static void an_evicted_pod_is_not_deleted_while_it_owns_its_claim(void **state)
{
    expect_owner_to_be_recreated_after_the_release(*state, evict);
}

static void an_update_recreates_no_pod_while_it_owns_its_claim(void **state)
{
    expect_owner_to_be_recreated_after_the_release(*state, change_mounts);
}

static void an_evicted_pod_is_not_deleted_while_it_holds_its_terminating_claim(void **state)
{
    struct scene *scene = *state;
    start_with_claims(scene, "{}");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", CLAIM(1), NULL, NULL, NULL), 200);
    pass(scene, US_PER_S);
    evict(scene);
    pass(scene, 120 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT count(*) FROM entry WHERE action IN ('delete', 'evict')"), "0");
    assert_says(scene, "PVC data-mysql-1 is being deleted");
}

static void retain_removes_both_owners_of_a_claim(void **state)
{
    struct scene *scene = *state;
    start_with_claims(scene, "{}");
    CLEANUP_FREE char *set = uid_of(scene, SET_PATH);
    CLEANUP_FREE char *pod = uid_of(scene, POD(1));
    CLEANUP_FREE char *owners = xasprintf(
        "{\"metadata\":{\"ownerReferences\":["
        "{\"apiVersion\":\"apps.neo.io/v1alpha1\",\"kind\":\"NeoSet\",\"name\":\"mysql\",\"uid\":\"%s\"},"
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"name\":\"mysql-1\",\"uid\":\"%s\"}]}}",
        set, pod);
    merge(scene, CLAIM(1), owners);
    assert_int_equal(count_owners(scene, CLAIM(1)), 2);
    scale(scene, 1);
    pass(scene, 60 * US_PER_S);
    assert_null(sim_server_get(scene->server, POD(1)));
    assert_int_equal(count_owners(scene, CLAIM(1)), 0);
}

static void retain_reaches_claims_without_a_pod_and_delete_does_not(void **state)
{
    struct scene *scene = *state;
    start_with_claims(scene, RETENTION("\"whenDeleted\":\"Delete\""));
    scale(scene, 0);
    pass(scene, 60 * US_PER_S);
    fault(scene, "403,verb=patch,name=data-mysql-1,times=2");
    patch_set(scene, RETENTION("\"whenDeleted\":\"Retain\""));
    pass(scene, 4 * US_PER_S);
    assert_int_equal(count_owners(scene, CLAIM(0)), 0);
    assert_true(set_condition_is(scene, "Ready", "False"));
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_owners(scene, CLAIM(1)), 0);
    assert_true(set_condition_is(scene, "Ready", "True"));
    patch_set(scene, RETENTION("\"whenDeleted\":\"Delete\""));
    pass(scene, 60 * US_PER_S);
    assert_int_equal(count_owners(scene, CLAIM(0)), 0);
}

static void a_claim_that_is_deleted_under_its_pod_is_reported(void **state)
{
    struct scene *scene = *state;
    start_with_claims(scene, "{}");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", CLAIM(0), NULL, NULL, NULL), 200);
    pass(scene, 5 * US_PER_S);
    assert_says(scene, "the PVC data-mysql-0 is being deleted");
    assert_true(set_condition_is(scene, "VolumesConverged", "False"));
    assert_true(set_condition_is(scene, "Ready", "False"));
    assert_int_equal(count_events(scene, "ClaimTerminating"), 1);
}

static void dropping_the_last_mount_of_every_claim_is_refused(void **state)
{
    struct scene *scene = *state;
    start_with_claims(scene, CONTAINER("{\"name\":\"data\",\"mountPath\":\"/a\"}"));
    patch_set(scene, CONTAINER("{\"name\":\"data\",\"mountPath\":\"/b\"}"));
    pass(scene, 120 * US_PER_S);
    assert_int_equal(count_events(scene, "TemplateRefused"), 0);
    patch_set(scene, CONTAINER(""));
    pass(scene, 5 * US_PER_S);
    assert_int_equal(count_events(scene, "TemplateRefused"), 1);
}

/* --- departing, missing and unschedulable pods ---------------------------------------------------------- */

static void an_update_waits_for_a_pod_that_is_scaled_away(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    behave(scene, POD(2), "slow-stop");
    scale(scene, 2);
    set_image(scene, "mysql:8.1");
    pass(scene, 25 * US_PER_S);
    assert_restarts(scene, 2, 0);
    assert_true(is_ready(scene, POD(1)));
    wait_for(scene, "Completed", "mysql:8.1", 2, 120 * US_PER_S);
}

static void a_parallel_scale_down_waits_for_an_update(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    behave(scene, POD(1), "slow-stop");
    set_image(scene, "mysql:8.1");
    for (int i = 0; i < 100 && is_ready(scene, POD(1)); i++)
        pass(scene, US_PER_S);
    scale(scene, 2);
    pass(scene, 20 * US_PER_S);
    assert_int_equal(
        sql(scene,
            "SELECT count(*) FROM entry WHERE kind = 'intent' AND action = 'delete' AND name = 'mysql-2'")[0],
        '0');
    wait_for(scene, "Completed", "mysql:8.1", 2, 120 * US_PER_S);
    assert_null(sim_server_get(scene->server, POD(2)));
}

static void a_scale_down_waits_for_a_recreation(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 3, 1);
    behave(scene, POD(1), "slow-stop");
    patch_set(scene, "{\"spec\":{\"template\":{\"spec\":{\"terminationGracePeriodSeconds\":5}}}}");
    for (int i = 0; i < 100 && made_anew(scene) < 2; i++)
        pass(scene, US_PER_S);
    scale(scene, 2);
    pass(scene, 20 * US_PER_S);
    assert_int_equal(made_anew(scene), 2);
    pass(scene, 120 * US_PER_S);
    assert_null(sim_server_get(scene->server, POD(2)));
}

static void a_parallel_scale_up_is_no_repair(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 2, 1);
    scale(scene, 4);
    wait_for(scene, "Idle", "mysql:8.0", 4, 60 * US_PER_S);
    pass(scene, 10 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT count(*) FROM operation WHERE kind = 'repair'"), "0");
}

static void crashes_of_another_pod_do_not_delay_a_repair(void **state)
{
    struct scene *scene = *state;
    create_with(scene, "mysql:8.0");
    wait_for(scene, "Idle", "mysql:8.0", 3, 60 * US_PER_S);
    pass(scene, 30 * US_PER_S);
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, POD(0));
    cJSON *status = json_path(pod, "status", "containerStatuses", NULL)->child;
    json_set_item(status, "restartCount", cJSON_CreateNumber(5));
    CLEANUP_FREE char *text = json_print(pod);
    assert_int_equal(sim_server_ask(scene->server, "PUT", POD(0) "/status", "application/json", text, NULL),
                     200);
    assert_int_equal(sim_server_ask(scene->server, "DELETE", POD(1), NULL, NULL, NULL), 200);
    pass(scene, 20 * US_PER_S);
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    assert_int_equal(json_int64_or(json_get(set, "status"), "availableReplicas", 0), 2); /* not mysql-0 */
    assert_true(is_ready(scene, POD(1)));
}

static void an_unschedulable_pod_is_explained_and_replaced_at_once(void **state)
{
    struct scene *scene = *state;
    create_set(scene, 1, 1, "mysql:8.0");
    patch_set(scene, "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"kubesim.neo.io/"
                     "behaviour\":\"pending\"}},\"spec\":{\"nodeSelector\":{\"disk\":\"ssdd\"}}}}}");
    start(scene);
    pass(scene, 5 * US_PER_S);
    merge(scene, POD(0) "/status",
          "{\"status\":{\"conditions\":[{\"type\":\"PodScheduled\",\"status\":\"False\",\"reason\":"
          "\"Unschedulable\",\"message\":\"0/3 nodes are available.\"}]}}");
    pass(scene, 5 * US_PER_S);
    assert_says(scene, "it cannot be scheduled: 0/3 nodes are available.");
    assert_true(set_condition_is(scene, "Stalled", "False"));
    patch_set(
        scene,
        "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":null},\"spec\":{\"nodeSelector\":null}}}}");
    pass(scene, 20 * US_PER_S);
    assert_true(is_ready(scene, POD(0)));
}

/* --- the readiness gate --------------------------------------------------------------------------------- */

static void a_stopping_controller_returns_an_unpatched_pod_to_service(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 1, 1);
    patch_set(scene, IN_PLACE("\"gracePeriodSeconds\":60"));
    set_image(scene, "mysql:8.1");
    pass(scene, 20 * US_PER_S);
    assert_false(is_ready(scene, POD(0)));
    stop_program(scene, &scene->program);
    assert_true(is_ready(scene, POD(0)));
    assert_restarts(scene, 1, 0);
    start(scene);
    wait_for(scene, "Completed", "mysql:8.1", 1, 180 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT count(*) FROM operation WHERE kind = 'rollout'"), "1");
}

static void readiness_gate_never_starts_no_rollout_and_closes_no_gate(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 1, 1);
    patch_set(scene, IN_PLACE("\"readinessGate\":\"Never\",\"gracePeriodSeconds\":600"));
    scale(scene, 2);
    wait_for(scene, "Idle", "mysql:8.0", 2, 60 * US_PER_S);
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, POD(1));
    assert_null(json_path(pod, "spec", "readinessGates", NULL));
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 2, 120 * US_PER_S);
    assert_restarts(scene, 2, 1);
    assert_string_equal(sql(scene, "SELECT count(*) FROM entry WHERE reason LIKE '%gate False%'"), "0");
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(a_scale_down_that_is_taken_back_in_time_keeps_the_data),
        scene_test(no_pod_starts_on_a_claim_that_a_dead_pod_owns),
        scene_test(retain_reaches_claims_without_a_pod_and_delete_does_not),
        scene_test(a_claim_that_is_deleted_under_its_pod_is_reported),
        scene_test(dropping_the_last_mount_of_every_claim_is_refused),
        scene_test(an_update_waits_for_a_pod_that_is_scaled_away),
        scene_test(a_parallel_scale_down_waits_for_an_update),
        scene_test(a_parallel_scale_up_is_no_repair),
        scene_test(a_scale_down_waits_for_a_recreation),
        scene_test(an_evicted_pod_is_not_deleted_while_it_owns_its_claim),
        scene_test(an_update_recreates_no_pod_while_it_owns_its_claim),
        scene_test(an_evicted_pod_is_not_deleted_while_it_holds_its_terminating_claim),
        scene_test(retain_removes_both_owners_of_a_claim),
        scene_test(crashes_of_another_pod_do_not_delay_a_repair),
        scene_test(an_unschedulable_pod_is_explained_and_replaced_at_once),
        scene_test(a_stopping_controller_returns_an_unpatched_pod_to_service),
        scene_test(readiness_gate_never_starts_no_rollout_and_closes_no_gate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
