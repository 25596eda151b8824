/* SPDX-License-Identifier: Apache-2.0
 *
 * Which parts of a preset or patch outlive Helm's next upgrade. Server-side apply keeps a field that the
 * manifest lacks, such as a hook, and resets one that the manifest has. Example: the Vault preset sets the
 * strategy RollingUpdate, and the chart says OnDelete. After an upgrade, no new image would reach a pod. */
#include "ctl/adopt/internal.h"

#include "ctl/convert/patch.h"
#include "ctl/convert/preset.h"
#include "ctl/shared/managers.h"
#include "neoset/model/rules/change.h"

/* The path of the first field of the merge patch `changes` that `sent` has too, or NULL. The keys of `sent`
 * begin with `prefix`, and one without members stands for its whole value. The caller frees the path. */
static char *find_common(const cJSON *changes, const cJSON *sent, const char *prefix)
{
    JSON_EACH (change, changes) {
        CLEANUP_FREE char *key = xasprintf("%s%s", prefix, change->string);
        const cJSON *field = json_get(sent, key);
        if (!field)
            continue;
        if (!cJSON_IsObject(change) || !cJSON_IsObject(field) || !field->child)
            return xstrdup(change->string);
        CLEANUP_FREE char *below = find_common(change, field, prefix);
        if (below)
            return xasprintf("%s.%s", change->string, below);
    }
    return NULL;
}

/* What the chart sends to the NeoSet. Its pod template counts as a whole, and `convert` adds a missing type.
 */
static cJSON *chart_fields(const cJSON *set)
{
    cJSON *fields = json_copy(managers_deployed_fields(set)), *spec = json_get(fields, "f:spec");
    json_set_item(spec, "f:template", json_new_object());
    json_ensure_object(json_ensure_object(spec, "f:updateStrategy"), "f:type");
    return fields;
}

/* A field that `patches` set, and that an upgrade which sends only `repeated` would reset; or NULL. */
static char *find_reset(const cJSON *set, const cJSON *patches, const cJSON *repeated)
{
    CLEANUP_JSON cJSON *wanted = migration_neoset(set), *deployed = json_copy(wanted);
    /* prove_patch() has checked them. */
    (void)convert_patches_apply(wanted, patches, NULL);
    (void)convert_patches_apply(deployed, repeated, NULL);
    CLEANUP_JSON cJSON *changes = patch_difference(deployed, wanted), *fields = chart_fields(set);
    char *path = find_common(changes, fields, "f:");
    for (const cJSON *patch = repeated->child; patch && !path; patch = patch->next)
        path = find_common(changes, patch, "");
    return path;
}

/* The same if the upgrade sends only that preset, or none for NULL. */
static char *find_reset_by(const struct adoption *adoption, const cJSON *set, const char *preset)
{
    CLEANUP_OTHER_TOOLS struct other_tools tools = {.server = adoption->wanted->server};
    CLEANUP_JSON cJSON *repeated = preset_patches_alone(set, preset, &tools);
    return find_reset(set, adoption->patches, repeated);
}

static char *find_remedy(const struct adoption *adoption, const cJSON *set)
{
    const char *preset = adoption->wanted->preset ?: preset_annotation(set);
    CLEANUP_FREE char *remaining = find_reset_by(adoption, set, preset);
    bool is_flux = helm_is_under_flux(set);
    if (remaining)
        return xasprintf("Set it in the chart's values instead. Or give the same patch to %s, and pass "
                         "--also-in-post-renderer",
                         is_flux ? "the HelmRelease's post-renderer"
                                 : "every upgrade with --post-renderer-args");
    if (is_flux)
        return xasprintf(
            "Flux does not read the preset's annotation. So add /usr/share/neoset/presets/%s.yaml "
            "to the patches of the HelmRelease's post-renderer, and pass --also-in-post-renderer",
            preset);
    return xasprintf(
        "In the chart's values, add `" NEOSET_PRESET_ANNOTATION
        ": %s` to the annotations of the StatefulSet itself, which restarts nothing, and upgrade first. Or "
        "give every upgrade `--post-renderer-args --preset=%s`, and pass --also-in-post-renderer",
        preset, preset);
}

int helm_check_patches(const struct adoption *adoption, const cJSON *set, struct error **err)
{
    /* A printed manifest has the patches, so whoever deploys it sends them. */
    if (adoption->wanted->repeats_patches || adoption->wanted->is_yaml)
        return 0;
    /* `convert` repeats the preset that an annotation names. Flux does not run `convert`. */
    CLEANUP_FREE char *path =
        find_reset_by(adoption, set, helm_is_under_flux(set) ? NULL : preset_annotation(set));
    if (!path)
        return 0;
    CLEANUP_FREE char *remedy = find_remedy(adoption, set);
    return error_set(err, ERROR_REFUSED,
                     "the preset or patch sets %.200s, which Helm's next upgrade would reset. %s", path,
                     remedy);
}
