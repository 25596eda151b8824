/* SPDX-License-Identifier: Apache-2.0
 *
 * A new warning is a function and a row of the table at the end, and a row in
 * deploy/docs/reference/migrating.md. */
#include "ctl/shared/other_tools/internal.h"

#include "neoset/model/cache/object.h"
#include "neoset/model/rules/selector.h"
#include "neoset/model/rules/turn.h"

#define SAFE_TO_EVICT "cluster-autoscaler.kubernetes.io/safe-to-evict"

static const struct kube_resource_info roles = {"Role", "rbac.authorization.k8s.io", "v1", "roles", true};
static const struct kube_resource_info services = {"Service", "", "v1", "services", true};
static const struct kube_resource_info vertical_autoscalers = {"VerticalPodAutoscaler", "autoscaling.k8s.io",
                                                               "v1", "verticalpodautoscalers", true};

static const cJSON *template_of(const cJSON *set)
{
    return json_get(set, "spec", "template");
}

static const cJSON *pod_labels(const cJSON *set)
{
    return json_get(template_of(set), "metadata", "labels");
}

static bool has_members(const cJSON *node)
{
    return node && node->child;
}

/* A manifest without spec.replicas may leave it to an autoscaler, which can set any number. */
static bool may_have_several_pods(const cJSON *set)
{
    return json_int64_or(json_get(set, "spec"), "replicas", 2) > 1;
}

/* --- the checks. Each returns what is wrong, or NULL. --------------------------------------------------- */

static const char *reloader_annotation(const cJSON *object)
{
    JSON_EACH (annotation, json_get(object, "metadata", "annotations")) {
        const char *key = annotation->string, *value = cJSON_GetStringValue(annotation);
        if (!key || !strstr(key, "reloader.stakater.com/"))
            continue;
        bool asks_for_restarts =
            str_ends_with(key, "/auto") || str_ends_with(key, "/search") || str_ends_with(key, "/reload");
        if (asks_for_restarts && value && !str_equal(value, "false"))
            return key;
    }
    return NULL;
}

static char *check_reloader(struct other_tools *, const cJSON *set)
{
    const char *key = reloader_annotation(set) ?: reloader_annotation(template_of(set));
    return key ? xasprintf(
                     "Reloader ignores %s on NeoSet %s, so a changed ConfigMap or Secret restarts no pod",
                     key, kube_object_name(set))
               : NULL;
}

static char *check_downscaler(struct other_tools *, const cJSON *set)
{
    JSON_EACH (annotation, json_get(set, "metadata", "annotations"))
        if (str_starts_with(annotation->string, "downscaler/") &&
            !str_equal(annotation->string, "downscaler/exclude"))
            return xasprintf("kube-downscaler ignores %.317s on NeoSet %s, so it scales the set neither down "
                             "nor back up",
                             annotation->string, kube_object_name(set));
    return NULL;
}

/* Whether a key needs no warning of an unknown tool. That is so if its prefix, or a parent domain of it,
 * belongs to a tool that has a check of its own here, works with any kind, or only describes or lints the
 * object. */
static bool has_known_prefix(const char *key)
{
    static const char *const domains[] = {
        "reloader.stakater.com",
        "downscaler",
        "apps.neo.io",
        "kubernetes.io",
        "k8s.io",
        "helm.sh",
        "fluxcd.io",
        "argocd.argoproj.io",
        "kapp.k14s.io",
        "checksum",
        "prometheus.io",
        "kube-linter.io",
        "kube-score",
        "polaris.fairwinds.com",
        "checkov.io",
    };
    CLEANUP_FREE char *prefix = xasprintf(".%.*s", (int)strcspn(key, "/"), key);
    EACH (domain, domains, ARRAY_SIZE(domains)) {
        CLEANUP_FREE char *suffix = xasprintf(".%s", *domain);
        if (str_ends_with(prefix, suffix))
            return true;
    }
    return false;
}

