/* SPDX-License-Identifier: Apache-2.0
 *
 * A private temporary folder that goes with this process, however that ends. */
#pragma once

#include "base/error.h"

struct scratch {
    char *path;    /* NULL: none */
    int pid, pipe; /* of the process that removes it once every holder has closed the pipe */
};

/* TMPDIR, or else /tmp. */
const char *scratch_parent(void);
/* In that folder. Programs that this process starts keep the folder until they exit too. */
int scratch_make(struct scratch *ret, struct error **err);
/* Returns when the folder is gone. */
void scratch_done(struct scratch *scratch);
