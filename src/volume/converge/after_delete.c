/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses the stages after the StatefulSet's delete: the wait until it is gone, its recreation from the
 * manifest backup, and the adoption of its pods. None of them needs state from an earlier run. */
#include "volume/converge/internal.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "kube/status.h"
#include "volume/finalizers.h"
#include "volume/loss.h"
#include "volume/outdated.h"
#include "volume/verify.h"

#define TERMINATING_POLL_US (100 * US_PER_MS)
#define ADOPTION_POLL_US (250 * US_PER_MS)
enum { NOTED_TEXT_MAX = 512 };

/* --- terminating ---------------------------------------------------------------------------------------- */

/* The API server accepts a scale or a restart of a terminating StatefulSet, so the recreated one must have
 * those changes too. */
static bool is_changed_meanwhile(const cJSON *backup, const cJSON *set)
{
    CLEANUP_FREE char *text = backup_changes_text(backup, set);
    return !str_equal(text, kube_object_annotation(backup, BACKUP_RETURN) ?: "");
}

static bool owns_pods_or_claims(const struct converge *converge, const char *uid)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    return pods_count_owned(snapshot->pods, uid) > 0 || pods_count_owned(snapshot->claims, uid) > 0;
}

void choose_terminating(struct converge *converge)
{
    const cJSON *set = converge->snapshot->set;
    const char *name = converge->name;
    bool is_orphaning = kube_object_has_finalizer(set, "orphan");
    bool has_dependents = owns_pods_or_claims(converge, kube_object_uid(set));
    if (!is_orphaning && has_dependents) {
        converge_end(converge, ERROR_FAILED,
                     xasprintf("ALARM: StatefulSet %s is being deleted together with its pods by another "
                               "client. Pods that it still owns may be deleted. %s%s",
                               name,
                               converge->backup ? "Its manifest is backed up in ControllerRevision " : "",
                               converge->backup ? kube_object_name(converge->backup) : ""));
        return;
    }
    CLEANUP_FREE char *wait =
        finalizers_wait_text("StatefulSet", set, has_dependents, converge_server_us(converge));
    if (converge->mode.only_plans) {
        converge_end(converge, ERROR_FAILED, STEAL(wait));
        return;
    }
    if (converge->backup && backup_is_of(converge->backup, set) &&
        is_changed_meanwhile(converge->backup, set)) {
        converge->object = converge->backup;
        converge_go(converge, CONVERGE_UPDATE_BACKUP);
        return;
    }
    converge_wait(converge, TERMINATING_POLL_US, STEAL(wait));
}

/* A message that names the changed fields, with the value of numeric ones. The caller frees it. */
static char *noted_phrase(const struct converge *converge, const char *text)
{
    CLEANUP_JSON cJSON *patch = NULL;
    struct buf names = BUF_INIT(NOTED_TEXT_MAX);
    (void)json_parse(text, strlen(text), &patch, NULL);
    JSON_EACH (member, patch) {
        buf_addf(&names, "%s%s", names.length > 0 ? ", " : "", member->string);
        int64_t number = 0;
        if (json_node_int64(member, &number))
            buf_addf(&names, " %" PRId64, number);
    }
    CLEANUP_FREE char *what = buf_take(&names);
    return xasprintf("StatefulSet %s changed while terminating (%s): manifest backup updated", converge->name,
                     *what ? what : "change reverted");
}

struct step_request *update_backup_step(struct converge *converge)
{
    CLEANUP_FREE char *text = backup_changes_text(converge->object, converge->snapshot->set);
    struct step_request *request =
        converge_step(converge, STEP_PATCH, KUBE_REVISION, kube_object_name(converge->object),
                      converge->object, noted_phrase(converge, text));
    request->body = json_make("{metadata: {annotations: {%s: %p}}}", BACKUP_RETURN,
                              *text ? json_new_str(text) : cJSON_CreateNull());
    return request;
}

/* --- deleted -------------------------------------------------------------------------------------------- */

static const char *backed_up_uid(const struct converge *converge)
{
    return kube_object_label(converge->backup, BACKUP_LABEL);
}

/* The garbage collector deletes a pod that still has an ownerReference to the deleted StatefulSet. So such a
 * reference is removed before anything else. Returns true if it chose that stage. */
static bool choose_release(struct converge *converge)
{
    converge->object = verify_find_dead_owner(converge->snapshot->pods, "StatefulSet", converge->name,
                                              backed_up_uid(converge), &converge->recreation.owner_uid);
    if (converge->object)
        converge_go(converge, CONVERGE_RELEASE);
    return converge->object != NULL;
}

