/* SPDX-License-Identifier: Apache-2.0
 *
 * Journals the outages of pods, the failovers, the overlaps and the deletion of a NeoSet. A standby tracks
 * outages too, and writes them once it leads. */
#include "neoset/controller/tracking.h"

#include "control/trouble.h"
#include "journal/history.h"
#include "journal/write/carry.h"
#include "journal/write/notes.h"
#include "kube/kubelet_reason.h"
#include "kube/object.h"
#include "kube/pod.h"
#include "neoset/controller/history.h"

#include <utlist.h>

/* Longer than a failover, so that a new leader has the outages that its predecessor missed. */
#define STANDBY_KEEPS_US (60 * US_PER_S)
/* While the disk is full, a NeoSet keeps this many unrecorded outages, plus one for each pod. */
enum { BACKLOG_MAX = 64 };

static const char *const bound_names[] = {
    [OUTAGE_AT_LEAST] = HISTORY_BOUND_AT_LEAST, [OUTAGE_AT_MOST] = HISTORY_BOUND_AT_MOST};

struct tracked_set *tracking_find(const struct controller *controller, const char *key)
{
    struct tracked_set *tracked = NULL;
    HASH_FIND_STR(controller->tracked, key, tracked);
    return tracked;
}

struct tracked_set *tracking_need(struct controller *controller, const char *key)
{
    struct tracked_set *tracked = tracking_find(controller, key);
    if (tracked)
        return tracked;
    tracked = xcalloc(1, sizeof(*tracked));
    tracked->key = xstrdup(key);
    tracked->outages.seen_us = controller->previous_run_end_us;
    HASH_ADD_STR(controller->tracked, key, tracked);
    return tracked;
}

static void tracked_free(struct tracked_set *tracked)
{
    outages_done(&tracked->outages);
    outages_done(&tracked->failovers.outages);
    outages_done(&tracked->failovers.overlaps);
    free(tracked->overlap_warning);
    free(tracked->key);
    free(tracked->uid);
    free(tracked);
}

static bool is_watched(const struct controller *controller, const struct tracked_set *tracked)
{
    const struct watched *pods = &controller->watched[WATCHED_PODS];
    return pods->listed && tracked->mark == pods->mark;
}

/* A new leader also writes outages that ended while it was the standby. They may predate what is open now. */
static bool predates_rollout(const struct controller *controller, const struct set_group *group,
                             const struct outage *outage)
{
    if (controller->kind == KUBE_STATEFULSET)
        return MIN(outage->has_ended ? outage->up_us : INT64_MAX, outage->down_us + KUBE_TIME_TOLERANCE_US) <
               tracking_find(controller, group->key)->rollout_us;
    const struct set_state *state = group->state;
    return outage->has_ended && (!state || outage->up_us < history_rollout_changed_us(state->history));
}

static int64_t operation_of_outage(const struct controller *controller, const struct set_group *group,
                                   const struct outage *outage)
{
    int64_t operation = tracking_operation_of_pod(controller, group, outage->ordinal, outage->reason, true);
    bool is_rollout = operation == tracking_open_operation(controller, group, "rollout");
    /* A rollout that selects a pod which is down already has not caused that. */
    if (outage->down_recorded)
        return is_rollout && !outage->has_operation ? 0 : operation;
    return (is_rollout ? predates_rollout(controller, group, outage) : outage->has_ended) ? 0 : operation;
}

static cJSON *describe(const struct controller *controller, const struct set_group *group,
                       const struct tracked_set *tracked, const struct outage *outage, bool is_up)
{
    CLEANUP_FREE char *owner = xasprintf("%s/%s", kube_resource_id(controller->kind), group->name);
    cJSON *detail = json_new_object();
    json_add_str(detail, HISTORY_OWNER, owner);
    json_add_int64(detail, HISTORY_DOWN_US, outage->down_us);
    if (is_up)
        json_add_int64(detail, HISTORY_UP_US, outage->up_us);
    else if (tracked->uid)
        json_add_str(detail, HISTORY_OWNER_UID, tracked->uid);
    if (outage->reason)
        json_add_str(detail, HISTORY_REASON, outage->reason);
    if (outage->node)
        json_add_str(detail, HISTORY_NODE, outage->node);
    if (outage->has_exit_code)
        json_add_int64(detail, HISTORY_EXIT_CODE, outage->exit_code);
    if (outage->bound != OUTAGE_EXACT)
        json_add_str(detail, HISTORY_BOUND, bound_names[outage->bound]);
    if (!is_up && outage->is_flapping)
        json_add_bool(detail, HISTORY_FLAPPING, true);
    if (is_up && outage->flaps)
        json_add_int64(detail, HISTORY_FLAPS, outage->flaps);
    if (is_up && outage->was_removed)
        json_add_bool(detail, HISTORY_REMOVED, true);
    json_add_int64(detail, HISTORY_REPLICAS, tracked->replicas);
    return detail;
}

