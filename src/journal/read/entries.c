/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/history.h"
#include "journal/read/internal.h"

/* The predicate of the partial index entry_target. SQLite uses that index only if a query repeats its
 * predicate exactly. */
static const char names_itself[] = " AND (kind = 'intent' OR kind = 'wait_begin' OR kind = 'begin')";

/* --- time bounds ------------------------------------------------------------------------------ */

/* Entries are read in the order of seq, but filtered by time. So the time index first gives the lowest and
 * the highest seq in the time range, and only the entries between those are read. If the clock never went
 * back, all of them are in the range. */
struct bounds {
    int64_t low;
    int64_t high;
    int64_t count;
};

enum { BOUNDS_ROWS_MAX = 50000 };

static void visit_bounds(void *context, sqlite3_stmt *statement)
{
    *(struct bounds *)context =
        (struct bounds){sqlite3_column_int64(statement, 0), sqlite3_column_int64(statement, 1),
                        sqlite3_column_int64(statement, 2)};
}

/* Of the rows of the snapshot with since <= at_us < until (0: no limit), at most rows_max of them. */
static int read_bounds(struct journal_reader *reader, int64_t since_us, int64_t until_us, int64_t rows_max,
                       struct bounds *ret, struct error **err)
{
    struct query query = QUERY_INIT;
    query_add(&query, "SELECT min(seq), max(seq), count(*) FROM (SELECT seq FROM entry");
    /* seq is the last column of the time index, so these limits need no read of the table. */
    query_add_number(&query, " WHERE seq > ", reader->meta.pruned_seq);
    query_add_number(&query, " AND seq <= ", reader->meta.head_seq);
    query_add_number(&query, " AND at_us >= ", since_us ?: INT64_MIN);
    query_add_number(&query, " AND at_us < ", until_us ?: INT64_MAX);
    query_add_number(&query, " LIMIT ", rows_max);
    query_add(&query, ")");
    return query_run(reader, &query, visit_bounds, ret, err);
}

/* Is more of the history before this time than after it? */
static int is_late(struct journal_reader *reader, int64_t at_us, bool *ret, struct error **err)
{
    int64_t middle_us = 0;
    struct query query = QUERY_INIT;
    query_add_number(&query, "SELECT at_us FROM entry WHERE seq >= ",
                     (reader->meta.pruned_seq + reader->meta.head_seq) / 2);
    query_add(&query, " ORDER BY seq LIMIT 1");
    int result = query_run(reader, &query, query_visit_number, &middle_us, err);
    if (result == 0)
        *ret = at_us > middle_us;
    return result;
}

/* For a range with many entries: sets *ret_low just below the lowest seq whose time is since_us or later. If
 * since_us is in the older half of the history, it is cheaper to count the entries before it. That gives the
 * answer if they are exactly the oldest entries, which holds unless the clock went back. */
static int find_low(struct journal_reader *reader, int64_t since_us, int64_t *ret_low, struct error **err)
{
    struct bounds rows = {0};
    bool late = false;
    int result = is_late(reader, since_us, &late, err);
    if (result == 0 && !late)
        result = read_bounds(reader, 0, since_us, INT64_MAX, &rows, err);
    if (result < 0)
        return result;
    if (!late && rows.count == 0)
        return 0; /* all of them */
    if (!late && rows.high - reader->meta.pruned_seq == rows.count) {
        *ret_low = rows.high;
        return 0;
    }
    result = read_bounds(reader, since_us, 0, INT64_MAX, &rows, err);
    if (result == 0)
        *ret_low = rows.count ? rows.low - 1 : reader->meta.head_seq;
    return result;
}

/* Sets *ret_high to the highest seq whose time is before until_us. It mirrors find_low(). */
static int find_high(struct journal_reader *reader, int64_t until_us, int64_t *ret_high, struct error **err)
{
    struct bounds rows = {0};
    bool late = false;
    int result = is_late(reader, until_us, &late, err);
    if (result == 0 && late)
        result = read_bounds(reader, until_us, 0, INT64_MAX, &rows, err);
    if (result < 0)
        return result;
    if (late && rows.count == 0)
        return 0;
    if (late && reader->meta.head_seq - rows.low + 1 == rows.count) {
        *ret_high = rows.low - 1;
        return 0;
    }
    result = read_bounds(reader, 0, until_us, INT64_MAX, &rows, err);
    if (result == 0)
        *ret_high = rows.count ? rows.high : reader->meta.pruned_seq;
    return result;
}

