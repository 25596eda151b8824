/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/observed/failover.h"

#include "journal/history.h"
#include "neoset/model/cache/object_read.h"

/* The pods as they are once `after` has replaced `before`. Both are NULL without a change. */
struct pods_now {
    const struct set_group *group;
    const struct outages *outages;
    const struct cached_pod *before, *after;
    bool is_watched; /* no event was missed up to now */
    int64_t at_us;
};

static bool expects_primary(const struct cached_set *set)
{
    return set->primary && set->spec.replicas > 0 && !set->deleting;
}

static bool is_primary(const struct cached_set *set, const struct cached_pod *pod)
{
    return outage_pod_is_up(pod) && str_equal(pod->owner_uid, set->uid) && cached_set_is_primary(set, pod);
}

/* The index pod_count stands for a new pod. */
static const struct cached_pod *pod_at(const struct pods_now *now, size_t index)
{
    const struct cached_pod *pod = index < now->group->pod_count ? now->group->pods[index].cached : NULL;
    return pod == now->before ? now->after : pod;
}

static const struct cached_pod *find_pod(const struct pods_now *now, int ordinal)
{
    for (size_t i = 0; i <= now->group->pod_count; i++)
        if (pod_at(now, i) && pod_at(now, i)->ordinal == ordinal)
            return pod_at(now, i);
    return NULL;
}

/* A pod's trouble can become known after it has turned not Ready. */
static void take_reason(struct outage *failover, const struct outages *pods)
{
    const struct outage *cause = outages_find(pods, failover->ordinal);
    if (!cause || failover->has_trouble || str_equal(failover->reason, HISTORY_REASON_DEMOTED))
        return;
    if (failover->reason && !cause->has_trouble) /* only trouble replaces a reason */
        return;
    failover->reason = cause->reason;
    failover->has_trouble = cause->has_trouble;
    failover->has_exit_code = cause->has_exit_code;
    failover->exit_code = cause->exit_code;
}

static struct outage *begin(struct failovers *failovers, const struct pods_now *now)
{
    const struct cached_pod *pod = find_pod(now, failovers->holder);
    const struct outage *cause = outage_pod_is_up(pod) ? NULL : outages_find(now->outages, failovers->holder);
    struct outage *failover = outages_begin(&failovers->outages, failovers->holder, now->at_us,
                                            now->is_watched ? OUTAGE_EXACT : OUTAGE_AT_LEAST, now->at_us);
    failover->successor = FAILOVER_NO_POD;
    failover->was_updating = rollout_status_is_updating(&now->group->set->rollout, failovers->holder);
    failover->node = xstrdup_or_null(cause ? cause->node : pod ? pod->node : NULL);
    if (cause)
        take_reason(failover, now->outages);
    else if (failovers->holder != FAILOVER_NO_POD)
        failover->reason = outage_pod_is_up(pod) ? HISTORY_REASON_DEMOTED : HISTORY_REASON_DELETED;
    /* The time without a primary began when the former primary went down. That time is not used for a
     * flapping pod, whose merged outage includes periods in which it was Ready. */
    if (cause && cause->bound != OUTAGE_AT_MOST && failovers->primaries == 0)
        failover->down_us = cause->down_us;
    return failover;
}

/* A label has no timestamp, so an end that was not observed is only a bound. */
static void end(struct outages *list, struct outage *failover, bool is_watched, int64_t now_us)
{
    if (!is_watched && failover->bound == OUTAGE_EXACT)
        failover->bound = OUTAGE_AT_MOST;
    bool keeps_observed_part = !is_watched && failover->bound == OUTAGE_AT_LEAST;
    failover->up_us = MAX(keeps_observed_part ? failover->seen_us : now_us, failover->down_us);
    failover->seen_us = now_us;
    outages_end(list, failover);
}

static char *name_primaries(const struct pods_now *now)
{
    enum { NAMES_MAX = 16 };
    struct buf text = BUF_INIT(SIZE_MAX);
    int count = 0;
    for (size_t i = 0; i <= now->group->pod_count; i++)
        if (is_primary(now->group->set, pod_at(now, i)) && count++ < NAMES_MAX)
            buf_addf(&text, "%s%s", count > 1 ? ", " : "", pod_at(now, i)->name);
    if (count > NAMES_MAX)
        buf_addf(&text, " and %d more", count - NAMES_MAX);
    return buf_take(&text);
}

/* Without primary.count, several primaries are either a fault or one for each shard. Returns true if they
 * would be a fault. README.md lists the signs of shards. */
static bool expects_one_primary(const struct failovers *failovers, const struct pods_now *now)
{
    const struct cached_set *set = now->group->set;
    if (failovers->overlaps.open)
        return now->at_us - failovers->overlaps.open->down_us < OVERLAP_SHARDS_US;
    if (!now->is_watched && set->shows_overlap)
        return true;
    /* Two shards have one primary while the other fails over, and new shards start one by one. */
    return failovers->holder != FAILOVER_NO_POD && set->rollout.current_was_available &&
           now->at_us - failovers->sharded_us >= OUTAGE_STEADY_US;
}

