/* SPDX-License-Identifier: Apache-2.0
 *
 * The second half of `adopt --undo`: creates the StatefulSet from the manifest backup, and gives it the
 * orphaned pods. Its controller deletes each pod whose revision label it does not expect, and that label is a
 * hash which depends on the Kubernetes version. So the StatefulSet starts under OnDelete, the pods get the
 * label that its status names, and only then does it get its own strategy. */
#include "ctl/adopt/internal.h"

#include "base/json_make.h"
#include "kube/manifest.h"
#include "neoset/model/bodies/body.h"

/* The pod is a live one of the set, and its revision holds a template other than the backup's. */
static bool runs_other_template(const struct sight *sight, const cJSON *pod)
{
    const cJSON *manifest = backup_manifest(sight->kept);
    const char *label = kube_object_label(pod, NEOSET_REVISION_LABEL);
    const cJSON *revision = sight_revision(sight, label);
    return pod_is_live_member(manifest, pod) && revision &&
           !str_equal(label, json_str(manifest, "status", "updateRevision")) &&
           !migration_means(revision, manifest);
}

/* --- while neither set exists --------------------------------------------------------------------------- */

/* Whether the pod is outside the backup's replicas because of a scale-up after the backup. The StatefulSet
 * would delete it. A pod that is older than an undo's backup does not count: that is an unfinished
 * scale-down, which the undo leaves to the StatefulSet. */
static bool was_added(const struct sight *sight, const cJSON *set, const cJSON *pod)
{
    bool is_known =
        sight->kept != sight->original && kube_object_created_us(pod) < kube_object_created_us(sight->kept);
    return pod_is_surplus(set, pod) && !is_known;
}

int handover_check_backup(const struct adoption *adoption, const struct sight *sight, const cJSON *set,
                          struct error **err)
{
    const char *name = kube_object_name(set), *namespace = kube_object_namespace(sight->kept);
    /* If both sets and all pods are gone, the user may have deleted the workload on purpose, and it must not
     * be started again. That cannot be the case if this run deleted the set itself, or if it had no pods at
     * the backup. */
    bool had_pods = !str_equal(json_str(backup_manifest(sight->kept), "status", "updateRevision"), "");
    if (!adoption->seen && had_pods && pods_are_gone(set, sight->pods))
        return error_set(err, ERROR_REFUSED,
                         "neither set nor any pod of %s exists, so it may have been deleted on purpose. To "
                         "start it again, apply its manifest and rerun this command; `neosetctl adopt --undo "
                         "%s -n %s --dry-run -o yaml` prints the backup, which may be outdated. To leave it "
                         "deleted, run `kubectl delete controllerrevision %s -n %s`",
                         name, name, namespace, kube_object_name(sight->kept), namespace);
    JSON_EACH (pod, sight->pods) {
        const char *problem = runs_other_template(sight, pod) ? "does not run the template"
                              : was_added(sight, set, pod)    ? "is not among the replicas"
                                                              : NULL;
        if (problem)
            return error_set(err, ERROR_REFUSED,
                             "the NeoSet is gone, and %s %s of the manifest backup %s: apply the NeoSet's "
                             "manifest, then run this command again",
                             kube_object_name(pod), problem, kube_object_name(sight->kept));
    }
    return 0;
}

/* Deletes the NeoSet's own revisions. They hold the same templates as the StatefulSet's, whose controller
 * would take the newer one as the update revision. */
static int drop_left_overs(struct adoption *adoption, const struct sight *sight, bool *ret_any,
                           struct error **err)
{
    JSON_EACH (revision, sight->revisions) {
        const char *name = kube_object_name(revision);
        if (!migration_is_left_over(revision, adoption->wanted->name))
            continue;
        *ret_any = true;
        bool again = false;
        int r =
            adoption_send(adoption,
                          adoption_step(adoption, STEP_DELETE, KUBE_REVISION, name, revision, "drop-revision",
                                        xasprintf("revision %s of the NeoSet deleted", name)),
                          &again, err);
        if (r < 0 || again)
            return r;
    }
    return 0;
}

