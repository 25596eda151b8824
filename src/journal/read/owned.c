/* SPDX-License-Identifier: Apache-2.0
 *
 * Notes have no index by owner. But most entries belong to other objects' operations, which the index by
 * operation shows without reading them. Only the ranges between those are searched. */
#include "journal/read/internal.h"

#include <limits.h>

/* One bit for each seq in (low, high]. */
struct skipped {
    uint8_t *bits;
    int64_t low;
    int64_t high;
};

static void set_skipped(struct skipped *skipped, int64_t seq, bool value)
{
    if (seq <= skipped->low || seq > skipped->high)
        return;
    int64_t bit = seq - skipped->low;
    unsigned mask = 1U << (bit % CHAR_BIT), byte = skipped->bits[bit / CHAR_BIT];
    skipped->bits[bit / CHAR_BIT] = (uint8_t)(value ? byte | mask : byte & ~mask);
}

static bool is_skipped(const struct skipped *skipped, int64_t seq)
{
    int64_t bit = seq - skipped->low;
    return skipped->bits[bit / CHAR_BIT] & (1U << (bit % CHAR_BIT));
}

/* An aggregate function, because returning a row for each entry takes much longer. */
static void skip_entry(sqlite3_context *context, int, sqlite3_value **arguments)
{
    set_skipped(sqlite3_user_data(context), sqlite3_value_int64(arguments[0]), true);
}

static void visit_nothing(void *, sqlite3_stmt *)
{
}

static void visit_own(void *context, sqlite3_stmt *statement)
{
    set_skipped(context, sqlite3_column_int64(statement, 0), false);
}

static int find_skipped(struct journal_reader *reader, const char *owner, struct skipped *skipped,
                        struct error **err)
{
    int code = sqlite3_create_function(reader->db, "skip", 1, SQLITE_UTF8 | SQLITE_DIRECTONLY, skipped, NULL,
                                       skip_entry, sqlite3_result_null);
    if (code != SQLITE_OK)
        return reader_fail(reader, code, err);
    struct query any = QUERY_INIT;
    query_add_number(&any, "SELECT skip(seq) FROM entry WHERE operation > ", skipped->low);
    if (skipped->high < reader->meta.head_seq)
        query_add_number(&any, " AND operation <= ", skipped->high);
    int result = query_run(reader, &any, visit_nothing, NULL, err);
    if (result < 0 || !owner)
        return result;
    struct query own = QUERY_INIT;
    query_add_text(&own,
                   "SELECT seq FROM entry WHERE operation IN (SELECT id FROM operation WHERE name = ", owner);
    query_add_number(&own, " AND id > ", skipped->low);
    query_add_number(&own, " AND id <= ", skipped->high);
    query_add(&own, ")");
    return query_run(reader, &own, visit_own, skipped, err);
}

/* Moves the cursor to the next range with entries to read. False if there is none. */
static bool next_range(const struct skipped *skipped, struct entry_cursor *cursor)
{
    /* Reading this many entries costs about as much as a new query. */
    enum { GAP_MIN = 32 };
    int64_t seq = cursor->high + 1;
    while (seq <= skipped->high && is_skipped(skipped, seq))
        seq++;
    if (seq > skipped->high)
        return false;
    cursor->low = seq - 1;
    cursor->done = false;
    for (cursor->high = seq; seq <= MIN(skipped->high, cursor->high + GAP_MIN); seq++)
        if (!is_skipped(skipped, seq))
            cursor->high = seq;
    return true;
}

int journal_read_owned(struct journal_reader *reader, const struct journal_entry_filter *filter,
                       journal_entry_each *each, void *context, struct error **err)
{
    enum { BITS_MAX = 64 * 1024 * 1024 };
    PRE(!filter->newest_first);
    struct entry_cursor cursor;
    int result = entry_cursor_begin(reader, filter, &cursor, err);
    if (result < 0 || cursor.high <= cursor.low)
        return result;
    if (cursor.high - cursor.low > BITS_MAX)
        return entry_cursor_each(reader, &cursor, each, context, err);
    CLEANUP_FREE uint8_t *bits = xcalloc((size_t)(cursor.high - cursor.low) / CHAR_BIT + 1, 1);
    struct skipped skipped = {bits, cursor.low, cursor.high};
    result = find_skipped(reader, filter->about, &skipped, err);
    cursor.high = cursor.low;
    while (result == 0 && next_range(&skipped, &cursor))
        result = entry_cursor_each(reader, &cursor, each, context, err);
    return result;
}
