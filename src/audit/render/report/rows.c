/* SPDX-License-Identifier: Apache-2.0
 *
 * The sheets: which columns entries, operations, steps, waits and runs have. Names and order of the data
 * columns are an API (golden tests hold them): new ones go at the end. */
#include "audit/render/report/rows.h"

#include "audit/join/change.h"
#include "audit/join/joins.h"
#include "audit/render/report/columns.h"
#include "audit/tell/wording.h"
#include "cli/short.h"
#include "journal/history.h"

#include <inttypes.h>
#include <stdio.h>

struct phrase audit_id_text(const struct audit *audit, const struct audit_journal *journal, int64_t seq)
{
    struct phrase id;
    if (journal->is_implicit || (audit->count > 1 && !audit->journals[1].is_implicit))
        snprintf(id.text, sizeof id.text, "%s:%" PRId64, journal->prefix, seq);
    else
        snprintf(id.text, sizeof id.text, "%" PRId64, seq);
    return id;
}

struct sheet_cell audit_id_cell(const struct audit *audit, const struct audit_journal *journal, int64_t seq,
                                struct phrase *memory)
{
    if (seq == 0 || audit->count == 1)
        return cell_number_or_null(seq);
    *memory = audit_id_text(audit, journal, seq);
    return cell_text(memory->text);
}

struct sheet_cell audit_whole_cell(const struct audit *audit, const struct audit_journal *journal,
                                   int64_t operation, struct phrase *memory)
{
    struct part_ref first = joins_first_part(audit->joins, (struct part_ref){journal, operation});
    return audit_id_cell(audit, first.journal, first.id, memory);
}

struct sheet *audit_sheet_begin(const struct audit *audit, const struct audit_sheet *sheet)
{
    return sheet_begin(audit->out, &audit->look, sheet->columns, sheet->count);
}

void audit_row_done(struct audit_row *row)
{
    free(row->from);
    free(row->to);
    free(STEAL(row->incident));
    free(STEAL(row->message));
    free(STEAL(row->response));
    free(STEAL(row->object));
    free(STEAL(row->what_changed));
    free(STEAL(row->parts));
    free(STEAL(row->change));
}

enum sheet_tone audit_tone_of(const char *outcome)
{
    if (IS_ONE_OF(outcome, "completed", "applied", "done", "lives", "stopped", "recovered"))
        return TONE_GOOD;
    return IS_ONE_OF(outcome, "failed", "rejected", "expired", "died", "in_doubt") ? TONE_BAD : TONE_WARN;
}

/* "NeoSet/mysql", made for tables only. */
static struct sheet_cell object_cell(const struct audit *audit, struct audit_row *row, const char *object,
                                     const char *name)
{
    if (!sheet_is_table(&audit->look) || !object)
        return cell_null();
    free(row->object);
    row->object =
        xasprintf("%s/%s", audit->look.format == SHEET_SHORT ? short_kind(object) : object, name ?: "");
    return cell_text(row->object);
}

/* Looked up only for the formats that show it. */
static struct sheet_cell whole_cell(const struct audit *audit, const struct audit_journal *journal,
                                    const struct journal_entry *entry, struct audit_row *row)
{
    if (sheet_is_table(&audit->look) || audit->look.format == SHEET_NAME)
        return cell_null();
    return audit_whole_cell(audit, journal, entry->operation, &row->ids[4]);
}

static struct sheet_cell cell_with_tone(struct sheet_cell cell, enum sheet_tone tone)
{
    cell.tone = tone;
    return cell;
}

/* --- entries ---------------------------------------------------------------------------------------- */

