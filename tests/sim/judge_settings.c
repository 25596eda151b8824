/* SPDX-License-Identifier: Apache-2.0
 *
 * A running pod gets only the changes that its NeoSet's update strategy allows (13). */
#include "judge_parts.h"

#include "kube/object.h"

unsigned judge_read_permissions(const cJSON *strategy)
{
    const cJSON *in_place = json_get(strategy, "inPlaceUpdateStrategy");
    const char *type = json_str(strategy, "type");
    unsigned permissions = 0;
    permissions |= str_equal(type, "OnDelete") ? MAY_CREATE_UPDATED : MAY_UPDATE;
    permissions |= str_equal(type, "Recreate") ? 0 : MAY_PATCH;
    permissions |= str_equal(type, "RollingUpdate") ? 0 : MAY_PATCH_ANNOTATION;
    permissions |= str_equal(json_str(in_place, "readinessGate"), "Never") ? MAY_OMIT_GATE : MAY_USE_GATE;
    permissions |= json_has_str(json_get(in_place, "keepInitResults"), "prepare") ? MAY_PATCH_INIT : 0;
    permissions |=
        str_equal(json_str(in_place, "onChecksumChange"), "RestartWithImage") ? MAY_PATCH_CHECKSUM : 0;
    permissions |= json_has_str(json_get(in_place, "resize"), "cpu") ? MAY_RESIZE_CPU : 0;
    permissions |= json_has_str(json_get(in_place, "resize"), "memory") ? MAY_RESIZE_MEMORY : 0;
    return permissions;
}

bool judge_was_permitted(const struct seen_set *set, int64_t since_us, enum permission permission)
{
    unsigned at = 0;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;)
        if (spec->permissions & permission)
            return true;
    return false;
}

static const cJSON *first_container(const cJSON *pod, const char *list)
{
    return cJSON_GetArrayItem(json_path(pod, "spec", list, NULL), 0);
}

static bool changes_annotation(const struct kubesim_change *change, const char *key)
{
    const char *before = kube_object_annotation(change->before, key);
    const char *after = kube_object_annotation(change->after, key);
    return (before || after) && !str_equal(before, after);
}

static bool changes_image(const struct kubesim_change *change, const char *list)
{
    const char *before = json_str(first_container(change->before, list), "image");
    return before && !str_equal(before, json_str(first_container(change->after, list), "image"));
}

bool judge_changes_request(const struct kubesim_change *change, const char *resource)
{
    const cJSON *before =
        json_path(first_container(change->before, "containers"), "resources", "requests", NULL);
    const cJSON *after =
        json_path(first_container(change->after, "containers"), "resources", "requests", NULL);
    return json_str(before, resource) && !str_equal(json_str(before, resource), json_str(after, resource));
}

void judge_change_in_place(struct judge *judge, const struct seen_set *set,
                           const struct kubesim_change *change, int64_t since_us)
{
    bool changes_checksum = changes_annotation(change, "checksum/config");
    const struct {
        bool changes;
        enum permission permission;
        const char *what;
    } rows[] = {
        {changes_image(change, "containers"), MAY_PATCH, "image"},
        {changes_image(change, "initContainers"), MAY_PATCH_INIT, "init image"},
        {changes_annotation(change, "note"), MAY_PATCH_ANNOTATION, "annotation"},
        {changes_checksum, MAY_PATCH_CHECKSUM, "checksum"},
        {judge_changes_request(change, "cpu"), MAY_RESIZE_CPU, "CPU request"},
        {judge_changes_request(change, "memory"), MAY_RESIZE_MEMORY, "memory request"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (rows[i].changes && !judge_was_permitted(set, since_us, rows[i].permission))
            judge_break(judge, 13, "the %s of %s is changed in place, which its settings do not allow",
                        rows[i].what, change->name);
    if (changes_checksum && !changes_image(change, "containers"))
        judge_break(judge, 13, "%s gets a new checksum, and its container does not restart", change->name);
}
