/* SPDX-License-Identifier: Apache-2.0
 *
 * State shared by the files of this folder. */
#pragma once

#include "base/json_make.h"
#include "control/change.h"
#include "journal/history.h"
#include "neoset/controller/releases.h"
#include "neoset/controller/tracking.h"
#include "neoset/model/cache/object_read.h"
#include "recorder/recorder.h"

/* An operation that is running, or that the journal does not have in full yet. */
struct record {
    struct record *prev, *next;
    const char *kind;    /* static, like outcome and reason */
    cJSON *detail;       /* of its `begin` */
    const char *outcome; /* NULL while it runs */
    const char *reason;
    int64_t ended_us;  /* 0: unknown */
    bool predates_run; /* another leader may have recorded it since this journal's baseline */
};

/* One name, which outlives a StatefulSet that is recreated over its pods. */
struct recorded_set {
    UT_hash_handle hh;
    char *key; /* the group's */
    char *namespace;
    char *name;
    struct record *records; /* oldest first */

    /* The baseline. Texts are NULL until they are known. */
    char *uid;
    char *settings;       /* edit_settings() as text */
    char *release;        /* the identity of the update revision */
    char *chart;          /* of that release */
    char *revision_name;  /* of that release's ControllerRevision */
    char *image;          /* its first */
    char *revisions;      /* their numbers by uid at that time, as text */
    int64_t noted_number; /* this journal has the releases up to this revision number */
    int served;           /* so many of the desired pods have been Ready */
    bool is_gone;         /* the journal has its deletion, or its namespace is not watched */
    int64_t baseline_seq; /* of its note; 0: it has changed since */

    struct change_observer observer;
    uint64_t template_hash;
    struct change *template_edit; /* until the status names its revision */
    char *last_edit;              /* its identity, for a change-cause that follows */
    char *update_revision;        /* from the status */
    int64_t created_us;
    bool shows_rollout; /* currentRevision is another one */
    bool is_new;        /* it was created without pods, and has had no release */
    bool is_orphaning;
    bool is_returning;    /* it has MIGRATION_RETURNING */
    bool is_behind;       /* it was listed, and not reconciled since */
    const char *wait;     /* what holds its rollout, or NULL */
    int64_t epoch;        /* in which its records were last written */
    int64_t down_boot_us; /* since when an outage waits for its cause, or 0 */
    int64_t gone_boot_us;
    int missing_ordinal;
    int64_t missing_boot_us; /* since when Kubernetes should have created that pod; 0: none is missing */
    int64_t missing_us;      /* the same by the API server's clock; 0: unknown */
    int64_t list_boot_us;    /* when to list the Events for it */
};

struct recorder {
    struct controller controller; /* first, because callbacks get its address */
    struct recorded_set *sets;
    cJSON *deleted;  /* by key: the last release of the most recently deleted StatefulSets */
    bool is_started; /* its watches are; until then it waits for the permission */
    bool was_denied;
    struct env_timer *review; /* the next request for that permission */
    struct env_timer *tick;
    int64_t start_boot_us, tick_boot_us, tick_us;
    int64_t watched_us;     /* no watch had failed until then */
    int64_t heard_us;       /* and each had last heard from the server at this time or later */
    int64_t fresh_us;       /* since when they are all connected; 0: they are not */
    const char *gap_reason; /* NULL outside a gap */
    int64_t gap_since_us;   /* as noted; 0: the journal does not have this gap */
    int64_t noted_epoch;
    int64_t pruned_seq;        /* retention has removed the entries up to this one in this run */
    struct kube_call *listing; /* of Events */
    char *listing_key;
    int64_t next_list_boot_us;
    struct past *past; /* until the time before a first start is noted; else NULL */
};

/* recorder.c */
void recorder_start(struct recorder *recorder);

/* permission.c */
/* Calls recorder_start() once this process may watch StatefulSets. context is the recorder. */
void permission_ask(void *context);

/* sets.c */
struct recorded_set *recorded_find(const struct recorder *recorder, const char *key);
struct recorded_set *recorded_need(struct recorder *recorder, const char *namespace, const char *name);
void recorded_free(struct recorder *recorder, struct recorded_set *set);
/* Frees a deleted set, but keeps its last release for a successor with the same name. */
void recorded_retire(struct recorder *recorder, struct recorded_set *set);
/* A start reads only the recent notes, so an old or pruned one is repeated. */
bool baseline_is_due(const struct recorder *recorder, const struct recorded_set *set);
void baseline_note(struct recorder *recorder, struct recorded_set *set);
void baselines_restore(struct recorder *recorder);

