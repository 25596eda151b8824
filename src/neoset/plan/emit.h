/* SPDX-License-Identifier: Apache-2.0
 *
 * Adds steps, Events, messages, timers and waits to the decision. */
#pragma once

#include "neoset/plan/state.h"

/* emit.c */
/* An assertion about the state of a NeoSet. That state is in the cluster, so aborting would stop the standby
 * and every other NeoSet too. If it fails, plan.c drops this reconcile's steps. Returns the condition. */
#define PLAN_EXPECT(plan, condition) plan_expect((plan), (condition), #condition, __FILE__, __LINE__)
bool plan_expect(const struct plan *plan, bool holds, const char *what, const char *file, int line);
/* A step of the NeoSet's operation of that kind. uid and version are NULL for a create. */
struct step_request *plan_request(const struct plan *plan, enum step_kind kind, enum kube_resource resource,
                                  const char *name, const char *uid, const char *version,
                                  const char *operation);
struct step_request *plan_pod_request(const struct plan *plan, enum step_kind kind,
                                      const struct cached_pod *pod, const char *operation);
/* Takes the request. Returns its index among the steps, or -1 if it must wait: the object has an open step,
 * the same write was rejected recently, or the journal is full. */
int plan_emit(struct plan *plan, struct step_request *request);
/* The same for a write that the pods do not need: its rejection is reported, but does not set Stalled. */
void plan_emit_optional(struct plan *plan, struct step_request *request);
/* Reports a full journal disk, and returns whether it is full. */
bool plan_journal_is_full(struct plan *plan);
/* An Event on the slot's pod, or on the NeoSet if slot is NULL. after_step -1 emits it at once. */
void plan_event(struct plan *plan, int after_step, bool warning, const char *reason, const struct slot *slot,
                const char *format, ...) __attribute__((format(printf, 6, 7)));
/* Raises plan->failure to at least this. */
void plan_fail(struct plan *plan, enum failure failure);
/* Offers a status.message. */
void plan_report(struct plan *plan, enum message_priority priority, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same, with the static reason that the conditions show if this message wins. */
void plan_report_as(struct plan *plan, enum message_priority priority, const char *reason, const char *format,
                    ...) __attribute__((format(printf, 4, 5)));
/* The same, but it is added to a message that outranks it. */
void plan_report_too(struct plan *plan, enum message_priority priority, const char *reason, const char *text);
void plan_requeue_at(struct plan *plan, int64_t boot_us);
/* Whether the wall clock has reached this time. If not, requeues for it. */
bool plan_has_passed(struct plan *plan, int64_t wall_us);
enum { DRY_RUN_GRACE_S = 30, PULL_GRACE_S = 60 };
/* The priority of an error that is being retried. It sets Stalled only if it lasts, because kstatus clients
 * give up at once. */
enum message_priority plan_retry_priority(struct plan *plan, int64_t since_boot_us, int grace_seconds);
/* Whether the journal has this wait open. ret may be NULL. */
bool plan_find_wait(const struct plan *plan, const char *action, enum kube_resource resource,
                    const char *name, int64_t limit_us, struct neoset_wait_view *ret);
/* Requeues for the end of an open wait. */
void plan_requeue_for_wait(struct plan *plan, const struct neoset_wait_view *view, int64_t limit_us);
/* Opens the wait or keeps it open; one that a reconcile does not keep is dropped. Copies name and reason.
 * Requeues for its limit, unless it is held. */
void plan_keep_wait(struct plan *plan, struct neoset_wait wait);
void plan_keep_pod_wait(struct plan *plan, const char *action, const char *pod, int64_t limit_us,
                        const char *reason);
/* Keeps a wait of the NeoSet open, and returns whether it has lasted limit_us. */
bool plan_await(struct plan *plan, const char *action, int64_t limit_us, const char *reason);
/* Whether the status is Stalled for this reason. A new leader times each wait anew, which must not end a
 * stall. */
bool plan_shows_stall(const struct plan *plan, const char *reason);
/* Ends the wait as successful. */
void plan_end_wait(struct plan *plan, const char *action, enum kube_resource resource, const char *name);

/* fingerprint.c */
/* The fingerprint of a write of the update to this revision. It is stored, so its text never changes. */
char *plan_fingerprint(enum pod_write write, const char *revision);
/* The rejected step was that write of the update to the update revision. WRITE_NONE stands for any write. */
bool plan_is_for_update(const struct plan *plan, const struct refusal *refusal, enum pod_write write);