int handover_create(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name;
    CLEANUP_JSON cJSON *set = backup_recreation(sight->kept);
    bool any = false;
    int r = adoption_release(adoption, sight, "NeoSet", NULL, &any, err);
    if (r == 0 && !any)
        r = handover_check_backup(adoption, sight, set, err);
    if (r == 0 && !any)
        r = drop_left_overs(adoption, sight, &any, err);
    if (r < 0 || any)
        return r;
    struct step_request *request =
        adoption_step(adoption, STEP_CREATE_STATEFULSET, KUBE_STATEFULSET, name, NULL, "create-statefulset",
                      xasprintf("StatefulSet %s created, with the strategy OnDelete for now", name));
    migration_protect_from_helm(set); /* the backup of an unfinished adoption lacks that */
    request->body = STEAL(set);
    json_set_item(json_get(request->body, "spec"), "updateStrategy", json_make("{type: OnDelete}"));
    json_set_str(json_ensure_object(json_get(request->body, "metadata"), "annotations"), MIGRATION_RETURNING,
                 kube_object_uid(backup_manifest(sight->kept)));
    r = adoption_send_last(adoption, request, err);
    adoption->is_on_delete = r == 0;
    return r;
}

/* --- once the StatefulSet exists ------------------------------------------------------------------------ */

/* The StatefulSet controller adopts no terminating pod, and would not notice when it is gone. On a lost node
 * that can take long, and by then the controller's back-off is minutes. */
static int adopt_terminating(struct adoption *adoption, const struct sight *sight, bool *ret_any,
                             struct error **err)
{
    JSON_EACH (pod, sight->pods) {
        if (!kube_object_is_deleting(pod) || !pod_is_member(sight->set, pod) || kube_object_controller(pod))
            continue;
        *ret_any = true;
        const char *name = kube_object_name(pod);
        struct step_request *request =
            adoption_step(adoption, STEP_ADOPT, KUBE_POD, name, pod, "adopt",
                          xasprintf("%s is terminating: the StatefulSet will replace it", name));
        request->body = body_owners(
            kube_owner_reference(KUBE_STATEFULSET, adoption->wanted->name, kube_object_uid(sight->set), true),
            NULL);
        return adoption_send_last(adoption, request, err);
    }
    return 0;
}

/* Gives the pods the StatefulSet's revision label, so that it does not restart them. The annotation about the
 * last in-place update is removed too, because it names a revision that was deleted. */
static int relabel(struct adoption *adoption, const struct sight *sight, const char *revision, bool *ret_any,
                   struct error **err)
{
    JSON_EACH (pod, sight->pods) {
        const char *name = kube_object_name(pod);
        if (kube_object_is_deleting(pod) || !kube_object_is_controlled_by(pod, kube_object_uid(sight->set)) ||
            str_equal(kube_object_label(pod, NEOSET_REVISION_LABEL), revision) ||
            runs_other_template(sight, pod))
            continue;
        *ret_any = true;
        struct step_request *request = adoption_step(adoption, STEP_PATCH, KUBE_POD, name, pod, "relabel",
                                                     xasprintf("%s labelled with %s", name, revision));
        request->body = json_make("{metadata: {labels: {%s: %s}, annotations: {%s: null}}}",
                                  NEOSET_REVISION_LABEL, revision, NEOSET_STATE_ANNOTATION);
        bool again = false;
        int r = adoption_send(adoption, request, &again, err);
        if (r < 0 || again)
            return r;
    }
    return 0;
}

/* Ends the temporary OnDelete by setting the strategy from the backup. If another client has set a strategy
 * meanwhile, that stays. */
static int set_strategy(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name;
    struct step_request *request =
        adoption_step(adoption, STEP_PATCH, KUBE_STATEFULSET, name, sight->set, "strategy",
                      xasprintf("StatefulSet %s has its own update strategy", name));
    request->body = json_make("{metadata: {annotations: {%s: null}}}", MIGRATION_RETURNING);
    if (str_equal(json_str(sight->set, "spec", "updateStrategy", "type"), "OnDelete")) {
        CLEANUP_JSON cJSON *wanted = backup_recreation(sight->kept);
        const cJSON *strategy = json_get(wanted, "spec", "updateStrategy");
        cJSON *spec = json_add_object(request->body, "spec");
        json_add_item(spec, "updateStrategy", strategy ? json_copy(strategy) : cJSON_CreateNull());
    }
    return adoption_send_last(adoption, request, err);
}

static enum turn_end wait_for_controller(struct adoption *adoption, const char *phrase)
{
    return adoption_wait(adoption, xasprintf("the StatefulSet controller is adopting the pods: %s", phrase));
}

/* Why the StatefulSet does not have its pods yet, or NULL. Unless revision is NULL, its controller must also
 * have seen that label on each, or a rolling update would delete the pod. The caller frees the result. */
