/* SPDX-License-Identifier: Apache-2.0
 *
 * What one reconcile knows and has decided so far. plan.c lists its tasks in their order. The caller frees
 * every `char *` and `cJSON *` that a function of the planner returns. */
#pragma once

#include "neoset/model/bodies/body.h"
#include "neoset/model/bodies/revision.h"
#include "neoset/model/observed/waits.h"
#include "neoset/model/rules/change.h"
#include "neoset/model/rules/order.h"
#include "neoset/plan/slot.h"

/* status.message is the first message of the highest priority. report/conditions.c says which ones set
 * Stalled. */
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
    MESSAGE_BUG,
};

/* A pod counts as stuck this long after its grace period. */
#define TERMINATING_GRACE_US (60 * US_PER_S)

enum failure {
    FAILURE_NONE,
    FAILURE_DEADLINE, /* a pod or a prefetch missed its deadline: no healthy pod is updated */
    FAILURE_FINAL,    /* and nothing is left to retry */
};

/* What counts against maxUnavailable. classify/disruptions.c has the rules. */
struct disruptions {
    int unavailable;       /* desired pods */
    int gated;             /* desired pods that are available, but that plan_gate_is_closed() */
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
    int partition;       /* spec's; lower if more pods have left the current revision (model/rules/order.h) */
    int ready_pods;      /* with HEALTH_READY, also those that are being scaled away */
    int healthy_primaries;
    int replica_count; /* pods that are not primaries */
    struct revision_history history;
    /* The revision of spec.template, or NULL. Unlike template_revision, it is set even if nothing is decided.
     */
    const struct cached_revision *spec_revision;
    int64_t applied_us; /* when that template was last applied, on the wall clock */

    /* Revisions. Each is NULL until it exists. The first two are those of `next`. */
    const struct cached_revision *current_revision;
    const struct cached_revision *update_revision;
    const struct cached_revision *template_revision; /* becomes the update revision after its dry run */
    bool template_revision_pending;                  /* it is being adopted or restored */
    bool restoring;                                  /* a deleted revision is being restored */
    bool dry_run_pending;                            /* the template revision has not passed its dry run */
    bool dry_run_incomplete;                         /* and the dry run does not complete */
    bool refused;                                    /* the API server rejects the template or its pods */
    bool pull_fails;                                 /* a prefetch pod cannot pull its images */
    struct revision_diff *diffs;                     /* computed so far; see classify/next.c */

    /* The rollout. A pod write may rely only on `stored`. */
    struct rollout_status stored;
    struct rollout_status next;
    bool active;              /* a rollout is in progress */
    bool complete;            /* every desired pod is available on the update revision */
    bool may_update;          /* nothing holds the whole rollout, such as a pause */
    bool canary_due;          /* no pod is done on a new revision yet */
    enum turn_rule turn;      /* under updateStrategy.order */
    bool is_behind_held_set;  /* see struct turn */
    int64_t release_began_us; /* in an earlier NeoSet of the group */
    enum failure failure;
    bool retries_exhausted;   /* a pod failed all its recreations */
    bool retries_suspended;   /* the pods predate the status, and were not all Ready yet */
    char *in_place_suspended; /* why the rest of the rollout uses new pods, or NULL (classify/liveness.c) */
    int retried;              /* pods that are being recreated, or are retried */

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
    char *earlier_sizes;           /* earlierStorage; the same */
    bool keeps_volumes;            /* ShrinkRefused is only about a return to an earlier size */
    const struct cached_claim *binding_claim; /* a Pending PVC that is expanded once it is Bound, or NULL */
    bool awaits_expansion;    /* a PVC has yet to get its template's size, whatever `volumes` names */
    bool retention_pending;   /* a PVC may have an owner that the retention policy forbids */
    char *edited;             /* the message of PodEdited; "" if no pod is; NULL if that is unknown */
    char *prefetch_skipped;   /* the message of PrefetchSkipped, or NULL */
    const char *status_phase; /* static */
    enum message_priority priority;
    char *message;
    const char *reason; /* of the condition that the message sets, if it has its own; static */
};

/* One of the NeoSet's own revisions, or NULL. */
static inline const struct cached_revision *plan_find_revision(const struct plan *plan, const char *name)
{
    return revision_find(plan->snapshot->revisions, plan->snapshot->revision_count, name);
}

/* The last rejection of a step of this kind on the object, or NULL. */
static inline const struct refusal *plan_refusal(const struct plan *plan, enum kube_resource resource,
                                                 const char *name, enum step_kind kind)
{
    return observed_refusal(plan->snapshot->observed, resource, name, kind);
}

/* Observes the snapshot. */
void plan_begin(struct plan *plan, const struct neoset_snapshot *snapshot, struct neoset_decision *out);
/* Frees what the tasks have put into the plan, but not its decision. */
void plan_done(struct plan *plan);