static const struct sheet_column entry_columns[] = {
    COLUMN("seq", "SEQ", SHEET_ID, IN_ALL, 1, 1),
    COLUMN("at", "AT", SHEET_TIME, IN_ALL, 2, 2),
    COLUMN("kind", "KIND", SHEET_TEXT, IN_ALL, 3, 3),
    COLUMN("run", "RUN", SHEET_ID, IN_WIDE | IN_DATA, 4, 0),
    COLUMN("epoch", "EPOCH", SHEET_NUMBER, IN_WIDE | IN_DATA, 5, 0),
    DATA("mono_us", SHEET_NUMBER),
    COLUMN("operation", "OPERATION", SHEET_ID, IN_ALL, 6, 0),
    COLUMN("step", "STEP", SHEET_ID, IN_ALL, 7, 4),
    COLUMN("attempt", "ATTEMPT", SHEET_NUMBER, IN_WIDE | IN_DATA, 8, 0),
    COLUMN("action", "ACTION", SHEET_TEXT, IN_ALL, 9, 4),
    DATA("object", SHEET_TEXT),
    COLUMN("namespace", "NAMESPACE", SHEET_TEXT, IN_ALL | IF_VARIED, 10, 5),
    DATA("name", SHEET_TEXT),
    COLUMN("uid", "UID", SHEET_TEXT, IN_WIDE | IN_DATA, 12, 0),
    COLUMN("version", "VERSION", SHEET_TEXT, IN_WIDE | IN_DATA, 13, 0),
    COLUMN("http", "HTTP", SHEET_NUMBER, IN_ALL, 14, 0),
    COLUMN("audit_id", "AUDIT-ID", SHEET_TEXT, IN_WIDE | IN_DATA, 15, 0),
    COLUMN("reason", "REASON", SHEET_TEXT, IN_ALL, 16, 0),
    COLUMN("detail", "DETAIL", SHEET_DETAIL, IN_WIDE | IN_DATA, 17, 0),
    DATA("digest", SHEET_BYTES),
    DATA("hash", SHEET_BYTES),
    DATA("form", SHEET_NUMBER),
    DATA("journal", SHEET_TEXT),
    DATA("whole_operation", SHEET_ID),
    COLUMN("what", "OBJECT", SHEET_TEXT, IN_TABLES, 11, 6),
};
const struct audit_sheet audit_entry_sheet = {entry_columns, ARRAY_SIZE(entry_columns)};

static struct sheet_cell kind_cell(enum journal_kind kind)
{
    struct sheet_cell cell = cell_text(journal_kind_text(kind));
    if (kind == JOURNAL_APPLIED)
        cell.tone = TONE_GOOD;
    else if (kind == JOURNAL_REJECTED)
        cell.tone = TONE_BAD;
    else if (journal_kind_is_outcome(kind) || kind == JOURNAL_UNKNOWN || kind == JOURNAL_LATE)
        cell.tone = TONE_WARN;
    return cell;
}

void audit_row_of_entry(const struct audit *audit, const struct audit_journal *journal,
                        const struct journal_entry *entry, struct audit_row *row)
{
    const struct sheet_cell cells[ARRAY_SIZE(entry_columns)] = {
        audit_id_cell(audit, journal, entry->seq, &row->ids[0]),
        cell_number(entry->at_us),
        kind_cell(entry->kind),
        audit_id_cell(audit, journal, entry->run, &row->ids[1]),
        cell_number(entry->epoch),
        cell_number(entry->mono_us),
        audit_id_cell(audit, journal, entry->operation, &row->ids[2]),
        audit_id_cell(audit, journal, entry->step, &row->ids[3]),
        cell_number_or_null(entry->attempt),
        cell_text(entry->action),
        cell_text(entry->object),
        cell_text(entry->namespace),
        cell_text(entry->name),
        cell_text(entry->uid),
        cell_text(entry->version),
        cell_number_or_null(entry->http),
        cell_text(entry->audit_id),
        cell_text(entry->reason),
        cell_text(entry->detail),
        cell_bytes(entry->digest, SHA256_SIZE),
        cell_bytes(entry->hash, SHA256_SIZE),
        cell_number(entry->form),
        journal_cell(journal),
        whole_cell(audit, journal, entry, row),
        object_cell(audit, row, entry->object, entry->name)};
    memcpy(row->cells, cells, sizeof cells);
}

/* --- operations ------------------------------------------------------------------------------------- */

