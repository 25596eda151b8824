/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/resize.h"

#include "neoset/model/rules/completion.h"
#include "neoset/model/rules/pod_total.h"

/* The kernel rounds a memory limit down to whole pages, of at most 64 KiB. So the limit that the pod's status
 * reports may be this much below its total. */
#define PAGE_MILLI (INT64_C(65536) * 1000)

/* Whether the pod's spec has the new values of each container, or the old ones. */
static bool spec_has(const struct cached_pod *pod, bool new_values)
{
    EACH (resize, pod->state->resizes, pod->state->resize_count) {
        struct resources live;
        (void)resources_list_find(pod->resources, RESOURCES_SPEC, resize->container, &live);
        if (!resources_equal(&live, new_values ? &resize->to : &resize->from))
            return false;
    }
    return true;
}

/* The kubelet rounds a memory value up to whole bytes. */
static bool is_same_value(enum resource_key key, int64_t a, int64_t b)
{
    if (resource_is_memory(key) && a > 0 && b > 0)
        return a == b || (a + 999) / 1000 == (b + 999) / 1000;
    return a == b;
}

/* The container's status has the value of its spec. */
static bool is_reported(const struct cached_pod *pod, const char *container, enum resource_key key)
{
    struct resources wanted, reported;
    (void)resources_list_find(pod->resources, RESOURCES_SPEC, container, &wanted);
    (void)resources_list_find(pod->resources, RESOURCES_STATUS, container, &reported);
    return is_same_value(key, wanted.milli[key], reported.milli[key]);
}

static bool is_up(const struct cached_container *container, const struct pod_observation *observation,
                  int64_t boot_us, int64_t *again_boot_us)
{
    if (!container->container_id || !container->started || !container->ready)
        return false;
    /* A new container inherits the old one's probe results, so `ready` alone proves nothing. */
    return completion_has_started_up(container, observation, boot_us, again_boot_us);
}

/* Condition 3, except for the CPU limit. Returns what is missing, or NULL. */
static const char *check_container(const struct cached_pod *pod, const struct container_resize *resize,
                                   const struct pod_observation *observation, int64_t boot_us,
                                   int64_t *again_boot_us)
{
    const struct cached_container *container = cached_pod_container(pod, resize->container);
    if (!container) /* an init container that has finished */
        return NULL;
    if (container->state != CONTAINER_RUNNING || !container->container_id)
        return "a container is not running";
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++)
        if (key != LIMITS_CPU && !is_reported(pod, resize->container, key))
            return "the kubelet does not report the new values";
    if (str_equal(container->container_id, resize->container_id))
        return NULL;
    return is_up(container, observation, boot_us, again_boot_us) ? NULL
                                                                 : "a restarted container is not ready";
}

static bool has_same_containers(const struct cached_pod *pod)
{
    EACH (resize, pod->state->resizes, pod->state->resize_count) {
        const struct cached_container *container = cached_pod_container(pod, resize->container);
        if (container && !str_equal(container->container_id, resize->container_id))
            return false;
    }
    return true;
}

static bool reports_cpu_limits(const struct cached_pod *pod)
{
    EACH (resize, pod->state->resizes, pod->state->resize_count) {
        const char *name = resize->container;
        if (cached_pod_container(pod, name) && !is_reported(pod, name, LIMITS_CPU))
            return false;
    }
    return true;
}

static bool pod_limit_covers(const struct cached_pod *pod, enum resource_key key)
{
    struct resources of_pod;
    if (!resources_list_find(pod->resources, RESOURCES_STATUS, RESOURCES_OF_POD, &of_pod))
        return false;
    int64_t total = pod_total(pod, NULL, NULL, 0, STAGE_TO).milli[key];
    /* Under cgroup v2, the status of a pod without a limit can keep its first figure. */
    return total == POD_UNLIMITED ||
           pod_reported_limit(pod, key) >= total - (key == LIMITS_MEMORY ? PAGE_MILLI : 0);
}

/* Conditions 1 to 3, except for the CPU limit and a PodResizeInProgress without an error. Returns what is
 * missing, or NULL. */
static const char *check_kubelet(const struct cached_pod *pod, const struct pod_observation *observation,
                                 int64_t boot_us, int64_t *again_boot_us)
{
    if (pod->observed_generation != pod->generation)
        return "the kubelet has not seen the resize";
    if (pod->resize == POD_RESIZE_DEFERRED)
        return "the node has no room for the new values (Deferred)";
    if (pod->resize == POD_RESIZE_ERROR)
        return "the kubelet could not apply the new values yet (PodResizeInProgress has the error)";
    const char *why = NULL;
    for (size_t i = 0; i < pod->state->resize_count && !why; i++)
        why = check_container(pod, &pod->state->resizes[i], observation, boot_us, again_boot_us);
    return why;
}

