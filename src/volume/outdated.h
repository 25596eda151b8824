/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a missing StatefulSet may be recreated from its manifest backup. A resize can die before its
 * delete, and the user may then upgrade, scale or uninstall the StatefulSet. So the pods and
 * ControllerRevisions that remain must prove that the backup is current and that the delete was an orphan
 * delete. An uninstall while the StatefulSet is absent leaves those behind, so its owner and its Service must
 * not have gone either. No I/O. */
#pragma once

#include "base/json.h"

/* What is left of the StatefulSet's installation. An object that could not be read does not count as gone. */
struct backup_remains {
    const cJSON *pods, *revisions; /* of the namespace */
    const cJSON *gone_owners;      /* array of UIDs, or NULL */
    bool lacks_service;
    bool is_our_delete; /* the caller has just made it, so the pods and revisions need to prove nothing */
};
/* Why the proof fails, or NULL. The caller frees the text. */
char *backup_why_outdated(const cJSON *backup, const struct backup_remains *remains);
/* Whether the backed-up StatefulSet had pods, and none of them remains. */
bool backup_has_lost_pods(const cJSON *backup, const cJSON *pods);
