/* SPDX-License-Identifier: Apache-2.0
 *
 * The temporary SQLite database of `sql`. It has one table for each export, which is filled by running
 * that export with a sheet that inserts its rows. So a query sees just what the exports print. */
#include "audit/render/sql/tables.h"

#include "audit/load/batches.h"
#include "audit/render/report/export.h"
#include "audit/render/report/judged.h"
#include "audit/render/report/rows.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

int tables_fail(sqlite3 *db, struct error **err)
{
    return error_set(err, ERROR_FAILED,
                     "cannot write the temporary database: %s; set TMPDIR to a directory with free space, or "
                     "select less with --since or --for",
                     sqlite3_errmsg(db));
}

static const char *type_name(const struct audit *audit, enum sheet_type type)
{
    if (type == SHEET_NUMBER || type == SHEET_BOOL || (type == SHEET_ID && audit->count == 1))
        return "INTEGER";
    return type == SHEET_DURATION ? "REAL" : "TEXT";
}

void tables_add_schema(const struct audit *audit, struct buf *sql)
{
    EACH (table, audit_exports, audit_export_count) {
        const struct audit_sheet *sheet = table->sheet;
        buf_addf(sql, "CREATE TABLE %s (", table->name);
        const char *separator = "";
        EACH (column, sheet->columns, sheet->count) {
            if (!(column->where & IN_DATA))
                continue;
            const char *quote = sqlite3_keyword_check(column->name, (int)strlen(column->name)) ? "\"" : "";
            buf_addf(sql, "%s%s%s%s %s", separator, quote, column->name, quote,
                     type_name(audit, column->type));
            separator = ", ";
        }
        buf_add_text(sql, ");\n");
    }
}

int tables_open(const struct audit *audit, sqlite3 **ret, struct error **err)
{
    /* What exceeds the cache of 8 MiB goes to an unlinked file, so a signal leaves nothing behind. */
    CLEANUP_BUF struct buf sql = BUF_INIT(SIZE_MAX);
    buf_add_text(&sql, "PRAGMA page_size = 16384; PRAGMA cache_size = -8192; PRAGMA journal_mode = OFF;");
    tables_add_schema(audit, &sql);
    if (sqlite3_open_v2("", ret, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, NULL) !=
            SQLITE_OK ||
        sqlite3_exec(*ret, buf_text(&sql), NULL, NULL, NULL) != SQLITE_OK)
        return tables_fail(*ret, err);
    /* A misspelled "column" must not be read as a string. */
    sqlite3_db_config(*ret, SQLITE_DBCONFIG_DQS_DML, 0, NULL);
    return 0;
}

struct insert {
    sqlite3_stmt *statement;
    struct parameter {
        size_t column;
        enum sheet_type type;
        struct buf text;
    } parameters[AUDIT_COLUMNS_MAX];
    int count;
    bool has_failed;
};

static bool insert_row(void *context, struct sheet *sheet, const struct sheet_cell *cells)
{
    struct insert *insert = context;
    for (int i = 0; i < insert->count; i++) {
        struct parameter *parameter = &insert->parameters[i];
        const struct sheet_cell *cell = &cells[parameter->column];
        const char *text = sheet_cell_text(sheet, parameter->type, cell, &parameter->text);
        if (!cell->is_set || (text && !*text))
            sqlite3_bind_null(insert->statement, i + 1);
        else if (text)
            sqlite3_bind_text(insert->statement, i + 1, text, (int)strlen(text), SQLITE_STATIC);
        else if (parameter->type == SHEET_DURATION)
            sqlite3_bind_double(insert->statement, i + 1, (double)cell->number / US_PER_S);
        else
            sqlite3_bind_int64(insert->statement, i + 1, cell->number);
    }
    insert->has_failed |= sqlite3_step(insert->statement) != SQLITE_DONE;
    sqlite3_reset(insert->statement);
    return !insert->has_failed;
}

