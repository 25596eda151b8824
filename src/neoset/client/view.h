/* SPDX-License-Identifier: Apache-2.0
 *
 * A NeoSet, its pods and its revisions as neosetctl and Bridge show them. No I/O and no clock. Strings are
 * borrowed from the objects. The caller frees each `char *` that a function returns. */
#pragma once

#include "neoset/model/cache/spec.h"
#include "neoset/model/rules/turn.h"
#include "neoset/model/rules/undo_advice.h"

struct full_disk;

struct set_view {
    const cJSON *object;
    const char *namespace;
    const char *name;
    const char *uid;
    const char *version;
    int64_t generation;
    int64_t observed_generation;
    int64_t created_us; /* -1: unknown */
    bool is_deleting;
    bool has_status;
    struct neoset_spec spec;
    int64_t desired, partition; /* spec.replicas and spec.partition */
    bool is_paused, is_on_delete;
    const cJSON *primary_selector; /* or NULL */
    const char *budget;            /* updateStrategy.podDisruptionBudget, or NULL */

    /* From status. A missing phase, image or revision is "-". */
    int64_t replicas, ready, updated, available;
    int64_t current_partition; /* at least the partition */
    int64_t max_unavailable;
    const char *phase;
    const char *current_image, *target_image;
    const char *current_revision, *update_revision;
    const char *message;              /* or "" */
    const char *waited_for;           /* currentUpdatePod, or "" */
    const cJSON *available_revisions; /* provenRevisionNames, or NULL */
    const cJSON *done_ordinals;       /* or NULL */
    const cJSON *conditions;          /* or NULL */
    const cJSON *status;              /* all of it, or NULL */
    const char
        *database_wait;  /* the reason of Ready if a hook, a role or the budget is waited for; or NULL */
    bool owes_hooks;     /* status.hooks is not empty */
    const char *overlap; /* the warning of more primaries than expected, or NULL */
    bool is_stalled;
    bool is_invalid;   /* the controller rejects the spec, or a part of it */
    bool is_restoring; /* its pods predate the status, so a failure need not be the template's */
    bool lacks_room;   /* the disk of the controller's journal is full */
    bool volumes_grow; /* VolumesConverged is False, for another reason than the next */
    bool is_shrink_refused;
    bool is_adopting;    /* the adoption of a StatefulSet is unfinished */
    bool is_rolling;     /* a rollout or rollback is in progress */
    bool is_way_back;    /* it is a rollback to the current revision */
    bool template_waits; /* the template is rejected, or not the update revision yet */

    bool is_out_of_date; /* see set_view_count_pods() */

    /* Set by the caller if it knows them; see ctl/status/leader.h. */
    bool is_led;
    const char *away, *away_next; /* why no controller leads, and what to run; or NULL */
    const char *away_journal;     /* the journal ID of the last leader, or NULL */
    const char *leader_conflict;  /* a warning that several controllers lead, or NULL */
    int64_t seen_us;              /* when the last leader renewed its Lease, or 0 */
    const char *budget_problem;   /* why its PodDisruptionBudget lets an eviction skip the hook, or NULL */
    const char *recreates;        /* the text of struct recreation, or NULL */
    const cJSON *revisions;       /* the ControllerRevisions of its namespace, or NULL */
    const cJSON *prefetch_pods;   /* an array, or NULL */
    const struct full_disk *full_disk; /* for `why`, or NULL */
    const cJSON *hook_output;          /* {hook pod: [its last lines], or an error}, or NULL */
    const cJSON *denials;              /* an array: what the policies that the status names say; or NULL */
    const cJSON *differing_claims;     /* see replacement_differences(); or NULL */
};
void set_view_make(const cJSON *object, struct set_view *ret);
/* The controller has seen the newest spec. */
bool set_view_is_observed(const struct set_view *set);
/* The rollout of the newest spec has failed. */
bool set_view_has_failed(const struct set_view *set);
/* The rule of its order that holds it, or TURN_GO. */
enum turn_rule set_view_turn(const struct set_view *set);
/* The selector as a labelSelector query; NULL if it is invalid. */
char *set_view_selector(const cJSON *object);
/* status.primaryPods as "db-0", "db-0,db-1" or "none". NULL without updateStrategy.primary. */
char *set_view_primaries(const struct set_view *set);

enum pod_version { POD_ON_UPDATE, POD_ON_CURRENT, POD_ON_OTHER };

/* X(NAME, text, sign in the progress bar). */
#define POD_STATES(X)                                                                                        \
    X(DONE, "done", '#')                                                                                     \
    X(UPDATING, "updating", 'u')                                                                             \
    X(BROKEN, "broken", '!')                                                                                 \
    X(STARTING, "not ready", 's')                                                                            \
    X(WAITING, "waiting", '.')                                                                               \
    X(HELD, "held back", '-')                                                                                \
    X(MISSING, "missing", '_')                                                                               \
    X(TERMINATING, "terminating", 't')                                                                       \
    X(FOREIGN, "not taken over", 'o')                                                                        \
    X(EXTRA, "not wanted", 'x')                                                                              \
    X(IN_HOOK, "in hook", 'h')                                                                               \
    X(HOOK_FAILED, "hook failed", 'f')