/* The pod template's annotations reach the pods as before, so only the set's own count. */
static char *check_other_annotations(struct other_tools *, const cJSON *set)
{
    enum { NAMED_MAX = 10, TEXT_BYTES_MAX = 4096 };
    CLEANUP_BUF struct buf keys = BUF_INIT(TEXT_BYTES_MAX);
    int count = 0;
    JSON_EACH (annotation, json_get(set, "metadata", "annotations")) {
        const char *key = annotation->string;
        if (key && strchr(key, '/') && !has_known_prefix(key) && count++ < NAMED_MAX)
            buf_addf(&keys, "%s%.317s", count > 1 ? ", " : "", key);
    }
    if (count > NAMED_MAX)
        buf_addf(&keys, " and %d more", count - NAMED_MAX);
    return count > 0 ? xasprintf("another tool may ignore its annotations on NeoSet %s: %s",
                                 kube_object_name(set), buf_text(&keys))
                     : NULL;
}

static bool evicts_pods_of(const cJSON *autoscaler, const cJSON *set)
{
    const cJSON *target = json_get(autoscaler, "spec", "targetRef");
    const char *kind = json_str(target, "kind");
    const char *mode = json_str(autoscaler, "spec", "updatePolicy", "updateMode");
    /* In these modes a VerticalPodAutoscaler leaves running pods alone. */
    if (IS_ONE_OF(mode, "Off", "Initial"))
        return false;
    if (!str_equal(kind, "NeoSet") && !str_equal(kind, "StatefulSet"))
        return false;
    return kube_object_name(autoscaler) && str_equal(json_str(target, "name"), kube_object_name(set));
}

static bool budget_selects(const cJSON *budget, const cJSON *set)
{
    const cJSON *selector = json_get(budget, "spec", "selector");
    return cJSON_IsObject(selector) && other_tools_selects(selector, pod_labels(set));
}

cJSON *other_tools_budgets(struct other_tools *tools, const cJSON *set)
{
    const struct kube_resource_info *kind = kube_resource_info(KUBE_BUDGET);
    if (!other_tools_objects(tools, kind, kube_object_namespace(set)))
        return NULL;
    CLEANUP_FREE const cJSON **budgets = other_tools_candidates(tools, kind, set, pod_labels(set));
    cJSON *names = json_new_array();
    for (size_t i = 0; budgets[i] && cJSON_GetArraySize(names) < 2; i++) {
        const char *name = kube_object_name(budgets[i]);
        if (name && !json_has_str(names, name) && budget_selects(budgets[i], set))
            json_append_str(names, name);
    }
    return names;
}

static char *check_vertical_autoscaler(struct other_tools *tools, const cJSON *set)
{
    const cJSON *autoscaler = may_have_several_pods(set)
                                  ? other_tools_find(tools, &vertical_autoscalers, set, evicts_pods_of)
                                  : NULL;
    CLEANUP_JSON cJSON *budgets = autoscaler ? other_tools_budgets(tools, set) : NULL;
    if (!budgets || budgets->child)
        return NULL;
    return xasprintf("VerticalPodAutoscaler %s may evict all pods of NeoSet %s at once",
                     kube_object_name(autoscaler), kube_object_name(set));
}

static char *check_budget(struct other_tools *tools, const cJSON *set)
{
    const struct kube_resource_info *budgets = kube_resource_info(KUBE_BUDGET);
    const char *name = json_str(set, "spec", "updateStrategy", "podDisruptionBudget");
    const char *namespace = kube_object_namespace(set);
    const cJSON *all = name && *name ? other_tools_objects(tools, budgets, namespace) : NULL;
    /* Manifests without any PodDisruptionBudget or Service may be only a part of the application. */
    if (!all ||
        (!tools->server && !all->child && !has_members(other_tools_objects(tools, &services, namespace))))
        return NULL;
    const char *selecting = kube_object_name(other_tools_find(tools, budgets, set, budget_selects));
    if (str_equal(selecting, name))
        return NULL;
    const cJSON *named = kube_object_find(all, name);
    if (budget_selects(named, set))
        return NULL;
    const char *absent = tools->server ? "is missing" : "is not in the input";
    return xasprintf("PodDisruptionBudget %s %s, and rollouts of NeoSet %s wait until it %s%s%s", name,
                     named ? "does not match the pod template's labels" : absent, kube_object_name(set),
                     named ? "selects the pods" : "exists",
                     selecting ? "; the one that selects its pods is " : "", selecting ? selecting : "");
}

