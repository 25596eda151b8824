/* SPDX-License-Identifier: Apache-2.0
 *
 * What an edit changed, in few enough words for a cell of a spreadsheet. change.h has the full list of
 * fields.
 *
 * Example: an edit changes 14 fields. In brief, it has the images "image 1 -> 2", the hooks "added the hooks
 * beforeUpdate and afterUpdate", and the fields "env and resources". */
#pragma once

#include "audit/join/operation.h"

/* Each text is NULL if the edit changed nothing of that sort. */
struct brief_change {
    const char *images; /* "image 1 -> 2, and image 5 -> 6 of container exporter" */
    const char *hooks;  /* a whole clause: "removed the hook afterUpdate" */
    const char *fields; /* all others: "spec.minReadySeconds: 0 → 2", or "env, resources and volumes" */
};

/* The texts are in the arena. */
struct brief_change brief_of_operation(const struct whole_operation *operation, struct arena *arena);
