/* SPDX-License-Identifier: Apache-2.0
 *
 * What the files of the planner share. plan.c lists the tasks of a reconcile in their order. Code outside
 * this folder uses plan.h, except client/forecast.c. The caller frees every `char *` and `cJSON *` that a
 * function here returns. */
#pragma once

#include "neoset/model/body.h"
#include "neoset/model/change.h"
#include "neoset/model/order.h"
#include "neoset/model/revision.h"
#include "neoset/model/waits.h"
#include "neoset/plan/slot.h"

/* status.message is the first message of the highest priority. conditions.c says which ones set Stalled. */
enum message_priority {
    MESSAGE_NOTHING,
    MESSAGE_STEADY,
    MESSAGE_HELD,     /* the partition holds pods back */
    MESSAGE_CREATING, /* pods are being created or deleted */
    MESSAGE_UPDATING, /* an update proceeds normally */
    MESSAGE_WAITING,  /* for a hook, a role or the PodDisruptionBudget */
    MESSAGE_RETRYING, /* an error that may be transient */
    MESSAGE_BLOCKED,  /* a person may have to act */
    MESSAGE_PAUSED,
    MESSAGE_FAILED,   /* a deadline was missed */
    MESSAGE_IN_DOUBT, /* the outcome of a write cannot be determined */
    MESSAGE_REFUSED,  /* the API server rejects a write */
    MESSAGE_FULL,     /* the journal's disk is full */
    MESSAGE_INVALID,
};

/* A pod counts as stuck this long after its grace period. */
#define TERMINATING_GRACE_US (60 * US_PER_S)

enum failure {
    FAILURE_NONE,
    FAILURE_DEADLINE, /* a pod or a prefetch missed its deadline: no healthy pod is updated */
    FAILURE_FINAL,    /* and nothing is left to retry */
};

/* What counts against maxUnavailable. disruptions.c has the rules. */
struct disruptions {
    int unavailable;       /* desired pods */
    int began_unavailable; /* those of them whose update began */
    int in_progress;       /* desired pods whose update began and is not done */
    int departing;         /* pods that a scale-down has taken out of service, and that still exist */
};

struct plan {
    const struct neoset_snapshot *snapshot;
    const struct cached_set *set;
    const struct neoset_spec *spec;
    struct neoset_decision *out;

    /* Observed. */
    struct slot *slots; /* the desired ordinals, those that await beforeScaleDown, and every other pod */
    size_t slot_count;
    struct slot **order; /* the spec->replicas desired slots, by position */
    bool has_foreign_pods;
    bool pod_write_open; /* a write to one of the pods is in flight or in doubt */
    int partition;       /* spec's; lower if more pods have left the current revision (model/order.h) */
    int healthy_primaries;
    int replica_count; /* pods that are not primaries */

    /* Revisions. Each is NULL until it exists. The first two are those of `next`. */
    const struct cached_revision *current_revision;
    const struct cached_revision *update_revision;
    const struct cached_revision *template_revision; /* becomes the update revision after its dry run */
    bool template_revision_pending;                  /* it is being adopted or restored */
    bool restoring;                                  /* a deleted revision is being restored */
    bool dry_run_pending;                            /* the template revision has not passed its dry run */
    bool dry_run_incomplete;                         /* and the dry run does not complete */
    bool refused;                                    /* the API server rejects the template or its pods */
    struct revision_diff *diffs;                     /* computed so far; see next.c */

    /* The rollout. A pod write may rely only on `stored`. */
    struct rollout_status stored;
    struct rollout_status next;
    bool active;     /* a rollout is in progress */
    bool complete;   /* every desired pod is available on the update revision */
    bool canary_due; /* no pod is done on a new revision yet */
    enum failure failure;
    bool retries_exhausted; /* a pod failed all its recreations */
    bool retries_suspended; /* the pods predate the status, and were not all Ready yet */
    int retried;            /* pods that are being recreated, or are retried */

    int available; /* desired pods */
    struct disruptions disruptions;

    /* The steps of this reconcile so far. */
    bool writes_pod;    /* other than a prefetch pod */
    bool recreates_pod; /* for its update */

