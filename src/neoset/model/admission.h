/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether changed labels or annotations change what admission adds to a pod, such as a mesh sidecar. It takes
 * three dry runs: with the old metadata, the new, and the old again. Values that differ between the first and
 * the third (random names, timestamps) are ignored. */
#pragma once

#include "base/json.h"

enum { ADMISSION_RUNS = 3 };

enum admission_state {
    ADMISSION_UNCHECKED,
    ADMISSION_FAILING, /* a dry run did not complete, and is retried */
    ADMISSION_HIDDEN,  /* a dry run was rejected, for example by a full quota */
    ADMISSION_SAME,
    ADMISSION_DIFFERS,
};

struct admission {
    enum admission_state state;
    const char *detail;    /* the field that differs, or the server's error; NULL if there is neither */
    int64_t since_boot_us; /* of ADMISSION_FAILING: the first failure in a row */
};

/* The spec of the admitted pod, and the labels and annotations that admission set. The caller frees it. */
cJSON *admission_result(const cJSON *sent, const cJSON *admitted);
/* Takes an array of ADMISSION_RUNS results. Returns the first field that differs, or NULL. The caller frees
 * it. */
char *admission_difference(const cJSON *results);
