/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes an action of each operation that a user asked for, and of each repair. It then merges the actions
 * that stand for one edit.
 *
 * Example: `neosetctl undo` leaves the operation `undo`, and a rollout follows from it. Both have the same
 * actor and the same changes, so they become one action, which begins with the undo and ends with the
 * rollout. */
#include "audit/judge/actions.h"

#include "audit/join/change.h"
#include "audit/judge/transfers.h"
#include "audit/judge/trouble.h"
#include "audit/load/requests.h"
#include "journal/history.h"

static const char *keep(struct incidents *incidents, const char *text)
{
    return arena_copy_text(&incidents->notes.arena, text);
}

/* --- from an operation to an action --------------------------------------------------------------------- */

/* Only the states tell a crash from a reboot or a resize, so failures.c judges such a note. */
static bool is_recorded_exit(const struct incidents *incidents, const struct noted_trouble *note)
{
    const struct workload *workload =
        members_find_workload(&incidents->members, note->namespace, note->owner);
    return note->exit_code != NOT_KNOWN && workload_find_member(workload, note->name) &&
           note->at_us > workload->recorded_us + MEMBERS_FOLLOW_US;
}

/* Examples: a quota or admission refuses its pods, a prefetch or a hook fails, or it misses its deadline. */
static const struct fault *find_release_error(const struct incidents *incidents,
                                              const struct whole_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    bool has_states =
        members_have_states(&incidents->members, record->namespace, operation->owner, record->begun_us);
    EACH (fault, operation->faults.items, operation->faults.count) {
        if (fault->kind != FAULT_NOTE || !fault_is_error(fault))
            continue;
        const char *stall = fault->note.stall;
        /* Where there are states, failures.c judges all other stalls and exits. */
        bool is_refusal = has_states && str_equal(stall, "Refused");
        bool is_left_to_states = has_states && is_recorded_exit(incidents, &fault->note);
        if (stall ? is_refusal : !is_left_to_states)
            return fault;
    }
    return faults_find_error(&operation->faults, FAULT_FAILED);
}

/* What verdicts_judge() needs. */
static void describe_release(struct incidents *incidents, const struct whole_operation *operation,
                             struct action *action)
{
    const struct fault *error = find_release_error(incidents, operation);
    action->is_undo_command = str_equal(json_str(operation->detail, HISTORY_ACTOR), REQUEST_FIELD_MANAGER) &&
                              !json_bool_or(operation->detail, HISTORY_APPLIED, false);
    action->is_rollout = str_equal(operation->record.kind, "rollout");

    action->is_found = operation->observed.is_found;
    action->is_undated = operation->observed.is_found && operation->observed.lacks_start;
    action->revision = keep(incidents, json_str(operation->detail, HISTORY_CONTROLLER_REVISION));
    action->number = json_int64_or(json_get(operation->detail, HISTORY_RELEASE), HISTORY_REVISION, 0);
    action->restores = json_int64_or(operation->detail, HISTORY_RESTORES, 0);
    action->failure = error ? keep(incidents, error->label) : NULL;
    action->failed_us = error ? error->at_us : 0;
}

static bool is_action(const struct whole_operation *operation)
{
    const char *kind = operation->record.kind;
    if (IS_ONE_OF(kind, "cleanup", "settings")) /* the controller's housekeeping */
        return false;
    if (str_equal(operation->changes, HISTORY_CAUSE_PATH)) /* it only explains another edit */
        return false;
    if (operation->journal->is_neosetctl) /* the controller records neosetctl's edits too */
        return !operation->is_edit;
    /* A controller that starts applies a GitLabCore again, although nobody edited it. */
    bool lacks_edit = operation->is_recorded && !operation->actor && !operation->changed_us;
    if (str_equal(kind, "apply") && lacks_edit)
        return false;
    return !str_equal(kind, "hooks") || operation->actor;
}

/* After a failover or an adoption, the rest of a creation starts from the pods that exist. */
static bool begins_creation(const struct whole_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    return str_equal(phrase_kind(operation), "create") &&
           (str_equal(record->come_from, "0") || str_equal(record->come_from, record->go_to));
}

