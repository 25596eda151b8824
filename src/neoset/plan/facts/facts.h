/* SPDX-License-Identifier: Apache-2.0
 *
 * The slots, and questions about them. Nothing here makes a step or changes plan->next. */
#pragma once

#include "neoset/model/rules/rollback.h"
#include "neoset/plan/emit.h"

/* spec.template is that of the update revision, so no further template is waiting to replace it. */
static inline bool plan_template_is_update_revision(const struct plan *plan)
{
    return plan->update_revision && plan->template_revision == plan->update_revision;
}

/* False in the reconcile that begins a rollout: no pod is written for a revision until the status names it.
 */
static inline bool plan_update_revision_is_stored(const struct plan *plan)
{
    return str_equal(plan->stored.update_revision, plan->next.update_revision);
}

/* admission.c */
/* The key of an admission check. All pods of one revision share it. */
char *plan_admission_key(const struct plan *plan, const struct cached_revision *from, const char *check);
/* The images of a new pod of the update revision. */
struct admission plan_new_pod_images(const struct plan *plan);
struct admission plan_resize_admission(const struct plan *plan, const struct slot *slot);
char *plan_resize_admission_key(const struct plan *plan, const struct slot *slot);

/* budget.c */
bool plan_may_be_reserved(const struct plan *plan, const struct slot *slot);
/* NULL until it has been read. */
const struct budget *plan_budget(const struct plan *plan);
bool plan_budget_is_being_written(const struct plan *plan);
bool budget_is_unknown(const struct budget *budget);

/* claims.c */
/* Our pod mounts the PVC, and it has our labels; or one of the two holds, and no other workload uses it. */
bool plan_owns_claim(const struct plan *plan, const struct cached_claim *claim);
/* The name of a PVC that the pod was created without, or NULL. Its data may be in an emptyDir instead. */
char *plan_unmounted_claim(const struct plan *plan, const struct slot *slot);
/* After a scale-down was taken back, a desired pod must not be deleted until this is false. */
bool plan_pod_owns_claim(const struct plan *plan, const struct slot *slot);

/* departures.c */
/* The ordinal is to have a pod for now, even if it is not desired. */
bool plan_keeps_pod(const struct plan *plan, const struct slot *slot);
/* beforeScaleDown may have changed the database, so the pod is deleted even if it is desired again. */
bool plan_removal_began(const struct plan *plan, const struct slot *slot);
/* The pod whose turn it is under beforeScaleDown, or NULL. */
const struct slot *plan_next_departure(const struct plan *plan);
bool plan_has_extra_pods(const struct plan *plan);
bool plan_runs_departure_hook(const struct plan *plan);
bool plan_departure_hook_succeeded(const struct plan *plan, const struct slot *slot);
/* ordinals.start has moved away from this pod, and no pod is available on the new template yet. */
bool plan_removal_awaits_canary(const struct plan *plan, const struct slot *slot);

/* describe.c */
/* The revision's first image; or its name, if the other revision has the same image. */
char *revision_text(const struct cached_revision *revision, const struct cached_revision *other);
#define GATE_ADVICE                                                                                          \
    "another controller's readiness gate is not True. If that is normal (a gate for the leader only), set "  \
    "spec.updateStrategy.inPlaceUpdateStrategy.readiness to Containers"
#define KEEP_ADVICE                                                                                          \
    "To keep the pod, check that it is still a member of the database, remove "                              \
    "spec.hooks.beforeScaleDown until this message is gone, and add it back."
/* "db-1 is being updated", with a warning if the pod still gets traffic. */
char *explain_update(const struct plan *plan, const struct slot *slot);
/* Why a pod that is ready is not available yet, as "ready, but ...". The caller frees it. */
char *explain_settling(const struct plan *plan, const struct slot *slot);
/* The command that deletes the pod, with a warning if it is the primary. */
char *advise_deletion(const struct plan *plan, const struct slot *slot);
void explain_unverifiable(struct plan *plan, const struct slot *slot);
/* Why a pod that missed its deadline is kept. failure has no full stop. */
void explain_slow_start(struct plan *plan, const struct slot *slot, const char *failure);
/* What an updated pod waits for, without a full stop. */
char *explain_wait(struct plan *plan, const struct slot *slot, bool is_late);

/* diagnose.c */
void plan_diagnose(struct plan *plan);
/* The pod has not been Ready for readinessTimeoutSeconds. */
bool plan_is_overdue(struct plan *plan, const struct slot *slot);
/* Under Parallel, a StatefulSet replaces a pod that is not Ready at once. So does a NeoSet, except that a
 * primary, or a pod that would miss its beforeUpdate, first gets time to recover. */
bool plan_replaces_hung_pod(const struct plan *plan, const struct slot *slot);