struct step_request *release_step(struct converge *converge)
{
    const char *name = kube_object_name(converge->object);
    struct step_request *request =
        converge_step(converge, STEP_RELEASE, KUBE_POD, name, converge->object,
                      xasprintf("%s: removed the ownerReference to the deleted StatefulSet", name));
    request->body = verify_release_patch(converge->recreation.owner_uid);
    return request;
}

static void take_sizes_and_pods_from_backup(struct converge *converge)
{
    const cJSON *manifest = backup_manifest(converge->backup);
    /* A GitLabCore may have gone back to a smaller size while its resize was interrupted. The resize is
     * finished with the larger size, and the next reconcile decides about the smaller one. */
    if (converge->has_manifest && converge->mode.is_controller && !converge->options.goal.recovers) {
        recreate_raise_sizes(converge->desired, converge->snapshot->set ?: manifest);
        free(converge->sizes);
        converge->sizes = recreate_sizes_text(converge->desired);
    }
    if (!converge->sizes)
        converge->sizes = recreate_sizes_text(manifest);
    if (!converge->deletion.pods)
        converge->deletion.pods = backup_pods(converge->backup);
}

/* Ends the run once the backup is deleted. Takes ownership of why. */
static void discard_backup(struct converge *converge, enum error_code code, char *why)
{
    CLEANUP_FREE char *cause = why;
    if (choose_end_of_safeguards(converge))
        return;
    free(converge->result.deferred);
    converge->result.deferred =
        converge->recreation.loss ? xasprintf("%s; %s", converge->recreation.loss, cause) : STEAL(cause);
    converge->result.code = code;
    converge->recreation.is_complete = false;
    converge->recreation.is_discarding = true;
    converge->object = converge->backup;
    converge_go(converge, CONVERGE_DELETE_BACKUP);
}

/* The StatefulSet is absent, and its backup is outdated. A rerun that has a manifest exits with success, so
 * that a pipeline goes on to apply that manifest; the backup stays until then. If this very run has deleted
 * the StatefulSet, it fails, so that the pipeline stops. */
static void end_outdated(struct converge *converge)
{
    const char *name = converge->name, *namespace = converge->namespace;
    bool awaits_apply = converge->has_manifest && !converge->mode.only_plans && !converge->deletion.is_done;
    converge_end(converge, awaits_apply ? ERROR_NONE : ERROR_FAILED,
                 xasprintf("StatefulSet %s is absent, and is not recreated from the manifest backup of an "
                           "interrupted resize: %s. To get it back, %s your current manifest, or restore the "
                           "backup with `neosetctl continue -n %s --recreate %s`. To leave it deleted, run "
                           "`neosetctl continue -n %s --cancel %s`",
                           name, converge->recreation.why_outdated,
                           awaits_apply ? "you must now apply" : "apply", namespace, name, namespace, name));
}

/* Returns true if the StatefulSet must not be recreated, because its backup is outdated. If the caller
 * applies a whole manifest next, that creates the StatefulSet, so the backup is discarded. */
static bool choose_outdated(struct converge *converge)
{
    const struct converge_snapshot *snapshot = converge->snapshot;
    if (converge->mode.trusts_backup)
        return false;
    CLEANUP_FREE char *before = STEAL(converge->recreation.why_outdated);
    converge->recreation.why_outdated = backup_why_outdated(
        converge->backup, &(struct backup_remains){.pods = snapshot->pods,
                                                   .revisions = snapshot->revisions,
                                                   .gone_owners = snapshot->gone_owners,
                                                   .is_our_delete = converge->deletion.owns_absence,
                                                   .lacks_service = snapshot->service == SERVICE_ABSENT});
    if (!converge->recreation.why_outdated)
        return false;
    /* A backup counts as outdated only if two reads in a row say so. Another run may have recreated the
     * StatefulSet between our read of it and that of the pods, which then are no orphans. */
    if (!before)
        converge_read_again(converge);
    else if (converge->options.other_changes != OTHER_CHANGES_LEFT && !converge->mode.only_plans)
        discard_backup(
            converge, ERROR_NONE,
            xasprintf("StatefulSet %s: the manifest backup of an interrupted resize was discarded: %s",
                      converge->name, converge->recreation.why_outdated));
    else
        end_outdated(converge);
    return true;
}

