/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/undo_advice.h"

#include "kube/object.h"
#include "neoset/model/observed/admission.h"
#include "neoset/model/rules/template.h"
#include "volume/gitops.h"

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
    return xasprintf("helm rollback %.80s -n %.80s", release_word, namespace_word);
}

static void find_hash(const char *present, const char *earlier, struct undo_advice *advice)
{
    struct template_diff diff;
    template_diff_make(present, earlier, &diff);
    bool has_other_change = diff.spec_differs || diff.labels->child;
    const cJSON *annotation = NULL;
    cJSON_ArrayForEach (annotation, diff.annotations) {
        /* An annotation that only the present template has is null in the diff. */
        const cJSON *written = cJSON_IsNull(annotation)
                                   ? json_path(diff.from, "metadata", "annotations", annotation->string, NULL)
                                   : annotation;
        if (!written || !template_is_config_hash(written))
            has_other_change = true;
        else if (!advice->hash)
            advice->hash = xstrdup(annotation->string);
    }
    advice->is_only_hash = advice->hash && !has_other_change;
    /* diff.images lacks a container that has moved in its list. */
    CLEANUP_JSON cJSON *images = admission_images(diff.from, diff.from);
    CLEANUP_JSON cJSON *earlier_images = admission_images(diff.to, diff.to);
    advice->keeps_images = advice->hash && json_equal(images, earlier_images);
    template_diff_done(&diff);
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

void undo_advice_make(const struct cached_set *set, const char *earlier, struct undo_advice *ret)
{
    *ret = (struct undo_advice){.caveat = ""};
    if (earlier && set->template_text)
        find_hash(set->template_text, earlier, ret);
    CLEANUP_FREE char *undo = xasprintf("neosetctl undo %s -n %s", set->name, set->namespace);
    const char *warning = ret->keeps_images ? "" : ", but " NEOSET_UNDO_WARNING;
    if (!ret->hash) {
        ret->command = STEAL(undo);
        ret->effect = xasprintf("rolls back%s", warning);
    } else if (set->tool_undo) {
        ret->command = xstrdup(set->tool_undo);
        /* Helm goes back one upgrade, even to a failed one. Only its own Secrets tell which one was good. */
        if (str_starts_with(ret->command, "helm "))
            ret->caveat = "; after several upgrades, add the last good revision from `helm history`";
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
    *advice = (struct undo_advice){0};
}
