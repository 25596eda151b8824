/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds the actions that belong to one transfer, and lets one of them stand for all.
 *
 * Example: `neosetctl adopt` leaves three operations: its own, the deletion of the StatefulSet, and the
 * first scale of the NeoSet. The last two have the StatefulSet's UID. The command's action stands for
 * them. The StatefulSet keeps one action too, its twin, so that its own incidents show the adoption. */
#include "audit/judge/transfers.h"

#include "audit/join/change.h"
#include "journal/history.h"

static bool is_command(const struct whole_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    if (record->outcome && !str_equal(record->outcome, "completed"))
        return false;
    if (resize_is_resumable(record))
        return !resize_is_expansion(record) && !operation->only_expanded;
    return operation->journal->is_neosetctl && str_equal(record->kind, "adopt");
}

void transfers_describe(struct incidents *incidents, const struct whole_operation *operation,
                        struct action *action)
{
    struct transfer *transfer = &action->transfer;
    transfer->is_command = is_command(operation);
    transfer->way = change_find_way(operation);
    transfer->request = operation->request;
    const char *uid = json_str(operation->detail, HISTORY_REPLACES);
    transfer->is_arrival = uid != NULL;
    if (!uid && (transfer->is_command || (action->is_deletion && action->keeps_pods)))
        uid = json_str(operation->detail, HISTORY_IDENTITY);
    transfer->old_uid = arena_copy_text(&incidents->notes.arena, uid);
}

static bool is_arrival_for(const struct action *command, const struct action *action)
{
    if (!part_ref_equals(action->transfer.request, command->operation) || action->is_release)
        return false;
    return action->transfer.is_arrival || action->is_creation || action->keeps_pods ||
           str_equal(action->kind, HISTORY_KIND_RESUME);
}

static bool is_deletion_by(const struct action *command, const struct action *deletion)
{
    enum way way_out = owner_is_statefulset(deletion->time.owner) ? WAY_TO_NEOSET : WAY_TO_STATEFULSET;
    int64_t at_us = deletion->time.since_us;
    bool is_during = at_us > command->time.since_us - SLACK_US && command->time.until_us &&
                     at_us < command->time.until_us + SLACK_US;
    return command->transfer.way == way_out && deletion->keeps_pods && is_during;
}

/* Versions up to 0.13 stored no UID, and neosetctl stores none for an adoption. */
static bool was_done_by(const struct action *command, const struct action *action)
{
    return action->is_deletion ? is_deletion_by(command, action) : is_arrival_for(command, action);
}

static bool is_part(const struct action *first, const struct action *action)
{
    if (action == first || action->transfer.first || action->transfer.is_command)
        return false;
    if (first->transfer.old_uid && str_equal(first->transfer.old_uid, action->transfer.old_uid))
        return true;
    return first->transfer.is_command && was_done_by(first, action);
}

/* Returns whether it found the UID of the old set, by which further parts can belong. */
static bool gather_in(struct incidents *incidents, struct action *first, const char *kind)
{
    CLEANUP_FREE char *owner = xasprintf("%s/%s", kind, owner_name(first->time.owner));
    const struct workload_time of = {.namespace = first->time.namespace, .owner = owner};
    bool lacked_uid = !first->transfer.old_uid;
    size_t end = incidents_first_action_after(incidents, of, INT64_MAX);
    for (size_t i = incidents_first_action_after(incidents, of, 0); i < end; i++) {
        struct action *action = &incidents->actions[i];
        if (!is_part(first, action))
            continue;
        action->transfer.first = first;
        first->transfer.old_uid = first->transfer.old_uid ?: action->transfer.old_uid;
        first->user = first->user ?: action->user;
        first->cause = first->cause ?: action->cause;
    }
    return lacked_uid && first->transfer.old_uid;
}

static void gather(struct incidents *incidents, struct action *first)
{
    while (gather_in(incidents, first, "NeoSet") || gather_in(incidents, first, "StatefulSet"))
        continue;
}

/* The other workload's incidents must show the transfer too, so its part stays, and says the same. */
static void make_twin(struct action *action, const struct action *first)
{
    action->transfer.is_twin = true;
    action->transfer.way = first->transfer.way;
    action->actor = first->actor;
    action->user = first->user;
}

void transfers_join(struct incidents *incidents)
{
    /* The command's own operation says most, so it stands for the others if its journal is read. */
    EACH_MUTABLE (action, incidents->actions, incidents->action_count)
        if (action->transfer.is_command)
            gather(incidents, action);
    EACH_MUTABLE (action, incidents->actions, incidents->action_count)
        if (action->transfer.is_arrival && !action->transfer.first)
            gather(incidents, action);
    EACH_MUTABLE (action, incidents->actions, incidents->action_count) {
        const struct action *first = action->transfer.first;
        if (!first)
            continue;
        releases_row(&incidents->releases, action->operation)->is_transfer_part = true;
        if (workload_compare(&first->time, &action->time) != 0)
            make_twin(action, first);
    }
    KEEP_IF(incidents->actions, incidents->action_count, action,
            !action->transfer.first || action->transfer.is_twin);
}