static void write_note(struct controller *controller, const struct set_group *group,
                       const struct tracked_set *tracked, struct outage *outage, bool is_up)
{
    CLEANUP_FREE char *name = xasprintf("%s-%d", group->name, outage->ordinal);
    CLEANUP_JSON cJSON *detail = describe(controller, group, tracked, outage, is_up);
    json_add_int64(detail, HISTORY_READY, is_up ? outage->ready_at_up : outage->ready_at_down);
    if (!is_up && group->set && group->set->primary_text)
        json_add_bool(detail, HISTORY_TRACKS_PRIMARY, true);
    int64_t operation = operation_of_outage(controller, group, outage);
    /* A crash loop stays with the operation in which it began, so an undo is not blamed for it. */
    bool awaits_undo =
        controller->kind == KUBE_STATEFULSET && tracking_open_operation(controller, group, "rollout");
    int64_t first = (operation || awaits_undo) && outage->has_exit_code
                        ? trouble_operation(manager_services(controller->manager)->troubles, "Pod",
                                            group->namespace, name)
                        : 0;
    operation = first ? first : operation;
    if (operation && outage->has_exit_code &&
        operation == tracking_open_operation(controller, group, "rollout") &&
        tracking_runs_replaced_release(controller, group, tracking_find_pod(group, outage->ordinal)))
        json_add_int64(detail, HISTORY_PREDATES, operation);
    outage->has_operation |= operation != 0;
    /* A `down` note is repeated only to name its operation. */
    if (!is_up && outage->note_seq && !operation)
        return;
    outage->note_seq =
        journal_note(controller->journal,
                     (struct journal_entry){.operation = operation,
                                            .action = is_up ? HISTORY_NOTE_UP : HISTORY_NOTE_DOWN,
                                            .object = "Pod",
                                            .namespace = group->namespace,
                                            .name = name},
                     detail);
}

static void add_pod(cJSON *detail, const char *key, const struct set_group *group, int ordinal)
{
    CLEANUP_FREE char *name = xasprintf("%s-%d", group->name, ordinal);
    if (ordinal != FAILOVER_NO_POD)
        json_add_str(detail, key, name);
}

/* A label has no timestamp. This one moved after the last leader's last sign of life. */
static void widen_to_last_leader(const struct controller *controller, struct outage *failover)
{
    int64_t since_us = manager_last_leader_us(controller->manager);
    if (!since_us)
        since_us = controller->previous_run_end_us;
    if (since_us > 0 && since_us < failover->up_us) {
        failover->down_us = since_us;
        failover->bound = OUTAGE_AT_MOST;
    }
}

/* Only a rollout that was updating the primary explains a failover. A repair follows from the same cause. */
static void write_failover_note(struct controller *controller, const struct set_group *group,
                                const struct tracked_set *tracked, struct outage *failover, bool is_up)
{
    CLEANUP_JSON cJSON *detail = describe(controller, group, tracked, failover, is_up);
    add_pod(detail, HISTORY_FROM, group, failover->ordinal);
    add_pod(detail, HISTORY_TO, group, is_up ? failover->successor : FAILOVER_NO_POD);
    int64_t rollout = tracking_open_operation(controller, group, "rollout");
    if (!is_up && !failover->down_recorded)
        failover->has_operation = rollout && failover->was_updating &&
                                  !predates_rollout(controller, group, failover) &&
                                  !kubelet_reason_is_disruption(failover->reason);
    failover->note_seq = journal_note(
        controller->journal,
        (struct journal_entry){.operation = failover->has_operation ? rollout : 0,
                               .action = is_up ? HISTORY_NOTE_PRIMARY_UP : HISTORY_NOTE_PRIMARY_DOWN,
                               .object = "NeoSet",
                               .namespace = group->namespace,
                               .name = group->name},
        detail);
}

