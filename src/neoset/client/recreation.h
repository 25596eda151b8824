/* SPDX-License-Identifier: Apache-2.0
 *
 * Why a rollout recreates pods instead of updating them in place, for `status`, `why` and `undo`. The answer
 * is the planner's, as in `neosetctl plan`. But these commands send no dry runs, so they miss a reason that
 * only admission shows. No I/O. */
#pragma once

#include "neoset/client/forecast.h"

struct recreation {
    /* "pods are recreated: spec.containers[db].env changes", or NULL if they are kept. If no pod is left to
     * update, it describes the change from the current revision. */
    char *text;
    int pod_count; /* how many of the live pods are still to be recreated */
};

struct recreation recreation_forecast(const struct forecast_input *input);
