/* SPDX-License-Identifier: Apache-2.0
 *
 * Shows what a replacement deletes and creates, and checks that the pod and its PVCs can be recreated before
 * the old ones are gone. Writes nothing. */
#include "ctl/replace/internal.h"
#include "ctl/shared/admission.h"

#include "cli/hint.h"
#include "control/preconditions.h"
#include "neoset/model/bodies/body.h"
#include "neoset/model/rules/quota.h"

#include <stdarg.h>

void replace_say(struct replace *replace, const char *format, ...)
{
    CLEANUP_FREE char *line = FORMAT_ARGUMENTS(format);
    (void)buf_addf(&replace->said, "%s\n", line);
    if (replace->is_quiet)
        return;
    hint_add_message(&replace->out->text, line);
    buf_add_char(&replace->out->text, '\n');
    (void)out_flush(replace->out, NULL);
}

int replace_try_eviction(struct replace *replace, const cJSON *pod, struct error **err)
{
    bool deletes = replacement_counts_as_down(&replace->seen);
    CLEANUP_JSON cJSON *body =
        deletes ? preconditions_orphan_delete(kube_object_uid(pod), kube_object_version(pod), true)
                : preconditions_eviction(replace->pod, kube_object_uid(pod), NULL);
    CLEANUP_JSON cJSON *response = NULL;
    struct unjournaled_request request = {.kind = deletes ? UNJOURNALED_DRY_DELETE : UNJOURNALED_DRY_RUN,
                                          .method = deletes ? "DELETE" : "POST",
                                          .resource = KUBE_POD,
                                          .namespace = replace->server->namespace,
                                          .name = replace->pod,
                                          .subresource = deletes ? NULL : "eviction",
                                          .content_type = KUBE_JSON,
                                          .body = body,
                                          .timeout_us = replace->server->timeout_us};
    return ctl_session_dry_run(&replace->session, &request, &response, err);
}

static void say_deletion(struct replace *replace, const cJSON *claim)
{
    const char *name = json_str(claim, "spec", "volumeName");
    CLEANUP_FREE char *has = replacement_describe_claim(claim);
    replace_say(replace, "  delete   PVC %s (%s)%s", kube_object_name(claim), has,
                kube_object_is_deleting(claim) ? ", which is terminating already" : "");
    if (!name || !*name) {
        replace_say(replace, "           it has no volume");
        return;
    }
    CLEANUP_FREE char *path =
        kube_path(replace_core_resource("PersistentVolume", "persistentvolumes"), NULL, name, NULL);
    CLEANUP_JSON cJSON *volume = NULL;
    (void)ctl_get(replace->server, path, "the PersistentVolume", &volume, NULL);
    const char *policy = json_str(volume, "spec", "persistentVolumeReclaimPolicy");
    if (!policy)
        replace_say(replace, "           volume %s cannot be read: assume that its data is destroyed", name);
    else
        replace_say(replace, "           volume %s has the reclaim policy %s: its data is %s", name, policy,
                    str_equal(policy, "Retain") ? "kept" : "destroyed");
}

/* The old PVC still exists, so the dry run creates the new one under another name. */
static int check_new_claim(struct replace *replace, const cJSON *old, cJSON *claim, cJSON *taken,
                           struct error **err)
{
    CLEANUP_FREE char *name = xstrdup(kube_object_name(claim));
    CLEANUP_FREE char *other_name = xasprintf("%s-dry-run", name);
    json_set_str(json_get(claim, "metadata"), "name", other_name);
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = "POST",
                                          .resource = KUBE_CLAIM,
                                          .namespace = replace->server->namespace,
                                          .content_type = KUBE_JSON,
                                          .body = claim,
                                          .timeout_us = replace->server->timeout_us};
    CLEANUP_JSON cJSON *created = NULL;
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_session_dry_run(&replace->session, &request, &created, &own);
    /* The dry run is counted in addition to the old PVC. If both have the same class and size, the deletion
     * frees exactly the quota that the new one needs, so an exceeded quota is no obstacle. */
    bool is_over_quota = r < 0 && strstr(error_text(own), QUOTA_EXCEEDED);
    if (r < 0 && !(is_over_quota && !replacement_claim_differs(old, claim)))
        return error_set(err, own->code, "the dry run of the new PVC %s failed: %s%s", name, error_text(own),
                         is_over_quota ? ". The quota needs room for the old and the new PVC" : "");
    const cJSON *result = created ? created : old;
    CLEANUP_FREE char *gets = replacement_describe_claim(result);
    replace_say(replace, "  create   PVC %s (%s), by neoset-controller", name, gets);
    /* If a quota has rejected the dry run, it does not show which default class the PVC would get. The old
     * PVC's class is then assumed. */
    cJSON *checked = created ? created : claim;
    const char *class = json_str(old, "spec", "storageClassName");
    if (!created && class)
        json_set_str(json_get(checked, "spec"), "storageClassName", class);
    json_set_str(json_get(checked, "metadata"), "name", name);
    const char *lost = replacement_lost_attributes(old, checked);
    if (lost)
        replace_say(replace,
                    "  warning  the new PVC loses the VolumeAttributesClass %s. To keep it, first set "
                    "volumeAttributesClassName in the claim template",
                    lost);
    return replace_check_binding(replace, checked, taken, err);
}

