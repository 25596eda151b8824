/* SPDX-License-Identifier: Apache-2.0
 *
 * Opens and closes a session, and ends it at its timeout or at Ctrl-C. */
#include "ctl/shared/session.h"

#include "base/time_text.h"
#include "kube/manifest.h"

#define USER_REVIEW_US (2 * US_PER_S)
/* The limit of a whole edit once writes are slow. It allows for a retry, a second step and one conflict, each
 * with the long timeout. */
#define SLOW_LIMIT_US (3 * LONG_HORIZON_US)
#define STOP_WAIT_US (1 * US_PER_S)

/* --- timeouts and signals ------------------------------------------------------------------------------- */

static void out_of_time(void *context)
{
    struct ctl_session *session = context;
    session->is_out_of_time = true;
    session->timer = NULL;
    env_stop(session->server->env);
}

static void interrupted(void *context)
{
    struct ctl_session *session = context;
    if (!session->gateway)
        return;
    gateway_expect_stop(session->gateway);
    session->server->has_delayed_stop = gateway_stop_is_delayed(session->gateway);
    if (session->server->has_delayed_stop)
        warnings_print(
            &session->server->warnings,
            "interrupted while the pods have no owner: finishing that part first, for up to 10 s. A "
            "second signal exits at once");
}

bool ctl_session_is_over(const struct ctl_session *session)
{
    const struct ctl_server *server = session->server;
    bool is_delayed = session->gateway && gateway_stop_is_delayed(session->gateway);
    return session->is_out_of_time || server->must_exit || (server->is_interrupted && !is_delayed);
}

void ctl_session_extend(struct ctl_session *session, int64_t limit_us)
{
    env_timer_cancel(session->server->env, &session->timer);
    session->timer = env_timer_start(session->server->env, limit_us, out_of_time, session);
    session->is_out_of_time = false;
    session->has_slow_write = false;
}

void ctl_session_pause(struct ctl_session *session, int64_t delay_us)
{
    struct ctl_session scratch = {.server = session->server};
    scratch.timer = env_timer_start(session->server->env, delay_us, out_of_time, &scratch);
    while (!scratch.is_out_of_time && !ctl_session_is_over(session))
        env_run(session->server->env);
    env_timer_cancel(session->server->env, &scratch.timer);
}

/* --- the gateway's callbacks ---------------------------------------------------------------------------- */

static void recovered(void *context)
{
    struct ctl_session *session = context;
    session->is_recovered = true;
    env_stop(session->server->env);
}

static void stopped(void *context)
{
    struct ctl_session *session = context;
    session->is_stopped = true;
    env_stop(session->server->env);
}

static void wake(void *context, enum kube_resource resource, const char *namespace, const char *name)
{
    struct ctl_session *session = context;
    const struct kube_ref *object = &session->object;
    if (resource != object->resource || !str_equal(namespace, object->namespace) ||
        !str_equal(name, object->name))
        return;
    session->is_woken = true;
    env_stop(session->server->env);
}

static void health_changed(void *context)
{
    struct ctl_session *session = context;
    gateway_health_changed(session->gateway);
    env_stop(session->server->env);
}

/* --request-timeout also limits a whole edit, and its default would end the command during the retry of a
 * slow write. So the limit is extended once, unless the user has set it. */
static void write_was_slow(void *context)
{
    struct ctl_session *session = context;
    if (session->has_slow_write || !session->timer)
        return;
    warnings_print(&session->server->warnings, "admission is slow, or the API server is: each write now gets "
                                               "35 s; look for an unreachable admission webhook");
    if (session->server->has_default_timeout && str_equal(session->limit_option, "--request-timeout"))
        ctl_session_extend(session, SLOW_LIMIT_US);
    session->has_slow_write = true;
}

/* --- opening and closing -------------------------------------------------------------------------------- */

static void open_gateway(struct ctl_session *session)
{
    struct gateway_options options = {.env = session->server->env,
                                      .client = session->server->client,
                                      .journal = session->journal,
                                      .field_manager = "neosetctl",
                                      .actor = session->user,
                                      .cluster = session->cluster,
                                      .is_elsewhere = ctl_session_is_elsewhere,
                                      .wake = wake,
                                      .slow = write_was_slow,
                                      .context = session};
    session->gateway = gateway_make(&options);
    journal_on_health(session->journal, health_changed, session);
    gateway_recover(session->gateway, false, recovered, session);
    while (!session->is_recovered && !ctl_session_is_over(session))
        env_run(session->server->env);
}

static void dry_run_was_slow(void *context)
{
    const struct ctl_session *session = context;
    if (session->gateway)
        gateway_note_slow(session->gateway);
}

static void open_unjournaled(struct ctl_session *session)
{
    session->unjournaled = unjournaled_make(&(struct unjournaled_options){.env = session->server->env,
                                                                          .client = session->server->client,
                                                                          .field_manager = "neosetctl",
                                                                          .slow = dry_run_was_slow,
                                                                          .context = session});
}