    /* For the status. */
    struct step_request *advance;  /* the step that stores `next`, or NULL */
    bool advance_is_near;          /* that step follows shortly, so no status write of its own is needed */
    const struct slot *waited_for; /* currentUpdatePod */
    const char *volumes;           /* the reason of VolumesConverged; static; NULL without claim templates */
    char *volumes_text;            /* its message */
    cJSON *accepted_sizes;         /* acceptedStorage; NULL leaves it unchanged */
    bool retention_pending;        /* a PVC may have an owner that the retention policy forbids */
    char *edited;                  /* the message of PodEdited; "" if no pod is; NULL if that is unknown */
    const char *status_phase;      /* static */
    enum message_priority priority;
    char *message;
    const char *reason; /* of the condition that the message sets, if it has its own; static */
};

/* Frees what the tasks have put into the plan, but not its decision. */
void plan_done(struct plan *plan);

/* --- observe: observe.c, ownership.c, revisions.c, dry_run.c -------------------------------------------- */

void plan_observe(struct plan *plan);
char *slot_name(const struct plan *plan, const struct slot *slot);
/* NULL if the ordinal is not desired and has no pod. */
const struct slot *plan_find_slot(const struct plan *plan, int ordinal);
size_t plan_count_desired(const struct plan *plan, const struct ordinals *list);
/* spec's partition excludes the pod from the rollout. */
bool plan_is_held_back(const struct plan *plan, const struct slot *slot);
/* An invalid or unknown setting may be what protects this pod, so it is not taken down. That holds for every
 * pod that serves, or would with an open readiness gate. */
bool plan_holds_pod(const struct plan *plan, const struct slot *slot);
/* Both this currentPartition and spec's partition allow the pod's update. A pod whose hook is owed does
 * not wait for currentPartition. */
bool plan_partition_allows(const struct plan *plan, int current_partition, const struct slot *slot);
/* In this status, a new revision is being rolled out and no pod is done yet. */
bool plan_awaits_canary(const struct plan *plan, const struct rollout_status *rollout);
/* The NeoSet controls at least one pod. */
bool plan_has_pods(const struct plan *plan);
/* All pods were available on the current revision once, perhaps before the NeoSet was scaled to zero. */
bool plan_current_was_ever_available(const struct plan *plan);
/* A step on the NeoSet itself is in flight or in doubt. */
bool plan_is_advancing(const struct plan *plan);
/* The pod was Ready before its update, and another controller's readiness gate now holds it. */
bool plan_awaits_foreign_gate(const struct plan *plan, const struct slot *slot);
/* Updates of this pod close its readiness gate, or its last one did. */
bool plan_uses_gate(const struct plan *plan, const struct slot *slot);
/* The name of a terminating PVC of this ordinal, or NULL. */
char *plan_terminating_claim(const struct plan *plan, const struct slot *slot);

/* roles.c */
void plan_observe_roles(struct plan *plan);
/* Sets the positions from the roles and plan->next. */
void plan_order(struct plan *plan);
/* Under AfterSwitchover, the pod may not be taken down while it has the primary's label. */
bool plan_must_switch_over(const struct plan *plan, const struct slot *slot);
/* The pod is a primary, and a replica that the partition allows is outdated. */
bool plan_primary_is_early(const struct plan *plan, const struct slot *slot);
/* Roles allow the pod to be prepared and taken down while that many other pods are unavailable. */
bool plan_roles_allow(const struct plan *plan, const struct slot *slot, int others_down);
void plan_report_roles(struct plan *plan);
/* action is "updated" or "deleted". */
void plan_await_switchover(struct plan *plan, const struct slot *slot, const char *action);

/* Adopts matching orphans and releases pods that no longer match. False while orphans must be adopted before
 * anything is decided. */
bool plan_ownership(struct plan *plan);

void plan_restore_revisions(struct plan *plan);
void plan_template_revision(struct plan *plan);
void plan_trim_history(struct plan *plan);
/* The revision's first image; or its name, if the other revision has the same image. */
char *revision_text(const struct cached_revision *revision, const struct cached_revision *other);

