/* SPDX-License-Identifier: Apache-2.0
 *
 * Decides which chart version a pass renders. No I/O. */
#pragma once

#include "gitlab/release/chart/charts.h"

/* A version whose text is empty is unknown. */
struct target {
    struct semver running;   /* status.version */
    struct semver next;      /* the version to render */
    struct semver goal;      /* where the install or upgrade ends */
    struct semver available; /* what an unattended type selects now */
    bool is_unattended;
    bool is_held;       /* a person must confirm that the batched migrations have finished */
    bool is_withdrawn;  /* the spec selects less than the hop that has begun */
    const char *reason; /* why spec.version cannot be followed, or NULL */
    char *message;      /* the caller frees it */
};

/* config_map: what versionRef names, or NULL. read_problem: why it could not be read, or NULL. */
struct target target_decide(const cJSON *core, const cJSON *config_map, const char *read_problem,
                            const struct chart_listing *listing);
/* The pass upgrades an installed release to `next`. */
bool target_is_hop(const struct target *target);
bool target_has_further_hop(const struct target *target);
/* The version of the hop that the status shows to be on hold, or NULL. */
const char *target_held_hop(const cJSON *core);
bool target_skips_batched_check(const cJSON *core);
