/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/write/carry.h"

#include "journal/write/internal.h"

struct step_search {
    const struct open_set *open;
    const struct journal_open_step *step;
    int64_t seq;
};

static void take_if_older(void *context, const struct journal_open_step *step)
{
    struct step_search *search = context;
    int64_t seq = open_set_operation(search->open, step->operation) ? step->operation : step->seq;
    if (seq < search->seq)
        *search = (struct step_search){search->open, step, seq};
}

static struct step_search search_steps(const struct journal *journal)
{
    struct step_search search = {.open = journal->open, .seq = INT64_MAX};
    open_set_each_step(journal->open, take_if_older, &search);
    return search;
}

const struct journal_open_step *carry_oldest_step(const struct journal *journal)
{
    return search_steps(journal).step;
}

int64_t carry_lowest_fixed(const struct journal *journal)
{
    return search_steps(journal).seq;
}

struct wait_search {
    int64_t operation;
    int64_t *items;
    size_t count;
};

static void collect_wait(void *context, const struct open_wait *wait)
{
    struct wait_search *search = context;
    if (wait->operation == search->operation)
        APPEND(search->items, search->count, wait->seq);
}

static char *detail_of_copy(const struct journal_open_operation *operation)
{
    CLEANUP_JSON cJSON *detail = detail_parse(operation->detail);
    json_set_item(detail, JOURNAL_DETAIL_FIRST_BEGUN_US, json_new_int64(operation->begun_us));
    return json_print(detail);
}

/* Its waits move with it, wherever they are, since they are found by their operation's id. */
static void carry_operation(struct journal *journal, const struct journal_open_operation *operation)
{
    int64_t seq = operation->seq;
    CLEANUP_FREE char *action = xstrdup(operation->action);
    CLEANUP_FREE char *object = xstrdup(operation->object);
    CLEANUP_FREE char *namespace = xstrdup_or_null(operation->namespace);
    CLEANUP_FREE char *name = xstrdup(operation->name);
    CLEANUP_FREE char *detail = detail_of_copy(operation);
    CLEANUP_FREE char *reason =
        xasprintf("continues operation %lld, whose start retention removed", (long long)seq);
    journal_append(journal, &(struct journal_entry){
                                .kind = JOURNAL_END,
                                .operation = seq,
                                .action = "superseded",
                                .reason = "retention removes its start; the next operation continues it"});
    int64_t copy = journal_append(journal, &(struct journal_entry){.kind = JOURNAL_BEGIN,
                                                                   .action = action,
                                                                   .object = object,
                                                                   .namespace = namespace,
                                                                   .name = name,
                                                                   .reason = reason,
                                                                   .detail = detail});
    struct wait_search waits = {.operation = seq};
    open_set_each_wait(journal->open, collect_wait, &waits);
    for (size_t i = 0; i < waits.count; i++)
        wait_carry(journal, waits.items[i], copy);
    free(waits.items);
}

void carry_forward(struct journal *journal, int64_t through_seq)
{
    PRE(through_seq <= journal->last_seq && through_seq < carry_lowest_fixed(journal));
    for (int64_t seq; (seq = open_set_lowest(journal->open)) <= through_seq;) {
        const struct journal_open_operation *operation = open_set_operation(journal->open, seq);
        if (operation)
            carry_operation(journal, operation);
        else
            wait_carry(journal, seq, open_set_wait(journal->open, seq)->operation);
    }
}
