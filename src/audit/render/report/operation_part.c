/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the story of an operation in one journal: its entries, grouped by the step or wait that they
 * belong to, and placed on a time axis.
 *
 * The axis uses each run's monotonic clock, so that a jump of the wall clock cannot reverse two entries.
 * For example, an entry 5 seconds into a run that began at 12:00:00 stands at 12:00:05, whatever its own
 * timestamp says. */
#include "audit/render/report/operation_part.h"

#include "journal/history.h"

static bool keep_entry(void *context, const struct journal_entry *entry)
{
    struct story *story = context;
    APPEND(story->entries, story->entry_count, record_copy_entry(entry));
    return true;
}

static bool keep_step(void *context, const struct journal_step_record *step)
{
    struct story *story = context;
    struct journal_step_record *copy = record_copy_step(step);
    APPEND(story->parts, story->part_count,
           (struct story_part){.seq = step->intent.seq, .begin = &copy->intent, .step = copy});
    return true;
}

static bool keep_wait(void *context, const struct journal_wait_record *wait)
{
    struct story *story = context;
    struct journal_wait_record *copy = record_copy_wait(wait);
    APPEND(story->parts, story->part_count,
           (struct story_part){.seq = wait->begin.seq, .begin = &copy->begin, .wait = copy});
    return true;
}

/* Runs come newest first: those after the operation's last entry are none of its business, the one that began
 * it is the last that is. */
static bool keep_run(void *context, const struct journal_run_record *run)
{
    struct story *story = context;
    const struct journal_entry *last = story->entries[story->entry_count - 1];
    bool is_over = story->operation->ended_us != 0;
    if (is_over && run->run > last->seq)
        return true;
    APPEND(story->runs, story->run_count, record_copy_run(run));
    return run->run > story->entries[0]->run;
}

static int compare_parts(const void *a, const void *b)
{
    return COMPARE(((const struct story_part *)a)->seq, ((const struct story_part *)b)->seq);
}

static int read_rows(struct story *story, int64_t operation, struct error **err)
{
    struct journal_reader *reader = story->journal->reader;
    struct journal_operation_filter one = {.id = operation};
    int r = journal_read_operations(reader, &one, record_take_operation, (void *)&story->operation, err);
    if (r == 0 && !story->operation)
        return error_set(err, ERROR_NOT_FOUND,
                         "no operation %lld: run `neoset-audit list` to see all operations",
                         (long long)operation);
    struct journal_entry_filter entries = {.operation = operation};
    if (r == 0)
        r = journal_read_entries(reader, &entries, keep_entry, story, err);
    if (r == 0 && story->entry_count == 0)
        return error_set(err, ERROR_NOT_FOUND, "the entries of operation %lld were removed by retention",
                         (long long)operation);
    struct journal_step_filter steps = {.operation = operation};
    if (r == 0)
        r = journal_read_steps(reader, &steps, keep_step, story, err);
    struct journal_wait_filter waits = {.operation = operation};
    if (r == 0)
        r = journal_read_waits(reader, &waits, keep_wait, story, err);
    if (r == 0)
        r = journal_read_runs(reader, 0, keep_run, story, err);
    return r;
}

static struct story_part *find_part(const struct story *story, int64_t seq)
{
    struct story_part wanted = {.seq = seq};
    if (story->part_count == 0)
        return NULL;
    return bsearch(&wanted, story->parts, story->part_count, sizeof wanted, compare_parts);
}

static void order_runs(struct story *story)
{
    for (size_t i = 0; i < story->run_count / 2; i++) {
        struct journal_run_record *run = story->runs[i];
        story->runs[i] = story->runs[story->run_count - 1 - i];
        story->runs[story->run_count - 1 - i] = run;
    }
}

/* A later run never begins before the last entry of the one before, whatever the wall clock said. */
static void place_runs(struct story *story)
{
    story->run_base_us = xcalloc(story->run_count + 1, sizeof *story->run_base_us);
    int64_t last_us = INT64_MIN;
    for (size_t i = 0; i < story->run_count; i++) {
        const struct journal_run_record *run = story->runs[i];
        story->run_base_us[i] = MAX(run->begun_us, last_us);
        last_us = story->run_base_us[i];
        EACH (entry, story->entries, story->entry_count)
            if ((*entry)->run == run->run)
                last_us = MAX(last_us, story->run_base_us[i] + (*entry)->mono_us);
    }
}