/* Decides whether the template revision may become the update revision. */
void plan_check_template(struct plan *plan);
/* Starts the dry run while the revision is still being created, which saves a status write. */
void plan_dry_run_early(struct plan *plan, const char *revision);
/* The result of the revision's dry run. Reports and repeats one that has not passed. Once per reconcile. */
enum dry_run_state plan_dry_run(struct plan *plan, const struct cached_revision *revision);
/* The same for the update revision, without side effects. */
bool plan_dry_run_passed(const struct plan *plan);
void plan_request_dry_run(struct plan *plan, const char *template_text, const char *revision);
/* Marks the NeoSet as Failed, in status and history, because its template is rejected. */
void plan_note_refusal(struct plan *plan, const char *message);
/* Keeps a rejection that status shows until this controller has its own result. */
void plan_repeat_refusal(struct plan *plan);

/* --- classify: progress.c, phase.c, deadlines.c, retry.c ------------------------------------------------ */

/* Computes plan->next. */
void plan_progress(struct plan *plan);
void plan_select(struct plan *plan, const struct slot *slot);
/* Deselects the pods that are still untouched, so that a lost one comes back on the current revision. */
void plan_deselect_untouched(struct plan *plan);
/* The same for the pods that a change of roles has moved to the end of the order, or behind the partition. */
void plan_deselect_out_of_turn(struct plan *plan);

/* Sets each slot's phase, and the counts. */
void plan_phases(struct plan *plan);
void plan_count_disruptions(struct plan *plan);
/* Counts a pod whose update is about to start. */
void disruptions_add(struct disruptions *down, const struct slot *slot);
/* The other pods that are down. */
int disruptions_besides(const struct disruptions *down, const struct slot *slot);
bool plan_has_room_to_start(const struct plan *plan, const struct disruptions *down, const struct slot *slot);
bool plan_has_room_to_fix(const struct plan *plan, const struct disruptions *down);
bool plan_has_room_to_scale_down(struct plan *plan);
bool slot_is_leaving_service(const struct slot *slot);
/* The pods that are down for their update, other than those that are still leaving service. */
int plan_count_further_along(const struct plan *plan);
/* Waiting will not make the pod serve. */
bool plan_is_stuck(struct plan *plan, const struct slot *slot);
/* For a live pod. Valid until plan_forget_next(), which must follow a new dry-run result. */
const struct pod_next *plan_next_for(struct plan *plan, const struct slot *slot);
/* Its next write or wait takes the pod down, so its hook and reservation come first. */
bool plan_is_downtime_next(struct plan *plan, const struct slot *slot);
/* The fingerprint of a write of the update to this revision. It is stored, so its text never changes. */
char *plan_fingerprint(enum pod_write write, const char *revision);
/* The rejected step was that write of the update to the update revision. WRITE_NONE stands for any write. */
bool plan_is_for_update(const struct plan *plan, const struct refusal *refusal, enum pod_write write);
/* The message says that the API server rejects a write, or something worse. For `neosetctl plan`. */
bool plan_is_refused(const struct plan *plan);
/* The settings that would avoid its recreation, or NULL; see pod_change_advice(). */
char *plan_advice(struct plan *plan, const struct slot *slot);
/* The key of an admission check. All pods of one revision share it. */
char *plan_admission_key(const struct plan *plan, const struct slot *slot, const char *check);
/* The pod's last update cannot be verified, and maxUnavailable allows its next one all the same. */
bool plan_skips_verification(const struct plan *plan, const struct slot *slot);
void plan_forget_next(struct plan *plan);

void plan_deadlines(struct plan *plan);
/* Status shows Failed because of this pod. A new leader keeps that until its own deadline has passed. Without
 * a record in the journal, status.currentUpdatePod must equal shown_pod; NULL trusts only the journal. */
bool plan_is_shown_failed(const struct plan *plan, const char *pod, const char *shown_pod);

