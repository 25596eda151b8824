/* SPDX-License-Identifier: Apache-2.0
 *
 * Interprets the server-side dry run of a PVC expansion (README.md, Converge 3). A 403 has no causes. Unless
 * it names a policy or webhook, two more dry runs find the reason: one with the current size, and one with a
 * byte more. No I/O. */
#pragma once

#include "kube/client.h"

enum claim_check_verdict {
    CLAIM_CHECK_PASSED,
    CLAIM_CHECK_REFUSED,    /* 403: call claim_check_why() */
    CLAIM_CHECK_DENIED,     /* 403 from an admission policy or webhook, which the response names */
    CLAIM_CHECK_CONFLICT,   /* the PVC changed or is gone: read it and decide again */
    CLAIM_CHECK_LATER,      /* the API server is temporarily unavailable */
    CLAIM_CHECK_NOT_BOUND,  /* only a bound PVC can be expanded */
    CLAIM_CHECK_BAD_SIZE,   /* the API server rejects the size */
    CLAIM_CHECK_PERMISSION, /* RBAC does not allow patching PVCs */
    CLAIM_CHECK_QUOTA,      /* a ResourceQuota or LimitRange; may pass later */
    CLAIM_CHECK_EITHER,     /* the StorageClass, which is unreadable, or an exactly full quota */
};

enum claim_check_verdict claim_check_result(const struct kube_answer *answer);
/* same and more are the HTTP statuses of the two extra dry runs. class_is_known: the StorageClass was read
 * and allows expansion. */
enum claim_check_verdict claim_check_why(int same, int more, bool class_is_known);
/* The message that follows "claim NAME: ". */
const char *claim_check_text(enum claim_check_verdict verdict);
