/* SPDX-License-Identifier: Apache-2.0
 *
 * Parses and checks the objects that --for names, and tells whether a filter covers an object.
 *
 * Example: `--for sts/db` becomes the kind StatefulSet and the name db. If db was adopted, it stands for
 * the NeoSet db too. */
#include "audit/load/objects.h"

#include "audit/load/record.h"
#include "kube/resource.h"

/* There is no discovery to ask, so this knows kubectl's names only for kinds that charts commonly render.
 * Returns NULL for any other kind. */
static const char *known_kind(const char *text)
{
    static const struct {
        const char *kind, *group, *plural, *short_name;
    } kinds[] = {
        {"ConfigMap", "", "configmaps", "cm"},
        {"CronJob", "batch", "cronjobs", "cj"},
        {"DaemonSet", "apps", "daemonsets", "ds"},
        {"Deployment", "apps", "deployments", "deploy"},
        {"HorizontalPodAutoscaler", "autoscaling", "horizontalpodautoscalers", "hpa"},
        {"Ingress", "networking.k8s.io", "ingresses", "ing"},
        {"NetworkPolicy", "networking.k8s.io", "networkpolicies", "netpol"},
        {"PodDisruptionBudget", "policy", "poddisruptionbudgets", "pdb"},
        {"Role", "rbac.authorization.k8s.io", "roles", NULL},
        {"RoleBinding", "rbac.authorization.k8s.io", "rolebindings", NULL},
        {"Service", "", "services", "svc"},
        {"ServiceAccount", "", "serviceaccounts", "sa"},
    };
    size_t length = strcspn(text, ".");
    CLEANUP_FREE char *name = xstrndup(text, length);
    const char *group = text[length] ? text + length + 1 : NULL;
    EACH (known, kinds, ARRAY_SIZE(kinds)) {
        bool has_name = strcasecmp(name, known->kind) == 0 || str_equal(name, known->plural) ||
                        str_equal(name, known->short_name);
        if (has_name && (!group || str_equal(group, known->group)))
            return known->kind;
    }
    enum kube_resource resource;
    if (kube_resource_by_name(name, &resource) < 0)
        return NULL;
    const struct kube_resource_info *info = kube_resource_info(resource);
    return !group || str_equal(group, info->group) ? info->kind : NULL;
}

int audit_parse_for(const char *text, struct audit_filter *filter, char **ret_memory, struct error **err)
{
    const char *slash = strchr(text, '/');
    if (!slash || slash == text || slash[1] == '\0' || strchr(slash + 1, '/'))
        return error_set(err, ERROR_USAGE,
                         "--for needs KIND/NAME, as in NeoSet/mysql or pod/mysql-3, not \"%s\"", text);
    char *memory = xstrdup(text);
    memory[slash - text] = '\0';
    filter->object = known_kind(memory) ?: memory;
    filter->name = memory + (slash - text) + 1;
    *ret_memory = memory;
    return 0;
}

bool audit_filter_has_objects(const struct audit_filter *filter)
{
    return filter->object || filter->object_count > 0;
}

struct audit_filter audit_filter_at(const struct audit_filter *filter, size_t index)
{
    struct audit_filter one = *filter;
    if (filter->object_count > 0) {
        one.object = filter->objects[index].kind;
        one.name = filter->objects[index].name;
        one.object_count = 0;
    }
    return one;
}

bool audit_filter_names(const struct audit_filter *filter, const char *kind, const char *name)
{
    EACH (object, filter->objects, filter->object_count)
        if (journal_object_matches(object->kind, kind) && str_equal(object->name, name))
            return true;
    return filter->object && journal_object_matches(filter->object, kind) && str_equal(filter->name, name);
}

/* A mistyped kind must not look like an object without history. A chart can render any kind, so one that a
 * journal has is accepted. */
int audit_check_objects(const struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    for (size_t i = 0; i < MAX(filter->object_count, 1); i++) {
        struct audit_filter one = audit_filter_at(filter, i);
        struct journal_entry_filter any = {.object = one.object, .name = one.name, .limit = 1};
        bool is_known = !one.object || known_kind(one.object);
        for (size_t j = 0; !is_known && j < audit->count; j++) {
            int r = journal_read_entries(audit->journals[j].reader, &any, record_take_found, &is_known, err);
            if (r < 0)
                return r;
        }
        if (!is_known)
            return error_set(
                err, ERROR_USAGE,
                "--for: unknown kind \"%s\", and no journal has such an object named %s: use neoset, pod, "
                "statefulset, pvc, gitlabcore, or a kind from `neoset-audit export steps`",
                one.object, one.name);
    }
    return 0;
}

struct namesakes {
    char *namespace;
    bool is_ambiguous, has_neoset, has_statefulset;
};

/* A StatefulSet's operation with steps is a resize, and not a recorder's history. */
static bool take_namesake(void *context, const struct journal_operation_record *operation)
{
    struct namesakes *found = context;
    bool is_neoset = str_equal(operation->object, "NeoSet");
    if (!is_neoset && (!record_has_pods(operation->object) || operation->steps > 0))
        return true;
    found->has_neoset |= is_neoset;
    found->has_statefulset |= !is_neoset;
    found->is_ambiguous |= found->namespace && !str_equal(found->namespace, operation->namespace);
    str_replace(&found->namespace, operation->namespace);
    return !found->is_ambiguous;
}

/* `neosetctl adopt` turns a StatefulSet into a NeoSet of the same name, and its user means both. Across
 * namespaces, equal names prove nothing. */
int audit_follow_adoption(const struct audit *audit, struct audit_filter *filter,
                          struct audit_object both[static 2], struct error **err)
{
    if (!audit_records_statefulsets(audit) || !record_has_pods(filter->object))
        return 0;
    const struct journal_operation_filter named = {.name = filter->name, .namespace = filter->namespace};
    struct namesakes found = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++)
        r = journal_read_operations(audit->journals[i].reader, &named, take_namesake, &found, err);
    free(found.namespace);
    if (r < 0 || !found.has_neoset || !found.has_statefulset || found.is_ambiguous)
        return r;
    both[0] = (struct audit_object){"StatefulSet", filter->name};
    both[1] = (struct audit_object){"NeoSet", filter->name};
    filter->objects = both;
    filter->object_count = 2;
    filter->object = filter->name = NULL;
    return 0;
}

struct audit_filter filter_operations_in(const struct audit_filter *filter)
{
    struct audit_filter operations = *filter;
    operations.kind = filter->operation_kind;
    operations.outcome = operations.operation_kind = NULL;
    operations.limit = 0;
    operations.overlaps = true;
    return operations;
}

bool filter_covers(const struct audit_filter *filter, const char *owner, const char *kind, const char *name)
{
    if (!audit_filter_has_objects(filter) || (name && audit_filter_names(filter, kind, name)))
        return true;
    size_t length = strcspn(owner, "/");
    CLEANUP_FREE char *owner_kind = xstrndup(owner, length);
    return owner[length] && audit_filter_names(filter, owner_kind, owner + length + 1);
}
