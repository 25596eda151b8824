/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/known_fields.h"

/* The object at a path that begins with "spec", or NULL. */
static const cJSON *find_object(const cJSON *spec, const char *path)
{
    for (const char *dot = strchr(path, '.'); dot; dot = strchr(dot + 1, '.')) {
        CLEANUP_FREE char *key = xstrndup(dot + 1, strcspn(dot + 1, "."));
        spec = json_get(spec, key);
    }
    return cJSON_IsObject(spec) ? spec : NULL;
}

char *kube_unknown_field(const cJSON *spec, const struct kube_known_fields *objects, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const cJSON *member = NULL;
        cJSON_ArrayForEach (member, find_object(spec, objects[i].path)) {
            CLEANUP_FREE char *word = xasprintf(" %s ", member->string);
            if (!cJSON_IsNull(member) && !strstr(objects[i].members, word))
                return xasprintf("%s.%.100s", objects[i].path, member->string);
        }
    }
    return NULL;
}
