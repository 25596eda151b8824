/* SPDX-License-Identifier: Apache-2.0
 *
 * Which NeoSets get their beforeUpdate run before an eviction. plan/classify/evictions.c has the rules for
 * one pod. No I/O. */
#pragma once

#include "base/time_text.h"
#include "neoset/model/cache/object.h"

/* An eviction waits at most this long, because the cluster autoscaler gives up on one after two minutes. */
enum { EVICTION_DELAY_MAX_S = 90 };

/* The values of status.evictionWebhook. It is absent if the webhook does not cover the NeoSet. */
#define EVICTION_WEBHOOK_ENABLED "Enabled"
#define EVICTION_WEBHOOK_UNREACHABLE "Unreachable"

/* What the NeoSet lacks for that, such as "two replicas"; or NULL. Static. */
const char *eviction_hook_needs(const struct cached_set *set);
