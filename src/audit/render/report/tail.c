/* SPDX-License-Identifier: Apache-2.0
 *
 * `tail`: prints entries as they come. A cursor says where to go on after a restart. It has one line for
 * each journal, ID:SEQ:HASH, as `verify --head` takes it.
 *
 * Example: the cursor is at entry 500, and the journal is then restored from a backup that ends at 400.
 * `tail` refuses to go on, because it would skip the new entries 401 to 500. */
#include "audit/join/joins.h"
#include "audit/load/filter_values.h"
#include "audit/load/match.h"
#include "audit/load/records.h"
#include "audit/render/report/rows.h"

#include <inttypes.h>

struct tail {
    struct audit *audit;
    const struct audit_filter *filter;
    const struct audit_tail_options *options;
    struct sheet *sheet;
    struct audit_row row;
    int64_t after_seqs[AUDIT_JOURNALS_MAX]; /* delivered up to here */
};

/* --- where to begin --------------------------------------------------------------------------------- */

static bool take_hash(void *context, const struct journal_entry *entry)
{
    memcpy(context, entry->hash, SHA256_SIZE);
    return false;
}

/* The journal must still hold what was delivered last. */
static int check_cursor(const struct tail *tail, size_t index, const struct journal_head *head,
                        struct error **err)
{
    const struct journal_meta *meta = tail->audit->journals[index].meta;
    if (head->seq > meta->head_seq)
        return error_set(
            err, ERROR_FORKED,
            "%s ends at entry %" PRId64 ", but the cursor is at %" PRId64
            ": the journal was truncated or restored from a backup; remove the cursor file to start over",
            meta->path, meta->head_seq, head->seq);
    if (head->seq < meta->pruned_seq) {
        audit_say(tail->audit,
                  "%s: entries %" PRId64 " to %" PRId64 " were removed by retention before they were read",
                  meta->path, head->seq + 1, meta->pruned_seq);
        return 0;
    }
    uint8_t hash[SHA256_SIZE];
    memcpy(hash, meta->pruned_hash, SHA256_SIZE);
    int r = head->seq > meta->pruned_seq
                ? journal_read_entry(tail->audit->journals[index].reader, head->seq, take_hash, hash, err)
                : 0;
    if (r == 0 && head->seq > 0 && memcmp(hash, head->hash, SHA256_SIZE) != 0)
        return error_set(err, ERROR_FORKED,
                         "entry %" PRId64 " of %s differs from the one in the cursor file: the journal "
                         "forked; remove the cursor file to start over",
                         head->seq, meta->path);
    return r;
}

static int read_cursor(struct tail *tail, const char *text, struct error **err)
{
    while (*text) {
        size_t length = strcspn(text, "\n");
        CLEANUP_FREE char *line = xstrndup(text, length);
        struct journal_head head;
        int r = journal_head_parse(line, &head, err);
        if (r < 0)
            return error_wrap(err, r, "the cursor file");
        for (size_t i = 0; i < tail->audit->count; i++) {
            if (!str_equal(tail->audit->journals[i].meta->journal_id, head.journal_id))
                continue;
            r = check_cursor(tail, i, &head, err);
            if (r < 0)
                return r;
            tail->after_seqs[i] = head.seq;
        }
        text += length;
        if (*text == '\n')
            text++;
    }
    return 0;
}

/* Counts entries that fit backwards. */
struct countdown {
    struct belonging belonging;
    int64_t left;
    int64_t seq; /* of the oldest that fits */
    int result;
    struct error **err;
};

static bool count_back(void *context, const struct journal_entry *entry)
{
    struct countdown *countdown = context;
    countdown->result = belonging_check(&countdown->belonging, entry, countdown->err);
    if (countdown->result > 0) {
        countdown->seq = entry->seq;
        countdown->left--;
    }
    return countdown->result >= 0 && countdown->left > 0;
}

