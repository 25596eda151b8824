/* SPDX-License-Identifier: Apache-2.0
 *
 * The controller's planner, run on listed objects. Its steps are never sent. Only the files of this folder
 * use this. */
#pragma once

#include "neoset/client/forecast.h"
#include "neoset/plan/preview.h"

struct rehearsal {
    const struct forecast_input *input;
    struct pod_warnings warnings; /* those that the planner asked for last */
    struct plan plan;             /* observed and classified; with set->problem, only observed */
    struct neoset_snapshot snapshot;
    struct neoset_decision decision;
    struct intern *pool;
    struct cached_set *set;
    struct observations *observed;
    struct cached_pod **pods;
    struct cached_claim **claims; /* by name */
    struct cached_revision **revisions;
    struct template_diff diff;   /* see rehearsal_classify_templates() */
    struct rehearsal *next_peer; /* the other NeoSets of its order, once the planner has asked for them */
};

/* Runs up to the point where the rollout of the new spec has begun. The rehearsal must not move afterwards.
 */
void rehearsal_begin(struct rehearsal *rehearsal, const struct forecast_input *input);
/* The same, but only observes the pods as they are now, under the stored status. */
void rehearsal_observe(struct rehearsal *rehearsal, const cJSON *set, const cJSON *pods,
                       const cJSON *revisions, int64_t wall_us);
void rehearsal_done(struct rehearsal *rehearsal);
#define CLEANUP_REHEARSAL __attribute__((cleanup(rehearsal_done)))

struct cached_claim *rehearsal_claim(const struct rehearsal *rehearsal, const char *name);
/* What the update from the current revision does to a pod, as far as the two templates show. It is for when
 * no such pod exists. The result borrows from the rehearsal. */
struct pod_change rehearsal_classify_templates(struct rehearsal *rehearsal);
/* Sends the dry runs that the planner has asked for. If there were any, discards its decision and returns
 * true: ask it again. Clears snapshot.can_dry_run if one was not possible. */
bool rehearsal_answer(struct rehearsal *rehearsal);
