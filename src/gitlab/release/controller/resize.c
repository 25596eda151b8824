/* SPDX-License-Identifier: Apache-2.0
 *
 * Hands a StatefulSet whose volumeClaimTemplates grew to src/volume. A resize runs beside the passes, which
 * leave that StatefulSet alone until it ends. If its pods may need the chart's other changes, it ends early,
 * and starts again after a pass has applied them. */
#include "gitlab/release/controller/pass.h"
#include "gitlab/release/plan/statefulset.h"
#include "gitlab/release/plan/volumes.h"
#include "journal/history.h"
#include "volume/backup.h"
#include "volume/converge/goal.h"
#include "volume/converge/recreate.h"
#include "volume/managed.h"

#include <utlist.h>

#define RETRY_US (60 * US_PER_S)

enum resize_kind {
    RESIZE_TEMPLATES,
    RESIZE_RECOVERY, /* lowers the requests of a failed expansion */
    RESIZE_CLAIMS,   /* expands PVCs that are smaller than unchanged templates; blocks and fails no apply */
};

struct resize {
    struct release *release;
    char *namespace;
    char *name;
    cJSON *origin;
    cJSON *desired; /* NULL: only finish what was begun */
    char *digest;
    struct drive *drive; /* NULL: it has ended */
    bool is_obsolete;
    enum resize_kind kind;
    bool awaits_volumes; /* it has ended, and the PVCs were not seen with their new size yet */
    bool needs_apply;    /* it has ended for the other changes: see converge_needs_apply() */
    char *activity;
    char *failure; /* while a retry runs, that of the run before */
    int64_t retry_us;
    struct resize *next;
};

static struct resize *find(const struct release *release, const struct kube_ref *ref)
{
    struct resize *resize = release->resizes;
    while (resize && !(str_equal(resize->namespace, ref->namespace) && str_equal(resize->name, ref->name)))
        resize = resize->next;
    return resize;
}

static void resize_free(struct resize *resize)
{
    drive_free(resize->drive);
    json_delete(resize->origin);
    json_delete(resize->desired);
    char *const texts[] = {resize->namespace, resize->name, resize->digest, resize->activity,
                           resize->failure};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    free(resize);
}

void resize_free_all(struct release *release)
{
    for (struct resize *resize = STEAL(release->resizes), *next = NULL; resize; resize = next) {
        next = resize->next;
        resize_free(resize);
    }
}

/* How a resize ended no longer counts once the chart renders the StatefulSet differently. */
static bool is_rendered(const struct resize *resize)
{
    EACH_OBJECT (object, resize->release->plan)
        if (str_equal(object->digest, resize->digest))
            return true;
    return false;
}

static bool has_begun(const struct resize *resize)
{
    const struct converge *converge = drive_converge(resize->drive);
    return converge && converge_has_written(converge);
}

const char *resize_state(const struct release *release)
{
    const char *state = "Idle";
    for (const struct resize *resize = release->resizes; resize; resize = resize->next) {
        if (resize->failure && is_rendered(resize))
            return "Failed";
        if ((resize->drive && (resize->kind != RESIZE_CLAIMS || has_begun(resize))) ||
            (resize->needs_apply && is_rendered(resize)))
            state = "Resizing";
    }
    return state;
}

void resize_announce_expanded(struct release *release)
{
    for (struct resize *resize = release->resizes; resize; resize = resize->next) {
        if (resize->awaits_volumes)
            release_event(release, false, "VolumesExpanded",
                          "The PVCs of StatefulSet %s have the requested size.", resize->name);
        resize->awaits_volumes = false;
    }
}

void resize_wake(struct release *release, const struct kube_ref *statefulset)
{
    struct resize *resize = find(release, statefulset);
    if (resize && resize->drive)
        drive_wake(resize->drive);
}

static bool may_continue(void *context, const char *phrase)
{
    struct resize *resize = context;
    str_replace(&resize->activity, phrase);
    return !resize->is_obsolete;
}

static void warn_of_retries(void *context, const char *error)
{
    struct resize *resize = context;
    release_event(resize->release, true, "WriteFailing", "Retrying, because %s.", error);
}