void plan_observe_first_start(struct plan *plan);
/* Counts the pods that are being retried already. Call it before the next three. */
void plan_count_retries(struct plan *plan);
/* Why the pod must not be deleted for failing, as a clause; or NULL. */
const char *plan_why_not_retried(const struct plan *plan, const struct slot *slot);
/* Marks the pod for recreation if it crashes after a rollback. */
void plan_retry_rollback(struct plan *plan, struct slot *slot);
/* The pod missed its deadline: backs off, then marks it for recreation. failure has no full stop. */
void plan_retry(struct plan *plan, struct slot *slot, const char *failure);
/* Keeps the count of recreations, also while the pod is missing. True if there was one. */
bool plan_keep_retries(struct plan *plan, const struct slot *slot);
/* A leader with another journal has used up the recreations of this pod. */
bool plan_retries_were_used(const struct plan *plan, const struct slot *slot);

/* --- act ------------------------------------------------------------------------------------------------ */

/* claims.c */
/* Our pod mounts the PVC, and it has our labels; or one of the two holds, and no other workload uses it. */
bool plan_owns_claim(const struct plan *plan, const struct cached_claim *claim);
/* The name of a PVC that the pod was created without, or NULL. Its data may be in an emptyDir instead. */
char *plan_unmounted_claim(const struct plan *plan, const struct slot *slot);
void plan_protect_claims(struct plan *plan);

/* retention.c */
void plan_retention(struct plan *plan);
/* After a scale-down was taken back, a desired pod must not be deleted until this is false. */
bool plan_pod_owns_claim(const struct plan *plan, const struct slot *slot);
/* True if the owners of the pod's PVCs match the retention policy. Otherwise patches them. */
bool plan_retain_claims(struct plan *plan, const struct slot *slot);

/* volumes.c. The reasons of VolumesConverged when it is True, and Unknown. */
#define VOLUMES_CONVERGED "AsLargeAsDeclared"
#define VOLUMES_UNVERIFIED "Unverified"
void plan_volumes(struct plan *plan);

/* create.c, scale.c */
void plan_create(struct plan *plan);
void plan_scale_down(struct plan *plan);
/* The revision that a missing pod is created with. */
const struct cached_revision *plan_revision_for(const struct plan *plan, const struct slot *slot);
/* The operation that creating this pod belongs to; static. */
const char *plan_operation_of(const struct plan *plan, const struct slot *slot);

/* prefetch.c */
void plan_prefetch_pods(struct plan *plan);
/* False while the update must wait for its images. With `start`, creates the prefetch pod. */
bool plan_images_are_ready(struct plan *plan, const struct slot *slot, bool start);

/* admission.c: each check requests its dry runs, and returns false until they have passed. */
bool plan_check_images(struct plan *plan, const struct slot *slot);
bool plan_check_injection(struct plan *plan, const struct slot *slot, const struct pod_change *change);
bool plan_check_patch(struct plan *plan, const struct slot *slot, const struct pod_change *change);
bool plan_restarts_nothing(struct plan *plan, const struct slot *slot, const cJSON *patch);
/* The images of a new pod of the update revision. plan_request_images() is true once there is a result. */
struct admission plan_new_pod_images(const struct plan *plan);
bool plan_request_images(struct plan *plan);

/* Asks for the dry run of a patch, and takes body. Returns the expected images, which start as the pod's own;
 * or NULL. */
cJSON *plan_request_patch(struct plan *plan, enum admission_kind kind, const struct cached_pod *pod,
                          const char *key, cJSON *body);
/* Returns false, with a message if the dry run keeps failing. */
bool plan_wait_for_result(struct plan *plan, const struct slot *slot, struct admission admission,
                          const char *what);

/* resize.c */
void plan_observe_resize(struct plan *plan, struct slot *slot);
void plan_track_resizes(struct plan *plan);
struct admission plan_resize_admission(const struct plan *plan, const struct slot *slot);
bool plan_check_resize(struct plan *plan, const struct slot *slot, const struct pod_change *change);
bool plan_check_announcement(struct plan *plan, const struct slot *slot, const struct pod_change *change);
void plan_announce(struct plan *plan, const struct slot *slot);
void plan_send_resize(struct plan *plan, const struct slot *slot);
/* A write that takes the pod to the phase `to`. Every write of an update is made here. */
struct step_request *plan_update_request(const struct plan *plan, const struct slot *slot,
                                         enum update_phase to, enum pod_write write);

