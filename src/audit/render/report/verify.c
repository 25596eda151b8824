/* SPDX-License-Identifier: Apache-2.0
 *
 * The commands `verify` and `backup`. The journal's own code does the work, and this file prints the
 * result.
 *
 * Example: an intact journal gets the lines "intact:", "checked:" and "head:". A damaged one gets
 * "BROKEN:", and a line "wrong:" for each finding. */
#include "audit/audit.h"
#include "base/hex.h"
#include "cli/escape.h"
#include "journal/journal.h"

#include <errno.h>
#include <inttypes.h>

/* As rows: one `verdict` a journal ("intact" or "broken"), one `head`, then findings and remarks. */
static const struct sheet_column found_columns[] = {
    {"path", "PATH", SHEET_TEXT, IN_ALL, 1, 0}, {"journal", "JOURNAL", SHEET_TEXT, IN_ALL, 2, 0},
    {"what", "WHAT", SHEET_TEXT, IN_ALL, 3, 0}, {"seq", "SEQ", SHEET_NUMBER, IN_ALL, 4, 0},
    {"text", "TEXT", SHEET_TEXT, IN_ALL, 5, 0},
};

static void add_line(struct audit *audit, enum sheet_tone tone, const char *head, const char *text)
{
    struct buf *out = &audit->out->text;
    buf_addf(out, "%s%s%s", sheet_tone_on(&audit->look, tone), head, sheet_tone_off(&audit->look, tone));
    escape_plain(out, text);
    buf_add_char(out, '\n');
}

static void add_finding_line(struct audit *audit, enum sheet_tone tone, const char *head,
                             const struct journal_finding *finding)
{
    CLEANUP_FREE char *text = finding->seq ? xasprintf("entry %" PRId64 ": %s", finding->seq, finding->text)
                                           : xstrdup(finding->text);
    add_line(audit, tone, head, text);
}

static void report_text(struct audit *audit, const struct audit_journal *journal, const char *head,
                        const struct journal_verify_result *result)
{
    bool is_intact = result->finding_count == 0;
    CLEANUP_FREE char *title = xasprintf("journal %s (%s)", journal->meta->journal_id, journal->meta->path);
    add_line(audit, is_intact ? TONE_GOOD : TONE_BAD, is_intact ? "intact: " : "BROKEN: ", title);
    CLEANUP_FREE char *counts =
        xasprintf("%" PRId64 " entries (%" PRId64 " to %" PRId64 "), %" PRId64 " bodies", result->entries,
                  result->first_seq, result->head_seq, result->bodies);
    add_line(audit, TONE_NONE, "checked: ", counts);
    add_line(audit, TONE_NONE, "head: ", head);
    EACH (finding, result->findings, result->finding_count)
        add_finding_line(audit, TONE_BAD, "wrong: ", finding);
    if (result->findings_left_out > 0) {
        CLEANUP_FREE char *more = xasprintf("%" PRId64 " more", result->findings_left_out);
        add_line(audit, TONE_BAD, "wrong: ", more);
    }
    EACH (remark, result->remarks, result->remark_count)
        add_finding_line(audit, TONE_NONE, "remark: ", remark);
}

/* It is for a person who may open the journal next. In the log of each backup, it would read as a finding. */
static void warn_of_library(struct audit *audit)
{
    char library[JOURNAL_LIBRARY_TEXT_SIZE];
    journal_library_text(library);
    if (audit->look.is_terminal && !str_equal(library, journal_library_version()))
        add_line(audit, TONE_WARN, "SQLite ", library);
}

static void add_found(struct sheet *sheet, const struct audit_journal *journal, const char *what, int64_t seq,
                      const char *text)
{
    const struct sheet_cell cells[ARRAY_SIZE(found_columns)] = {
        cell_text(journal->meta->path), cell_text(journal->meta->journal_id), cell_text(what),
        cell_number_or_null(seq), cell_text(text)};
    sheet_row(sheet, cells);
}