static char *check_second_budget(struct other_tools *tools, const cJSON *set)
{
    CLEANUP_JSON cJSON *names = other_tools_budgets(tools, set);
    if (cJSON_GetArraySize(names) < 2)
        return NULL;
    return xasprintf("PodDisruptionBudgets %s and %s both select the pods of NeoSet %s, so the API server "
                     "refuses to evict them and a drain fails",
                     names->child->valuestring, names->child->next->valuestring, kube_object_name(set));
}

static const char *unquoted_variable(const cJSON *container)
{
    JSON_EACH (variable, json_get(container, "env")) {
        const cJSON *value = json_get(variable, "value");
        if (value && !cJSON_IsNull(value) && !cJSON_IsString(value))
            return json_str(variable, "name");
    }
    return NULL;
}

/* The CRD does not type a variable's value, so the mistake would show only in the next rollout. */
static char *check_hook_variables(struct other_tools *, const cJSON *set)
{
    JSON_EACH (hook, json_get(set, "spec", "hooks")) {
        const char *name = unquoted_variable(hook);
        JSON_EACH (container, json_get(hook, "template", "spec", "containers"))
            name = name ? name : unquoted_variable(container);
        if (name && hook->string)
            return xasprintf("the value of %s in the %s hook of NeoSet %s is not a string, so the API server "
                             "refuses the hook's pod",
                             name, hook->string, kube_object_name(set));
    }
    return NULL;
}

static char *check_network_policy(struct other_tools *tools, const cJSON *set)
{
    JSON_EACH (hook, json_get(set, "spec", "hooks")) {
        const char *policy =
            hook->string && has_members(hook) ? other_tools_policy_that_blocks(tools, set, hook) : NULL;
        if (policy)
            return xasprintf("NetworkPolicy %s keeps the %s hook from the pods of NeoSet %s. The hook's pod "
                             "has the label " NEOSET_HOOK_LABEL "=%s",
                             policy, hook->string, kube_object_name(set), kube_object_name(set));
    }
    return NULL;
}

static char *check_order(struct other_tools *tools, const cJSON *set)
{
    const char *own = kube_object_name(set);
    CLEANUP_JSON cJSON *group = order_group(json_get(set, "spec", "updateStrategy", "order"), own);
    JSON_EACH (name, group) {
        const cJSON *all =
            other_tools_objects(tools, kube_resource_info(KUBE_NEOSET), kube_object_namespace(set));
        if (all && !str_equal(name->valuestring, own) && !kube_object_find(all, name->valuestring))
            return xasprintf("NeoSet %s %s, and rollouts of NeoSet %s wait until it exists",
                             name->valuestring, tools->server ? "is missing" : "is not in the output", own);
    }
    return NULL;
}

static char *check_rollout_operator(struct other_tools *tools, const cJSON *set)
{
    if (!kube_object_label(set, ROLLOUT_GROUP_LABEL) ||
        !str_equal(json_str(set, "spec", "updateStrategy", "type"), "OnDelete"))
        return NULL;
    CLEANUP_FREE char *order = other_tools_zone_order(tools, set);
    return xasprintf("Grafana's rollout-operator ignores the label rollout-group on NeoSet %s, so under "
                     "OnDelete no upgrade reaches its pods, although the set is Ready. Give each zone "
                     "--patch 'spec: {updateStrategy: {type: RollingUpdate%s%s}}'",
                     kube_object_name(set), order ? ", order: " : "", order ? order : "");
}

