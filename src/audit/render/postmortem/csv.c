/* SPDX-License-Identifier: Apache-2.0
 *
 * A postmortem's tables as CSV files, with every row. Those that `export` also has use its columns.
 *
 * Example: `--csv out` writes out/events.csv, out/outages.csv and the others, and the sheet as
 * out/summary.csv. `--csv out.csv` writes only the sheet. */
#include "audit/load/objects.h"
#include "audit/render/postmortem/sections.h"
#include "audit/render/report/columns.h"
#include "audit/render/report/component_rows.h"
#include "audit/render/report/export.h"
#include "audit/render/report/member_rows.h"
#include "audit/render/report/phase_rows.h"
#include "audit/tell/wording.h"
#include "env/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static const struct sheet_column error_columns[] = {
    DATA("at", SHEET_TIME),        DATA("object", SHEET_TEXT), DATA("name", SHEET_TEXT),
    DATA("severity", SHEET_TEXT),  DATA("error", SHEET_TEXT),  DATA("detail", SHEET_TEXT),
    DATA("namespace", SHEET_TEXT),
};
static const struct sheet_column downtime_columns[] = {
    DATA("owner", SHEET_TEXT),
    DATA("namespace", SHEET_TEXT),
    DATA("none_ready_s", SHEET_DURATION),
    DATA("below_desired_s", SHEET_DURATION),
    DATA("bound", SHEET_TEXT),
    DATA("outages", SHEET_NUMBER),
    DATA("reasons", SHEET_TEXT),
    DATA("no_primary_s", SHEET_DURATION),
    DATA("no_primary_bound", SHEET_TEXT),
    DATA("failovers", SHEET_NUMBER),
    DATA("starting_s", SHEET_DURATION),
    DATA("at_zero_s", SHEET_DURATION),
};
static const struct sheet_column restart_columns[] = {
    DATA("last_entry", SHEET_TIME), DATA("leader", SHEET_TEXT),      DATA("end", SHEET_TEXT),
    DATA("resumed", SHEET_TIME),    DATA("next_leader", SHEET_TEXT), DATA("duration_s", SHEET_DURATION),
    DATA("bound", SHEET_TEXT),
};
static const struct sheet_column gap_columns[] = {DATA("gap", SHEET_TEXT)};

/* Each fills the row for item i, and returns false if the item is not in this table. */
static bool operation_row(const struct review *review, size_t i, struct audit_row *row)
{
    audit_row_of_operation(review->audit, &review->operations[i], row);
    return true;
}

static bool event_row(const struct review *review, size_t i, struct audit_row *row)
{
    audit_row_of_event(review->audit, &review->chronology.events.items[i], row);
    return true;
}

static bool incident_row(const struct review *review, size_t i, struct audit_row *row)
{
    audit_row_of_incident(&review->incidents, &review->incidents.items[i], row);
    return true;
}

static bool outage_row(const struct review *review, size_t i, struct audit_row *row)
{
    audit_row_of_outage(review->audit, &review->notes.outages[i], &review->incidents, row);
    return true;
}

static bool failover_row(const struct review *review, size_t i, struct audit_row *row)
{
    audit_row_of_failover(review->audit, &review->notes.failovers[i], row);
    return true;
}

static bool overlap_row(const struct review *review, size_t i, struct audit_row *row)
{
    audit_row_of_overlap(review->audit, &review->notes.overlaps[i], row);
    return true;
}

static bool step_row(const struct review *review, size_t i, struct audit_row *row)
{
    const struct activity *activity = &review->activities[i];
    if (activity->step)
        audit_row_of_step(review->audit, activity->journal, activity->step, row);
    return activity->step != NULL;
}

static bool wait_row(const struct review *review, size_t i, struct audit_row *row)
{
    const struct activity *activity = &review->activities[i];
    if (activity->wait)
        audit_row_of_wait(review->audit, activity->journal, activity->wait, row);
    return activity->wait != NULL;
}