/* Example: `kubectl scale` leaves no time in the object. Made in a gap, its operation begins after that. */
static int64_t find_gap_us(const struct members *members, const struct whole_operation *operation)
{
    int64_t found_us = operation->record.begun_us;
    bool is_dated =
        operation->changed_us || operation->requested_us || json_get(operation->detail, HISTORY_AFTER_US);
    if (is_dated || operation->journal->is_neosetctl || !json_get(operation->detail, HISTORY_CHANGES))
        return 0;
    EACH (gap, members->gaps, members->gap_count)
        if (gap_concerns(gap, operation->owner) && gap->since_us < found_us &&
            llabs(found_us - gap->until_us) < LIST_NOTES_US)
            return gap->since_us;
    return 0;
}

/* Who changed what. */
static void describe_edit(struct incidents *incidents, const struct whole_operation *operation,
                          struct action *action)
{
    CLEANUP_FREE char *changes = phrase_changes(operation), *version = phrase_version(operation);
    CLEANUP_FREE char *sizes = change_sizes(operation);
    const char *size = NULL;
    CLEANUP_FREE char *claim = change_find_resized_claim(operation, &size);
    const cJSON *image = change_find_image(operation);
    action->actor = keep(incidents, operation->actor);
    action->user = keep(incidents, operation->user);
    action->cause = keep(incidents, operation->cause);
    action->changes = keep(incidents, changes);
    action->brief = brief_of_operation(operation, &incidents->notes.arena);
    action->field_count = change_count_fields(operation);
    action->from = keep(incidents, operation->record.come_from);
    action->to = keep(incidents, operation->record.go_to);
    action->release = keep(incidents, operation->release);
    action->from_release = keep(incidents, operation->from_release);
    action->chart = keep(incidents, operation->chart);
    action->version = keep(incidents, version);
    action->old_image = keep(incidents, json_str(image, HISTORY_FROM));
    action->new_image = keep(incidents, json_str(image, HISTORY_TO));
    action->sizes = keep(incidents, sizes);
    action->claim = keep(incidents, claim);
    action->size = keep(incidents, size);
}

/* What sort of action it is. */
static void classify(struct incidents *incidents, const struct whole_operation *operation,
                     struct action *action)
{
    const struct journal_operation_record *record = &operation->record;
    action->kind = keep(incidents, phrase_kind(operation));
    action->is_edit = operation->is_edit;
    action->is_repair = str_equal(record->kind, "repair");
    action->is_release = str_equal(record->kind, "rollout") || operation->is_undo;
    action->is_undo = operation->is_undo;
    action->is_deletion = str_equal(record->kind, HISTORY_KIND_DELETE);
    action->keeps_pods = json_bool_or(operation->detail, HISTORY_ORPHANS, false) ||
                         json_get(operation->detail, HISTORY_RECREATION);
    action->is_partial = !operation->journal->is_neosetctl &&
                         (str_equal(record->object, "GitLabCore") || str_equal(record->kind, "hooks"));
    transfers_describe(incidents, operation, action);
    enum way way = action->transfer.way;
    bool adopts = way == WAY_TO_NEOSET || (str_equal(record->kind, "adopt") && way != WAY_TO_STATEFULSET);
    action->is_creation = begins_creation(operation) || adopts || operation_is_installation(operation);
}

void actions_add_operation(struct incidents *incidents, const struct whole_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    if (!is_action(operation))
        return;
    bool has_outcome = !operation->is_edit && record->ended_us && !operation->observed.lacks_end;
    struct action action = {.time = {keep(incidents, record->namespace), keep(incidents, operation->owner),
                                     operation_edit_us(operation), record->ended_us},
                            .lacks_start = operation->observed.lacks_start,
                            .changed_us = operation->changed_us,
                            .gap_us = find_gap_us(&incidents->members, operation),
                            .outcome = has_outcome ? keep(incidents, record->outcome) : NULL,
                            .has_completed_unseen =
                                operation->observed.lacks_end && str_equal(record->outcome, "completed"),
                            .hold = operation->hold,
                            .operation = operation->parts[0]};
    describe_edit(incidents, operation, &action);
    classify(incidents, operation, &action);
    if (action.is_release)
        describe_release(incidents, operation, &action);
    APPEND(incidents->actions, incidents->action_count, action);
}

void actions_add_noted_edits(struct incidents *incidents)
{
    EACH (notice, incidents->notes.notices, incidents->notes.notice_count)
        if (notice->type == NOTICE_EDIT)
            APPEND(
                incidents->actions, incidents->action_count,
                (struct action){.time = {notice->namespace, notice->owner, notice->at_us, notice->until_us},
                                .kind = "edit",
                                .is_edit = true,
                                .changes = notice->message,
                                .cause = notice->cause,
                                .actor = notice->actor,
                                .user = notice->user,
                                .changed_us = notice->changed_us});
}