void choose_deleted(struct converge *converge)
{
    if (!converge->backup) {
        if (converge->has_manifest)
            converge_decide(converge, converge->desired);
        converge_end(converge, converge->deletion.is_done ? ERROR_FAILED : ERROR_NONE,
                     converge->deletion.is_done
                         ? xasprintf("ALARM: StatefulSet %s is gone, and another client deleted its manifest "
                                     "backup. Reapply the manifest of StatefulSet %s with replicas set to "
                                     "its current number of pods",
                                     converge->name, converge->name)
                         : xasprintf("there is no StatefulSet %s in namespace %s: nothing to converge. If "
                                     "you expected one, check its name and -n",
                                     converge->name, converge->namespace));
        return;
    }
    take_sizes_and_pods_from_backup(converge);
    if (choose_outdated(converge))
        return;
    if (converge->mode.only_plans || converge->mode.only_cleans_up)
        converge_end(converge, ERROR_FAILED,
                     xasprintf("StatefulSet %s was deleted by an unfinished resize: run `neosetctl continue "
                               "-n %s` to recreate it",
                               converge->name, converge->namespace));
    else if (!choose_release(converge))
        converge_go(converge, CONVERGE_RECREATE);
}

/* With a reference to a deleted owner, the garbage collector would delete the StatefulSet and its pods. */
static void drop_gone_owners(cJSON *body, const cJSON *gone_owners)
{
    cJSON *owners = json_get(body, "metadata", "ownerReferences");
    for (cJSON *owner = json_first(owners), *next = NULL; owner; owner = next) {
        next = owner->next;
        if (json_has_str(gone_owners, json_str(owner, "uid")))
            json_delete(cJSON_DetachItemViaPointer(owners, owner));
    }
    if (owners && !owners->child)
        json_remove(json_get(body, "metadata"), "ownerReferences");
}

struct step_request *recreate_step(struct converge *converge)
{
    const char *missing = NULL;
    cJSON *body = recreate_body(converge->backup, converge->snapshot->revisions, &missing);
    if (!body) {
        /* Recreate it anyway. A pod below the partition may then get the update revision if it is replaced,
         * which is better than having no StatefulSet. */
        body = backup_recreation(converge->backup);
        converge_note(converge,
                      "revision %s is gone: pods below the partition will get the update revision if they "
                      "are recreated",
                      missing);
    }
    drop_gone_owners(body, converge->snapshot->gone_owners);
    if (converge->has_manifest)
        recreate_raise_sizes(body, converge->desired);
    struct step_request *request =
        converge_step(converge, STEP_CREATE_STATEFULSET, KUBE_STATEFULSET, converge->name, NULL,
                      xasprintf("StatefulSet %s recreated", converge->name));
    request->body = body;
    return request;
}

void recreate_applied(struct converge *converge, int64_t)
{
    converge->recreation.is_done = true;
    converge->recreation.is_finishing = true;
    converge->deletion.owns_absence = false;
    converge->deletion.lacks_set = false;
    converge_read_again(converge);
}

/* --- recreated ------------------------------------------------------------------------------------------ */

struct step_request *delete_backup_step(struct converge *converge)
{
    return converge_step(converge, STEP_DELETE, KUBE_REVISION, kube_object_name(converge->object),
                         converge->object,
                         xasprintf("manifest backup %s deleted", kube_object_name(converge->object)));
}

void delete_backup_applied(struct converge *converge, int64_t)
{
    converge->recreation.is_finishing = false;
    if (converge->recreation.is_complete)
        choose_done(converge);
    else
        converge_read_again(converge);
}

/* A patch of the live StatefulSet. Takes ownership of body. */
static struct step_request *patch_set(struct converge *converge, enum step_kind kind, const char *result,
                                      cJSON *body)
{
    struct step_request *request =
        converge_step(converge, kind, KUBE_STATEFULSET, converge->name, converge->snapshot->set,
                      xasprintf("StatefulSet %s: %s", converge->name, result));
    request->body = body;
    return request;
}

struct step_request *restore_template_step(struct converge *converge)
{
    return patch_set(
        converge, STEP_RESTORE_TEMPLATE, "pod template and partition restored",
        recreate_second(converge->snapshot->set, converge->backup, converge->snapshot->revisions));
}

struct step_request *restore_managers_step(struct converge *converge)
{
    return patch_set(converge, STEP_RESTORE_MANAGERS, "managedFields restored",
                     recreate_managers(converge->backup));
}

struct step_request *clean_step(struct converge *converge)
{
    return patch_set(converge, STEP_RESTORE_MANAGERS, "step annotation removed",
                     recreate_clean(converge->snapshot->set));
}

static bool is_seen(const cJSON *set)
{
    return kube_status_is_current(set) && json_str(set, "status", "updateRevision");
}

