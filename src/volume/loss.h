/* SPDX-License-Identifier: Apache-2.0
 *
 * The pods and PVCs that a StatefulSet has lost during its recreation. No I/O. */
#pragma once

#include "base/json.h"

/* The cluster after the recreation. */
struct loss_input {
    const cJSON *set, *backup;
    const cJSON *pods, *claims, *revisions;
    bool is_just_created; /* by this run, so nothing was lost later for another cause */
};

/* NULL if nothing was lost. The caller frees the text. */
char *loss_describe(const struct loss_input *input);
