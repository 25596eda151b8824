/* SPDX-License-Identifier: Apache-2.0
 *
 * What a rollout costs the API server: its writes are counted, by kind. */
#include "controller_scene.h"

struct writes {
    int pods;        /* gate, patch, gate */
    int advances;    /* status that decides */
    int unjournaled; /* status that only describes */
    int events;
};

static struct writes count_writes(struct scene *scene, size_t first)
{
    struct writes writes = {0};
    for (size_t i = first; i < sim_server_write_count(scene->server); i++) {
        const struct sim_write *write = sim_server_write(scene->server, i);
        if (!str_starts_with(write->audit_id, "neo-"))
            continue; /* a person's */
        bool of_set = strstr(write->path, "/neosets/mysql/status") != NULL;
        bool is_exempt = str_starts_with(write->audit_id, "neo-x-");
        writes.pods += strstr(write->path, "/pods/mysql-") != NULL;
        writes.advances += of_set && !is_exempt;
        writes.unjournaled += of_set && is_exempt;
        writes.events += strstr(write->path, "/events") != NULL;
    }
    return writes;
}

/* Without a prefetch, which has writes of its own. */
static struct writes roll(struct scene *scene, int replicas, int budget)
{
    start_idle_set(scene, replicas, budget);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"prefetch\":\"Never\"}}}}");
    pass(scene, 10 * US_PER_S);
    size_t first = sim_server_write_count(scene->server);
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", replicas, 300 * US_PER_S);
    pass(scene, 30 * US_PER_S);
    struct writes writes = count_writes(scene, first);
    print_message("%d pods, budget %d: %d writes of pods, %d advances, %d descriptions, %d events\n",
                  replicas, budget, writes.pods, writes.advances, writes.unjournaled, writes.events);
    return writes;
}

/* The target with the canary; two stages, each with the pods that it lets go and those that are done; the
 * end. */
static void a_stage_is_one_decision(void **state)
{
    struct writes writes = roll(*state, 5, 2);
    assert_int_equal(writes.pods, 3 * 5);
    assert_in_range(writes.advances, 1, 4);
}

/* What is said of a decision comes with it: who sees the end of a rollout sees it called completed. */
static void a_decision_brings_its_description(void **state)
{
    struct writes writes = roll(*state, 5, 1);
    assert_int_equal(writes.pods, 3 * 5);
    assert_in_range(writes.unjournaled, 0, 1);
}

/* A restart takes some three seconds, and every pod has its own node. */
static int setup_real_pace(void **state)
{
    struct kubelet_options kubelet = {.seed = 1, .node_count = 5};
    kubelet_options_real(&kubelet);
    kubelet.pull_us = US_PER_S; /* a restart of more than 4 s closes the gate a second time */
    return setup_with_kubelet(state, &kubelet);
}

/* A pod a stage: the target with the canary, four stages, the end; and how the canary fares. Events tell its
 * beginning, the good canary and its end. */
static void one_at_a_time(void **state)
{
    struct writes writes = roll(*state, 5, 1);
    assert_int_equal(writes.pods, 3 * 5);
    assert_in_range(writes.advances, 1, 6);
    assert_in_range(writes.unjournaled, 0, 2);
    assert_int_equal(writes.events, 3);
}

/* Pods of one stage that come up within a second are done in one write. */
static void two_at_a_time(void **state)
{
    struct writes writes = roll(*state, 5, 2);
    assert_int_equal(writes.pods, 3 * 5);
    assert_in_range(writes.advances, 1, 4);
    assert_in_range(writes.unjournaled, 0, 2);
}

static long plans(const struct scene *scene)
{
    static const char name[] = "\nneoset_turns_total ";
    CLEANUP_BUF struct buf text = BUF_INIT(1 << 20);
    manager_write_metrics(scene->program.manager, &text);
    const char *line = strstr(buf_text(&text), name);
    assert_non_null(line);
    return strtol(line + strlen(name), NULL, 10);
}

/* Each plan visits every pod, so there must be far fewer plans than pods, for creation and rollout together.
 */
static void a_large_set_is_not_planned_for_each_pod(void **state)
{
    enum { PODS = 640 };
    struct scene *scene = *state;
    struct writes writes = roll(scene, PODS, PODS / 5);
    print_message("%ld plans\n", plans(scene));
    assert_in_range(plans(scene), 1, PODS / 2);
    assert_int_equal(writes.pods, 3 * PODS);
    assert_in_range(writes.advances + writes.unjournaled, 1, 20);
    assert_restarts(scene, PODS, 1);
    assert_nothing_is_open(scene);
}

static void slow_writes(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    latency(context, call, route);
    if (!str_equal(call->method, "GET"))
        route->request_us = 2100 * US_PER_MS;
}

/* Other NeoSets keep about 30 steps open for two minutes. */
static void start_backlog(struct scene *scene)
{
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    CLEANUP_FREE char *spec = json_print(json_get(set, "spec"));
    for (int i = 0; i < 30; i++) {
        CLEANUP_FREE char *name = xasprintf("other%d", i);
        CLEANUP_FREE char *text =
            xasprintf("{\"apiVersion\":\"apps.neo.io/"
                      "v1alpha1\",\"kind\":\"NeoSet\",\"metadata\":{\"name\":\"%s\"},\"spec\":%s}",
                      name, spec);
        assert_int_equal(sim_server_ask(scene->server, "POST", SETS_PATH, KUBE_JSON, text, NULL), 201);
        CLEANUP_FREE char *path = xasprintf(SETS_PATH "/%s", name);
        merge(scene, path, "{\"spec\":{\"replicas\":30,\"podManagementPolicy\":\"OrderedReady\"}}");
    }
    env_sim_on_route(scene->world, slow_writes, NULL);
    pass(scene, 10 * US_PER_S);
}

static void a_slow_server_gets_few_progress_writes(void **state)
{
    struct scene *scene = *state;
    start_idle_set(scene, 5, 1);
    patch_set(scene, "{\"spec\":{\"updateStrategy\":{\"inPlaceUpdateStrategy\":{\"prefetch\":\"Never\"}}}}");
    start_backlog(scene);
    size_t first = sim_server_write_count(scene->server);
    set_image(scene, "mysql:8.1");
    wait_for(scene, "Completed", "mysql:8.1", 5, 300 * US_PER_S);
    assert_in_range(count_writes(scene, first).unjournaled, 0, 3);

    /* A condition does not wait for the backlog. */
    assert_true(set_condition_is(scene, "Ready", "True"));
    assert_int_equal(sim_server_ask(scene->server, "DELETE", PODS_PATH "/mysql-0", NULL, NULL, NULL), 200);
    pass(scene, 4500 * US_PER_MS);
    assert_true(set_condition_is(scene, "Ready", "False"));
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(a_large_set_is_not_planned_for_each_pod),
        scene_test(a_slow_server_gets_few_progress_writes),
        scene_test(a_stage_is_one_decision),
        scene_test(a_decision_brings_its_description),
        cmocka_unit_test_setup_teardown(one_at_a_time, setup_real_pace, teardown),
        cmocka_unit_test_setup_teardown(two_at_a_time, setup_real_pace, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
