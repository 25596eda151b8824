/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/undo_advice.h"

#include "kube/object.h"
#include "neoset/model/observed/admission.h"
#include "neoset/model/rules/template.h"
#include "volume/gitops.h"

#define HELM_ROLLBACK "helm rollback "
/* Without a revision, Helm goes back one upgrade, even to a failed one. Without the flag, it applies as that
 * revision did, which may be client-side. */
#define HELM_ROLLBACK_ARGUMENTS " REVISION --server-side=true"

enum { OBJECTS_NAMED_MAX = 8 };

/* Flux installs charts as Helm releases, but would revert a `helm rollback`. So GitOps comes first. */
char *undo_command_of_tool(const cJSON *object)
{
    if (gitops_is_argo_cd(object) || gitops_is_flux(object))
        return xstrdup("git revert COMMIT");
    const char *release = kube_object_annotation(object, "meta.helm.sh/release-name");
    if (!release)
        return NULL;
    const char *namespace = kube_object_annotation(object, "meta.helm.sh/release-namespace");
    CLEANUP_FREE char *release_word = str_shell_word(release);
    CLEANUP_FREE char *namespace_word = str_shell_word(namespace ?: kube_object_namespace(object));
    return xasprintf(HELM_ROLLBACK "%.80s" HELM_ROLLBACK_ARGUMENTS " -n %.80s", release_word, namespace_word);
}

/* An upgrade that is still waiting would see a Ready NeoSet after the rollback, and succeed. Only Helm's own
 * record tells which revision was good. A revision from before the adoption has a StatefulSet, and is
 * refused. */
static char *caveat_of_helm(const char *rollback)
{
    const char *release = rollback + strlen(HELM_ROLLBACK);
    const char *arguments = strstr(release, HELM_ROLLBACK_ARGUMENTS);
    return xasprintf(". Cancel a running upgrade first, and take the last good REVISION from `helm history "
                     "%.*s%s`. If the rollback is refused, deploy the old values",
                     (int)(arguments - release), release, arguments + strlen(HELM_ROLLBACK_ARGUMENTS));
}

static void compare_templates(const char *present, const char *earlier, struct undo_advice *advice)
{
    CLEANUP_TEMPLATE_DIFF struct template_diff diff;
    template_diff_make(present, earlier, &diff);
    bool has_other_change = diff.spec_differs || diff.labels->child;
    JSON_EACH (annotation, diff.annotations) {
        /* An annotation that only the present template has is null in the diff. */
        const cJSON *written = cJSON_IsNull(annotation)
                                   ? json_get(diff.from, "metadata", "annotations", annotation->string)
                                   : annotation;
        if (!written || !template_is_config_hash(written))
            has_other_change = true;
        else if (!advice->hash)
            advice->hash = xstrdup(annotation->string);
    }
    advice->is_only_hash = advice->hash && !has_other_change;
    advice->is_only_restart = !diff.spec_differs && !diff.labels->child &&
                              cJSON_GetArraySize(diff.annotations) == 1 &&
                              json_get(diff.annotations, NEOSET_RESTARTED_AT);
    /* diff.images lacks a container that has moved in its list. */
    CLEANUP_JSON cJSON *images = admission_images(diff.from, diff.from);
    CLEANUP_JSON cJSON *earlier_images = admission_images(diff.to, diff.to);
    advice->keeps_images = advice->hash && json_equal(images, earlier_images);
}

/* A hash does not say which object it covers, so this names all that the pods read. */
static char *command_to_edit(const struct cached_set *set, const char *template)
{
    CLEANUP_JSON cJSON *names = template_config(template);
    struct buf command = BUF_INIT(SIZE_MAX);
    buf_add_text(&command, names->child ? "kubectl edit" : "kubectl edit configMap/NAME");
    for (int i = 0; i < MIN(cJSON_GetArraySize(names), OBJECTS_NAMED_MAX); i++) {
        const char *object = cJSON_GetArrayItem(names, i)->valuestring, *name = strchr(object, '/') + 1;
        CLEANUP_FREE char *word = str_shell_word(name);
        buf_addf(&command, " %.*s%.253s", (int)(name - object), object, word);
    }
    buf_addf(&command, " -n %s", set->namespace);
    return buf_take(&command);
}

/* A deployment tool has no record of a `set image` or `kubectl edit`, and cannot take it back. Whoever is on
 * call may not be allowed to run Helm, which leaves an undo alone until its next upgrade. Argo CD and Flux
 * would overwrite the undo. */
static char *when_to_undo(const struct undo_advice *advice, const char *undo)
{
    if (!advice->uses_helm)
        return xasprintf("Only for a change made by hand, run `%s`", undo);
    return xasprintf(
        "If you cannot run Helm, `%s` works meanwhile, and Helm's rollback must follow. A change "
        "made by hand needs only that undo",
        undo);
}

void undo_advice_make(const struct cached_set *set, const char *earlier, struct undo_advice *ret)
{
    *ret = (struct undo_advice){0};
    if (earlier && set->template_text)
        compare_templates(set->template_text, earlier, ret);
    ret->uses_tool = set->tool_undo && !ret->is_only_restart;
    ret->uses_helm = ret->uses_tool && str_starts_with(set->tool_undo, HELM_ROLLBACK);
    ret->caveat = ret->uses_helm ? caveat_of_helm(set->tool_undo) : xstrdup("");
    CLEANUP_FREE char *undo = xasprintf("neosetctl undo %s -n %s", set->name, set->namespace);
    const char *warning = ret->keeps_images ? "" : ", but " NEOSET_UNDO_WARNING;
    if (!ret->hash && !ret->uses_tool) {
        ret->command = xstrdup(undo);
        ret->effect = xasprintf("rolls back%s", warning);
    } else if (!ret->hash) {
        CLEANUP_FREE char *use_of_undo = when_to_undo(ret, undo);
        ret->command = xstrdup(set->tool_undo);
        ret->effect = xasprintf("rolls back%s%s. %s", warning, ret->caveat, use_of_undo);
    } else if (ret->uses_tool) {
        ret->command = xstrdup(set->tool_undo);
        ret->effect = xasprintf("rolls back with the configuration behind %s, unlike an undo%s%s", ret->hash,
                                warning, ret->caveat);
    } else {
        ret->command = command_to_edit(set, earlier);
        ret->effect =
            xasprintf("lets you restore the configuration behind %s, and then `%s --config-restored` "
                      "rolls back%s",
                      ret->hash, undo, warning);
    }
}

void undo_advice_done(struct undo_advice *advice)
{
    free(advice->hash);
    free(advice->command);
    free(advice->effect);
    free(advice->caveat);
    *advice = (struct undo_advice){0};
}
