/* SPDX-License-Identifier: Apache-2.0
 *
 * `adopt --undo`: derives a StatefulSet from the NeoSet, saves it as a manifest backup, and deletes the
 * NeoSet, orphaning its pods. handover.c continues from the backup. */
#include "cmd/neosetctl/adopt/internal.h"

#include "cmd/neosetctl/managers.h"
#include "cmd/neosetctl/yaml.h"

#include <inttypes.h>

static int not_found(const struct adoption *adoption, struct error **err)
{
    return error_set(err, ERROR_NOT_FOUND,
                     "no NeoSet %s in namespace %s, and no manifest backup of an adopted StatefulSet",
                     adoption->wanted->name, adoption->wanted->server->namespace);
}

/* The StatefulSet to create, or NULL if there is neither a NeoSet nor a backup. The caller frees it. */
static cJSON *statefulset_of(const struct sight *sight)
{
    cJSON *statefulset = sight->neo ? migration_statefulset(sight->neo, backup_manifest(sight->original))
                                    : backup_recreation(sight->kept);
    migration_protect_from_helm(statefulset);
    return statefulset;
}

/* --- checks --------------------------------------------------------------------------------------------- */

static int check(const struct adoption *adoption, const struct sight *sight, struct error **err)
{
    struct migration_list refusals;
    migration_refuse_return(sight->neo, &refusals);
    CLEANUP_FREE char *text = migration_list_text(&refusals);
    size_t count = refusals.count;
    migration_list_done(&refusals);
    if (count == 0)
        return 0;
    return error_set(err, ERROR_REFUSED, "NeoSet %s cannot become a StatefulSet: %s", adoption->wanted->name,
                     text);
}

/* The revision of the adopted StatefulSet, if the adoption is unfinished and the NeoSet still has that
 * template. Otherwise NULL. Such a NeoSet has changed no pod, and may have no status. */
static const char *untouched_revision(const struct sight *sight)
{
    const char *name = json_path_str(backup_manifest(sight->original), "status", "updateRevision", NULL);
    bool is_untouched = kube_object_annotation(sight->neo, NEOSET_ADOPTS_ANNOTATION) &&
                        migration_means(sight_revision(sight, name), sight->neo);
    return is_untouched ? name : NULL;
}

/* The revision label of the pods that run the NeoSet's template. */
static const char *revision_of(const struct sight *sight)
{
    const char *untouched = untouched_revision(sight);
    return untouched ? untouched : json_path_str(sight->neo, "status", "updateRevisionName", NULL);
}

/* What neoset-controller still owes the pods, although they are Ready and have the revision's label. */
static char *unfinished_update(const struct sight *sight)
{
    const cJSON *pod = NULL;
    cJSON_ArrayForEach (pod, sight->pods) {
        /* The Ready condition follows the gate with a delay, and nothing would set it True again. */
        if (kube_object_is_controlled_by(pod, kube_object_uid(sight->neo)) &&
            kube_object_condition(pod, NEOSET_GATE) && !kube_object_condition_is_true(pod, NEOSET_GATE))
            return xasprintf("the readiness gate of %s is not True", kube_object_name(pod));
    }
    const cJSON *status = json_get(sight->neo, "status");
    const cJSON *hook = cJSON_GetArrayItem(json_get(status, "hooks"), 0);
    if (hook)
        return xasprintf("the hook %s of %s-%" PRId64 " has not finished",
                         json_str(hook, "hook") ? json_str(hook, "hook") : "?", kube_object_name(sight->neo),
                         json_int64_or(hook, "ordinal", 0));
    int64_t replicas = json_int64_or(json_get(sight->neo, "spec"), "replicas", 1);
    int64_t available = json_int64_or(status, "updatedAvailableReplicas", 0);
    if (available < replicas)
        return xasprintf("neoset-controller reports %" PRId64 " of %" PRId64 " pods as updated and available",
                         available, replicas);
    return NULL;
}

/* Nothing would delete an orphaned hook or prefetch pod. */
static int find_helper_pod(const struct adoption *adoption, const struct sight *sight, char **ret_phrase,
                           struct error **err)
{
    static const char *const labels[] = {NEOSET_HOOK_LABEL, NEOSET_PREFETCH_LABEL};
    struct ctl_server *server = adoption->wanted->server;
    for (size_t i = 0; i < ARRAY_SIZE(labels); i++) {
        CLEANUP_FREE char *selector = xasprintf("%s=%s", labels[i], adoption->wanted->name);
        CLEANUP_JSON cJSON *pods = NULL;
        int r = ctl_list(server, KUBE_POD, server->namespace, selector, "pods", &pods, err);
        if (r < 0)
            return r;
        const cJSON *pod = NULL;
        cJSON_ArrayForEach (pod, pods) {
            if (kube_object_is_deleting(pod) || !kube_object_is_owned_by(pod, kube_object_uid(sight->neo)))
                continue;
            *ret_phrase = xasprintf("pod %s still exists; delete it if neoset-controller is not running",
                                    kube_object_name(pod));
            return 0;
        }
    }
    return 0;
}

