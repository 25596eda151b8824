/* SPDX-License-Identifier: Apache-2.0
 *
 * Each deadline of a NeoSet comes under a leader with another journal, although nothing changes in the
 * cluster. A further leader does not end the stall. */
#include "cluster_scene.h"

#include "scrape.h"

#define CANARY V1 "/pods/mysql-2"
#define CLASS "/apis/storage.k8s.io/v1/storageclasses/simulated"

enum { TIMEOUT_S = 200, STOP_S = 30, QUIET_S = 100, SLACK_S = 15 };

static void hand_over(void)
{
    stop_program(cluster.scene, &cluster.scene->program);
    str_replace(&cluster.scene->files.path, TEXT("%s.next", cluster.scene->files.path));
    start(cluster.scene);
}

static const char *stall(void)
{
    return field(SET_PATH, "status.conditions.Stalled.reason");
}

static void assert_stall_comes(const char *reason, int limit_s)
{
    run_for(MIN(QUIET_S, limit_s / 3));
    hand_over();
    run_for(5);
    assert_string_equal(stall(), "NothingInTheWay");
    run_for(limit_s + SLACK_S);
    assert_string_equal(stall(), reason);

    const char *since = field(SET_PATH, "status.conditions.Stalled.lastTransitionTime");
    hand_over();
    run_for(50);
    assert_string_equal(stall(), reason);
    assert_string_equal(field(SET_PATH, "status.conditions.Stalled.lastTransitionTime"), since);
}

static void behave(const char *pod, const char *behaviour)
{
    edit(pod, TEXT("metadata: {annotations: {kubesim.neo.io/behaviour: %s}}", behaviour));
}

static void edit_spec(const char *yaml)
{
    request("PATCH", SET_PATH, KUBE_MERGE, TEXT("spec: %s", yaml));
}

static void set_cpu(const char *cpu)
{
    edit_spec(TEXT("{template: {spec: {containers: [{name: mysql, image: 'mysql:8.0', resources: {requests: "
                   "{cpu: 10m}, limits: {cpu: %s, memory: 64Mi}}}]}}}",
                   cpu));
}

static void set_size(const char *size)
{
    edit_spec(TEXT("{volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], "
                   "resources: {requests: {storage: %s}}}}]}",
                   size));
}

static void come_up(void)
{
    start(cluster.scene);
    wait_for(cluster.scene, "Idle", "mysql:8.0", 3, 60 * US_PER_S);
    run_for(120);
}

SCENARIO(a_canary_that_never_becomes_ready_fails)
{
    come_up();
    set_image(cluster.scene, "mysql:unready");
    assert_stall_comes("DeadlineExceeded", TIMEOUT_S + STOP_S);
}

SCENARIO(a_failed_canary_is_recreated)
{
    edit_spec("{updateStrategy: {inPlaceUpdateStrategy: {prefetch: Never}}}");
    come_up();
    set_image(cluster.scene, "mysql:none");
    const char *uid = uid_of(CANARY);
    run_for(TIMEOUT_S + STOP_S + 2);
    hand_over();
    assert_string_equal(uid_of(CANARY), uid);
    run_for(TIMEOUT_S + STOP_S + 60);
    assert_string_not_equal(uid_of(CANARY), uid);
}

SCENARIO(a_first_start_that_hangs_fails)
{
    edit_spec("{template: {metadata: {annotations: {kubesim.neo.io/behaviour: never-ready}}}}");
    start(cluster.scene);
    assert_stall_comes("DeadlineExceeded", TIMEOUT_S);
}

SCENARIO(a_prefetch_that_hangs_fails)
{
    come_up();
    set_image(cluster.scene, "mysql-slow:8.1");
    assert_stall_comes("DeadlineExceeded", TIMEOUT_S);
}

SCENARIO(a_deferred_resize_ends_in_a_recreation)
{
    edit_spec("{updateStrategy: {inPlaceUpdateStrategy: {resize: [cpu]}}}");
    set_cpu("200m");
    come_up();
    const char *uid = uid_of(CANARY);
    behave(CANARY, "node-full");
    set_cpu("400m");
    run_for(QUIET_S);
    hand_over();
    assert_string_equal(uid_of(CANARY), uid);
    run_for(TIMEOUT_S + 60);
    assert_string_not_equal(uid_of(CANARY), uid);
}