enum {
    OP_ID,
    OP_BEGUN,
    OP_ENDED,
    OP_KIND,
    OP_OBJECT,
    OP_NAMESPACE,
    OP_NAME,
    OP_FROM,
    OP_TO,
    OP_OUTCOME,
    OP_DURATION,
    OP_STEPS,
    OP_ATTEMPTS,
    OP_RETRIES,
    OP_JOURNAL,
    OP_ACTOR,
    OP_CAUSE,
    OP_CHANGES,
    OP_REASON,
    OP_FAILURES,
    OP_RECREATIONS,
    OP_OUTAGE,
    OP_OUTAGE_BOUND,
    OP_CHANGED,
    OP_UNDO,
    OP_PARTS,
    OP_CHART,
    OP_WHOLE,
    OP_RELEASE,
    OP_FROM_RELEASE,
    OP_CLUSTER,
    OP_SERVER,
    OP_OWNER,
    OP_USER,
    OP_VERDICT,
    OP_OUTAGE_TEXT,
    OP_WHAT,
    OP_TOOK,
    OP_AGE,
    OP_CHANGE,
    OP_RESULT,
    OP_BY,
    OP_LAST_USER,
    OP_COLUMNS
};

static const struct sheet_column operation_columns[OP_COLUMNS] = {
    [OP_ID] = COLUMN("id", "ID", SHEET_ID, IN_ALL, 1, 1),
    [OP_BEGUN] = COLUMN("begun", "BEGUN", SHEET_TIME, IN_ALL, 2, 0),
    [OP_ENDED] = COLUMN("ended", "ENDED", SHEET_TIME, IN_WIDE | IN_DATA, 3, 0),
    [OP_KIND] = COLUMN("kind", "KIND", SHEET_TEXT, IN_ALL, 6, 0),
    [OP_OBJECT] = DATA("object", SHEET_TEXT),
    [OP_NAMESPACE] = COLUMN("namespace", "NAMESPACE", SHEET_TEXT, IN_ALL | IF_VARIED, 4, 3),
    [OP_NAME] = DATA("name", SHEET_TEXT),
    [OP_FROM] = COLUMN("from", "FROM", SHEET_TEXT, IN_ALL, 7, 0),
    [OP_TO] = COLUMN("to", "TO", SHEET_TEXT, IN_ALL, 8, 0),
    [OP_OUTCOME] = COLUMN("outcome", "OUTCOME", SHEET_TEXT, IN_ALL, 9, 0),
    [OP_DURATION] = DATA("duration_s", SHEET_DURATION),
    [OP_STEPS] = COLUMN("steps", "STEPS", SHEET_NUMBER, IN_ALL, 11, 0),
    [OP_ATTEMPTS] = COLUMN("attempts", "ATTEMPTS", SHEET_NUMBER, IN_WIDE | IN_DATA, 12, 0),
    [OP_RETRIES] = COLUMN("retries", "RETRIES", SHEET_NUMBER, IN_ALL, 13, 0),
    [OP_JOURNAL] = COLUMN("journal", "JOURNAL", SHEET_TEXT, IN_WIDE | IN_DATA, 14, 0),
    [OP_ACTOR] = COLUMN("actor", "ACTOR", SHEET_TEXT, IN_ALL, 18, 0),
    [OP_CAUSE] = COLUMN("cause", "CAUSE", SHEET_TEXT, IN_WIDE | IN_DATA, 19, 0),
    [OP_CHANGES] = COLUMN("changes", "CHANGES", SHEET_TEXT, IN_WIDE | IN_DATA, 20, 0),
    [OP_REASON] = COLUMN("reason", "REASON", SHEET_TEXT, IN_ALL, 21, 0),
    [OP_FAILURES] = COLUMN("failures", "FAILURES", SHEET_NUMBER, IN_WIDE | IN_DATA, 15, 0),
    [OP_RECREATIONS] = COLUMN("recreations", "RECREATIONS", SHEET_NUMBER, IN_WIDE | IN_DATA, 16, 0),
    [OP_OUTAGE] = DATA("outage_s", SHEET_DURATION),
    [OP_OUTAGE_BOUND] = DATA("outage_bound", SHEET_TEXT),
    [OP_CHANGED] = DATA("changed", SHEET_TIME),
    [OP_UNDO] = DATA("undo", SHEET_BOOL),
    [OP_PARTS] = DATA("parts", SHEET_TEXT),
    [OP_CHART] = DATA("chart", SHEET_TEXT),
    [OP_WHOLE] = DATA("whole_operation", SHEET_ID),
    [OP_RELEASE] = COLUMN("release", "RELEASE", SHEET_TEXT, IN_ALL, 22, 0),
    [OP_FROM_RELEASE] = DATA("from_release", SHEET_TEXT),
    [OP_CLUSTER] = COLUMN("cluster", "CLUSTER", SHEET_TEXT, IN_WIDE | IN_DATA, 23, 0),
    [OP_SERVER] = DATA("server", SHEET_TEXT),
    [OP_OWNER] = DATA("owner", SHEET_TEXT),
    [OP_USER] = COLUMN("user", "USER", SHEET_TEXT, IN_WIDE | IN_DATA, 24, 0),
    [OP_VERDICT] = COLUMN("verdict", "VERDICT", SHEET_TEXT, IN_ALL, 25, 0),
    [OP_OUTAGE_TEXT] = COLUMN("outage", "OUTAGE", SHEET_TEXT, IN_TABLES, 17, 0),
    [OP_WHAT] = COLUMN("what", "OBJECT", SHEET_TEXT, IN_TABLES, 5, 4),
    /* An open operation is as old as it is. */
    [OP_TOOK] = COLUMN("took", "TOOK", SHEET_DURATION, IN_TABLES | IF_ROOM, 10, 7),
    [OP_AGE] = SHORT_ONLY("AGE", SHEET_AGE, 2),
    [OP_CHANGE] = SHORT_ONLY("CHANGE", SHEET_TEXT, 5),
    [OP_RESULT] = SHORT_ONLY("RESULT", SHEET_TEXT, 6),
    [OP_BY] = COLUMN("BY", "BY", SHEET_TEXT, IF_ROOM, 0, 8),
    [OP_LAST_USER] = COLUMN("last_user", "USER", SHEET_TEXT, IN_TABLE, 26, 0), /* a wide table has OP_USER */
};

