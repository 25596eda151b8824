/* SPDX-License-Identifier: Apache-2.0
 *
 * Small questions about one whole operation, and its release from memory. operation.h describes each
 * function. */
#include "audit/join/operation.h"

#include "audit/times.h"
#include "journal/history.h"

const char *verdict_text(const struct release_verdict *verdict)
{
    if (verdict->is_rolled_back)
        return verdict->incident ? "incident-rolled-back" : "rolled-back";
    if (verdict->incident)
        return "incident";
    return verdict->has_served ? "served" : NULL;
}

bool operation_is_installation(const struct whole_operation *operation)
{
    return operation->observed.is_found && !*operation->record.come_from &&
           json_int64_or(json_get(operation->detail, HISTORY_RELEASE), HISTORY_REVISION, 0) == 1;
}

int64_t operation_edit_us(const struct whole_operation *operation)
{
    int64_t edit_us =
        json_int64_or(operation->detail, HISTORY_SEEN_US, operation->changed_us ?: operation->requested_us);
    /* Retention begins an operation again, long after its edit was recorded. */
    bool is_late = edit_us && operation->record.begun_us - edit_us >= LATE_EDIT_US &&
                   !json_get(operation->detail, "first_begun_us");
    return is_late ? edit_us : operation->record.begun_us;
}

void operation_done(struct whole_operation *operation)
{
    free(operation->evictions);
    free(operation->parts);
    free(operation->takeovers_us);
    free(operation->actors);
    free(operation->faults.items);
    json_delete(operation->detail);
    notes_done(&operation->notes);
    *operation = (struct whole_operation){0};
}

int operations_compare(const void *a, const void *b)
{
    const struct whole_operation *left = a, *right = b;
    return COMPARE(left->record.begun_us, right->record.begun_us)
               ?: COMPARE(left->record.id, right->record.id);
}

const char *repair_left_down(const struct whole_operation *operation)
{
    if (!operation_is_pod_repair(operation) || !str_equal(operation->record.outcome, "completed"))
        return NULL;
    EACH (outage, operation->notes.outages, operation->notes.outage_count)
        if (outage->up_us > operation->record.ended_us + US_PER_S)
            return outage->pod;
    return NULL;
}

void operation_add_fault(struct whole_operation *operation, struct fault fault, const char *detail)
{
    fault.detail = arena_copy_text(&operation->notes.arena, detail);
    faults_add(&operation->faults, fault);
    if (!operation->reason)
        operation->reason = fault.detail;
}
