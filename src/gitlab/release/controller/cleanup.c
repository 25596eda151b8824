/* SPDX-License-Identifier: Apache-2.0
 *
 * Deletes what the chart no longer renders. status.renderedKinds says where to look: "apps/v1/Deployment", or
 * "v1/Service@kube-system" for another namespace. */
#include "gitlab/release/controller/pass.h"
#include "gitlab/release/plan/workload.h"

void kinds_add(cJSON *kinds, const struct pass *pass, const struct object_set *set)
{
    EACH_OBJECT (object, set) {
        const struct kube_ref *ref = &object->ref;
        if (object->role == ROLE_HOOK)
            continue;
        bool is_elsewhere = ref->namespace && !str_equal(ref->namespace, pass->release->namespace);
        CLEANUP_FREE char *api_version = kube_resource_api_version(ref->resource);
        strings_add_once(kinds, "%s/%s%s%s", api_version, ref_kind(ref), is_elsewhere ? "@" : "",
                         is_elsewhere ? ref->namespace : "");
    }
}

/* By group and kind, because the recorded version may no longer be served. */
bool kinds_resolve(const struct pass *pass, const char *entry, struct kube_ref *ret)
{
    const struct release_reconciler *reconciler = pass->release->reconciler;
    const char *first = strchr(entry, '/'), *last = strrchr(entry, '/'), *at = strchr(entry, '@');
    if (!last)
        return false;
    CLEANUP_FREE char *group = xstrndup(entry, first == last ? 0 : (size_t)(first - entry));
    CLEANUP_FREE char *kind = xstrndup(last + 1, strcspn(last + 1, "@"));
    enum kube_resource resource;
    if (kube_catalog_find_kind(reconciler->catalog, group, kind, &resource) < 0)
        return false;
    const struct kube_resource_info *info = kube_resource_info(resource);
    const char *namespace = at ? at + 1 : pass->release->namespace;
    *ret = (struct kube_ref){resource, info->namespaced ? namespace : NULL, NULL};
    return policy_allows(&reconciler->policy, pass->core, info, namespace);
}

/* A kind is recorded before it is applied, so the status can name one that the controller was never allowed
 * to use. A list that is forbidden is therefore no failure, and adds the entry to `forbidden`. */
static enum progress list_recorded(struct pass *pass, const char *entry, cJSON *forbidden)
{
    struct kube_ref kind;
    if (!kinds_resolve(pass, entry, &kind))
        return DONE;
    int http = 0;
    enum progress progress = pass_list_own(pass, kind.resource, kind.namespace, &http);
    if (http != 403)
        return progress;
    json_append_str(forbidden, entry);
    return DONE;
}

static enum progress prune(struct pass *pass, const struct response *object)
{
    const struct kube_ref *ref = &object->ref;
    /* The chart always renders the Job that waits for batched migrations, but it is wanted only during its
     * stage, so it is deleted too. An object that could not be read is skipped: the task that read it reports
     * that. */
    const struct release_object *wait =
        ref->resource == KUBE_JOB ? object_set_find_role(pass->chart, ROLE_WAIT) : NULL;
    if (object->problem ||
        (object_set_has(pass->chart, object->key) && !(wait && str_equal(wait->key, object->key))))
        return DONE;
    const cJSON *live = NULL;
    AWAIT(pass_get(pass, ref, &live));
    if (!policy_may_prune(pass->core, ref->resource, live))
        return DONE;
    bool is_refused = false;
    AWAIT(permissions_check(pass, &(struct write){OPERATION_CLEANUP, ref, live, NULL}, &is_refused));
    if (is_refused)
        return DONE;
    if (ref->resource == KUBE_JOB &&
        (workload_is_running_migration(live) || workload_is_running_registry_migration(live)))
        return pass_because(pass, WAITING, "Job %s will be deleted once its migration finishes.", ref->name);
    if (ref->resource == KUBE_STATEFULSET)
        AWAIT(resize_finish_all(pass, ref->namespace));
    CLEANUP_FREE char *reason = xasprintf("Delete %s %s: chart %s no longer needs it", ref_kind(ref),
                                          ref->name, pass->chart->version);
    return pass_delete(pass, &(struct write){OPERATION_CLEANUP, ref, live, reason});
}

/* Sets the field to the recorded entries that are still wanted. */
static void keep_only(const struct pass *pass, cJSON *fields, const char *field, const cJSON *wanted)
{
    const cJSON *recorded = json_get(pass_status(pass), field);
    cJSON *kept = recorded ? json_add_array(fields, field) : NULL;
    JSON_EACH (entry, recorded)
        if (cJSON_IsString(entry) && json_has_str(wanted, entry->valuestring))
            json_append_str(kept, entry->valuestring);
}

static enum progress record_cleanup(struct pass *pass)
{
    CLEANUP_JSON cJSON *wanted = json_new_array();
    kinds_add(wanted, pass, pass->chart);
    EACH_OBJECT (object, pass->chart)
        if (object->job_token)
            json_append_str(wanted, object->job_token);
    CLEANUP_JSON cJSON *fields = json_new_object();
    keep_only(pass, fields, "renderedKinds", wanted);
    keep_only(pass, fields, "finishedJobs", wanted);
    return pass_record(pass, OPERATION_CLEANUP, fields,
                       "Forget the kinds and Jobs that are no longer rendered");
}

static enum progress clean_up(struct pass *pass)
{
    CLEANUP_JSON cJSON *forbidden = json_new_array();
    JSON_EACH (entry, json_get(pass_status(pass), "renderedKinds"))
        if (cJSON_IsString(entry))
            pass_collect(pass, list_recorded(pass, entry->valuestring, forbidden));
    AWAIT(pass_visit_objects(pass, prune));
    JSON_EACH (entry, forbidden)
        release_event(pass->release, true, "CleanupSkipped",
                      "The chart no longer renders %s, and the controller may not list that kind. Delete any "
                      "that have the label " RELEASE_UID_LABEL "=%s yourself.",
                      entry->valuestring, kube_object_uid(pass->core));
    AWAIT(record_cleanup(pass));
    release_prune_applied(pass->release, pass->chart);
    operations_end(pass, "cleanup", "completed", NULL);
    return DONE;
}

/* While an API group does not respond, a chart may omit objects that are still wanted. So nothing is deleted
 * until the group is back. */
bool task_clean_up(struct pass *pass)
{
    if (!pass->is_applied || pass->stage != STAGE_FINISH ||
        kube_catalog_stale(pass->release->reconciler->catalog))
        return true;
    enum progress progress = clean_up(pass);
    if (progress == FAILED)
        pass_condition(pass, PROGRESSING, false, "CleanupFailed", "%s", pass->why);
    return progress != PENDING;
}
