/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/convert/preset.h"

#include "base/json_make.h"
#include "base/yaml.h"
#include "ctl/shared/preset_files.h"
#include "kube/object.h"
#include "neoset/model/rules/change.h"

/* NULL for an unknown name. */
static cJSON *read_file(const char *name)
{
    cJSON *patch = NULL;
    struct yaml_documents parsed = {0};
    EACH (preset_file, preset_files, ARRAY_SIZE(preset_files))
        if (str_equal(preset_file->name, name) &&
            yaml_parse(preset_file->yaml, strlen(preset_file->yaml), name, &parsed, NULL) == 0)
            patch = STEAL(parsed.items[0]);
    yaml_documents_done(&parsed);
    return patch;
}

int preset_add(cJSON *patches, const char *name, struct error **err)
{
    cJSON *patch = read_file(name);
    if (!patch)
        return error_set(err, ERROR_INVALID, "there is no preset \"%.80s\": use one of " PRESET_NAMES, name);
    /* The file names the chart's default PodDisruptionBudget, and afterReplacement is invalid without one.
     * budget_patch() sets both, if the set has one. */
    json_remove(json_get(patch, "spec", "updateStrategy"), "podDisruptionBudget");
    json_remove(json_get(patch, "spec", "hooks", "afterUpdate"), "afterReplacement");
    json_append_item(patches, patch);
    return 0;
}

static const char *template_annotation(const cJSON *set)
{
    return kube_object_annotation(json_get(set, "spec", "template"), NEOSET_PRESET_ANNOTATION);
}

const char *preset_annotation(const cJSON *set)
{
    /* A NeoSet has its hooks already, and the preset would undo the patches of an earlier `convert`. */
    if (str_equal(json_str(set, "kind"), "NeoSet"))
        return NULL;
    return kube_object_annotation(set, NEOSET_PRESET_ANNOTATION) ?: template_annotation(set);
}

static int check_agreement(const char *annotated, const char *other, const char *source, struct error **err)
{
    if (!annotated || !other || str_equal(annotated, other))
        return 0;
    return error_set(err, ERROR_INVALID,
                     "the annotation " NEOSET_PRESET_ANNOTATION
                     " names \"%.80s\", but %s names \"%.80s\": remove one of them",
                     annotated, source, other);
}

static const cJSON *budget_field(const cJSON *object)
{
    return json_get(object, "spec", "updateStrategy", "podDisruptionBudget");
}

static const char *only_name(const cJSON *names)
{
    return cJSON_GetArraySize(names) == 1 ? names->child->valuestring : NULL;
}

/* The name of the set's PodDisruptionBudget, or NULL. The caller frees it. */
static char *find_budget(const cJSON *set, const cJSON *given, struct other_tools *tools)
{
    const cJSON *chosen = budget_field(set);
    JSON_EACH (patch, given)
        if (budget_field(patch))
            chosen = budget_field(patch);
    if (chosen) /* also a null, with which the user asks for none */
        return xstrdup_or_null(cJSON_GetStringValue(chosen));
    CLEANUP_JSON cJSON *names = other_tools_budgets(tools, set);
    if (only_name(names))
        return xstrdup(only_name(names));
    warnings_printf(
        &tools->warnings,
        "NeoSet %s names no PodDisruptionBudget, because %s. A rollout and a drain can each take down a pod "
        "at once. Deploy exactly one with the set, or name it in spec.updateStrategy.podDisruptionBudget",
        kube_object_name(set),
        !names         ? "they cannot be listed"
        : names->child ? "several select its pods"
                       : "none selects its pods");
    return NULL;
}

static cJSON *budget_patch(const char *preset, const char *budget)
{
    CLEANUP_JSON cJSON *file = read_file(preset);
    cJSON *patch = json_make("{spec: {updateStrategy: {podDisruptionBudget: %s}}}", budget);
    if (json_bool_or(json_get(file, "spec", "hooks", "afterUpdate"), "afterReplacement", false))
        json_add_item(json_get(patch, "spec"), "hooks", json_make("{afterUpdate: {afterReplacement: true}}"));
    return patch;
}

cJSON *preset_patches_alone(const cJSON *set, const char *name, struct other_tools *tools)
{
    cJSON *patches = json_new_array();
    if (!name || preset_add(patches, name, NULL) < 0)
        return patches;
    CLEANUP_JSON cJSON *budgets = other_tools_budgets(tools, set);
    if (only_name(budgets))
        json_append_item(patches, budget_patch(name, only_name(budgets)));
    return patches;
}

int preset_patches_for(const cJSON *set, const char *flag, const cJSON *given, struct other_tools *tools,
                       cJSON **ret, struct error **err)
{
    const char *annotated = preset_annotation(set);
    CLEANUP_JSON cJSON *patches = json_new_array();
    int r = check_agreement(annotated, template_annotation(set), "that of the pod template", err)
                ?: check_agreement(annotated, flag, "--preset", err);
    if (r < 0)
        return r;
    if (annotated && !flag && preset_add(patches, annotated, err) < 0)
        return error_wrap(err, -ERROR_INVALID, "the annotation " NEOSET_PRESET_ANNOTATION);
    CLEANUP_FREE char *budget = annotated || flag ? find_budget(set, given, tools) : NULL;
    if (budget && *budget)
        ENSURE(cJSON_InsertItemInArray(patches, 0, budget_patch(annotated ?: flag, budget)));
    JSON_EACH (patch, given)
        json_append_item(patches, json_copy(patch));
    *ret = STEAL(patches);
    return 0;
}
