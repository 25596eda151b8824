/* SPDX-License-Identifier: Apache-2.0
 *
 * An adoption creates no pod, so a policy that rejects a NeoSet's pods would show only when one is lost, and
 * one that rejects its hooks only in a rollout. Server-side dry runs find both beforehand.
 *
 * The dry runs have the user's identity and not the controller's. So a rejection counts only if the same user
 * may create the StatefulSet's pod. */
#include "ctl/shared/admission.h"

#include "ctl/adopt/internal.h"
#include "kube/fields.h"
#include "kube/manifest.h"
#include "neoset/controller/dry_runs.h"
#include "neoset/model/bodies/body.h"
#include "neoset/model/rules/admitted_template.h"

/* The NeoSet that the adoption will create. */
struct preview {
    struct adoption *adoption;
    const struct sight *sight;
    struct cached_set *set;
};

/* The caller frees it. */
static cJSON *make_pod(const struct preview *preview, const cJSON *template, const char *name)
{
    const char *revision = json_str(preview->sight->set, "status", "updateRevision");
    CLEANUP_FREE char *text = template ? json_print(template) : xstrdup(preview->set->template_text);
    return body_pod(preview->set, text, revision ? revision : preview->set->name, preview->set->spec.start,
                    name);
}

static const cJSON *live_template(const struct preview *preview)
{
    return json_get(preview->sight->set, "spec", "template");
}

/* --- pods and hooks ------------------------------------------------------------------------------------- */

static bool admits_statefulset_pod(const struct preview *preview)
{
    struct cached_set *set = preview->set;
    bool no_gate = set->spec.no_gate;
    set->spec.no_gate = true;
    CLEANUP_JSON cJSON *pod = make_pod(preview, live_template(preview), NULL);
    set->spec.no_gate = no_gate;
    json_remove(json_get(pod, "metadata"), "ownerReferences");
    json_append_item(json_add_array(json_get(pod, "metadata"), "ownerReferences"),
                     kube_owner_reference(KUBE_STATEFULSET, set->name, set->uid, true));
    CLEANUP_VERDICT struct ctl_verdict verdict = ctl_try_pod(&preview->adoption->session, pod);
    return verdict.state == DRY_RUN_ACCEPTED;
}

static void check_hooks(const struct preview *preview)
{
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++) {
        if (!preview->set->hooks[kind].template_text)
            continue;
        CLEANUP_VERDICT struct ctl_verdict verdict =
            ctl_try_hook(&preview->adoption->session, preview->set, kind);
        if (verdict.state == DRY_RUN_REJECTED)
            warnings_printf(
                &preview->adoption->wanted->server->warnings,
                "the %s hook of NeoSet %s cannot run, because the API server rejects its pod: %s. Correct "
                "the hook or the policy before the next %s",
                hook_kind_text(kind), preview->set->name, verdict.words,
                kind == HOOK_BEFORE_SCALE_DOWN ? "scale-down" : "rollout");
    }
}

static int check_pods(const struct preview *preview, struct error **err)
{
    const char *name = preview->set->name;
    CLEANUP_JSON cJSON *pod = make_pod(preview, NULL, NULL);
    CLEANUP_VERDICT struct ctl_verdict verdict = ctl_try_pod(&preview->adoption->session, pod);
    if (verdict.state == DRY_RUN_REJECTED && admits_statefulset_pod(preview))
        return error_set(
            err, ERROR_REFUSED,
            "StatefulSet %s cannot become a NeoSet, because a lost pod would not return. The API server "
            "admits the StatefulSet's pod, but rejects the NeoSet's: %s. Let the policy admit pods with the "
            "owner kind NeoSet and its readiness gate, or correct your patch",
            name, verdict.words);
    if (verdict.state == DRY_RUN_ACCEPTED)
        check_hooks(preview);
    else
        warnings_printf(
            &preview->adoption->wanted->server->warnings,
            "it is unchecked whether NeoSet %s can replace a lost pod, because your dry run of a pod "
            "failed: %s. Check that no admission policy rejects the owner kind NeoSet",
            name, verdict.words);
    return 0;
}

/* --- the first deployment ------------------------------------------------------------------------------- */

/* The StatefulSet's template as its clients sent it, or NULL if that is unknown. No field manager owns a
 * field that admission added. Only kubectl's annotation also shows a value that admission changed. */