/* Sets *ret_phrase to why the NeoSet cannot be deleted yet, or to NULL. The caller frees it. During an
 * unfinished adoption some pods have no owner yet, so only terminating pods are waited for. */
static int find_obstacle(const struct adoption *adoption, const struct sight *sight, char **ret_phrase,
                         struct error **err)
{
    *ret_phrase = NULL;
    if (untouched_revision(sight)) {
        const cJSON *pod = NULL;
        cJSON_ArrayForEach (pod, sight->pods)
            if (!*ret_phrase && kube_object_is_deleting(pod))
                *ret_phrase = xasprintf("%s is terminating", kube_object_name(pod));
        return 0;
    }
    const char *revision = revision_of(sight);
    *ret_phrase = adoption_not_quiet(adoption, sight->neo, sight, revision);
    if (!*ret_phrase && !migration_means(sight_revision(sight, revision), sight->neo))
        *ret_phrase = xstrdup("the NeoSet's template has no revision yet");
    if (!*ret_phrase)
        *ret_phrase = unfinished_update(sight);
    return *ret_phrase ? 0 : find_helper_pod(adoption, sight, ret_phrase, err);
}

/* *ret_created is the StatefulSet as the API server would store it. The caller frees it. */
static int dry_run(struct adoption *adoption, const struct sight *sight, cJSON **ret_created,
                   struct error **err)
{
    CLEANUP_JSON cJSON *statefulset = statefulset_of(sight);
    CLEANUP_JSON cJSON *deleted = NULL;
    int r = adoption_try_create(adoption, KUBE_STATEFULSET, statefulset, ret_created, err);
    return r < 0 ? r : adoption_try_delete(adoption, KUBE_NEOSET, sight->neo, &deleted, err);
}

/* --- deleting the NeoSet -------------------------------------------------------------------------------- */

/* Both sets exist. Only a NeoSet that is waiting to adopt has nothing to lose: any other may own PVCs, even
 * without pods. */
static int check_unused(const struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name, *namespace = adoption->wanted->server->namespace;
    if (kube_object_annotation(sight->neo, NEOSET_ADOPTS_ANNOTATION) &&
        pods_count_owned(sight->pods, kube_object_uid(sight->neo)) == 0)
        return 0;
    return error_set(err, ERROR_REFUSED,
                     "StatefulSet %s exists beside NeoSet %s. If the NeoSet is the one in use, run `kubectl "
                     "delete statefulset %s -n %s --cascade=orphan`, then this command again. Otherwise run "
                     "`kubectl delete neoset %s -n %s --cascade=orphan`",
                     name, name, name, namespace, name, namespace);
}

/* The StatefulSet still owns its pods, so delete the NeoSet with its dependents. Its revisions must not be
 * orphaned, or the StatefulSet controller would adopt them. */
static int drop_neoset(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name;
    int r = check_unused(adoption, sight, err);
    if (r < 0)
        return r;
    struct step_request *request =
        adoption_step(adoption, STEP_DELETE, KUBE_NEOSET, name, sight->neo, "drop-neoset",
                      xasprintf("NeoSet %s deleted: it had no pods yet", name));
    request->body = json_new_object();
    json_add_str(request->body, "propagationPolicy", "Background");
    bool again = false;
    return adoption_send(adoption, request, &again, err);
}

/* The backup has the NeoSet's uid. Its status names the label of the pods that run its template. It has no
 * owner: the garbage collector deletes, instead of orphaning, a dependent that it has not seen yet. */
static int back_up(struct adoption *adoption, const struct sight *sight, const cJSON *created,
                   bool *ret_again, struct error **err)
{
    CLEANUP_JSON cJSON *statefulset = statefulset_of(sight);
    cJSON *metadata = json_get(statefulset, "metadata");
    json_add_str(metadata, "uid", kube_object_uid(sight->neo));
    cJSON *managers = managers_after_undo(created, sight->neo, backup_manifest(sight->original));
    if (managers)
        json_add_item(metadata, "managedFields", managers);
    json_add_str(json_add_object(statefulset, "status"), "updateRevision", revision_of(sight));
    CLEANUP_FREE char *name = backup_name(statefulset);
    struct step_request *request = adoption_step(
        adoption, STEP_CREATE_REVISION, KUBE_REVISION, name, NULL, "keep",
        xasprintf("manifest of StatefulSet %s saved as ControllerRevision %s", adoption->wanted->name, name));
    request->body = migration_kept(statefulset, NULL);
    json_add_str(json_path(request->body, "metadata", "annotations", NULL), BACKUP_NEOSET_VERSION,
                 kube_object_version(sight->neo));
    return adoption_send(adoption, request, ret_again, err);
}

