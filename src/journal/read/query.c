/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/read/internal.h"

#include <stdio.h>

void query_add(struct query *query, const char *sql)
{
    ENSURE(buf_add_text(&query->sql, sql) == 0);
}

static void add_parameter(struct query *query, const char *sql)
{
    PRE(query->count < READER_PARAMETERS_MAX);
    char number[16];
    snprintf(number, sizeof(number), "?%d", query->count + 1);
    query_add(query, sql);
    query_add(query, number);
    query->count++;
}

void query_add_number(struct query *query, const char *sql, int64_t number)
{
    add_parameter(query, sql);
    query->parameters[query->count - 1].is_text = false;
    query->parameters[query->count - 1].number = number;
}

void query_add_text(struct query *query, const char *sql, const char *text)
{
    add_parameter(query, sql);
    query->parameters[query->count - 1].is_text = true;
    query->parameters[query->count - 1].text = text;
}

void query_add_object(struct query *query, const char *wanted)
{
    query_add_text(query,
                   strchr(wanted, '.') ? " AND +object = "
                                       : " AND substr(object, 1, instr(object || '.', '.') - 1) = ",
                   wanted);
    query_add(query, " COLLATE NOCASE");
}

static sqlite3_stmt *take_recent(struct journal_reader *reader, const char *sql)
{
    EACH_MUTABLE (recent, reader->recent, READER_RECENT_MAX)
        if (*recent && str_equal(sqlite3_sql(*recent), sql))
            return STEAL(*recent);
    return NULL;
}

static void keep_recent(struct journal_reader *reader, sqlite3_stmt *statement)
{
    sqlite3_reset(statement);
    sqlite3_clear_bindings(statement);
    size_t slot = reader->next_recent++ % READER_RECENT_MAX;
    sqlite3_finalize(reader->recent[slot]);
    reader->recent[slot] = statement;
}

static int prepare(struct journal_reader *reader, const struct query *query, sqlite3_stmt **ret,
                   struct error **err)
{
    sqlite3_stmt *statement = take_recent(reader, buf_text(&query->sql));
    int code =
        statement ? SQLITE_OK : sqlite3_prepare_v2(reader->db, buf_text(&query->sql), -1, &statement, NULL);
    if (code != SQLITE_OK)
        return reader_fail(reader, code, err);
    for (int i = 0; i < query->count; i++) {
        if (!query->parameters[i].is_text)
            code = sqlite3_bind_int64(statement, i + 1, query->parameters[i].number);
        else if (query->parameters[i].text)
            code = sqlite3_bind_text(statement, i + 1, query->parameters[i].text, -1, SQLITE_STATIC);
        ENSURE(code == SQLITE_OK);
    }
    *ret = statement;
    return 0;
}

int query_run(struct journal_reader *reader, struct query *query, query_visit *visit, void *context,
              struct error **err)
{
    sqlite3_stmt *statement = NULL;
    int result = prepare(reader, query, &statement, err);
    buf_done(&query->sql);
    if (result < 0)
        return result;
    int code;
    while ((code = sqlite3_step(statement)) == SQLITE_ROW)
        visit(context, statement);
    if (code != SQLITE_DONE)
        result = reader_fail(reader, code, err);
    keep_recent(reader, statement);
    return result;
}

int query_run_sql(struct journal_reader *reader, const char *sql, query_visit *visit, void *context,
                  struct error **err)
{
    struct query query = QUERY_INIT;
    query_add(&query, sql);
    return query_run(reader, &query, visit, context, err);
}

void query_visit_number(void *number, sqlite3_stmt *statement)
{
    *(int64_t *)number = sqlite3_column_int64(statement, 0);
}

/* --- kept statements -------------------------------------------------------------------------- */

static const char *const kept_texts[READER_KEPT_COUNT] = {
#define X(name, sql) [READER_##name] = sql,
    READER_KEPT(X)
#undef X
};

