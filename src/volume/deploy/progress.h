/* SPDX-License-Identifier: Apache-2.0
 *
 * How far a StatefulSet's PVCs are from its declared sizes (sizes.h), and what the controller does next. The
 * controller acts on this, and neosetctl words it. No I/O. */
#pragma once

#include "volume/decide/decide.h"
#include "volume/survey.h"

/* X(name, text, a user must act). The texts are reasons of a NeoSet's VolumesConverged, apart from
 * Terminating, which describes the StatefulSet. Only neosetctl reports the last: a PVC is below its template,
 * and the controller is not asked to expand it. */
#define SIZES_STATES(X)                                                                                      \
    X(DONE, "AsLargeAsDeclared", false)                                                                      \
    X(GROWING, "Growing", false)                                                                             \
    X(RESIZING, "Resizing", false)                                                                           \
    X(NOT_BOUND, "ClaimNotBound", false)                                                                     \
    X(TERMINATING, "Terminating", false)                                                                     \
    X(INFEASIBLE, "Infeasible", true)                                                                        \
    X(REFUSED, "Refused", true)                                                                              \
    X(NOT_EXPANDABLE, "NotExpandable", true)                                                                 \
    X(AMBIGUOUS, "ClaimAmbiguous", true)                                                                     \
    X(BAD_SIZE, "BadSize", true)                                                                             \
    X(NOT_DECLARED, "NotDeclared", true)

/* A StatefulSet that is terminating for this long is stuck. */
#define SIZES_STUCK_US (300 * US_PER_S)

enum sizes_state {
#define X(name, text, has_failed) SIZES_##name,
    SIZES_STATES(X)
#undef X
};
const char *sizes_state_text(enum sizes_state state);
bool sizes_state_has_failed(enum sizes_state state);

struct sizes_progress {
    enum sizes_state state;
    char *message; /* without a final period */
    struct volume_survey survey;
    /* With SIZES_GROWING, `claims` are the PVCs to patch now. `skipped` may belong to another workload. */
    struct volume_decision decision;
    cJSON *desired;          /* the StatefulSet with the larger of its own and the declared sizes */
    char *goal;              /* those sizes, as "data=2Gi,logs=1Gi" */
    bool is_provided;        /* every volume has its size, though a file system may await its node */
    bool needs_recreation;   /* the templates are to get the declared sizes too */
    char *why_not_recreated; /* they are not, although the manifest has those sizes; or NULL */
    char *undeclared;        /* describes a PVC that is below its template, and stays so; or NULL */
    char *lowered;           /* describes a PVC that is larger than a new one would be; or NULL */
};

/* Ignores input->desired. quotas may be NULL. waited_us: how long the PVCs have lacked the sizes. Without
 * declared sizes, it describes the expansions that are under way. */
struct sizes_progress *sizes_progress_make(const struct volume_input *input, const cJSON *quotas,
                                           int64_t waited_us);
/* Accepts NULL. */
void sizes_progress_free(struct sizes_progress *progress);

DEFINE_CLEANUP(cleanup_sizes_progress, struct sizes_progress, sizes_progress_free);
#define CLEANUP_SIZES_PROGRESS __attribute__((cleanup(cleanup_sizes_progress)))
