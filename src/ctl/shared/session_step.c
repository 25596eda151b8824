/* SPDX-License-Identifier: Apache-2.0
 *
 * A session's journaled writes: its operations, and one step at a time with the error that its outcome means.
 */
#include "ctl/shared/session.h"

#include "base/time_text.h"
#include "kube/response.h"

#define REFUSED_POLL_US (250 * US_PER_MS)

/* --- operations ----------------------------------------------------------------------------------------- */

void ctl_session_begin(struct ctl_session *session, struct step_request *request)
{
    if (!session->request.id)
        session->request.id = xstrdup(journal_nonce(session->journal));
    ctl_request_write(&session->request, request->operation_kind, request->operation_detail);
    gateway_begin_operation(session->gateway, request);
    step_request_free(request);
}

const struct journal_open_operation *ctl_session_operation(struct ctl_session *session, const char *kind)
{
    const struct kube_ref *object = &session->object;
    const struct journal_open_operation *open =
        session->gateway
            ? journal_open_operation_find(session->journal, kind, kube_resource_id(object->resource),
                                          object->namespace, object->name)
            : NULL;
    return open && !ctl_session_is_elsewhere(session, open) ? open : NULL;
}

/* An operation ends only after its last step, and a create that a killed run sent stays open until its
 * horizon. So this waits until the operation has ended, at most for that long. */
void ctl_session_end(struct ctl_session *session, const char *kind, const char *outcome, const char *reason)
{
    if (!session->gateway || !outcome)
        return;
    const struct kube_ref *object = &session->object;
    int64_t until_us = env_boot_us(session->server->env) + LONG_HORIZON_US + HORIZON_US;
    gateway_end_operation(session->gateway, kind, object->resource, object->namespace, object->name, outcome,
                          reason);
    while (!ctl_session_is_over(session) && env_boot_us(session->server->env) < until_us &&
           journal_health(session->journal) == JOURNAL_WELL && ctl_session_operation(session, kind)) {
        gateway_settle_unwanted(session->gateway, object->resource, object->namespace, object->name);
        journal_commit(session->journal);
        ctl_session_pause(session, REFUSED_POLL_US);
    }
}

/* Appends the end directly, because the gateway knows only the kinds of object that this run has met, and the
 * operation may be of another. */
bool ctl_session_drop(struct ctl_session *session, const struct journal_operation_record *record,
                      const char *outcome, const char *reason)
{
    const struct journal_open_operation *open =
        journal_open_operation_find(session->journal, record->kind, record->object,
                                    *record->namespace ? record->namespace : NULL, record->name);
    if (!open || ctl_session_is_elsewhere(session, open))
        return true;
    if (journal_operation_has_open_step(session->journal, open->seq))
        return false;
    journal_append(session->journal,
                   &(struct journal_entry){
                       .kind = JOURNAL_END, .operation = open->seq, .action = outcome, .reason = reason});
    journal_commit_soon(session->journal);
    return true;
}

/* --- a step --------------------------------------------------------------------------------------------- */

static enum error_code code_of_refusal(const struct step_outcome *outcome)
{
    if (outcome->http == 403)
        return ERROR_FORBIDDEN;
    return outcome->http == 422 || outcome->http == 400 ? ERROR_INVALID : ERROR_REFUSED;
}

static void step_ended(void *context, const struct step_outcome *outcome)
{
    struct ctl_session *session = context;
    if (outcome->kind == JOURNAL_UNKNOWN)
        return;
    /* An overtaken step may have taken effect before the other write did, so the command must not claim that
     * nothing was written. */
    session->is_in_doubt = outcome->kind == JOURNAL_OVERTAKEN;
    session->is_closed = true;
    session->outcome = outcome->kind;
    session->has_applied |= outcome->kind == JOURNAL_APPLIED;
    session->refusal = code_of_refusal(outcome);
    session->http = outcome->http;
    str_replace(&session->summary, outcome->summary);
    json_delete(session->answer);
    session->answer = outcome->object ? json_copy(outcome->object) : NULL;
    env_stop(session->server->env);
}

static const char *unwritten(const struct ctl_session *session)
{
    return session->has_applied ? "the earlier changes remain; rerun this command to resume"
                                : "nothing was written";
}

int ctl_session_over(const struct ctl_session *session, struct error **err)
{
    const struct kube_ref *object = &session->object;
    const char *why = session->server->is_interrupted ? "interrupted" : "timed out";
    const char *problem = session->journal ? journal_problem(session->journal) : NULL;
    if (problem && journal_health(session->journal) != JOURNAL_WELL)
        return error_set(err, ERROR_FAILED, "%s: %s", unwritten(session), problem);
    bool is_open = session->gateway &&
                   gateway_is_open(session->gateway, object->resource, object->namespace, object->name);
    if (!is_open && !session->is_in_doubt)
        return error_set(err, ERROR_TIMED_OUT, "%s: %s (%s sets how long to wait)", why, unwritten(session),
                         session->limit_option);
    CLEANUP_FREE char *look =
        object->resource == KUBE_NEOSET
            ? xasprintf("check with `neosetctl status %s -n %s`, or ", object->name, object->namespace)
            : xstrdup("");
    const char *error = session->gateway ? gateway_server_error(session->gateway, object->resource,
                                                                object->namespace, object->name)
                                         : NULL;
    return error_set(err, ERROR_TIMED_OUT,
                     "%s: %s%sit is not yet known whether %s %s was changed; %s%s to resolve this", why,
                     error ? error : "", error ? "; " : "", kube_resource_info(object->resource)->kind,
                     object->name, look, session->server->how_to_retry ?: "rerun the command");
}