static bool error_row(const struct review *review, size_t i, struct audit_row *row)
{
    const struct event *problem = review->problems[i];
    /* In this table, a failed run-hook is a failed operation of its NeoSet. */
    bool is_run_hook = problem->type == EVENT_HOOK_FAILED && str_equal(problem->label, "failed");
    const char *kind = is_run_hook ? "NeoSet" : problem->kind;
    const char *name = is_run_hook ? strchr(problem->owner, '/') + 1 : problem->name;
    *row = (struct audit_row){.cells = {cell_number(problem->at_us), cell_text(kind), cell_text(name),
                                        cell_text(problem->tone == TONE_BAD ? "error" : "warning"),
                                        cell_text(problem->label), cell_text(event_detail(problem)),
                                        cell_text(problem->namespace)}};
    return true;
}

static bool downtime_row(const struct review *review, size_t i, struct audit_row *row)
{
    const struct downtime *downtime = &review->downtimes[i];
    bool is_measured = downtime->tracks_primary;
    bool has_states =
        members_find_workload(&review->incidents.members, downtime->namespace, downtime->owner) &&
        filter_covers(&review->scope, downtime->owner, NULL, NULL);
    *row = (struct audit_row){
        .cells = {cell_text(downtime->owner), cell_text(downtime->namespace),
                  cell_number(downtime->none_ready_us), cell_number(downtime->below_desired_us),
                  cell_text(bound_name(downtime->bound)), cell_number((int64_t)downtime->outage_count),
                  cell_text(downtime->reasons),
                  is_measured ? cell_number(downtime->no_primary_us) : cell_null(),
                  cell_text(is_measured ? bound_name(downtime->primary_bound) : NULL),
                  is_measured ? cell_number((int64_t)downtime->failover_count) : cell_null(),
                  has_states ? cell_number(downtime->starting_us) : cell_null(),
                  has_states ? cell_number(downtime->at_zero_us) : cell_null()}};
    return true;
}

static bool restart_row(const struct review *review, size_t i, struct audit_row *row)
{
    const struct restart *restart = &review->chronology.restarts.items[i];
    bool is_known = !restart->skips_leader;
    *row = (struct audit_row){
        .cells = {cell_number(restart->last_entry_us), cell_text(restart->previous),
                  cell_text(restart_end_name(restart)), cell_number(restart->until_us),
                  cell_text(restart->next),
                  is_known ? cell_number(restart->until_us - restart->since_us) : cell_null(),
                  is_known ? cell_text(bound_name(restart->bound)) : cell_null()}};
    return true;
}

static bool gap_row(const struct review *review, size_t i, struct audit_row *row)
{
    row->cells[0] = cell_text(review->caveats[i]);
    return true;
}

struct table {
    const char *name;
    struct audit_sheet sheet;
    size_t count;
    bool (*fill)(const struct review *review, size_t i, struct audit_row *row); /* NULL: see print_rows() */
};

static struct table events_table(const struct review *review)
{
    return (struct table){"events", audit_event_sheet, review->chronology.events.count, event_row};
}

static void print_rows(const struct review *review, const struct table *table, struct out *out)
{
    struct sheet *sheet = sheet_begin(out, &review->audit->look, table->sheet.columns, table->sheet.count);
    struct sorted_rows rows = {.sheet = &table->sheet};
    if (table->sheet.columns == audit_phase_sheet.columns)
        phases_add_rows(&rows, &review->incidents, &review->scope);
    else if (table->sheet.columns == audit_component_sheet.columns)
        components_add_rows(&rows, &review->incidents, &review->scope);
    else if (!table->fill)
        members_add_rows(&rows, &review->incidents.members, &review->scope);
    (void)sorted_rows_print(&rows, sheet, review->scope.limit, NULL); /* they are in memory */
    sorted_rows_done(&rows);
    for (size_t i = 0; table->fill && i < table->count; i++) {
        struct audit_row row = {0};
        if (table->fill(review, i, &row))
            (void)sheet_row(sheet, row.cells);
        audit_row_done(&row);
    }
    sheet_end(sheet);
}

