/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the parts of a NeoSet's spec that describe its database: the primary, the order, the hooks and the
 * PodDisruptionBudget. None belongs to a revision. */
#include "base/json_make.h"
#include "base/sha256.h"
#include "neoset/model/bodies/helper_pod.h"
#include "neoset/model/cache/object_read.h"
#include "neoset/model/rules/selector.h"
#include "neoset/model/rules/turn.h"

enum { HOOK_TIMEOUT_S = 600, HOOK_TIMEOUT_MAX_S = 7 * 86400 };

static void read_primary(struct cached_set *cached, const cJSON *spec)
{
    const cJSON *selector = json_get(spec, "updateStrategy", "primary", "selector");
    if (!cached->spec.has_primary)
        return;
    cached->primary_text = selector_print(selector);
    const char *remedy = "select the label that marks the primary pod, such as role=primary";
    if (!cached->primary_text || !*cached->primary_text)
        spec_complain(&cached->bad_setting, "spec.updateStrategy.primary.selector is empty or invalid: %s.",
                      remedy);
    else if (selector_matches(selector, json_get(spec, "template", "metadata", "labels")))
        spec_complain(&cached->bad_setting,
                      "spec.updateStrategy.primary.selector matches the labels of spec.template, so every "
                      "pod would be a primary: %s.",
                      remedy);
    else
        cached->primary = json_print(selector);
}

bool cached_set_is_primary(const struct cached_set *set, const struct cached_pod *pod)
{
    if (!set->primary)
        return false;
    CLEANUP_FREE char *labels = cached_pod_labels(pod);
    return selector_matches_text(set->primary, labels);
}

static void read_budget(struct cached_set *cached, const cJSON *spec)
{
    const cJSON *node = json_get(spec, "updateStrategy", "podDisruptionBudget");
    const char *name = json_str(spec, "updateStrategy", "podDisruptionBudget");
    if (!node || cJSON_IsNull(node) || str_equal(name, ""))
        return;
    /* The name becomes a segment of a request's path, where "." or ".." would name something else. */
    bool fits_in_url = name && !strpbrk(name, "/%") && name[0] != '.';
    if (fits_in_url && strlen(name) <= OBJECT_NAME_MAX)
        cached->budget = xstrdup(name);
    else
        spec_complain(&cached->bad_setting, "spec.updateStrategy.podDisruptionBudget must be the name of a "
                                            "PodDisruptionBudget in this namespace.");
}

static void read_order(struct cached_set *cached, const cJSON *spec)
{
    const cJSON *order = json_get(spec, "updateStrategy", "order");
    cached->group = order_group(order, cached->name);
    if (order && !cJSON_IsNull(order) && !order_is_valid(order))
        spec_complain(&cached->bad_setting,
                      "spec.updateStrategy.order must list %d to %d distinct endings of NeoSets' names, such "
                      "as [secondary, primary].",
                      ORDER_MIN, ORDER_MAX);
}

/* Each attempt of a hook is one pod, and the controller retries with a new pod. So the kubelet must not
 * restart the containers. */
static bool check_hook(struct cached_set *cached, const cJSON *spec, const char *name, const cJSON *template)
{
    const cJSON *containers = json_get(template, "spec", "containers");
    const char *restart = json_str(template, "spec", "restartPolicy");
    const cJSON *own = json_get(template, "metadata", "labels");
    CLEANUP_JSON cJSON *labels = cJSON_IsObject(own) ? json_copy(own) : json_new_object();
    json_set_str(labels, NEOSET_HOOK_LABEL, cached->name);
    if (!cJSON_IsArray(containers) || !json_str(containers->child, "name"))
        spec_complain(&cached->bad_setting,
                      "spec.hooks.%s.template.spec.containers needs a container with a name.", name);
    else if (restart && *restart && !str_equal(restart, "Never"))
        spec_complain(&cached->bad_setting, "spec.hooks.%s.template.spec.restartPolicy must be Never.", name);
    else if (selector_matches(json_get(spec, "selector"), labels))
        spec_complain(&cached->bad_setting,
                      "the labels of spec.hooks.%s match spec.selector, so its pod would be taken "
                      "for a member: give it other labels.",
                      name);
    else
        return true;
    return false;
}

/* A hook has either a whole pod template, or fromContainer with the fields that it adds to that container. */
static bool has_one_form(const cJSON *hook)
{
    static const char *const short_fields[] = {"command", "env", "labels", "annotations", "resources"};
    const char *container = json_str(hook, "fromContainer");
    const cJSON *command = json_get(hook, "command");
    if (!object_is_set(hook, "template"))
        return container && cJSON_IsArray(command) && command->child;
    for (size_t i = 0; i < ARRAY_SIZE(short_fields); i++)
        if (object_is_set(hook, short_fields[i]))
            return false;
    return !container;
}

