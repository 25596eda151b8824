/* SPDX-License-Identifier: Apache-2.0
 *
 * The admission policies ask for every write permission of the release roles, within CEL's cost limits.
 * tests/e2e/gitlabsecrets runs them on a real API server. */
#include "manifests.h"

#include "kube/client.h"

/* A check costs 350,000. An expression may cost a million, and a policy ten million. */
enum { EXPRESSION_CHECKS_MAX = 2, POLICY_CHECKS_MAX = 28 };

static int count_checks(const char *expression)
{
    int count = 0;
    for (const char *at = strstr(expression, ".check("); at; at = strstr(at + 1, ".check("))
        count++;
    return count;
}

/* Bridge shows only the summary of a denial, so the remedy must fit into it. */
static void assert_names_role(const cJSON *policy, const cJSON *validation)
{
    const char *message = json_str(validation, "message");
    bool is_addon = strstr(json_str(validation, "expression"), "serviceAccount(") != NULL;
    assert_true(str_ends_with(message, is_addon ? "neoset-gitlabcore-addons" : "neoset-gitlabcore-base"));
    CLEANUP_FREE char *summary = xasprintf("403 Forbidden: ValidatingAdmissionPolicy '%s' denied request: %s",
                                           kube_object_name(policy), message);
    assert_in_range(strlen(summary), 1, KUBE_SUMMARY_SIZE - 1);
}

static void add_expressions(const struct yaml_documents *documents, const cJSON *policy, cJSON *expressions)
{
    const cJSON *binding = find(documents, "ValidatingAdmissionPolicyBinding", kube_object_name(policy));
    assert_string_equal(json_path_str(binding, "spec", "policyName", NULL), kube_object_name(policy));
    int checks = 0;
    const cJSON *validation = NULL, *variable = NULL;
    cJSON_ArrayForEach (variable, json_path(policy, "spec", "variables", NULL))
        checks += count_checks(json_str(variable, "expression"));
    cJSON_ArrayForEach (validation, json_path(policy, "spec", "validations", NULL)) {
        const char *expression = json_str(validation, "expression");
        assert_in_range(count_checks(expression), 1, EXPRESSION_CHECKS_MAX);
        assert_names_role(policy, validation);
        checks += count_checks(expression);
        json_append_str(expressions, expression);
    }
    assert_in_range(checks, 1, POLICY_CHECKS_MAX);
}

/* is_optional: only where the controller has the permission. */
static void assert_rule_is_checked(const cJSON *rule, bool is_optional, const cJSON *expressions)
{
    const cJSON *group = NULL, *resource = NULL, *verb = NULL;
    cJSON_ArrayForEach (group, json_get(rule, "apiGroups"))
        cJSON_ArrayForEach (resource, json_get(rule, "resources"))
            cJSON_ArrayForEach (verb, json_get(rule, "verbs")) {
                CLEANUP_FREE char *check = xasprintf(
                    ".group('%s').resource('%s').namespace(request.namespace).check('%s').allowed()",
                    group->valuestring, resource->valuestring, verb->valuestring);
                CLEANUP_FREE char *expression =
                    is_optional
                        ? xasprintf("authorizer%s || variables.isTheController && "
                                    "!authorizer.serviceAccount('neoset-system', 'neoset-controller')%s",
                                    check, check)
                        : xasprintf("authorizer%s", check);
                if (!strstr("get list watch", verb->valuestring) && !json_has_str(expressions, expression))
                    fail_msg("admission-policy.yaml lacks %s", expression);
            }
}

static const cJSON *rules_of(const struct yaml_documents *roles, const char *name)
{
    const cJSON *rules = json_get(find(roles, "ClusterRole", name), "rules");
    assert_true(cJSON_GetArraySize(rules) > 0);
    return rules;
}

SCENARIO(the_policies_check_each_write_permission_of_the_roles)
{
    struct yaml_documents policies = read_manifests("deploy/gitlabcore/admission-policy.yaml");
    struct yaml_documents roles = read_manifests("deploy/gitlabcore/rbac.yaml");
    CLEANUP_JSON cJSON *expressions = json_new_array();
    for (size_t i = 0; i < policies.count; i++)
        if (str_equal(json_str(policies.items[i], "kind"), "ValidatingAdmissionPolicy") &&
            !str_equal(kube_object_name(policies.items[i]), "neoset-gitlabcore-keep-crds"))
            add_expressions(&policies, policies.items[i], expressions);
    const cJSON *rule = NULL;
    cJSON_ArrayForEach (rule, rules_of(&roles, "neoset-gitlabcore-base"))
        assert_rule_is_checked(rule, false, expressions);
    cJSON_ArrayForEach (rule, rules_of(&roles, "neoset-gitlabcore-addons"))
        assert_rule_is_checked(rule, true, expressions);
    yaml_documents_done(&policies);
    yaml_documents_done(&roles);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_policies_check_each_write_permission_of_the_roles),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