static void write_overlap_note(struct controller *controller, const struct set_group *group,
                               const struct tracked_set *tracked, struct outage *overlap, bool is_end)
{
    CLEANUP_JSON cJSON *detail = describe(controller, group, tracked, overlap, is_end);
    if (overlap->primaries)
        json_add_str(detail, HISTORY_TO, overlap->primaries);
    overlap->note_seq = journal_note(
        controller->journal,
        (struct journal_entry){.action = is_end ? HISTORY_NOTE_OVERLAP_END : HISTORY_NOTE_OVERLAP,
                               .object = "NeoSet",
                               .namespace = group->namespace,
                               .name = group->name},
        detail);
}

void controller_record_outages(struct controller *controller, const struct set_group *group)
{
    struct tracked_set *tracked = tracking_find(controller, group->key);
    if (!tracked || !tracking_may_record(controller))
        return;
    while (tracked->outages.unrecorded) {
        struct outage *outage = tracked->outages.unrecorded;
        if (!outage->note_seq || !outage->has_ended)
            write_note(controller, group, tracked, outage, false);
        if (outage->has_ended) {
            write_note(controller, group, tracked, outage, true);
            tracked->outage_us += outage->up_us - outage->down_us;
            controller->outage_us += outage->up_us - outage->down_us;
        }
        outages_dequeue(&tracked->outages, outage);
    }
    struct outages *failovers = &tracked->failovers.outages;
    while (failovers->unrecorded) {
        struct outage *failover = failovers->unrecorded;
        if (failover->predates_start)
            widen_to_last_leader(controller, failover);
        if (!failover->note_seq)
            write_failover_note(controller, group, tracked, failover, false);
        if (failover->has_ended)
            write_failover_note(controller, group, tracked, failover, true);
        outages_dequeue(failovers, failover);
        /* Once the status names the new primary, a restarted controller cannot find the change again. */
        journal_commit_soon(controller->journal);
    }
    struct outages *overlaps = &tracked->failovers.overlaps;
    while (overlaps->unrecorded) {
        struct outage *overlap = overlaps->unrecorded;
        if (!overlap->note_seq)
            write_overlap_note(controller, group, tracked, overlap, false);
        if (overlap->has_ended)
            write_overlap_note(controller, group, tracked, overlap, true);
        outages_dequeue(overlaps, overlap);
        journal_commit_soon(controller->journal);
    }
}

int64_t controller_outage_us(const struct controller *controller, const struct set_group *group)
{
    const struct tracked_set *tracked = tracking_find(controller, group->key);
    return tracked ? tracked->outage_us : 0;
}

static void trim(struct outages *outages, size_t count_max, int64_t stale_before_us)
{
    struct outage *outage = NULL, *next = NULL;
    DL_FOREACH_SAFE (outages->unrecorded, outage, next) {
        if (!outage->has_ended || outage->down_recorded)
            continue;
        if (outage->seen_us >= stale_before_us && outages->unrecorded_count <= count_max)
            break;
        outages_dequeue(outages, outage);
    }
}

static void trim_backlog(const struct controller *controller, struct tracked_set *tracked, int64_t now_us)
{
    bool is_standby = !manager_may_reconcile(controller->manager);
    if (is_standby == tracked->was_standby && llabs(now_us - tracked->trimmed_us) < US_PER_S)
        return;
    tracked->trimmed_us = now_us;
    int64_t stale_before_us = is_standby || tracked->was_standby ? now_us - STANDBY_KEEPS_US : INT64_MIN;
    trim(&tracked->outages, BACKLOG_MAX + (size_t)tracked->replicas, stale_before_us);
    trim(&tracked->failovers.outages, BACKLOG_MAX, stale_before_us);
    trim(&tracked->failovers.overlaps, BACKLOG_MAX, stale_before_us);
    tracked->was_standby = is_standby;
}

void tracking_observe_deletion(const struct controller *controller, const cJSON *set)
{
    if (!kube_object_is_deleting(set))
        return;
    CLEANUP_FREE char *key = xasprintf("%s/%s", kube_object_namespace(set), kube_object_name(set));
    struct tracked_set *tracked = tracking_find(controller, key);
    if (tracked)
        tracked->is_orphaning |= kube_object_has_finalizer(set, "orphan");
}

