/* SPDX-License-Identifier: Apache-2.0
 *
 * When the controller asks for a readiness probe, when it keeps the readiness gate False, and when a liveness
 * probe makes it recreate a pod. */
#include "controller_scene.h"

#include "kube/object.h"
#include "neoset/model/cache/object.h"

#define POD PODS_PATH "/mysql-1"
#define REQUESTS "FROM entry WHERE kind = 'intent' AND action = 'patch-metadata'"

/* Two pods whose container has these further fields. */
static struct scene *start_with(void **state, const char *fields)
{
    struct scene *scene = *state;
    create_set(scene, 2, 1, "mysql:8.0");
    CLEANUP_FREE char *patch =
        xasprintf("{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"name\":\"mysql\",\"image\":\"mysql:"
                  "8.0\",%s}]}},"
                  "\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"readinessTimeoutSeconds\":7200}}}}",
                  fields);
    patch_set(scene, patch);
    start(scene);
    wait_for(scene, "Idle", "mysql:8.0", 2, 120 * US_PER_S);
    pass(scene, 45 * US_PER_S);
    return scene;
}

#define READINESS(more) "\"readinessProbe\":{\"tcpSocket\":{\"port\":1}" more "}"

/* The seconds from the patch to each request, during a start of an hour. */
static const char *requests_of_a_long_start(struct scene *scene)
{
    set_image(scene, "mysql:unready");
    pass(scene, 3600 * US_PER_S);
    return sql(scene, "SELECT ifnull(group_concat(at_us / 1000000 - (SELECT at_us / 1000000 FROM entry WHERE "
                      "kind = 'intent' AND action = 'update-in-place'), ' '), 'none') " REQUESTS);
}

static void a_long_start_gets_ten_requests(void **state)
{
    assert_string_equal(requests_of_a_long_start(start_with(state, READINESS(""))),
                        "3 4 5 6 7 9 12 15 19 23");
}

static void none_comes_before_the_initial_delay(void **state)
{
    struct scene *scene = start_with(state, READINESS(",\"initialDelaySeconds\":30"));
    assert_string_equal(requests_of_a_long_start(scene), "30 37 46 53");
}

static void a_command_gets_its_timeout(void **state)
{
    struct scene *scene =
        start_with(state, "\"readinessProbe\":{\"exec\":{\"command\":[\"true\"]},\"timeoutSeconds\":8}");
    assert_string_equal(requests_of_a_long_start(scene), "8 16");
}

static void a_success_threshold_is_not_shortened(void **state)
{
    struct scene *scene = start_with(state, READINESS(",\"successThreshold\":3"));
    assert_string_equal(requests_of_a_long_start(scene), "none");
}

static void a_short_period_needs_none(void **state)
{
    assert_string_equal(requests_of_a_long_start(start_with(state, READINESS(",\"periodSeconds\":2"))),
                        "none");
}

static void a_pod_that_is_ready_at_once_needs_none(void **state)
{
    struct scene *scene = start_with(state, READINESS(""));
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 2, 60 * US_PER_S);
    assert_string_equal(sql(scene, "SELECT count(*) " REQUESTS), "0");
}

static void a_rejected_request_is_not_repeated_and_raises_no_warning(void **state)
{
    struct scene *scene = start_with(state, READINESS(",\"initialDelaySeconds\":8"));
    scene->program.said[0] = '\0';
    set_image(scene, "mysql:unready");
    pass(scene, 5 * US_PER_S);
    fault(scene, "403,verb=patch,resource=pods/status,times=0");
    for (int second = 0; second < 40; second++) {
        pass(scene, US_PER_S);
        assert_true(set_condition_is(scene, "Stalled", "False"));
    }
    assert_string_equal(sql(scene, "SELECT count(*) " REQUESTS), "1");
    assert_string_equal(scene->program.said, "");
}

/* --- the readiness gate --------------------------------------------------------------------------------- */

static bool condition_is_true(struct scene *scene, const char *type)
{
    CLEANUP_JSON cJSON *pod = sim_server_get(scene->server, POD);
    return kube_object_condition_is_true(pod, type);
}

