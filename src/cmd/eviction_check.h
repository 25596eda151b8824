/* SPDX-License-Identifier: Apache-2.0
 *
 * The leader's check that the API server reaches its eviction webhook. The webhook fails open, so nothing
 * else would show that it does not.
 *
 * The controller may not evict pods. So it creates a ControllerRevision in a dry run, and the chart sends
 * that one request to the webhook too. */
#pragma once

#include "neoset/controller/controller.h"

#define EVICTION_CHECK_NAME "neoset-webhook-check"

struct eviction_check;

/* The manager owns the result. namespaces is a borrowed array of names, and is not empty. */
struct eviction_check *eviction_check_add(struct manager *manager, struct controller *controller,
                                          const cJSON *namespaces);
/* The webhook has received that dry run. */
void eviction_check_arrived(struct eviction_check *check);
