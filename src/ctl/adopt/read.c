/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/adopt/internal.h"

#include "base/time_text.h"
#include "ctl/shared/errors.h"
#include "ctl/status/report.h"
#include "neoset/model/rules/selector.h"
#include "volume/gitops.h"

#include <inttypes.h>
#include <unistd.h>

/* --- reading -------------------------------------------------------------------------------------------- */

/* Succeeds without setting *ret if the object does not exist. */
static int get(const struct adoption *adoption, enum kube_resource resource, cJSON **ret, struct error **err)
{
    struct ctl_server *server = adoption->wanted->server;
    const struct kube_ref ref = {resource, server->namespace, adoption->wanted->name};
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_get_object(server, ref, ret, &own);
    return r == -ERROR_NOT_FOUND ? 0 : ctl_pass_error(r, &own, err);
}

static const cJSON *find_backup(const struct sight *sight, const char *name, bool is_of_undo)
{
    const cJSON *found = NULL;
    JSON_EACH (revision, sight->revisions) {
        if (!kube_object_label(revision, BACKUP_LABEL) || kube_object_is_deleting(revision) ||
            !str_equal(kube_object_annotation(revision, BACKUP_ADOPTED_BY), name) ||
            !backup_manifest(revision) ||
            (kube_object_annotation(revision, BACKUP_NEOSET_VERSION) != NULL) != is_of_undo)
            continue;
        bool is_of_set = str_equal(kube_object_label(revision, BACKUP_LABEL), kube_object_uid(sight->set));
        if (!found || is_of_set || kube_object_created_us(revision) > kube_object_created_us(found))
            found = revision;
        if (is_of_set)
            break;
    }
    return found;
}

int sight_read(const struct adoption *adoption, struct sight *ret, struct error **err)
{
    struct ctl_server *server = adoption->wanted->server;
    *ret = (struct sight){0};
    int r = get(adoption, KUBE_STATEFULSET, &ret->set, err);
    if (r == 0)
        r = get(adoption, KUBE_NEOSET, &ret->neo, err);
    if (r == 0)
        r = ctl_list(server, KUBE_REVISION, server->namespace, NULL, "ControllerRevisions", &ret->revisions,
                     err);
    if (r < 0)
        return r;
    ret->original = find_backup(ret, adoption->wanted->name, false);
    const cJSON *of_undo = find_backup(ret, adoption->wanted->name, true);
    ret->kept = of_undo ? of_undo : ret->original;
    const cJSON *owner = ret->set ? ret->set : (ret->neo ? ret->neo : backup_manifest(ret->kept));
    CLEANUP_FREE char *selector = selector_print(json_get(owner, "spec", "selector"));
    if (!selector) {
        ret->pods = json_new_array();
        return 0;
    }
    ret->pods_boot_us = env_boot_us(server->env);
    return ctl_list(server, KUBE_POD, server->namespace, selector, "pods", &ret->pods, err);
}

void sight_done(struct sight *sight)
{
    json_delete(sight->set);
    json_delete(sight->neo);
    json_delete(sight->pods);
    json_delete(sight->revisions);
    *sight = (struct sight){0};
}

const cJSON *sight_revision(const struct sight *sight, const char *name)
{
    return kube_object_find(sight->revisions, name);
}

/* --- output --------------------------------------------------------------------------------------------- */

void adoption_say(const struct adoption *adoption, const char *format, ...)
{
    CLEANUP_FREE char *line = FORMAT_ARGUMENTS(format);
    struct out messages;
    out_init(&messages, STDERR_FILENO);
    out_say(sheet_is_table(adoption->wanted->look) ? adoption->wanted->out : &messages, line);
    out_done(&messages);
}

void adoption_say_next(const struct adoption *adoption, char *step)
{
    if (step)
        adoption_say(adoption, "next%s: %s", adoption->has_written ? "" : ", unless you have done so", step);
    free(step);
}

enum turn_end adoption_wait(struct adoption *adoption, char *phrase)
{
    if (!str_equal(phrase, adoption->waits_for))
        adoption_say(adoption, "waiting: %s", phrase);
    free(adoption->waits_for);
    adoption->waits_for = phrase;
    return TURN_WAIT;
}

enum turn_end adoption_wait_for_deletion(struct adoption *adoption, const char *kind, const cJSON *owner)
{
    /* The PVCs were not listed, so nothing proves that the owner has none left. */
    const bool may_have_dependents = true;
    return adoption_wait(
        adoption, finalizers_wait_text(kind, owner, may_have_dependents, adoption_server_us(adoption)));
}

