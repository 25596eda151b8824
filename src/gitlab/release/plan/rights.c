/* SPDX-License-Identifier: Apache-2.0
 *
 * A rules review names no role, but lists each rule once for every binding that grants it. A permission
 * therefore comes from another role if it is listed more often than the controller's own role is bound.
 * tests/unit/release/test_rights.c compares the tables with deploy/. */
#include "gitlab/release/plan/rights.h"

/* A role is recognized by a patch permission that it cannot work without, and that no release needs. */
struct own_role {
    const char *group;
    const char *resource;
    bool is_by_name;
};

static const struct own_role controller_role = {"", "pods/status", false};
static const struct own_role lease_role = {"coordination.k8s.io", "leases", true};
static const struct own_role gitlabcore_role = {"apps.gitlab.com", "gitlabsecrets/status", false};

static const struct own_kind {
    const char *group;
    const char *plural;
    const struct own_role *role;
    bool creates; /* all of them patch */
    bool is_shared;
} own_kinds[] = {
    {"apps.neo.io", "neosets", &controller_role, .creates = false},
    {"", "pods", &controller_role, .creates = true, .is_shared = true},
    {"", "persistentvolumeclaims", &controller_role, .creates = true, .is_shared = true},
    {"", "events", &controller_role, .creates = true},
    {"apps", "controllerrevisions", &controller_role, .creates = true},
    {"apps", "statefulsets", &controller_role, .creates = true, .is_shared = true},
    {"coordination.k8s.io", "leases", &lease_role, .creates = true},
    {"apps.gitlab.com", "gitlabcores", &gitlabcore_role, .creates = false},
    {"apps.gitlab.com", "gitlabsecrets", &gitlabcore_role, .creates = false, .is_shared = true},
    {"batch", "jobs", &gitlabcore_role, .creates = false, .is_shared = true},
};

static const struct own_kind *find_own_kind(const struct kube_resource_info *info)
{
    return FIND(kind, own_kinds, ARRAY_SIZE(own_kinds),
                str_equal(kind->group, info->group) && str_equal(kind->plural, info->plural));
}

bool rights_are_own(const struct kube_resource_info *info)
{
    return find_own_kind(info) != NULL;
}

bool rights_are_shared(const struct kube_resource_info *info)
{
    const struct own_kind *kind = find_own_kind(info);
    return kind && kind->is_shared;
}

static bool has_names(const cJSON *rule)
{
    return cJSON_GetArraySize(json_get(rule, "resourceNames")) > 0;
}

static int count_bindings(const cJSON *rules, const struct own_role *role)
{
    int count = 0;
    JSON_EACH (rule, rules)
        count += json_has_str(json_get(rule, "apiGroups"), role->group) &&
                 json_has_str(json_get(rule, "resources"), role->resource) &&
                 json_has_str(json_get(rule, "verbs"), "patch") && has_names(rule) == role->is_by_name;
    return count;
}

static bool covers(const cJSON *rule, const char *field, const char *value)
{
    return json_has_str(json_get(rule, field), value) || json_has_str(json_get(rule, field), "*");
}

static int count_grants(const cJSON *rules, const struct own_kind *kind, const char *verb, const char *name)
{
    int count = 0;
    JSON_EACH (rule, rules)
        count += covers(rule, "apiGroups", kind->group) && covers(rule, "resources", kind->plural) &&
                 covers(rule, "verbs", verb) &&
                 (!has_names(rule) || json_has_str(json_get(rule, "resourceNames"), name));
    return count;
}

bool rights_would_be_borrowed(const cJSON *rules, const struct kube_resource_info *info, const char *name)
{
    const struct own_kind *kind = find_own_kind(info);
    int bindings = kind ? count_bindings(rules, kind->role) : 0;
    if (bindings == 0)
        return false;
    /* With --resize-abandoned=0 the own role has no rule for StatefulSets, so counting rules would miss one
     * grant by another role. The own role never allows `delete` on them, so that verb shows another role. */
    if (str_equal(kind->plural, "statefulsets") && count_grants(rules, kind, "delete", name) > 0)
        return false;
    return count_grants(rules, kind, "create", name) <= (kind->creates ? bindings : 0) &&
           count_grants(rules, kind, "patch", name) <= bindings;
}
