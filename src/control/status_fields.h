/* SPDX-License-Identifier: Apache-2.0
 *
 * The status fields that a reconciler reads back to decide. Only a journaled step may write them. */
#pragma once

#include "kube/resource.h"

/* Those of a NeoSet: X(type, member of struct rollout_status, key).
 *
 * The last release's CRD has all of these. It would prune a new one while the controller is upgraded, and the
 * write of that field would then repeat for ever. */
#define NEOSET_ROLLOUT_FIELDS(X)                                                                             \
    X(TEXT, current_revision, "currentRevisionName")                                                         \
    /* Whether all pods have ever been available on the current revision. Until then there is no canary. */  \
    X(FLAG, current_was_available, "currentRevisionProven")                                                  \
    X(TEXT, update_revision, "updateRevisionName")                                                           \
    /* Decreases to the partition in the spec, one batch at a time. */                                       \
    X(NUMBER, current_partition, "currentPartition")                                                         \
    X(NUMBER, collision_count, "collisionCount")                                                             \
    /* Pods that have become available on the update revision. */                                            \
    X(ORDINALS, done, "doneOrdinals")                                                                        \
    /* Pods selected for update since the last completed rollout. */                                         \
    X(ORDINALS, selected, "leftStableOrdinals")                                                              \
    /* Selected pods that another controller's readiness gate already kept from being Ready. */              \
    X(ORDINALS, gated, "gatedOrdinals")                                                                      \
    /* Selected pods that were scaled away and left a PVC. Absent while it is empty. */                      \
    X(ORDINALS, scaled_away, "scaledAwayOrdinals")                                                           \
    /* Members of those two lists that are not cleared (plan/member.h). Absent while it is empty. */         \
    X(REVISIONS, own, "ownRevisions")                                                                        \
    /* The highest ordinals.start since there last was no pod to remove; -1 if absent. */                    \
    X(NUMBER, previous_start, "previousStart")                                                               \
    /* Whether members may start on the update revision after a stop (plan/classify/cold_start.c). */        \
    X(TEXT, cold_start, "coldStart")                                                                         \
    /* When the template returned to the update revision, until that ControllerRevision records it. */       \
    X(TEXT, reused_time, NEOSET_REUSED_TIME_FIELD)                                                           \
    /* Absent while it is empty. */                                                                          \
    X(HOOKS, hooks, "hooks")                                                                                 \
    /* Pods that beforeUpdate sent to the end of the order. Absent while it is empty. */                     \
    X(ORDINALS, postponed, "postponedOrdinals")                                                              \
    /* The partition and the primaries at that time. */                                                      \
    X(TEXT, postponed_under, "postponedUnder")                                                               \
    /* Absent outside a rollout. */                                                                          \
    X(OBJECT, turn, "turn")                                                                                  \
    /* The changes that this rollout shares with earlier NeoSets (model/rules/shared_change.h). */           \
    X(OBJECT, shared_changes, "sharedChanges")                                                               \
    X(TEXT, current_image, "currentImage")                                                                   \
    X(TEXT, target_image, "targetImage")

#define NEOSET_REUSED_TIME_FIELD "revisionReusedTime"

/* Fields of each item of status.hooks that a stored status may lack. */
#define NEOSET_FIRST_ATTEMPT_FIELD "firstAttempt"
#define NEOSET_FAILED_GENERATION_FIELD "failedGeneration"

bool status_field_decides(enum kube_resource resource, const char *field);
