/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/load/filter_values.h"

#include "control/step.h"
#include "journal/history.h"

static const char *const operation_kinds[] = {
#define X(text) text,
    OPERATION_KINDS(X)
#undef X
};
#define X(text) text,
static const char *const list_kinds[] = {OPERATION_KINDS(X) UNPLANNED_OUTAGE, UNPLANNED_TROUBLE,
                                         UNPLANNED_FAILOVER, UNPLANNED_NO_PRIMARY, UNPLANNED_OVERLAP};
#undef X
static const char *const operation_outcomes[] = {
#define X(text) text,
    OPERATION_OUTCOMES(X)
#undef X
        "open",
    HISTORY_FOUND,
    OUTCOME_HANDED_OVER,
};
/* Not by control/step.c: it would bring the network's libraries along. */
static const char *const step_kinds[] = {
#define X(name, text, method, content_type, keep, stamp, resolve) text,
    STEP_KINDS(X)
#undef X
};

struct words {
    const char *const *items;
    size_t count;
};

static const struct words list_words = {list_kinds, ARRAY_SIZE(list_kinds)};
static const struct words operation_words = {operation_kinds, ARRAY_SIZE(operation_kinds)};
static const struct words outcome_words = {operation_outcomes, ARRAY_SIZE(operation_outcomes)};
static const struct words step_words = {step_kinds, ARRAY_SIZE(step_kinds)};

static bool has_word(const struct words *words, const char *word)
{
    return ANY(known, words->items, words->count, str_equal(*known, word));
}

static int refuse(const char *word, const char *what, const struct words *words, struct error **err)
{
    CLEANUP_BUF struct buf names = BUF_INIT(4096);
    for (size_t i = 0; i < words->count; i++)
        buf_addf(&names, "%s%s", i > 0 ? ", " : "", words->items[i]);
    return error_set(err, ERROR_USAGE, "%s \"%s\": use one of %s", what, word, buf_text(&names));
}

/* A word that this program does not know is let pass where a journal of a newer one has it. */
static int check_operation_word(const struct audit *audit, struct journal_operation_filter filter,
                                const struct words *words, struct error **err)
{
    const char *word = filter.kind ?: filter.outcome;
    bool is_found = !word || has_word(words, word);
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
    return check_operation_word(audit, (struct journal_operation_filter){.kind = kind}, &list_words, err);
}

static int check_operations(const struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    const struct journal_operation_filter kind = {.kind = filter->kind},
                                          outcome = {.outcome = filter->outcome};
    int r = check_operation_word(audit, kind, &operation_words, err);
    return r < 0 ? r : check_operation_word(audit, outcome, &outcome_words, err);
}

static struct words step_outcomes(const char *items[static JOURNAL_KIND_COUNT + 1])
{
    size_t count = 0;
    for (int i = 0; i < JOURNAL_KIND_COUNT; i++)
        if (journal_kind_is_outcome((enum journal_kind)i))
            items[count++] = journal_kind_text((enum journal_kind)i);
    items[count++] = "open";
    return (struct words){items, count};
}

static int check_steps(const struct audit *audit, const struct audit_filter *filter, struct error **err)
{
    const char *items[JOURNAL_KIND_COUNT + 1];
    const struct words outcomes = step_outcomes(items);
    bool found = !filter->kind || has_word(&step_words, filter->kind);
    const struct journal_entry_filter intent = {
        .kinds = JOURNAL_KIND_BIT(JOURNAL_INTENT), .action = filter->kind, .limit = 1};
    int r = 0;
    for (size_t i = 0; r == 0 && !found && i < audit->count; i++)
        r = journal_read_entries(audit->journals[i].reader, &intent, record_take_found, &found, err);
    if (r < 0)
        return r;
    if (!found)
        return refuse(filter->kind, "unknown step kind", &step_words, err);
    if (filter->outcome && !has_word(&outcomes, filter->outcome))
        return refuse(filter->outcome, "unknown step outcome", &outcomes, err);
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

static void each_word(struct words words, audit_word_each *each, void *context)
{
    EACH (word, words.items, words.count)
        each(context, *word);
}

void audit_each_kind(const char *table, audit_word_each *each, void *context)
{
    if (str_equal(table, "list"))
        each_word(list_words, each, context);
    else if (str_equal(table, "operations"))
        each_word(operation_words, each, context);
    else if (str_equal(table, "steps"))
        each_word(step_words, each, context);
    else if (str_equal(table, "entries"))
        for (int i = 0; i < JOURNAL_KIND_COUNT; i++)
            each(context, journal_kind_text((enum journal_kind)i));
}

void audit_each_outcome(const char *table, audit_word_each *each, void *context)
{
    const char *items[JOURNAL_KIND_COUNT + 1];
    if (str_equal(table, "operations"))
        each_word(outcome_words, each, context);
    else if (str_equal(table, "steps"))
        each_word(step_outcomes(items), each, context);
}
