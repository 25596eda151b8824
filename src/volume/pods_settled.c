/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/pods_settled.h"

#include "base/time_text.h"
#include "kube/object.h"
#include "kube/status.h"
#include "volume/replicas.h"

#include <inttypes.h>

/* The minimum age of a pod. The garbage collector deletes, instead of orphaning, a pod that it has not seen
 * when the owner is deleted. It was measured to lag by up to a few seconds. */
#define YOUNGEST_US (5 * US_PER_S)
#define FRESH_US (2 * US_PER_S)
enum { OUTDATED_MAX = 3 };

/* The pod's ordinal minus spec.ordinals.start. A name without an ordinal is above every partition. */
static int64_t index_of(const struct pods_settled_input *input, const cJSON *pod)
{
    const char *dash = strrchr(kube_object_name(pod), '-');
    if (!dash || !dash[1] || dash[1 + strspn(dash + 1, "0123456789")] != '\0')
        return INT64_MAX;
    return strtoll(dash + 1, NULL, 10) - replicas_first_ordinal(input->set);
}

static bool runs_another(const struct pods_settled_input *input, const cJSON *pod)
{
    return input->revision && index_of(input, pod) >= input->partition &&
           !str_equal(kube_object_label(pod, KUBE_REVISION_LABEL), input->revision);
}

char *pods_too_young_phrase(const cJSON *pod, int64_t now_us)
{
    int64_t created_us = kube_object_created_us(pod);
    if (created_us < 0 || now_us - created_us < YOUNGEST_US)
        return xasprintf("%s is less than five seconds old", kube_object_name(pod));
    return NULL;
}

/* Why this pod is not settled, or NULL. */
static char *pod_phrase(const struct pods_settled_input *input, const cJSON *pod)
{
    const char *name = kube_object_name(pod);
    if (kube_object_is_deleting(pod))
        return xasprintf("%s is terminating", name);
    const char *carries = kube_object_label(pod, KUBE_REVISION_LABEL);
    if (runs_another(input, pod))
        return xasprintf("%s runs %s, not %s: wait for the rollout to finish", name, carries ?: "no revision",
                         input->revision);
    if (!input->allows_unready && !kube_object_condition_is_true(pod, "Ready"))
        return xasprintf("%s is not ready", name);
    return pods_too_young_phrase(pod, input->now_us);
}

char *pods_unsettled_phrase(const struct pods_settled_input *input)
{
    const char *uid = kube_object_uid(input->set);
    const char *kind = json_str(input->set, "kind");
    if (!kube_status_is_current(input->set))
        return xasprintf("the controller has not observed the latest generation of the %s yet",
                         kind ?: "set");
    int64_t wanted = replicas_of(input->set);
    int64_t there = 0;
    JSON_EACH (pod, input->pods) {
        if (!kube_object_name(pod) || !kube_object_is_controlled_by(pod, uid))
            continue;
        there++;
        char *phrase = pod_phrase(input, pod);
        if (phrase)
            return phrase;
    }
    return there == wanted ? NULL : xasprintf("%" PRId64 " of %" PRId64 " pods exist", there, wanted);
}

bool pods_list_is_stale(int64_t asked_us, int64_t now_us, int *times)
{
    return now_us - asked_us > FRESH_US && ++*times <= OUTDATED_MAX;
}

int pods_count_owned(const cJSON *pods, const char *uid)
{
    int count = 0;
    JSON_EACH (pod, pods)
        count += kube_object_is_owned_by(pod, uid);
    return count;
}
