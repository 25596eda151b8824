/* SPDX-License-Identifier: Apache-2.0
 *
 * What a user must do when the chart changes an immutable field of a StatefulSet. The controller deletes
 * neither the StatefulSet nor its pods for that. No I/O. The caller frees the texts. */
#pragma once

#include "base/json.h"

bool statefulset_changes_selector(const cJSON *desired, const cJSON *live);
/* NULL if a recreated StatefulSet would mount all PVCs of the live one. Otherwise sentences that warn of
 * that, and none of the commands below may be advised. */
char *statefulset_describe_lost_claims(const cJSON *desired, const cJSON *live);
/* The command after which the controller recreates the StatefulSet on the same PVCs. */
char *statefulset_deletion(const cJSON *live);
/* The command that must follow it, or NULL if the new StatefulSet adopts the pods. */
char *statefulset_pod_deletion(const cJSON *desired, const cJSON *live);
/* Both commands in a text that continues a sentence: "run `kubectl ...". */
char *statefulset_recreation_steps(const cJSON *desired, const cJSON *live);
/* Sentences about the orphaned pods that have the names of this StatefulSet's pods, and that it cannot adopt.
 * NULL if there are none. pods: those of the namespace. selected: those that its selector matches. */
char *statefulset_describe_pods_in_way(const cJSON *live, const cJSON *pods, const cJSON *selected);