/* --- one action for each edit --------------------------------------------------------------------------- */

static int compare_actions(const void *a, const void *b)
{
    const struct action *left = a, *right = b;
    return workload_time_compare(&left->time, &right->time)
               ?: COMPARE(left->operation.id, right->operation.id);
}

/* One edit can have several records: an undo and its rollout, or a deployment and the operations for it. */
static bool continues(const struct action *edit, const struct action *next)
{
    if (workload_compare(&edit->time, &next->time) != 0 || !str_equal(edit->actor, next->actor))
        return false;
    bool is_same_time = edit->changed_us == next->changed_us;
    bool is_one_a_note = edit->operation.id == 0 || next->operation.id == 0;
    if (is_one_a_note) {
        /* A GitLabCore's note and operations share a changed_us. A note of declared sizes has none. */
        bool follows_declared_sizes = next->operation.id != 0 && next->actor;
        return is_same_time && (edit->changed_us || follows_declared_sizes);
    }
    bool are_parts = edit->is_partial && next->is_partial;
    if (are_parts && edit->actor && is_same_time)
        return true;
    if (part_ref_equals(edit->operation, next->operation)) /* it was read with the window, and before it */
        return true;
    bool are_undos = edit->is_undo && next->is_undo;
    return are_undos && str_equal(edit->changes, next->changes) && str_equal(edit->release, next->release);
}

/* Example: a resize deletes a StatefulSet with cascade=orphan, and creates it again. */
static bool recreates(const struct action *edit, const struct action *next)
{
    bool orphans = edit->is_deletion && edit->keeps_pods && !edit->transfer.is_twin;
    bool adopts = next->keeps_pods && !next->is_deletion;
    if (!orphans || !adopts || workload_compare(&edit->time, &next->time) != 0)
        return false;
    return next->time.since_us - edit->time.since_us < PLANNED_OUTAGE_MAX_US;
}

/* The action that `next` can continue: the last one, or NULL. But a request that undoes a rollout can also
 * change a field outside the template, and that edit is recorded between the undo and its rollout. */
static struct action *find_continued(struct action *actions, size_t count, const struct action *next)
{
    if (count == 0)
        return NULL;
    struct action *last = &actions[count - 1];
    if (count == 1 || continues(last, next))
        return last;
    struct action *before = last - 1;
    bool is_same_request = last->time.since_us - before->time.since_us < US_PER_S;
    return is_same_request && continues(before, next) ? before : last;
}

/* A GitLabCore's hooks only follow from an edit, so they do not say what its user did. */
static struct action with_hooks(const struct action *edit, const struct action *hooks)
{
    struct action whole = *edit;
    whole.cause = hooks->cause;
    if (edit->operation.id == 0) {
        whole.operation = hooks->operation;
        whole.is_partial = true;
    }
    return whole;
}

/* The later record describes the edit, which keeps its start and its cause. A note adds nothing. */
static void take_continuation(struct action *edit, struct action next)
{
    if (next.operation.id == 0)
        return;
    next.time.since_us = edit->time.since_us;
    next.cause = edit->cause ?: next.cause;
    next.edit = edit->is_rollout != next.is_rollout ? edit->operation : edit->edit;
    *edit = str_equal(next.kind, "hooks") ? with_hooks(edit, &next) : next;
}

void actions_sort(struct incidents *incidents)
{
    SORT(incidents->actions, incidents->action_count, compare_actions);
}

void actions_merge(struct incidents *incidents)
{
    actions_sort(incidents);
    transfers_join(incidents);
    size_t kept = 0;
    for (size_t i = 0; i < incidents->action_count; i++) {
        struct action next = incidents->actions[i];
        struct action *edit = find_continued(incidents->actions, kept, &next);
        if (edit && recreates(edit, &next)) {
            next.cause = edit->cause ?: next.cause;
            next.edit = edit->operation;
            /* The deletion has its own moment unless the workload returned at once. */
            if (next.time.since_us - edit->time.since_us < SLACK_US)
                kept--;
            incidents->actions[kept++] = next;
        } else if (edit && continues(edit, &next)) {
            take_continuation(edit, next);
        } else {
            incidents->actions[kept++] = next;
        }
    }
    incidents->action_count = kept;
}