SCENARIO(a_missing_pdb_stalls)
{
    edit_spec("{updateStrategy: {podDisruptionBudget: missing}}");
    come_up();
    set_image(cluster.scene, "mysql:8.1");
    assert_stall_comes("DisruptionBudget", TIMEOUT_S);
}

SCENARIO(a_missing_primary_stalls)
{
    edit_spec("{updateStrategy: {primary: {selector: {matchLabels: {role: primary}}}}}");
    come_up();
    set_image(cluster.scene, "mysql:8.1");
    assert_stall_comes("NoPrimary", 60);
}

SCENARIO(a_missing_neoset_of_the_order_stalls)
{
    edit_spec("{updateStrategy: {order: [other, mysql]}}");
    come_up();
    set_image(cluster.scene, "mysql:8.1");
    assert_stall_comes("AwaitingTurn", TIMEOUT_S);
}

SCENARIO(a_lost_node_stalls)
{
    come_up();
    behave(CANARY, "node-lost");
    delete_object(CANARY);
    assert_stall_comes("NodeLost", TIMEOUT_S);
}

SCENARIO(a_hook_that_hangs_is_stopped)
{
    edit_spec(
        TEXT("{hooks: {beforeUpdate: {timeoutSeconds: %d, fromContainer: mysql, command: ['hook:hang']}}}",
             TIMEOUT_S));
    come_up();
    set_image(cluster.scene, "mysql:8.1");
    run_for(QUIET_S);
    hand_over();
    assert_null(strstr(events(), "did not finish"));
    run_for(TIMEOUT_S - QUIET_S + SLACK_S);
    assert_contains(events(), "did not finish within 200 s");
}

SCENARIO(a_silent_storage_driver_is_reported)
{
    sim_server_apply_file(cluster.scene->server, "tools/kubesim/storage-class.yaml");
    kubesim_run_volumes(sim_server_kubesim(cluster.scene->server));
    edit(CLASS, "metadata: {annotations: {kubesim.neo.io/resizer: never}}");
    set_size("1Gi");
    come_up();
    set_size("2Gi");
    run_for(5);
    hand_over();
    assert_string_equal(field(V1 "/persistentvolumeclaims/data-mysql-1", "spec.resources.requests.storage"),
                        "1Gi");
    run_for(120 + 60);
    assert_string_equal(field(V1 "/persistentvolumeclaims/data-mysql-1", "spec.resources.requests.storage"),
                        "2Gi");
    assert_contains(events(), "VolumeExpansionStalled");
}

SCENARIO(a_rollout_keeps_its_age)
{
    edit_spec("{updateStrategy: {partition: 2}}");
    come_up();
    set_image(cluster.scene, "mysql:8.1");
    run_for(185);
    hand_over();
    run_for(100);
    assert_in_range(scrape(cluster.scene->program.manager,
                           "neoset_set_rollout_age_seconds{namespace=\"default\",name=\"mysql\"}"),
                    298, 302);
}

static int begin(void **state)
{
    setup_with_kubelet(state, &(struct kubelet_options){.seed = 1, .slow_pull_us = 3600 * US_PER_S});
    cluster_begin(*state);
    create_set(*state, 3, 1, "mysql:8.0");
    edit_spec(TEXT("{updateStrategy: {inPlaceUpdateStrategy: {readinessTimeoutSeconds: %d}}}", TIMEOUT_S));
    return 0;
}

#define handover_test(function) cmocka_unit_test_setup_teardown(function, begin, cluster_teardown)

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        handover_test(a_canary_that_never_becomes_ready_fails),
        handover_test(a_failed_canary_is_recreated),
        handover_test(a_first_start_that_hangs_fails),
        handover_test(a_prefetch_that_hangs_fails),
        handover_test(a_deferred_resize_ends_in_a_recreation),
        handover_test(a_missing_pdb_stalls),
        handover_test(a_missing_primary_stalls),
        handover_test(a_missing_neoset_of_the_order_stalls),
        handover_test(a_lost_node_stalls),
        handover_test(a_hook_that_hangs_is_stopped),
        handover_test(a_silent_storage_driver_is_reported),
        handover_test(a_rollout_keeps_its_age),
    };
    return cmocka_run_group_tests_name("handover", tests, NULL, NULL);
}
