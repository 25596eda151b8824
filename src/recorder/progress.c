/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads from the pods what the StatefulSet controller is doing: whether a scale or a rollout has completed
 * or is held back, and whether a deleted pod was deleted for an update.
 *
 * Example: db has 3 replicas and the partition 2. Once db-2 is Ready on the new revision, the rollout
 * waits for its partition. When all three are, it has completed. */
#include "recorder/internal.h"

#include <utlist.h>

/* Of the desired pods from one ordinal on. */
struct counts {
    int up;
    int updated;      /* and up */
    int64_t ready_us; /* when the last of them became Ready */
};

static struct counts count_from(const struct recorded_set *set, const struct set_group *group, int64_t first)
{
    struct counts counts = {0};
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        if (pod->ordinal < first || !spec_has_ordinal(&group->set->spec, pod->ordinal) ||
            !outage_pod_is_up(pod))
            continue;
        counts.up++;
        if (str_equal(pod->revision, set->update_revision))
            counts.updated++;
        counts.ready_us = MAX(counts.ready_us, pod->ready_changed_us);
    }
    return counts;
}

static bool has_surplus_pod(const struct set_group *group)
{
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        if (!spec_has_ordinal(&group->set->spec, pod->ordinal) && str_equal(pod->owner_uid, group->set->uid))
            return true;
    }
    return false;
}

/* Under OnDelete, only such a pod holds a rollout back. One that is terminating or starting does not. */
static bool has_outdated_pod(const struct recorded_set *set, const struct set_group *group)
{
    EACH (slot, group->pods, group->pod_count) {
        const struct cached_pod *pod = slot->cached;
        if (spec_has_ordinal(&group->set->spec, pod->ordinal) && !pod->deleting &&
            !str_equal(pod->revision, set->update_revision))
            return true;
    }
    return false;
}

const char *progress_follow(struct recorder *recorder, struct recorded_set *set,
                            const struct set_group *group)
{
    const struct neoset_spec *spec = &group->set->spec;
    const struct counts all = count_from(set, group, 0);
    int64_t now_us = env_wall_us(recorder->controller.env);
    if (all.up == spec->replicas && set->served != spec->replicas) {
        set->served = spec->replicas;
        set->baseline_seq = 0;
    }
    if (all.up == spec->replicas && !has_surplus_pod(group))
        record_end(record_running(set, "scale"), "completed", NULL, set->is_behind ? 0 : now_us);
    struct record *rollout = record_running(set, "rollout");
    if (!rollout)
        return NULL;
    if (all.updated == spec->replicas) {
        bool is_dated = all.ready_us >= json_int64_or(rollout->detail, HISTORY_CHANGED_US, INT64_MAX);
        int64_t found_us = is_dated ? all.ready_us : 0;
        record_end(rollout, "completed", NULL, set->is_behind ? found_us : now_us);
        return NULL;
    }
    if (spec->strategy == NEOSET_ON_DELETE)
        return has_outdated_pod(set, group) ? HISTORY_WAIT_ON_DELETE : NULL;
    int updated = count_from(set, group, (int64_t)spec->start + spec->partition).updated;
    return updated >= spec->replicas - spec->partition ? HISTORY_WAIT_PARTITION : NULL;
}

void progress_find_outages(struct recorder *recorder, const struct recorded_set *set,
                           const struct set_group *group)
{
    struct outages *outages = &tracking_find(&recorder->controller, group->key)->outages;
    const struct neoset_spec *spec = &group->set->spec;
    int64_t now_us = observer_now_us(recorder->controller.manager);
    if (group->set->deleting)
        return;
    for (int ordinal = spec->start; spec_has_ordinal(spec, ordinal); ordinal++) {
        const struct cached_pod *pod = cache_find_pod(group, ordinal);
        /* A member that never served is only starting. A pod that a rollout has replaced had served. */
        bool is_in_rollout = set->shows_rollout && !record_running(set, "scale");
        bool was_updated = is_in_rollout && pod && str_equal(pod->revision, set->update_revision);
        bool had_served = ordinal - spec->start < set->served || was_updated;
        if (!had_served || outage_pod_is_up(pod) || outages_find(outages, ordinal))
            continue;
        struct outage *outage =
            outages_begin(outages, ordinal, pod ? pod->created_us : now_us, OUTAGE_AT_LEAST, now_us);
        outage_take_reason(outage, group->set, pod);
    }
}

/* Kubernetes deletes the outdated pods from the highest ordinal down, once those above are updated and Ready.
 */
static bool is_rolling_update(const struct recorded_set *set, const struct set_group *group,
                              const struct outage *outage)
{
    const struct neoset_spec *spec = &group->set->spec;
    int position = outage->ordinal - spec->start;
    bool was_outdated =
        outage->revision_hash && outage->revision_hash != text_hash64(set->update_revision ?: "");
    if (position < spec->partition || !was_outdated)
        return false;
    int pending_above = spec->replicas - position - 1 - count_from(set, group, outage->ordinal + 1).updated;
    return pending_above < spec->max_unavailable &&
           (spec->management == NEOSET_PARALLEL ||
            outage->ready_at_down >= spec->replicas - spec->max_unavailable);
}

void progress_explain_outages(struct recorder *recorder, const struct recorded_set *set,
                              const struct set_group *group)
{
    struct tracked_set *tracked = tracking_find(&recorder->controller, group->key);
    const struct record *rollout = record_running(set, "rollout");
    if (rollout)
        tracked->rollout_us = MIN(json_int64_or(rollout->detail, HISTORY_CHANGED_US, 0),
                                  json_int64_or(rollout->detail, HISTORY_SEEN_US, INT64_MAX));
    struct outage *outage = NULL, *next = NULL;
    DL_FOREACH_SAFE (tracked->outages.unrecorded, outage, next) {
        if (outage->down_recorded || !outage->revision_hash)
            continue;
        bool is_deletion = str_equal(outage->reason, HISTORY_REASON_DELETED);
        if (is_deletion && rollout && is_rolling_update(set, group, outage))
            outage->reason = HISTORY_REASON_UPDATING;
        outage->revision_hash = 0; /* a standby must not judge it again by a later state */
        if (is_deletion && outage->was_removed)
            outages_dequeue(&tracked->outages, outage);
    }
}
