/* SPDX-License-Identifier: Apache-2.0
 *
 * The status fields in which a rollout stores its decisions. control/status_fields.h declares them. Only a
 * journaled `advance` step writes them. No I/O. */
#pragma once

#include "base/json.h"
#include "control/status_fields.h"
#include "neoset/model/cache/hook_status.h"
#include "neoset/model/cache/ordinals.h"

#define ROLLOUT_TYPE_TEXT char * /* NULL if absent or empty */
#define ROLLOUT_TYPE_FLAG bool
#define ROLLOUT_TYPE_NUMBER int
#define ROLLOUT_TYPE_ORDINALS struct ordinals
#define ROLLOUT_TYPE_REVISIONS struct own_revisions
#define ROLLOUT_TYPE_OBJECT cJSON * /* NULL if absent */
#define ROLLOUT_TYPE_HOOKS struct hook_runs

/* The values of status.coldStart. */
#define COLD_START_ALLOWED "Allowed"
#define COLD_START_DUE "Due"
#define COLD_START_REFUSED "Refused"

struct rollout_status {
    bool present; /* status names an update revision */
#define X(type, member, key) ROLLOUT_TYPE_##type member;
    NEOSET_ROLLOUT_FIELDS(X)
#undef X
};

/* The rollout has selected the pod, which has yet to become available on the update revision. */
static inline bool rollout_status_is_updating(const struct rollout_status *rollout, int ordinal)
{
    return ordinals_has(&rollout->selected, ordinal) && !ordinals_has(&rollout->done, ordinal);
}

/* The member may have run the update revision, or is about to. */
static inline bool rollout_status_is_cleared(const struct rollout_status *rollout, int ordinal)
{
    return (ordinals_has(&rollout->selected, ordinal) || ordinals_has(&rollout->scaled_away, ordinal)) &&
           !own_revision_of(&rollout->own, ordinal);
}

void rollout_status_read(struct rollout_status *ret, const cJSON *status);
void rollout_status_copy(struct rollout_status *to, const struct rollout_status *from);
/* The key of the first field that b changes, or NULL. */
const char *rollout_status_difference(const struct rollout_status *a, const struct rollout_status *b);
bool rollout_status_equal(const struct rollout_status *a, const struct rollout_status *b);
/* The members of status for an `advance` step. The caller frees them. */
cJSON *rollout_status_json(const struct rollout_status *rollout);
/* Adds a null for each field that a merge patch with these members must remove from `stored`. */
void rollout_status_add_removals(cJSON *status, const struct rollout_status *stored);
void rollout_status_done(struct rollout_status *rollout);