/* records.c */
/* Takes the detail. A rollout or scale supersedes the running one; any other kind is complete at once. */
struct record *record_add(struct recorder *recorder, struct recorded_set *set, const char *kind,
                          cJSON *detail);
struct record *record_running(const struct recorded_set *set, const char *kind);
/* Accepts NULL. */
void record_end(struct record *record, const char *outcome, const char *reason, int64_t ended_us);
void record_free(struct recorded_set *set, struct record *record);
/* Drops the records that ended before then, which another leader has journaled. */
void records_trim(struct recorder *recorder, struct recorded_set *set, int64_t before_us);
/* Only the leader calls these two. group is NULL if the StatefulSet is gone. */
void records_write(struct recorder *recorder, struct recorded_set *set, const struct set_group *group);
/* Makes this the wait of the set's rollout. NULL: none. */
void records_set_wait(struct journal *journal, const struct kube_ref *set, const char *action);
/* A new replica has no outage, so a wait of the scale shows how long it is not Ready. */
void records_await_replicas(struct recorder *recorder, const struct recorded_set *set,
                            const struct set_group *group);
void records_restore(struct recorder *recorder);

/* edits.c */
void edits_observe(struct controller *controller, const cJSON *object, bool is_next);

/* revisions.c */
/* The set's revision with the lowest number above this one, or NULL. */
const struct cached_revision *revisions_next(const struct recorder *recorder, const struct recorded_set *set,
                                             int64_t number);
/* Over the set's revisions, from the lowest number up. */
#define EACH_REVISION(each, recorder, set)                                                                   \
    for (const struct cached_revision *(each) = revisions_next((recorder), (set), 0); (each);                \
         (each) = revisions_next((recorder), (set), (each)->number))
/* "UID/NUMBER", which names a release in every journal. The caller frees it. */
char *revisions_identity(const struct cached_revision *revision);
/* When an undo last brought the revision back, or 0 if that is unknown or never happened. */
int64_t revisions_reused_us(const struct recorded_set *set, const struct cached_revision *revision);
/* NULL until the status and the cache have caught up with the spec. */
const struct cached_revision *revisions_update(const struct recorder *recorder,
                                               const struct recorded_set *set, const struct set_group *group);
/* Adds a rollout if the update revision is a new release. */
void revisions_follow(struct recorder *recorder, struct recorded_set *set, const struct set_group *group,
                      const struct cached_revision *update);
/* Whether the revision of this rollout still belongs to the set. That of a deleted predecessor does not. */
bool revisions_include(const struct recorder *recorder, const struct recorded_set *set, const cJSON *rollout);
/* The detail of the oldest release up to this number that the journal lacks, or NULL. The caller frees it. */
cJSON *revisions_next_found(const struct recorder *recorder, const struct recorded_set *set, int64_t last);

/* rollout_detail.c */
/* The detail of the rollout to this revision. change is its edit, or NULL if that is not known. The caller
 * frees the result. */
cJSON *rollout_describe(const struct recorder *recorder, const struct recorded_set *set,
                        const struct cached_revision *to, const struct change *change);
/* For a first revision: sets `from` and `to` by the deleted StatefulSet that had the same name. */
void rollout_describe_predecessor(const struct recorded_set *set, const struct cached_revision *update,
                                  cJSON *detail);

/* progress.c */
/* Ends the rollout and the scale that are done. Returns the action of the rollout's wait, or NULL. */
const char *progress_follow(struct recorder *recorder, struct recorded_set *set,
                            const struct set_group *group);
/* After a list: begins the outages of the pods that were replaced unseen, and have not become Ready. */
void progress_find_outages(struct recorder *recorder, const struct recorded_set *set,
                           const struct set_group *group);
/* Tells the deletions of a rolling update or a scale-down from others. */
void progress_explain_outages(struct recorder *recorder, const struct recorded_set *set,
                              const struct set_group *group);

/* missing_pods.c */
void missing_pods_follow(struct recorder *recorder, struct recorded_set *set, const struct set_group *group);

/* past/past.c */
/* Call it after baselines_restore(), and before the watches start. */
void past_start(struct recorder *recorder);
void past_observe(struct controller *controller, enum kube_resource resource, const cJSON *object);
/* Call every second, and before each reconcile. */
void past_continue(struct recorder *recorder);
void past_free(struct recorder *recorder);

/* gaps.c */
bool gaps_was_suspended(const struct controller *controller);
/* Call every second. */
void gaps_check(struct recorder *recorder);