void postmortem_print_events(const struct review *review)
{
    struct table table = events_table(review);
    print_rows(review, &table, review->audit->out);
    EACH (caveat, review->caveats, review->caveat_count)
        audit_say(review->audit, "%s", *caveat);
}

/* An existing file is replaced only by a complete one. Without a table, it gets the sheet. */
static int write_file(const struct review *review, const struct table *table, const char *path,
                      struct error **err)
{
    CLEANUP_FREE char *temporary = xasprintf("%s.XXXXXX", path);
    CLEANUP_CLOSE int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0)
        return error_set_errno(err, errno, "cannot create %s", path);
    struct out out;
    out_init(&out, fd);
    if (table)
        print_rows(review, table, &out);
    else
        postmortem_summary(review, &out);
    int r = out_flush(&out, err);
    out_done(&out);
    if (r == 0 && rename(temporary, path) < 0)
        r = error_set_errno(err, errno, "cannot replace %s", path);
    if (r < 0)
        unlink(temporary);
    return r;
}

static int write_in(const char *directory, const struct review *review, const struct table *table,
                    struct error **err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s.csv", directory, table ? table->name : "summary");
    int r = real_make_directory(NULL, directory, NULL, err);
    if (r == 0)
        r = write_file(review, table, path, err);
    return r < 0 ? error_wrap(err, -ERROR_FAILED, "--csv needs a writable directory") : 0;
}

bool postmortem_is_one_file(const char *target)
{
    const char *extension = strrchr(target, '.');
    struct stat status;
    return extension && strcasecmp(extension, ".csv") == 0 &&
           !(stat(target, &status) == 0 && S_ISDIR(status.st_mode));
}

int postmortem_write_summary(const struct review *review, const char *target, struct error **err)
{
    if (!postmortem_is_one_file(target))
        return write_in(target, review, NULL, err);
    int r = write_file(review, NULL, target, err);
    return r < 0 ? error_wrap(err, -ERROR_FAILED, "--csv needs a file in a writable directory") : 0;
}

int postmortem_write_tables(const struct review *review, const char *directory, struct error **err)
{
    PRE(review->audit->look.format == SHEET_CSV);
    const struct table tables[] = {
        events_table(review),
        {"incidents", audit_incident_sheet, review->incidents.count, incident_row},
        {"members", audit_member_sheet, 0, NULL},
        {"phases", audit_phase_sheet, 0, NULL},
        {"components", audit_component_sheet, 0, NULL},
        {"operations", audit_operation_sheet, review->operation_count, operation_row},
        {"downtime",
         {downtime_columns, ARRAY_SIZE(downtime_columns)},
         review->downtime_row_count,
         downtime_row},
        {"outages", audit_outage_sheet, review->notes.outage_count, outage_row},
        {"failovers", audit_failover_sheet, review->notes.failover_count, failover_row},
        {"overlaps", audit_overlap_sheet, review->notes.overlap_count, overlap_row},
        {"steps", audit_step_sheet, review->activity_count, step_row},
        {"waits", audit_wait_sheet, review->activity_count, wait_row},
        {"errors", {error_columns, ARRAY_SIZE(error_columns)}, review->problem_count, error_row},
        {"restarts",
         {restart_columns, ARRAY_SIZE(restart_columns)},
         review->chronology.restarts.count,
         restart_row},
        {"gaps", {gap_columns, ARRAY_SIZE(gap_columns)}, review->caveat_count, gap_row},
    };
    EACH (table, tables, ARRAY_SIZE(tables)) {
        int r = write_in(directory, review, table, err);
        if (r < 0)
            return r;
    }
    return 0;
}
