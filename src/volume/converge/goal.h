/* SPDX-License-Identifier: Apache-2.0
 *
 * The goal of a resize as one journal line, from which `neosetctl continue` resumes: "data=2Gi", or "data=2Gi
 * (allow-degraded; wait-for-filesystem)". No I/O. */
#pragma once

#include "base/buf.h"
#include "base/json.h"

struct converge_goal {
    char *sizes; /* as recreate_sizes_text() prints them */
    bool waits_for_file_system;
    bool allows_unready;
    bool recovers;
};

/* The caller frees the text. */
char *converge_goal_text(const struct converge_goal *goal);
/* Ignores unknown words, which a newer release may have written. */
void converge_goal_read(const char *text, struct converge_goal *ret);
void converge_goal_done(struct converge_goal *goal);
/* Whether the StatefulSet's templates have at least the sizes in the text. set may be NULL. */
bool converge_goal_is_met(const char *text, const cJSON *set);
