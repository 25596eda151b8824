/* SPDX-License-Identifier: Apache-2.0
 *
 * `adopt --patch` and `--preset`. The pods must be adopted under the StatefulSet's own spec, so the patches
 * take effect in the write that unpauses the NeoSet. Until then an annotation holds them, for whoever
 * resumes. */
#include "ctl/adopt/internal.h"

#include "ctl/convert/patch.h"
#include "ctl/convert/preset.h"
#include "neoset/model/rules/change.h"

#define PATCHES_ANNOTATION "apps.neo.io/adoption-patches"
enum { TEXT_MAX = 4096 };

static bool is_adopting(const struct sight *sight)
{
    return kube_object_annotation(sight->neo, NEOSET_ADOPTS_ANNOTATION) != NULL;
}

/* Those that an unfinished adoption began with, or else the command's. The caller frees the array. */
static int read_patches(const struct adoption *adoption, const struct sight *sight, cJSON **ret,
                        struct error **err)
{
    const char *text = kube_object_annotation(sight->neo, PATCHES_ANNOTATION);
    if (!is_adopting(sight) || !text) {
        *ret = is_adopting(sight) ? json_new_array() : json_copy(adoption->patches);
        return 0;
    }
    int r = json_parse(text, strlen(text), ret, err);
    return r < 0 ? error_wrap(err, r, "the annotation " PATCHES_ANNOTATION " of the NeoSet") : 0;
}

void patch_store(const struct adoption *adoption, cJSON *neoset)
{
    CLEANUP_FREE char *text = json_print(adoption->patches);
    if (adoption->patches->child)
        json_set_str(json_get(neoset, "metadata", "annotations"), PATCHES_ANNOTATION, text);
}

int patch_apply(const struct adoption *adoption, const struct sight *sight, cJSON *set, struct error **err)
{
    CLEANUP_JSON cJSON *patches = NULL;
    return read_patches(adoption, sight, &patches, err) ?: convert_patches_apply(set, patches, err);
}

cJSON *patch_difference(const cJSON *from, const cJSON *to)
{
    cJSON *patch = json_new_object();
    JSON_EACH (member, from)
        if (!json_get(to, member->string))
            json_add_item(patch, member->string, cJSON_CreateNull());
    JSON_EACH (member, to) {
        const cJSON *old = json_get(from, member->string);
        if (!old || !json_equal(old, member))
            json_add_item(patch, member->string,
                          cJSON_IsObject(old) && cJSON_IsObject(member) ? patch_difference(old, member)
                                                                        : json_copy(member));
    }
    return patch;
}

cJSON *patch_follow(const struct sight *sight)
{
    cJSON *patch = migration_neoset_patch(sight->neo, sight->set);
    /* A merge patch removes only what it sets to null. So the template is sent as its difference from the
     * NeoSet's, or a field that the StatefulSet has lost would stay. */
    const cJSON *template = json_get(patch, "spec", "template");
    if (template)
        json_set_item(json_get(patch, "spec"), "template",
                      patch_difference(json_get(sight->neo, "spec", "template"), template));
    return patch;
}

int patch_finish(const struct adoption *adoption, const struct sight *sight, cJSON **ret, struct error **err)
{
    CLEANUP_JSON cJSON *finished = json_copy(sight->neo);
    json_set_item(json_ensure_object(json_get(finished, "spec"), "updateStrategy"), "pause",
                  cJSON_CreateFalse());
    int r = patch_apply(adoption, sight, finished, err);
    if (r < 0)
        return r;
    cJSON *annotations = json_ensure_object(json_get(finished, "metadata"), "annotations");
    json_remove(annotations, NEOSET_ADOPTS_ANNOTATION);
    json_remove(annotations, PATCHES_ANNOTATION);
    *ret = patch_difference(sight->neo, finished);
    return 0;
}

/* --- checks --------------------------------------------------------------------------------------------- */

/* The stored patches may begin with more than the command has, such as the name of the PodDisruptionBudget.
 */
static bool ends_with(cJSON *stored, const cJSON *patches)
{
    while (cJSON_GetArraySize(stored) > cJSON_GetArraySize(patches))
        cJSON_DeleteItemFromArray(stored, 0);
    return json_equal(stored, patches);
}

