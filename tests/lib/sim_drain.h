/* SPDX-License-Identifier: Apache-2.0
 *
 * The eviction of one pod in a simulated world: a client that repeats its request after a 429, and an API
 * server that first asks the eviction webhook. kubesim itself calls no webhook. */
#pragma once

#include "sim_server.h"

#include "neoset/controller/evictions.h"

struct sim_drain_spec {
    const char *pod;     /* in the namespace default */
    int64_t retry_us;    /* from a 429 to the next request */
    int64_t patience_us; /* no request begins later than this */
    /* The answer of all replicas together. */
    enum eviction_answer (*ask)(void *context, const char *pod, bool may_wait);
    /* Optional. The webhook has let a request pass, this long after the first one that it delayed. */
    void (*passed)(void *context, const char *pod, int64_t delay_us);
    void *context;
};

struct sim_drain;
/* Adds to the list. It ends by itself once the pod is terminating or replaced. */
void sim_drain_start(struct sim_drain **list, struct env *env, struct sim_server *server,
                     const struct sim_drain_spec *spec);
void sim_drains_free(struct sim_drain **list);
