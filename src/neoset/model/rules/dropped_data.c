/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/dropped_data.h"

#include "neoset/model/cache/object_read.h"

/* The lists of a container that name volumes, and the field that has the path in each. */
static const struct {
    const char *list, *path;
} uses[] = {{"volumeMounts", "mountPath"}, {"volumeDevices", "devicePath"}};

static cJSON *parse(const char *text)
{
    cJSON *template = NULL;
    (void)json_parse(text, strlen(text), &template, NULL);
    return template;
}

/* Which mounts of the old template count. A template is refused if it loses the data by any of these. */
enum counted {
    /* All pods share a PVC that the template names, as for backups. Keeping it keeps no pod's own data. */
    ONLY_CLAIM_TEMPLATES,
    /* A container that only reads the data is not the database, even if it is listed first. */
    ONLY_WRITABLE,
    EVERY_PVC,
};

/* "the claim template data" or "the PVC orders", or NULL if the volume does not count. The caller frees it.
 */
static char *name_data(const struct cached_set *set, const cJSON *template, const char *volume,
                       enum counted counted)
{
    EACH (claim_template, set->claim_templates, set->claim_template_count)
        if (str_equal(claim_template->name, volume))
            return xasprintf("the claim template %s", volume);
    if (counted == ONLY_CLAIM_TEMPLATES)
        return NULL;
    const cJSON *source = object_find_item(json_get(template, "spec", "volumes"), "name", volume);
    const char *claim = json_str(source, "persistentVolumeClaim", "claimName");
    return claim ? xasprintf("the PVC %s", claim) : NULL;
}

/* A volume that has moved to another path, or has left its path to another volume, was changed on purpose. A
 * list that was replaced by mistake has neither the name nor the path. */
static bool keeps_mount(const cJSON *container, const char *volume, const char *path)
{
    EACH (use, uses, ARRAY_SIZE(uses)) {
        const cJSON *mounts = json_get(container, use->list);
        if (object_find_item(mounts, "name", volume) || (path && object_find_item(mounts, use->path, path)))
            return true;
    }
    return false;
}

/* A container whose name is gone may have been renamed, so then any container can be its successor. */
static bool successor_keeps_mount(const cJSON *containers, const char *name, const char *volume,
                                  const char *path)
{
    const cJSON *same = object_find_item(containers, "name", name);
    if (same)
        return keeps_mount(same, volume, path);
    return JSON_ANY(container, containers, keeps_mount(container, volume, path));
}

static char *find_dropped(const struct cached_set *set, const cJSON *old, const cJSON *new,
                          enum counted counted)
{
    const cJSON *new_containers = json_get(new, "spec", "containers");
    CLEANUP_FREE char *dropped = NULL;
    JSON_EACH (container, json_get(old, "spec", "containers")) {
        const char *name = json_str(container, "name");
        EACH (use, uses, ARRAY_SIZE(uses)) {
            JSON_EACH (mount, json_get(container, use->list)) {
                if (counted == ONLY_WRITABLE && json_bool_or(mount, "readOnly", false))
                    continue;
                const char *volume = json_str(mount, "name");
                CLEANUP_FREE char *data = name && volume ? name_data(set, old, volume, counted) : NULL;
                if (!data)
                    continue;
                if (successor_keeps_mount(new_containers, name, volume, json_str(mount, use->path)))
                    return NULL;
                dropped =
                    dropped
                        ?: xasprintf("the new template does not mount %s in the container %s", data, name);
            }
        }
        /* A container that was removed may have been a sidecar. Then the next one with a PVC decides. */
        if (dropped && object_find_item(new_containers, "name", name))
            break;
    }
    return STEAL(dropped);
}

char *dropped_data_describe(const struct cached_set *set, const char *from, const char *to)
{
    CLEANUP_JSON cJSON *old = parse(from), *new = parse(to);
    return find_dropped(set, old, new, ONLY_CLAIM_TEMPLATES)
               ?: find_dropped(set, old, new, ONLY_WRITABLE) ?: find_dropped(set, old, new, EVERY_PVC);
}
