/* SPDX-License-Identifier: Apache-2.0
 *
 * One generated day of the workload default/db, in virtual time. README.md describes the parts. */
#pragma once

#include "truth.h"

#include "base/buf.h"

enum { RECORDERS_MAX = 2 };

/* What the seed decides before the day begins. */
struct settings {
    bool is_neoset;
    bool is_parallel;
    bool has_volumes;
    bool lacks_gate;            /* a NeoSet's pods have no readiness gate, and take 15 s to stop */
    bool has_standbys;          /* only one pod is Ready at a time, as in Vault */
    bool is_healthy;            /* no failure is injected */
    bool is_disrupted;          /* recorders are killed and stopped */
    bool has_rare_episodes;     /* after the others, so that a seed keeps those */
    bool has_operator_episodes; /* after those, for the same reason */
    /* What a disruption does to the leader's journal. Either needs two recorders, which share a Lease. */
    enum { JOURNAL_KEPT, JOURNAL_RESTORED, JOURNAL_LOST } journal;
    const char *strategy;
    int replicas;
    int startup_s;
    int probe_period_s; /* 0: a probe's result counts at once, and nobody writes Events */
    int recorders;
    enum { START_FIRST, START_LATE, START_AFTER } start; /* of the recorders; a NeoSet needs START_FIRST */
};

/* Begins and ends with a healthy workload. */
struct episode {
    const char *name;
    struct period time;
    bool may_be_incident;
    bool has_crash; /* a container was killed, or got an image that exits */
};

struct failure {
    struct period time;     /* throughout which the workload was failing */
    struct period evidence; /* a recorder that led all this time must know that */
};

/* The removal of a journal's older part. */
struct pruning {
    /* By its role at the cut, or by its number. */
    enum pruned_journal { PRUNED_LEADER, PRUNED_STANDBY, PRUNED_FIRST, PRUNED_SECOND } which;
    int64_t cut_us, removal_us; /* the entries before the one go at the other; both can be delayed */
    bool is_for_size;           /* or else for their age */
    int recorder;
    int64_t seq; /* of the checkpoint at the cut; 0 until then */
    /* Of the first scale or creation after the cut, or 0 if the removal came first. INT64_MAX after a
     * deletion. */
    int64_t edit_us;
    bool was_leading, was_deleted; /* the recorder and the workload, at the cut */
    bool is_done;
};

struct day {
    unsigned seed;
    uint64_t draws;
    struct settings settings;
    struct period time;
    struct buf log;
    struct truth truth;

    /* cluster.c */
    struct scene *scene;
    int64_t clock_ahead_us; /* of the recorders, against the cluster */
    unsigned failing;       /* the pods whose readiness probe fails */
    int active;             /* with standbys: the pod that is none */
    int successor;          /* the same, except in a handover */
    struct container {
        char uid[40];
        int restarts, age_s, failures;
        bool has_started, passes;
    } containers[PODS_MAX];
    struct deployment {
        int64_t at_us;
        char image[32];
        int64_t freed_us; /* under OnDelete: when its last old pod was deleted, or 0 */
        /* A failure that was injected into the pods of a good image leaves its verdict open. */
        enum { RELEASE_GOOD, RELEASE_OPEN, RELEASE_BAD } quality;
    } *deployments;
    size_t deployment_count;

    /* events.c */
    cJSON *pods[PODS_MAX];
    struct sent_event *events;
    size_t event_count;

    /* episodes.c */
    int release;
    char image[32];
    bool has_flapped;
    struct episode *episodes;
    size_t episode_count;
    struct failure *failures;
    size_t failure_count;

    /* recorders.c */
    struct program *programs;
    char *journals[RECORDERS_MAX];
    int64_t start_us[RECORDERS_MAX]; /* when one that does not run will start */
    int64_t disrupt_us;              /* 0: no disruption is due */
    int64_t backup_us;               /* of the leader's journal, for the disruption that is due; or 0 */
    struct period lost;              /* from that backup to the restore */
    struct period *gaps; /* without a leader, or lost with its journal; the first is the time before any */
    size_t gap_count;
    struct term {
        int recorder;
        int64_t since_us;
    } *terms; /* one follows each gap */
    size_t term_count;

