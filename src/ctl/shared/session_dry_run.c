/* SPDX-License-Identifier: Apache-2.0
 *
 * A session's requests that change nothing, and so are not journaled: server-side dry runs and reviews. */
#include "ctl/shared/session.h"

#include "ctl/shared/errors.h"

struct call {
    struct env *env;
    bool has_response;
    kube_done *answered;
    void *context;
};

static void call_answered(void *context, const struct kube_answer *answer)
{
    struct call *call = context;
    call->has_response = true;
    call->answered(call->context, answer);
    env_stop(call->env);
}

void ctl_session_ask(struct ctl_session *session, const struct unjournaled_request *request,
                     kube_done *answered, void *context)
{
    struct call call = {.env = session->server->env, .answered = answered, .context = context};
    unjournaled_write(session->unjournaled, request, call_answered, &call);
    while (!call.has_response)
        env_run(call.env);
}

struct dry_run {
    cJSON *object;
    int result;
    struct error *err;
};

static void dry_run_answered(void *context, const struct kube_answer *answer)
{
    struct dry_run *dry_run = context;
    CLEANUP_FREE char *words = kube_answer_words(answer);
    if (answer->outcome == KUBE_OK && answer->body)
        dry_run->object = json_copy(answer->body);
    else
        dry_run->result =
            error_set(&dry_run->err, answer->code != ERROR_NONE ? answer->code : ERROR_FAILED, "%s", words);
}

int ctl_session_dry_run(struct ctl_session *session, const struct unjournaled_request *request, cJSON **ret,
                        struct error **err)
{
    struct dry_run dry_run = {0};
    ctl_session_ask(session, request, dry_run_answered, &dry_run);
    CLEANUP_ERROR struct error *own = dry_run.err;
    if (dry_run.result == 0)
        *ret = dry_run.object;
    return ctl_pass_error(dry_run.result, &own, err);
}