static bool is_unchanged(const struct journal_operation_record *operation)
{
    return *operation->go_to && str_equal(operation->come_from, operation->go_to);
}

char *audit_change_text(const struct journal_operation_record *operation)
{
    CLEANUP_FREE char *from = phrase_from(operation), *to = phrase_to(operation);
    if (is_unchanged(operation))
        return xasprintf("%s, unchanged", to);
    if (!*from)
        return xstrdup(to);
    return *to ? xasprintf("%s -> %s", from, to) : xasprintf("from %s", from);
}

const struct audit_sheet audit_operation_sheet = {operation_columns, OP_COLUMNS};

static char *parts_text(const struct audit *audit, const struct whole_operation *operation)
{
    struct buf text = BUF_INIT(operation->part_count * sizeof(struct phrase));
    EACH (part, operation->parts, operation->part_count)
        buf_addf(&text, "%s%s", text.length ? " " : "", audit_id_text(audit, part->journal, part->id).text);
    return buf_take(&text);
}

static void fill_summary(const struct audit *audit, const struct whole_operation *operation,
                         struct audit_row *row)
{
    struct sheet_cell *cells = row->cells;
    bool has_outage = operation->outage_us != NOT_KNOWN;
    free(row->parts);
    row->parts = operation->part_count > 1 ? parts_text(audit, operation) : NULL;
    cells[OP_ACTOR] = cell_text(operation->actor);
    cells[OP_CAUSE] = cell_text(operation->cause);
    cells[OP_CHANGES] = cell_text(operation->changes);
    cells[OP_REASON] = cell_text(operation->reason);
    cells[OP_FAILURES] = cell_number(operation->failures);
    cells[OP_RECREATIONS] = cell_number(operation->recreations);
    cells[OP_OUTAGE] = cell_if_known(operation->outage_us);
    cells[OP_OUTAGE_BOUND] = cell_text(has_outage ? bound_name(operation->outage_bound) : NULL);
    cells[OP_CHANGED] = cell_number_or_null(operation->changed_us);
    cells[OP_UNDO] = operation->is_recorded ? cell_number(operation->is_undo) : cell_null();
    cells[OP_PARTS] = cell_text(row->parts);
    cells[OP_CHART] = cell_text(json_str(operation->detail, HISTORY_CHART));
    cells[OP_WHOLE] = operation->is_unplanned ? cell_null() : cells[OP_ID];
    cells[OP_RELEASE] = cell_text(operation->release);
    cells[OP_FROM_RELEASE] = cell_text(operation->from_release);
    cells[OP_CLUSTER] = cell_text(operation->cluster);
    cells[OP_SERVER] = cell_text(operation->server);
    cells[OP_OWNER] = cell_text(json_str(operation->detail, HISTORY_OWNER));
    cells[OP_VERDICT] = cell_text(verdict_text(&operation->verdict));
    cells[OP_USER] = cells[OP_LAST_USER] = cell_text(operation->user);
    if (has_outage)
        row->outage = phrase_duration(operation->outage_us, operation->outage_bound);
    bool is_none = operation->notes.outage_count == 0 && operation->outage_us == 0 &&
                   operation->outage_bound == BOUND_EXACT;
    const char *outage = is_none ? "none" : row->outage.text;
    cells[OP_OUTAGE_TEXT] = cell_text(has_outage ? outage : NULL);
}

