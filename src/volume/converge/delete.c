/* SPDX-License-Identifier: Apache-2.0
 *
 * The orphan delete of the StatefulSet: the manifest backup that precedes it, and the patch that keeps an
 * unfinished delete from arriving late. */
#include "volume/converge/internal.h"

#include "kube/manifest.h"
#include "volume/verify.h"

/* --- BACK_UP -------------------------------------------------------------------------------------------- */

static cJSON *pods_of(const struct converge *converge, const char *uid)
{
    cJSON *pods = json_new_array();
    JSON_EACH (pod, converge->snapshot->pods)
        if (kube_object_is_controlled_by(pod, uid))
            json_append_item(pods, json_copy(pod));
    return pods;
}

struct step_request *back_up_step(struct converge *converge)
{
    CLEANUP_FREE char *name = backup_name(converge->checks.manifest);
    CLEANUP_JSON cJSON *pods = pods_of(converge, converge->checks.uid);
    json_delete(converge->deletion.pods);
    converge->deletion.pods = verify_snapshot(pods);
    struct step_request *request = converge_step(
        converge, STEP_CREATE_REVISION, KUBE_REVISION, name, NULL,
        xasprintf("manifest of StatefulSet %s backed up in ControllerRevision %s", converge->name, name));
    request->body = backup_object(converge->checks.manifest);
    backup_put_pods(request->body, converge->deletion.pods);
    backup_put_claims(request->body, converge->own_claims);
    const char *service = json_str(converge->checks.manifest, "spec", "serviceName");
    if (service && converge->snapshot->service == SERVICE_EXISTS)
        kube_set_annotation(request->body, BACKUP_SERVICE, service);
    if (converge->mode.is_declared)
        kube_set_annotation(request->body, BACKUP_FOR_SIZES, converge->sizes);
    return request;
}

/* If the backup was slow, a pod may have been created since the pods were listed. The garbage collector might
 * delete that pod instead of orphaning it, so the cluster is read again before the delete. */
void back_up_applied(struct converge *converge, int64_t boot_us)
{
    if (pods_list_is_stale(converge->snapshot->pods_boot_us, boot_us, &converge->retries.stale_lists))
        converge_read_again(converge);
    else
        converge_go(converge, CONVERGE_DELETE);
}

/* --- DELETE --------------------------------------------------------------------------------------------- */

/* The preconditions are the uid and resourceVersion in the backup. Otherwise a concurrent scale-up would be
 * lost, and the recreated StatefulSet would delete its new pods. */
struct step_request *delete_step(struct converge *converge)
{
    struct step_request *request =
        converge_step(converge, STEP_ORPHAN_DELETE, KUBE_STATEFULSET, converge->name, NULL,
                      xasprintf("StatefulSet %s deleted (cascade=orphan)", converge->name));
    request->uid = xstrdup(converge->checks.uid);
    request->version = xstrdup(converge->checks.version);
    return request;
}

void delete_applied(struct converge *converge, int64_t)
{
    converge->deletion.is_done = true;
    converge->deletion.owns_absence = true;
    converge->deletion.lacks_set = true;
    converge_read_again(converge);
}

void delete_rejected(struct converge *converge, const char *words)
{
    converge_end_after_cleanup(converge, ERROR_FAILED,
                               xasprintf("cannot delete StatefulSet %s: %s; its PVCs keep their new requests "
                                         "and the StatefulSet is unchanged",
                                         converge->name, words));
}

/* --- BLOCK_DELETE --------------------------------------------------------------------------------------- */

/* The StatefulSet still exists beside its backup: the delete was rejected, never sent, or is still in flight
 * from the run that made the backup. If it arrived after the backup was deleted, the StatefulSet could not be
 * recreated. So first patch the StatefulSet, which makes that delete fail its resourceVersion precondition.
 * Then delete the backup, before deciding anything else. */
void choose_undeleted(struct converge *converge)
{
    const char *uid = kube_object_uid(converge->backup);
    bool is_blocked = uid && str_equal(converge->deletion.blocked_uid, uid);
    converge->recreation.is_complete =
        false; /* the patch leaves a step annotation, which must be removed too */
    converge->object = is_blocked ? converge->backup : converge->snapshot->set;
    converge_go(converge, is_blocked ? CONVERGE_DELETE_BACKUP : CONVERGE_BLOCK_DELETE);
}

struct step_request *block_delete_step(struct converge *converge)
{
    struct step_request *request =
        converge_step(converge, STEP_PATCH, KUBE_STATEFULSET, converge->name, converge->object,
                      xasprintf("StatefulSet %s patched to invalidate any in-flight delete", converge->name));
    request->body = json_new_object();
    return request;
}

void block_delete_applied(struct converge *converge, int64_t)
{
    str_replace(&converge->deletion.blocked_uid, kube_object_uid(converge->backup));
    converge_read_again(converge);
}
