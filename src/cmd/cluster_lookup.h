/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the UIDs that identify a cluster (COVERAGE_CLUSTER). An object that cannot be read is left out. */
#pragma once

#include "cmd/controller_options.h"
#include "kube/client.h"

struct cluster_lookup {
    struct kube_client *client;
    env_callback *done;
    void *context;
    cJSON *uids;  /* the result */
    cJSON *paths; /* still to be read */
    struct kube_call *call;
};

/* Set client, done and context first. If there is nothing to read, done is called at once. */
void cluster_lookup_start(struct cluster_lookup *lookup, const struct controller_settings *settings);
void cluster_lookup_done(struct cluster_lookup *lookup);