/* The old pod usually still exists. Admission decides before the API server finds that the name is taken, so
 * a conflict means that the new pod would be admitted. */
static int check_new_pod(struct replace *replace, const struct cached_set *set, struct error **err)
{
    size_t length = 0;
    int ordinal = -1;
    ENSURE(neoset_split_pod_name(replace->pod, &length, &ordinal));
    CLEANUP_JSON cJSON *pod = body_pod(set, set->template_text, replace->set.update_revision, ordinal, NULL);
    CLEANUP_VERDICT struct ctl_verdict verdict = ctl_try_pod(&replace->session, pod);
    const cJSON *old = kube_object_find(replace->pods, replace->pod);
    CLEANUP_FREE char *usage = old ? quota_usage(json_get(old, "spec")) : NULL;
    if (verdict.lacks_permission)
        replace_say(replace, "  warning  you may not check that the new pod would be admitted");
    else if (verdict.state != DRY_RUN_ACCEPTED || !quota_fits_after_delete(verdict.words, usage))
        return error_set(err, verdict.code, "the pod could not be created again: %s", verdict.words);
    return 0;
}

static int check_new_objects(struct replace *replace, struct error **err)
{
    struct intern *pool = intern_make();
    struct cached_set *set = cached_set_make(pool, replace->object);
    CLEANUP_JSON cJSON *taken = json_new_array();
    int r = 0;
    JSON_EACH (template, replace_templates(replace)) {
        const cJSON *old = replace_old_claim(replace, template);
        int ordinal = -1;
        const struct claim_template *cached =
            old && set ? cached_set_claim_template(set, kube_object_name(old), &ordinal) : NULL;
        if (r < 0 || !old)
            continue;
        say_deletion(replace, old);
        CLEANUP_JSON cJSON *claim = cached ? body_claim(set, cached, ordinal) : NULL;
        r = claim
                ? check_new_claim(replace, old, claim, taken, err)
                : error_set(err, ERROR_INVALID, "the claim template of %s is invalid", kube_object_name(old));
    }
    if (r == 0 && set && set->template_text)
        r = check_new_pod(replace, set, err);
    cached_set_free(set);
    intern_free(pool);
    return r;
}

int replace_preview(struct replace *replace, struct error **err)
{
    replace_say(replace, "Replace %s of NeoSet %s in %s:", replace->pod, replace->set_name,
                replace->server->namespace);
    int r = check_new_objects(replace, err);
    const cJSON *pod = replace_pod_to_evict(replace);
    if (r == 0 && pod) {
        if (replacement_counts_as_down(&replace->seen))
            replace_say(replace, "  delete   pod %s, which its PodDisruptionBudget counts as down already",
                        replace->pod);
        else
            replace_say(replace, "  evict    pod %s from node %s", replace->pod,
                        json_str(pod, "spec", "nodeName"));
        CLEANUP_ERROR struct error *own = NULL;
        /* A blocked eviction is refused only while a PVC is left to delete. After that, the command waits for
         * the PodDisruptionBudget, whose disruption a killed run's eviction may have used up. The API server
         * reports a pod with two budgets as a server error, which is a refusal too. */
        if (replace_claim_to_delete(replace) && replace_try_eviction(replace, pod, &own) < 0 &&
            own->code != ERROR_CONFLICT)
            return error_set(err, strstr(error_text(own), "PodDisruptionBudget") ? ERROR_REFUSED : own->code,
                             "the dry run of the eviction failed: %s", error_text(own));
    }
    const cJSON *hook = json_get(replace->object, "spec", "hooks", "afterUpdate");
    if (r == 0 && !json_bool_or(hook, "afterReplacement", false))
        replace_say(replace, "  warning  Ready does not show that the other pods have caught up. Check that "
                             "yourself, or set hooks.afterUpdate.afterReplacement");
    return r;
}
