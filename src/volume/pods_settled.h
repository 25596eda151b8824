/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a workload's pods are settled enough to orphan them (README.md, Converge 5). It checks the pods
 * themselves, because the status of a StatefulSet that was just recreated looks settled too early. No I/O. */
#pragma once

#include "base/json.h"

struct pods_settled_input {
    const cJSON *set;     /* the owner of the pods: a StatefulSet or a NeoSet */
    const cJSON *pods;    /* an array; pods of other owners are ignored */
    const char *revision; /* the revision label that pods must have; NULL: any */
    int64_t partition;    /* pods below it, counted from the first ordinal, may have another */
    bool allows_unready;  /* pods need not be ready */
    int64_t now_us;       /* by the server's clock */
};

/* NULL if the pods are settled, else what to wait for. The caller frees it. */
char *pods_unsettled_phrase(const struct pods_settled_input *input);
/* NULL if the garbage collector surely knows the pod, else what to wait for. The caller frees it. */
char *pods_too_young_phrase(const cJSON *pod, int64_t now_us);
/* Whether a pod list requested at asked_us (boot clock) is too old to delete the owner. The garbage collector
 * may not know of a pod created since, and would then delete it as a dependent of a missing owner. Returns
 * true only a few times, counted in *times, because a slow API server gives no fresher list. */
bool pods_list_is_stale(int64_t asked_us, int64_t now_us, int *times);
/* Counts the pods that have an ownerReference to uid. */
int pods_count_owned(const cJSON *pods, const char *uid);
