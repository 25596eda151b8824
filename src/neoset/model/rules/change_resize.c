/* SPDX-License-Identifier: Apache-2.0
 *
 * Which CPU and memory values of a pod must change, and whether that is safe while it runs.
 *
 * A resized pod must equal a new pod. So if the template changes a value that an autoscaler or admission has
 * set, the pod is recreated. It is also recreated if the resize restarts a container and an image changes
 * too, because the resize and the image patch would each cause a restart. */
#include "neoset/model/rules/change_internal.h"

#include "kube/spec_lists.h"
#include "neoset/model/cache/object_read.h"
#include "neoset/model/rules/pod_total.h"

static const cJSON *containers_of(const cJSON *template, bool is_init)
{
    return json_get(template, "spec", is_init ? "initContainers" : "containers");
}

static bool policy_restarts(const cJSON *container, enum resource_key key)
{
    const cJSON *policy =
        object_find_item(json_get(container, "resizePolicy"), "resourceName", resource_name(key));
    return str_equal(json_str(policy, "restartPolicy"), "RestartContainer");
}

static bool is_allowed(const struct in_place_options *options, enum resource_key key)
{
    return resource_is_memory(key) ? options->resize_memory : options->resize_cpu;
}

/* --- the values ----------------------------------------------------------------------------------------- */

/* Applies the difference between the templates to resize->original. What admission added stays. */
static void find_values(struct pod_change *change, struct container_resize *resize,
                        const struct resources *old, const struct resources *new)
{
    resize->to = resize->original;
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        if (old->milli[key] == new->milli[key] && new->milli[key] != RESOURCE_INVALID)
            continue;
        const char *side = resource_side(key), *name = resource_name(key);
        if (old->milli[key] < 0 || new->milli[key] < 0)
            change_recreate_because(change, "%s.%s of container %s is added or removed", side, name,
                                    resize->container);
        else if (resize->original.milli[key] != old->milli[key])
            change_recreate_because(change, "%s.%s of container %s was set by another client or by admission",
                                    side, name, resize->container);
        else
            resize->to.milli[key] = new->milli[key];
    }
}

/* Whether the container's earlier resize, if it has one, needs no more waiting. Otherwise the container stays
 * in the list of resizes, even if its spec has the wanted values. */
static bool is_settled(const struct change_input *input, const struct container_resize *earlier)
{
    const struct cached_pod *pod = input->pod;
    if (!earlier || input->resize.state == RESIZE_VERIFIED)
        return true;
    /* A resize is first announced in the pod's update annotation, and then sent to pods/resize. If it was
     * never sent and replaces no other resize, the container still has its original values. */
    bool was_only_announced =
        input->resize.state == RESIZE_UNSENT && resources_equal(&earlier->from, &earlier->original);
    if (!was_only_announced)
        return false;
    /* The kubelet has seen the spec, and has no resize in progress. */
    return pod->resize == POD_RESIZE_NONE && pod->observed_generation == pod->generation;
}

static void check_keys(struct pod_change *change, const struct change_input *input, const cJSON *container,
                       struct container_resize *resize)
{
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        if (resize->from.milli[key] == resize->to.milli[key])
            continue;
        if (!is_allowed(&input->options, key))
            change_recreate_because(change, "%s.%s of container %s changes", resource_side(key),
                                    resource_name(key), resize->container);
        resize->restarts = resize->restarts || policy_restarts(container, key);
    }
}

/* The kubelet refuses a memory limit below the container's usage, which includes the page cache. So a lower
 * limit needs a new pod, unless the resizePolicy restarts the container. */
static void check_memory_limit(struct pod_change *change, const struct cached_pod *pod,
                               const cJSON *container, const struct container_resize *resize)
{
    struct resources current = resize->from;
    /* If the kubelet has deferred an earlier resize or found it infeasible, the spec has values that are not
     * in force. So the new limit is compared with the one in the container's status. */
    if (pod && (pod->resize == POD_RESIZE_DEFERRED || pod->resize == POD_RESIZE_INFEASIBLE))
        (void)resources_list_find(pod->resources, RESOURCES_STATUS, resize->container, &current);
    if (resize->to.milli[LIMITS_MEMORY] < current.milli[LIMITS_MEMORY] &&
        !policy_restarts(container, LIMITS_MEMORY))
        change_recreate_because(change, "the memory limit of container %s falls", resize->container);
}

