/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a missing StatefulSet may be recreated from its manifest backup. A resize can die before its
 * delete, and the user may then upgrade, scale or uninstall the StatefulSet. So the pods and
 * ControllerRevisions that remain must prove that the backup is current and that the delete was an orphan
 * delete. No I/O. */
#pragma once

#include "base/json.h"

/* Why the proof fails, or NULL. pods and revisions are those of the namespace. The caller frees the text. */
char *backup_why_outdated(const cJSON *backup, const cJSON *pods, const cJSON *revisions);
/* Whether the backed-up StatefulSet had pods, and none of them remains. */
bool backup_has_lost_pods(const cJSON *backup, const cJSON *pods);