static void fill_short(const struct audit *audit, const struct whole_operation *operation,
                       struct audit_row *row)
{
    struct sheet_cell *cells = row->cells;
    free(row->change);
    row->change = phrase_short_change(operation);
    cells[OP_AGE] = operation->observed.lacks_start ? cell_null()
                                                    : cell_number(audit->now_us - operation->record.begun_us);
    cells[OP_CHANGE] = cell_text(row->change);
    cells[OP_RESULT] = cells[OP_OUTCOME];
    if (operation->is_undone || operation->verdict.is_rolled_back)
        cells[OP_RESULT] = cell_with_tone(cell_text("rolled back"), TONE_WARN);
    else if (operation->verdict.incident && operation->verdict.has_served)
        cells[OP_RESULT] = cell_with_tone(cell_text("incident"), TONE_BAD);
    if (operation_is_waiting(operation))
        cells[OP_RESULT].text = "waiting";
    cells[OP_BY] = cell_text(short_actor(operation->user ?: operation->actor));
}

static void reword_for_people(const struct whole_operation *operation, struct audit_row *row)
{
    free(row->from);
    free(row->to);
    bool adopts = change_find_way(operation) == WAY_TO_NEOSET;
    row->from =
        adopts ? xasprintf("StatefulSet %s", operation->record.name) : phrase_from(&operation->record);
    row->to = adopts ? xasprintf("NeoSet %s", operation->record.name) : phrase_to(&operation->record);
    row->cells[OP_FROM] = cell_text(row->from);
    row->cells[OP_TO] = cell_text(is_unchanged(&operation->record) ? "unchanged" : row->to);
    if (json_bool_or(operation->detail, HISTORY_ORPHANS, false))
        row->cells[OP_TO] = cell_text("pods and PVCs kept");
}

void audit_row_of_operation(const struct audit *audit, const struct whole_operation *whole,
                            struct audit_row *row)
{
    const struct audit_journal *journal = whole->journal;
    const struct journal_operation_record *operation = &whole->record;
    struct sheet_cell *cells = row->cells;
    bool is_open = operation->ended_us == 0;
    const char *outcome = audit_outcome_text(operation);
    int64_t until_us = is_open ? MAX(audit->now_us, operation->begun_us) : operation->ended_us;
    cells[OP_ID] = audit_id_cell(audit, journal, operation->id, &row->ids[0]);
    cells[OP_BEGUN] = whole->observed.lacks_start ? cell_null() : cell_number(operation->begun_us);
    cells[OP_ENDED] = whole->observed.lacks_end ? cell_null() : cell_number_or_null(operation->ended_us);
    cells[OP_KIND] = cell_text(operation->kind);
    cells[OP_OBJECT] = cell_text(operation->object);
    cells[OP_NAMESPACE] = cell_text(operation->namespace);
    cells[OP_NAME] = cell_text(operation->name);
    cells[OP_FROM] = cell_text(operation->come_from);
    cells[OP_TO] = cell_text(operation->go_to);
    if (sheet_is_table(&audit->look))
        reword_for_people(whole, row);
    cells[OP_OUTCOME] = cell_with_tone(cell_text(outcome), audit_tone_of(outcome));
    cells[OP_DURATION] = is_open || !operation_has_duration(whole)
                             ? cell_null()
                             : cell_number(operation->ended_us - operation->begun_us);
    cells[OP_STEPS] = cell_number(operation->steps);
    cells[OP_ATTEMPTS] = cell_number(operation->attempts);
    cells[OP_RETRIES] = cell_number(MAX(operation->attempts - operation->steps, 0));
    cells[OP_JOURNAL] = journal_cell(journal);
    cells[OP_WHAT] = object_cell(audit, row, operation->object, operation->name);
    cells[OP_TOOK] =
        !operation_has_duration(whole) ? cell_null() : cell_number(until_us - operation->begun_us);
    fill_summary(audit, whole, row);
    if (audit->look.format == SHEET_SHORT)
        fill_short(audit, whole, row);
}