static bool check_form(struct cached_set *cached, const cJSON *spec, const char *name, const cJSON *hook)
{
    const char *container = json_str(hook, "fromContainer");
    if (!has_one_form(hook))
        spec_complain(&cached->bad_setting,
                      "spec.hooks.%s needs either template, or fromContainer and command with optional env, "
                      "labels, annotations and resources.",
                      name);
    else if (container && !helper_find_container(json_get(spec, "template", "spec"), "name", container))
        spec_complain(
            &cached->bad_setting,
            "spec.hooks.%s.fromContainer is \"%.63s\", but spec.template has no such container: name "
            "the database's container.",
            name, container);
    else
        return true;
    return false;
}

static cJSON *template_of(const cJSON *hook)
{
    if (object_is_set(hook, "template"))
        return json_copy(json_get(hook, "template"));
    cJSON *metadata = json_new_object(), *container = json_make("{name: hook}");
    helper_copy_field(metadata, hook, "labels");
    helper_copy_field(metadata, hook, "annotations");
    helper_copy_field(container, hook, "command");
    helper_copy_field(container, hook, "env");
    helper_copy_field(container, hook, "resources");
    return json_make("{metadata: %p, spec: {containers: [%p]}}", metadata, container);
}

static void read_hook(struct cached_set *cached, const cJSON *spec, enum hook_kind kind)
{
    const char *name = hook_kind_text(kind);
    const cJSON *node = json_get(spec, "hooks", name);
    if (!node || cJSON_IsNull(node))
        return;
    CLEANUP_JSON cJSON *template = template_of(node);
    bool is_valid = check_form(cached, spec, name, node) && check_hook(cached, spec, name, template);
    struct hook_spec *hook = &cached->hooks[kind];
    hook->timeout_seconds = json_int64_or(node, "timeoutSeconds", HOOK_TIMEOUT_S);
    if (hook->timeout_seconds < 1 || hook->timeout_seconds > HOOK_TIMEOUT_MAX_S) {
        spec_complain(&cached->bad_setting, "spec.hooks.%s.timeoutSeconds must be an integer from 1 to %d.",
                      name, HOOK_TIMEOUT_MAX_S);
        hook->timeout_seconds = HOOK_TIMEOUT_S;
        is_valid = false;
    }
    hook->template_text = is_valid ? json_print(template) : NULL;
    hook->from_container = xstrdup_or_null(json_str(node, "fromContainer"));
    hook->needs_size = hook->from_container && cJSON_GetArraySize(json_get(node, "resources")) == 0;
    CLEANUP_FREE char *text = json_print_sorted(node);
    uint8_t digest[SHA256_SIZE];
    sha256_once(text, strlen(text), digest);
    hook->digest = hex_encode(digest, HOOK_DIGEST_LENGTH / 2);
}

static void read_primary_only(struct cached_set *cached, const cJSON *spec)
{
    if (!json_bool_or(json_get(spec, "hooks", "beforeUpdate"), "primaryOnly", false))
        return;
    cached->primary_only = cached->spec.has_primary;
    if (!cached->primary_only)
        spec_complain(&cached->bad_setting,
                      "spec.hooks.beforeUpdate.primaryOnly needs to know the primary: set "
                      "spec.updateStrategy.primary.selector.");
}

/* afterReplacement holds evictions until a new pod has caught up, through an entry for that pod in the
 * PodDisruptionBudget. The readiness gate keeps the pod from counting as healthy before the entry exists. */
static void read_after_replacement(struct cached_set *cached, const cJSON *spec)
{
    if (!json_bool_or(json_get(spec, "hooks", "afterUpdate"), "afterReplacement", false))
        return;
    if (!cached->budget)
        spec_complain(&cached->bad_setting,
                      "spec.hooks.afterUpdate.afterReplacement needs a PodDisruptionBudget: "
                      "name it in spec.updateStrategy.podDisruptionBudget.");
    else if (cached->spec.no_gate)
        spec_complain(&cached->bad_setting,
                      "spec.hooks.afterUpdate.afterReplacement needs the readiness gate: remove "
                      "spec.updateStrategy.inPlaceUpdateStrategy.readinessGate.");
    else
        cached->after_replacement = cached->hooks[HOOK_AFTER_UPDATE].template_text != NULL;
}

void object_read_database(struct cached_set *cached, const cJSON *spec)
{
    read_primary(cached, spec);
    read_budget(cached, spec);
    read_order(cached, spec);
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++)
        read_hook(cached, spec, kind);
    read_primary_only(cached, spec);
    read_after_replacement(cached, spec);
}
