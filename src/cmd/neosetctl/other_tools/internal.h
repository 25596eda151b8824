/* SPDX-License-Identifier: Apache-2.0
 *
 * table.c has the warnings, objects.c finds the objects that they depend on, and helm.c searches a chart's
 * output. */
#pragma once

#include "cmd/neosetctl/other_tools/other_tools.h"
#include "kube/object.h"

/* An array of the objects of a kind in the namespace, which tools owns. NULL if the user may not list them.
 * A NULL namespace, also in a manifest, matches any. */
const cJSON *other_tools_objects(struct other_tools *tools, const struct kube_resource_info *kind,
                                 const char *namespace);
/* Whether the cluster has the status ConfigMap of the cluster autoscaler. */
bool other_tools_has_cluster_autoscaler(struct other_tools *tools);

/* The chart's templates that Helm 4 would damage, as "a.yaml, b.yaml", or "". They come from the manifests
 * and from the deployed release of the set. tools owns the text. */
const char *other_tools_folded_templates(struct other_tools *tools, const cJSON *set);