/* The RBAC verb and resource, such as "patch neosets.apps.neo.io". The caller frees it. */
static char *permission(const struct kube_ref *object, const char *method)
{
    const struct kube_resource_info *info = kube_resource_info(object->resource);
    const char *verb = strcmp(method, "POST") == 0     ? "create"
                       : strcmp(method, "DELETE") == 0 ? "delete"
                                                       : "patch";
    return xasprintf("%s %s%s%s", verb, info->plural, *info->group ? "." : "", info->group);
}

static int refused(const struct ctl_session *session, const struct kube_ref *object, const char *method,
                   struct error **err)
{
    const char *kind = kube_resource_info(object->resource)->kind;
    const char *namespace = object->namespace ? object->namespace : "";
    if (session->refusal != ERROR_FORBIDDEN || kube_is_admission_denial(session->summary))
        return error_set(err, session->refusal,
                         "%s %s in namespace %s: the API server rejected the request: %s", kind, object->name,
                         namespace, session->summary);
    CLEANUP_FREE char *what = permission(object, method);
    return error_set(err, ERROR_FORBIDDEN,
                     "%s %s in namespace %s: you may not %.*s it (%s): check your RBAC permissions with "
                     "`kubectl auth can-i %s -n %s`",
                     kind, object->name, namespace, (int)strcspn(what, " "), what, session->summary, what,
                     namespace);
}

/* Maps the step's outcome to a result. Sets *ret_again if the caller must read the object again. */
static int judge(const struct ctl_session *session, const struct kube_ref *object, const char *method,
                 bool *ret_again, struct error **err)
{
    switch (session->outcome) {
    case JOURNAL_APPLIED:
        return 0;
    case JOURNAL_REJECTED:
        return refused(session, object, method, err);
    case JOURNAL_NOT_SENT:
        return error_set(err, ERROR_UNREACHABLE, "%s: %s", unwritten(session),
                         *session->summary ? session->summary : "the API server cannot be reached");
    default:
        *ret_again = true;
        return 0;
    }
}

static void run_until_woken(struct ctl_session *session)
{
    while (!session->is_woken && !session->is_closed && !ctl_session_is_over(session))
        env_run(session->server->env);
}

int ctl_session_step(struct ctl_session *session, struct step_request *request, bool *ret_again,
                     struct error **err)
{
    const struct kube_ref *of = &session->object;
    const char *method = step_kind_info(request->kind)->method;
    CLEANUP_FREE char *namespace = xstrdup_or_null(request->namespace);
    CLEANUP_FREE char *name = xstrdup(request->name);
    struct kube_ref object = {request->resource, namespace, name};
    session->is_woken = false;
    session->is_closed = false;
    if (ctl_session_is_over(session)) {
        step_request_free(request);
        *ret_again = true;
        return ctl_session_over(session, err);
    }
    int r = gateway_submit(session->gateway, request, step_ended, session);
    if (r == -ERROR_REFUSED) {
        ctl_session_pause(session, REFUSED_POLL_US);
        *ret_again = true;
        return ctl_session_is_over(session) ? ctl_session_over(session, err) : 0;
    }
    session->is_in_doubt |= r == 0;
    /* The gateway only appends to the journal; its caller commits. */
    journal_commit(session->journal);
    /* A different step of an earlier command is in doubt. First ensure that it can no longer take effect. */
    if (r < 0)
        gateway_settle_unwanted(session->gateway, of->resource, of->namespace, of->name);
    journal_commit(session->journal);
    run_until_woken(session);
    if (session->is_closed)
        return judge(session, &object, method, ret_again, err);
    *ret_again = true;
    return ctl_session_is_over(session) ? ctl_session_over(session, err) : 0;
}

int ctl_session_settle(struct ctl_session *session, const struct kube_ref *object, struct error **err)
{
    const struct kube_ref *of = &session->object;
    while (gateway_is_open(session->gateway, object->resource, object->namespace, object->name)) {
        if (ctl_session_is_over(session))
            return ctl_session_over(session, err);
        session->is_woken = false;
        session->is_closed = false;
        gateway_settle_unwanted(session->gateway, of->resource, of->namespace, of->name);
        journal_commit(session->journal);
        ctl_session_pause(session, REFUSED_POLL_US);
    }
    return 0;
}