static struct scene *close_gate_for_a_slow_stop(void **state)
{
    struct scene *scene = start_with(state, READINESS(""));
    merge(scene, POD, "{\"metadata\":{\"annotations\":{\"kubesim.neo.io/behaviour\":\"slow-stop\"}}}");
    set_image(scene, "mysql:8.1");
    pass(scene, 7 * US_PER_S);
    assert_false(condition_is_true(scene, NEOSET_GATE));
    return scene;
}

static void the_gate_is_false_during_a_slow_stop(void **state)
{
    struct scene *scene = close_gate_for_a_slow_stop(state);
    for (int second = 7; second < 28; second++) {
        assert_false(condition_is_true(scene, NEOSET_GATE));
        pass(scene, US_PER_S);
    }
    wait_for(scene, "Completed", "mysql:8.1", 2, 30 * US_PER_S);
    assert_restarts(scene, 2, 1);
}

static void a_controller_that_stops_opens_that_gate(void **state)
{
    struct scene *scene = close_gate_for_a_slow_stop(state);
    stop_program(scene, &scene->program);
    pass(scene, 30 * US_PER_S);
    assert_true(condition_is_true(scene, "Ready"));
}

static void a_neoset_that_is_deleted_opens_it_too(void **state)
{
    struct scene *scene = close_gate_for_a_slow_stop(state);
    kubesim_set_gc(sim_server_kubesim(scene->server), true, US_PER_S, 0);
    assert_int_equal(sim_server_ask(scene->server, "DELETE", SET_PATH, "application/json",
                                    "{\"propagationPolicy\":\"Orphan\"}", NULL),
                     200);
    pass(scene, 40 * US_PER_S);
    assert_true(condition_is_true(scene, "Ready"));
}

/* Whether the patched pod is Ready while the kubelet's next startup probe is still some seconds away. */
static bool is_ready_without_startup_probe(void **state, sim_server_editor *edit)
{
    struct scene *scene =
        start_with(state, "\"startupProbe\":{\"tcpSocket\":{\"port\":1},\"periodSeconds\":20}");
    sim_server_edit_responses(scene->server, edit);
    set_image(scene, "mysql:8.1");
    pass(scene, 4 * US_PER_S);
    bool is_ready = condition_is_true(scene, "Ready");
    wait_for(scene, "Completed", "mysql:8.1", 2, 120 * US_PER_S);
    return is_ready;
}

static void the_gate_waits_for_the_startup_probe(void **state)
{
    assert_false(is_ready_without_startup_probe(state, NULL));
}

static const char *claimed_minor;

static void claim_version(const struct env_sim_call *call, cJSON *body)
{
    (void)call;
    if (json_get(body, "gitVersion"))
        json_set_str(body, "minor", claimed_minor);
}

/* The simulated kubelet has the fault of 1.35 regardless, and so shows that the gate was opened. */
static void but_not_before_kubernetes_1_35(void **state)
{
    claimed_minor = "34+";
    assert_true(is_ready_without_startup_probe(state, claim_version));
}

#define PROBES(liveness)                                                                                     \
    "\"startupProbe\":{\"tcpSocket\":{\"port\":1},\"periodSeconds\":5},"                                     \
    "\"livenessProbe\":{\"tcpSocket\":{\"port\":1}," liveness "}"
#define DELETIONS                                                                                            \
    "SELECT ifnull(group_concat(name, ' '), 'none') FROM (SELECT name FROM entry WHERE kind = 'intent' AND " \
    "action = 'delete' AND name GLOB 'mysql-[01]' ORDER BY seq)"

/* The pods that a rollout deletes. */
static const char *recreated_on(struct scene *scene, const char *minor, const char *image)
{
    claimed_minor = minor;
    set_image(scene, image);
    wait_for(scene, "Completed", image, 2, 120 * US_PER_S);
    return sql(scene, DELETIONS);
}