/* Why a resize that was sent cannot succeed, or NULL. */
static const char *check_refusal(const struct cached_pod *pod, bool restarts)
{
    if (pod->observed_generation != pod->generation)
        return NULL;
    if (pod->resize == POD_RESIZE_INFEASIBLE)
        return "the node cannot resize it (Infeasible)";
    /* A deferred resize normally waits for room on the node while the pod serves. If the resize restarts a
     * container, the pod is out of service already, so it must not wait. */
    return restarts && pod->resize == POD_RESIZE_DEFERRED
               ? "the node has no room for the new values (Deferred)"
               : NULL;
}

struct resize_progress resize_check(const struct cached_pod *pod, const struct pod_observation *observation,
                                    int64_t boot_us)
{
    struct resize_progress progress = {.again_boot_us = INT64_MAX};
    if (!cached_pod_is_resizing(pod))
        return progress;
    EACH (resize, pod->state->resizes, pod->state->resize_count) {
        const struct cached_container *container = cached_pod_container(pod, resize->container);
        progress.restarts = progress.restarts || resize->restarts;
        bool has_restarted = container && container->state == CONTAINER_RUNNING &&
                             !str_equal(container->container_id, resize->container_id);
        progress.is_starting |=
            has_restarted && !is_up(container, observation, boot_us, &progress.again_boot_us);
    }
    bool is_sent = spec_has(pod, true);
    if (!is_sent && spec_has(pod, false)) {
        progress.state = RESIZE_UNSENT;
        return progress;
    }
    progress.state = RESIZE_FAILED;
    progress.why = is_sent ? check_refusal(pod, progress.restarts) : "another client has resized it";
    if (progress.why)
        return progress;
    progress.why = check_kubelet(pod, observation, boot_us, &progress.again_boot_us);
    if (progress.why) {
        progress.state = RESIZE_PENDING;
    } else if (!reports_cpu_limits(pod)) {
        progress.state = RESIZE_PENDING;
        progress.why = "the kubelet does not report the new CPU limit";
        progress.lacks_only_cpu_limit = has_same_containers(pod) || pod_limit_covers(pod, LIMITS_MEMORY);
    } else if (pod->resize != POD_RESIZE_NONE) {
        progress.state = RESIZE_PENDING;
        progress.why = "the kubelet is still applying the new values (PodResizeInProgress)";
    } else if (has_same_containers(pod) ||
               (pod_limit_covers(pod, LIMITS_CPU) && pod_limit_covers(pod, LIMITS_MEMORY))) {
        progress.state = RESIZE_VERIFIED;
    } else {
        progress.why =
            "a container restarted during the resize, and the pod's cgroup may have the old limits";
    }
    return progress;
}

void resize_announce(struct in_place_state *state, const struct cached_pod *pod,
                     const struct container_resize *resizes, size_t count)
{
    EACH (resize, resizes, count)
        in_place_state_add_resize(state, resize);
    /* The containers of an earlier resize stay in the annotation, because an undo needs their original
     * values. */
    for (size_t i = 0; pod->state && i < pod->state->resize_count; i++) {
        struct container_resize earlier = pod->state->resizes[i];
        (void)resources_list_find(pod->resources, RESOURCES_SPEC, earlier.container, &earlier.from);
        earlier.to = earlier.from;
        if (!in_place_state_resize(state, earlier.container) &&
            !resources_equal(&earlier.from, &earlier.original)) {
            earlier.restarts = false;
            in_place_state_add_resize(state, &earlier);
        }
    }
}

bool resize_is_announced(const struct cached_pod *pod, const char *revision,
                         const struct container_resize *resizes, size_t count)
{
    if (!pod->state || !pod->state->is_announcement || !str_equal(pod->state->revision, revision))
        return false;
    EACH (resize, resizes, count) {
        const struct container_resize *announced = in_place_state_resize(pod->state, resize->container);
        if (!announced || !resources_equal(&announced->to, &resize->to))
            return false;
    }
    return true;
}

char *resize_text(const struct container_resize *resizes, size_t count)
{
    CLEANUP_FREE char *first = NULL;
    EACH (resize, resizes, count) {
        /* Limits first: they matter most. */
        for (enum resource_key key = RESOURCE_KEY_COUNT; key-- > 0;) {
            if (resize->from.milli[key] == resize->to.milli[key])
                continue;
            if (first)
                return xasprintf("%s and others", first);
            CLEANUP_FREE char *from = resource_text(key, resize->from.milli[key]);
            CLEANUP_FREE char *to = resource_text(key, resize->to.milli[key]);
            first = xasprintf("%s.%s of %s %s -> %s", resource_side(key), resource_name(key),
                              resize->container, from, to);
        }
    }
    return first ? STEAL(first) : xstrdup("CPU and memory");
}