enum pod_state {
#define X(name, text, sign) POD_##name,
    POD_STATES(X)
#undef X
        POD_STATE_COUNT,
};

struct pod_view {
    const char *name; /* points to `memory` if the pod is missing */
    char *memory;
    const cJSON *object; /* NULL if the pod is missing */
    int64_t ordinal;
    bool is_missing;
    bool is_ready;               /* its Ready condition */
    bool is_served;              /* it counts as ready by the NeoSet's `readiness` */
    const char *member, *health; /* see struct standing */
    char *hold;
    bool is_terminating;
    bool awaits_patch; /* its readiness gate is False, and it is not patched yet */
    enum pod_version version;
    const char *revision; /* "-": none */
    char *images;         /* "mysql:8.1" or "mysql=mysql:8.1, exporter=exporter:2"; "-" */
    int64_t restarts;
    const char *crashing;  /* a container in a crash loop, or NULL */
    const char *starting;  /* a container that runs and is not ready, or NULL */
    char *waits_for;       /* a phrase, "" when nothing is waited for */
    const char *lost_node; /* its node if that is lost, otherwise NULL */
    char *crash;           /* see struct standing */
    bool is_crashing;      /* see struct standing */
    bool is_trouble;       /* waiting will not help */
    enum pod_state state;
    int64_t since_us; /* when the wait began, or 0 */
    int64_t until_us; /* the deadline, or 0 */
    bool is_held;     /* by the partition */
    bool is_queued;   /* behind currentPartition */
    bool is_available;
    bool is_primary;
    bool is_postponed;             /* by its beforeUpdate hook */
    const char *role;              /* "primary" or "replica"; NULL if it has none */
    const char *hook, *hook_state; /* as in status.hooks, or NULL */
    bool hook_has_failed;          /* in its last attempt that has ended */
    const cJSON *hook_pod;         /* of the running attempt, or NULL */
    const cJSON *failed_hook_pod;  /* of the last attempt that failed, or NULL */
    char *hook_logs;               /* the command that shows the failed attempt's output, or NULL */
};

struct pod_views {
    struct pod_view *items; /* highest ordinal first */
    size_t count;
    bool lacks_primary; /* no healthy pod is the primary that it needs; false until its pods have started once
                         */
    const cJSON *lost_pod; /* one of them on a lost node, or a hook's pod there that holds up other hooks */
    bool node_is_deleted;  /* the caller has found that its Node does not exist */
};
/* The NeoSet's pods in the array `objects`, and the missing ones. Its hook pods, if they are among the
 * objects, yield hook_pod and hook_logs. */
void pod_views_make(const struct set_view *set, const cJSON *objects, int64_t now_us, struct pod_views *ret);
void pod_views_done(struct pod_views *pods);
/* Replaces the counts of the status with those of the live pods. If the status claims pods that are gone or
 * down, as without a working controller, the message says that it is out of date. */
void set_view_count_pods(struct set_view *set, const struct pod_views *pods, int64_t now_us);
/* The pod that the controller names as waited for, otherwise the one in the worst state; or NULL. */
const struct pod_view *pod_views_waited_for(const struct set_view *set, const struct pod_views *pods);

struct revision_view {
    const char *name;
    int64_t number;
    int64_t created_us;
    char *images;
    int64_t pods; /* that run it */
};
struct revision_views {
    struct revision_view *items; /* newest first */
    size_t count;
};
/* The NeoSet's revisions in the array `objects`. */
void revision_views_make(const struct set_view *set, const cJSON *objects, const struct pod_views *pods,
                         struct revision_views *ret);
void revision_views_done(struct revision_views *revisions);

/* Paths of journals that the user named, or NULL. */
struct journals_view {
    const char *dead;     /* no controller writes it, or it is a copy */
    const char *live;     /* a controller writes it, whatever the Lease says */
    bool leader_has_left; /* `dead` is the journal that the Lease names, and is no backup */
};

/* "no neoset-controller is active: ...", or NULL if one is or nothing is known. journals may be NULL. */
char *set_view_away(const struct set_view *set, const struct journals_view *journals);
/* The command that shows the log of the pod's crashed container, or NULL. */
char *pod_view_logs(const struct set_view *set, const struct pod_view *pod);
/* The command that returns the pod to service without a controller, or NULL if it needs none. */
char *pod_view_open_gate(const struct set_view *set, const struct pod_view *pod);
/* How to go back to the current revision. */
void set_view_undo_advice(const struct set_view *set, struct undo_advice *ret);
/* The command that helps most in this state. */
char *set_view_next(const struct set_view *set, const struct pod_views *pods,
                    const struct journals_view *journals);