/* --- steps ------------------------------------------------------------------------------------------ */

static const struct sheet_column step_columns[] = {
    COLUMN("step", "STEP", SHEET_ID, IN_ALL, 1, 1),
    COLUMN("key", "KEY", SHEET_TEXT, IN_WIDE | IN_DATA, 14, 0),
    COLUMN("state", "STATE", SHEET_TEXT, IN_ALL, 3, 0),
    COLUMN("operation", "OPERATION", SHEET_ID, IN_ALL, 2, 0),
    COLUMN("run", "RUN", SHEET_ID, IN_WIDE | IN_DATA, 15, 0),
    COLUMN("action", "ACTION", SHEET_TEXT, IN_ALL, 5, 3),
    DATA("object", SHEET_TEXT),
    COLUMN("namespace", "NAMESPACE", SHEET_TEXT, IN_ALL | IF_VARIED, 6, 5),
    DATA("name", SHEET_TEXT),
    COLUMN("uid", "UID", SHEET_TEXT, IN_WIDE | IN_DATA, 16, 0),
    COLUMN("version", "VERSION", SHEET_TEXT, IN_WIDE | IN_DATA, 17, 0),
    COLUMN("begun", "BEGUN", SHEET_TIME, IN_ALL, 4, 2),
    COLUMN("ended", "ENDED", SHEET_TIME, IN_WIDE | IN_DATA, 18, 0),
    DATA("duration_s", SHEET_DURATION),
    COLUMN("outcome", "OUTCOME", SHEET_TEXT, IN_ALL, 8, 4),
    COLUMN("http", "HTTP", SHEET_NUMBER, IN_ALL, 9, 0),
    COLUMN("attempts", "ATTEMPTS", SHEET_NUMBER, IN_ALL, 10, 0),
    COLUMN("reason", "REASON", SHEET_TEXT, IN_ALL, 12, 0),
    COLUMN("outcome_reason", "ANSWER", SHEET_TEXT, IN_WIDE | IN_DATA, 13, 0),
    DATA("version_after", SHEET_TEXT),
    DATA("digest", SHEET_BYTES),
    COLUMN("age_s", "AGE", SHEET_DURATION, IN_WIDE | IN_DATA, 11, 0),
    DATA("journal", SHEET_TEXT),
    DATA("whole_operation", SHEET_ID),
    COLUMN("what", "OBJECT", SHEET_TEXT, IN_TABLES, 7, 6),
};
const struct audit_sheet audit_step_sheet = {step_columns, ARRAY_SIZE(step_columns)};

static struct sheet_column *step_column(struct sheet_column *columns, const char *name)
{
    while (!str_equal(columns->name, name))
        columns++;
    return columns;
}

struct audit_sheet audit_open_step_sheet(struct sheet_column memory[static AUDIT_COLUMNS_MAX])
{
    memcpy(memory, step_columns, sizeof step_columns);
    step_column(memory, "key")->where = step_column(memory, "age_s")->where = IN_ALL;
    step_column(memory, "outcome")->where = step_column(memory, "http")->where = IN_DATA;
    step_column(memory, "age_s")->short_place = step_column(memory, "begun")->short_place;
    step_column(memory, "state")->short_place = step_column(memory, "outcome")->short_place;
    step_column(memory, "begun")->short_place = 0;
    return (struct audit_sheet){memory, ARRAY_SIZE(step_columns)};
}

