/* SPDX-License-Identifier: Apache-2.0
 *
 * What the health of a pod allows and demands, in coupled worlds: a remedy is prompt (27), a recovery is left
 * alone (28), and Ready means served (29). A pod's health is read from the pod, with none of the product's
 * code. */
#include "judge_parts.h"

#include "plants.h"

#include "kube/object.h"

#define PROMPT_US (15 * US_PER_S)
/* What a hung primary gets on top of that, beside a Ready pod. */
#define FAILOVER_US (30 * US_PER_S)
/* After a controller's death, another one leads within this time. */
#define TAKEOVER_US (45 * US_PER_S)

static int completion_of(const struct seen_set *set, const char *revision)
{
    int position = 0;
    while (position < set->stable_name_count && !str_equal(set->stable_names[position], revision))
        position++;
    return position;
}

bool judge_is_rollback(const struct seen_set *set, const char *from, const char *to)
{
    return completion_of(set, to) < completion_of(set, from);
}

static bool has_ready_pod(const struct seen_set *set)
{
    for (int i = 0; i < POD_ORDINALS_MAX; i++)
        if (set->pods[i].there && set->pods[i].ours && !set->pods[i].deleting && set->pods[i].ready)
            return true;
    return false;
}

void judge_take_health(struct judge *judge, struct seen_pod *pod, const cJSON *tree)
{
    const cJSON *spec = cJSON_GetArrayItem(json_path(tree, "spec", "containers", NULL), 0);
    const cJSON *status = cJSON_GetArrayItem(json_path(tree, "status", "containerStatuses", NULL), 0);
    if (!json_get(spec, "startupProbe") || !json_path(status, "state", "running", NULL) ||
        json_bool_or(status, "started", false) || json_bool_or(status, "ready", false))
        pod->probing_us = 0;
    else if (pod->probing_us < pod->created_us)
        pod->probing_us = judge_now_us(judge);
    pod->has_ready_containers = kube_object_condition_is_true(tree, "ContainersReady");
    pod->has_primary_label = str_equal(kube_object_label(tree, "role"), "primary");
}

/* --- 27: a remedy is prompt ----------------------------------------------------------------------------- */

/* No pod is missing, out of service for an update or in a hook, and every updated one is done. */
static bool is_undisturbed(const struct seen_set *set, const struct seen_spec *spec)
{
    const struct seen_status *status = seen_status_now(set);
    for (int i = spec->start; i < spec->start + spec->replicas; i++) {
        const struct seen_pod *pod = &set->pods[i];
        const struct seen_hook *hook = &pod->member.hooks[HOOK_BEFORE_UPDATE];
        bool is_updated = str_equal(pod->revision, status->target) && status->left & 1U << i;
        if (!pod->there || pod->deleting || pod->ended || pod->gate == -1 ||
            (*hook->name && !hook->ended_us) || (is_updated && !(pod->serving && status->done & 1U << i)))
            return false;
    }
    return true;
}

static bool is_owed_rollback(const struct seen_set *set, const struct seen_spec *spec, int ordinal)
{
    const struct seen_pod *pod = &set->pods[ordinal];
    bool recovers = pod->probing_us > 0 && completion_of(set, pod->revision) < set->stable_name_count &&
                    has_ready_pod(set);
    return ordinal >= spec->start && ordinal < spec->start + spec->replicas && !pod->has_ready_containers &&
           !recovers && judge_is_rollback(set, pod->revision, seen_status_now(set)->target);
}

void judge_look_at_health(struct judge *judge, struct seen_set *set)
{
    int64_t now_us = judge_now_us(judge);
    if (has_ready_pod(set))
        set->served_us = now_us;
    else if (now_us - set->served_us >= FAILOVER_US - 2 * US_PER_S)
        set->outage_us = now_us;
    const struct seen_spec *spec = seen_spec_now(set);
    bool is_free = judge->members && seen_status_now(set) && !spec->pause && spec->fence == 0 &&
                   !judge->world->draw->sets[0].setting && !judge->fault_pending && is_undisturbed(set, spec);
    for (int i = 0; i < POD_ORDINALS_MAX; i++) {
        struct seen_pod *pod = &set->pods[i];
        if (!is_free || !is_owed_rollback(set, spec, i))
            pod->owed_nothing_us = now_us;
        int64_t waited_us = now_us - MAX(pod->owed_nothing_us, judge->disturbed_us + TAKEOVER_US);
        if (waited_us > PROMPT_US + (pod->has_primary_label && has_ready_pod(set) ? FAILOVER_US : 0))
            judge_break(judge, A_PROMPT_REMEDY,
                        "%s is not Ready, and the rollback has not reached it in %lld s", pod->name,
                        (long long)(waited_us / US_PER_S));
    }
}

/* --- 28: a recovery is left alone ----------------------------------------------------------------------- */

void judge_recovery(struct judge *judge, int ordinal, const struct seen_key *key, int64_t since_us)
{
    const struct seen_set *set = &judge->sets[0];
    const struct seen_pod *pod = &set->pods[ordinal];
    const struct seen_status *status = seen_status_at(set, key->decided_us, since_us);
    if (pod->probing_us > 0 && pod->probing_us < since_us && seen_spec_now(set)->is_ordered &&
        judge_is_always_in_range(set, ordinal, since_us) &&
        !judge_is_rollback(set, pod->revision, status->target))
        judge_break(judge, A_RECOVERY_LEFT_ALONE, "%s is stopped (%s) while its startup probe runs",
                    key->name, key->action);
}

/* --- 29: Ready means served ----------------------------------------------------------------------------- */

void judge_served(struct judge *judge, const struct seen_set *set, const cJSON *object, int64_t since_us)
{
    const cJSON *status = json_get(object, "status");
    const char *claim = kube_object_condition_is_true(object, "Ready")       ? "is Ready"
                        : kube_object_condition_is_true(object, "Available") ? "is Available"
                        : json_int64_or(status, "availableReplicas", 0) > 0  ? "has availableReplicas"
                                                                             : NULL;
    if (!judge->members || !claim || seen_spec_now(set)->replicas == 0 ||
        json_int64_or(status, "observedGeneration", 0) != kube_object_generation(object))
        return;
    for (int i = 0; i < POD_ORDINALS_MAX; i++)
        if ((set->pods[i].there && set->pods[i].ready) || set->pods[i].ready_us > since_us)
            return;
    judge_break(judge, READY_MEANS_SERVED, "%s %s, and none of its pods is Ready", set_name(set->index),
                claim);
}
