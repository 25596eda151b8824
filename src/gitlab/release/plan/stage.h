/* SPDX-License-Identifier: Apache-2.0
 *
 * The stages of one upgrade hop, and what each applies (deploy/docs/reference/gitlabcore-upgrades.md). No
 * I/O. */
#pragma once

#include "gitlab/release/plan/objects.h"

enum upgrade_stage {
    STAGE_DEPENDENCIES,
    STAGE_PRE_MIGRATIONS,
    STAGE_SIDEKIQ,
    STAGE_WEBSERVICE,
    STAGE_POST_MIGRATIONS,
    STAGE_RESTART,
    STAGE_BATCHED_MIGRATIONS,
    STAGE_FINISH, /* applies the chart as rendered, like every pass outside an upgrade */
};

struct stage_info {
    const char *name;   /* status.upgrade.stage */
    const char *reason; /* of the Progressing condition */
    const char *activity;
};
const struct stage_info *stage_info(enum upgrade_stage stage);

/* status.upgrade describes the hop to this chart. */
bool stage_has_begun(const cJSON *core, const struct object_set *chart);
/* The stage in status.upgrade, or -1. */
int stage_recorded(const cJSON *core);
/* The stage that the hop to this chart has reached, else its first one. */
enum upgrade_stage stage_current(const cJSON *core, const struct object_set *chart);
enum upgrade_stage stage_after(enum upgrade_stage stage, const cJSON *core, const struct object_set *chart);
/* What to apply. Sidekiq and webservice come from `previous` until their stage; if it is NULL they are left
 * alone. The caller drops the reference. */
struct object_set *stage_objects(enum upgrade_stage stage, const cJSON *core, const struct object_set *chart,
                                 const struct object_set *previous);
/* status.upgrade has a stage that leaves objects of this role on the previous chart. */
bool stage_holds_back(const cJSON *core, enum object_role role);
/* The stage ends only when this object of stage_objects() has completed or rolled out. */
bool stage_awaits(enum upgrade_stage stage, const struct release_object *object);
/* The hop ran migrations, and nothing checked or waived the batched ones. */
bool stage_leaves_unchecked(const cJSON *core, const struct object_set *chart);