static int fill_table(struct audit *audit, sqlite3 *db, const struct audit_export *export,
                      const struct audit_filter *filter, uint64_t columns, struct error **err)
{
    struct insert insert = {0};
    CLEANUP_BUF struct buf values = BUF_INIT(SIZE_MAX);
    for (size_t i = 0; i < export->sheet->count; i++) {
        const struct sheet_column *column = &export->sheet->columns[i];
        if (!(column->where & IN_DATA))
            continue;
        bool is_wanted = (columns & UINT64_C(1) << i) != 0;
        buf_addf(&values, "%s%s", values.length ? ", " : "", is_wanted ? "?" : "NULL");
        if (is_wanted)
            insert.parameters[insert.count++] = (struct parameter){i, column->type, BUF_INIT(SIZE_MAX)};
    }
    CLEANUP_FREE char *sql = xasprintf("INSERT INTO %s VALUES (%s)", export->name, buf_text(&values));
    if (sqlite3_prepare_v2(db, sql, -1, &insert.statement, NULL) != SQLITE_OK)
        return tables_fail(db, err);
    const struct sheet_look look = audit->look;
    audit->look = (struct sheet_look){.format = SHEET_CALLBACK,
                                      .local_offset_s = look.local_offset_s,
                                      .take_row = insert_row,
                                      .context = &insert};
    /* Rows in the range can belong to an operation that began before it, and a join must find that. */
    struct audit_filter rows = *filter;
    rows.overlaps |= str_equal(export->name, "operations");
    int r = export->run(audit, &rows, err);
    audit->look = look;
    if (r == 0 && insert.has_failed)
        r = tables_fail(db, err);
    sqlite3_finalize(insert.statement);
    EACH_MUTABLE (parameter, insert.parameters, insert.count)
        buf_done(&parameter->text);
    return r;
}

int tables_fill(struct audit *audit, sqlite3 *db, const struct audit_filter *filter, const uint64_t *columns,
                struct error **err)
{
    int r = sqlite3_exec(db, "BEGIN", NULL, NULL, NULL) == SQLITE_OK ? 0 : tables_fail(db, err);
    struct wanted_sheets to_judge = {0};
    for (size_t i = 0; i < audit_export_count; i++)
        if (columns[i] && audit_exports[i].reads_incidents)
            APPEND(to_judge.items, to_judge.count, audit_exports[i].sheet);
    /* Several tables share one judging: of a short history as a whole, or of each batch of a long one. */
    struct judged history = {0};
    struct prepared prepared = {0};
    bool is_long = !audit_filter_has_objects(filter) && batches_are_needed(audit);
    if (to_judge.count > 1 && !is_long) {
        audit->shared = &history;
    } else if (r == 0 && to_judge.count > 1 && !filter->limit) {
        r = exports_prepare(audit, filter, to_judge, &prepared, err);
        audit->prepared = &prepared;
    }
    for (size_t i = 0; r == 0 && i < audit_export_count; i++)
        if (columns[i])
            r = fill_table(audit, db, &audit_exports[i], filter, columns[i], err);
    audit->shared = NULL;
    audit->prepared = NULL;
    judged_done(&history);
    prepared_done(&prepared);
    free(to_judge.items);
    return r < 0 || sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) == SQLITE_OK ? r : tables_fail(db, err);
}

int tables_save(sqlite3 *db, const char *path, struct error **err)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return error_set(err, ERROR_FAILED, "--save: cannot create \"%s\": %s", path, strerror(errno));
    close(fd);
    /* SQLite gives names such as ":memory:" and "file:x" another meaning. */
    char *sql = sqlite3_mprintf("VACUUM INTO '%s%q'", path[0] == '/' ? "" : "./", path);
    ENSURE(sql);
    int code = sqlite3_exec(db, sql, NULL, NULL, NULL);
    sqlite3_free(sql);
    if (code == SQLITE_OK)
        return 0;
    unlink(path);
    return error_set(err, ERROR_FAILED, "--save: cannot write %s: %s", path, sqlite3_errmsg(db));
}
