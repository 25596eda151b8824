/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/discovery.h"

#include "env/url.h"

struct kube_discovery {
    enum kube_resource resource;
    kube_discover_done *discovered;
    void *context;
};

int kube_version_minor(const cJSON *version)
{
    /* Managed clusters append a "+". */
    const char *text = json_str(version, "minor");
    return text ? (int)MIN(strtoul(text, NULL, 10), (unsigned long)INT16_MAX) : 0;
}

char *kube_discovery_path(const char *api_version)
{
    const char *slash = strchr(api_version, '/');
    if (!slash) {
        CLEANUP_FREE char *version = url_escape(api_version);
        return xasprintf("/api/%s", version);
    }
    CLEANUP_FREE char *group_name = xstrndup(api_version, (size_t)(slash - api_version));
    CLEANUP_FREE char *group = url_escape(group_name);
    CLEANUP_FREE char *version = url_escape(slash + 1);
    return xasprintf("/apis/%s/%s", group, version);
}

int kube_discovery_find(const cJSON *list, const char *api_version, const char *kind, enum kube_resource *ret)
{
    const char *slash = strchr(api_version, '/');
    CLEANUP_FREE char *group = xstrndup(api_version, slash ? (size_t)(slash - api_version) : 0);
    struct kube_resource_info info = {
        .kind = kind, .group = group, .version = slash ? slash + 1 : api_version};
    if (!kind || !*kind || !*info.version)
        return -ERROR_NOT_FOUND;
    JSON_EACH (resource, json_get(list, "resources")) {
        info.plural = json_str(resource, "name");
        info.namespaced = json_bool_or(resource, "namespaced", false);
        /* A subresource such as "pods/status" has the same kind. */
        if (info.plural && *info.plural && !strchr(info.plural, '/') &&
            str_equal(json_str(resource, "kind"), kind))
            return kube_resource_intern(&info, ret);
    }
    return -ERROR_NOT_FOUND;
}

static enum kube_served read_served(const struct kube_answer *answer, enum kube_resource resource)
{
    if (answer->outcome == KUBE_OK) {
        CLEANUP_FREE char *version = kube_resource_api_version(resource);
        int result =
            kube_discovery_find(answer->body, version, kube_resource_info(resource)->kind, &resource);
        return result == 0 ? KUBE_SERVED : KUBE_NOT_SERVED;
    }
    return answer->http == 404 && !answer->stranger ? KUBE_NOT_SERVED : KUBE_SERVED_UNKNOWN;
}

static void on_discovered(void *context, const struct kube_answer *answer)
{
    CLEANUP_FREE struct kube_discovery *discovery = context;
    enum kube_resource resource = discovery->resource;
    CLEANUP_FREE char *version = kube_resource_api_version(resource);
    CLEANUP_FREE char *sentence = NULL;
    enum kube_served served = read_served(answer, resource);
    if (served == KUBE_SERVED_UNKNOWN) {
        CLEANUP_FREE char *what = xasprintf("API discovery failed for %s", version);
        sentence = kube_answer_sentence(answer, what);
    } else if (served == KUBE_NOT_SERVED && resource == KUBE_NEOSET) {
        sentence = xasprintf("the NeoSet CRD is not installed (%s); install neoset's Helm chart, or without "
                             "Helm apply /usr/share/neoset/crd.yaml",
                             version);
    } else if (served == KUBE_NOT_SERVED) {
        sentence =
            xasprintf("the API server does not serve %s (%s)", kube_resource_info(resource)->plural, version);
    }
    discovery->discovered(discovery->context, served, sentence);
}

void kube_discover(struct kube_client *client, enum kube_resource resource, int64_t timeout_us,
                   kube_discover_done *done, void *context)
{
    PRE(client && done);
    CLEANUP_FREE char *path = kube_resource_root(resource);
    struct kube_discovery *discovery = xcalloc(1, sizeof(*discovery));
    *discovery = (struct kube_discovery){.resource = resource, .discovered = done, .context = context};
    (void)kube_get(client, path, timeout_us, on_discovered, discovery);
}