/* after_seqs so that `last` entries of each journal come. */
static int go_back(struct tail *tail, int64_t last, struct error **err)
{
    for (size_t i = 0; i < tail->audit->count; i++) {
        const struct audit_journal *journal = &tail->audit->journals[i];
        tail->after_seqs[i] = journal->meta->head_seq;
        struct journal_entry_filter filter = {
            .since_us = tail->filter->since_us, .until_us = tail->filter->until_us, .newest_first = true};
        int r = record_entry_kinds(tail->filter->kind, &filter.kinds, err);
        if (r < 0)
            return r;
        if (last == 0)
            continue;
        struct countdown countdown = {
            .belonging = {.journal = journal, .filter = tail->filter}, .left = last, .err = err};
        r = journal_read_entries(journal->reader, &filter, count_back, &countdown, err);
        belonging_done(&countdown.belonging);
        if (r < 0 || countdown.result < 0)
            return MIN(r, countdown.result);
        if (countdown.seq > 0)
            tail->after_seqs[i] = countdown.seq - 1;
    }
    return 0;
}

/* --- going on --------------------------------------------------------------------------------------- */

static bool print_entry(void *context, const struct record *record)
{
    struct tail *tail = context;
    audit_row_of_entry(tail->audit, record->journal, record->entry, &tail->row);
    return sheet_row(tail->sheet, tail->row.cells);
}

static int keep_cursor(const struct tail *tail, struct error **err)
{
    if (!tail->options->keep_cursor)
        return 0;
    CLEANUP_BUF struct buf text = BUF_INIT((size_t)1024 * 1024);
    EACH (journal, tail->audit->journals, tail->audit->count) {
        CLEANUP_FREE char *head = journal_head_format(journal->meta);
        buf_addf(&text, "%s\n", head);
    }
    return tail->options->keep_cursor(tail->options->context, buf_text(&text), err);
}

/* What is new since the last call; the cursor moves only once it was written. */
static int deliver(struct tail *tail, struct error **err)
{
    struct out *out = tail->audit->out;
    int r = records_read_after(tail->audit, tail->after_seqs, tail->filter, print_entry, tail, err);
    if (r < 0)
        return r;
    sheet_release(tail->sheet);
    r = out_flush(out, err);
    if (r < 0 || out->closed)
        return r;
    for (size_t i = 0; i < tail->audit->count; i++)
        tail->after_seqs[i] = tail->audit->journals[i].meta->head_seq;
    return keep_cursor(tail, err);
}

static int follow(struct tail *tail, struct error **err)
{
    while (!tail->audit->out->closed && tail->options->wait(tail->options->context)) {
        bool any_moved = false;
        EACH (journal, tail->audit->journals, tail->audit->count) {
            bool moved = false;
            int r = journal_reader_refresh(journal->reader, &moved, err);
            if (r < 0)
                return r;
            any_moved = any_moved || moved;
        }
        if (!any_moved)
            continue;
        if (!tail->audit->joins->error)
            joins_done(tail->audit->joins); /* a new part may continue an operation */
        int r = deliver(tail, err);
        if (r < 0)
            return r;
    }
    return 0;
}

int audit_tail(struct audit *audit, const struct audit_filter *filter,
               const struct audit_tail_options *options, struct error **err)
{
    if (filter->outcome)
        return error_set(err, ERROR_USAGE, "entries have no outcome: use --kind applied,rejected");
    struct tail tail = {.audit = audit, .filter = filter, .options = options};
    int r = options->last >= 0 ? go_back(&tail, options->last, err) : 0;
    if (r == 0 && options->last < 0 && options->cursor_text)
        r = read_cursor(&tail, options->cursor_text, err);
    if (r < 0)
        return r;
    tail.sheet = audit_sheet_begin(audit, &audit_entry_sheet);
    r = deliver(&tail, err);
    if (r == 0 && options->wait)
        r = follow(&tail, err);
    sheet_end(tail.sheet);
    audit_row_done(&tail.row);
    return r < 0 ? r : out_flush(audit->out, err);
}