static int orphan_delete(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name;
    struct step_request *request =
        adoption_step(adoption, STEP_ORPHAN_DELETE, KUBE_NEOSET, name, sight->neo, "orphan-delete",
                      xasprintf("NeoSet %s deleted, its pods orphaned", name));
    bool again = false;
    adoption_remember(adoption, sight->pods);
    return adoption_send(adoption, request, &again, err);
}

/* The delete requires the resourceVersion that the backup was derived from. So an earlier run's delete can no
 * longer succeed once its backup is outdated. */
static int let_go(struct adoption *adoption, const struct sight *sight, enum turn_end *ret,
                  struct error **err)
{
    struct kube_ref ref = {KUBE_NEOSET, adoption->wanted->server->namespace, adoption->wanted->name};
    if (gateway_is_open(adoption->session.gateway, ref.resource, ref.namespace, ref.name))
        return ctl_session_settle(&adoption->session, &ref, err);
    int r = check(adoption, sight, err);
    if (r < 0)
        return r;
    const char *saved = kube_object_annotation(sight->kept, BACKUP_NEOSET_VERSION);
    if (saved &&
        !(backup_is_of(sight->kept, sight->neo) && str_equal(saved, kube_object_version(sight->neo))))
        return adoption_drop_backup(
            adoption, sight->kept,
            xasprintf("outdated manifest backup %s deleted", kube_object_name(sight->kept)), err);
    char *phrase = NULL;
    r = find_obstacle(adoption, sight, &phrase, err);
    if (phrase)
        *ret = adoption_wait(adoption, phrase);
    if (r < 0 || phrase)
        return r;
    CLEANUP_JSON cJSON *created = NULL;
    r = dry_run(adoption, sight, &created, err);
    if (r == -ERROR_CONFLICT) {
        if (err)
            error_free(STEAL(*err));
        return 0;
    }
    bool again = false;
    if (r == 0 && !saved)
        r = back_up(adoption, sight, created, &again, err);
    if (r < 0 || again || adoption_is_outdated(adoption, sight))
        return r;
    return orphan_delete(adoption, sight, err);
}

static int leaving(struct adoption *adoption, const cJSON *owner, const struct sight *sight,
                   enum turn_end *ret, struct error **err)
{
    const char *kind = json_str(owner, "kind");
    int owned = pods_count_owned(sight->pods, kube_object_uid(owner));
    if (!kube_object_has_finalizer(owner, "orphan") && owned > 0)
        return error_set(err, ERROR_FAILED,
                         "ALARM: %s %s is being deleted together with its pods by another client: %d pods "
                         "are still owned by it and may be deleted",
                         kind, adoption->wanted->name, owned);
    *ret = adoption_wait(adoption, backup_terminating_text(kind, owner));
    return 0;
}

/* --- one pass ------------------------------------------------------------------------------------------- */

static void say_back(const struct adoption *adoption)
{
    const char *name = adoption->wanted->name;
    if (adoption->has_written)
        adoption_say(adoption, "statefulset/%s owns its pods again", name);
    else
        adoption_say(adoption, "statefulset/%s owns its pods and there is no NeoSet %s: nothing to undo",
                     name, name);
}

static int there_again(struct adoption *adoption, const struct sight *sight, enum turn_end *ret,
                       struct error **err)
{
    if (backup_is_of(sight->kept, sight->set)) /* the StatefulSet was never deleted */
        return adoption_drop_backup(adoption, sight->kept, xstrdup("manifest backup deleted"), err);
    if (sight->kept)
        return handover_finish(adoption, sight, ret, err);
    say_back(adoption);
    *ret = TURN_DONE;
    return 0;
}