/* A pod from before the delete that still exists and that the new StatefulSet has not adopted, or NULL. */
static const cJSON *find_unadopted_pod(const struct converge *converge)
{
    const char *uid = kube_object_uid(converge->snapshot->set);
    JSON_EACH (pod, converge->snapshot->pods) {
        const cJSON *before = json_get(converge->deletion.pods, kube_object_name(pod));
        if (before && !kube_object_is_deleting(pod) &&
            str_equal(json_str(before, "uid"), kube_object_uid(pod)) &&
            !kube_object_is_controlled_by(pod, uid))
            return pod;
    }
    return NULL;
}

/* What the StatefulSet controller has yet to do for the new StatefulSet, or NULL. The caller frees it. */
static char *not_adopted(const struct converge *converge)
{
    const cJSON *set = converge->snapshot->set;
    const cJSON *stray = find_unadopted_pod(converge);
    if (!is_seen(set))
        return xasprintf("the StatefulSet controller has not observed %s yet", converge->name);
    if (stray)
        return xasprintf("StatefulSet %s has not adopted %s yet", converge->name, kube_object_name(stray));
    const char *revision = json_str(set, "status", "updateRevision");
    const cJSON *object = kube_object_find(converge->snapshot->revisions, revision);
    if (object && !kube_object_is_controlled_by(object, kube_object_uid(set)))
        return xasprintf("StatefulSet %s has not adopted revision %s yet", converge->name, revision);
    if (pods_count_owned(converge->snapshot->claims, backed_up_uid(converge)) > 0)
        return xasprintf("PVCs still have an ownerReference to the deleted StatefulSet %s", converge->name);
    return NULL;
}

static void note_pod_comparison(struct converge *converge)
{
    const char *uid = kube_object_uid(converge->snapshot->set);
    CLEANUP_JSON cJSON *pods = json_new_array();
    JSON_EACH (pod, converge->snapshot->pods)
        if (kube_object_is_controlled_by(pod, uid) && !kube_object_is_deleting(pod))
            json_append_item(pods, json_copy(pod));
    CLEANUP_FREE char *same = verify_compare(converge->deletion.pods, pods);
    converge_note(converge, "%s", same);
}

/* Whether finishing the interrupted resize also satisfies this run. Waiting for file systems needs another
 * read. */
static bool is_all_that_is_wanted(struct converge *converge)
{
    if (converge->options.goal.waits_for_file_system || (!converge->has_manifest && converge->wanted_sizes))
        return false;
    return !converge->has_manifest || converge_decide(converge, converge->desired)->outcome == VOLUME_NOTHING;
}

/* Names the first PVC that is still too small and could not be expanded, with the reason, or returns NULL. An
 * earlier rejection of a PVC that is no longer too small is ignored. The caller frees the text. */
static char *lagging_text(const struct converge *converge)
{
    const struct volume_items *lagging = &converge->decision.lagging;
    const char *first = NULL;
    int others = 0;
    EACH (claim, lagging->items, lagging->count) {
        if (!json_get(converge->expansion.refused, claim->name))
            continue;
        others += first != NULL;
        first = first ?: claim->name;
    }
    if (!first)
        return NULL;
    CLEANUP_FREE char *more = others > 0 ? xasprintf(" and %d more", others) : xstrdup("");
    return xasprintf("PVC %s%s cannot be expanded: %s", first, more,
                     json_str(converge->expansion.refused, first));
}

/* A PVC is still too small and cannot be expanded. The run then fails and keeps the backup, which tells the
 * next run that the resize is unfinished. Recovery of an abandoned resize has no user to tell, so it only
 * adds a note and finishes once the StatefulSet exists. */
static bool is_refused_lagging(struct converge *converge)
{
    CLEANUP_FREE char *text = lagging_text(converge);
    if (!text)
        return false;
    if (!converge->mode.pursues_sizes) {
        converge_note(converge, "%s", text);
        return false;
    }
    converge_end(converge, ERROR_FAILED,
                 xasprintf("StatefulSet %s has the new sizes, but %s; fix the cause%s", converge->name, text,
                           converge_rerun_text(converge)));
    return true;
}

/* Restores from the backup what the create could not include: the newest pod template of a partitioned
 * rollout, and managedFields. Returns true if it chose a stage or a wait. */