static const char *step_state(const struct journal_step_record *step)
{
    if (step->has_outcome)
        return "closed";
    return step->in_flight ? "in_flight" : "in_doubt";
}

void audit_row_of_step(const struct audit *audit, const struct audit_journal *journal,
                       const struct journal_step_record *step, struct audit_row *row)
{
    const struct journal_entry *intent = &step->intent;
    const struct journal_entry *outcome = step->has_outcome ? &step->outcome : NULL;
    const char *state = step_state(step);
    const struct sheet_cell cells[ARRAY_SIZE(step_columns)] = {
        audit_id_cell(audit, journal, intent->seq, &row->ids[0]),
        cell_text(step->key),
        cell_with_tone(cell_text(state), outcome ? TONE_NONE : audit_tone_of(state)),
        audit_id_cell(audit, journal, intent->operation, &row->ids[1]),
        audit_id_cell(audit, journal, intent->run, &row->ids[2]),
        cell_text(intent->action),
        cell_text(intent->object),
        cell_text(intent->namespace),
        cell_text(intent->name),
        cell_text(intent->uid),
        cell_text(intent->version),
        cell_number(intent->at_us),
        cell_number_or_null(outcome ? outcome->at_us : 0),
        outcome ? cell_number(outcome->at_us - intent->at_us) : cell_null(),
        outcome ? kind_cell(outcome->kind) : cell_text(NULL),
        cell_number_or_null(outcome ? outcome->http : 0),
        cell_number(step->attempts),
        cell_text(intent->reason),
        cell_text(outcome ? outcome->reason : NULL),
        cell_text(outcome ? outcome->version : NULL),
        cell_bytes(intent->digest, SHA256_SIZE),
        outcome ? cell_null() : cell_number(MAX(audit->now_us - intent->at_us, 0)),
        journal_cell(journal),
        whole_cell(audit, journal, intent, row),
        object_cell(audit, row, intent->object, intent->name)};
    memcpy(row->cells, cells, sizeof cells);
}

/* --- waits ------------------------------------------------------------------------------------------ */

static const struct sheet_column wait_columns[] = {
    SHOWN("wait", "WAIT", SHEET_ID),
    SHOWN("operation", "OPERATION", SHEET_ID),
    COLUMN("for", "FOR", SHEET_TEXT, IN_ALL, 0, 4),
    SHOWN("object", "KIND", SHEET_TEXT),
    COLUMN("namespace", "NAMESPACE", SHEET_TEXT, IN_ALL | IF_VARIED, 0, 7),
    COLUMN("name", "NAME", SHEET_TEXT, IN_ALL, 0, 8),
    COLUMN("begun", "BEGUN", SHEET_TIME, IN_ALL, 0, 1),
    DATA("ended", SHEET_TIME),
    COLUMN("duration_s", "WAITED", SHEET_DURATION, IN_ALL, 0, 5),
    COLUMN("outcome", "OUTCOME", SHEET_TEXT, IN_ALL, 0, 6),
    SHOWN("budget_s", "LIMIT", SHEET_DURATION),
    DATA("spent_s", SHEET_DURATION),
    DATA("held", SHEET_BOOL),
    SHOWN("reason", "REASON", SHEET_TEXT),
    DATA("journal", SHEET_TEXT),
    DATA("whole_operation", SHEET_ID),
};
const struct audit_sheet audit_wait_sheet = {wait_columns, ARRAY_SIZE(wait_columns)};

int64_t audit_wait_spent_us(const struct audit *audit, const struct audit_journal *journal,
                            const struct journal_wait_record *wait)
{
    bool is_running = !wait->has_end && !wait->held && journal->meta->lives;
    int64_t since_us = is_running ? MAX(audit->now_us - journal->meta->head_at_us, INT64_C(0)) : 0;
    return MAX(wait->spent_us, INT64_C(0)) + since_us;
}