/* hook_pods.c */
const struct cached_pod *plan_find_hook_pod(const struct plan *plan, const char *name);
/* The stored run that names this hook pod, or NULL. */
const struct hook_run *plan_run_of(const struct plan *plan, const struct cached_pod *pod);
/* The hook pod is ours, and neither runs the current attempt nor is kept for its logs. */
bool plan_hook_pod_is_unwanted(const struct plan *plan, const struct cached_pod *pod);
/* Until when an unwanted pod stays for its log, on the wall clock; or 0. */
int64_t plan_failure_kept_until_us(const struct plan *plan, const struct cached_pod *pod);
/* An unwanted hook pod that may still run, or NULL. No other one is created meanwhile. */
const struct cached_pod *plan_stopping_hook_pod(const struct plan *plan);
/* Why the pod does not start, such as "cannot be scheduled"; or NULL. */
char *hook_pod_obstacle(const struct cached_pod *pod);

/* hooks.c */
/* NULL if the status has no such run, or the spec no such hook. */
const struct hook_run *plan_stored_hook(const struct plan *plan, const struct slot *slot,
                                        enum hook_kind kind);
/* The success is stored, and still holds. */
bool plan_hook_succeeded(const struct plan *plan, const struct slot *slot, enum hook_kind kind);
bool plan_owes_after_update(const struct plan *plan, const struct slot *slot);
/* A rollback does not wait for this untouched member. Its afterUpdate keeps failing, perhaps because of the
 * very members that await the rollback. */
bool plan_rollback_passes(const struct plan *plan, const struct slot *slot);
bool plan_hook_backs_off(struct plan *plan, const struct slot *slot, enum hook_kind kind);
/* Also true if the clock was set back past the start of that state. */
bool plan_hook_state_lasted(struct plan *plan, const struct hook_run *run, int64_t duration_us);
/* The stored beforeUpdate of this ordinal if it is for an eviction, otherwise NULL. */
const struct hook_run *plan_eviction_hook(const struct plan *plan, const struct slot *slot);
/* The pod whose eviction the hook runs for is neither terminating nor replaced. */
bool plan_evicted_pod_is_there(const struct plan *plan, const struct hook_run *run);
/* When the eviction was first requested, on the wall clock. */
int64_t plan_eviction_requested_us(const struct plan *plan, const struct neoset_eviction *eviction);
/* "the afterUpdate hook for db-1". */
char *hook_title(const struct plan *plan, const struct hook_run *run);

/* observe.c */
void plan_observe(struct plan *plan);
/* How long the pod must stay ready because of its recent crashes, or 0. */
int slot_crash_window_s(const struct plan *plan, const struct slot *slot);
/* No revision has a higher number. False for NULL. */
bool plan_is_newest(const struct plan *plan, const struct cached_revision *revision);
/* For a pod of any kind. Requeues for the time when that becomes true. */
bool plan_node_is_lost(struct plan *plan, const struct cached_pod *pod);

/* peer.c */
void plan_as_peer(const struct plan *plan, struct peer *peer);
/* updateStrategy.order keeps the update of this pod from starting. */
bool plan_awaits_turn(const struct plan *plan, const struct slot *slot);

/* preparation.c */
/* The outdated pod has a hook or is resizing, and goes before all other healthy pods. */
bool plan_is_being_prepared(const struct plan *plan, const struct slot *slot);
/* Its beforeUpdate has succeeded, and it is no longer Ready. */
bool plan_is_down_after_hook(const struct plan *plan, const struct slot *slot);
/* No further pod starts: an update's hook keeps failing, or still runs for a pod that is not chosen. */
bool plan_hooks_hold_rollout(const struct plan *plan);
/* A pod's update was called off, and its hook or reservation has yet to end. */
bool plan_is_calling_off(const struct plan *plan);
/* Decides by plan->next which settled pods are available. */
void plan_withhold_availability(struct plan *plan);
/* beforeUpdate cannot start for now, so the pod needs no reservation. */
bool plan_before_update_is_stuck(struct plan *plan, const struct slot *slot);
/* The pod's update will not happen soon. */
bool plan_is_called_off(const struct plan *plan, const struct slot *slot);

/* questions.c */
/* Whether snapshot->server_minor may be acted on. If not, it is read, and another reconcile follows. */
bool plan_knows_server_version(struct plan *plan);
char *slot_name(const struct plan *plan, const struct slot *slot);
/* NULL if the ordinal is not desired and has no pod. */
const struct slot *plan_find_slot(const struct plan *plan, int ordinal);
/* The PVC of this claim template and ordinal, or NULL. */
const struct cached_claim *plan_find_claim(const struct plan *plan, const struct claim_template *template,
                                           int ordinal);
