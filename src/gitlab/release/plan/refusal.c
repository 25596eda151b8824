/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/refusal.h"

#include "base/json_make.h"
#include "gitlab/release/plan/objects.h"
#include "gitlab/release/plan/policy.h"

enum { NAMED_MAX = 3, FIELD_MAX = 200 };

/* A cause has the same reason for an immutable field as for an invalid one, so this searches the message. The
 * result decides only the wording. */
static bool is_called_immutable(const struct kube_answer *answer, size_t index)
{
    const char *start = strstr(answer->message, answer->causes[index].field);
    if (!start)
        return false;
    const char *end =
        index + 1 < answer->cause_count ? strstr(start + 1, answer->causes[index + 1].field) : NULL;
    CLEANUP_FREE char *part = xstrndup(start, end ? (size_t)(end - start) : strlen(start));
    return strstr(part, "is immutable") || strstr(part, "may not change once set");
}

/* A webhook can put any text in a cause's field, and the server quotes an invalid map key there. */
static const char *safe_field(const struct kube_answer *answer, const char *field)
{
    size_t length = strspn(field, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/[]");
    return field[length] || length > FIELD_MAX || str_starts_with(answer->message, "admission webhook")
               ? "a field"
               : field;
}

cJSON *refusal_causes(const struct kube_answer *answer)
{
    CLEANUP_JSON cJSON *causes = json_new_array();
    for (size_t i = 0; answer->http == 422 && i < answer->cause_count; i++) {
        if (!*answer->causes[i].field)
            continue;
        json_append_item(causes,
                         json_make("{field: %s, reason: %s, immutable: %p}",
                                   safe_field(answer, answer->causes[i].field), answer->causes[i].reason,
                                   cJSON_CreateBool(is_called_immutable(answer, i))));
    }
    return causes->child ? STEAL(causes) : NULL;
}

static bool is_address(const cJSON *cause)
{
    const char *field = json_str(cause, "field");
    return str_equal(json_str(cause, "reason"), "FieldValueInvalid") &&
           (str_ends_with(field, "odePort") || str_equal(field, "spec.clusterIPs"));
}

static const char *complaint(const cJSON *cause)
{
    static const char *const words[][2] = {
        {"FieldValueRequired", "is required"},
        {"FieldValueDuplicate", "repeats another entry"},
        {"FieldValueForbidden", "is not allowed here"},
        {"FieldValueNotSupported", "has an unsupported value"},
        {"FieldValueNotFound", "refers to something that the object lacks"},
        {"FieldValueTooLong", "is too long"},
        {"FieldValueTooMany", "has too many entries"},
        {"FieldValueTypeInvalid", "has the wrong type"},
    };
    if (json_bool_or(cause, "immutable", false))
        return "is immutable";
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (str_equal(json_str(cause, "reason"), words[i][0]))
            return words[i][1];
    return is_address(cause) ? "is out of range, or another Service has it" : "has an invalid value";
}

static bool are_all_immutable(const cJSON *causes)
{
    return causes && !JSON_ANY(cause, causes, !json_bool_or(cause, "immutable", false));
}

static char *join_complaints(const cJSON *causes)
{
    CLEANUP_JSON cJSON *parts = json_new_array();
    JSON_EACH (cause, causes) {
        const char *field = json_str(cause, "field");
        if (str_equal(field, "immutable") && json_bool_or(cause, "immutable", false))
            strings_add_once(parts, "it has `immutable: true`");
        else
            strings_add_once(parts, "%s %s", field, complaint(cause));
    }
    return strings_join(parts, "; ", NAMED_MAX);
}

/* With whenDeleted: Delete, a cascading deletion of a StatefulSet deletes its PVCs. */
static const char *deletion_option(const struct kube_ref *ref)
{
    return ref->resource == KUBE_STATEFULSET ? " with --cascade=orphan" : "";
}

bool refusal_asks_for_deletion(const struct kube_ref *ref, const cJSON *causes)
{
    return are_all_immutable(causes) && !policy_keeps(ref->resource, NULL);
}

char *refusal_describe(const struct kube_ref *ref, const cJSON *causes)
{
    CLEANUP_FREE char *text = join_complaints(causes);
    bool is_immutable = are_all_immutable(causes);
    if (refusal_asks_for_deletion(ref, causes))
        return xasprintf("Cannot apply %s %s: %s. Restore the previous value in spec.chart.values, or delete "
                         "the object%s to have it recreated.",
                         ref_kind(ref), ref->name, text, deletion_option(ref));
    return xasprintf("Cannot apply %s %s: %s. %s", ref_kind(ref), ref->name, text,
                     is_immutable ? "Restore the previous value in spec.chart.values."
                                  : "Correct spec.chart.values.");
}

char *refusal_describe_edit(const struct kube_ref *ref, const cJSON *causes, const char *drift,
                            bool is_same_manifest)
{
    if (!drift || !are_all_immutable(causes))
        return NULL;
    /* With new values, the edit is to blame only if it touched a refused field. */
    bool is_edit = is_same_manifest;
    JSON_EACH (cause, causes) {
        CLEANUP_FREE char *field = xasprintf(" %s", json_str(cause, "field"));
        is_edit = is_edit || strstr(drift, field);
    }
    if (!is_edit)
        return NULL;
    CLEANUP_FREE char *text = join_complaints(causes);
    CLEANUP_FREE char *remedy =
        policy_keeps(ref->resource, NULL)
            ? xstrdup(
                  "Make spec.chart.values match the edit, or save the object's data and replace it yourself.")
            : xasprintf("Delete the object%s to have it recreated.", deletion_option(ref));
    return xasprintf("Cannot restore %s %s, which was edited in the cluster: %s. %s", ref_kind(ref),
                     ref->name, text, remedy);
}

bool refusal_is_about_addresses(const cJSON *causes)
{
    return causes && !JSON_ANY(cause, causes, !is_address(cause));
}

static bool has_node_port(const cJSON *spec, int64_t number)
{
    JSON_EACH (port, json_get(spec, "ports"))
        if (json_int64_or(port, "nodePort", -1) == number)
            return true;
    return json_int64_or(spec, "healthCheckNodePort", -1) == number;
}

bool refusal_holds_address(const cJSON *holder, const cJSON *service)
{
    const cJSON *held = json_get(holder, "spec"), *wanted = json_get(service, "spec");
    JSON_EACH (port, json_get(wanted, "ports"))
        if (has_node_port(held, json_int64_or(port, "nodePort", -2)))
            return true;
    const char *address = json_str(wanted, "clusterIP");
    return has_node_port(held, json_int64_or(wanted, "healthCheckNodePort", -2)) ||
           (address && !str_equal(address, "None") && str_equal(address, json_str(held, "clusterIP")));
}

void refusal_remove_addresses(cJSON *service)
{
    cJSON *spec = json_get(service, "spec");
    JSON_EACH_MUTABLE (port, json_get(spec, "ports"))
        json_remove(port, "nodePort");
    json_remove(spec, "healthCheckNodePort");
    if (str_equal(json_str(spec, "clusterIP"), "None"))
        return;
    json_remove(spec, "clusterIP");
    json_remove(spec, "clusterIPs");
}
