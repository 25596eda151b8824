/* SPDX-License-Identifier: Apache-2.0
 *
 * For `why`: finds the containers that keep exiting or are not ready, and have printed "No space left on
 * device" about a PVC (no_space.h). A PVC's status does not show that it is full.
 * No other part of a log or termination message is kept, because those
 * can hold secrets. A log or an object that the user may not read is skipped in silence. */
#pragma once

#include "ctl/shared/server.h"

struct full_disk {
    char *cause;  /* about the first such container, without a final period; NULL if there is none */
    char *next;   /* the command that expands its PVC; NULL if that is under way */
    cJSON *notes; /* sentences about each container, and about a PVC that cannot be expanded */
};
void full_disk_done(struct full_disk *disk);

/* set is a StatefulSet or a NeoSet. Pods that are not its own are skipped. */
struct full_disk full_disk_find(struct ctl_server *server, const cJSON *set, const cJSON *pods);

/* status is an entry of a pod's container statuses. */
bool full_disk_keeps_exiting(const cJSON *status, int64_t now_us);
