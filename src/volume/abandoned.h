/* SPDX-License-Identifier: Apache-2.0
 *
 * The reconciler for abandoned resizes. A resize backs a StatefulSet up in a ControllerRevision, deletes it
 * with cascade=orphan and recreates it. If the StatefulSet stays missing, this recreates it from the backup,
 * unless that is outdated (outdated.h). It deletes the backup of a StatefulSet that has changed since.
 * It needs no earlier journal, never deletes a StatefulSet, and ignores one that a NeoSet adopted. */
#pragma once

#include "control/manager/manager.h"

struct abandoned;

/* after_us: how long a StatefulSet may be missing; 0 turns recovery off. The manager owns the result. */
struct abandoned *abandoned_add(struct manager *manager, int64_t after_us);
/* Another reconciler, which is offered each backup first. */
struct abandoned_taker {
    bool (*takes_backup)(void *context, const cJSON *backup); /* true: it resumes that resize itself */
    void (*sees_claim)(void *context, const cJSON *claim);
    void *context;
};
void abandoned_offer_to(struct abandoned *abandoned, struct abandoned_taker taker);

/* It has no watch of its own: pass it the events of a ControllerRevision watch. mark numbers the latest list.
 */
void abandoned_seen(struct abandoned *abandoned, const cJSON *revision, uint32_t mark);
void abandoned_gone(struct abandoned *abandoned, const cJSON *revision);
/* The list with this mark has ended; forgets the backups that were not in it. */
void abandoned_sweep(struct abandoned *abandoned, uint32_t mark);
/* A resize that ended before its backup shows only on the PVCs (retention.h). */
void abandoned_claim_seen(const struct abandoned *abandoned, const cJSON *claim);
