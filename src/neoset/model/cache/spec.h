/* SPDX-License-Identifier: Apache-2.0
 *
 * The settings in a NeoSet's spec, with their defaults, and the rules that follow from them alone. The
 * controller and neosetctl share both. No I/O. */
#pragma once

#include "base/json.h"

enum { NEOSET_REPLICAS_MAX = 100000 };

enum neoset_strategy { NEOSET_IN_PLACE, NEOSET_RECREATE, NEOSET_ROLLING_UPDATE, NEOSET_ON_DELETE };
enum neoset_readiness { NEOSET_PROBE, NEOSET_READY, NEOSET_CONTAINERS };
enum neoset_management { NEOSET_ORDERED_READY, NEOSET_PARALLEL };
enum neoset_prefetch { NEOSET_PREFETCH_IF_POSSIBLE, NEOSET_PREFETCH_NEVER, NEOSET_PREFETCH_REQUIRED };

enum { KEPT_INIT_CONTAINERS_MAX = 16 };

/* What may change in a running pod besides its containers' images and its metadata. Zero allows nothing. */
struct in_place_options {
    uint64_t kept_inits[KEPT_INIT_CONTAINERS_MAX]; /* keepInitResults: text_hash64() of each name */
    uint8_t kept_init_count;
    bool restart_with_image; /* onChecksumChange is RestartWithImage */
    bool resize_cpu;
    bool resize_memory;
};
bool in_place_keeps_init(const struct in_place_options *options, const char *container);
/* False if the list is full. */
bool in_place_keep_init(struct in_place_options *options, const char *container);

/* A number of pods, or a percentage of them. */
struct pod_share {
    int number;
    bool is_percent;
};
/* A percentage is rounded down, but to no less than 1. */
int pod_share_of(struct pod_share share, int pods);

struct neoset_spec {
    int replicas;
    int start; /* ordinals.start */
    enum neoset_management management;
    int min_ready_seconds;
    int history_limit;
    enum neoset_strategy strategy;
    int partition;                      /* under OnDelete it is replicas, which holds back every pod */
    const char *partition_path;         /* the field that sets it, for messages; static */
    struct pod_share unavailable_share; /* maxUnavailable as it is written */
    int max_unavailable;                /* that share of the replicas */
    bool has_nested_partition;          /* it is set under rollingUpdate */
    const char *ignored_field;          /* a field that rollingUpdate overrides; static, or NULL */
    enum neoset_readiness readiness;
    int64_t readiness_timeout_seconds;
    int64_t grace_period_seconds; /* between Ready turning False and the patch */
    enum neoset_prefetch prefetch;
    struct in_place_options in_place;
    bool no_gate; /* readinessGate is Never */
    bool pause;
    int postpone_exit_code; /* of hooks.beforeUpdate; 0 if it is not set */
    int primary_count;      /* updateStrategy.primary.count; 0 if it is not set */
    bool has_primary;       /* updateStrategy.primary is set */
    bool awaits_switchover; /* its `update` is AfterSwitchover */
    bool primary_is_optional;
    bool delete_claims_with_set; /* persistentVolumeClaimRetentionPolicy.whenDeleted is Delete */
    bool delete_claims_scaled;   /* whenScaled is Delete */
    bool new_volumes_may_be_smaller;
};

/* An invalid field gets its default. It is reported in *problem if it says which pods exist, and otherwise in
 * *bad_setting. Both may point to one string. */
void neoset_spec_read(const cJSON *node, struct neoset_spec *spec, char **problem, char **bad_setting);
/* The path of the first field that this version does not know, or NULL. Pod and claim templates may have any
 * field. The caller frees it. */
char *neoset_spec_unknown_field(const cJSON *node);
/* Sets *problem, unless it is set already: one error is enough to act on. The caller frees it. */
void spec_complain(char **problem, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Whether the ordinal is one of the desired replicas. */
bool spec_has_ordinal(const struct neoset_spec *spec, int64_t ordinal);
