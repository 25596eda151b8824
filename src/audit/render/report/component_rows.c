/* SPDX-License-Identifier: Apache-2.0
 *
 * The table `components`: one row for each outage of a GitLabCore's component. schema/README.md defines
 * its columns. */
#include "audit/render/report/component_rows.h"

#include "audit/join/components.h"
#include "audit/render/report/columns.h"
#include "audit/tell/components.h"

static const struct sheet_column columns[] = {
    COLUMN("begun", "BEGUN", SHEET_TIME, IN_ALL, 0, 1),
    DATA("ended", SHEET_TIME),
    COLUMN("namespace", "NAMESPACE", SHEET_TEXT, IN_ALL | IF_VARIED, 0, 2),
    DATA("owner", SHEET_TEXT),
    COLUMN("component", "COMPONENT", SHEET_TEXT, IN_ALL, 0, 3),
    COLUMN("duration_s", "DURATION", SHEET_DURATION, IN_ALL, 0, 4),
    COLUMN("bound", "BOUND", SHEET_TEXT, IN_ALL, 0, 5),
    SHOWN("none_ready_s", "NONE-READY", SHEET_DURATION),
    DATA("unseen_s", SHEET_DURATION),
    DATA("fewest_ready", SHEET_NUMBER),
    DATA("replicas", SHEET_NUMBER),
    COLUMN("reason", "REASON", SHEET_TEXT, IN_ALL, 0, 6),
    DATA("pod", SHEET_TEXT),
    DATA("exit_code", SHEET_NUMBER),
    DATA("message", SHEET_TEXT),
    DATA("updating", SHEET_BOOL),
    DATA("suspended", SHEET_BOOL),
    DATA("stage", SHEET_TEXT),
    SHOWN("ended_with", "END", SHEET_TEXT),
    DATA("change", SHEET_TEXT),
    DATA("changed", SHEET_TIME),
    DATA("whole_operation", SHEET_ID),
    DATA("incident", SHEET_TEXT),
    DATA("cluster", SHEET_TEXT),
};
const struct audit_sheet audit_component_sheet = {columns, ARRAY_SIZE(columns)};

static void add_row(struct sorted_rows *rows, const struct incidents *incidents,
                    const struct component_down *down)
{
    const struct component_note *first = down->first;
    const struct component_cause *cause = &(down->troubled ?: first)->cause;
    const struct workload_time time = {first->namespace, first->owner, down->since_us, down->until_us};
    CLEANUP_FREE char *component = xasprintf("%s/%s", first->kind, first->title),
                      *message = component_down_text(down);
    CLEANUP_FREE char *incident = down->is_incident ? incident_id(incidents_find(incidents, time)) : NULL;
    struct part_ref operation = down->change.operation;
    struct phrase id;
    const struct sheet_cell cells[ARRAY_SIZE(columns)] = {
        cell_number(down->since_us),
        down->last->end ? cell_number(down->until_us) : cell_null(),
        cell_text(first->namespace),
        cell_text(first->owner),
        cell_text(component),
        cell_number(down->until_us - down->since_us),
        cell_text(bound_name(BOUND_AT_LEAST)),
        cell_number(down->none_ready_us),
        cell_number(down->unseen_us),
        cell_if_known(down->fewest_ready),
        cell_number(down->replicas),
        cell_text(cause->reason),
        cell_text(cause->pod),
        cell_if_known(cause->exit_code),
        cell_text(message),
        cell_number(first->is_updating),
        cell_number(first->is_suspended),
        cell_text(first->stage),
        cell_text(down->last->end),
        cell_text(down->change.kind),
        cell_number_or_null(down->change.at_us),
        operation.id ? audit_whole_cell(incidents->audit, operation.journal, operation.id, &id) : cell_null(),
        cell_text(incident),
        cell_text(audit_cluster_name(incidents->audit, incidents->audit->cluster))};
    sorted_rows_add(rows, (struct row_order){down->since_us, .names = {first->owner_uid, ""}}, cells);
}

void components_add_rows(struct sorted_rows *rows, const struct incidents *incidents,
                         const struct audit_filter *filter)
{
    EACH (down, incidents->notes.components.downs, incidents->notes.components.count)
        if (component_down_matches(down, filter))
            add_row(rows, incidents, down);
}