static void add_owned_pvcs(cJSON *detail, const struct controller *controller, const struct set_group *group,
                           const char *uid)
{
    const struct claimant_slot *claims = cache_find_claims(controller->store, group->namespace, group->name);
    cJSON *names = json_new_array();
    for (size_t i = 0; claims && i < claims->count; i++)
        if (str_equal(claims->items[i]->cached->set_owner_uid, uid))
            json_append_str(names, claims->items[i]->cached->name);
    json_add_item(detail, HISTORY_PVCS, names);
}

/* At the first sign of it: a deletionTimestamp, no NeoSet, or another one with this name. */
static void record_deletion(const struct controller *controller, const struct set_group *group,
                            struct tracked_set *tracked)
{
    const struct cached_set *set = group->set;
    bool is_deleted = !set || set->deleting || !str_equal(tracked->uid, set->uid);
    if (!is_deleted || tracked->is_deleting || tracked->generation == 0)
        return;
    tracked->is_deleting = true;
    CLEANUP_FREE char *replicas = xasprintf("%d", tracked->replicas);
    CLEANUP_JSON cJSON *detail = json_new_object();
    json_add_str(detail, HISTORY_FROM, replicas);
    json_add_str(detail, HISTORY_TO, "deleted");
    json_add_str(detail, HISTORY_IDENTITY, tracked->uid);
    json_add_int64(detail, HISTORY_REPLICAS, tracked->replicas);
    if (tracked->unseen_us)
        json_add_int64(detail, HISTORY_AFTER_US, tracked->unseen_us);
    if (tracked->is_orphaning)
        json_add_bool(detail, HISTORY_ORPHANS, true);
    else if (!tracked->deletes_claims) /* the cache does not know which PVCs a StatefulSet owns */
        add_owned_pvcs(detail, controller, group, tracked->uid);
    if (tracking_may_record(controller))
        gateway_record_operation(controller->gateway, HISTORY_KIND_DELETE,
                                 &(struct kube_ref){controller->kind, group->namespace, group->name}, detail);
}

void controller_untrack(struct controller *controller, const struct set_group *group)
{
    struct tracked_set *tracked = tracking_find(controller, group->key);
    if (!tracked)
        return;
    if (controller->watched[WATCHED_SETS].listed)
        record_deletion(controller, group, tracked);
    outages_expire(&tracked->outages, NULL, is_watched(controller, tracked), env_wall_us(controller->env));
    failovers_close(&tracked->failovers, is_watched(controller, tracked), env_wall_us(controller->env));
    controller_record_outages(controller, group);
    HASH_DEL(controller->tracked, tracked);
    tracked_free(tracked);
}

void controller_track_outages(struct controller *controller, const struct set_group *group)
{
    const char *why = NULL;
    if (!controller_is_fresh(controller, &why))
        return;
    struct tracked_set *tracked = tracking_find(controller, group->key);
    if (tracked)
        record_deletion(controller, group, tracked);
    if (tracked && (!group->set || !str_equal(tracked->uid, group->set->uid)))
        controller_untrack(controller, group);
    if (!group->set || (group->set->problem && controller->kind == KUBE_NEOSET))
        return;
    tracked = tracking_need(controller, group->key);
    tracked->replicas = group->set->spec.replicas;
    tracked->is_deleting = group->set->deleting;
    int64_t now_us = env_wall_us(controller->env);
    if (!is_watched(controller, tracked)) {
        str_replace(&tracked->uid, group->set->uid);
        tracked->mark = controller->watched[WATCHED_PODS].mark;
        tracked->has_unrecorded_troubles = true;
        outages_resync(&tracked->outages, group, now_us);
        failovers_resync(&tracked->failovers, &tracked->outages, group, now_us);
    }
    if (tracked->generation != group->set->generation)
        failovers_follow_spec(&tracked->failovers, &tracked->outages, group, now_us);
    tracking_check_primary(controller, group, tracked);
    tracking_check_overlap(controller, group, tracked);
    if (now_us >= tracked->outages.expire_us || tracked->generation != group->set->generation)
        outages_expire(&tracked->outages, group->set, true, now_us);
    tracked->generation = group->set->generation;
    int64_t again_us = tracked->outages.expire_us;
    if (again_us != INT64_MAX)
        loop_wake_at(controller->loop, group->key, env_boot_us(controller->env) + again_us - now_us);
    trim_backlog(controller, tracked, now_us);
}

