/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/audit_scope.h"

#include "audit/join/operations.h"
#include "audit/times.h"
#include "base/time_text.h"
#include "journal/extract.h"

/* Reports search a week for the other end of an outage, and some minutes around that. */
#define MARGIN_US ((7 * 24 + 1) * 3600 * US_PER_S)
/* Fetched beyond the margin, so that an ordinary operation at the edge of the range needs no second request.
 */
#define SPARE_US (23 * 3600 * US_PER_S)

/* A time of 0 means no limit. */
static void require(struct extract_scope *scope, const char *namespace, int64_t since_us, int64_t until_us)
{
    since_us = MAX(since_us - MARGIN_US, 0);
    if (!extract_scope_covers(scope, namespace, since_us, until_us ? until_us + MARGIN_US : INT64_MAX))
        extract_scope_add(scope, namespace, MAX(since_us - SPARE_US, 0),
                          until_us ? until_us + MARGIN_US + SPARE_US : INT64_MAX);
}

static int64_t first_sign_us(const struct whole_operation *operation)
{
    int64_t since_us = MIN(operation_edit_us(operation), operation->record.begun_us);
    EACH (outage, operation->notes.outages, operation->notes.outage_count)
        since_us = MIN(since_us, outage->down_us);
    return since_us;
}

static bool require_operation(void *scope, struct whole_operation *operation)
{
    require(scope, operation->record.namespace, first_sign_us(operation), operation->record.ended_us);
    return true;
}

/* A report describes an operation in full, even if only a part of it is in the range. */
static int require_range(struct audit *audit, const char *namespace, int64_t since_us, int64_t until_us,
                         struct extract_scope *scope)
{
    require(scope, namespace, since_us, until_us);
    if (extract_scope_covers(scope, namespace, 0, INT64_MAX))
        return 0;
    const struct audit_filter range = {
        .namespace = namespace, .since_us = since_us, .until_us = until_us, .overlaps = true};
    return operations_each(audit, &range, false, require_operation, scope, NULL);
}

static bool require_entry(void *scope, const struct journal_entry *entry)
{
    require(scope, entry->namespace, entry->at_us, 0);
    return false;
}

/* Requires the history around the operation with this id. The range is open at its end, because a postmortem
 * also tells what became of the release later. An id that is not found adds no range, and the query itself
 * then reports it. */
static int require_id(struct audit *audit, const char *text, int64_t extra_us, struct extract_scope *scope)
{
    const char *number = strchr(text, ':') ? strchr(text, ':') : strchr(text, '/');
    scope->entry = MAX(strtoll(number ? number + 1 : text, NULL, 10), 0);
    struct audit_journal *journal = NULL;
    int64_t id = 0;
    if (audit_find_operation(audit, text, &journal, &id, NULL) < 0)
        return 0;
    struct whole_operation operation = {0};
    int r = journal_read_entry(journal->reader, id, require_entry, scope, NULL);
    if (r == 0 && operations_read_one(audit, (struct part_ref){journal, id}, &operation, NULL) == 0)
        r = require_range(audit, operation.record.namespace, first_sign_us(&operation) - extra_us, 0, scope);
    operation_done(&operation);
    return r;
}

static bool require_step(void *scope, const struct journal_step_record *step)
{
    require_entry(scope, &step->intent);
    return true;
}

/* Every extract has the open steps. Their history tells which operation they continue. */
static int require_open_steps(const struct audit *audit, struct extract_scope *scope)
{
    EACH (journal, audit->journals, audit->count) {
        int r = journal_read_open_steps(journal->reader, require_step, scope, NULL);
        if (r != 0)
            return r;
    }
    return 0;
}

/* False for the runs, the list of SQL tables, and a postmortem that will only ask for its subject. */
static bool reads_workloads(const struct options *options, const struct audit_filter *filter)
{
    const char *command = option_command_name(options);
    if (str_equal(command, "sql"))
        return option_argument(options, 0) || option_text(options, "save") || audit_stdin_can_hold_query();
    if (str_equal(command, "postmortem"))
        return filter->namespace || audit_filter_has_objects(filter) ||
               option_flag(options, "all-namespaces");
    return !str_equal(command, "runs");
}

/* A member's state is noted only when it changes. So the note that is valid in the range can be of any age,
 * and a query of the members needs the whole history. */
static bool may_read_members(const struct options *options)
{
    const char *argument = option_argument(options, 0);
    if (str_equal(option_command_name(options), "sql"))
        return !argument || option_text(options, "save") || strcasestr(argument, "members");
    return str_equal(argument, "members");
}

static bool has_subject(const struct audit *audit, const struct audit_filter *filter)
{
    const struct journal_entry_filter any = {
        .object = filter->object, .namespace = filter->namespace, .name = filter->name, .limit = 1};
    bool is_found = false;
    EACH (journal, audit->journals, audit->count)
        if (!is_found && !journal->is_implicit)
            (void)journal_read_entries(journal->reader, &any, record_take_found, &is_found, NULL);
    return is_found;
}

char *audit_next_scope(struct audit *audit, const struct options *options, const struct audit_filter *filter,
                       const char *fetched)
{
    const char *command = option_command_name(options);
    if (IS_ONE_OF(command, "verify", "tail"))
        return NULL;
    /* Before the first fetch, only the user's own --journal files are open. One that a controller wrote is a
     * backup. Comparing it with the cluster's journal needs the hash chain, which has gaps in an extract. */
    EACH (journal, audit->journals, audit->count)
        if (!*fetched && !journal->is_neosetctl)
            return NULL;
    struct extract_scope scope = {0};
    if (*fetched &&
        (extract_scope_parse(fetched, &scope, NULL) < 0 || audit_check_objects(audit, filter, NULL) < 0))
        return NULL;
    bool is_postmortem = str_equal(command, "postmortem");
    bool takes_id = is_postmortem || IS_ONE_OF(command, "show", "timeline");
    /* To find incidents, incidents_read() reads NOTE_SEARCH_US beyond the range. The extract needs that too,
     * on top of MARGIN_US. */
    const char *table = option_argument(options, 0);
    bool has_incidents = !str_equal(command, "export") || IS_ONE_OF(table, "incidents", "events", "outages",
                                                                    "operations", "phases", "components");
    int64_t extra_us = has_incidents ? NOTE_SEARCH_US : 0;
    int r = 0;
    if (takes_id && option_argument(options, 0))
        r = require_id(audit, option_argument(options, 0), extra_us, &scope);
    else if (str_equal(command, "in-doubt"))
        r = require_open_steps(audit, &scope);
    else if (!reads_workloads(options, filter))
        ; /* the controller's own entries are enough */
    else if (may_read_members(options) || (is_postmortem && *fetched && !has_subject(audit, filter)))
        require(&scope, filter->namespace, 0,
                0); /* a postmortem must tell a quiet week from a mistyped name */
    else
        r = require_range(audit, filter->namespace, MAX(filter->since_us - extra_us, 0),
                          filter->until_us ? filter->until_us + extra_us : 0, &scope);
    return r < 0 || extract_scope_covers(&scope, NULL, 0, INT64_MAX) ? NULL : extract_scope_text(&scope);
}
