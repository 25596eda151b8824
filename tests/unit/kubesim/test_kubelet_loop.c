/* SPDX-License-Identifier: Apache-2.0
 *
 * The simulated kubelet's timer, on a clock that moves between any two readings. */
#include "world.h"

#include "kubesim/kubelet_loop.h"

enum { READING_US = 100, PAUSE_US = 10000, READINGS = 10, LONGEST_WAIT_MS = 1000 };

static int readings_until_pause;

static int64_t read_moving_clock(void *context)
{
    struct world *world = context;
    world->now_us += --readings_until_pause == 0 ? PAUSE_US : READING_US;
    return world->now_us;
}

static bool is_scheduled(struct world *world)
{
    assert_int_equal(ask(world, "GET", PODS "/db", NULL), 200);
    return json_path_str(world->body, "spec", "nodeName", NULL) != NULL;
}

static void schedule_with_a_pause_at(int reading)
{
    WORLD world = xcalloc(1, sizeof(*world));
    struct kubesim_options options = world_options(world);
    options.now_us = read_moving_clock;
    world_make_with(&options, world);
    uv_loop_t loop;
    struct http_front *front;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(http_front_start(&loop, world->sim, "127.0.0.1:0", &front, NULL), 0);
    struct kubelet_loop *kubelet = kubelet_loop_start(&loop, world->sim, front, &(struct kubelet_options){0});
    assert_int_equal(patch(world, PODS "/db?fieldManager=test", APPLY,
                           "apiVersion: v1\nkind: Pod\nmetadata: {name: db}\n"
                           "spec: {containers: [{name: main, image: db}]}"),
                     201);

    readings_until_pause = reading;
    uv_run(&loop, UV_RUN_NOWAIT);
    while (!is_scheduled(world)) {
        assert_in_range(uv_backend_timeout(&loop), 0, LONGEST_WAIT_MS);
        uv_sleep(1);
        uv_run(&loop, UV_RUN_NOWAIT);
    }

    kubelet_loop_stop(kubelet);
    http_front_stop(front);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void a_pod_is_scheduled_although_the_process_is_paused(void **state)
{
    (void)state;
    for (int reading = 1; reading <= READINGS; reading++)
        schedule_with_a_pause_at(reading);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_is_scheduled_although_the_process_is_paused),
    };
    return cmocka_run_group_tests_name("kubelet_loop", tests, NULL, NULL);
}