static int check_rerun(const struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const struct ctl_adopt *wanted = adoption->wanted;
    if (!wanted->patches->child)
        return 0;
    CLEANUP_JSON cJSON *patched = json_copy(sight->neo), *stored = NULL;
    if (is_adopting(sight)
            ? read_patches(adoption, sight, &stored, NULL) == 0 && ends_with(stored, wanted->patches)
            : patch_apply(adoption, sight, patched, NULL) == 0 && json_equal(patched, sight->neo))
        return 0;
    return error_set(
        err, ERROR_REFUSED,
        "the adoption of %s was begun without this patch or preset: run the command without it, and "
        "then deploy it, or run `kubectl patch neoset %s -n %s --type merge --patch-file FILE`",
        wanted->name, wanted->name, wanted->server->namespace);
}

int patch_choose(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const struct ctl_adopt *wanted = adoption->wanted;
    json_delete(STEAL(adoption->patches));
    if (sight->neo) {
        adoption->patches = json_copy(wanted->patches);
        return check_rerun(adoption, sight, err);
    }
    const cJSON *set = sight->set ?: backup_manifest(sight->kept);
    CLEANUP_OTHER_TOOLS struct other_tools tools = {.server = wanted->server};
    int r = preset_patches_for(set, wanted->preset, wanted->patches, &tools, &adoption->patches, err);
    if (r < 0)
        return error_wrap(err, r, "StatefulSet %s", wanted->name);
    /* Helm applies server-side, which keeps the hooks. */
    bool may_lose_hooks = wanted->preset && !preset_annotation(set) && !migration_is_helm_release(set);
    if (may_lose_hooks && !wanted->is_yaml)
        warnings_printf(&wanted->server->warnings,
                        "A deployment without the preset can remove its hooks. After the adoption, add "
                        "`" NEOSET_PRESET_ANNOTATION ": %s` to the pod annotations in your chart's values",
                        wanted->preset);
    return 0;
}

int patch_check_result(const cJSON *neoset, const cJSON *patched, struct error **err)
{
    static const char *const kept[] = {
        "replicas", "ordinals", "selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"};
    CLEANUP_JSON cJSON *changes = patch_difference(neoset, patched);
    if (!changes->child)
        return 0;
    EACH (field, kept, ARRAY_SIZE(kept))
        if (json_get(changes, "spec", *field))
            return error_set(err, ERROR_REFUSED,
                             "the patch changes spec.%s, but an adoption keeps the same pods and PVCs, and "
                             "what a StatefulSet cannot change: remove that field from the patch",
                             *field);
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *set = cached_set_make(pool, patched);
    const char *problem = cached_set_invalid(set);
    return problem ? error_set(err, ERROR_REFUSED, "the patched NeoSet is invalid: %s", problem) : 0;
}

/* --- the plan ------------------------------------------------------------------------------------------- */

static char *describe_rollout(const cJSON *neoset, const cJSON *patched)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *from = cached_set_make(pool, neoset);
    CLEANUP_CACHED_SET struct cached_set *to = cached_set_make(pool, patched);
    if (str_equal(from->template_digest, to->template_digest))
        return xstrdup("starts no rollout");
    if (to->spec.strategy == NEOSET_ON_DELETE)
        return xstrdup("a pod gets the new template when you delete it");
    CLEANUP_TEMPLATE_DIFF struct template_diff diff;
    template_diff_make(from->template_text, to->template_text, &diff);
    CLEANUP_POD_CHANGE struct pod_change change =
        pod_change_classify(&(struct change_input){.strategy = to->spec.strategy,
                                                   .options = to->spec.in_place,
                                                   .diff = &diff,
                                                   .lacks_gate = !to->spec.no_gate});
    if (change.method == CHANGE_RECREATE)
        return xasprintf("starts a rollout that recreates the pods: %s", change.reasons[0]);
    return xstrdup("starts a rollout in place");
}

char *patch_describe(const cJSON *neoset, const cJSON *patched)
{
    CLEANUP_JSON cJSON *changes = patch_difference(neoset, patched);
    if (!changes->child)
        return NULL;
    struct buf text = BUF_INIT(TEXT_MAX);
    JSON_EACH (part, changes)
        JSON_EACH (field, part)
            buf_addf(&text, "%s%s.%s", text.length > 0 ? ", " : "changes ", part->string, field->string);
    CLEANUP_FREE char *rollout = describe_rollout(neoset, patched);
    buf_addf(&text, "; %s", rollout);
    return buf_take(&text);
}
