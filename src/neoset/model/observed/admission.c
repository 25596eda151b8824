/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/observed/admission.h"

#include "base/concat.h"
#include "control/resolve.h"
#include "neoset/model/cache/object_read.h"
#include "neoset/model/rules/admitted_template.h"

static const char *const lists[] = {"containers", "initContainers"};

/* The pod's container of the same name as `container`, or NULL. */
static cJSON *find_namesake(const cJSON *pod, size_t list, const cJSON *container)
{
    JSON_EACH_MUTABLE (other, json_get(pod, "spec", lists[list]))
        if (str_equal(json_str(other, "name"), json_str(container, "name")))
            return other;
    return NULL;
}

void admission_check_copy(struct admission_check *to, const struct admission_check *from)
{
    *to = (struct admission_check){from->kind,
                                   xstrdup(from->key),
                                   json_copy(from->bodies),
                                   xstrdup_or_null(from->pod),
                                   from->images ? json_copy(from->images) : NULL,
                                   xstrdup_or_null(from->resources)};
}

void admission_check_done(struct admission_check *check)
{
    free(check->key);
    json_delete(check->bodies);
    free(check->pod);
    json_delete(check->images);
    free(check->resources);
}

bool admission_exceeds_limit(const char *message)
{
    return strstr(message, "exceeded quota") || strstr(message, " per Container ") ||
           strstr(message, " per Pod ");
}

bool admission_is_not_ready(const char *message)
{
    const char *node = strstr(message, "is forbidden: node \"");
    return (node && strstr(node, "\" not found")) || strstr(message, "is forbidden: failed to get node ") ||
           strstr(message, "is forbidden: not yet ready to handle request");
}

char *admission_images_key(const char *revision)
{
    return CONCAT("images/", revision);
}

cJSON *admission_images(const cJSON *sent, const cJSON *admitted)
{
    cJSON *images = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        JSON_EACH (container, json_get(admitted, "spec", lists[i])) {
            const char *name = json_str(container, "name"), *image = json_str(container, "image");
            if (name && image && object_find_item(json_get(sent, "spec", lists[i]), "name", name))
                json_set_str(images, name, image);
        }
    }
    return images;
}

static char *first_other_image(const cJSON *expected, const cJSON *admitted)
{
    CLEANUP_JSON cJSON *images = admission_images(admitted, admitted);
    JSON_EACH (image, expected)
        if (!str_equal(image->valuestring, json_str(images, image->string)))
            return xstrdup(image->string);
    return NULL;
}

/* Whether the admitted container differs from the live one in a value that was not sent. */
static bool has_unsent_change(const char *live_resources, const cJSON *sent, const cJSON *admitted)
{
    const char *name = json_str(admitted, "name");
    struct resources live, values = resources_read(json_get(admitted, "resources"));
    if (!name || !resources_list_find(live_resources, RESOURCES_SPEC, name, &live))
        return false;
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++)
        if (values.milli[key] != live.milli[key] &&
            !json_get(sent, "resources", resource_side(key), resource_name(key)))
            return true;
    return false;
}

static char *first_other_size(const struct admission_check *check, const cJSON *admitted)
{
    for (size_t list = 0; list < ARRAY_SIZE(lists); list++) {
        JSON_EACH (container, json_get(admitted, "spec", lists[list])) {
            const cJSON *sent = find_namesake(check->bodies->child, list, container);
            if (!step_is_contained(sent, container) || has_unsent_change(check->resources, sent, container))
                return xstrdup(json_str(container, "name"));
        }
    }
    return NULL;
}

void admission_level_spec(cJSON *before, const cJSON *after)
{
    CLEANUP_JSON cJSON *old = json_copy(before);
    json_set_item(before, "spec", json_copy(json_get(after, "spec")));
    for (size_t list = 0; list < ARRAY_SIZE(lists); list++) {
        JSON_EACH_MUTABLE (container, json_get(before, "spec", lists[list])) {
            const cJSON *resources = json_get(find_namesake(old, list, container), "resources");
            if (resources && cJSON_IsObject(container))
                json_set_item(container, "resources", json_copy(resources));
        }
    }
}