int kept_run(struct journal_reader *reader, enum reader_kept kept, const int64_t *numbers, int count,
             kept_visit *visit, void *context, struct error **err)
{
    int code = SQLITE_OK;
    if (!reader->kept[kept])
        code = sqlite3_prepare_v3(reader->db, kept_texts[kept], -1, SQLITE_PREPARE_PERSISTENT,
                                  &reader->kept[kept], NULL);
    if (code != SQLITE_OK)
        return reader_fail(reader, code, err);
    sqlite3_stmt *statement = reader->kept[kept];
    for (int i = 0; i < count; i++)
        sqlite3_bind_int64(statement, i + 1, numbers[i]);
    bool more = true;
    while (more && (code = sqlite3_step(statement)) == SQLITE_ROW)
        more = visit(context, statement);
    /* If an allocation failed while a column was being read, sqlite3_reset() reports it. */
    int end = sqlite3_reset(statement);
    if (code == SQLITE_ROW || code == SQLITE_DONE)
        code = end;
    return code == SQLITE_OK ? 0 : reader_fail(reader, code, err);
}

int reader_begin(struct journal_reader *reader, struct error **err)
{
    int code = reader->is_held ? SQLITE_OK : sqlite3_exec(reader->db, "BEGIN", NULL, NULL, NULL);
    return code == SQLITE_OK ? 0 : reader_fail(reader, code, err);
}

void reader_end(struct journal_reader *reader)
{
    if (!reader->is_held && !sqlite3_get_autocommit(reader->db))
        (void)sqlite3_exec(reader->db, "COMMIT", NULL, NULL, NULL);
}

int journal_reader_hold(struct journal_reader *reader, struct error **err)
{
    int result = reader_begin(reader, err);
    reader->is_held = result == 0;
    return result;
}

void journal_reader_release(struct journal_reader *reader)
{
    reader->is_held = false;
    reader_end(reader);
}

int64_t reader_detail_number(const char *detail, const char *key)
{
    size_t length = strlen(key);
    if (!detail)
        return 0;
    if (detail[0] == '{' && detail[1] == '"' && strncmp(detail + 2, key, length) == 0 &&
        detail[2 + length] == '"' && detail[3 + length] == ':')
        return strtoll(detail + 4 + length, NULL, 10);
    CLEANUP_JSON cJSON *tree = row_parse_detail(detail);
    return json_int64_or(tree, key, 0);
}

/* --- pages ------------------------------------------------------------------------------------ */

void page_clear(struct page *page)
{
    arena_clear(&page->arena);
    page->count = 0;
    page->unsound = false;
}

void page_done(struct page *page)
{
    arena_done(&page->arena);
    free(STEAL(page->entries));
    page->count = 0;
}

static const char *copy_text(struct page *page, sqlite3_stmt *statement, int column)
{
    return arena_copy_text(&page->arena, (const char *)sqlite3_column_text(statement, column));
}

void page_visit_brief(void *context, sqlite3_stmt *statement)
{
    struct page *page = context;
    const struct journal_entry entry = {
        .seq = sqlite3_column_int64(statement, 0),
        .kind = (enum journal_kind)journal_kind_of_text((const char *)sqlite3_column_text(statement, 1)),
        .run = sqlite3_column_int64(statement, 2),
        .at_us = sqlite3_column_int64(statement, 3),
        .action = copy_text(page, statement, 4),
        .object = copy_text(page, statement, 5),
        .namespace = copy_text(page, statement, 6),
        .name = copy_text(page, statement, 7),
        .reason = copy_text(page, statement, 8),
        .detail = copy_text(page, statement, 9),
        .operation = sqlite3_column_int64(statement, 10),
    };
    APPEND(page->entries, page->count, entry);
}

void page_visit(void *context, sqlite3_stmt *statement)
{
    struct page *page = context;
    struct journal_entry entry;
    if (!row_read(statement, 0, &entry)) {
        if (!page->unsound)
            page->unsound_seq = sqlite3_column_int64(statement, 0);
        page->unsound = true;
        return;
    }
    APPEND(page->entries, page->count, row_copy(&page->arena, &entry));
}