static void user_reviewed(void *context, const struct kube_answer *answer)
{
    struct ctl_session *session = context;
    if (answer->outcome == KUBE_OK)
        str_replace(&session->user, json_str(answer->body, "status", "userInfo", "username"));
}

/* Sends a SelfSubjectReview, like `kubectl auth whoami`. If that fails, the operation has no actor. */
static void find_user(struct ctl_session *session, int64_t limit_us)
{
    CLEANUP_JSON cJSON *body = json_new_object();
    kube_add_type(body, KUBE_USER_REVIEW);
    struct unjournaled_request request = {.kind = UNJOURNALED_REVIEW,
                                          .method = "POST",
                                          .resource = KUBE_USER_REVIEW,
                                          .content_type = KUBE_JSON,
                                          .body = body,
                                          .timeout_us = MIN(USER_REVIEW_US, limit_us / 4 + 1)};
    ctl_session_ask(session, &request, user_reviewed, session);
}

void ctl_session_open_dry(struct ctl_session *ret, struct ctl_server *server, const struct kube_ref *object,
                          struct ctl_limit limit)
{
    *ret = (struct ctl_session){.server = server, .object = *object, .limit_option = limit.option};
    ret->timer = env_timer_start(server->env, limit.us, out_of_time, ret);
    open_unjournaled(ret);
}

static int open_session(struct ctl_session *ret, int journal, struct ctl_server *server,
                        const struct kube_ref *object, struct ctl_limit limit, struct error **err)
{
    *ret = (struct ctl_session){.server = server, .object = *object, .limit_option = limit.option};
    ret->timer = env_timer_start(server->env, limit.us, out_of_time, ret);
    server->on_interrupt = interrupted;
    server->interrupt_context = ret;
    ctl_server_catch_signals(server);
    int r = ctl_session_choose_journal(ret, journal, err);
    if (r < 0)
        return r;
    open_unjournaled(ret);
    find_user(ret, limit.us);
    ret->cluster = ctl_cluster_identify(server, object->namespace);
    open_gateway(ret);
    return ctl_session_is_over(ret) ? ctl_session_over(ret, err) : 0;
}

int ctl_session_open(struct ctl_session *ret, struct ctl_server *server, const struct kube_ref *object,
                     struct ctl_limit limit, struct error **err)
{
    return open_session(ret, CHOOSE_FOR_COMMAND, server, object, limit, err);
}

int ctl_session_open_edit(struct ctl_session *ret, struct ctl_server *server, const struct kube_ref *object,
                          struct error **err)
{
    struct ctl_limit limit = {server->timeout_us, "--request-timeout"};
    return open_session(ret, CHOOSE_FOR_EDIT, server, object, limit, err);
}

int ctl_session_use_journal(struct ctl_session *session, int journal, struct ctl_server *server,
                            const struct kube_ref *object, struct ctl_limit limit, struct error **err)
{
    int number =
        journal <= CHOOSE_FOR_COMMAND ? ctl_journals_choose(&session->journals, object, false) : journal;
    if (session->gateway && number == session->journal_number) {
        session->object = *object;
        session->is_closed = session->is_in_doubt = false;
        return 0;
    }
    struct ctl_request request = session->request;
    session->request = (struct ctl_request){0};
    ctl_session_close(session, NULL, NULL, NULL);
    int r = open_session(session, journal, server, object, limit, err);
    session->request = request;
    return r;
}

int ctl_session_use(struct ctl_session *session, struct ctl_server *server, const struct kube_ref *object,
                    struct ctl_limit limit, struct error **err)
{
    return ctl_session_use_journal(session, CHOOSE_FOR_COMMAND, server, object, limit, err);
}

void ctl_session_close(struct ctl_session *session, const char *kind, const char *outcome, const char *reason)
{
    struct ctl_server *server = session->server;
    if (!server)
        return;
    if (session->unjournaled)
        unjournaled_free(session->unjournaled);
    ctl_session_end(session, kind, outcome, reason);
    env_timer_cancel(server->env, &session->timer);
    if (server->interrupt_context == session)
        server->on_interrupt = NULL;
    if (session->gateway) {
        gateway_stop(session->gateway, server->must_exit ? 0 : STOP_WAIT_US, stopped, session);
        while (!session->is_stopped)
            env_run(server->env);
        journal_on_health(session->journal, NULL, NULL);
        gateway_free(session->gateway);
    }
    if (session->journal)
        journal_close(session->journal, server->is_interrupted    ? "interrupted"
                                        : session->is_out_of_time ? "out of time"
                                                                  : "done");
    ctl_journals_done(&session->journals);
    json_delete(session->cluster);
    ctl_request_done(&session->request);
    free(session->user);
    free(session->summary);
    json_delete(session->answer);
    *session = (struct ctl_session){0};
}
