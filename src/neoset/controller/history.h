/* SPDX-License-Identifier: Apache-2.0
 *
 * Turns edits of a NeoSet into history: details for the operations that they start, and operations and Events
 * of their own for the rest. No decision depends on any of this. */
#pragma once

#include "neoset/plan/plan.h"

struct controller;
struct set_group;
struct set_history;

/* After the cache took a NeoSet. is_next: it came from a watch stream, which skips no write. */
void history_observe(struct controller *controller, const cJSON *object, bool is_next);
/* Before the decision is carried out: records the edits since the last reconcile, and adds to the decision's
 * steps and status. */
void history_follow(struct controller *controller, struct set_group *group, struct neoset_decision *decision);
/* After the decision's steps are submitted. A new leader begins its part of each unfinished operation even if
 * it has nothing to write, so that waits, failures and outages belong to that operation. */
void history_continue(struct controller *controller, struct set_group *group,
                      const struct neoset_decision *decision);
/* The time of the edit behind the unfinished rollout, or 0. history may be NULL. */
int64_t history_rollout_changed_us(const struct set_history *history);
void history_free(struct set_history *history);