static char *not_handed_over(const struct sight *sight, const char *revision)
{
    int64_t labelled = 0;
    JSON_EACH (pod, sight->pods) {
        bool is_owned = kube_object_is_controlled_by(pod, kube_object_uid(sight->set));
        bool has_label = !revision || str_equal(kube_object_label(pod, NEOSET_REVISION_LABEL), revision);
        if (pod_is_live_member(sight->set, pod) && !(is_owned && has_label))
            return xasprintf("%s %s", kube_object_name(pod),
                             is_owned ? "runs another template" : "is not adopted yet");
        labelled += is_owned && has_label && !kube_object_is_deleting(pod);
    }
    if (revision && json_int64_or(json_get(sight->set, "status"), "updatedReplicas", 0) < labelled)
        return xstrdup("it has not observed their new label yet");
    return NULL;
}

/* The StatefulSet is still under OnDelete. */
static int give_pods(struct adoption *adoption, const struct sight *sight, enum turn_end *ret,
                     struct error **err)
{
    const cJSON *status = json_get(sight->set, "status");
    const char *update = json_str(status, "updateRevision");
    const cJSON *revision = sight_revision(sight, update);
    int64_t generation = kube_object_generation(sight->set);
    if (!revision || json_int64_or(status, "observedGeneration", 0) < generation) {
        *ret = wait_for_controller(adoption, "it has not observed the StatefulSet yet");
        return 0;
    }
    /* A template that differs from the backup's is another client's only if the StatefulSet was edited. In
     * its first generation, any difference comes from admission. */
    if (generation > 1 && !migration_means(revision, backup_manifest(sight->kept))) {
        adoption_say(adoption,
                     "another client changed the template of StatefulSet %s: its rollout starts now",
                     adoption->wanted->name);
        return set_strategy(adoption, sight, err);
    }
    bool any = false;
    int r = relabel(adoption, sight, update, &any, err);
    if (r < 0 || any)
        return r;
    CLEANUP_FREE char *phrase = not_handed_over(sight, update);
    if (!phrase)
        return set_strategy(adoption, sight, err);
    *ret = wait_for_controller(adoption, phrase);
    return 0;
}

static bool has_own_fields(const cJSON *set)
{
    JSON_EACH (entry, json_get(set, "metadata", "managedFields"))
        if (str_equal(json_str(entry, "manager"), "neosetctl") &&
            str_equal(json_str(entry, "operation"), "Update") && json_get(entry, "fieldsV1", "f:spec"))
            return true;
    return false;
}

/* Restores managedFields, so that the user's next apply changes nothing. */
static int restore_managers(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    const char *name = adoption->wanted->name;
    struct step_request *request =
        adoption_step(adoption, STEP_PATCH, KUBE_STATEFULSET, name, sight->set, "managers",
                      xasprintf("StatefulSet %s: field managers restored", name));
    const cJSON *managers = json_get(backup_manifest(sight->kept), "metadata", "managedFields");
    request->body = json_make("{metadata: {managedFields: %p}}", json_copy(managers));
    return adoption_send_last(adoption, request, err);
}

int handover_finish(struct adoption *adoption, const struct sight *sight, enum turn_end *ret,
                    struct error **err)
{
    bool any = false;
    int r = cleanup_open_gate(adoption, sight, &any, err);
    if (r == 0 && !any)
        r = adopt_terminating(adoption, sight, &any, err);
    if (r < 0 || any)
        return r;
    if (kube_object_annotation(sight->set, MIGRATION_RETURNING))
        return give_pods(adoption, sight, ret, err);
    const cJSON *managers = json_get(backup_manifest(sight->kept), "metadata", "managedFields");
    if (managers && managers->child && has_own_fields(sight->set))
        return restore_managers(adoption, sight, err);
    CLEANUP_FREE char *phrase = not_handed_over(sight, NULL);
    if (phrase) {
        *ret = wait_for_controller(adoption, phrase);
        return 0;
    }
    r = adoption_unmark_pods(adoption, sight, &any, err);
    if (r == 0 && !any)
        r = cleanup_delete_helper_pod(adoption, &any, err);
    if (r < 0 || any)
        return r;
    /* The older backup goes first, or a rerun would take it for the current one. */
    if (sight->original && sight->original != sight->kept)
        return adoption_drop_backup(adoption, sight->original,
                                    xstrdup("manifest backup of the adoption deleted"), err);
    CLEANUP_FREE char *same = verify_compare(adoption->seen, sight->pods);
    return adoption_drop_backup(adoption, sight->kept,
                                xasprintf("StatefulSet %s owns the pods again: %s; manifest backup deleted",
                                          adoption->wanted->name, same),
                                err);
}