static char *check_unordered_zone(struct other_tools *tools, const cJSON *set)
{
    const cJSON *strategy = json_get(set, "spec", "updateStrategy");
    CLEANUP_JSON cJSON *group = order_group(json_get(strategy, "order"), kube_object_name(set));
    if (!kube_object_label(set, ROLLOUT_GROUP_LABEL) || has_members(group) ||
        str_equal(json_str(strategy, "type"), "OnDelete"))
        return NULL;
    CLEANUP_FREE char *order = other_tools_zone_order(tools, set);
    return order ? xasprintf("NeoSet %s rolls out at the same time as the other zones of its rollout-group, "
                             "because it lacks spec.updateStrategy.order: %s",
                             kube_object_name(set), order)
                 : NULL;
}

/* Whether the Role, which grants access to StatefulSets, is meant for this set and lacks NeoSets. A Role for
 * all StatefulSets may be meant for people, so it counts only if it names the set or is deployed with it. */
static bool expects_statefulset(const cJSON *role, const cJSON *set)
{
    const char *release = kube_object_annotation(role, "meta.helm.sh/release-name");
    bool is_manifest = !kube_object_uid(role);
    bool is_related =
        is_manifest ||
        (release && str_equal(release, kube_object_annotation(set, "meta.helm.sh/release-name")));
    JSON_EACH (rule, json_get(role, "rules")) {
        if (other_tools_rule_lists(rule, "neosets"))
            return false;
        is_related |= json_has_str(json_get(rule, "resourceNames"), kube_object_name(set));
    }
    return is_related;
}

static char *check_role(struct other_tools *tools, const cJSON *set)
{
    const char *role = kube_object_name(other_tools_find(tools, &roles, set, expects_statefulset));
    return role ? xasprintf("Role %s gives access to StatefulSet %s, which a program will not find once it "
                            "is a NeoSet",
                            role, kube_object_name(set))
                : NULL;
}

static bool service_selects(const cJSON *service, const cJSON *set)
{
    const cJSON *labels = json_get(service, "spec", "selector");
    CLEANUP_JSON cJSON *selector = json_new_object();
    if (labels)
        json_add_item(selector, "matchLabels", json_copy(labels));
    return selector_matches(selector, pod_labels(set));
}

/* The scheduler spreads pods by default only if a Service or a built-in workload selects them. A NeoSet is
 * neither, so without a Service or constraints of their own, its pods are not spread. */
static char *check_spreading(struct other_tools *tools, const cJSON *set)
{
    const cJSON *pod = json_get(template_of(set), "spec");
    if (!may_have_several_pods(set) || has_members(json_get(pod, "topologySpreadConstraints")) ||
        has_members(json_get(pod, "affinity", "podAntiAffinity")))
        return NULL;
    const cJSON *all = other_tools_objects(tools, &services, kube_object_namespace(set));
    /* Manifests without any Service may be only a part of the application. */
    if (!all || (!tools->server && !all->child) || other_tools_find(tools, &services, set, service_selects))
        return NULL;
    return xasprintf(
        "no Service selects the pods of NeoSet %s, so the scheduler may put them all on one node",
        kube_object_name(set));
}

static char *check_cluster_autoscaler(struct other_tools *tools, const cJSON *set)
{
    if (kube_object_annotation(template_of(set), SAFE_TO_EVICT) ||
        !other_tools_config_map(tools, "kube-system", "cluster-autoscaler-status"))
        return NULL;
    return xasprintf("by default, the cluster autoscaler never removes a node that has a pod of NeoSet %s",
                     kube_object_name(set));
}