static void place_parts(struct story *story)
{
    story->begin_us = story_position_us(story, story->entries[0]);
    story->end_us = story->begin_us;
    EACH (entry, story->entries, story->entry_count)
        story->end_us = MAX(story->end_us, story_position_us(story, *entry));
    if (story->operation->ended_us == 0)
        story->end_us = MAX(story->end_us, story->audit->now_us);
    EACH_MUTABLE (part, story->parts, story->part_count) {
        const struct journal_entry *end = NULL;
        if (part->step && part->step->has_outcome)
            end = &part->step->outcome;
        if (part->wait && part->wait->has_end)
            end = &part->wait->end;
        part->is_open = end == NULL;
        part->begin_us = story_position_us(story, part->begin);
        part->end_us = end ? MAX(story_position_us(story, end), part->begin_us) : story->end_us;
    }
}

/* --- which entries belong to which part ------------------------------------------------------------- */

/* A wait is known by what it waits for and the object: at most one such is open at a time. */
static bool is_of_wait(const struct journal_wait_record *wait, const struct journal_entry *entry)
{
    return str_equal(entry->action, wait->begin.action) && str_equal(entry->object, wait->begin.object) &&
           str_equal(entry->namespace, wait->begin.namespace) && str_equal(entry->name, wait->begin.name);
}

/* The part of an entry; open[0 .. *count) are the waits that are open at it. */
static struct story_part *part_of(const struct story *story, const struct journal_entry *entry,
                                  struct story_part **open, size_t *count)
{
    switch (entry->kind) {
    case JOURNAL_WAIT_BEGIN: {
        struct story_part *part = find_part(story, entry->seq);
        if (part && part->wait)
            open[(*count)++] = part;
        return part;
    }
    case JOURNAL_WAIT_HOLD:
    case JOURNAL_WAIT_GO:
    case JOURNAL_WAIT_END:
        for (size_t i = 0; i < *count; i++) {
            struct story_part *part = open[i];
            if (!is_of_wait(part->wait, entry))
                continue;
            if (entry->kind == JOURNAL_WAIT_END)
                open[i] = open[--*count];
            return part;
        }
        return NULL;
    default:
        return entry->step != 0 ? find_part(story, entry->step) : NULL;
    }
}

static void assign_entries(struct story *story)
{
    CLEANUP_FREE struct story_part **open = xcalloc(story->part_count + 1, sizeof(struct story_part *));
    size_t open_count = 0;
    EACH (entry, story->entries, story->entry_count) {
        struct story_part *part = part_of(story, *entry, open, &open_count);
        if (part)
            APPEND(part->entries, part->entry_count, *entry);
        else
            APPEND(story->loose, story->loose_count, *entry);
    }
}

int story_read(struct audit *audit, const struct audit_journal *journal, int64_t operation, struct story *ret,
               struct error **err)
{
    *ret = (struct story){.audit = audit, .journal = journal};
    int r = read_rows(ret, operation, err);
    if (r < 0)
        return r;
    order_runs(ret);
    SORT(ret->parts, ret->part_count, compare_parts);
    assign_entries(ret);
    place_runs(ret);
    place_parts(ret);
    return 0;
}

void story_done(struct story *story)
{
    free(story->operation);
    EACH (entry, story->entries, story->entry_count)
        free(*entry);
    free(story->entries);
    free(story->loose);
    EACH (run, story->runs, story->run_count)
        free(*run);
    free(story->runs);
    free(story->run_base_us);
    EACH (part, story->parts, story->part_count) {
        free(part->step);
        free(part->wait);
        free(part->entries);
    }
    free(story->parts);
    *story = (struct story){0};
}

int64_t story_position_us(const struct story *story, const struct journal_entry *entry)
{
    PRE(entry);
    for (size_t i = story->run_count; i-- > 0;)
        if (story->runs[i]->run == entry->run)
            return story->run_base_us[i] + entry->mono_us;
    return entry->at_us;
}

const char *story_part_outcome(const struct story_part *part)
{
    if (part->step)
        return part->step->has_outcome ? journal_kind_text(part->step->outcome.kind)
                                       : (part->step->in_flight ? "in flight" : "in doubt");
    if (part->is_handed_over)
        return "failover";
    if (part->wait->has_end)
        return part->wait->outcome ?: "ended";
    return part->wait->held ? "held" : "waiting";
}

const char *story_part_verdict(const struct story_part *part)
{
    bool is_gone = part->step && part->step->has_outcome &&
                   str_equal(part->step->outcome.reason, HISTORY_DELETE_UNCONFIRMED);
    return is_gone ? "gone" : story_part_outcome(part);
}
