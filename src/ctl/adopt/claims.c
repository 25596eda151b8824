/* SPDX-License-Identifier: Apache-2.0
 *
 * What an adoption means for the StatefulSet's PVCs. A StatefulSet ignores a PVC that is smaller than its
 * template; a NeoSet expands it, and a volume cannot shrink again. And Argo CD spares the PVCs only while the
 * StatefulSet exists (volume/claim_protection.h). */
#include "ctl/adopt/internal.h"

#include "ctl/shared/errors.h"
#include "kube/spec_lists.h"
#include "neoset/model/rules/selector.h"
#include "volume/claim_protection.h"
#include "volume/decide/decide.h"
#include "volume/deploy/progress.h"
#include "volume/deploy/sizes.h"
#include "volume/expansion.h"
#include "volume/gitops.h"
#include "volume/provisioner.h"
#include "volume/retention.h"

enum { PROTECTIONS_MAX = 10 };

static int list_claims(const struct adoption *adoption, const struct sight *sight, cJSON **ret,
                       struct error **err)
{
    struct ctl_server *server = adoption->wanted->server;
    if (cJSON_GetArraySize(kube_claim_templates(sight->set)) == 0)
        return 0;
    return ctl_list(server, KUBE_CLAIM, server->namespace, NULL, "PVCs", ret, err);
}

/* The PVC is made from this template, and the NeoSet will take it for its own: a pod of the StatefulSet
 * mounts it, or it has the selector's labels, as after a scale-down. */
static bool is_of_template(const struct sight *sight, const cJSON *template, const cJSON *claim)
{
    const char *name = kube_object_name(claim), *volume = kube_object_name(template);
    CLEANUP_FREE char *prefix = volume ? xasprintf("%s-%s", volume, kube_object_name(sight->set)) : NULL;
    size_t length = 0;
    int ordinal = 0;
    if (!name || !prefix || kube_object_is_deleting(claim))
        return false;
    bool is_named_after_template = neoset_split_pod_name(name, &length, &ordinal) &&
                                   length == strlen(prefix) && str_starts_with(name, prefix);
    if (!is_named_after_template)
        return false;
    CLEANUP_JSON cJSON *selector = json_copy(json_get(sight->set, "spec", "selector"));
    json_remove(selector, "matchExpressions");
    return selector_matches(selector, json_get(claim, "metadata", "labels")) ||
           kube_object_find(sight->pods, name + strlen(volume) + 1);
}

/* --- protection from Argo CD ---------------------------------------------------------------------------- */

static int protect(struct adoption *adoption, const cJSON *set, const cJSON *claim, cJSON *annotations,
                   struct error **err)
{
    const char *name = kube_object_name(claim);
    struct step_request *request =
        adoption_step(adoption, STEP_PATCH, KUBE_CLAIM, name, claim, "protect",
                      xasprintf("PVC %s annotated so that Argo CD does not delete it", name));
    request->body = claim_protection_patch(annotations);
    return adoption_send_protection(adoption, set, request, err);
}

static int protect_all(struct adoption *adoption, const struct sight *sight, bool *ret_any,
                       struct error **err)
{
    CLEANUP_JSON cJSON *claims = NULL;
    int r = list_claims(adoption, sight, &claims, err);
    JSON_EACH (template, kube_claim_templates(sight->set)) {
        JSON_EACH (claim, claims) {
            cJSON *missing =
                r == 0 && is_of_template(sight, template, claim) ? claim_protection_missing(claim) : NULL;
            if (missing)
                r = protect(adoption, sight->set, claim, missing, err);
            *ret_any = *ret_any || missing;
        }
    }
    return r;
}

int adoption_protect_claims(struct adoption *adoption, const struct sight *sight, bool *ret_any,
                            struct error **err)
{
    CLEANUP_ERROR struct error *own = NULL;
    *ret_any = false;
    int r = adoption->skips_protection ? 0 : protect_all(adoption, sight, ret_any, &own);
    if (r == 0 && *ret_any && ++adoption->protections > PROTECTIONS_MAX)
        r = error_set(&own, ERROR_REFUSED, "another client or a webhook keeps removing the annotations");
    if (r == 0)
        return 0;
    if (!ctl_is_refusal(r))
        return error_set(err, (enum error_code) - r, "%s", error_text(own));
    if (gitops_is_argo_cd(sight->set))
        return error_set(
            err, ERROR_REFUSED,
            "Argo CD could delete the PVCs once StatefulSet %s is gone, and they cannot be annotated "
            "against that: %s. Correct that, and run the command again",
            adoption->wanted->name, error_text(own));
    adoption_say(adoption,
                 "the PVCs are not annotated against Argo CD yet; neoset-controller does that after the "
                 "adoption: %s",
                 error_text(own));
    adoption->skips_protection = true;
    return 0;
}

/* --- the owner that a killed resize has left --- */

static void name_retained(const struct adoption *adoption, const cJSON *claim, const char *why)
{
    adoption_say(adoption,
                 "warning: PVC %s keeps the Namespace as an owner, from an interrupted resize (%s). A copy "
                 "of it would be deleted with this Namespace, so copy it only without its ownerReferences",
                 kube_object_name(claim), why);
}

