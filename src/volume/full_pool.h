/* SPDX-License-Identifier: Apache-2.0
 *
 * An expansion for which the storage pool has no room. The driver then returns ResourceExhausted. To the
 * external-resizer that is no final error: it records only an Event, and retries the same size even after the
 * request is lowered. So a mistyped size must not reach a second PVC.
 *
 * Some drivers return the same code for a call that the cloud has throttled, and nothing tells the two apart.
 * So the error holds the other PVCs back, and is never a failure: only the user's timeout ends the wait. No
 * I/O. */
#pragma once

#include "volume/quantity.h"

/* An expansion that the storage controller has begun, and not finished. The strings are borrowed. */
struct pool_attempt {
    const char *uid, *capacity; /* of the PVC */
    const char *size;           /* NULL: there is no such expansion, and so the Events do not matter */
    int64_t since_us;           /* wall clock; 0: unknown */
};
struct pool_attempt pool_attempt_of(const cJSON *claim);

enum pool_verdict {
    POOL_NO_OBSTACLE,
    POOL_STUCK,        /* a larger size has failed: this PVC cannot get the wanted one, but others may */
    POOL_HOLDS_OTHERS, /* the wanted size has failed, or a smaller one: patch no other PVC to it */
};
/* events may be NULL, as when they cannot be listed. */
enum pool_verdict pool_judge(const struct pool_attempt *attempt, const struct quantity *wanted,
                             const cJSON *events);
/* The same for a PVC and a size from a manifest, which may be NULL. */
enum pool_verdict pool_judge_claim(const cJSON *claim, const cJSON *wanted, const cJSON *events);
/* "waits for ...", with both causes and the remedy, and without a final period. The caller frees it. */
char *pool_describe(const struct pool_attempt *attempt, enum pool_verdict verdict, const char *namespace);

/* The path that lists the Events of a namespace's failed expansions. The caller frees it. */
char *pool_events_path(const char *namespace);