static void find_resize(struct pod_change *change, const struct change_input *input, const cJSON *container,
                        bool is_init)
{
    const struct cached_pod *pod = input->pod;
    const char *name = json_str(container, "name");
    const cJSON *before =
        name ? object_find_item(containers_of(input->diff->from, is_init), "name", name) : NULL;
    if (!before)
        return;
    struct resources old = resources_read(json_get(before, "resources"));
    struct resources new = resources_read(json_get(container, "resources"));
    CLEANUP_FREE char *own_name = xstrdup(name);
    struct container_resize resize = {.container = own_name, .from = old};
    if (pod)
        (void)resources_list_find(pod->resources, RESOURCES_SPEC, name, &resize.from);
    const struct container_resize *earlier = pod ? in_place_state_resize(pod->state, name) : NULL;
    resize.original = earlier ? earlier->original : resize.from;
    find_values(change, &resize, &old, &new);
    bool settled = is_settled(input, earlier);
    if (settled && resources_equal(&resize.from, &resize.to))
        return;
    resize.restarts = !settled && earlier->restarts;
    check_keys(change, input, container, &resize);
    if (is_init && !object_is_sidecar(container))
        resize.restarts = false;
    else
        check_memory_limit(change, pod, container, &resize);
    const struct cached_container *live = pod ? cached_pod_container(pod, name) : NULL;
    resize.container_id = xstrdup_or_null(!settled ? earlier->container_id
                                          : live   ? live->container_id
                                                   : NULL);
    resize.container = STEAL(own_name);
    APPEND(change->resizes, change->resize_count, resize);
}

/* --- what depends on the values ------------------------------------------------------------------------- */

enum qos_class { QOS_BEST_EFFORT, QOS_BURSTABLE, QOS_GUARANTEED };

static enum qos_class qos_class(const cJSON *template)
{
    bool has_any = false, is_guaranteed = true;
    EACH_CONTAINER (container, json_get(template, "spec")) {
        struct resources values = resources_read(json_get(container, "resources"));
        for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
            int64_t limit = values.milli[resource_is_memory(key) ? LIMITS_MEMORY : LIMITS_CPU];
            has_any = has_any || values.milli[key] > 0;
            is_guaranteed = is_guaranteed && limit > 0 && values.milli[key] == limit;
        }
    }
    return !has_any ? QOS_BEST_EFFORT : is_guaranteed ? QOS_GUARANTEED : QOS_BURSTABLE;
}

static bool variable_reads(const cJSON *variable, const char *reader, const struct container_resize *resize)
{
    const cJSON *selector = json_get(variable, "valueFrom", "resourceFieldRef");
    const char *source = json_str(selector, "containerName");
    if (!selector || !str_equal(source && *source ? source : reader, resize->container))
        return false;
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        CLEANUP_FREE char *path = xasprintf("%s.%s", resource_side(key), resource_name(key));
        if (resize->from.milli[key] != resize->to.milli[key] &&
            str_equal(json_str(selector, "resource"), path))
            return true;
    }
    return false;
}

/* An environment variable can take its value from a resource, as a heap size from limits.memory. It keeps
 * that value until its container restarts, so without a restart the pod would differ from a new one. */
static void check_variables(struct pod_change *change, const cJSON *template,
                            const struct container_resize *resize)
{
    JSON_EACH_OF_TWO (container, containers_of(template, false), containers_of(template, true)) {
        const char *name = json_str(container, "name");
        JSON_EACH (variable, json_get(container, "env"))
            if (name && variable_reads(variable, name, resize) && !change_restarts(change, name))
                change_recreate_because(
                    change, "an environment variable of container %s reads a resized value", name);
    }
}