static void note_replacement(const struct controller *controller, const struct set_group *group,
                             struct outage *outage)
{
    if (!outage || outage->down_recorded || !str_equal(outage->reason, "EvictionByEvictionAPI") ||
        !tracking_has_terminating_claim(controller, group, outage->ordinal))
        return;
    outage->reason = HISTORY_REASON_REPLACED;
    outage->has_trouble = false;
}

static void pod_changing(void *context, const struct set_group *group, struct pod_slot *slot,
                         const struct cached_pod *after)
{
    struct controller *controller = context;
    struct tracked_set *tracked = group->set ? tracking_find(controller, group->key) : NULL;
    if (!tracked || !is_watched(controller, tracked))
        return;
    int64_t now_us = env_wall_us(controller->env);
    const struct cached_pod *before = slot->cached;
    if (before && (!after || (before->ready == IS_TRUE && !before->deleting &&
                              now_us - before->ready_changed_us >= OUTAGE_STEADY_US)))
        trouble_forget(manager_services(controller->manager)->troubles, "Pod", group->namespace,
                       before->name);
    outages_observe(&tracked->outages, group->set, slot, after, now_us);
    if (after && controller->kind == KUBE_NEOSET)
        note_replacement(controller, group, outages_find(&tracked->outages, after->ordinal));
    failovers_observe(&tracked->failovers, &tracked->outages, group, before, after, now_us);
    if (!after || !after->trouble)
        return;
    /* Kubernetes replaces a pod before the StatefulSet's status names the rollout. */
    bool is_early =
        controller->kind == KUBE_STATEFULSET && group->set->observed_generation < group->set->generation;
    if (tracking_may_record(controller) && !is_early)
        tracking_record_pod_trouble(controller, group, after);
    else
        tracked->has_unrecorded_troubles = true;
}

/* --- start and stop ------------------------------------------------------------------------------------- */

static void restore_reason(struct outage *outage, const cJSON *detail)
{
    static const char *const harmless[] = {HISTORY_REASONS_WITHOUT_TROUBLE};
    const char *reason = json_str(detail, HISTORY_REASON);
    for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
        if (str_equal(reason, harmless[i]))
            outage->reason = harmless[i];
    if (outage->reason || !reason)
        return;
    outage->reason = kubelet_reason_known(reason);
    outage->has_trouble = true;
    outage->has_exit_code = json_get(detail, HISTORY_EXIT_CODE) != NULL;
    outage->exit_code = (int)json_int64_or(detail, HISTORY_EXIT_CODE, 0);
}

static void restore_outage(struct tracked_set *tracked, struct outages *outages, int ordinal,
                           const struct journal_entry *note, const cJSON *detail)
{
    if (str_equal(note->action, HISTORY_NOTE_UP) || str_equal(note->action, HISTORY_NOTE_PRIMARY_UP) ||
        str_equal(note->action, HISTORY_NOTE_OVERLAP_END) || !detail) {
        outages_restore(outages, ordinal, NULL);
        return;
    }
    const char *bound = json_str(detail, HISTORY_BOUND);
    CLEANUP_FREE char *node = xstrdup_or_null(json_str(detail, HISTORY_NODE));
    str_replace(&tracked->uid, json_str(detail, HISTORY_OWNER_UID));
    outages_restore(outages, ordinal,
                    &(struct outage){.down_us = json_int64_or(detail, HISTORY_DOWN_US, note->at_us),
                                     .seen_us = note->at_us,
                                     .note_seq = note->seq,
                                     .node = node,
                                     .successor = FAILOVER_NO_POD,
                                     .bound = !bound                                    ? OUTAGE_EXACT
                                              : str_equal(bound, HISTORY_BOUND_AT_MOST) ? OUTAGE_AT_MOST
                                                                                        : OUTAGE_AT_LEAST,
                                     .is_flapping = json_bool_or(detail, HISTORY_FLAPPING, false),
                                     .has_operation = note->operation != 0});
    restore_reason(outages_find(outages, ordinal), detail);
}

