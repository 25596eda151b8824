/* SPDX-License-Identifier: Apache-2.0
 *
 * CPU and memory of containers (kubelet 1.36). A sync first reports PodResizeInProgress, then gives running
 * containers their new values, or restarts them if their resizePolicy says so. The next sync reports the
 * result. The pod's own cgroup always follows here; tests/unit/neoset/replay/resize-traces has the cases
 * where it does not.
 */
#include "kubesim/kubelet_parts.h"
#include "kubesim/quantity.h"

static const char *const names[] = {"cpu", "memory"};

static bool is_refused(const struct pod *pod)
{
    return pod->current->behaviour & (BEHAVE_NODE_FULL | BEHAVE_NO_RESIZE);
}

static bool is_outdated(const struct pod *pod, const struct pod_spec *spec, size_t index)
{
    const struct container *container = &pod->containers[index];
    const cJSON *wanted = spec->containers[index].resources;
    return container->seen_now.state == RUN_RUNNING && wanted && container->resources &&
           !json_equal(wanted, container->resources);
}

static bool differs(const cJSON *a, const cJSON *b, const char *side, const char *name)
{
    return !str_equal(json_path_str(a, side, name, NULL), json_path_str(b, side, name, NULL));
}

bool resize_restarts(const struct pod *pod, size_t index)
{
    if (is_refused(pod) || !is_outdated(pod, pod->sync, index))
        return false;
    const struct container_spec *spec = &pod->sync->containers[index];
    const cJSON *applied = pod->containers[index].resources, *policy = NULL;
    cJSON_ArrayForEach (policy, spec->resize_policy) {
        const char *name = json_str(policy, "resourceName");
        if (name && str_equal(json_str(policy, "restartPolicy"), "RestartContainer") &&
            (differs(applied, spec->resources, "limits", name) ||
             differs(applied, spec->resources, "requests", name)))
            return true;
    }
    return false;
}

void resize_apply(struct pod *pod, const struct pod_spec *spec, size_t index)
{
    struct container *container = &pod->containers[index];
    if (!spec->containers[index].resources || (container->resources && is_refused(pod)))
        return;
    json_delete(container->resources);
    container->resources = json_copy(spec->containers[index].resources);
}

void resize_running(struct kubelet *kubelet, struct pod *pod)
{
    for (size_t i = 0; i < pod->container_count && !is_refused(pod); i++) {
        if (!is_outdated(pod, pod->sync, i) || resize_restarts(pod, i))
            continue;
        resize_apply(pod, pod->sync, i);
        pod_trigger(kubelet, pod);
    }
}

void resize_show(struct pod *pod, const struct pod_spec *spec)
{
    pod->is_resizing = false;
    for (size_t i = 0; i < pod->container_count; i++) {
        struct container *container = &pod->containers[i];
        pod->is_resizing = pod->is_resizing || is_outdated(pod, spec, i);
        json_delete(container->shown_resources);
        container->shown_resources = container->resources ? json_copy(container->resources) : NULL;
    }
    pod->was_resized = pod->was_resized || pod->is_resizing;
}

static void add_condition(cJSON *status, const char *type, bool holds, const char *reason)
{
    cJSON *condition = json_new_object();
    json_add_str(condition, "type", type);
    json_add_str(condition, holds ? "status" : "$patch", holds ? "True" : "delete");
    if (holds && reason)
        json_add_str(condition, "reason", reason);
    json_append_item(json_get(status, "conditions"), condition);
}

/* The larger of the running containers' sum, and of an init container with the sidecars before it. */
static void add_pod_limit(cJSON *resources, const struct pod *pod, const char *name)
{
    struct quantity sum = {0}, sidecars = {0}, peak = {0}, own = {0};
    for (size_t i = 0; i < pod->container_count; i++) {
        const struct container_spec *spec = &pod->shown_spec->containers[i];
        bool is_ordinary_init = spec->is_init && !spec->is_sidecar;
        const cJSON *values = is_ordinary_init ? spec->resources : pod->containers[i].shown_resources;
        if (!quantity_from_node(json_path(values, "limits", name, NULL), &own))
            return;
        if (spec->is_sidecar)
            quantity_add(&sidecars, &own);
        if (is_ordinary_init) {
            quantity_add(&own, &sidecars);
            peak = quantity_compare(&own, &peak) > 0 ? own : peak;
        } else {
            quantity_add(&sum, &own);
        }
    }
    sum = quantity_compare(&peak, &sum) > 0 ? peak : sum;
    CLEANUP_FREE char *text = quantity_text(&sum, str_equal(name, "memory"));
    json_add_str(json_ensure_object(resources, "limits"), name, text);
}

void resize_add_status(cJSON *status, const struct pod *pod)
{
    if (pod->was_resized) {
        add_condition(status, "PodResizePending", pod->is_resizing && is_refused(pod),
                      pod->current->behaviour & BEHAVE_NO_RESIZE ? "Infeasible" : "Deferred");
        add_condition(status, "PodResizeInProgress", pod->is_resizing && !is_refused(pod), NULL);
    }
    bool has_resources = false;
    for (size_t i = 0; i < pod->container_count; i++)
        has_resources = has_resources || pod->containers[i].shown_resources;
    cJSON *resources = has_resources ? json_add_object(status, "resources") : NULL;
    for (size_t i = 0; resources && i < ARRAY_SIZE(names); i++)
        add_pod_limit(resources, pod, names[i]);
}