void audit_row_of_wait(const struct audit *audit, const struct audit_journal *journal,
                       const struct journal_wait_record *wait, struct audit_row *row)
{
    const struct journal_entry *begin = &wait->begin;
    const struct sheet_cell cells[ARRAY_SIZE(wait_columns)] = {
        audit_id_cell(audit, journal, begin->seq, &row->ids[0]),
        audit_id_cell(audit, journal, begin->operation, &row->ids[1]),
        cell_text(begin->action),
        cell_text(begin->object),
        cell_text(begin->namespace),
        cell_text(begin->name),
        cell_number(begin->at_us),
        cell_number_or_null(wait->has_end ? wait->end.at_us : 0),
        wait->has_end ? cell_number(wait->end.at_us - begin->at_us) : cell_null(),
        cell_text(wait->outcome),
        cell_number(wait->budget_us),
        cell_number(audit_wait_spent_us(audit, journal, wait)),
        cell_number(wait->held),
        cell_text(begin->reason),
        journal_cell(journal),
        whole_cell(audit, journal, begin, row)};
    memcpy(row->cells, cells, sizeof cells);
}

/* --- runs ------------------------------------------------------------------------------------------- */

static const struct sheet_column run_columns[] = {
    COLUMN("run", "RUN", SHEET_ID, IN_ALL, 1, 1),
    COLUMN("begun", "BEGUN", SHEET_TIME, IN_ALL, 2, 2),
    COLUMN("last", "LAST ENTRY", SHEET_TIME, IN_ALL, 3, 0),
    COLUMN("duration_s", "LASTED", SHEET_DURATION, IN_ALL, 4, 3),
    COLUMN("end", "END", SHEET_TEXT, IN_ALL, 5, 4),
    COLUMN("stop_reason", "WHY", SHEET_TEXT, IN_ALL, 6, 0),
    COLUMN("identity", "WHO", SHEET_TEXT, IN_ALL, 7, 5),
    COLUMN("version", "VERSION", SHEET_TEXT, IN_ALL, 8, 6),
    COLUMN("pid", "PID", SHEET_NUMBER, IN_WIDE | IN_DATA, 9, 0),
    COLUMN("nonce", "NONCE", SHEET_TEXT, IN_WIDE | IN_DATA, 10, 0),
    COLUMN("epoch", "EPOCH", SHEET_NUMBER, IN_ALL, 11, 0),
    COLUMN("last_seq", "LAST SEQ", SHEET_NUMBER, IN_WIDE | IN_DATA, 12, 0),
    COLUMN("open_steps", "OPEN STEPS", SHEET_NUMBER, IN_ALL, 13, 0),
    COLUMN("journal", "JOURNAL", SHEET_TEXT, IN_WIDE | IN_DATA, 14, 0),
};
const struct audit_sheet audit_run_sheet = {run_columns, ARRAY_SIZE(run_columns)};

void audit_row_of_run(const struct audit *audit, const struct audit_journal *journal,
                      const struct journal_run_record *run, struct audit_row *row)
{
    static const char *const ends[] = {[JOURNAL_RUN_LIVES] = "lives",
                                       [JOURNAL_RUN_STOPPED] = "stopped",
                                       [JOURNAL_RUN_DIED] = "died",
                                       [JOURNAL_RUN_UNKNOWN] = "died"}; /* scripts know only these three */
    const struct sheet_cell cells[ARRAY_SIZE(run_columns)] = {
        audit_id_cell(audit, journal, run->run, &row->ids[0]),
        cell_number(run->begun_us),
        cell_number(run->last_us),
        cell_number(run->last_us - run->begun_us),
        cell_with_tone(cell_text(ends[run->end]), audit_tone_of(ends[run->end])),
        cell_text(run->stop_reason),
        cell_text(run->identity),
        cell_text(run->version),
        cell_number_or_null(run->pid),
        cell_text(run->nonce),
        cell_number(run->epoch),
        cell_number(run->last_seq),
        cell_number(run->open_steps),
        journal_cell(journal)};
    memcpy(row->cells, cells, sizeof cells);
}