static char *check_on_delete(struct other_tools *, const cJSON *set)
{
    const cJSON *strategy = json_get(set, "spec", "updateStrategy");
    const cJSON *after = json_get(set, "spec", "hooks", "afterUpdate");
    const char *unused = NULL;
    if (has_members(json_get(set, "spec", "hooks", "beforeUpdate")))
        unused = "hooks.beforeUpdate";
    else if (has_members(after) && !json_bool_or(after, "afterReplacement", false))
        unused = "hooks.afterUpdate";
    else if (has_members(json_get(strategy, "primary")))
        unused = "updateStrategy.primary";
    if (!unused || !str_equal(json_str(strategy, "type"), "OnDelete"))
        return NULL;
    return xasprintf("NeoSet %s has the update strategy OnDelete, so spec.%s does not apply to its updates",
                     kube_object_name(set), unused);
}

/* --- the table ------------------------------------------------------------------------------------------ */

static const struct {
    char *(*check)(struct other_tools *tools, const cJSON *set);
    const char *remedy;
} table[] = {
    {check_rollout_operator, "Or leave the zones StatefulSets"},
    {check_unordered_zone, "Give each zone that order, as with --patch"},
    {check_order, "Convert or adopt that set too, or correct spec.updateStrategy.order"},
    {check_role, "Check what uses the Role. If it restarts or scales the pods, as for a new certificate, do "
                 "that another way or keep the StatefulSet"},
    {check_budget,
     "Deploy it with a selector for these pods, or correct spec.updateStrategy.podDisruptionBudget"},
    {check_second_budget, "Remove one, or narrow its selector"},
    {check_hook_variables, "Put the value in quotes"},
    {check_network_policy, "Allow that traffic in a NetworkPolicy, or give the hook labels that one allows"},
    {check_reloader,
     "Use a checksum/* annotation on the pod template or hashed names, or run `neosetctl restart`"},
    {check_downscaler, "Scale on a schedule with a tool that takes any kind, such as `kubectl scale` in a "
                       "CronJob, and restore the replicas of a set that is scaled down now"},
    {check_other_annotations, "Check that the tool supports custom resources"},
    {check_vertical_autoscaler, "Add a PodDisruptionBudget that selects the pods"},
    {check_spreading, "Add the headless Service, or topologySpreadConstraints"},
    {check_cluster_autoscaler,
     "Annotate the pod template with " SAFE_TO_EVICT ": \"true\", or \"false\" to keep the nodes"},
    {check_on_delete, "Set spec.updateStrategy.type to RollingUpdate or InPlace"},
};

void other_tools_warn(struct other_tools *tools, const cJSON *set)
{
    PRE(kube_object_name(set));
    if (!tools->cache)
        tools->cache = json_new_object();
    EACH (tool, table, ARRAY_SIZE(table)) {
        CLEANUP_FREE char *problem = tool->check(tools, set);
        if (problem)
            warnings_printf(&tools->warnings, "%s. %s", problem, tool->remedy);
    }
}

/* --- GitOps --------------------------------------------------------------------------------------------- */

static const struct {
    const char *manager, *tool, *when;
} gitops[] = {
    {"argocd", "Argo CD", "at its next sync, or at once with self-heal"},
    {"kustomize-controller", "Flux", "at its next reconciliation"},
    {"helm-controller", "Flux", "at the next upgrade, or sooner with drift detection"},
};

void other_tools_warn_of_gitops(struct ctl_server *server, const cJSON *set)
{
    JSON_EACH (entry, json_get(set, "metadata", "managedFields")) {
        EACH (gitop, gitops, ARRAY_SIZE(gitops)) {
            if (!str_starts_with(json_str(entry, "manager"), gitop->manager) ||
                !json_get(entry, "fieldsV1", "f:spec", "f:template", "f:spec"))
                continue;
            warnings_printf(
                &server->warnings,
                "%s manages the pod template of NeoSet %s, and reverts this change %s. Make the same "
                "change in Git",
                gitop->tool, kube_object_name(set), gitop->when);
        }
    }
}
