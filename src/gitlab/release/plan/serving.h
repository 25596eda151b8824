/* SPDX-License-Identifier: Apache-2.0
 *
 * What a GitLabCore's status says of its components' outages. The condition Serving tells people, and
 * status.outages tells the next leader, which has another journal. No I/O. */
#pragma once

#include "gitlab/release/plan/component.h"

/* The message of Serving, or NULL if no component is short. The caller frees it. */
char *serving_describe(const struct component *components, size_t count, bool *ret_has_incident);
/* status.outages, for a merge patch. The caller frees it. */
cJSON *serving_outages(const struct component *components, size_t count);
/* For a component that this process has not looked at: takes what the GitLabCore's status proves. */
void serving_inherit(struct component *component, const cJSON *core, const cJSON *live);
