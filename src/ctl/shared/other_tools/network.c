/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether NetworkPolicies keep a hook's pod from the set's pods. The hook needs egress, and the set's pods
 * need ingress. Each is open until a policy selects the pod, and then needs a rule in any such policy. What
 * the manifests do not show, such as a pod's address or a namespace's labels, counts as allowed. */
#include "ctl/shared/other_tools/internal.h"

#include "neoset/model/bodies/helper_pod.h"
#include "neoset/model/cache/object.h"

static const struct kube_resource_info policies = {"NetworkPolicy", "networking.k8s.io", "v1",
                                                   "networkpolicies", true};

/* The hook's connection, seen from one of its two pods. */
struct traffic {
    const char *type, *rules, *peers; /* as a policy spells this direction */
    const cJSON *labels, *peer_labels;
    const cJSON *set;
    const cJSON *ports; /* of the container that the hook inherits from, or NULL */
};

static bool allows_peer(const cJSON *peer, const struct traffic *traffic)
{
    const char *own = kube_object_namespace(traffic->set);
    const char *namespace = json_str(peer, "namespaceSelector", "matchLabels", "kubernetes.io/metadata.name");
    if (namespace && own && !str_equal(namespace, own))
        return false;
    return other_tools_selects(json_get(peer, "podSelector"), traffic->peer_labels);
}

static bool allows_port(const cJSON *allowed, const struct traffic *traffic)
{
    const char *name = json_str(allowed, "port");
    int64_t first = json_int64_or(allowed, "port", 0);
    int64_t last = json_int64_or(allowed, "endPort", first > 0 ? first : INT64_MAX);
    JSON_EACH (port, traffic->ports) {
        int64_t number = json_int64_or(port, "containerPort", 0);
        if (name ? str_equal(name, json_str(port, "name")) : first <= number && number <= last)
            return true;
    }
    return cJSON_GetArraySize(traffic->ports) == 0;
}

/* An empty list of peers or ports allows all. */
static bool list_allows(const cJSON *list, bool (*allows)(const cJSON *item, const struct traffic *traffic),
                        const struct traffic *traffic)
{
    return cJSON_GetArraySize(list) == 0 || JSON_ANY(item, list, allows(item, traffic));
}

static bool applies(const cJSON *spec, const struct traffic *traffic)
{
    const cJSON *types = json_get(spec, "policyTypes");
    bool is_default =
        str_equal(traffic->type, "Ingress") || cJSON_GetArraySize(json_get(spec, traffic->rules)) > 0;
    return (cJSON_GetArraySize(types) > 0 ? json_has_str(types, traffic->type) : is_default) &&
           other_tools_selects(json_get(spec, "podSelector"), traffic->labels);
}

static const char *blocking_policy(struct other_tools *tools, const struct traffic *traffic)
{
    CLEANUP_FREE const cJSON **candidates =
        other_tools_candidates(tools, &policies, traffic->set, traffic->labels);
    const char *name = NULL;
    for (size_t i = 0; candidates[i]; i++) {
        const cJSON *spec = json_get(candidates[i], "spec");
        if (!applies(spec, traffic))
            continue;
        JSON_EACH (rule, json_get(spec, traffic->rules))
            if (list_allows(json_get(rule, traffic->peers), allows_peer, traffic) &&
                list_allows(json_get(rule, "ports"), allows_port, traffic))
                return NULL;
        name = name ? name : kube_object_name(candidates[i]);
    }
    return name;
}

const char *other_tools_policy_that_blocks(struct other_tools *tools, const cJSON *set, const cJSON *hook)
{
    const cJSON *template = json_get(set, "spec", "template");
    const cJSON *members = json_get(template, "metadata", "labels");
    const char *container = json_str(hook, "fromContainer");
    const cJSON *own = json_get(container ? hook : json_get(hook, "template", "metadata"), "labels");
    CLEANUP_JSON cJSON *labels = cJSON_IsObject(own) ? json_copy(own) : json_new_object();
    json_set_str(labels, NEOSET_HOOK_LABEL, kube_object_name(set));
    const cJSON *ports =
        container ? json_get(helper_find_container(json_get(template, "spec"), "name", container), "ports")
                  : NULL;
    const struct traffic ingress = {"Ingress", "ingress", "from", members, labels, set, ports};
    const struct traffic egress = {"Egress", "egress", "to", labels, members, set, ports};
    return blocking_policy(tools, &ingress) ?: blocking_policy(tools, &egress);
}
