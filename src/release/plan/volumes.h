/* SPDX-License-Identifier: Apache-2.0
 *
 * Compares a release's PVCs with the sizes that its chart renders, as PVCs or as volumeClaimTemplates. The
 * states of an expansion and their wording are those of a NeoSet (volume/expansion.h). No I/O. */
#pragma once

#include "release/plan/objects.h"
#include "volume/survey.h"

/* Adds the PVCs of one PVC or StatefulSet of the plan. claims: all PVCs of its namespace. */
void volume_survey_add(struct volume_survey *survey, const struct object_set *plan,
                       const struct release_object *object, const cJSON *claims);

/* A PVC still requests the size of an expansion that failed or is unfinished, and the chart now renders less.
 */
bool volumes_need_lowering(const cJSON *desired_set, const cJSON *live_set, const cJSON *claims);

/* A set of the one object to apply instead of a rendered PVC whose live request stays, because it is larger,
 * the volume has the rendered size already, or the PVC is not Bound yet; else NULL. The caller drops the
 * reference. */
struct object_set *volumes_keep_request(const struct release_object *claim, const cJSON *live);
/* NULL, unless the chart lowers our own request below the PVC's capacity. The caller frees the sentence. */
char *volumes_why_shrink(const struct release_object *claim, const cJSON *live);
