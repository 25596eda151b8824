/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/health.h"

#include "base/time_text.h"
#include "neoset/model/rules/kubelet_reason.h"
#include "neoset/model/rules/template.h"

/* The kubelet may restart a container first, and report the pod as not ready this much later. */
#define RESTART_REPORTED_US (5 * US_PER_S)
/* Volumes that exist are usually mounted within this time. */
#define SANDBOX_US (30 * US_PER_S)

const char *health_text(enum health health)
{
    static const char *const texts[] = {
#define X(name, text) [HEALTH_##name] = text,
        HEALTHS(X)
#undef X
    };
    return texts[health];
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

static struct containers read_containers(const struct cached_pod *pod, struct pod_health *health)
{
    struct containers found = {.is_starting = pod->runs_init};
    bool is_patched = pod->state && pod->state->container_count > 0;
    health->failing = pod->failing_init;
    for (size_t i = 0; i < pod->container_count; i++) {
        const struct cached_container *container = &pod->containers[i];
        if (container->state == CONTAINER_WAITING && kubelet_reason_is_error(container->reason) &&
            !(health->failing && health->failing->is_default))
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

/* An exporter that crashes beside a starting database changes nothing. An exporter that waits for a crashing
 * database looks the same, so the default container is taken for the database. */
static enum health health_of_unready(const struct cached_pod *pod, struct pod_health *health, int64_t boot_us)
{
    struct containers found = read_containers(pod, health);
    if (health->runs_startup_probe ||
        (found.is_starting && !(health->failing && health->failing->is_default)))
        return HEALTH_STARTING;
    if (health->failing)
        return HEALTH_BROKEN;
    if (!found.has_turned_unready)
        return HEALTH_PENDING;
    if (boot_us >= health->down_boot_us + HEALTH_UNREADY_AFTER_US)
        return HEALTH_UNREADY;
    health->again_boot_us = health->down_boot_us + HEALTH_UNREADY_AFTER_US;
    return HEALTH_PENDING;
}

struct pod_health health_of(const struct cached_pod *pod, const struct pod_observation *seen,
                            enum neoset_readiness readiness, int64_t boot_us)
{
    struct pod_health health = {.down_boot_us = INT64_MAX, .again_boot_us = INT64_MAX};
    if (pod->ready == IS_TRUE) {
        health.value = HEALTH_READY;
    } else if (!cached_pod_probes_ready(pod)) {
        health.down_boot_us = seen && seen->down_boot_us != NEOSET_NEVER ? seen->down_boot_us : boot_us;
        health.value = health_of_unready(pod, &health, boot_us);
        health.may_be_starting |= health.value == HEALTH_STARTING;
    } else if (pod->foreign_gate_down && pod->gate != IS_FALSE) {
        health.value = readiness == NEOSET_CONTAINERS ? HEALTH_READY : HEALTH_GATED;
    }
    return health;
}

int64_t health_config_pruned_from_us(const struct cached_pod *pod, const struct cached_revision *own,
                                     const struct cached_revision *template)
{
    if (!pod->lacks_sandbox || !own || !own->template_text || !template || !template->template_text ||
        !template_drops_config(own->template_text, template->template_text))
        return INT64_MAX;
    /* The kubelet sets Ready False as soon as it gets the pod. */
    return pod->ready_changed_us + SANDBOX_US;
}
