/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/health.h"

#include "base/time_text.h"
#include "kube/kubelet_reason.h"

/* The kubelet may restart a container first, and report the pod as not ready this much later. */
#define RESTART_REPORTED_US (5 * US_PER_S)
/* A container has left its crash loop once it has run this long. */
#define STEADY_RUN_US (30 * US_PER_S)

const char *health_text(enum health health)
{
    static const char *const texts[] = {
#define X(name, text) [HEALTH_##name] = text,
        HEALTHS(X)
#undef X
    };
    return texts[health];
}

int health_count_crashes(const struct cached_pod *pod)
{
    int restarts = cached_pod_restarts(pod);
    if (!pod->state)
        return restarts;
    restarts -= pod->state->restarts;
    EACH (baseline, pod->state->containers, pod->state->container_count) {
        const struct cached_container *container = cached_pod_container(pod, baseline->name);
        if (container && !str_equal(container->container_id, baseline->container_id))
            restarts--;
    }
    return MAX(restarts, 0);
}

static bool has_passed(const struct health_input *input, struct pod_health *health, int64_t left_us)
{
    if (left_us > 0)
        health->again_boot_us = MIN(health->again_boot_us, input->boot_us + left_us);
    return left_us <= 0;
}

/* No field says whether a container was ready before. It was if the pod turned unready after its start. */
static bool was_ready(const struct cached_pod *pod, const struct cached_container *container)
{
    int64_t slack_us = container->restart_count > 0 ? RESTART_REPORTED_US : 0;
    return container->started_us > 0 && cached_pod_down_us(pod) > container->started_us + slack_us;
}

struct containers {
    bool is_starting, has_turned_unready;
};

static bool database_waits_with_error(const struct pod_health *health)
{
    return health->failing && health->failing->is_default;
}

static struct containers read_containers(const struct cached_pod *pod, struct pod_health *health)
{
    struct containers found = {.is_starting = pod->runs_init};
    bool is_patched = pod->state && pod->state->container_count > 0;
    health->failing = pod->failing_init;
    EACH (container, pod->containers, pod->container_count) {
        /* If several containers fail, the database's error is the one that counts. */
        if (container->state == CONTAINER_WAITING && kubelet_reason_is_error(container->reason) &&
            !database_waits_with_error(health))
            health->failing = container;
        if (container->state != CONTAINER_RUNNING || container->ready)
            continue;
        health->runs_startup_probe |= container->startup_period_s > 0 && !container->started;
        health->may_be_starting |= !is_patched || in_place_state_container(pod->state, container->name);
        found.is_starting |= !was_ready(pod, container);
        found.has_turned_unready |= was_ready(pod, container);
    }
    return found;
}

/* When one container starts while another crashes, it matters which is the database. A database that starts
 * beside a crashing exporter is Starting. An exporter that waits for a crashing database is not, and the pod
 * is Broken. The default container is taken for the database. */
static enum health health_of_unready(const struct cached_pod *pod, struct pod_health *health)
{
    struct containers found = read_containers(pod, health);
    if (health->runs_startup_probe || (found.is_starting && !database_waits_with_error(health)))
        return HEALTH_STARTING;
    if (health->failing)
        return HEALTH_BROKEN;
    return found.has_turned_unready && health->stays_down ? HEALTH_UNREADY : HEALTH_PENDING;
}

/* In a crash loop, a container alternates between running, terminated and waiting. */
static bool is_between_crashes(const struct health_input *input, struct pod_health *health,
                               const struct cached_container *crashed)
{
    if (crashed->state == CONTAINER_RUNNING)
        return !has_passed(input, health, crashed->started_us + STEADY_RUN_US - input->wall_us);
    return crashed->state == CONTAINER_TERMINATED;
}

static void read_crashes(const struct health_input *input, struct pod_health *health)
{
    const struct cached_pod *pod = input->pod;
    const struct cached_container *crashed = observed_crash(input->observed, pod, &health->last_crash);
    if (crashed && is_between_crashes(input, health, crashed))
        health->between_crashes = crashed;
    health->fails_first_start = pod->ready != IS_TRUE && !pod->was_ready && health_count_crashes(pod) > 0;
    EACH (container, pod->containers, pod->container_count) {
        if (!container->is_default)
            continue;
        health->database_fails = container == health->failing || container == health->between_crashes;
        if (container->state == CONTAINER_RUNNING && !health->database_fails)
            health->running_database = container;
    }
}

struct pod_health health_of(const struct health_input *input)
{
    const struct cached_pod *pod = input->pod;
    const struct pod_observation *seen = input->seen;
    struct pod_health health = {.down_boot_us = INT64_MAX, .again_boot_us = INT64_MAX};
    if (pod->ready == IS_TRUE) {
        health.value = HEALTH_READY;
    } else if (!cached_pod_probes_ready(pod)) {
        health.down_boot_us =
            seen && seen->down_boot_us != NEOSET_NEVER ? seen->down_boot_us : input->boot_us;
        health.stays_down =
            has_passed(input, &health, health.down_boot_us + HEALTH_UNREADY_AFTER_US - input->boot_us);
        health.value = health_of_unready(pod, &health);
        health.may_be_starting |= health.value == HEALTH_STARTING;
    } else if (pod->foreign_gate_down && pod->gate != IS_FALSE) {
        health.value = input->readiness == NEOSET_CONTAINERS ? HEALTH_READY : HEALTH_GATED;
    }
    read_crashes(input, &health);
    return health;
}
