/* SPDX-License-Identifier: Apache-2.0
 *
 * Groups a release's writes into the operations that neoset-audit lists. */
#include "gitlab/release/controller/pass.h"

#include "control/identity.h"
#include "control/manager/notice.h"
#include "control/trouble.h"
#include "gitlab/release/plan/workload.h"
#include "journal/history.h"
#include "kube/status.h"

#include <inttypes.h>

static const char *kind_of(const struct pass *pass, enum pass_operation operation)
{
    static const char *const kinds[] = {[OPERATION_UPGRADE] = "upgrade",
                                        [OPERATION_HOOKS] = "hooks",
                                        [OPERATION_REPAIR] = "repair",
                                        [OPERATION_CLEANUP] = "cleanup",
                                        [OPERATION_UNINSTALL] = "uninstall"};
    if (operation != OPERATION_RELEASE)
        return kinds[operation];
    if (json_get(pass_status(pass), "upgrade"))
        return "upgrade";
    return json_str(pass_status(pass), "version") ? "apply" : "install";
}

static const struct journal_open_operation *find_open(const struct pass *pass, const char *kind)
{
    return journal_open_operation_find(pass->services->journal, kind, kube_resource_id(KUBE_GITLABCORE),
                                       pass->release->namespace, pass->release->name);
}

static void observe_edit(struct pass *pass)
{
    struct last_edit *edit = &pass->release->edit;
    int64_t known = edit->observer.generation ?: kube_observed_generation(pass->core);
    struct change *change =
        change_observe(&edit->observer, pass->core, false, env_wall_us(pass->services->env));
    if (!change)
        return;
    if (pass->services->records_users)
        change_take_user(change, pass->core, known);
    json_delete(STEAL(edit->detail));
    free(STEAL(edit->goal));
    if (edit->spec)
        edit->detail = change_describe(change, edit->spec, change->spec);
    else if (kube_observed_generation(pass->core) < change->generation)
        edit->detail = change_describe_whole(change);
    /* An edit that fails to render begins no operation. So each edit is also journaled by itself, or the
     * history would lack that one. */
    if (edit->detail && change->generation > 1)
        notice_record(pass->release->reconciler->manager,
                      &(struct notice){
                          .kind = NOTICE_EDIT,
                          .subject = {KUBE_GITLABCORE, pass->release->namespace, pass->release->name, NULL},
                          .reason = "SpecChanged",
                          .message = "",
                          .detail = edit->detail});
    json_delete(edit->spec);
    edit->spec = STEAL(change->spec);
    change_free(change);
}

/* Whether this edit of the spec caused the upgrade. An upgrade can also follow from a ConfigMap or a new
 * chart in the repository, and is then not attributed to the last editor. */
static bool explains_upgrade(const struct pass *pass, const cJSON *detail)
{
    const cJSON *changes = json_get(detail, HISTORY_CHANGES);
    JSON_EACH (change, changes)
        if (str_starts_with(json_str(change, HISTORY_PATH), "spec.version."))
            return true;
    return !changes && str_equal(json_str(pass->core, "spec", "version", "version"), pass->target.goal.text);
}

cJSON *operation_origin(const struct pass *pass)
{
    struct last_edit *edit = &pass->release->edit;
    if (!edit->goal && *pass->target.goal.text)
        edit->goal = xstrdup(pass->target.goal.text);
    bool applies = edit->detail && (!edit->goal || str_equal(edit->goal, pass->target.goal.text)) &&
                   (!pass->is_hop || explains_upgrade(pass, edit->detail));
    return applies ? json_copy(edit->detail) : json_new_object();
}

void operation_describe(const struct pass *pass, enum pass_operation operation, struct step_request *request)
{
    const char *kind = kind_of(pass, operation);
    str_replace(&request->operation_kind, kind);
    request->operation_resource = KUBE_GITLABCORE;
    str_replace(&request->operation_namespace, pass->release->namespace);
    str_replace(&request->operation_name, pass->release->name);
    if (IS_ONE_OF(kind, "install", "upgrade")) {
        request->come_from = xstrdup(pass->target.running.text);
        request->go_to = xstrdup(pass->target.next.text);
    } else if (operation == OPERATION_HOOKS || operation == OPERATION_RELEASE) {
        request->go_to = xasprintf("%s, generation %" PRId64,
                                   pass->chart ? pass->chart->version : pass->target.running.text,
                                   spec_generation(pass->core));
    } else if (operation != OPERATION_UNINSTALL) {
        return;
    }
    CLEANUP_FREE char *identity = xasprintf("%s/%s", pass->release->uid, request->go_to ?: kind);
    request->operation_detail = request->go_to ? operation_origin(pass) : json_new_object();
    json_add_str(request->operation_detail, HISTORY_IDENTITY, identity);
}

void operation_record_failure(const struct pass *pass, enum pass_operation operation,
                              const struct kube_ref *ref, const cJSON *live, const char *reason)
{
    operation_record_exit(pass, operation, ref, live, reason, job_last_failure(pass, live));
}

void operation_record_exit(const struct pass *pass, enum pass_operation operation, const struct kube_ref *ref,
                           const cJSON *live, const char *reason, const cJSON *failure)
{
    const struct release *release = pass->release;
    if (!manager_may_reconcile(release->reconciler->manager))
        return;
    const struct journal_open_operation *open = find_open(pass, kind_of(pass, operation));
    trouble_record(pass->services->troubles,
                   &(struct trouble){.operation = open ? open->seq : 0,
                                     .object = kube_resource_id(ref->resource),
                                     .namespace = ref->namespace,
                                     .name = ref->name,
                                     .uid = kube_object_uid(live),
                                     .owner = release->owner,
                                     .container = json_str(failure, "container"),
                                     .has_exit_code = failure != NULL,
                                     .exit_code = (int)json_int64_or(failure, "exitCode", 0),
                                     .reason = reason ?: workload_failure_reason(live) ?: "Failed"});
}

void operations_end(struct pass *pass, const char *kind, const char *outcome, const char *reason)
{
    gateway_end_operation(pass->services->gateway, kind, KUBE_GITLABCORE, pass->release->namespace,
                          pass->release->name, outcome, reason);
}

static bool has_reached(const struct pass *pass, const char *kind)
{
    const struct journal_open_operation *open = find_open(pass, kind);
    return open && str_equal(open->go_to, json_str(pass_status(pass), "version"));
}

/* Cancels the operations of a deleted GitLabCore, also if a new one has its name. */
static void cancel_deleted(struct pass *pass, bool is_gone)
{
    static const char *const kinds[] = {"install", "upgrade", "apply", "hooks", "repair", "cleanup"};
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        if (is_gone || operation_is_of_predecessor(find_open(pass, kinds[i]), pass->release->uid))
            operations_end(pass, kinds[i], "cancelled", "the GitLabCore was deleted");
}

void operations_follow_status(struct pass *pass)
{
    observe_edit(pass);
    cancel_deleted(pass, false);
    if (json_str(pass_status(pass), "version"))
        operations_end(pass, "install", has_reached(pass, "install") ? "completed" : "superseded", NULL);
    if (has_reached(pass, "upgrade"))
        operations_end(pass, "upgrade", "completed", NULL);
    if (!kube_object_is_deleting(pass->core))
        operations_end(pass, "uninstall", "completed", NULL); /* of an earlier object with this name */
}

void operations_end_all(struct pass *pass)
{
    cancel_deleted(pass, true);
    notice_end_problems(pass->release->reconciler->manager, &pass->release->ref, NULL);
    operations_end(pass, "uninstall", "completed", NULL);
}