/* drift.c */
void plan_restore_labels(struct plan *plan);
void plan_report_edited_pods(struct plan *plan);
void plan_report_terminating_claims(struct plan *plan);

/* preflight.c: each returns false while the pod must wait, and reports why. */
bool plan_preflight(struct plan *plan, const struct slot *slot, bool may_prefetch);
/* Only the server-side dry runs of plan_preflight(). `neosetctl plan` calls it too. */
bool plan_check_admission(struct plan *plan, const struct slot *slot);
bool plan_check_replacement(struct plan *plan, const struct slot *slot);
/* A recent dry run shows that one more pod of the update revision is admitted. */
bool plan_new_pod_fits(struct plan *plan);

/* hooks.c */
/* Also for an invalid hook, which is owed but does not start. */
bool plan_has_hook(const struct plan *plan, enum hook_kind kind);
/* NULL if the status has no such run, or the spec no such hook. */
const struct hook_run *plan_stored_hook(const struct plan *plan, const struct slot *slot,
                                        enum hook_kind kind);
/* The success is stored, and still holds. */
bool plan_hook_succeeded(const struct plan *plan, const struct slot *slot, enum hook_kind kind);
/* Enters the hook as due, which stops an attempt that runs. */
void plan_owe_hook(struct plan *plan, int ordinal, enum hook_kind kind);
bool plan_hook_backs_off(struct plan *plan, const struct slot *slot, enum hook_kind kind);
/* Also true if the clock was set back past the start of that state. */
bool plan_hook_state_lasted(struct plan *plan, const struct hook_run *run, int64_t duration_us);
/* Starts the next attempt, unless one runs, has succeeded or has failed too recently. */
void plan_start_hook(struct plan *plan, const struct slot *slot, enum hook_kind kind);
/* Notes the results of attempts. */
void plan_follow_hooks(struct plan *plan);
/* Creates and deletes the pods of attempts. */
void plan_hook_pods(struct plan *plan);
const struct cached_pod *plan_find_hook_pod(const struct plan *plan, const char *name);
/* Why the pod does not start, such as "cannot be scheduled"; or NULL. */
char *hook_pod_obstacle(const struct cached_pod *pod);

/* prepare.c */
/* The pod's update includes downtime. */
bool plan_takes_down(struct plan *plan, const struct slot *slot);
/* Call before the first write that takes a pod down. False until its reservation and hook allow that. */
bool plan_prepare(struct plan *plan, struct slot *slot);
/* The outdated pod has a hook or is resizing, and goes before all other healthy pods. */
bool plan_is_being_prepared(const struct plan *plan, const struct slot *slot);
/* Its beforeUpdate has succeeded, and it is no longer Ready. */
bool plan_is_drained(const struct plan *plan, const struct slot *slot);
/* No further pod starts: an update's hook keeps failing, or still runs for a pod that is not chosen. */
bool plan_hooks_hold_rollout(const struct plan *plan);
/* A pod's update was called off, and its hook or reservation has yet to end. */
bool plan_is_calling_off(const struct plan *plan);
bool plan_owes_after_update(const struct plan *plan, const struct slot *slot);
/* Sets `available` from `settled` and plan->next. */
void plan_withhold_availability(struct plan *plan);
/* Drops the hooks of updates that are over, and starts afterUpdate. */
void plan_update_hooks(struct plan *plan);

/* reservations.c */
bool plan_may_be_reserved(const struct plan *plan, const struct slot *slot);
/* True if the pod has a recent reservation, or needs none. Otherwise plan_reservations() makes one. */
bool plan_reserve(struct plan *plan, struct slot *slot);
void plan_reservations(struct plan *plan);