static void update_overlap(struct failovers *failovers, const struct pods_now *now, int primaries_before)
{
    struct outage *overlap = failovers->overlaps.open;
    if (!overlap && primaries_before > 1)
        failovers->sharded_us = now->at_us;
    int expected = now->group->set->spec.primary_count;
    if (expected == 0)
        expected = expects_one_primary(failovers, now) ? 1 : failovers->primaries;
    if (failovers->primaries > expected) {
        if (!overlap)
            overlap = outages_begin(&failovers->overlaps, FAILOVER_NO_POD, now->at_us,
                                    now->is_watched ? OUTAGE_EXACT : OUTAGE_AT_LEAST, now->at_us);
        free(overlap->primaries);
        overlap->primaries = name_primaries(now);
    } else if (overlap) {
        /* If the overlap ends with as many primaries as before, none stepped down: they are merely expected
         * now. */
        overlap->was_removed = failovers->primaries == primaries_before && primaries_before > 1;
        end(&failovers->overlaps, overlap, now->is_watched, now->at_us);
    }
}

static void update(struct failovers *failovers, const struct pods_now *now)
{
    int primary = FAILOVER_NO_POD, primaries_before = failovers->primaries;
    failovers->primaries = 0;
    for (size_t i = 0; i <= now->group->pod_count; i++) {
        if (!is_primary(now->group->set, pod_at(now, i)))
            continue;
        failovers->primaries++;
        primary = pod_at(now, i)->ordinal;
    }
    update_overlap(failovers, now, primaries_before);
    struct outage *failover = failovers->outages.open;
    /* While there are several primaries, the former one may still be among them. */
    bool has_lost_holder =
        failovers->holder != FAILOVER_NO_POD && failovers->primaries <= 1 && primary != failovers->holder;
    if (!failover && has_lost_holder)
        failover = begin(failovers, now);
    if (failover && failovers->primaries > 0) {
        failover->successor = primary;
        end(&failovers->outages, failover, now->is_watched, now->at_us);
    }
    if (failover || failovers->primaries == 1)
        failovers->holder = primary;
}

void failovers_close(struct failovers *failovers, bool is_watched, int64_t now_us)
{
    struct outages *const lists[] = {&failovers->outages, &failovers->overlaps};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        if (!lists[i]->open)
            continue;
        lists[i]->open->was_removed = true;
        end(lists[i], lists[i]->open, is_watched, now_us);
    }
    failovers->holder = FAILOVER_NO_POD;
}

/* Returns whether there is a primary to follow. */
static bool take_spec(struct failovers *failovers, const struct pods_now *now)
{
    const struct cached_set *set = now->group->set;
    uint64_t selector_hash = text_hash64(set->primary ?: "");
    if (!expects_primary(set) || (failovers->selector_hash && failovers->selector_hash != selector_hash))
        failovers_close(failovers, now->is_watched, now->at_us);
    failovers->selector_hash = selector_hash;
    return expects_primary(set);
}

void failovers_follow_spec(struct failovers *failovers, const struct outages *pods,
                           const struct set_group *group, int64_t now_us)
{
    const struct pods_now now = {.group = group, .outages = pods, .is_watched = true, .at_us = now_us};
    if (take_spec(failovers, &now))
        update(failovers, &now);
}

void failovers_observe(struct failovers *failovers, const struct outages *pods, const struct set_group *group,
                       const struct cached_pod *before, const struct cached_pod *after, int64_t now_us)
{
    const struct pods_now now = {group, pods, before, after, true, now_us};
    if (!take_spec(failovers, &now))
        return;
    if (failovers->outages.open) {
        failovers->outages.open->seen_us = now_us;
        take_reason(failovers->outages.open, pods);
    }
    if (is_primary(group->set, before) != is_primary(group->set, after))
        update(failovers, &now);
}

/* The only primary in the status that the last leader wrote, or FAILOVER_NO_POD. The status counts only for
 * its own generation, because an edit may have changed which pods are primaries. */
static int last_primary(const struct cached_set *set)
{
    if (!set->rollout.current_was_available || set->observed_generation != set->generation)
        return FAILOVER_NO_POD;
    CLEANUP_JSON cJSON *status = object_parse(set->summary);
    const cJSON *names = json_get(status, "primaryPods");
    bool is_one = cJSON_GetArraySize(names) == 1 && cJSON_IsString(names->child);
    return is_one ? neoset_pod_ordinal(names->child->valuestring) : FAILOVER_NO_POD;
}

void failovers_resync(struct failovers *failovers, const struct outages *pods, const struct set_group *group,
                      int64_t now_us)
{
    const struct pods_now now = {.group = group, .outages = pods, .at_us = now_us};
    bool is_first = failovers->selector_hash == 0;
    if (is_first)
        failovers->holder = group->set->primary ? last_primary(group->set) : FAILOVER_NO_POD;
    if (!take_spec(failovers, &now))
        return;
    bool was_open = failovers->outages.open != NULL;
    update(failovers, &now);
    struct outage *found = failovers->outages.unrecorded;
    if (!is_first)
        return;
    /* The status names another primary than the labels, so it moved before this controller started. */
    if (!was_open && found && found->has_ended)
        found->predates_start = true;
    /* The primary was lost before this controller started, and there is none yet. */
    if (!failovers->outages.open && failovers_lack_primary(failovers, pods, group->set))
        (void)begin(failovers, &now);
}

bool failovers_lack_primary(const struct failovers *failovers, const struct outages *pods,
                            const struct cached_set *set)
{
    if (!expects_primary(set) || set->spec.primary_is_optional || failovers->primaries > 0)
        return false;
    if (failovers->outages.open) /* it had one */
        return true;
    return set->rollout.current_was_available && pods->ready > 0;
}
