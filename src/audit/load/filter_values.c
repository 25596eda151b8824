/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks the words of --kind and --outcome, and lists them for completion.
 *
 * Example: `--kind rolout` fails with the list of all kinds, so that a typo does not look like an empty
 * history. */
#include "audit/load/filter_values.h"

#include "control/step.h"
#include "journal/history.h"

#define WORD(text, ...) text,
static const char *const operation_kinds[] = {OPERATION_KINDS(WORD) NULL};
static const char *const list_kinds[] = {OPERATION_KINDS(WORD) UNPLANNED_OUTAGE,
                                         UNPLANNED_TROUBLE,
                                         UNPLANNED_FAILOVER,
                                         UNPLANNED_NO_PRIMARY,
                                         UNPLANNED_OVERLAP,
                                         NULL};
static const char *const operation_outcomes[] = {OPERATION_OUTCOMES(WORD) "open", HISTORY_FOUND,
                                                 OUTCOME_HANDED_OVER, NULL};

/* Not by control/step.c: it would bring the network's libraries along. */
#define STEP_WORD(name, text, ...) text,
static const char *const step_kinds[] = {STEP_KINDS(STEP_WORD) NULL};

/* The kinds of entries, or only those that are a step's outcome. */
static const char *const *list_entry_kinds(bool only_outcomes, struct word_room *room)
{
    size_t count = 0;
    for (enum journal_kind kind = 0; kind < JOURNAL_KIND_COUNT; kind++)
        if (!only_outcomes || journal_kind_is_outcome(kind))
            room->items[count++] = journal_kind_text(kind);
    if (only_outcomes)
        room->items[count++] = "open";
    room->items[count] = NULL;
    return room->items;
}

static int refuse(const char *word, const char *what, const char *const *words, struct error **err)
{
    CLEANUP_BUF struct buf names = BUF_INIT(4096);
    for (; *words; words++)
        buf_addf(&names, "%s%s", *words, words[1] ? ", " : "");
    return error_set(err, ERROR_USAGE, "%s \"%s\": use one of %s", what, word, buf_text(&names));
}

int record_entry_kinds(const char *text, unsigned *ret, struct error **err)
{
    *ret = JOURNAL_KIND_ALL;
    while (text && *text) {
        size_t length = strcspn(text, ",");
        CLEANUP_FREE char *word = xstrndup(text, length);
        int kind = journal_kind_of_text(word);
        if (kind < 0)
            return refuse(word, "unknown entry kind", list_entry_kinds(false, &(struct word_room){0}), err);
        *ret |= JOURNAL_KIND_BIT(kind);
        text += length;
        if (*text == ',')
            text++;
    }
    return 0;
}

/* A word that this program does not know is let pass where a journal of a newer one has it. */
static int check_operation_word(const struct audit *audit, struct journal_operation_filter filter,
                                const char *const *words, struct error **err)
{
    const char *word = filter.kind ?: filter.outcome;
    bool is_found = !word || str_is_listed(word, words);
    filter.limit = 1;
    int r = 0;
    for (size_t i = 0; r == 0 && !is_found && i < audit->count; i++)
        r = journal_read_operations(audit->journals[i].reader, &filter, record_take_operation_found,
                                    &is_found, err);
    if (r < 0 || is_found)
        return r;
    return refuse(word, filter.kind ? "unknown operation kind" : "unknown operation outcome", words, err);
}

int audit_check_event_kind(const struct audit *audit, const char *kind, struct error **err)
{
    return check_operation_word(audit, (struct journal_operation_filter){.kind = kind}, list_kinds, err);
}

static int check_operations(const struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    const struct journal_operation_filter kind = {.kind = filter->kind},
                                          outcome = {.outcome = filter->outcome};
    int r = check_operation_word(audit, kind, operation_kinds, err);
    return r < 0 ? r : check_operation_word(audit, outcome, operation_outcomes, err);
}

static int check_steps(const struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    const char *const *outcomes = list_entry_kinds(true, &(struct word_room){0});
    bool found = !filter->kind || str_is_listed(filter->kind, step_kinds);
    const struct journal_entry_filter intent = {
        .kinds = JOURNAL_KIND_BIT(JOURNAL_INTENT), .action = filter->kind, .limit = 1};
    int r = 0;
    for (size_t i = 0; r == 0 && !found && i < audit->count; i++)
        r = journal_read_entries(audit->journals[i].reader, &intent, record_take_found, &found, err);
    if (r < 0)
        return r;
    if (!found)
        return refuse(filter->kind, "unknown step kind", step_kinds, err);
    if (filter->outcome && !str_is_listed(filter->outcome, outcomes))
        return refuse(filter->outcome, "unknown step outcome", outcomes, err);
    return 0;
}

int audit_check_words(const struct audit *audit, enum record_kind kind, const struct audit_filter *filter,
                      struct error **err)
{
    PRE(kind != RECORD_ENTRY);
    if (kind == RECORD_WAIT) /* reconcilers name their waits freely */
        return 0;
    return kind == RECORD_OPERATION ? check_operations(audit, filter, err) : check_steps(audit, filter, err);
}

const char *const *audit_kinds_of(const char *table, struct word_room *room)
{
    if (str_equal(table, "list"))
        return list_kinds;
    if (str_equal(table, "operations"))
        return operation_kinds;
    if (str_equal(table, "steps"))
        return step_kinds;
    return str_equal(table, "entries") ? list_entry_kinds(false, room) : NULL;
}

const char *const *audit_outcomes_of(const char *table, struct word_room *room)
{
    if (str_equal(table, "operations"))
        return operation_outcomes;
    return str_equal(table, "steps") ? list_entry_kinds(true, room) : NULL;
}
