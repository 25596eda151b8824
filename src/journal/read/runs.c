/* SPDX-License-Identifier: Apache-2.0 */
#include "base/json.h"
#include "journal/coverage.h"
#include "journal/read/internal.h"

static enum journal_run_end end_of(const struct journal_meta *meta, int64_t run,
                                   const struct journal_entry *last)
{
    if (last->kind == JOURNAL_STOP)
        return JOURNAL_RUN_STOPPED;
    if (run != meta->newest_run)
        return JOURNAL_RUN_DIED;
    if (meta->lives)
        return JOURNAL_RUN_LIVES;
    return meta->is_backup ? JOURNAL_RUN_UNKNOWN : JOURNAL_RUN_DIED;
}

static int count_open_steps(struct journal_reader *reader, int64_t run, int64_t *ret, struct error **err)
{
    struct query query = QUERY_INIT;
    query_add_number(
        &query,
        "SELECT count(*) FROM open_step AS o CROSS JOIN entry AS e ON e.seq = o.step WHERE e.run = ", run);
    return query_run(reader, &query, query_visit_number, ret, err);
}

static int read_one(struct journal_reader *reader, int64_t seq, struct page *page, struct error **err)
{
    page_clear(page);
    struct query query = QUERY_INIT;
    query_add_number(&query, "SELECT " ROW_COLUMNS("") " FROM entry WHERE seq = ", seq);
    return query_run(reader, &query, page_visit, page, err);
}

/* Sets until when the run watched all kinds. The journal stores only the latest coverage (coverage.h), so
 * that of an earlier run is read from the next run's `start` entry. */
static int read_watched(struct journal_reader *reader, struct journal_run_record *run, struct error **err)
{
    struct page next = {0};
    CLEANUP_JSON cJSON *tree = NULL;
    int result = run->last_seq == reader->meta.head_seq ? journal_read_coverage(reader, &tree, err)
                                                        : read_one(reader, run->last_seq + 1, &next, err);
    if (next.count == 1)
        tree = row_parse_detail(next.entries[0].detail);
    page_done(&next);
    const cJSON *coverage = json_get(tree, COVERAGE_BEFORE) ?: tree;
    const cJSON *watched = json_get(coverage, COVERAGE_WATCHED);
    if (json_int64_or(coverage, COVERAGE_RUN, 0) == run->run && cJSON_IsObject(watched))
        JSON_EACH (kind, watched)
            run->watched_us = MIN(run->watched_us ?: INT64_MAX, json_int64_or(watched, kind->string, 0));
    return result;
}

/* first: the run's start entry, or the checkpoint that stands for a pruned one. last_seq: its newest entry.
 */
static int hand_out(struct journal_reader *reader, const struct journal_entry *first, int64_t last_seq,
                    journal_run_each *each, void *context, bool *ret_more, struct error **err)
{
    struct page page = {0};
    int64_t open_steps = 0;
    int result = read_one(reader, last_seq, &page, err);
    if (result == 0)
        result = count_open_steps(reader, first->run, &open_steps, err);
    if (result < 0 || page.count == 0) {
        page_done(&page);
        return result;
    }
    const struct journal_entry *last = &page.entries[0];
    CLEANUP_JSON cJSON *detail = row_parse_detail(first->detail);
    struct journal_run_record run = {
        .run = first->run,
        .nonce = json_str(detail, "nonce"),
        .identity = json_str(detail, "identity"),
        .version = json_str(detail, "version"),
        .pid = json_int64_or(detail, "pid", 0),
        .begun_us = first->at_us,
        .last_us = last->at_us,
        .last_seq = last->seq,
        .epoch = last->epoch,
        .open_steps = (int)open_steps,
        .end = end_of(&reader->meta, first->run, last),
        .stop_reason = last->kind == JOURNAL_STOP ? last->reason ?: "" : NULL,
    };
    result = read_watched(reader, &run, err);
    if (result == 0)
        *ret_more = each(context, &run);
    page_done(&page);
    return result;
}

/* Newest starts below `before`. */
static int read_starts(struct journal_reader *reader, int64_t before, struct page *page, struct error **err)
{
    page_clear(page);
    struct query query = QUERY_INIT;
    query_add(&query, "SELECT " ROW_COLUMNS("") " FROM entry WHERE kind = 'start'");
    query_add_number(&query, " AND seq < ", before);
    query_add_number(&query, " AND seq > ", reader->meta.pruned_seq);
    query_add_number(&query, " ORDER BY seq DESC LIMIT ", READER_PAGE_ROWS);
    return query_run(reader, &query, page_visit, page, err);
}

/* Reports the oldest run, if retention has removed its `start` entry but not all of its entries. */
static int hand_out_cut(struct journal_reader *reader, int64_t last_seq, journal_run_each *each,
                        void *context, struct error **err)
{
    struct page page = {0};
    bool ignored = false;
    int result = read_one(reader, reader->meta.pruned_seq + 1, &page, err);
    if (result == 0 && page.count == 1 && page.entries[0].kind != JOURNAL_START)
        result = hand_out(reader, &page.entries[0], last_seq, each, context, &ignored, err);
    page_done(&page);
    return result;
}

int journal_read_runs(struct journal_reader *reader, int64_t limit, journal_run_each *each, void *context,
                      struct error **err)
{
    struct page page = {0};
    int64_t last_seq = reader->meta.head_seq;
    int64_t left = limit > 0 ? limit : INT64_MAX;
    bool more = true;
    bool all = false;
    int result = 0;
    while (result == 0 && more && !all && left > 0) {
        result = read_starts(reader, last_seq + 1, &page, err);
        all = page.count < READER_PAGE_ROWS;
        for (size_t i = 0; result == 0 && more && left > 0 && i < page.count; i++, left--) {
            result = hand_out(reader, &page.entries[i], last_seq, each, context, &more, err);
            last_seq = page.entries[i].seq - 1;
        }
    }
    page_done(&page);
    if (result == 0 && more && left > 0 && last_seq > reader->meta.pruned_seq)
        result = hand_out_cut(reader, last_seq, each, context, err);
    return result;
}