int adoption_turn_back(struct adoption *adoption, enum turn_end *ret, struct error **err)
{
    struct sight sight;
    *ret = TURN_AGAIN;
    int r = sight_read(adoption, &sight, err);
    if (r < 0) {
        sight_done(&sight);
        return r;
    }
    if (sight.set && kube_object_is_deleting(sight.set))
        r = leaving(adoption, sight.set, &sight, ret, err);
    else if (sight.neo && kube_object_is_deleting(sight.neo))
        r = leaving(adoption, sight.neo, &sight, ret, err);
    else if (sight.neo && sight.set)
        r = drop_neoset(adoption, &sight, err);
    else if (sight.neo)
        r = let_go(adoption, &sight, ret, err);
    else if (sight.set)
        r = there_again(adoption, &sight, ret, err);
    else if (sight.kept)
        r = handover_create(adoption, &sight, err);
    else
        r = not_found(adoption, err);
    sight_done(&sight);
    return r;
}

/* --- the plan ------------------------------------------------------------------------------------------- */

static int show_back(const struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name;
    CLEANUP_FREE char *phrase = NULL;
    int r = find_obstacle(adoption, sight, &phrase, err);
    if (r < 0)
        return r;
    CLEANUP_JSON cJSON *statefulset = statefulset_of(sight);
    struct migration_list lost;
    migration_lost_on_return(sight->neo, statefulset, &lost);
    struct plan_row rows[] = {
        {"neoset", xasprintf("%s, uid %s, %" PRId64 " pods", name, kube_object_uid(sight->neo),
                             json_int64_or(json_get(sight->neo, "spec"), "replicas", 1))},
        {"kept",
         sight->original ? xasprintf("ControllerRevision %s", kube_object_name(sight->original)) : NULL},
        {"lost", xstrdup("in-place updates, PVC expansion and the NeoSet's revision history")},
        {"lost", lost.count > 0 ? migration_list_text(&lost) : NULL},
        {"proven", xstrdup("dry runs passed: the StatefulSet is valid, the delete orphans the pods")},
        {"quiet", phrase ? xasprintf("not yet: %s", phrase) : xstrdup("yes")},
        {"1", xstrdup("save a StatefulSet with the NeoSet's template as a manifest backup")},
        {"2", xasprintf("delete NeoSet %s and its revisions, orphaning its pods and PVCs", name)},
        {"3", xasprintf("create StatefulSet %s from the manifest backup, with the strategy OnDelete", name)},
        {"4", xstrdup("label the pods with its revision, set its own strategy, and delete the backup")},
        {"note", xstrdup("replace the NeoSet with the StatefulSet in your chart or repository before you "
                         "deploy again")},
        {"note", xasprintf("point any autoscaler of NeoSet %s at StatefulSet %s", name, name)},
        {"note",
         kube_object_annotation(statefulset, "meta.helm.sh/release-name") &&
                 kube_object_annotation(statefulset, MIGRATION_HELM_POLICY)
             ? xstrdup("the StatefulSet gets " MIGRATION_HELM_POLICY "=keep, so a Helm rollback to the "
                       "NeoSet does not delete it; `helm uninstall` still does")
             : NULL},
    };
    adoption_show(adoption, rows, ARRAY_SIZE(rows));
    migration_list_done(&lost);
    return 0;
}

int adoption_plan_back(struct adoption *adoption, struct error **err)
{
    struct sight sight;
    CLEANUP_JSON cJSON *created = NULL;
    int r = sight_read(adoption, &sight, err);
    bool whole = r == 0 && sight.neo && !sight.set && !kube_object_is_deleting(sight.neo);
    bool is_back = r == 0 && !sight.neo && !sight.kept && sight.set && !kube_object_is_deleting(sight.set);
    if (r == 0 && !is_back && !sight.neo && !sight.kept)
        r = not_found(adoption, err);
    if (r == 0 && sight.neo && sight.set && !kube_object_is_deleting(sight.neo) &&
        !kube_object_is_deleting(sight.set))
        r = check_unused(adoption, &sight, err);
    if (whole)
        r = check(adoption, &sight, err);
    if (r == 0 && whole)
        r = dry_run(adoption, &sight, &created, err);
    if (r == 0 && adoption->wanted->is_yaml && (sight.neo || sight.kept)) {
        CLEANUP_JSON cJSON *statefulset = statefulset_of(&sight);
        json_remove(json_path(statefulset, "metadata", "annotations", NULL), MIGRATION_LAST_APPLIED);
        ctl_yaml_print(&adoption->wanted->out->text, statefulset);
    } else if (is_back) {
        adoption->is_over = true;
        if (adoption->wanted->is_dry)
            say_back(adoption);
    } else if (r == 0 && whole) {
        r = show_back(adoption, &sight, err);
    } else if (r == 0) {
        adoption_say(adoption, "an adoption or undo of %s is unfinished; the StatefulSet will own the pods",
                     adoption->wanted->name);
    }
    sight_done(&sight);
    return r;
}
