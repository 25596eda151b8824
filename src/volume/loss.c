/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/loss.h"

#include "base/buf.h"
#include "base/time_text.h"
#include "control/step.h"
#include "kube/object.h"
#include "kube/status.h"
#include "volume/backup.h"
#include "volume/replicas.h"
#include "volume/retention.h"

#include <inttypes.h>

/* The managedFields of a new object can be dated a moment before its creationTimestamp. Only older ones come
 * from a predecessor. */
#define ADMISSION_US (3 * US_PER_S)

enum { NAMED_MAX = 5 };

/* Whether a resize created this StatefulSet, and not another client. A resize's has the step annotation at
 * first. Later it has the managedFields of its predecessor, which are older than the object itself. */
static bool is_from_backup(const cJSON *set)
{
    JSON_EACH (entry, json_get(set, "metadata", "managedFields")) {
        int64_t written_us = 0;
        if (kube_read_time(entry, "time", &written_us) &&
            written_us < kube_object_created_us(set) - ADMISSION_US)
            return true;
    }
    return kube_object_annotation(set, STEP_ANNOTATION) != NULL;
}

static bool is_replica(const cJSON *set, const char *name)
{
    const char *dash = strrchr(name, '-');
    return dash && replicas_include(set, strtoll(dash + 1, NULL, 10));
}

static bool remains(const cJSON *objects, const cJSON *was)
{
    const cJSON *object = kube_object_find(objects, was->string);
    return str_equal(kube_object_uid(object), json_str(was, "uid")) && !kube_object_is_deleting(object);
}

/* Whether replaced pods are explained by a new pod template, and so are no loss. The old revision must still
 * exist: if it is gone, a tool has pruned it together with the pods. */
static bool is_rollout(const struct loss_input *input)
{
    const cJSON *old = backup_manifest(input->backup);
    return !json_equal(json_get(input->set, "spec", "template"), json_get(old, "spec", "template")) &&
           kube_object_find(input->revisions, json_str(old, "status", "updateRevision"));
}

/* is_ours: the StatefulSet was created from the backup. It then has fewer replicas only if a user asked for
 * that, so a pod beyond them is no loss. If another client created it with fewer replicas, that pod is
 * one. */
static bool is_pod_lost(const struct loss_input *input, const cJSON *was, bool is_ours)
{
    if (!is_replica(input->set, was->string))
        return !is_ours;
    return (!is_ours || input->is_just_created) && !remains(input->pods, was) && !is_rollout(input);
}

static bool is_claim_lost(const struct loss_input *input, const cJSON *was, bool is_ours)
{
    return !remains(input->claims, was) && (!is_ours || is_replica(input->set, was->string));
}

/* "2 of 3 pods (db-1, db-2)", or NULL. */
static char *count_lost(const struct loss_input *input, const cJSON *before, const char *noun, bool is_ours,
                        bool (*is_lost)(const struct loss_input *, const cJSON *, bool))
{
    CLEANUP_BUF struct buf names = BUF_INIT(SIZE_MAX);
    int count = 0;
    JSON_EACH (was, before)
        if (is_lost(input, was, is_ours) && ++count <= NAMED_MAX)
            buf_addf(&names, "%s%s", count > 1 ? ", " : "", was->string);
    if (count == 0)
        return NULL;
    return xasprintf("%d of %d %s (%s%s)", count, cJSON_GetArraySize(before), noun, buf_text(&names),
                     count > NAMED_MAX ? ", ..." : "");
}

char *loss_describe(const struct loss_input *input)
{
    const char *name = kube_object_name(input->set);
    bool is_ours = input->is_just_created || is_from_backup(input->set);
    CLEANUP_JSON cJSON *old_pods = backup_pods(input->backup), *old_claims = backup_claims(input->backup);
    CLEANUP_FREE char *pods = count_lost(input, old_pods, "pods", is_ours, is_pod_lost);
    CLEANUP_FREE char *claims = count_lost(input, old_claims, "PVCs", is_ours, is_claim_lost);
    if (!pods && !claims)
        return NULL;
    CLEANUP_FREE char *lost = xasprintf("%s%s%s", pods ?: "", pods && claims ? " and " : "", claims ?: "");
    if (is_ours)
        return xasprintf("StatefulSet %s was absent during its resize, and it lost %s", name, lost);
    bool may_lose_claims =
        pods && retention_is_needed(input->set) && !retention_holds_any(input->claims, name);
    return xasprintf("another client created StatefulSet %s during its resize, and it lost %s%s. It now has "
                     "replicas: %" PRId64,
                     name, lost,
                     may_lose_claims ? "; check the pods' PVCs, because whenScaled is Delete" : "",
                     replicas_of(input->set));
}
