/* SPDX-License-Identifier: Apache-2.0
 *
 * The part of a view that comes from updateStrategy.primary, spec.hooks and podDisruptionBudget. */
#pragma once

#include "neoset/client/view.h"

/* A pod that runs a hook or prefetches images. The NeoSet owns it, but it is no replica. */
bool pod_object_is_helper(const cJSON *object);
/* The name of its node if that is lost, otherwise NULL. */
const char *pod_object_lost_node(const cJSON *object, int64_t now_us);
/* node_lost_remedy() for a pod that has a name and a node. */
char *pod_object_node_remedy(const cJSON *object);
/* Replaces the state and the phrase of each pod that waits for a hook, a role or the budget. */
void pod_views_add_database(const struct set_view *set, const cJSON *objects, int64_t now_us,
                            struct pod_views *pods);
/* The command that helps while set->database_wait is set. */
char *set_view_next_of_database(const struct set_view *set, const struct pod_views *pods);
/* Whether an eviction runs beforeUpdate, and otherwise what is lacking. NULL if there is no such hook. */
char *set_view_evictions(const struct set_view *set);
/* For set_view.budget_problem. object is NULL if that PodDisruptionBudget does not exist. all has those of
 * the namespace, or is NULL. The caller frees the result. */
char *set_view_budget_problem(const char *name, const cJSON *object, const cJSON *all,
                              const struct pod_views *pods);
/* The command that shows why no pod is the primary, or every pod. */
char *set_view_next_of_roles(const struct set_view *set);

/* The status of the container that tells most about a hook's pod: an init container that has not succeeded,
 * or else the hook's own. NULL if there is none yet. */
const cJSON *hook_object_status(const cJSON *pod);
/* That container runs or has run. */
bool hook_object_has_log(const cJSON *pod);
/* Why the kubelet or the scheduler does not start the pod, in their words; or NULL. Only for the user. */
const char *hook_object_obstacle(const cJSON *pod);
