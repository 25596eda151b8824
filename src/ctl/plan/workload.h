/* SPDX-License-Identifier: Apache-2.0
 *
 * One workload of `neosetctl plan`, and the requests that its files share. */
#pragma once

#include "ctl/plan/internal.h"

#define JSON_PATCH "application/json-patch+json"

struct workload {
    struct apply *apply;
    struct ctl_server *server;
    const struct apply_item *item;
    const cJSON *manifest;
    struct forecast *forecast;
    struct plan_shared *shared;
    cJSON *live;   /* or NULL */
    cJSON *object; /* as it would be stored */
    cJSON *pods;
    cJSON *denials; /* see ctl_note_denial() */
    struct forecast_input input;
    int result; /* of the first request that failed */
    struct error **err;
};

/* Keeps the first error. A forbidden read says nothing about whether a deployment would be refused. */
void workload_fail(struct workload *workload, const char *sentence);
/* The objects of this kind in the workload's namespace, or NULL. The plan owns them. */
const cJSON *workload_list_once(struct workload *workload, enum kube_resource resource);
/* NULL if they cannot be listed, or if the deployment itself changes one. */
const cJSON *workload_read_quotas(struct workload *workload);
/* context is the workload. False if the response says nothing about the request; done is not called then. */
bool workload_dry_run(void *context, const struct unjournaled_request *request, kube_done *done,
                      void *done_context);
/* Appends an `add` to a JSON patch, unless value is NULL. */
void patch_add_operation(cJSON *patch, const char *path, const cJSON *value);

/* statefulset_volumes.c. For a StatefulSet that exists. */
void workload_add_statefulset_volumes(struct workload *workload);
