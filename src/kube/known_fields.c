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
    EACH (object, objects, count) {
        JSON_EACH (member, find_object(spec, object->path)) {
            CLEANUP_FREE char *word = xasprintf(" %s ", member->string);
            if (!cJSON_IsNull(member) && !strstr(object->members, word))
                return xasprintf("%s.%.100s", object->path, member->string);
        }
    }
    return NULL;
}
