/* SPDX-License-Identifier: Apache-2.0
 *
 * The goal of a resize as one journal line, from which `neosetctl continue` resumes: "data=2Gi", or "data=2Gi
 * (allow-degraded; wait-for-filesystem)", or "data=2Gi,(expand)". No I/O. */
#pragma once

#include "base/buf.h"
#include "base/json.h"

struct converge_goal {
    char *sizes;                /* as recreate_sizes_text() prints them */
    bool waits_for_file_system; /* finish only when every PVC has its capacity */
    bool allows_unready;        /* pods need not be ready (a full disk may be why) */
    bool only_expands; /* write only PVCs; `sizes` may then omit claim templates, whose PVCs are left alone */
    bool recovers;     /* undo a failed expansion: requests may be lowered */
    bool names_claims; /* with only_expands: `sizes` has the names of PVCs, not of claim templates */
};

/* The caller frees the text. */
char *converge_goal_text(const struct converge_goal *goal);
/* Ignores unknown words, which a newer release may have written. */
void converge_goal_read(const char *text, struct converge_goal *ret);
/* Whether the text is that of `resize expand`. */
bool converge_goal_only_expands(const char *text);
void converge_goal_done(struct converge_goal *goal);
#define CLEANUP_GOAL __attribute__((cleanup(converge_goal_done)))
/* Whether the StatefulSet's templates have at least the sizes in the text. set may be NULL. */
bool converge_goal_is_met(const char *text, const cJSON *set);

/* Whether the operation with this "from" (which names a uid) began on this StatefulSet. Both may be NULL. */
bool converge_goal_is_of(const char *come_from, const cJSON *set);
/* Records in an operation's detail what is deployed, without any contents of the pod template. */
void converge_goal_note_set(cJSON *detail, const cJSON *set);
/* Whether that StatefulSet may have got another pod template since, or declares other sizes (deploy/sizes.h).
 * False if the detail has no such record, as before release 0.7. */
bool converge_goal_is_outdated(const cJSON *detail, const cJSON *set);
