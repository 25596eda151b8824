/* SPDX-License-Identifier: Apache-2.0
 *
 * Warnings about what works for a StatefulSet and would silently stop working for a NeoSet
 * (deploy/docs/reference/migrating.md). They go to stderr and never fail a command. The cluster is only
 * read, and a read that fails drops the warning that needs it. */
#pragma once

#include "base/json_index.h"
#include "ctl/shared/manifest.h"
#include "ctl/shared/server.h"

/* Where the objects around a set come from. A manifest replaces the live object of its name. */
struct other_tools {
    struct ctl_server *server;         /* borrowed; NULL: no cluster */
    const struct manifests *manifests; /* borrowed; or NULL */
    struct warnings warnings;
    cJSON *cache;
    struct json_index index; /* of the manifests and the cached lists; see objects.c */
};
void other_tools_done(struct other_tools *tools);
#define CLEANUP_OTHER_TOOLS __attribute__((cleanup(other_tools_done)))

/* set is a NeoSet, or the StatefulSet that is about to become one. */
void other_tools_warn(struct other_tools *tools, const cJSON *set);
/* The names of the first two PodDisruptionBudgets that select the set's pods, or NULL if the user may not
 * list them. The caller frees the array. */
cJSON *other_tools_budgets(struct other_tools *tools, const cJSON *set);

/* Warns if a GitOps tool will revert a change to the pod template of this live NeoSet. */
void other_tools_warn_of_gitops(struct ctl_server *server, const cJSON *set);
