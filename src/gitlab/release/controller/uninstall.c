/* SPDX-License-Identifier: Apache-2.0
 *
 * Removes the objects of a deleted GitLabCore, except its data. Needs neither the chart nor the status. */
#include "gitlab/release/controller/pass.h"

enum { LISTS_MAX = 16 }; /* at a time */

/* The controller cannot have applied a kind that it may not list. An unavailable kind in the release's own
 * namespace is left to the garbage collector, so that it cannot block the deletion. */
static void list_kind(struct pass *pass, enum kube_resource resource, const char *namespace)
{
    int http = 0;
    enum progress progress = pass_list_own(pass, resource, namespace, &http);
    bool is_collected = http == 503 && str_equal(namespace, pass->release->namespace) &&
                        kube_catalog_stale(pass->release->reconciler->catalog);
    if (progress == WAITING && !is_collected)
        pass_collect(pass, progress);
}

static void list_everything(struct pass *pass)
{
    const struct release_reconciler *reconciler = pass->release->reconciler;
    size_t count = 0;
    const struct kube_catalog_kind *kinds = kube_catalog_kinds(reconciler->catalog, &count);
    for (size_t i = 0; i < count && pass->pending < LISTS_MAX; i++) {
        const struct kube_catalog_kind *kind = &kinds[i];
        enum kube_resource resource;
        if (!kind->is_preferred || !kind->can_list || !kind->can_delete)
            continue;
        bool may_have_applied =
            !policy_never_applies(kind->api_version, kind->info.kind) &&
            policy_allows(&reconciler->policy, pass->core, &kind->info, pass->release->namespace);
        if (!may_have_applied ||
            kube_catalog_find(reconciler->catalog, kind->api_version, kind->info.kind, &resource) < 0)
            continue;
        list_kind(pass, resource, kind->info.namespaced ? pass->release->namespace : NULL);
        JSON_EACH (other, reconciler->policy.namespaces)
            if (kind->info.namespaced)
                list_kind(pass, resource, other->valuestring);
    }
}

/* For an object that was given the keep policy by hand, after it got its owner reference. */
static enum progress disown(struct pass *pass, const struct kube_ref *ref, const cJSON *live)
{
    CLEANUP_FREE char *reason = xasprintf("Keep %s %s", ref_kind(ref), ref->name);
    return pass_disown(pass, &(struct write){OPERATION_UNINSTALL, ref, live, reason}, NULL);
}

static enum progress remove_object(struct pass *pass, const struct response *object)
{
    const struct kube_ref *ref = &object->ref;
    const cJSON *live = NULL;
    AWAIT(pass_get(pass, ref, &live));
    if (!policy_has_release_label(pass->core, live))
        return DONE;
    AWAIT(hooks_remove_finalizer(pass, OPERATION_UNINSTALL, ref, live));
    bool is_owned = kube_object_is_owned_by(live, kube_object_uid(pass->core));
    if (is_owned && policy_keeps(ref->resource, live))
        return disown(pass, ref, live);
    if (pass->is_orphaned || !policy_may_prune(pass->core, ref->resource, live))
        return DONE;
    bool is_refused = false;
    AWAIT(permissions_check(pass, &(struct write){OPERATION_UNINSTALL, ref, live, NULL}, &is_refused));
    if (is_refused)
        return DONE;
    CLEANUP_FREE char *reason = xasprintf("Delete %s %s", ref_kind(ref), ref->name);
    return pass_delete(pass, &(struct write){OPERATION_UNINSTALL, ref, live, reason});
}

/* Whether the GitLabCore may have been deleted with --cascade=orphan, so that its objects must stay. The
 * garbage collector then removes our owner references, and last its finalizer `orphan`, which this pass may
 * never see. One object without the reference is therefore enough. A wrong guess loses nothing, because the
 * collector deletes what is still owned. A failed list may hide such objects, so deleting then needs one that
 * is still owned. */
static bool may_be_orphaned(const struct pass *pass)
{
    bool lacks_proof = pass->waits->child != NULL;
    for (const struct response *object = pass->objects; object; object = object->hh.next) {
        if (!str_equal(object->namespace, pass->release->namespace) ||
            !policy_may_prune(pass->core, object->ref.resource, object->body))
            continue;
        if (!kube_object_is_owned_by(object->body, kube_object_uid(pass->core)))
            return true;
        lacks_proof = false;
    }
    return lacks_proof || kube_object_has_finalizer(pass->core, "orphan");
}

static enum progress uninstall(struct pass *pass)
{
    if (!kube_object_has_finalizer(pass->core, RELEASE_FINALIZER)) {
        operations_end_all(pass);
        return DONE;
    }
    /* A resize that cannot finish, as in a terminating namespace, must not block the deletion. */
    enum progress resizes = resize_finish_all(pass, pass->release->namespace);
    if (resizes != FAILED)
        AWAIT(resizes);
    if (!pass->visited) {
        list_everything(pass);
        pass->is_orphaned = may_be_orphaned(pass);
    }
    AWAIT(pass_visit_objects(pass, remove_object));
    const struct write write = {OPERATION_UNINSTALL, &pass->release->ref, pass->core, "Remove the finalizer"};
    return pass_set_finalizer(pass, &write, RELEASE_FINALIZER, false);
}

bool task_uninstall(struct pass *pass)
{
    if (!kube_object_is_deleting(pass->core))
        return true;
    enum progress progress = uninstall(pass);
    if (progress == PENDING)
        return false;
    if (progress != DONE)
        pass_condition(pass, AVAILABLE, false, progress == FAILED ? "DeletionFailed" : "Deleting", "%s",
                       pass->why);
    pass_limit(pass, progress == DONE ? SCOPE_NONE : SCOPE_REPORT);
    return true;
}