    /* pruning.c */
    struct pruning prunings[RECORDERS_MAX];
    size_t pruning_count;
    bool is_deleted;       /* the workload */
    struct period *pruned; /* the times whose leader's entries were removed; known when the day is over */
    size_t pruned_count;
};

/* day.c. The caller may change the settings before it plays the day. */
struct day *day_draw(unsigned seed);
void day_play(struct day *day);
/* Instead of day_play(), around the steps of a scripted day. */
void day_begin(struct day *day);
void day_end(struct day *day);
void day_free(struct day *day);
int day_between(struct day *day, int low, int high);
bool day_one_in(struct day *day, int count);
void day_wait(struct day *day, int seconds);
void day_log(struct day *day, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints the settings, the log and the truth. */
void day_print(const struct day *day);
struct clock_text {
    char text[TIME_TEXT_SIZE];
};
struct clock_text day_clock(int64_t at_us);

/* cluster.c */
void cluster_make(struct day *day);
void cluster_free(struct day *day);
int64_t cluster_now_us(const struct day *day);
void cluster_run_second(struct day *day);
void cluster_create_workload(struct day *day, int replicas);
void cluster_delete_workload(struct day *day, const char *propagation);
void cluster_scale(struct day *day, int replicas);
/* Puts day->image into the template. */
void cluster_deploy(struct day *day);
/* The same, with an init container of this image whose result an update in place keeps. */
void cluster_deploy_with_init(struct day *day, const char *image);
bool cluster_pod_is_updated(const struct day *day, int ordinal);
void cluster_delete_pod(struct day *day, int ordinal);
void cluster_evict_pod(struct day *day, int ordinal);
void cluster_kill_container(struct day *day, int ordinal);
/* The pod's kubelet falls silent, or returns. */
void cluster_lose_node(struct day *day, int ordinal, bool is_lost);
void cluster_delete_pvc(struct day *day, int ordinal);
/* While these are set, a new pod gets no node, or is refused by a quota. */
void cluster_fill_nodes(struct day *day, bool are_full);
void cluster_fill_quota(struct day *day, bool is_full);
/* As the scheduler does, which kubesim lacks. */
void cluster_mark_unschedulable(struct day *day, int ordinal);
/* Makes a NeoSet follow the label `role`, or stop that. */
void cluster_track_primary(struct day *day, bool tracks);
void cluster_set_role(struct day *day, int ordinal, const char *role);

/* events.c */
void events_take_change(struct day *day, const struct kubesim_change *change);
void events_tell_failed_probe(struct day *day, int ordinal, bool is_starting);
void events_run_second(struct day *day);
void events_forget(struct day *day);

/* episodes.c */
void episodes_play(struct day *day);

/* recorders.c. For a NeoSet, they are its controllers. */
void recorders_make(struct day *day, const char *folder);
/* Those that do not run start within that time. */
void recorders_start_in(struct day *day, int seconds);
void recorders_run_second(struct day *day);
/* Kills the only recorder, which starts again after that time. */
void recorders_kill_for(struct day *day, int seconds);
void recorders_stop(struct day *day);
bool recorders_leads(const struct day *day, int index);
/* A recorder led, and its entries are still there. */
bool recorders_saw(const struct day *day, struct period period);

/* pruning.c */
/* Before the day is played. The twin is the same day without pruning, which is over. */
void pruning_plan(struct day *day, struct day *twin, enum pruned_journal which);
void pruning_run_second(struct day *day);
/* The workload is being scaled, deleted or created. */
void pruning_take_edit(struct day *day, bool is_deletion);
/* Whether retention may have removed the note of the desired count for this time, or the start of a fold. */
bool pruning_hides_counts(const struct day *day, struct period period);
void pruning_end(struct day *day);