static void restore_failover(struct controller *controller, const struct journal_entry *note, bool is_overlap)
{
    CLEANUP_JSON cJSON *detail = NULL;
    (void)json_parse(note->detail, strlen(note->detail), &detail, NULL);
    CLEANUP_FREE char *key = xasprintf("%s/%s", note->namespace, note->name);
    struct tracked_set *tracked = tracking_need(controller, key);
    const char *from = json_str(detail, HISTORY_FROM);
    size_t length = 0;
    int ordinal = FAILOVER_NO_POD;
    if (from)
        (void)neoset_split_pod_name(from, &length, &ordinal);
    struct outages *list = is_overlap ? &tracked->failovers.overlaps : &tracked->failovers.outages;
    outages_done(list);
    restore_outage(tracked, list, ordinal, note, detail);
    if (is_overlap && list->open)
        list->open->primaries = xstrdup_or_null(json_str(detail, HISTORY_TO));
}

/* A standby writes no ends, so what its journal has open may have ended since, and begun again. */
static void forget_exact_ends(const struct controller *controller)
{
    for (struct tracked_set *tracked = controller->tracked; tracked; tracked = tracked->hh.next) {
        struct outages *lists[] = {&tracked->outages, &tracked->failovers.outages,
                                   &tracked->failovers.overlaps};
        for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
            for (struct outage *outage = lists[i]->open; outage; outage = outage->hh.next)
                if (outage->bound == OUTAGE_EXACT)
                    outage->bound = OUTAGE_AT_MOST;
    }
}

bool tracking_is_own_note(const struct controller *controller, const struct journal_entry *note)
{
    bool is_of_statefulset = strstr(note->detail, "\"" HISTORY_OWNER "\":\"StatefulSet/") != NULL;
    return is_of_statefulset == (controller->kind == KUBE_STATEFULSET);
}

static void restore(void *context, const struct journal_entry *note)
{
    if (str_equal(note->action, HISTORY_NOTE_STANDBY))
        forget_exact_ends(context);
    if (!note->namespace || !tracking_is_own_note(context, note))
        return;
    if (str_equal(note->action, HISTORY_NOTE_PRIMARY_DOWN) ||
        str_equal(note->action, HISTORY_NOTE_PRIMARY_UP))
        restore_failover(context, note, false);
    if (str_equal(note->action, HISTORY_NOTE_OVERLAP) || str_equal(note->action, HISTORY_NOTE_OVERLAP_END))
        restore_failover(context, note, true);
    bool is_down = str_equal(note->action, HISTORY_NOTE_DOWN);
    size_t length = 0;
    int ordinal = -1;
    if ((!is_down && !str_equal(note->action, HISTORY_NOTE_UP)) ||
        !neoset_split_pod_name(note->name, &length, &ordinal))
        return;
    CLEANUP_FREE char *key = xasprintf("%s/%.*s", note->namespace, (int)length, note->name);
    struct tracked_set *tracked = tracking_need(context, key);
    CLEANUP_JSON cJSON *detail = NULL;
    if (is_down)
        (void)json_parse(note->detail, strlen(note->detail), &detail, NULL);
    restore_outage(tracked, &tracked->outages, ordinal, note, detail);
}

/* An outage that still lasts must not vanish with its note. */
static void repeat_pruned_notes(void *context, int64_t through_seq)
{
    struct controller *controller = context;
    for (struct tracked_set *tracked = controller->tracked; tracked; tracked = tracked->hh.next) {
        outages_requeue_pruned(&tracked->outages, through_seq);
        outages_requeue_pruned(&tracked->failovers.outages, through_seq);
        outages_requeue_pruned(&tracked->failovers.overlaps, through_seq);
        const struct set_group *group = cache_find_key(controller->store, tracked->key);
        if (group && is_watched(controller, tracked))
            controller_record_outages(controller, group);
    }
}

void controller_start_tracking(struct controller *controller)
{
    controller->previous_run_end_us = journal_previous_run_end_us(controller->journal);
    journal_recent_notes_each(controller->journal, restore, controller);
    journal_on_pruning(controller->journal, repeat_pruned_notes, controller);
    controller->store->pod_changing = pod_changing;
}

void controller_stop_tracking(struct controller *controller)
{
    journal_on_pruning(controller->journal, NULL, controller);
    struct tracked_set *tracked = controller->tracked;
    HASH_CLEAR(hh, controller->tracked);
    while (tracked) {
        struct tracked_set *next = tracked->hh.next;
        tracked_free(tracked);
        tracked = next;
    }
}