static int narrow_by_time(struct journal_reader *reader, struct entry_cursor *cursor, struct error **err)
{
    const struct journal_entry_filter *filter = &cursor->filter;
    struct bounds rows = {0};
    int result = read_bounds(reader, filter->since_us, filter->until_us, BOUNDS_ROWS_MAX, &rows, err);
    if (result < 0)
        return result;
    int64_t low = reader->meta.pruned_seq;
    int64_t high = reader->meta.head_seq;
    if (rows.count < BOUNDS_ROWS_MAX) {
        low = rows.count ? rows.low - 1 : high;
        high = rows.high;
    } else {
        if (filter->since_us)
            result = find_low(reader, filter->since_us, &low, err);
        if (result == 0 && filter->until_us)
            result = find_high(reader, filter->until_us, &high, err);
    }
    cursor->low = MAX(cursor->low, low);
    cursor->high = MIN(cursor->high, high);
    return result;
}

int entry_cursor_begin(struct journal_reader *reader, const struct journal_entry_filter *filter,
                       struct entry_cursor *ret, struct error **err)
{
    const struct journal_meta *meta = &reader->meta;
    *ret = (struct entry_cursor){
        .filter = *filter,
        .low = MAX(filter->after_seq, meta->pruned_seq),
        .high = filter->through_seq > 0 ? MIN(filter->through_seq, meta->head_seq) : meta->head_seq,
        .left = filter->limit > 0 ? filter->limit : INT64_MAX,
    };
    /* An operation or a name selects few entries through its own index, so comparing their times one by one
     * is cheaper than searching the time index. */
    bool by_time = (filter->since_us || filter->until_us) && !filter->operation && !filter->name;
    /* A later page begins where the previous one ended, so only its end needs a search. */
    by_time = by_time && (filter->after_seq == 0 || filter->until_us);
    return by_time ? narrow_by_time(reader, ret, err) : 0;
}

static bool are_all_responses(unsigned kinds)
{
    for (int kind = 0; kind < JOURNAL_KIND_COUNT; kind++)
        if (kind == JOURNAL_UNKNOWN || journal_kind_is_outcome((enum journal_kind)kind))
            kinds &= ~JOURNAL_KIND_BIT(kind);
    return kinds == 0;
}

static void add_kinds(struct query *query, unsigned kinds)
{
    /* In an outcome or an `unknown` entry, `step` names an earlier intent. That test rejects the other
     * entries faster than comparing each kind. */
    if (are_all_responses(kinds))
        query_add(query, " AND +step <> seq");
    /* SQLite uses a partial index for "=", but not for IN. */
    const char *separator = (kinds & (kinds - 1)) == 0 ? " AND kind = ('" : " AND kind IN ('";
    for (int kind = 0; kind < JOURNAL_KIND_COUNT; kind++) {
        if (!(kinds & JOURNAL_KIND_BIT(kind)))
            continue;
        query_add(query, separator);
        query_add(query, journal_kind_text((enum journal_kind)kind));
        separator = "', '";
    }
    query_add(query, "')");
}

static void add_about(struct query *query, const struct journal_entry_filter *filter)
{
    query_add_text(query, " AND (+name = ", filter->about);
    if (filter->about_kind) {
        query_add_object(query, filter->about_kind);
        query_add_text(query, " OR instr(detail, '\"" HISTORY_OWNER "\":\"' || ", filter->about_kind);
        query_add_text(query, " || '/' || ", filter->about);
        query_add(query, " || '\"')");
    }
    query_add(query, ")");
}

/* A + before a column keeps SQLite from using that column's index. So the search goes by the operation if
 * there is one, and else by the name. */
static void add_conditions(struct query *query, const struct entry_cursor *cursor)
{
    const struct journal_entry_filter *filter = &cursor->filter;
    bool by_operation = filter->operation != 0;
    bool by_name = !by_operation && filter->name;
    /* First, because it rejects most rows at the least cost. */
    if (filter->kinds != JOURNAL_KIND_ALL)
        add_kinds(query, filter->kinds);
    if (by_operation)
        query_add_number(query, " AND operation = ", filter->operation);
    if (filter->name) {
        query_add_text(query, by_name ? " AND name = " : " AND +name = ", filter->name);
        query_add(query, names_itself);
    }
    if (filter->namespace && filter->namespace[0])
        query_add_text(query, by_name ? " AND namespace = " : " AND +namespace = ", filter->namespace);
    else if (filter->namespace)
        query_add(query, by_name ? " AND namespace IS NULL" : " AND +namespace IS NULL");
    if (filter->object)
        query_add_object(query, filter->object);
    if (filter->action)
        query_add_text(query, " AND action = ", filter->action);
    if (filter->since_us)
        query_add_number(query, " AND +at_us >= ", filter->since_us);
    if (filter->until_us)
        query_add_number(query, " AND +at_us < ", filter->until_us);
    if (filter->about)
        add_about(query, filter);
}

