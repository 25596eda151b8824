/* SPDX-License-Identifier: Apache-2.0
 *
 * The waits that a NeoSet keeps in the journal, so that deadlines and counts survive a restart. Their names
 * are stored and never change. JOURNAL_WAIT_FAILED is one too. */
#pragma once

#include "base/time_text.h"
#include "neoset/model/cache/object.h"

#define WAIT_READY "ready"              /* an updated or new pod becomes available */
#define WAIT_PREFETCH "prefetch"        /* a prefetch pod pulls its images */
#define WAIT_RESIZE "resize-pod"        /* the kubelet applies new CPU or memory values */
#define WAIT_EXPANSION "grow"           /* the storage driver responds to the first PVC expansion */
#define WAIT_DRIVER "storage-driver"    /* it finishes the expansions */
#define WAIT_RETRY "retry"              /* the back-off before a failed pod is recreated */
#define WAIT_RETRIES_USED "retried-out" /* open while an earlier leader has used up the recreations */
#define WAIT_HOOK "hook"                /* a hook pod runs */
#define WAIT_PRIMARY "primary"          /* a Ready pod gets the primary's label */
#define WAIT_SWITCHOVER "switchover"    /* a pod loses that label */
#define WAIT_TURN "turn"                /* the other NeoSets of its group allow an update */
#define WAIT_BUDGET "disruption-budget" /* the PodDisruptionBudget allows a disruption */

enum { RETRIES_MAX = 3 };

/* The wait that stays open once a pod was recreated count times, from 1 to RETRIES_MAX. */
static inline const char *wait_retried(int count)
{
    static const char *const names[RETRIES_MAX] = {"retried-1", "retried-2", "retried-3"};
    PRE(count >= 1 && count <= RETRIES_MAX);
    return names[count - 1];
}

/* The reverse. 0 for any other wait. */
static inline int wait_retry_count(const char *action)
{
    int count = RETRIES_MAX;
    while (count > 0 && !str_equal(action, wait_retried(count)))
        count--;
    return count;
}

/* The length of WAIT_READY: readinessTimeoutSeconds, plus the time that each replaced container may take to
 * stop. */
static inline int64_t wait_ready_limit_us(const struct neoset_spec *spec, const struct cached_pod *pod)
{
    int64_t replaced = pod->state ? pod->state->container_count : 0;
    return (spec->readiness_timeout_seconds + replaced * pod->grace_seconds) * US_PER_S;
}