static void check_restart(struct pod_change *change, const struct cached_pod *pod, const char *container)
{
    struct resources reported;
    if (ANY(image, change->patch.images, change->patch.image_count, image->role != ROLE_INIT))
        change_recreate_because(change, "the resize restarts container %s, and an image changes too",
                                container);
    if (pod && !resources_list_find(pod->resources, RESOURCES_STATUS, RESOURCES_OF_POD, &reported))
        change_recreate_because(change,
                                "the resize restarts container %s, which cannot be verified on a kubelet "
                                "that does not report the pod's resources",
                                container);
}

/* --- the pod's total ------------------------------------------------------------------------------------ */

static struct resources total_at(const struct pod_change *change, const struct change_input *input,
                                 enum resize_stage stage)
{
    return pod_total(input->pod, input->diff->to, change->resizes, change->resize_count, stage);
}

/* An emptyDir in memory, as for /dev/shm, is sized once: by the pod's memory limit, or by its sizeLimit if
 * that is smaller. After the limit is raised in place, it would be smaller than in a new pod. */
static void check_volumes(struct pod_change *change, const struct change_input *input)
{
    int64_t old_limit = total_at(change, input, STAGE_ORIGINAL).milli[LIMITS_MEMORY];
    if (total_at(change, input, STAGE_TO).milli[LIMITS_MEMORY] <= old_limit)
        return;
    JSON_EACH (volume, json_get(input->diff->to, "spec", "volumes")) {
        const cJSON *directory = json_get(volume, "emptyDir");
        int64_t size = resource_read(json_get(directory, "sizeLimit"));
        const char *name = json_str(volume, "name");
        bool is_sized_by_pod = size <= 0 || size > old_limit;
        if (name && str_equal(json_str(directory, "medium"), "Memory") && is_sized_by_pod)
            change_recreate_because(change, "the emptyDir %s in memory would keep its size", name);
    }
}

static bool changes_memory_while_running(const cJSON *template, const struct container_resize *resize)
{
    const cJSON *init = object_find_item(containers_of(template, true), "name", resize->container);
    bool is_ordinary_init = init && !object_is_sidecar(init);
    if (resize->restarts || is_ordinary_init)
        return false;
    return resize->from.milli[REQUESTS_MEMORY] != resize->to.milli[REQUESTS_MEMORY] ||
           resize->from.milli[LIMITS_MEMORY] != resize->to.milli[LIMITS_MEMORY];
}

/* While the pod uses more than its new memory limit, page cache included, the kubelet changes neither the
 * pod's cgroup nor the memory of a running container. It still restarts containers with their new values, and
 * does not try the pod's cgroup again for them. */
static void check_falling_total(struct pod_change *change, const struct change_input *input)
{
    struct resources original = total_at(change, input, STAGE_ORIGINAL);
    struct resources from = total_at(change, input, STAGE_FROM), to = total_at(change, input, STAGE_TO);
    /* If an earlier resize lowered the limit while the pod used more, the pod's cgroup may still have the
     * higher one. So the limit also falls if it is below what the kubelet reports. */
    int64_t reported = input->pod ? pod_reported_limit(input->pod, LIMITS_MEMORY) : RESOURCE_ABSENT;
    if (to.milli[LIMITS_MEMORY] >= MAX(from.milli[LIMITS_MEMORY], reported))
        return;
    bool cpu_rises = false;
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++)
        if (!resource_is_memory(key) && to.milli[key] > MIN(original.milli[key], from.milli[key]))
            cpu_rises = true;
    if (cpu_rises)
        change_recreate_because(change, "its total memory limit falls, so the kubelet may not raise its CPU");
    EACH (resize, change->resizes, change->resize_count)
        if (changes_memory_while_running(input->diff->to, resize))
            change_recreate_because(
                change, "its total memory limit falls, so the kubelet may not resize container %s",
                resize->container);
}

/* --- the pod -------------------------------------------------------------------------------------------- */