/* The controller runs on while its cluster is upgraded. */
static void a_quick_liveness_probe_recreates_the_pods_from_1_35_to_1_37(void **state)
{
    struct scene *scene = start_with(state, PROBES("\"periodSeconds\":1"));
    sim_server_edit_responses(scene->server, claim_version);
    assert_string_equal(recreated_on(scene, "34", "mysql:8.1"), "none");
    pass(scene, 600 * US_PER_S);
    assert_string_equal(recreated_on(scene, "35", "mysql:8.2"), "mysql-1 mysql-0");
    pass(scene, 600 * US_PER_S);
    assert_string_equal(recreated_on(scene, "37+", "mysql:8.3"), "mysql-1 mysql-0 mysql-1 mysql-0");
    pass(scene, 600 * US_PER_S);
    assert_string_equal(recreated_on(scene, "38", "mysql:8.4"), "mysql-1 mysql-0 mysql-1 mysql-0");
}

static void and_on_a_server_that_does_not_tell_its_version(void **state)
{
    struct scene *scene = start_with(state, PROBES("\"periodSeconds\":1"));
    sim_server_edit_responses(scene->server, claim_version);
    assert_string_equal(recreated_on(scene, "", "mysql:8.1"), "mysql-1 mysql-0");
}

static void but_a_known_version_outlasts_a_bad_response(void **state)
{
    struct scene *scene = start_with(state, PROBES("\"periodSeconds\":1"));
    sim_server_edit_responses(scene->server, claim_version);
    assert_string_equal(recreated_on(scene, "34", "mysql:8.1"), "none");
    pass(scene, 600 * US_PER_S);
    assert_string_equal(recreated_on(scene, "", "mysql:8.2"), "none");
}

static void behave(struct scene *scene, const char *behaviour)
{
    CLEANUP_FREE char *patch =
        xasprintf("{\"metadata\":{\"annotations\":{\"kubesim.neo.io/behaviour\":\"%s\"}}}", behaviour);
    merge(scene, POD, patch);
}

/* The pods that a rollout deletes if its canary exits once more after the patch. */
static const char *recreated_after_a_kill(void **state, const char *minor)
{
    struct scene *scene =
        start_with(state, PROBES("\"initialDelaySeconds\":30") "," READINESS(",\"initialDelaySeconds\":4"));
    claimed_minor = minor;
    sim_server_edit_responses(scene->server, claim_version);
    behave(scene, "crash");
    set_image(scene, "mysql:8.1");
    pass(scene, 20 * US_PER_S);
    behave(scene, "ok");
    wait_for(scene, "Completed", "mysql:8.1", 2, 600 * US_PER_S);
    return sql(scene, DELETIONS);
}

/* A kubelet can be older than its API server. */
static void one_kill_ends_updates_in_place_despite_a_startup_probe(void **state)
{
    assert_string_equal(recreated_after_a_kill(state, "38"), "mysql-0");
}

static void but_a_startup_probe_is_trusted_before_1_35(void **state)
{
    assert_string_equal(recreated_after_a_kill(state, "34"), "none");
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(a_long_start_gets_ten_requests),
        scene_test(none_comes_before_the_initial_delay),
        scene_test(a_command_gets_its_timeout),
        scene_test(a_success_threshold_is_not_shortened),
        scene_test(a_short_period_needs_none),
        scene_test(a_pod_that_is_ready_at_once_needs_none),
        scene_test(a_rejected_request_is_not_repeated_and_raises_no_warning),
        scene_test(the_gate_is_false_during_a_slow_stop),
        scene_test(a_controller_that_stops_opens_that_gate),
        scene_test(a_neoset_that_is_deleted_opens_it_too),
        scene_test(the_gate_waits_for_the_startup_probe),
        scene_test(but_not_before_kubernetes_1_35),
        scene_test(a_quick_liveness_probe_recreates_the_pods_from_1_35_to_1_37),
        scene_test(and_on_a_server_that_does_not_tell_its_version),
        scene_test(but_a_known_version_outlasts_a_bad_response),
        scene_test(one_kill_ends_updates_in_place_despite_a_startup_probe),
        scene_test(but_a_startup_probe_is_trusted_before_1_35),
    };
    return cmocka_run_group_tests_name("probes and the gate", tests, NULL, NULL);
}