static void ended(void *context, enum error_code code, const char *sentence)
{
    struct resize *resize = context;
    struct release *release = resize->release;
    /* A resize that ends because this process no longer leads has not failed. Its operation stays open, for
     * the next leader. */
    bool is_interrupted = code != ERROR_NONE && !manager_may_reconcile(release->reconciler->manager);
    if (is_interrupted)
        code = ERROR_CANCELLED;
    bool has_written = has_begun(resize);
    const struct converge *converge = drive_converge(resize->drive);
    resize->needs_apply = converge && converge_needs_apply(converge);
    free(STEAL(resize->failure));
    bool has_failed = code != ERROR_NONE && code != ERROR_CANCELLED;
    const char *outcome = code == ERROR_NONE ? drive_outcome(resize->drive)
                          : has_failed       ? "failed"
                                             : "cancelled";
    bool is_completed = str_equal(outcome, "completed");
    const char *loss = drive_loss(resize->drive);
    if (loss)
        release_event(release, true, "PodsLostInResize", "%s", loss);
    if (code == ERROR_NONE && has_written && !(is_completed && loss))
        release_event(release, false, is_completed ? "VolumeSizesApplied" : "ResizeCancelled", "%s",
                      sentence);
    resize->awaits_volumes = is_completed && has_written && resize->kind != RESIZE_RECOVERY;
    if (has_failed && resize->kind == RESIZE_CLAIMS)
        release_event(release, true, "VolumeGrowthFailed", "%s", sentence);
    else if (has_failed)
        resize->failure =
            xasprintf("%s. Fix the cause, or restore the previous size in spec.chart.values.", sentence);
    /* A pass decides about a hop before its apply would report the failed resize. So the flag that holds a
     * hop back is set now. */
    release->is_apply_failing = release->is_apply_failing || resize->failure;
    const char *reason = resize->failure ?: sentence;
    if (!is_interrupted)
        managed_resize_end(release->services, resize->namespace, resize->name, outcome,
                           is_completed ? loss : reason);
    /* After a failure, the next run waits for RETRY_US. So it does after a run that found nothing to do,
     * which would only find the same again. */
    if (has_failed || (code == ERROR_NONE && !has_written))
        resize->retry_us = env_boot_us(release->services->env) + RETRY_US;
    drive_free(STEAL(resize->drive));
    release_enqueue(release);
}

static enum progress report_running(struct pass *pass, const struct resize *resize)
{
    if (resize->failure && !resize->activity && !has_begun(resize))
        return pass_because(pass, FAILED, "%s", resize->failure);
    return pass_because(pass, WAITING, "Expanding the volumes of StatefulSet %s%s%s.", resize->name,
                        resize->activity ? ": " : "", resize->activity ?: "");
}

/* object NULL: only finish what was begun. DONE: the last run found nothing to do. */
static enum progress start(struct pass *pass, const struct kube_ref *ref, const struct release_object *object,
                           enum resize_kind kind)
{
    struct release *release = pass->release;
    const char *digest = object ? object->digest : NULL;
    struct resize *resize = find(release, ref);
    if (resize && resize->drive) {
        resize->is_obsolete |= resize->kind == RESIZE_CLAIMS && kind != RESIZE_CLAIMS;
        return report_running(pass, resize);
    }
    if (resize && (resize->kind == RESIZE_CLAIMS) == (kind == RESIZE_CLAIMS) &&
        str_equal(resize->digest, digest) && pass->started_us < resize->retry_us)
        return resize->failure ? pass_because(pass, FAILED, "%s", resize->failure) : DONE;
    char *failure = resize && object && str_equal(resize->digest, digest) ? STEAL(resize->failure) : NULL;
    bool is_applied = resize && resize->needs_apply && str_equal(resize->digest, digest);
    if (resize) {
        LL_DELETE(release->resizes, resize);
        resize_free(resize);
    }
    resize = xcalloc(1, sizeof(*resize));
    *resize = (struct resize){.release = release,
                              .failure = failure,
                              .kind = kind,
                              .namespace = xstrdup(ref->namespace),
                              .name = xstrdup(ref->name),
                              .digest = xstrdup_or_null(digest),
                              .desired = object ? release_object_tree(object) : NULL,
                              .origin = object ? operation_origin(pass) : json_new_object()};
    json_add_str(resize->origin, HISTORY_OWNER, release->owner);
    LL_PREPEND(release->resizes, resize);
    resize->drive = managed_resize_start(
        release->reconciler->manager,
        (struct drive_options){
            .converge = {.namespace = resize->namespace,
                         .name = resize->name,
                         .desired = resize->desired,
                         .origin = resize->origin,
                         .field_manager = object ? RELEASE_FIELD_MANAGER : NULL,
                         .is_forced = true,
                         .goal = {.allows_unready = true, .recovers = kind == RESIZE_RECOVERY},
                         .mode = object                  ? CONVERGE_MODE_RESIZE
                                 : kind == RESIZE_CLAIMS ? CONVERGE_MODE_CLAIMS
                                                         : CONVERGE_MODE_FINISH,
                         .caller = CALLER_CONTROLLER,
                         .other_changes = is_applied ? OTHER_CHANGES_APPLIED : OTHER_CHANGES_PENDING},
            .looks = may_continue,
            .retries = warn_of_retries,
            .ended = ended,
            .context = resize});
    return report_running(pass, resize);
}

static bool resize_changes_sizes(const struct release_object *statefulset, const cJSON *live)
{
    CLEANUP_JSON cJSON *desired = release_object_tree(statefulset);
    CLEANUP_FREE char *wanted = recreate_sizes_text(desired), *current = recreate_sizes_text(live);
    return !str_equal(wanted, current);
}

enum progress resize_await(struct pass *pass, const struct release_object *statefulset)
{
    struct resize *resize = find(pass->release, &statefulset->ref);
    if (!resize || !resize->drive || resize->kind == RESIZE_CLAIMS)
        return DONE;
    const struct converge *converge = drive_converge(resize->drive);
    bool may_be_fix = converge && converge_lacks_pods(converge);
    /* The chart has changed during the resize. The new manifest waits for the resize to end, unless it has
     * other sizes, or may be the fix for pods that the resize is waiting for. */
    if (resize->desired && !str_equal(resize->digest, statefulset->digest) &&
        (may_be_fix || resize_changes_sizes(statefulset, resize->desired)))
        resize->is_obsolete = true;
    return report_running(pass, resize);
}