/* A write to the object is in flight or in doubt. */
bool plan_has_open_step(const struct plan *plan, enum kube_resource resource, const char *name);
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
/* Also for an invalid hook, which is owed but does not start. */
bool plan_has_hook(const struct plan *plan, enum hook_kind kind);
/* Another controller's readiness gate keeps the pod from being Ready, so it is no reason to stop another. */
bool plan_gate_is_closed(const struct plan *plan, const struct slot *slot);
/* The pod was Ready before its update, and another controller's readiness gate now holds it. */
bool plan_awaits_foreign_gate(const struct plan *plan, const struct slot *slot);
/* Under primaryOnly, a hook that has begun must succeed even if the pod has become a replica since. */
bool plan_needs_before_update(const struct plan *plan, const struct slot *slot);
/* The NeoSet controls at least one pod. */
bool plan_has_pods(const struct plan *plan);
/* All pods were available on the current revision once, perhaps before the NeoSet was scaled to zero. */
bool plan_current_was_ever_available(const struct plan *plan);
/* A step on the NeoSet itself is in flight or in doubt. */
bool plan_is_advancing(const struct plan *plan);
/* Updates of this pod close its readiness gate, or its last one did. */
bool plan_uses_gate(const struct plan *plan, const struct slot *slot);
/* The name of a terminating PVC of this ordinal, or NULL. */
char *plan_terminating_claim(const struct plan *plan, const struct slot *slot);
/* The template is not the update revision yet. observedGeneration is current already, so the old pods must
 * not count as updated. */
bool plan_template_is_new(const struct plan *plan);
bool plan_update_revision_is_outdated(const struct plan *plan);
/* A rollout is in progress, and its revision is that of the template. */
bool plan_is_rolling_out(const struct plan *plan);
/* NULL until it exists. */
const struct cached_revision *plan_find_template_revision(const struct plan *plan);
/* The update revision is the current one. */
bool plan_is_rolling_back(const struct plan *plan);
/* The member was selected, but has not left the current revision. */
bool plan_was_never_cleared(const struct plan *plan, const struct slot *slot);
/* The rollout returns to a revision that completed before the current one, and has not failed. */
bool plan_abandons_current(const struct plan *plan);
/* The member's next pod gets the template without waiting for its turn: after a stop, or in a rollback. */
bool plan_starts_on_template(const struct plan *plan, const struct slot *slot);
/* The revision that a missing pod is created with. */
const struct cached_revision *plan_revision_for(const struct plan *plan, const struct slot *slot);

/* replacements.c */
/* The status lists the ordinal, or a higher ordinal has an older pod. */
bool plan_had_pod_before(const struct plan *plan, const struct slot *slot);
/* Under afterReplacement: the ordinal has lost its pod, or is losing it. */
bool plan_is_being_replaced(const struct plan *plan, const struct slot *slot);
/* The stored afterUpdate, if it is for a replacement. */
const struct hook_run *plan_replacement_hook(const struct plan *plan, const struct slot *slot);
/* The new pod is not created until the status says that its hook is due. */
bool plan_replacement_must_wait(const struct plan *plan, const struct slot *slot);
/* Under afterReplacement: a new template has stopped the hook of the pod's previous update, or may have. */
bool plan_is_between_updates(const struct plan *plan, const struct slot *slot);
/* The hook of a replacement keeps failing, and a new template may be the remedy. */
bool plan_has_remedy(const struct plan *plan, const struct slot *slot, const struct hook_run *run);
/* The pod owes afterUpdate, and drains have not waited too long for that yet. */
bool plan_awaits_catch_up(const struct plan *plan, const struct slot *slot);
/* Under afterReplacement: the pod has yet to catch up, after a replacement or after its update. */
bool plan_holds_evictions(const struct plan *plan, const struct slot *slot);
/* The pod would hold evictions only because its own was called off, and the webhook has a new one for it. */
bool plan_hold_is_lifted(const struct plan *plan, const struct slot *slot);

/* resize.c */
void plan_observe_resize(struct plan *plan, struct slot *slot);
int64_t plan_resize_limit_us(const struct plan *plan, const struct slot *slot);

/* roles.c */
void plan_observe_roles(struct plan *plan);
/* Sets the positions from the roles and plan->next. */
void plan_order(struct plan *plan);
/* Under AfterSwitchover, the pod may not be taken down while it has the primary's label. */
bool plan_must_switch_over(const struct plan *plan, const struct slot *slot);
/* The pod is a primary or postponed, and a replica that the partition allows is outdated. */
bool plan_primary_is_early(const struct plan *plan, const struct slot *slot);
/* Under primaryOnly, it is the primary and beforeUpdate has not succeeded for it. */
bool plan_primary_skipped_hook(const struct plan *plan, const struct slot *slot);
/* Roles allow the pod to be prepared and taken down while that many other pods are unavailable. */
bool plan_roles_allow(const struct plan *plan, const struct slot *slot, int others_down);
bool plan_lacks_primary(const struct plan *plan);
/* The reason why the pods' labels allow no healthy pod's update, such as NoPrimary; static, or NULL. */
const char *plan_role_problem(const struct plan *plan);
bool plan_awaits_manual_switchover(const struct plan *plan, const struct slot *slot);

/* trouble.c */
/* The pod cannot be scheduled, or a container cannot start or keeps exiting. */
bool slot_has_trouble(const struct slot *slot);
/* Why the pod's container does not run, or "". */
char *slot_trouble(const struct slot *slot);
/* The name of a container that has exited by itself since the pod was updated, or NULL. */
const char *slot_exited_container(const struct slot *slot);