cJSON *admission_same_pod_bodies(cJSON *before, cJSON *after)
{
    admitted_level_pod(before, after);
    cJSON *bodies = json_new_array();
    json_append_item(bodies, json_copy(before));
    json_append_item(bodies, after);
    json_append_item(bodies, before);
    return bodies;
}

/* When the template changes a container's CPU or memory, the admitted pods differ in those values too. That
 * is no injection, so they are removed before the pods are compared. */
static void drop_resized(cJSON *admitted, const cJSON *sent, const cJSON *other)
{
    for (size_t list = 0; list < ARRAY_SIZE(lists); list++) {
        JSON_EACH (container, json_get(sent, "spec", lists[list])) {
            struct resources one = resources_read(json_get(container, "resources"));
            struct resources two =
                resources_read(json_get(find_namesake(other, list, container), "resources"));
            cJSON *own = find_namesake(admitted, list, container);
            if (own && !resources_equal(&one, &two))
                resources_remove(own);
        }
    }
}

/* The spec of the admitted pod, and the labels and annotations that admission set. */
static cJSON *admitted_parts(const cJSON *sent, const cJSON *admitted)
{
    static const char *const maps[] = {"labels", "annotations"};
    cJSON *result = json_new_object();
    const cJSON *spec = json_get(admitted, "spec");
    json_add_item(result, "spec", spec ? json_copy(spec) : json_new_object());
    cJSON *metadata = json_add_object(result, "metadata");
    for (size_t i = 0; i < ARRAY_SIZE(maps); i++) {
        cJSON *added = json_add_object(metadata, maps[i]);
        const cJSON *own = json_get(sent, "metadata", maps[i]);
        JSON_EACH (member, json_get(admitted, "metadata", maps[i]))
            if (member->string && !str_equal(json_str(own, member->string), member->valuestring))
                json_set_item(added, member->string, json_copy(member));
    }
    return result;
}

/* `first` and `again` are two dry runs of the same pod. What differs between them, such as a random volume
 * name, says nothing about the template. Returns a copy of node with null in those places. */
static cJSON *without_noise(const cJSON *node, const cJSON *first, const cJSON *again)
{
    if (!first || !again || json_equal(first, again))
        return json_copy(node);
    if (!node->child)
        return cJSON_CreateNull();
    cJSON *copy = cJSON_IsObject(node) ? json_new_object() : json_new_array();
    const cJSON *a = first->child, *b = again->child;
    JSON_EACH (child, node) {
        if (cJSON_IsObject(node))
            json_set_item(
                copy, child->string,
                without_noise(child, json_get(first, child->string), json_get(again, child->string)));
        else
            json_append_item(copy, without_noise(child, a, b));
        a = a ? a->next : NULL;
        b = b ? b->next : NULL;
    }
    return copy;
}

char *admission_difference(const struct admission_check *check, const cJSON *responses)
{
    char *resized = check->kind == ADMISSION_RESIZE ? first_other_size(check, responses->child) : NULL;
    if (resized)
        return resized;
    if (check->kind != ADMISSION_INJECTION && check->kind != ADMISSION_SAME_POD)
        return first_other_image(check->images, responses->child);
    PRE(cJSON_GetArraySize(responses) == 3);
    const cJSON *sent = check->bodies->child, *admitted = responses->child;
    CLEANUP_JSON cJSON *first = admitted_parts(sent, admitted);
    CLEANUP_JSON cJSON *changed = admitted_parts(sent->next, admitted->next);
    CLEANUP_JSON cJSON *again = admitted_parts(sent->next->next, admitted->next->next);
    CLEANUP_JSON cJSON *before = without_noise(first, first, again);
    CLEANUP_JSON cJSON *after = without_noise(changed, first, again);
    if (check->kind == ADMISSION_INJECTION) {
        drop_resized(before, sent, sent->next);
        drop_resized(after, sent, sent->next);
    }
    char *difference = template_first_difference(before, after);
    if (!difference && check->kind == ADMISSION_SAME_POD && !admitted_covers(admitted->next, sent))
        return xstrdup("a value that admission now changes");
    return difference;
}
