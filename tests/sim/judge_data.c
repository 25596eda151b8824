/* SPDX-License-Identifier: Apache-2.0
 *
 * The rules that keep a database's data: a member goes only while those that stay are available (1), it does
 * not return on an older version (4), and it is not deleted while it starts (15). */
#include "judge_parts.h"

#include "control/step.h"
#include "kube/object.h"

#include <stdio.h>

/* --- removals ------------------------------------------------------------------------------------------- */

int judge_find_unavailable(const struct seen_set *set, const struct seen_spec *spec, int64_t since_us)
{
    for (int i = spec->start; i < spec->start + spec->replicas; i++)
        if (!set->pods[i].serving && set->pods[i].served_us <= MAX(since_us, 0))
            return i;
    return -1;
}

void judge_removal_order(struct judge *judge, const struct seen_set *set, int ordinal, int64_t since_us)
{
    int unavailable = -1;
    unsigned at = 0;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;) {
        if (ordinal >= spec->start && ordinal < spec->start + spec->replicas)
            continue;
        unavailable = spec->is_ordered ? judge_find_unavailable(set, spec, since_us) : -1;
        if (unavailable < 0)
            return;
    }
    if (unavailable >= 0)
        judge_break(judge, 1, "%s is scaled away under OrderedReady while %s-%d is missing or unavailable",
                    set->pods[ordinal].name, set_name(set->index), unavailable);
}

/* --- slow starts ---------------------------------------------------------------------------------------- */

/* A container that was patched, or any of a new pod, runs and is not ready. */
static bool is_starting(const cJSON *pod)
{
    const char *state = kube_object_annotation(pod, STEP_STATE_ANNOTATION);
    const cJSON *container = NULL;
    cJSON_ArrayForEach (container, json_path(pod, "status", "containerStatuses", NULL)) {
        CLEANUP_FREE char *quoted = xasprintf("\"%s\"", json_str(container, "name"));
        if (json_path(container, "state", "running", NULL) && !json_bool_or(container, "ready", false) &&
            (!state || strstr(state, quoted)))
            return true;
    }
    return false;
}

static bool has_ready_container(const cJSON *pod)
{
    const cJSON *container = NULL;
    cJSON_ArrayForEach (container, json_path(pod, "status", "containerStatuses", NULL))
        if (json_bool_or(container, "ready", false))
            return true;
    return false;
}

void judge_start_is_left_alone(struct judge *judge, const struct seen_pod *pod, int64_t since_us)
{
    if (pod->starting_us > 0 && pod->starting_us < since_us)
        judge_break(judge, 15, "%s is deleted while its updated container is starting", pod->name);
}

/* --- upgraded data -------------------------------------------------------------------------------------- */

static const char *claim_uid_of(struct judge *judge, const char *pod)
{
    CLEANUP_FREE char *name = xasprintf("data-%s", pod);
    return kube_object_uid(judge_find(judge, "", "persistentvolumeclaims", name));
}

void judge_take_data(struct judge *judge, const struct seen_set *set, struct seen_pod *pod, const cJSON *tree)
{
    if (!has_ready_container(tree))
        pod->container_ready_us = 0;
    else if (pod->container_ready_us == 0)
        pod->container_ready_us = judge_now_us(judge);
    if (!is_starting(tree))
        pod->starting_us = 0;
    else if (pod->starting_us < pod->created_us)
        pod->starting_us = judge_now_us(judge);
    const struct seen_status *status = seen_status_now(set);
    const char *claim = pod->serving && status ? claim_uid_of(judge, pod->name) : NULL;
    if (!claim || !status->proven)
        return;
    bool is_updated = str_equal(pod->revision, status->target) && !str_equal(pod->revision, status->stable);
    pod->member.upgraded_epoch = is_updated ? set->epoch : 0;
    snprintf(pod->member.upgraded_claim, sizeof(pod->member.upgraded_claim), "%s", claim);
}

/* A partition that holds the pod back wins, as in a StatefulSet. With a primary it may hold any ordinal. */
bool judge_may_be_held_back(const struct judge *judge, const struct seen_set *set, int ordinal,
                            int64_t since_us)
{
    unsigned at = 0;
    for (const struct seen_spec *spec; (spec = seen_spec_since(set, since_us, &at)) != NULL;)
        if (spec->fence > 0 &&
            (database_has_roles(&judge->world->draw->database) || ordinal - spec->start < spec->fence))
            return true;
    return false;
}

void judge_return_on_current(struct judge *judge, const struct seen_set *set, int ordinal,
                             const struct seen_status *at, int64_t since_us)
{
    const struct seen_pod *pod = &set->pods[ordinal];
    if (pod->member.upgraded_epoch == at->epoch && !str_equal(at->stable, at->target) &&
        str_equal(pod->member.upgraded_claim, claim_uid_of(judge, pod->name)) &&
        !judge_may_be_held_back(judge, set, ordinal, since_us))
        judge_break(judge, 4, "%s is created on %s, and its PVC has been used by %s", pod->name, at->stable,
                    at->target);
}
