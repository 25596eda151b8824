/* SPDX-License-Identifier: Apache-2.0 */
#include "reports.h"

#include "whole_file.h"

#include "audit/render/postmortem/postmortem.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

/* Runs an export, or else the postmortem, into the file of that name. The caller frees its text. */
static char *run(const struct day *day, const char *folder, const char *name, bool skips_estimates,
                 struct period range)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", folder, name);
    const struct audit_export *export = NULL;
    for (size_t i = 0; i < audit_export_count; i++)
        if (str_equal(audit_exports[i].name, name))
            export = &audit_exports[i];
    const struct postmortem_request request = {
        .filter = {.object = day->settings.is_neoset ? "NeoSet" : "StatefulSet",
                   .name = "db",
                   .namespace = "default"},
        .is_markdown = true,
        .csv_target = folder,
    };
    int fd = creat(path, 0600);
    ENSURE(fd >= 0);
    struct out out;
    out_init(&out, fd);
    struct audit audit = {.out = &out,
                          .look.format = export ? SHEET_JSONL : SHEET_CSV,
                          .now_us = day->time.until_us,
                          .skips_estimates = skips_estimates};
    CLEANUP_ERROR struct error *err = NULL;
    int r = audit_open(&audit, (const char *const *)day->journals, (size_t)day->settings.recorders, &err);
    if (r == 0)
        r = export
                ? export->run(&audit,
                              &(struct audit_filter){.since_us = range.since_us, .until_us = range.until_us},
                              &err)
                : audit_postmortem(&audit, &request, &out.text, &err);
    if (r < 0 || out_flush(&out, &err) < 0) {
        printf("day %u: %s: %s\n", day->seed, name, error_text(err));
        exit(EXIT_FAILURE);
    }
    audit_close(&audit);
    out_done(&out);
    close(fd);
    return whole_file(path, NULL);
}

/* Frees the text. */
static cJSON *parse_rows(char *taken)
{
    CLEANUP_FREE char *text = taken;
    cJSON *rows = json_new_array();
    for (char *rest = text; rest && *rest;) {
        const char *line = strsep(&rest, "\n");
        cJSON *row = NULL;
        ENSURE(json_parse(line, strlen(line), &row, NULL) == 0);
        json_append_item(rows, row);
    }
    return rows;
}

static cJSON *read_export(const struct day *day, const char *folder, const char *name, bool skips_estimates)
{
    return parse_rows(run(day, folder, name, skips_estimates, (struct period){0}));
}

cJSON *reports_read_outages(const struct day *day, struct period range)
{
    CLEANUP_FREE char *journal = xstrdup(day->journals[0]);
    return parse_rows(run(day, dirname(journal), "outages", false, range));
}

static cJSON *read_downtime(const char *folder)
{
    CLEANUP_FREE char *path = xasprintf("%s/downtime.csv", folder);
    CLEANUP_FREE char *text = whole_file(path, NULL);
    char *rest = strstr(text, "/db");
    if (!rest)
        return NULL;
    char *cells[5];
    for (size_t i = 0; i < ARRAY_SIZE(cells); i++) {
        ENSURE(rest);
        rest += *rest == '"';
        cells[i] = strsep(&rest, ",");
        cells[i][strcspn(cells[i], "\"")] = '\0';
    }
    cJSON *row = json_new_object();
    cJSON_AddNumberToObject(row, "none_ready_s", strtod(cells[2], NULL));
    cJSON_AddNumberToObject(row, "below_desired_s", strtod(cells[3], NULL));
    json_add_str(row, "bound", cells[4]);
    static const char *const from_the_end[] = {"at_zero_s", "starting_s"};
    for (size_t i = 0; i < ARRAY_SIZE(from_the_end); i++) {
        char *comma = rest ? strrchr(rest, ',') : NULL;
        ENSURE(comma);
        cJSON_AddNumberToObject(row, from_the_end[i], strtod(comma + 1, NULL));
        *comma = '\0';
    }
    return row;
}

static struct reports read_all(const struct day *day, bool skips_estimates)
{
    CLEANUP_FREE char *journal = xstrdup(day->journals[0]);
    const char *folder = dirname(journal);
    struct reports reports = {
        .incidents = read_export(day, folder, "incidents", skips_estimates),
        .outages = read_export(day, folder, "outages", skips_estimates),
        .members = read_export(day, folder, "members", skips_estimates),
        .operations = read_export(day, folder, "operations", skips_estimates),
        .phases = read_export(day, folder, "phases", skips_estimates),
        .page = run(day, folder, "postmortem.md", skips_estimates, (struct period){0}),
    };
    reports.downtime = read_downtime(folder);
    return reports;
}

struct reports reports_read(const struct day *day)
{
    struct reports *recorded = day->settings.start == START_LATE ? xmalloc(sizeof *recorded) : NULL;
    if (recorded)
        *recorded = read_all(day, true);
    struct reports reports = read_all(day, false);
    reports.recorded = recorded;
    return reports;
}

static void free_all(struct reports *reports)
{
    json_delete(reports->incidents);
    json_delete(reports->outages);
    json_delete(reports->members);
    json_delete(reports->operations);
    json_delete(reports->downtime);
    json_delete(reports->phases);
    free(reports->page);
}

void reports_done(struct reports *reports)
{
    free_all(reports);
    if (reports->recorded)
        free_all(reports->recorded);
    free(reports->recorded);
}

double row_seconds(const cJSON *row, const char *column)
{
    const cJSON *cell = json_get(row, column);
    CLEANUP_FREE char *text = cell ? json_print(cell) : NULL;
    return text ? strtod(text, NULL) : 0;
}

static int64_t row_time_us(const struct day *day, const cJSON *row, const char *column)
{
    int64_t at_us = day->time.until_us;
    if (json_str(row, column))
        ENSURE(time_parse_rfc3339(json_str(row, column), &at_us, NULL) == 0);
    return at_us;
}

struct period row_period(const struct day *day, const cJSON *row, const char *since, const char *until)
{
    return (struct period){row_time_us(day, row, since), row_time_us(day, row, until)};
}

bool row_is_exact(const cJSON *row)
{
    return str_equal(json_str(row, "bound"), "exact");
}