int64_t adoption_server_us(const struct adoption *adoption)
{
    const struct ctl_server *server = adoption->wanted->server;
    return adoption->server_ahead_us ? env_boot_us(server->env) + adoption->server_ahead_us
                                     : kube_client_server_us(server->client);
}

char *adoption_not_quiet(const struct adoption *adoption, const cJSON *owner, const struct sight *sight,
                         const char *revision)
{
    return pods_unsettled_phrase(&(struct pods_settled_input){
        .set = owner, .pods = sight->pods, .revision = revision, .now_us = adoption_server_us(adoption)});
}

bool adoption_is_outdated(struct adoption *adoption, const struct sight *sight)
{
    int64_t now_us = env_boot_us(adoption->wanted->server->env);
    return pods_list_is_stale(sight->pods_boot_us, now_us, &adoption->outdated);
}

void adoption_delay_stop(struct adoption *adoption, bool delays)
{
    /* Only a delete that began before the stop signal may delay the stop. None begins after it. */
    if (!delays || !adoption->wanted->server->is_interrupted)
        gateway_delay_stop(adoption->session.gateway, &adoption->delays_stop, delays);
}

void adoption_remember(struct adoption *adoption, const cJSON *pods)
{
    json_delete(adoption->seen);
    adoption->seen = verify_snapshot(pods);
}

/* The title of a row in a table. Other formats keep the keys, because scripts select rows by them. */
static const char *title_of(const char *key, const struct sheet_look *look)
{
    static const char *const titles[][2] = {
        {"proven", "checked"}, {"quiet", "can start"}, {"kept", "backup"}};
    for (size_t i = 0; i < ARRAY_SIZE(titles); i++)
        if (sheet_is_table(look) && str_equal(key, titles[i][0]))
            return titles[i][1];
    return key;
}

void adoption_show(const struct adoption *adoption, struct plan_row *rows, size_t count)
{
    static const struct sheet_column columns[] = {
        {.name = "what", .title = "WHAT", .type = SHEET_TEXT, .where = IN_ALL},
        {.name = "how", .title = "HOW", .type = SHEET_TEXT, .where = IN_ALL},
    };
    struct sheet *sheet =
        sheet_begin(adoption->wanted->out, adoption->wanted->look, columns, ARRAY_SIZE(columns));
    EACH (row, rows, count) {
        struct sheet_cell cells[] = {cell_text(title_of(row->what, adoption->wanted->look)),
                                     cell_text(row->how)};
        if (row->how)
            sheet_row(sheet, cells);
        free(row->how);
    }
    sheet_end(sheet);
    (void)out_flush(adoption->wanted->out, NULL);
}

/* --- steps ---------------------------------------------------------------------------------------------- */

struct step_request *adoption_step(const struct adoption *adoption, enum step_kind kind,
                                   enum kube_resource resource, const char *name, const cJSON *object,
                                   const char *fingerprint, char *reason)
{
    const struct ctl_adopt *wanted = adoption->wanted;
    struct step_request *request = step_request_make(kind, resource, wanted->server->namespace, name);
    request->uid = xstrdup_or_null(kube_object_uid(object));
    request->version = xstrdup_or_null(kube_object_version(object));
    request->fingerprint = xstrdup(fingerprint);
    request->reason = reason;
    request->operation_kind = xstrdup("adopt");
    request->operation_resource = KUBE_NEOSET;
    request->operation_namespace = xstrdup(wanted->server->namespace);
    request->operation_name = xstrdup(wanted->name);
    request->come_from = xasprintf("%s %s", wanted->goes_back ? "NeoSet" : "StatefulSet", wanted->name);
    request->go_to = xasprintf("%s %s", wanted->goes_back ? "StatefulSet" : "NeoSet", wanted->name);
    return request;
}

int adoption_send(struct adoption *adoption, struct step_request *request, bool *ret_again,
                  struct error **err)
{
    CLEANUP_FREE char *reason = xstrdup(request->reason);
    *ret_again = false;
    adoption->has_written = true;
    int r = ctl_session_step(&adoption->session, request, ret_again, err);
    if (r == 0 && !*ret_again)
        adoption_say(adoption, "%s", reason);
    return r;
}

int adoption_send_last(struct adoption *adoption, struct step_request *request, struct error **err)
{
    bool again = false;
    return adoption_send(adoption, request, &again, err);
}