static int end_retention(struct adoption *adoption, const struct sight *sight, const cJSON *claim,
                         bool *ret_again, struct error **err)
{
    cJSON *patch = retention_end_patch(claim, sight->set, sight->pods);
    if (!patch) {
        name_retained(adoption, claim, "without that owner, Kubernetes could delete it");
        return 0;
    }
    const char *name = kube_object_name(claim);
    struct step_request *request =
        adoption_step(adoption, STEP_PATCH_METADATA, KUBE_CLAIM, name, claim, "end-retention",
                      xasprintf("PVC %s no longer has the Namespace as an owner", name));
    request->body = patch;
    CLEANUP_ERROR struct error *own = NULL;
    int r = adoption_send(adoption, request, ret_again, &own);
    if (ctl_is_refusal(r))
        name_retained(adoption, claim, error_text(own));
    else if (r < 0)
        return error_set(err, (enum error_code) - r, "%s", error_text(own));
    return 0;
}

int adoption_end_retention(struct adoption *adoption, const struct sight *sight, bool *ret_again,
                           struct error **err)
{
    *ret_again = false;
    if (adoption->has_ended_retention)
        return 0;
    /* A user who may not list PVCs can still adopt. */
    CLEANUP_JSON cJSON *claims = NULL;
    (void)list_claims(adoption, sight, &claims, NULL);
    JSON_EACH (claim, claims) {
        if (!retention_holds(claim, adoption->wanted->name))
            continue;
        int r = end_retention(adoption, sight, claim, ret_again, err);
        if (r < 0 || *ret_again)
            return r;
    }
    adoption->has_ended_retention = true;
    return 0;
}

/* --- expansions ----------------------------------------------------------------------------------------- */

int adoption_check_declared_sizes(const struct adoption *adoption, const struct sight *sight,
                                  struct error **err)
{
    CLEANUP_JSON cJSON *claims = NULL;
    if (sight->neo || !kube_object_annotation(sight->set, SIZES_ANNOTATION))
        return 0;
    int r = list_claims(adoption, sight, &claims, err);
    if (r < 0)
        return r;
    CLEANUP_SIZES_PROGRESS struct sizes_progress *progress = sizes_progress_make(
        &(struct volume_input){.live = sight->set, .claims = claims, .pods = sight->pods}, NULL, 0);
    if (progress->is_provided)
        return 0;
    const char *name = adoption->wanted->name, *namespace = adoption->wanted->server->namespace;
    CLEANUP_FREE char *command = sizes_withdraw_command(namespace, name);
    return error_set(err, ERROR_REFUSED,
                     "StatefulSet %s declares sizes that its PVCs do not have yet (%s). Wait with `neosetctl "
                     "status statefulset/%s -n %s -w`, or withdraw them with `%s`",
                     name, progress->message, name, namespace, command);
}

static void add(struct plan_rows *rows, char *text)
{
    APPEND(rows->items, rows->count, (struct plan_row){"irreversible", quantity_restore_units(text)});
}

/* Adds a row if the NeoSet will expand the PVC, and warns if it will try in vain. classes may be NULL. */
static void add_expansion(const struct adoption *adoption, const struct sight *sight, const cJSON *claim,
                          const cJSON *classes, struct plan_rows *rows)
{
    CLEANUP_JSON cJSON *claims = json_new_array();
    json_append_item(claims, json_copy(claim));
    CLEANUP_VOLUME_DECISION struct volume_decision decision = {0};
    volume_decide_claims(&(struct volume_input){.desired = sight->set, .claims = claims, .classes = classes},
                         &decision);
    const struct volume_item *item =
        decision.claims.count > 0 ? decision.claims.items : decision.refused.items;
    if (!item)
        return;
    CLEANUP_FREE char *obstacle = provisioner_warning(claim);
    if (!obstacle && decision.outcome != VOLUME_GROW && !decision.awaits_binding)
        obstacle = volume_decision_words(&decision);
    if (obstacle) {
        warnings_printf(
            &adoption->wanted->server->warnings,
            "NeoSet %s will not be Ready, because it cannot expand PVC %s to the size of its claim "
            "template: %s",
            adoption->wanted->name, kube_object_name(claim), obstacle);
        return;
    }
    add(rows, xasprintf("PVC %s will be expanded from %s to %s, the size of its claim template%s", item->name,
                        item->from ?: "none", item->to, decision.awaits_binding ? ", once it is Bound" : ""));
}

void adoption_add_irreversible(const struct adoption *adoption, const struct sight *sight,
                               struct plan_rows *rows)
{
    CLEANUP_JSON cJSON *claims = NULL;
    CLEANUP_ERROR struct error *unlisted = NULL;
    /* An adoption does not require the permission to list PVCs. */
    (void)list_claims(adoption, sight, &claims, &unlisted);
    CLEANUP_JSON cJSON *classes = NULL; /* stays NULL if the user may not list them */
    if (cJSON_GetArraySize(claims) > 0)
        (void)ctl_list(adoption->wanted->server, KUBE_CLASS, NULL, NULL, "StorageClasses", &classes, NULL);
    size_t before = rows->count;
    JSON_EACH (template, kube_claim_templates(sight->set)) {
        const char *size_text = growth_request(template);
        if (unlisted && size_text && kube_object_name(template))
            add(rows, xasprintf("any PVC %s-%s-N that is smaller than %s will be expanded (not checked: %s)",
                                kube_object_name(template), adoption->wanted->name, size_text,
                                error_text(unlisted)));
        JSON_EACH (claim, claims)
            if (is_of_template(sight, template, claim))
                add_expansion(adoption, sight, claim, classes, rows);
    }
    if (rows->count == before)
        add(rows, xstrdup("nothing"));
}
