/* SPDX-License-Identifier: Apache-2.0
 *
 * Journals the start and the end of each outage, failover and overlap, with the operation that explains it.
 */
#include "neoset/controller/tracking.h"

#include "control/trouble.h"
#include "journal/history.h"
#include "journal/write/notes.h"
#include "kube/kubelet_reason.h"
#include "kube/pod.h"
#include "neoset/controller/history.h"

static const char *const bound_names[] = {[OUTAGE_AT_LEAST] = HISTORY_BOUND_AT_LEAST,
                                          [OUTAGE_AT_MOST] = HISTORY_BOUND_AT_MOST};

/* Whether the outage came before the open rollout, which then cannot explain it. For example, a new leader
 * also journals the outages that ended while it was the standby. */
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
    /* If the pod was down before a rollout selected it, that rollout has not caused the outage. */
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
    if (first)
        operation = first;
    bool crashes_in_rollout = operation && outage->has_exit_code &&
                              operation == tracking_open_operation(controller, group, "rollout");
    if (crashes_in_rollout &&
        tracking_runs_replaced_release(controller, group, cache_find_pod(group, outage->ordinal)))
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

/* The primary's label moved before this controller started, and a label has no timestamp. So the failover is
 * taken to have lasted at most since the last leader's last sign of life. */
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

/* The repair of a lost pod explains no failover, because it follows from the same failure. That of an
 * eviction does, if its hook has moved the primary before the pod went. */
static bool eviction_explains(const struct set_group *group, const struct outage *failover)
{
    const struct hook_run *run = group->set ? hook_runs_find_eviction(&group->set->rollout.hooks) : NULL;
    if (!run || run->ordinal != failover->ordinal || failover->down_us < run->first_attempt_us)
        return false;
    return !kubelet_reason_is_disruption(failover->reason);
}

static bool rollout_explains(const struct controller *controller, const struct set_group *group,
                             const struct outage *failover)
{
    if (predates_rollout(controller, group, failover))
        return false;
    return !kubelet_reason_is_disruption(failover->reason); /* such as an eviction in mid-rollout */
}

static int64_t note_about_set(struct controller *controller, const struct set_group *group, int64_t operation,
                              const char *action, const cJSON *detail)
{
    struct journal_entry note = {.operation = operation,
                                 .action = action,
                                 .object = "NeoSet",
                                 .namespace = group->namespace,
                                 .name = group->name};
    return journal_note(controller->journal, note, detail);
}

static void write_failover_note(struct controller *controller, const struct set_group *group,
                                const struct tracked_set *tracked, struct outage *failover, bool is_up)
{
    CLEANUP_JSON cJSON *detail = describe(controller, group, tracked, failover, is_up);
    add_pod(detail, HISTORY_FROM, group, failover->ordinal);
    add_pod(detail, HISTORY_TO, group, is_up ? failover->successor : FAILOVER_NO_POD);
    int64_t operation =
        tracking_open_operation(controller, group, failover->was_updating ? "rollout" : "repair");
    if (!is_up && !failover->down_recorded)
        failover->has_operation =
            operation && (failover->was_updating ? rollout_explains(controller, group, failover)
                                                 : eviction_explains(group, failover));
    failover->note_seq = note_about_set(controller, group, failover->has_operation ? operation : 0,
                                        is_up ? HISTORY_NOTE_PRIMARY_UP : HISTORY_NOTE_PRIMARY_DOWN, detail);
}

static void write_overlap_note(struct controller *controller, const struct set_group *group,
                               const struct tracked_set *tracked, struct outage *overlap, bool is_end)
{
    CLEANUP_JSON cJSON *detail = describe(controller, group, tracked, overlap, is_end);
    if (overlap->primaries)
        json_add_str(detail, HISTORY_TO, overlap->primaries);
    overlap->note_seq = note_about_set(controller, group, 0,
                                       is_end ? HISTORY_NOTE_OVERLAP_END : HISTORY_NOTE_OVERLAP, detail);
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
        outage_log_take(controller, tracked, outage);
        outages_dequeue(&tracked->outages, outage);
    }
    outage_log_finish(controller, tracked);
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