static void report_rows(struct sheet *sheet, const struct audit_journal *journal, const char *head,
                        const struct journal_verify_result *result)
{
    add_found(sheet, journal, "verdict", 0, result->finding_count == 0 ? "intact" : "broken");
    CLEANUP_FREE char *entries = xasprintf("%" PRId64, result->entries);
    add_found(sheet, journal, "entries", 0, entries);
    add_found(sheet, journal, "head", result->head_seq, head);
    EACH (finding, result->findings, result->finding_count)
        add_found(sheet, journal, "finding", finding->seq, finding->text);
    EACH (remark, result->remarks, result->remark_count)
        add_found(sheet, journal, "remark", remark->seq, remark->text);
}

/* The heads of one journal; a head that no journal answers to goes to the first one, which then says so. */
static size_t heads_for(const struct audit *audit, size_t index, const struct journal_head *heads,
                        size_t count, struct journal_head *ret)
{
    size_t found = 0;
    EACH (head, heads, count) {
        const struct audit_journal *owner =
            FIND(each, audit->journals, audit->count, str_equal(each->meta->journal_id, head->journal_id));
        if ((owner ?: audit->journals) == &audit->journals[index])
            ret[found++] = *head;
    }
    return found;
}

/* ID:SEQ:HASH as `--head` takes it, the caller's. */
static char *head_text(const struct audit_journal *journal, const struct journal_verify_result *result)
{
    CLEANUP_FREE char *hash = hex_encode(result->head_hash, SHA256_SIZE);
    return xasprintf("%s:%" PRId64 ":%s", journal->meta->journal_id, result->head_seq, hash);
}

int audit_verify(struct audit *audit, const struct audit_verify_options *options, bool *ret_is_intact,
                 struct error **err)
{
    struct sheet *sheet = NULL;
    if (!sheet_is_table(&audit->look))
        sheet = sheet_begin(audit->out, &audit->look, found_columns, ARRAY_SIZE(found_columns));
    CLEANUP_FREE struct journal_head *own = xcalloc(options->head_count + 1, sizeof *own);
    bool is_intact = true;
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        const struct audit_journal *journal = &audit->journals[i];
        struct journal_verify_options verify = {.quick = options->is_quick,
                                                .heads = own,
                                                .progress = options->progress,
                                                .context = options->context};
        verify.head_count = heads_for(audit, i, options->heads, options->head_count, own);
        struct journal_verify_result result = {0};
        r = journal_verify(journal->reader, &verify, &result, err);
        if (options->progress)
            options->progress(options->context, NULL, 0, 0); /* no stage: clear the line for the result */
        if (r < 0)
            break;
        CLEANUP_FREE char *head = head_text(journal, &result);
        is_intact = is_intact && result.finding_count == 0;
        if (sheet)
            report_rows(sheet, journal, head, &result);
        else
            report_text(audit, journal, head, &result);
        journal_verify_result_done(&result);
    }
    if (sheet)
        sheet_end(sheet);
    else
        warn_of_library(audit);
    if (r == 0)
        *ret_is_intact = is_intact;
    return r < 0 ? r : out_flush(audit->out, err);
}

static bool write_backup(void *context, const void *bytes, size_t length)
{
    struct out *out = context;
    return buf_add(&out->text, bytes, length) == 0 && out_row(out);
}

/* For other commands a closed pipe is a normal end. Here it means an unusable copy. */
static int stream_backup(struct audit *audit, struct error **err)
{
    struct out *out = audit->out;
    if (audit->look.is_terminal)
        return error_set(err, ERROR_USAGE,
                         "refusing to write a backup to a terminal: redirect stdout to a file, and run "
                         "kubectl exec without -t");
    CLEANUP_ERROR struct error *own = NULL;
    int r = journal_backup_stream(audit->journals[0].reader, write_backup, out, &own);
    (void)out_flush(out, NULL);
    if (out->closed || out->problem != 0)
        return error_set_errno(err, out->closed ? EPIPE : out->problem,
                               "the backup is incomplete, discard it: cannot write to stdout");
    return r < 0 ? error_set(err, own->code, "the backup is incomplete, discard it: %s", error_text(own)) : 0;
}

int audit_backup(struct audit *audit, const char *target, struct error **err)
{
    if (audit->count != 1)
        return error_set(err, ERROR_USAGE, "backup copies one journal at a time: give one --journal");
    if (str_equal(target, "-"))
        return stream_backup(audit, err);
    return journal_backup(audit->journals[0].reader, target, NULL, NULL, err);
}
