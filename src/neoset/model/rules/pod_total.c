/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/pod_total.h"

#include "neoset/model/cache/object_read.h"
#include "neoset/model/rules/template.h"

struct sum {
    const struct container_resize *resizes;
    size_t resize_count;
    enum resize_stage stage;
    struct resources running, sidecars, init_peak;
};

static int64_t add(int64_t a, int64_t b)
{
    return a > POD_UNLIMITED - b ? POD_UNLIMITED : a + b;
}

static struct resources values_at_stage(const struct sum *sum, const char *container, struct resources values)
{
    EACH (resize, sum->resizes, sum->resize_count)
        if (str_equal(resize->container, container))
            return sum->stage == STAGE_ORIGINAL ? resize->original
                   : sum->stage == STAGE_FROM   ? resize->from
                                                : resize->to;
    return values;
}

/* Init containers and sidecars must come in the order of the spec. */
static void add_container(struct sum *sum, const char *name, enum container_role role,
                          struct resources values)
{
    values = values_at_stage(sum, name, values);
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        bool is_limit = key == LIMITS_CPU || key == LIMITS_MEMORY;
        int64_t own = values.milli[key] > 0 ? values.milli[key] : is_limit ? POD_UNLIMITED : 0;
        int64_t with_sidecars = add(sum->sidecars.milli[key], own);
        if (role == ROLE_INIT)
            sum->init_peak.milli[key] = MAX(sum->init_peak.milli[key], with_sidecars);
        else
            sum->running.milli[key] = add(sum->running.milli[key], own);
        if (role == ROLE_SIDECAR)
            sum->sidecars.milli[key] = with_sidecars;
    }
}

static void add_template(struct sum *sum, const cJSON *template)
{
    JSON_EACH (container, json_get(template, "spec", "containers"))
        add_container(sum, json_str(container, "name"), ROLE_CONTAINER,
                      resources_read(json_get(container, "resources")));
    JSON_EACH (container, json_get(template, "spec", "initContainers"))
        add_container(sum, json_str(container, "name"),
                      object_is_sidecar(container) ? ROLE_SIDECAR : ROLE_INIT,
                      resources_read(json_get(container, "resources")));
}

static void add_pod(struct sum *sum, const struct cached_pod *pod)
{
    for (const char *rest = pod->resources;;) {
        CLEANUP_FREE char *name = resources_list_next_container(&rest);
        if (!name)
            return;
        struct resources values;
        (void)resources_list_find(pod->resources, RESOURCES_SPEC, name, &values);
        /* A resize towards a superseded revision may have changed this container. */
        const struct container_resize *earlier = in_place_state_resize(pod->state, name);
        if (earlier && sum->stage == STAGE_ORIGINAL)
            values = earlier->original;
        const struct cached_container *live = cached_pod_container(pod, name);
        add_container(sum, name, !live ? ROLE_INIT : live->sidecar ? ROLE_SIDECAR : ROLE_CONTAINER, values);
    }
}

struct resources pod_total(const struct cached_pod *pod, const cJSON *template,
                           const struct container_resize *resizes, size_t count, enum resize_stage stage)
{
    struct sum sum = {.resizes = resizes, .resize_count = count, .stage = stage};
    if (pod)
        add_pod(&sum, pod);
    else
        add_template(&sum, template);
    struct resources overhead, total;
    (void)resources_list_find(pod ? pod->resources : NULL, RESOURCES_SPEC, RESOURCES_OVERHEAD, &overhead);
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++)
        total.milli[key] =
            add(MAX(sum.running.milli[key], sum.init_peak.milli[key]), MAX(overhead.milli[key], 0));
    return total;
}

int64_t pod_reported_limit(const struct cached_pod *pod, enum resource_key key)
{
    struct resources reported;
    (void)resources_list_find(pod->resources, RESOURCES_STATUS, RESOURCES_OF_POD, &reported);
    /* Under cgroup v1, no limit is reported as almost 8 EiB. */
    return reported.milli[key] == RESOURCE_INVALID ? POD_UNLIMITED : reported.milli[key];
}