/* departures.c */
/* Enters beforeScaleDown for the pods that are scaled away, and drops it once they are gone. */
void plan_departures(struct plan *plan);
/* The ordinal is to have a pod for now, even if it is not desired. */
bool plan_keeps_pod(const struct plan *plan, const struct slot *slot);
/* beforeScaleDown may have changed the database, so the pod is deleted even if it is desired again. */
bool plan_removal_began(const struct plan *plan, const struct slot *slot);
/* The pod whose turn it is under beforeScaleDown, or NULL. */
const struct slot *plan_next_departure(const struct plan *plan);

/* rollout.c, update.c, gate.c, advance.c */
void plan_rollout(struct plan *plan);
bool plan_needs_fix(const struct plan *plan, const struct slot *slot);
/* Makes the next write of a chosen pod's update. */
void plan_update_pod(struct plan *plan, const struct slot *slot);
/* The patch of an in-place update. NULL if its annotation would be too large. */
cJSON *plan_patch_body(const struct plan *plan, const struct slot *slot, const struct pod_change *change);
/* Deletes the pods that have recreate_because. */
void plan_recreate_overdue(struct plan *plan);
void plan_open_gates(struct plan *plan);
/* Makes the `advance` step if `next` differs from `stored`. */
void plan_advance(struct plan *plan);

/* --- report: explain.c, trouble.c, operations.c, status.c, conditions.c --------------------------------- */

#define GATE_ADVICE                                                                                          \
    "another controller's readiness gate is not True. If that is normal (a gate for the leader only), set "  \
    "spec.updateStrategy.inPlaceUpdateStrategy.readiness to Containers"
/* "db-1 is being updated", with a warning if the pod still gets traffic. */
char *explain_update(const struct plan *plan, const struct slot *slot);
/* The command that deletes the pod, with a warning if it is the primary. */
char *advise_deletion(const struct plan *plan, const struct slot *slot);
void explain_held_pods(struct plan *plan);
void explain_unavailable_pods(struct plan *plan);
void explain_unverifiable(struct plan *plan, const struct slot *slot);
void explain_failing_pods(struct plan *plan);
/* What an updated pod waits for, without a full stop. */
char *explain_wait(struct plan *plan, const struct slot *slot, bool is_late);
/* The pod cannot be scheduled, or a container cannot start or keeps exiting. */
bool slot_has_trouble(struct plan *plan, const struct slot *slot);
/* Why the pod's container does not run, or "". */
char *slot_trouble(struct plan *plan, const struct slot *slot);

/* explain_hooks.c. "the afterUpdate hook for db-1". */
char *hook_title(const struct plan *plan, const struct hook_run *run);
void explain_hooks(struct plan *plan);
void explain_stopping_hook(struct plan *plan, const struct hook_run *run, const struct cached_pod *pod);
/* HOOK_FAILURES_REPORTED attempts of one hook have failed in a row. */
bool plan_hook_has_failed(const struct plan *plan);
/* The reason of an `advance` step that changes the state of a hook, or NULL. */
char *describe_hook_change(const struct plan *plan);
void announce_hooks(struct plan *plan, int step);

void plan_end_operations(struct plan *plan);
void plan_status(struct plan *plan);
/* The template is not the update revision yet. observedGeneration is current already, so the old pods must
 * not count as updated. */
bool plan_template_is_new(const struct plan *plan);
/* Keeps a rejected pod write in the status while its retry is in flight. */
void plan_keep_rejection(struct plan *plan);
cJSON *plan_conditions(struct plan *plan);

/* --- emit.c: adding to the decision --------------------------------------------------------------------- */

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
/* Opens the wait or keeps it open; one that a reconcile does not keep is dropped. Copies name and reason. */
void plan_keep_wait(struct plan *plan, struct neoset_wait wait);
void plan_keep_pod_wait(struct plan *plan, const char *action, const char *pod, int64_t limit_us,
                        const char *reason);
/* Keeps a wait of the NeoSet open, and returns whether it has lasted limit_us. */
bool plan_await(struct plan *plan, const char *action, int64_t limit_us, const char *reason);
/* Ends the wait as successful. */
void plan_end_wait(struct plan *plan, const char *action, enum kube_resource resource, const char *name);
