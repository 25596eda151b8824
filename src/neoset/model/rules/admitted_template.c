/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/admitted_template.h"

#include "kube/spec_lists.h"
#include "neoset/model/rules/defaults.h"

static const char *const lists[] = {"containers", "initContainers"};

enum comparison { FIELDS, VALUES };

/* Admission may add items anywhere in a list, so the items of `part` need only come in the same order. */
static bool contains(const cJSON *whole, const cJSON *part, enum comparison comparison)
{
    if (!whole || !part)
        return !part;
    if (!cJSON_IsObject(part) && !cJSON_IsArray(part))
        return comparison == FIELDS || json_equal(whole, part);
    const cJSON *item = whole->child;
    JSON_EACH (child, part) {
        if (cJSON_IsObject(part)) {
            if (!contains(json_get(whole, child->string), child, comparison))
                return false;
            continue;
        }
        while (item && !contains(item, child, comparison))
            item = item->next;
        if (!item)
            return false;
        item = item->next;
    }
    return true;
}

/* Each is a pod or a pod template. */
static bool spec_contains(const cJSON *whole, const cJSON *part, enum comparison comparison)
{
    CLEANUP_JSON cJSON *one = defaults_normalise_template(whole), *other = defaults_normalise_template(part);
    return contains(json_get(one, "spec"), json_get(other, "spec"), comparison);
}

bool admitted_may_explain(const struct template_diff *diff, bool may_be_adopted)
{
    if (!diff->recreate && !diff->resources)
        return false;
    bool adds_field = !spec_contains(diff->from, diff->to, FIELDS);
    if (adds_field)
        return false;
    return may_be_adopted || !spec_contains(diff->to, diff->from, FIELDS);
}

bool admitted_covers(const cJSON *admitted, const cJSON *other)
{
    /* The images are compared elsewhere, and admission may have rewritten them. */
    CLEANUP_JSON cJSON *levelled = json_copy(other);
    admitted_level_pod(levelled, admitted);
    return spec_contains(admitted, levelled, VALUES);
}

static void set_image(cJSON *template, const char *name, const char *image)
{
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        JSON_EACH_MUTABLE (container, json_get(template, "spec", lists[i]))
            if (name && image && str_equal(json_str(container, "name"), name))
                json_set_str(container, "image", image);
    }
}

void admitted_level_pod(cJSON *before, const cJSON *after)
{
    json_set_item(before, "metadata", json_copy(json_get(after, "metadata")));
    const cJSON *spec = json_get(after, "spec");
    JSON_EACH_OF_TWO (container, json_get(spec, "containers"), json_get(spec, "initContainers"))
        set_image(before, json_str(container, "name"), json_str(container, "image"));
}

static bool is_rewritten_back(const struct image_difference *image, const cJSON *images)
{
    return str_equal(json_str(images, image->container), image->from);
}

void admitted_level_diff(struct template_diff *diff, bool is_same_pod, const cJSON *images)
{
    bool changes = is_same_pod;
    EACH (image, diff->images, diff->image_count)
        changes |= is_rewritten_back(image, images);
    if (!changes)
        return;
    if (is_same_pod)
        json_set_item(diff->from, "spec", json_copy(json_get(diff->to, "spec")));
    EACH (image, diff->images, diff->image_count)
        set_image(diff->from, image->container, is_rewritten_back(image, images) ? image->to : image->from);
    CLEANUP_FREE char *from = json_print(diff->from), *to = json_print(diff->to);
    template_diff_done(diff);
    template_diff_make(from, to, diff);
}
