/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/any_object.h"

int ctl_get_any(struct ctl_server *server, const char *group, const char *kind, const char *namespace,
                const char *name, cJSON **ret, struct error **err)
{
    CLEANUP_FREE char *what = xasprintf("%s %s", kind, name);
    CLEANUP_FREE char *path = *group ? xasprintf("/apis/%s", group) : xstrdup("/api");
    CLEANUP_JSON cJSON *versions = NULL, *resources = NULL;
    int r = *group ? ctl_get(server, path, what, &versions, err) : 0;
    const char *version = json_str(versions, "preferredVersion", "version") ?: "v1";
    CLEANUP_FREE char *base = xasprintf("%s/%s", path, version);
    if (r == 0)
        r = ctl_get(server, base, what, &resources, err);
    struct kube_resource_info info = {
        .kind = kind, .group = group, .version = version, .namespaced = namespace != NULL};
    JSON_EACH (resource, json_get(resources, "resources"))
        if (!info.plural && str_equal(json_str(resource, "kind"), kind))
            info.plural = json_str(resource, "name");
    enum kube_resource found = KUBE_POD;
    if (r == 0 && (!info.plural || kube_resource_intern(&info, &found) < 0))
        r = error_set(err, ERROR_NOT_FOUND, "the cluster does not serve the kind of %s", what);
    if (r < 0)
        return r;
    CLEANUP_FREE char *object_path = kube_path(found, namespace, name, NULL);
    return ctl_get(server, object_path, what, ret, err);
}