/* The kubelet reports each container's present values, so it will report the new ones. */
static bool reports_resources(const struct pod_change *change, const struct cached_pod *pod)
{
    EACH (resize, change->resizes, change->resize_count) {
        const char *name = resize->container;
        struct resources reported;
        if (cached_pod_container(pod, name) &&
            !resources_list_find(pod->resources, RESOURCES_STATUS, name, &reported))
            return false;
    }
    return true;
}

static void check_pod(struct pod_change *change, const struct change_input *input)
{
    const struct cached_pod *pod = input->pod;
    /* A resize that was sent is waited for, also while a container restarts. */
    if (input->resize.state == RESIZE_PENDING && !pod_change_sends_resize(change))
        return;
    if (ANY(container, pod->containers, pod->container_count, container->state != CONTAINER_RUNNING))
        change_recreate_because(change, "it cannot be resized while a container is not running");
    else if (pod->observed_generation == 0)
        change_recreate_because(change, "its kubelet is too old to verify a resize");
    else if (!reports_resources(change, pod))
        change_recreate_because(change, "its kubelet reports no resources, so a resize cannot be verified");
    else if (input->is_unverified)
        change_recreate_because(change, "it cannot be resized while an earlier update is unfinished");
    else if (pod->resize != POD_RESIZE_NONE && input->resize.state == RESIZE_NONE)
        change_recreate_because(change, "a resize by another client is unfinished");
    if (input->resize_admission.state == ADMISSION_INVALID)
        change_recreate_because(change, "the API server rejected the resize: %s",
                                input->resize_admission.detail);
    if (input->resize_admission.state == ADMISSION_DIFFERS)
        change_recreate_because(change, "admission would change container %s in the resize",
                                input->resize_admission.detail);
}

/* After an undo, values that the kubelet has not begun to apply are simply written back. */
static bool is_taken_back(const struct pod_change *change, const struct cached_pod *pod)
{
    EACH (resize, change->resizes, change->resize_count) {
        const struct container_resize *earlier = in_place_state_resize(pod->state, resize->container);
        if (!earlier || !resources_equal(&resize->from, &earlier->to))
            return false;
    }
    return pod->resize != POD_RESIZE_NONE && pod_change_sends_resize(change);
}

void change_find_resizes(struct pod_change *change, const struct change_input *input)
{
    const struct template_diff *diff = input->diff;
    const struct in_place_options *options = &input->options;
    if (diff->resources && !options->resize_cpu && !options->resize_memory) {
        change_recreate_because(change, "%s changes", diff->resources);
        return;
    }
    if (!diff->resources && input->resize.state == RESIZE_NONE)
        return;
    JSON_EACH (container, containers_of(diff->to, false))
        find_resize(change, input, container, false);
    JSON_EACH (container, containers_of(diff->to, true))
        find_resize(change, input, container, true);
    if (input->resize.state == RESIZE_FAILED && !is_taken_back(change, input->pod))
        change_recreate_because(change, "its resize failed: %s", input->resize.why);
    if (change->resize_count == 0)
        return;
    const cJSON *pod_level = json_get(diff->to, "spec", "resources");
    if (pod_level && pod_level->child)
        change_recreate_because(change, "a pod with spec.resources is not resized");
    /* The API server rejects a resize that changes a pod's QoS class. */
    if (qos_class(diff->from) != qos_class(diff->to))
        change_recreate_because(change, "its QoS class changes");
    bool restarts = false;
    EACH (resize, change->resizes, change->resize_count) {
        check_variables(change, diff->to, resize);
        restarts = restarts || resize->restarts;
        if (resize->restarts)
            check_restart(change, input->pod, resize->container);
    }
    check_volumes(change, input);
    /* A falling total matters only if a container restarts. Otherwise the kubelet keeps trying the resize,
     * and the pod stays in service meanwhile. */
    if (restarts && pod_change_sends_resize(change))
        check_falling_total(change, input);
    if (input->pod)
        check_pod(change, input);
}
