/* SPDX-License-Identifier: Apache-2.0
 *
 * Dry-runs, as the user, what the controller would send. The controller stores only the name of a policy that
 * denies a request, because its message may quote the object. The user who sends a request may read that. */
#pragma once

#include "ctl/shared/session.h"
#include "neoset/client/forecast.h"
#include "neoset/model/cache/object.h"

/* Sends a dry run and passes the response to `answered`. A pod goes without what only the controller may set.
 * A request without a timeout gets --request-timeout. */
void ctl_admission_ask(struct ctl_session *session, const struct unjournaled_request *request,
                       kube_done *answered, void *context);

struct ctl_verdict {
    enum dry_run_state state; /* as the controller reads the response; INCOMPLETE also without permission */
    bool lacks_permission;    /* to create pods */
    enum error_code code;     /* for an error about it */
    char *words;              /* the API server's whole message, unless it created the pod */
};
void ctl_verdict_done(struct ctl_verdict *verdict);
#define CLEANUP_VERDICT __attribute__((cleanup(ctl_verdict_done)))

/* Dry-runs the creation of a pod. A conflict with its name or a full quota counts as accepted. */
struct ctl_verdict ctl_try_pod(struct ctl_session *session, const cJSON *pod);
/* The same for the forms of a hook's pod, until one is accepted. The NeoSet must have that hook. */
struct ctl_verdict ctl_try_hook(struct ctl_session *session, const struct cached_set *set,
                                enum hook_kind kind);

/* If a policy or webhook denied the request, keeps its message in the object `denials`. */
void ctl_note_denial(cJSON *denials, const struct kube_answer *response);
/* Adds those messages to the rows that name the policy. */
void ctl_quote_denials(const cJSON *denials, struct forecast *forecast);
/* For a NeoSet whose status names a policy: an array of sentences with what the policy tells the user. NULL
 * for any other NeoSet. The caller frees it. */
cJSON *ctl_repeat_denials(struct ctl_server *server, const cJSON *object, const cJSON *pods);