static cJSON *declared_template(const cJSON *statefulset)
{
    const char *annotation = kube_object_annotation(statefulset, MIGRATION_LAST_APPLIED);
    CLEANUP_JSON cJSON *applied = body_parse(annotation), *fields = json_new_object();
    if (json_get(applied, "spec", "template", "spec"))
        return json_copy(json_get(applied, "spec", "template"));
    JSON_EACH (entry, json_get(statefulset, "metadata", "managedFields"))
        kube_fields_add(fields, json_get(entry, "fieldsV1", "f:spec", "f:template"));
    return json_get(fields, "f:spec", "f:containers")
               ? kube_fields_extract(json_get(statefulset, "spec", "template"), fields)
               : NULL;
}

struct comparison {
    struct admission_check check;
    cJSON *responses;
    enum admission_state state;
    char *failure;
};

static void compared(void *context, const struct kube_answer *response)
{
    struct comparison *comparison = context;
    comparison->state = dry_run_note_check(NULL, &comparison->check, comparison->responses, response, 0);
    if (comparison->state == ADMISSION_FAILING || comparison->state == ADMISSION_REJECTED)
        comparison->failure = kube_answer_words(response);
}

/* The controller's own check. Returns why it would not keep the pods, or NULL. The caller frees it. */
static char *compare_pods(const struct preview *preview, const cJSON *declared, const char *field)
{
    CLEANUP_FREE char *name = xasprintf("%s-try", preview->set->name);
    CLEANUP_JSON cJSON *responses = json_new_array();
    CLEANUP_JSON cJSON *bodies = admission_same_pod_bodies(make_pod(preview, live_template(preview), name),
                                                           make_pod(preview, declared, name));
    struct comparison comparison = {{.kind = ADMISSION_SAME_POD, .bodies = bodies}, responses, 0, NULL};
    while (comparison.state == ADMISSION_UNCHECKED) {
        struct unjournaled_request request =
            dry_run_of_check(preview->set->namespace, &comparison.check, responses, 0);
        ctl_admission_ask(&preview->adoption->session, &request, compared, &comparison);
    }
    CLEANUP_FREE char *failure = comparison.failure;
    if (failure)
        return xasprintf("%s differs, and a dry run could not show whether a new pod would: %s", field,
                         failure);
    CLEANUP_FREE char *difference = admission_difference(&comparison.check, responses);
    return difference ? xasprintf("a new pod would differ in %s", difference) : NULL;
}

/* The NeoSet starts with the StatefulSet's template as admission left it. The user's next deployment replaces
 * that with the manifest's, so this warns if the difference would recreate the pods. */
static void check_manifest(const struct preview *preview)
{
    CLEANUP_JSON cJSON *declared = declared_template(preview->sight->set);
    if (!declared)
        return;
    CLEANUP_FREE char *from = json_print(live_template(preview)), *to = json_print(declared);
    CLEANUP_TEMPLATE_DIFF struct template_diff diff;
    template_diff_make(from, to, &diff);
    const char *field = diff.recreate ? diff.recreate : diff.resources;
    CLEANUP_FREE char *why = field ? compare_pods(preview, declared, field) : NULL;
    if (field && !why && !admitted_may_explain(&diff, true))
        why = xasprintf("the manifest sets more than the template, from %s on", field);
    if (why)
        warnings_printf(
            &preview->adoption->wanted->server->warnings,
            "deploying your unchanged manifest as NeoSet %s may recreate its pods. Admission or a later "
            "edit has changed the StatefulSet's template: %s. Copy the live value into your manifest, and "
            "check it with `neosetctl plan`",
            preview->set->name, why);
}

int adoption_try_pod(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    CLEANUP_JSON cJSON *neoset = migration_neoset(sight->set);
    int r = patch_apply(adoption, sight, neoset, err);
    if (r < 0)
        return r;
    /* A pod's owner reference needs a UID, and the NeoSet has none yet. The StatefulSet's stands in. */
    json_set_str(json_get(neoset, "metadata"), "uid", kube_object_uid(sight->set));
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *set = cached_set_make(pool, neoset);
    const struct preview preview = {adoption, sight, set};
    r = adoption_try_orphans(adoption, sight, NULL, err);
    if (r == 0)
        r = check_pods(&preview, err);
    if (r == 0)
        check_manifest(&preview);
    return r;
}
