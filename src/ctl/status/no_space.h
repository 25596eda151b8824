/* SPDX-License-Identifier: Apache-2.0
 *
 * Which PVC a container may have filled, according to a line of its output. The same error comes from
 * /dev/shm, an emptyDir and the container's own file system, and expanding a PVC helps with none of those. So
 * if the line names a file, that must be on a PVC. No I/O. */
#pragma once

#include "base/json.h"

#define NO_SPACE "No space left on device"

/* The names of the PVCs that the container can write files to. The caller frees the array. */
cJSON *no_space_writable_claims(const cJSON *pod, const char *container);

/* If the line has the error, adds the PVCs that it may be about to the array `claims`, each once. With the
 * PVC data-db-0 at /data:
 *
 *     write /data/wal: no space left on device                  adds data-db-0
 *     write /dev/shm/segment: no space left on device           adds nothing
 *     could not extend "base/5/16": No space left on device     adds each PVC that the container writes to */
void no_space_add_claims(const cJSON *pod, const char *container, const char *line, cJSON *claims);
