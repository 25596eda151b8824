/* SPDX-License-Identifier: Apache-2.0
 *
 * An incident is true. Each seed draws a NeoSet, some harmless days and one bad release. The test polls the
 * pods meanwhile, and the journal's incidents must agree with what it saw. */
#include "../neoset/failure_scene.h"

#include "audit/judge/incidents.h"
#include "audit/judge/judge.h"

enum { SEEDS = 24 };
#define POLL_US (250 * US_PER_MS)
/* Kubernetes stores whole seconds. */
#define TOLERANCE_US (2 * US_PER_S)

static struct world {
    struct scene *scene;
    unsigned random;
    int replicas, revision;
    int64_t down_us, up_us; /* the first poll that found a pod not Ready, and the last */
} world;

static int draw(int count)
{
    return rand_r(&world.random) % count;
}

static char *pod_path(int ordinal)
{
    return xasprintf(PODS_PATH "/mysql-%d", ordinal);
}

static void watch_for(int seconds)
{
    for (int64_t left_us = seconds * US_PER_S; left_us > 0; left_us -= POLL_US) {
        for (int i = 0; i < world.replicas; i++) {
            CLEANUP_FREE char *path = pod_path(i);
            CLEANUP_JSON cJSON *pod = sim_server_get(world.scene->server, path);
            if (kube_object_condition_is_true(pod, "Ready"))
                continue;
            world.up_us = env_wall_us(world.scene->world);
            world.down_us = world.down_us ?: world.up_us;
        }
        pass(world.scene, POLL_US);
    }
}

static void release(const char *tag)
{
    CLEANUP_FREE char *image = xasprintf("mysql:%s-%d", tag, ++world.revision);
    set_image(world.scene, image);
}

static void restart(void)
{
    stop_program(world.scene, &world.scene->program);
    start(world.scene);
}

static void do_something_harmless(void)
{
    int choice = draw(4);
    if (choice == 0) {
        release("good");
    } else if (choice == 1) {
        CLEANUP_FREE char *path = pod_path(draw(world.replicas));
        assert_int_equal(sim_server_ask(world.scene->server, "DELETE", path, NULL, NULL, NULL), 200);
    } else if (choice == 2) {
        world.replicas = 1 + draw(4);
        CLEANUP_FREE char *patch = xasprintf("{\"spec\":{\"replicas\":%d}}", world.replicas);
        patch_set(world.scene, patch);
    } else {
        restart();
    }
    pass(world.scene, (60 + draw(600)) * US_PER_S);
}

/* bad_revision 0: there must be no incident. */
static void check_incidents(struct audit_filter filter, int bad_revision)
{
    struct audit audit = {.now_us = env_wall_us(world.scene->world)};
    struct incidents incidents = {0};
    const char *path = world.scene->files.path;
    assert_int_equal(audit_open(&audit, &path, 1, NULL), 0);
    assert_int_equal(incidents_read(&audit, &filter, &incidents, NULL), 0);
    assert_int_equal(incidents.count, bad_revision != 0);
    for (size_t i = 0; i < incidents.count; i++) {
        const struct incident *incident = &incidents.items[i];
        CLEANUP_FREE char *name = xasprintf("revision %d", bad_revision);
        assert_in_range(llabs(incident->time.since_us - world.down_us), 0, TOLERANCE_US);
        assert_in_range(llabs(incident->time.until_us - world.up_us), 0, TOLERANCE_US);
        assert_true(incident->has_end);
        assert_string_equal(incident->release ?: "none", name);
        assert_ptr_equal(incident->change, incident->rollout);
        assert_int_equal(incident->action_count, 1);
        assert_true(incident->actions->is_undo);
    }
    incidents_done(&incidents);
    audit_close(&audit);
}

static void an_incident_agrees_with_the_pods(void **state)
{
    static unsigned seed;
    world = (struct world){.scene = *state, .random = ++seed, .revision = 1};
    world.replicas = 1 + draw(4);
    start_idle_set(world.scene, world.replicas, 1 + draw(2));
    pass(world.scene, 30 * US_PER_S);
    for (int i = draw(5); i > 0; i--)
        do_something_harmless();
    release("good");
    CLEANUP_FREE char *good = xasprintf("mysql:good-%d", world.revision);
    pass(world.scene, 60 * US_PER_S);
    check_incidents((struct audit_filter){0}, 0);

    release(draw(2) ? "crash" : "unready");
    int bad_revision = world.revision++;
    watch_for(20);
    if (draw(3) == 0)
        restart();
    pass(world.scene, (5 + draw(draw(4) ? 400 : 9000)) * US_PER_S);
    set_image(world.scene, good);
    watch_for(60);
    do_something_harmless();
    check_incidents((struct audit_filter){0}, bad_revision);
    check_incidents((struct audit_filter){.since_us = world.up_us - TOLERANCE_US}, bad_revision);
    check_incidents((struct audit_filter){.until_us = world.down_us + TOLERANCE_US}, bad_revision);
}

int main(void)
{
    use_memory_for_journals();
    struct CMUnitTest tests[SEEDS];
    for (size_t i = 0; i < SEEDS; i++)
        tests[i] = (struct CMUnitTest)cmocka_unit_test_setup_teardown(an_incident_agrees_with_the_pods, setup,
                                                                      teardown);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
