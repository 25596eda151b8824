/* SPDX-License-Identifier: Apache-2.0
 *
 * What a new spec will do to the pods and PVCs of a workload, for `neosetctl plan`. No I/O: the
 * caller sends the dry runs. No text here quotes a value of the spec, other than an image or a size. */
#pragma once

#include "control/gateway/unjournaled.h"
#include "neoset/model/observed/budget.h"
#include "neoset/model/rules/template.h"

/* X(NAME, text). UNCHECKED is for an object that the user may not read. */
#define FORECAST_ACTIONS(X)                                                                                  \
    X(CREATE, "create")                                                                                      \
    X(PATCH, "patch")                                                                                        \
    X(RESIZE, "resize")                                                                                      \
    X(RESTART, "restart")                                                                                    \
    X(RECREATE, "recreate")                                                                                  \
    X(ROLLOUT, "rollout")                                                                                    \
    X(DELETE, "delete")                                                                                      \
    X(GROW, "grow")                                                                                          \
    X(HELD, "held")                                                                                          \
    X(REFUSED, "refused")                                                                                    \
    X(UNCHECKED, "unchecked")
enum forecast_action {
#define X(name, text) FORECAST_##name,
    FORECAST_ACTIONS(X)
#undef X
        FORECAST_ACTION_COUNT,
};
const char *forecast_action_text(enum forecast_action action);

struct forecast_row {
    enum forecast_action action;
    char *target; /* a pod or PVC; NULL: the object itself */
    char *why;    /* phrases, joined by "; " */
    int batch;    /* from 1 for the update of a pod; otherwise 0 */
    bool waits;   /* for something that the earlier batches do not resolve; `why` names it */
    char *hint;   /* the fields of inPlaceUpdateStrategy that would avoid a recreation, or NULL */
};

struct forecast {
    struct forecast_row *rows; /* PVCs, then scaling, then the updates in their order */
    size_t count;
    bool is_unchecked;       /* a dry run was not possible */
    bool stops_running_pods; /* beyond maxUnavailable, because no pod is Ready */
    unsigned
        waiting_actions; /* a bit for each action that is held only until a pod is Ready, or by the order */
    char *group;         /* the first NeoSet of its updateStrategy.order, or NULL */
    int turn;            /* within that group, the lowest goes first */
};
/* Copies target. The row is valid until the next one is added. */
struct forecast_row *forecast_add(struct forecast *forecast, enum forecast_action action, const char *target,
                                  const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Adds a phrase to the row's `why`. */
void forecast_note(struct forecast_row *row, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds the images that change; without any, the first label and annotation. */
void forecast_note_patch(struct forecast_row *row, const struct template_diff *diff);
/* Turns the row into `held`, and keeps its action in `why`. */
void forecast_hold(struct forecast_row *row, const char *cause);
/* Does so, and returns true, if the spec's partition, pause or OnDelete holds the update back. */
bool forecast_hold_by_spec(struct forecast_row *row, const struct neoset_spec *spec, bool is_below_partition);
bool forecast_has(const struct forecast *forecast, enum forecast_action action);
void forecast_done(struct forecast *forecast);
#define CLEANUP_FORECAST __attribute__((cleanup(forecast_done)))

/* Everything is borrowed. */
struct forecast_input {
    const cJSON *object;                    /* with the new spec, a UID and the live status */
    const cJSON *live;                      /* NULL: the object is new */
    const cJSON *pods, *claims, *revisions; /* arrays or NULL; they may hold those of other owners */
    const cJSON *quotas;                    /* the ResourceQuotas, or NULL */
    const cJSON *events;         /* the EventList of each pod without a sandbox, by its UID; or NULL */
    const cJSON *others;         /* the other NeoSets of its order, each like `object`; NULL: unknown */
    const struct budget *budget; /* that a NeoSet names; NULL: none, or unknown */
    bool has_defaults;           /* `object` comes from the API server */
    int server_minor;            /* for a workload that exists: 37 for Kubernetes 1.37; 0: unknown */
    int64_t wall_us;
    /* Sends the request and calls done with the response. Returns false instead if no response says anything
     * about the request, as when the user lacks a permission. NULL: no dry runs. */
    bool (*dry_run)(void *context, const struct unjournaled_request *request, kube_done *done,
                    void *done_context);
    void *context;
};

/* Each adds rows. A NeoSet's come from the controller's own planner. */
void forecast_neoset_volumes(const struct forecast_input *input, struct forecast *forecast);
void forecast_neoset_pods(const struct forecast_input *input, struct forecast *forecast);
void forecast_statefulset_pods(const struct forecast_input *input, struct forecast *forecast);
/* For a Deployment or DaemonSet that exists. */
void forecast_rollout(const struct forecast_input *input, struct forecast *forecast);
