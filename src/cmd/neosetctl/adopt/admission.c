/* SPDX-License-Identifier: Apache-2.0
 *
 * An adoption creates no pod, so a policy that rejects a NeoSet's pods would show only when one is lost. A
 * server-side dry run finds it beforehand.
 *
 * The dry run has the user's identity and not the controller's. So a rejection counts only if the same user
 * may create the StatefulSet's pod. */
#include "cmd/neosetctl/adopt/internal.h"

#include "kube/manifest.h"
#include "neoset/controller/dry_runs.h"
#include "neoset/model/bodies/body.h"

struct result {
    enum dry_run_state state;
    char *summary;
};

static void answered(void *context, const struct kube_answer *response)
{
    struct result *result = context;
    result->state = dry_run_note_template(NULL, NULL, NULL, response, 0);
    result->summary = kube_answer_words(response);
}

/* Dry-runs the NeoSet's first pod as a set of the kind `owner` would create it. */
static struct result try_pod(struct adoption *adoption, const struct sight *sight, const cJSON *neoset,
                             enum kube_resource owner)
{
    CLEANUP_JSON cJSON *object = json_copy(neoset);
    /* The NeoSet has no UID yet. */
    json_set_str(json_get(object, "metadata"), "uid", kube_object_uid(sight->set));
    struct intern *pool = intern_make();
    struct cached_set *set = cached_set_make(pool, object);
    set->spec.no_gate |= owner == KUBE_STATEFULSET;
    const char *revision = json_path_str(sight->set, "status", "updateRevision", NULL);
    revision = revision ? revision : set->name;
    CLEANUP_JSON cJSON *pod = body_pod(set, set->template_text, revision, set->spec.start, NULL);
    cJSON *reference = kube_owner_reference(owner, set->name, set->uid, true);
    json_remove(reference, "blockOwnerDeletion"); /* users may lack the permission that it takes */
    json_remove(json_get(pod, "metadata"), "ownerReferences");
    json_append_item(json_add_array(json_get(pod, "metadata"), "ownerReferences"), reference);
    struct unjournaled_request request =
        dry_run_of_template(set, pod, revision, adoption->wanted->server->timeout_us);
    struct result result = {DRY_RUN_INCOMPLETE, NULL};
    ctl_session_ask(&adoption->session, &request, answered, &result);
    cached_set_free(set);
    intern_free(pool);
    return result;
}

int adoption_try_pod(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name;
    CLEANUP_JSON cJSON *neoset = migration_neoset(sight->set), *patched = json_copy(neoset);
    int r = patch_apply(adoption, sight, patched, err);
    if (r < 0)
        return r;
    struct result after = try_pod(adoption, sight, patched, KUBE_NEOSET);
    CLEANUP_FREE char *cause = after.summary ? after.summary : xstrdup("no response");
    if (after.state == DRY_RUN_ACCEPTED)
        return 0;
    struct result before = try_pod(adoption, sight, neoset, KUBE_STATEFULSET);
    free(before.summary);
    if (after.state == DRY_RUN_REJECTED && before.state == DRY_RUN_ACCEPTED)
        return error_set(
            err, ERROR_REFUSED,
            "StatefulSet %s cannot become a NeoSet, because a lost pod would not return. The API server "
            "admits the StatefulSet's pod, but rejects the NeoSet's: %s. Let the policy admit pods with the "
            "owner kind NeoSet and its readiness gate, or correct your patch",
            name, cause);
    CLEANUP_FREE char *warning =
        xasprintf("it is unchecked whether NeoSet %s can replace a lost pod, because your dry run of a pod "
                  "failed: %s. Check that no admission policy rejects the owner kind NeoSet",
                  name, cause);
    warnings_print(&adoption->wanted->server->warnings, warning);
    return 0;
}
