/* SPDX-License-Identifier: Apache-2.0
 *
 * Gives the observed operations of a StatefulSet their true times.
 *
 * Example: a recorder starts at 12:00, and finds a rollout that was asked for at 11:50. Its begin entry is
 * from 12:00, but the operation begins at 11:50. */
#include "audit/join/observed.h"

#include "journal/history.h"

bool operation_is_observed(const struct journal_operation_record *record, const cJSON *begin)
{
    return str_equal(record->object, "StatefulSet") && record->steps == 0 &&
           !str_equal(record->kind, "resize") && json_str(begin, HISTORY_IDENTITY) &&
           !json_get(begin, HISTORY_CLUSTER);
}

void observed_date_start(struct join *join, const cJSON *begin)
{
    struct journal_operation_record *record = join->parts[0].record;
    int64_t edit_us = json_int64_or(begin, HISTORY_SEEN_US, json_int64_or(begin, HISTORY_CHANGED_US, 0));
    join->observed = (struct observed_operation){
        .is_set = true,
        .is_found = json_bool_or(begin, HISTORY_FOUND, false),
        .lacks_start = edit_us == 0 && (!kind_is_edit(record->kind) || json_get(begin, HISTORY_AFTER_US))};
    /* Retention begins an operation again, without what happened until then. */
    if (!json_get(begin, "first_begun_us"))
        record->begun_us =
            MIN(record->begun_us, edit_us ?: json_int64_or(begin, HISTORY_AFTER_US, INT64_MAX));
}

void observed_date_end(struct join *join, struct journal_operation_record *part, const cJSON *end)
{
    int64_t begun_us = join->parts[0].record->begun_us, ended_us = 0;
    if (json_int64(end, HISTORY_ENDED_US, &ended_us))
        part->ended_us = MAX(begun_us, ended_us);
    else
        join->observed.lacks_end =
            json_bool_or(end, HISTORY_FOUND, false) || str_equal(part->outcome, HISTORY_FOUND);
    if (join->observed.is_found || kind_is_edit(part->kind))
        part->ended_us = begun_us;
    join->observed.lacks_end |= join->observed.lacks_start && kind_is_edit(part->kind);
}

const char *observed_hold_text(const char *action)
{
    if (str_equal(action, HISTORY_WAIT_PARTITION))
        return "its partition";
    return str_equal(action, HISTORY_WAIT_ON_DELETE) ? "OnDelete" : NULL;
}
