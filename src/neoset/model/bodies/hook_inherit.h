/* SPDX-License-Identifier: Apache-2.0
 *
 * What a hook with fromContainer takes from the database's pod: its client, credentials and placement, but
 * nothing that touches the data or looks like a member. No I/O. */
#pragma once

#include "neoset/model/bodies/hook_pod.h"

/* Completes spec, whose only container has the hook's own fields. */
void hook_inherit(cJSON *spec, const struct cached_set *set, const struct hook_run *run,
                  const struct hook_target *target);