int entry_cursor_next(struct journal_reader *reader, struct entry_cursor *cursor, struct page *page,
                      struct error **err)
{
    page_clear(page);
    if (cursor->done || cursor->left == 0 || cursor->low >= cursor->high)
        return 0;
    int64_t rows = MIN(cursor->left, (int64_t)READER_PAGE_ROWS);
    struct query query = QUERY_INIT;
    query_add(&query, cursor->filter.is_brief ? "SELECT " READER_BRIEF_COLUMNS " FROM entry"
                                              : "SELECT " ROW_COLUMNS("") " FROM entry");
    query_add_number(&query, " WHERE seq > ", cursor->low);
    query_add_number(&query, " AND seq <= ", cursor->high);
    add_conditions(&query, cursor);
    query_add_number(
        &query, cursor->filter.newest_first ? " ORDER BY seq DESC LIMIT " : " ORDER BY seq LIMIT ", rows);
    int result =
        query_run(reader, &query, cursor->filter.is_brief ? page_visit_brief : page_visit, page, err);
    if (result < 0)
        return result;
    if (page->unsound)
        return error_set(err, ERROR_CORRUPT,
                         "journal %s: entry %lld cannot be read: it is damaged, or a newer neoset wrote it; "
                         "run `neoset-audit verify` for details",
                         reader->place.path, (long long)page->unsound_seq);
    cursor->left -= (int64_t)page->count;
    cursor->done = (int64_t)page->count < rows;
    if (page->count > 0 && cursor->filter.newest_first)
        cursor->high = page->entries[page->count - 1].seq - 1;
    else if (page->count > 0)
        cursor->low = page->entries[page->count - 1].seq;
    return 0;
}

int entry_cursor_each(struct journal_reader *reader, struct entry_cursor *cursor, journal_entry_each *each,
                      void *context, struct error **err)
{
    struct page page = {0};
    int result;
    while ((result = entry_cursor_next(reader, cursor, &page, err)) == 0 && page.count > 0)
        EACH (entry, page.entries, page.count)
            if (!each(context, entry)) {
                cursor->left = 0;
                break;
            }
    page_done(&page);
    return result;
}

/* --- entries ---------------------------------------------------------------------------------- */

int journal_read_entries(struct journal_reader *reader, const struct journal_entry_filter *filter,
                         journal_entry_each *each, void *context, struct error **err)
{
    struct entry_cursor cursor;
    int result = entry_cursor_begin(reader, filter, &cursor, err);
    return result < 0 ? result : entry_cursor_each(reader, &cursor, each, context, err);
}

static bool visit_listed(void *page, sqlite3_stmt *statement)
{
    page_visit_brief(page, statement);
    return false;
}

static int read_listed_page(struct journal_reader *reader, const struct journal_entry_list *list,
                            size_t first, struct page *page, struct error **err)
{
    page_clear(page);
    int result = reader_begin(reader, err);
    for (size_t i = first; result == 0 && i < MIN(list->count, first + READER_PAGE_ROWS); i++) {
        const int64_t numbers[] = {list->seqs[i], list->since_us ?: INT64_MIN, list->until_us ?: INT64_MAX};
        result = kept_run(reader, READER_BRIEF, numbers, ARRAY_SIZE(numbers), visit_listed, page, err);
    }
    reader_end(reader);
    return result;
}

int journal_read_listed(struct journal_reader *reader, const struct journal_entry_list *list,
                        journal_entry_each *each, void *context, struct error **err)
{
    struct page page = {0};
    bool more = true;
    int result = 0;
    for (size_t first = 0; result == 0 && more && first < list->count; first += READER_PAGE_ROWS) {
        result = read_listed_page(reader, list, first, &page, err);
        for (size_t i = 0; result == 0 && more && i < page.count; i++)
            more = each(context, &page.entries[i]);
    }
    page_done(&page);
    return result;
}

static int not_there(const struct journal_reader *reader, int64_t seq, struct error **err)
{
    const struct journal_meta *meta = &reader->meta;
    if (seq > 0 && seq <= meta->pruned_seq)
        return error_set(err, ERROR_NOT_FOUND,
                         "journal %s: entry %lld was removed by retention (entries begin at %lld)",
                         meta->path, (long long)seq, (long long)meta->pruned_seq + 1);
    return error_set(err, ERROR_NOT_FOUND, "journal %s has no entry %lld (the newest is %lld)", meta->path,
                     (long long)seq, (long long)meta->head_seq);
}

int journal_read_entry(struct journal_reader *reader, int64_t seq, journal_entry_each *each, void *context,
                       struct error **err)
{
    if (seq < 1 || seq > reader->meta.head_seq)
        return not_there(reader, seq, err);
    struct journal_entry_filter filter = {.after_seq = seq - 1, .through_seq = seq, .limit = 1};
    struct entry_cursor cursor;
    struct page page = {0};
    int result = entry_cursor_begin(reader, &filter, &cursor, err);
    if (result == 0)
        result = entry_cursor_next(reader, &cursor, &page, err);
    if (result == 0 && page.count == 0)
        result = not_there(reader, seq, err);
    if (result == 0)
        each(context, &page.entries[0]);
    page_done(&page);
    return result;
}
