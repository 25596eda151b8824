/* SPDX-License-Identifier: Apache-2.0
 *
 * The planner for `neosetctl plan`. The facts and the classification may be asked directly. Each function
 * here leaves its steps and dry runs in the decision, and nobody sends those steps. */
#pragma once

#include "neoset/plan/classify/classify.h"

/* Observes and classifies; with set->problem, only observes. Release it with plan_done(). */
void preview_begin(struct plan *plan, const struct neoset_snapshot *snapshot, struct neoset_decision *out);
/* Discards the decision and the message, so that the next question starts afresh. */
void preview_forget(struct plan *plan);

/* Each asks for the dry runs that the controller would. Answer them and ask again, until none is left. False
 * if plan->message says that the API server rejects the write. */
bool preview_template(struct plan *plan);
bool preview_update(struct plan *plan, const struct slot *slot);
bool preview_removal(struct plan *plan, const struct slot *slot);
void preview_new_pod(struct plan *plan);
/* The next expansions of PVCs. */
void preview_volumes(struct plan *plan);

/* The batches that act/rollout.c and classify/progress.c form if every pod becomes available. */
struct preview_batches {
    int number;
    int room;      /* how many more pods of this batch may leave service */
    int partition; /* currentPartition during this batch; starts as that of plan->next */
};
/* Puts the next pod into a batch, and returns whether it is the canary. */
bool preview_add_to_batch(const struct plan *plan, struct preview_batches *batches, const struct slot *slot,
                          bool takes_room);
