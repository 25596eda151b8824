/* SPDX-License-Identifier: Apache-2.0
 *
 * table.c has the warnings, objects.c finds the objects that they depend on, network.c evaluates
 * NetworkPolicies, and zones.c orders a rollout group. */
#pragma once

#include "ctl/shared/other_tools/other_tools.h"
#include "kube/object.h"

#define ROLLOUT_GROUP_LABEL "rollout-group"

/* An array of the objects of a kind in the namespace, which tools owns. NULL if the user may not list them.
 * A NULL namespace, also in a manifest, matches any. */
const cJSON *other_tools_objects(struct other_tools *tools, const struct kube_resource_info *kind,
                                 const char *namespace);
/* Those in the set's namespace whose selector may match the labels, or whose targetRef or rules may name the
 * set. The array ends with NULL, and the caller frees it. */
const cJSON **other_tools_candidates(struct other_tools *tools, const struct kube_resource_info *kind,
                                     const cJSON *set, const cJSON *labels);
/* A candidate for the set and its pods for which `refers` is true, or NULL. */
const cJSON *other_tools_find(struct other_tools *tools, const struct kube_resource_info *kind,
                              const cJSON *set, bool (*refers)(const cJSON *object, const cJSON *set));
/* An empty or absent selector selects every pod. */
bool other_tools_selects(const cJSON *selector, const cJSON *labels);
/* Whether a Role's rule lists this resource or one of its subresources. Wildcards do not count. */
bool other_tools_rule_lists(const cJSON *rule, const char *resource);
/* A live ConfigMap, which tools owns, or NULL. */
const cJSON *other_tools_config_map(struct other_tools *tools, const char *namespace, const char *name);

/* The name of a NetworkPolicy that keeps this member of spec.hooks from the set's pods, or NULL. */
const char *other_tools_policy_that_blocks(struct other_tools *tools, const cJSON *set, const cJSON *hook);

/* The updateStrategy.order for the set's rollout group, as "[zone-a, zone-b]". NULL if the group has too few
 * or too many sets for one. The caller frees it. */
char *other_tools_zone_order(struct other_tools *tools, const cJSON *set);
