/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/related.h"

#include "kube/object.h"

typedef bool name_test(const char *name, const char *wanted);

static bool has_or_mounts(const cJSON *object, name_test *matches, const char *wanted)
{
    const char *name = kube_object_name(object);
    if (name && matches(name, wanted))
        return true;
    JSON_EACH (volume, json_get(object, "spec", "volumes")) {
        const char *claim = json_str(volume, "persistentVolumeClaim", "claimName");
        if (claim && matches(claim, wanted))
            return true;
    }
    return false;
}

/* A pod is named SET-ORDINAL, and a PVC TEMPLATE-SET-ORDINAL. */
static bool is_named_after_set(const char *name, const char *set)
{
    const char *dash = strrchr(name, '-');
    size_t length = strlen(set);
    if (!dash || (size_t)(dash - name) < length)
        return false;
    const char *start = dash - length;
    return str_starts_with(start, set) && (start == name || start[-1] == '-');
}

bool volume_is_related_to_set(const cJSON *object, const void *set_name)
{
    return has_or_mounts(object, is_named_after_set, set_name);
}

static bool has_stem_in(const char *name, const char *names)
{
    const char *dash = strrchr(name, '-');
    return memmem(names, strlen(names), name, dash ? (size_t)(dash - name) + 1 : strlen(name)) != NULL;
}

bool volume_is_related_to_claims(const cJSON *object, const void *names)
{
    return has_or_mounts(object, has_stem_in, names);
}