struct object_set *resize_other_changes(const struct pass *pass, const struct release_object *statefulset,
                                        const cJSON *live)
{
    const struct resize *resize = find(pass->release, &statefulset->ref);
    bool awaits_this_manifest =
        resize && resize->needs_apply && str_equal(resize->digest, statefulset->digest);
    if (!awaits_this_manifest || pass->scope != SCOPE_CONVERGE)
        return NULL;
    if (!live || kube_object_is_deleting(live))
        return NULL;
    CLEANUP_JSON cJSON *tree = release_object_tree(statefulset);
    recreate_hold_back(tree, live);
    return object_set_of_form(statefulset, tree);
}

static enum progress start_for(struct pass *pass, const struct release_object *statefulset, const cJSON *live)
{
    const struct response *claims = NULL;
    AWAIT(pass_list(pass, KUBE_CLAIM, statefulset->namespace, NULL, &claims));
    CLEANUP_JSON cJSON *desired = release_object_tree(statefulset);
    return start(pass, &statefulset->ref, statefulset,
                 volumes_need_lowering(desired, live, claims->body) ? RESIZE_RECOVERY : RESIZE_TEMPLATES);
}

void resize_expand_claims(struct pass *pass, const struct release_object *statefulset)
{
    (void)start(pass, &statefulset->ref, NULL, RESIZE_CLAIMS);
}

/* A controller that dies during a resize leaves its operation open. If that resize is finished, or the chart
 * no longer asks for it, no run will end the operation, so this does. */
static void end_interrupted(const struct pass *pass, const struct kube_ref *ref, const cJSON *live)
{
    const struct resize *resize = find(pass->release, ref);
    const struct journal_open_operation *open =
        managed_resize_find(pass->services, ref->namespace, ref->name);
    if (open && !(resize && resize->drive))
        managed_resize_end(pass->services, ref->namespace, ref->name,
                           converge_goal_is_met(open->go_to, live) ? "completed" : "cancelled", NULL);
}

enum progress resize_make_way(struct pass *pass, const struct release_object *statefulset, const cJSON *live)
{
    const struct kube_ref *ref = &statefulset->ref;
    const struct response *backups = NULL;
    AWAIT(pass_list(pass, KUBE_REVISION, ref->namespace, BACKUP_LABEL, &backups));
    /* A resize was interrupted, and has left its manifest backup. It must recreate the StatefulSet from that
     * first, because an apply of the rendered manifest would lose the fields that only the live one had. */
    if (backup_find_for_resize(backups->body, NULL, ref->name, live))
        AWAIT(pass->scope == SCOPE_CONVERGE ? start_for(pass, statefulset, live)
                                            : start(pass, ref, NULL, RESIZE_TEMPLATES));
    if (!live || kube_object_is_deleting(live))
        return DONE;
    bool is_immutable = false;
    enum progress progress = pass_dry_run(pass, statefulset, NULL, &is_immutable);
    if (progress == DONE)
        end_interrupted(pass, ref, live);
    if (!is_immutable || pass->scope != SCOPE_CONVERGE)
        return progress;
    CLEANUP_FREE char *why = volumes_why_attributes(statefulset, live);
    if (why)
        return pass_because(pass, FAILED, "%s", why);
    if (resize_changes_sizes(statefulset, live))
        AWAIT(start_for(pass, statefulset, live));
    CLEANUP_JSON cJSON *desired = release_object_tree(statefulset);
    if (statefulset_changes_selector(desired, live)) {
        CLEANUP_FREE char *steps = statefulset_recreation_steps(desired, live);
        return pass_because(pass, FAILED,
                            "The chart changes spec.selector of StatefulSet %s, which is immutable. Restore "
                            "the previous value in spec.chart.values, or %s",
                            ref->name, steps);
    }
    return pass_because(pass, FAILED,
                        "The chart changes an immutable field of StatefulSet %s, such as "
                        "serviceName or a storage class. Restore the previous value in spec.chart.values.",
                        ref->name);
}

enum progress resize_finish_all(struct pass *pass, const char *namespace)
{
    for (struct resize *resize = pass->release->resizes; resize; resize = resize->next) {
        if (resize->drive) {
            resize->is_obsolete = resize->desired || resize->kind == RESIZE_CLAIMS;
            return report_running(pass, resize);
        }
    }
    const struct response *backups = NULL;
    AWAIT(pass_list(pass, KUBE_REVISION, namespace, BACKUP_LABEL, &backups));
    JSON_EACH (backup, backups->body) {
        const cJSON *manifest = backup_resize_manifest(backup);
        if (policy_has_release_label(pass->core, manifest))
            AWAIT(start(pass, &(struct kube_ref){KUBE_STATEFULSET, namespace, kube_object_name(manifest)},
                        NULL, RESIZE_TEMPLATES));
    }
    return DONE;
}
