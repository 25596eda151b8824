/* SPDX-License-Identifier: Apache-2.0
 *
 * The state of a command that writes: the user's own journal, the gateway that journals each write, a
 * timeout, and Ctrl-C handling. Runs one step at a time and waits for its outcome. The caller decides what to
 * write. */
#pragma once

#include "control/gateway/gateway.h"
#include "control/gateway/unjournaled.h"
#include "ctl/shared/journals.h"

struct ctl_session {
    struct ctl_server *server;
    struct journal *journal;
    int journal_number;
    struct ctl_journals journals; /* as they were before the session */
    cJSON *cluster;
    char *user; /* as the API server authenticates us; NULL: unknown */
    struct gateway *gateway;
    struct unjournaled *unjournaled;
    struct kube_ref object; /* the operation's object; borrowed */
    struct env_timer *timer;
    bool is_recovered;
    bool is_stopped;
    bool is_out_of_time;
    const char *limit_option;
    bool has_slow_write;        /* since the timeout was last set */
    struct ctl_request request; /* add all its resizes before the first operation begins */
    bool is_woken;              /* the state of an open step of the operation has changed */
    bool is_closed;             /* our step has an outcome */
    bool is_in_doubt;           /* whether our last step took effect is unknown, also while it is in flight */
    bool has_applied;           /* any of its steps */
    enum journal_kind outcome;
    enum error_code refusal;
    int http; /* the status code, if the step was rejected */
    char *summary;
    cJSON *answer; /* the object as our step wrote it, or NULL */
};

/* A timeout after which no new step starts. The error names `option`, such as "--timeout". */
struct ctl_limit {
    int64_t us;
    const char *option;
};

/* The steps belong to an operation on `object`, whose strings must outlive the session. Errors:
 * -ERROR_TIMED_OUT, or -ERROR_LOCKED and others if the journal cannot be used; nothing was written. Call
 * ctl_session_close() even if this fails. */
int ctl_session_open(struct ctl_session *ret, struct ctl_server *server, const struct kube_ref *object,
                     struct ctl_limit limit, struct error **err);
/* The same for a short edit, within --request-timeout. If another command keeps the journal locked, this
 * takes the next one. */
int ctl_session_open_edit(struct ctl_session *ret, struct ctl_server *server, const struct kube_ref *object,
                          struct error **err);
/* Turns to another object. Keeps the session if that object's operations belong in its journal, and otherwise
 * closes it and opens a new one with this limit. The session may also be zeroed, closed or dry. */
int ctl_session_use(struct ctl_session *session, struct ctl_server *server, const struct kube_ref *object,
                    struct ctl_limit limit, struct error **err);
/* Instead of a journal's number. With the last two, if another command keeps the chosen journal locked, the
 * session takes the next one. */
enum { CHOOSE_FOR_COMMAND = 0, CHOOSE_FOR_EDIT = -1, CHOOSE_UNLOCKED = -2 };
/* As ctl_session_use(), in the journal with this number. */
int ctl_session_use_journal(struct ctl_session *session, int journal, struct ctl_server *server,
                            const struct kube_ref *object, struct ctl_limit limit, struct error **err);
/* Opens only the journal with this number, in a session that has nothing but its server. */
int ctl_session_open_journal(struct ctl_session *session, int number, struct error **err);
/* The same, but number may ask it to choose one. */
int ctl_session_choose_journal(struct ctl_session *session, int number, struct error **err);
/* Whether an operation in the journal of the session `context` may be another cluster's. */
bool ctl_session_is_elsewhere(void *context, const struct journal_open_operation *operation);
/* Opens a session without a journal or gateway, which can send only dry runs and reviews. */
void ctl_session_open_dry(struct ctl_session *ret, struct ctl_server *server, const struct kube_ref *object,
                          struct ctl_limit limit);
/* Calls ctl_session_end(), and leaves the session zeroed. Accepts a zeroed one. */
void ctl_session_close(struct ctl_session *session, const char *kind, const char *outcome,
                       const char *reason);

/* Journals the operation that `request` names as a part of the command's request, without a step. A command
 * with several objects calls this for each before its first write. Takes ownership of request, which has a
 * detail. */
void ctl_session_begin(struct ctl_session *session, struct step_request *request);
/* Ends the object's operation of this kind, once its open steps are resolved. A NULL outcome leaves it open,
 * so that it can be resumed. */
void ctl_session_end(struct ctl_session *session, const char *kind, const char *outcome, const char *reason);
/* Ends an operation of the session's journal, whatever its object. Returns false, and leaves it open, if it
 * has an open step. */
bool ctl_session_drop(struct ctl_session *session, const struct journal_operation_record *record,
                      const char *outcome, const char *reason);
/* The object's open operation of this kind in this cluster, or NULL. */
const struct journal_open_operation *ctl_session_operation(struct ctl_session *session, const char *kind);

/* Whether the session has timed out, or was interrupted and nothing delays its stop (gateway_delay_stop()).
 */
bool ctl_session_is_over(const struct ctl_session *session);
/* Sets the error for a session that is over, saying whether a write may have happened. Returns
 * -ERROR_TIMED_OUT, or -ERROR_FAILED if the journal cannot be written. */
int ctl_session_over(const struct ctl_session *session, struct error **err);
/* Starts the timeout anew. */
void ctl_session_extend(struct ctl_session *session, int64_t limit_us);
/* Runs the event loop for delay_us, or until the session is over. */
void ctl_session_pause(struct ctl_session *session, int64_t delay_us);

/* Takes ownership of request, sends it and waits for its outcome. Returns 0 if it was applied, or 0 with
 * *ret_again set if the caller must read the cluster and decide again. Errors: -ERROR_REFUSED,
 * -ERROR_FORBIDDEN or -ERROR_INVALID if the API server rejected it; -ERROR_UNREACHABLE if it was never sent;
 * -ERROR_TIMED_OUT. */
int ctl_session_step(struct ctl_session *session, struct step_request *request, bool *ret_again,
                     struct error **err);
/* Resolves any step on this object that an earlier command left open: finds its outcome, or ensures that it
 * can no longer take effect. */
int ctl_session_settle(struct ctl_session *session, const struct kube_ref *object, struct error **err);
/* Sends a dry run or a review, waits for the response and passes it to `answered`. */
void ctl_session_ask(struct ctl_session *session, const struct unjournaled_request *request,
                     kube_done *answered, void *context);
/* The same, but returns the response's object in *ret. The caller frees it. */
int ctl_session_dry_run(struct ctl_session *session, const struct unjournaled_request *request, cJSON **ret,
                        struct error **err);

/* "user@host", which identifies the writer in journals. The caller frees it. */
char *ctl_identity(void);
