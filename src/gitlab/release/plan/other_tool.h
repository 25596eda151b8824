/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether Flux or Argo CD still deploys an instance that a GitLabCore is about to take over. Such a tool
 * deletes the instance with its PVCs when its HelmRelease, Kustomization or Application is removed. The
 * controller may not read those, so it goes by the label or annotation with which the tool marks its objects.
 * The user removes that mark as the last step. No I/O. */
#pragma once

#include "gitlab/release/plan/objects.h"

/* A rendered object that exists already. */
struct existing_object {
    const struct release_object *rendered;
    const cJSON *live;
};

/* NULL if no object has a mark. Otherwise why the takeover waits, and the steps that end the wait. They cover
 * one mark in one namespace, so a later call may give further steps. The caller frees the text. */
char *other_tool_describe(const cJSON *core, const struct existing_object *objects, size_t count);