static bool choose_restoring(struct converge *converge)
{
    const cJSON *set = converge->snapshot->set;
    const cJSON *backup = converge->backup;
    bool is_half = recreate_is_half(set, backup);
    converge->object = set;
    if (is_half && !(is_seen(set) && json_str(set, "status", "currentRevision")))
        converge_wait(converge, ADOPTION_POLL_US,
                      xasprintf("the StatefulSet controller has not observed %s yet", converge->name));
    else if (is_half)
        converge_go(converge, CONVERGE_RESTORE_TEMPLATE);
    else if (recreate_needs_managers(set, backup))
        converge_go(converge, CONVERGE_RESTORE_MANAGERS);
    else
        return false;
    return true;
}

/* The StatefulSet has the new sizes. Finishes and verifies it, whichever client created it. */
static void choose_completing(struct converge *converge)
{
    const cJSON *backup = converge->backup;
    if (choose_restoring(converge) || choose_release(converge))
        return;
    if (!converge->mode.only_cleans_up && choose_catch_up(converge))
        return;
    char *phrase = not_adopted(converge);
    if (phrase) {
        converge_wait(converge, ADOPTION_POLL_US, phrase);
        return;
    }
    if (choose_end_of_safeguards(converge) || is_refused_lagging(converge))
        return;
    note_pod_comparison(converge);
    converge->recreation.is_complete = is_all_that_is_wanted(converge);
    converge->object = backup;
    converge_go(converge, CONVERGE_DELETE_BACKUP);
}

/* Another client recreated the StatefulSet with the old sizes, so start over with the requested ones. */
static void start_over(struct converge *converge)
{
    if (choose_end_of_retention(converge))
        return;
    /* If none of the backed-up pods remains, this StatefulSet is a new installation. Nobody has requested the
     * sizes for that one, unless this run has a manifest. */
    bool is_another =
        !converge->has_manifest && backup_has_lost_pods(converge->backup, converge->snapshot->pods);
    if (!converge->mode.pursues_sizes || is_another) {
        discard_backup(
            converge, ERROR_NONE,
            xasprintf("another client recreated StatefulSet %s with the old sizes; leaving it unchanged",
                      converge->name));
        return;
    }
    CLEANUP_FREE char *owner = converge_owner_text(converge);
    converge->result.has_given_up = owner || ++converge->retries.restarts > RESTARTS_MAX;
    if (converge->result.has_given_up) {
        discard_backup(
            converge, ERROR_FAILED,
            owner ? xasprintf("StatefulSet %s was recreated with the old sizes, and %s owns it: set the size "
                              "there; the PVCs keep their new requests",
                              converge->name, owner)
                  : xasprintf("another client recreated StatefulSet %s with the old sizes %d times (its uid "
                              "is now %s); check for a tool that applies an old manifest",
                              converge->name, RESTARTS_MAX, kube_object_uid(converge->snapshot->set)));
        return;
    }
    json_delete(converge->safeguards.patches);
    converge->safeguards.patches = json_new_object();
    if (!converge->has_manifest && !converge->wanted_sizes)
        converge->wanted_sizes = recreate_sizes_text(backup_manifest(converge->backup));
    converge->object = converge->backup;
    converge_go(converge, CONVERGE_DELETE_BACKUP);
}

void choose_after(struct converge *converge)
{
    take_sizes_and_pods_from_backup(converge);
    if (converge->mode.only_plans) {
        converge_end(
            converge, ERROR_FAILED,
            xasprintf(
                "StatefulSet %s was recreated, but its resize is unfinished: run `neosetctl continue -n %s`",
                converge->name, converge->namespace));
        return;
    }
    if (!converge->recreation.loss)
        converge->recreation.loss =
            loss_describe(&(struct loss_input){.set = converge->snapshot->set,
                                               .backup = converge->backup,
                                               .pods = converge->snapshot->pods,
                                               .claims = converge->snapshot->claims,
                                               .revisions = converge->snapshot->revisions,
                                               .is_just_created = converge->recreation.is_done});
    /* A resize created this StatefulSet, possibly from an older backup if its create was delayed. Whatever
     * its sizes, finish restoring it before any backup is deleted. */
    if (kube_object_annotation(converge->snapshot->set, STEP_ANNOTATION) && choose_restoring(converge))
        return;
    /* Finish the interrupted resize first. Any further change starts once its backup is deleted. */
    CLEANUP_JSON cJSON *begun = backup_recreation(converge->backup);
    recreate_raise_sizes(begun, converge->snapshot->set);
    const struct volume_decision *decision = converge_decide(converge, begun);
    if (decision->outcome == VOLUME_NOTHING)
        choose_completing(converge);
    else if (decision->outcome == VOLUME_GROW || decision->outcome == VOLUME_NOT_BOUND)
        start_over(converge);
    else
        discard_backup(converge, ERROR_FAILED, volume_decision_text(decision));
}