int adoption_send_protection(struct adoption *adoption, const cJSON *owner, struct step_request *request,
                             struct error **err)
{
    bool again = false;
    if (gitops_is_argo_cd(owner))
        return adoption_send(adoption, request, &again, err);
    adoption->has_written = true;
    return ctl_session_step(&adoption->session, request, &again, err);
}

int adoption_drop_backup(struct adoption *adoption, const cJSON *backup, char *reason, struct error **err)
{
    struct step_request *request = adoption_step(adoption, STEP_DELETE, KUBE_REVISION,
                                                 kube_object_name(backup), backup, "drop-kept", reason);
    return adoption_send_last(adoption, request, err);
}

int adoption_release(struct adoption *adoption, const struct sight *sight, const char *kind, const char *uid,
                     bool *ret_any, struct error **err)
{
    const char *gone = NULL;
    const cJSON *pod = verify_find_dead_owner(sight->pods, kind, adoption->wanted->name, uid, &gone);
    *ret_any = pod != NULL;
    if (!pod)
        return 0;
    struct step_request *request = adoption_step(
        adoption, STEP_RELEASE, KUBE_POD, kube_object_name(pod), pod, "release",
        xasprintf("%s: removed the owner reference to the deleted %s", kube_object_name(pod), kind));
    request->body = verify_release_patch(gone);
    return adoption_send_last(adoption, request, err);
}

/* --- dry runs ------------------------------------------------------------------------------------------- */

int adoption_try_create(struct adoption *adoption, enum kube_resource resource, const cJSON *object,
                        cJSON **ret, struct error **err)
{
    struct ctl_server *server = adoption->wanted->server;
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = "POST",
                                          .resource = resource,
                                          .namespace = server->namespace,
                                          .content_type = KUBE_JSON,
                                          .body = object,
                                          .timeout_us = server->timeout_us};
    int r = ctl_session_dry_run(&adoption->session, &request, ret, err);
    if (r < 0)
        return error_wrap(err, r, "a dry run of creating %s %s", kube_resource_info(resource)->kind,
                          adoption->wanted->name);
    int64_t created_us = kube_object_created_us(*ret);
    if (created_us > 0)
        adoption->server_ahead_us = created_us - env_boot_us(server->env);
    return 0;
}

int adoption_try_patch(struct adoption *adoption, enum kube_resource resource, struct error **err)
{
    const struct ctl_adopt *wanted = adoption->wanted;
    CLEANUP_JSON cJSON *empty = json_new_object(), *response = NULL;
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = "PATCH",
                                          .resource = resource,
                                          .namespace = wanted->server->namespace,
                                          .name = wanted->name,
                                          .content_type = KUBE_MERGE,
                                          .body = empty,
                                          .timeout_us = wanted->server->timeout_us};
    int r = ctl_session_dry_run(&adoption->session, &request, &response, err);
    if (r < 0 && r != -ERROR_NOT_FOUND)
        return error_wrap(err, r, "a dry run of patching %s %s", kube_resource_info(resource)->kind,
                          wanted->name);
    error_free(STEAL(*err));
    return 0;
}

int adoption_try_delete(struct adoption *adoption, enum kube_resource resource, const cJSON *object,
                        cJSON **ret, struct error **err)
{
    struct ctl_server *server = adoption->wanted->server;
    const char *kind = kube_resource_info(resource)->kind;
    CLEANUP_JSON cJSON *body =
        preconditions_orphan_delete(kube_object_uid(object), kube_object_version(object), true);
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_DELETE,
                                          .method = "DELETE",
                                          .resource = resource,
                                          .namespace = server->namespace,
                                          .name = adoption->wanted->name,
                                          .content_type = KUBE_JSON,
                                          .body = body,
                                          .timeout_us = server->timeout_us};
    int r = ctl_session_dry_run(&adoption->session, &request, ret, err);
    if (r < 0)
        return error_wrap(err, r, "a dry run of deleting %s %s with cascade=orphan", kind,
                          adoption->wanted->name);
    if (kube_object_has_finalizer(*ret, "orphan") &&
        str_equal(kube_object_uid(*ret), kube_object_uid(object)))
        return 0;
    json_delete(STEAL(*ret));
    return error_set(
        err, ERROR_REFUSED,
        "a dry run of deleting %s %s shows that its pods would not be orphaned: nothing is written", kind,
        adoption->wanted->name);
}
