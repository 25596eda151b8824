/* SPDX-License-Identifier: Apache-2.0
 *
 * How the controller's planner classifies the pods of a NeoSet, for the commands and Bridge. It goes by the
 * stored status and the pods' own timestamps, so it lacks what only the controller has seen. No I/O. */
#pragma once

#include "neoset/model/rules/health.h"

struct standing {
    int ordinal;
    const struct cached_pod *pod; /* NULL if it is missing */
    const char *member;           /* its state in the rollout, such as "Cleared"; static; NULL outside one */
    const char *health;           /* of a live pod: health_text(), or "NodeLost"; otherwise NULL */
    char *hold;                   /* when a lasting hold on its update ends: "once ..."; or NULL */
    char *settling;               /* why a pod that is ready may not be available yet, or NULL */
    char *crash;                  /* how the status words its crash loop, or NULL */
    bool is_broken, is_starting, is_on_lost_node;
    bool is_crashing; /* since its last update; between two crashes it is not broken, and may be Ready */
    bool is_ready;    /* by the NeoSet's `readiness`, and at least one pod is Ready */
    bool is_primary;
    bool is_postponed;       /* by its beforeUpdate hook */
    bool is_held;            /* by the partition */
    bool is_queued;          /* behind currentPartition */
    bool is_healthy;         /* it serves, so taking it down would be a disruption */
    const char *unavailable; /* why it is not available, such as "is not Ready"; static; or NULL */
    /* Why it cannot be relied on to serve while another pod is stopped, or NULL. That is `unavailable`, or
     * else another controller's closed readiness gate, behind which a pod can be available but not Ready. */
    const char *down;
};

struct standings {
    struct standing *items; /* the desired ordinals and every other pod, by ordinal */
    size_t count;
    int available;               /* desired pods */
    bool is_updating;            /* the update of a pod has begun, and is not done */
    bool lacks_primary;          /* the NeoSet needs a primary, and no healthy pod is one */
    struct rehearsal *rehearsal; /* owns the pods */
};

/* pods is an array, which may hold other pods too. So is revisions; if it is NULL, `health` and `hold` may
 * lack detail. A NeoSet without a name, namespace or UID has no
 * standings. */
void standings_make(const cJSON *object, const cJSON *pods, const cJSON *revisions, int64_t now_us,
                    struct standings *ret);
void standings_done(struct standings *standings);
#define CLEANUP_STANDINGS __attribute__((cleanup(standings_done)))
/* Never NULL: an ordinal that is neither desired nor has a pod "does not exist". */
const struct standing *standings_find(const struct standings *standings, int64_t ordinal);
